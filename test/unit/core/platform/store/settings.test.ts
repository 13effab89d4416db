import { describe, expect, onTestFinished, test } from 'vitest';
import { readDefaultConfig } from '../../../../../src/adapters/filesystem/default-config.ts';
import { openDatabase } from '../../../../../src/adapters/store/sqlite/database.ts';
import { createSqliteStore } from '../../../../../src/adapters/store/sqlite/store.ts';
import type { Json } from '../../../../../src/contracts/common/json.ts';
import { hashJson } from '../../../../../src/core/platform/store/hash.ts';
import { keys } from '../../../../../src/core/platform/store/keys.ts';
import { createItem, schemas } from '../../../../../src/core/platform/store/schemas.ts';
import { createSettingsReader } from '../../../../../src/core/platform/store/settings.ts';
import { defaultConfigDir } from '../../../../support/server/test-server.ts';

const { config } = readDefaultConfig(defaultConfigDir, defaultConfigDir);
async function settingsWith(versions: Record<number, { [field: string]: Json }>, tenant = 'default') {
  const database = openDatabase(':memory:');
  onTestFinished(() => database.close());
  const store = createSqliteStore(database);
  for (const [version, document] of Object.entries(versions))
    await store.write([
      createItem(schemas.setting, keys.setting(tenant, 'workflow', Number(version)), {
        tenant,
        name: 'workflow',
        version: Number(version),
        document,
        sha256: hashJson(document),
        by: 'owner',
        at: '2026-03-01T08:00:00.000Z',
      }),
    ]);
  return createSettingsReader(store, config);
}
const workflow = (executionTimeoutSeconds: number) =>
  ({ ...config.workflow, executionTimeoutSeconds }) as unknown as { [field: string]: Json };

describe('settings reader', () => {
  test('returns the default as version 0 if nothing was saved', async () => {
    const result = await (await settingsWith({})).read('default', 'workflow');
    expect(result).toEqual({
      value: config.workflow,
      stamp: { document: 'workflow', version: 0, sha256: hashJson(config.workflow as unknown as Json) },
    });
  });

  test('orders versions numerically', async () => {
    const settings = await settingsWith({ 2: workflow(2), 9: workflow(9), 10: workflow(10) });
    expect(await settings.read('default', 'workflow')).toMatchObject({
      value: { executionTimeoutSeconds: 10 },
      stamp: { version: 10 },
    });
  });

  test('isolates tenants', async () => {
    const settings = await settingsWith({ 1: workflow(77) }, 'another');
    expect((await settings.read('default', 'workflow')).stamp.version).toBe(0);
    expect((await settings.read('another', 'workflow')).value.executionTimeoutSeconds).toBe(77);
  });

  test('rejects an invalid latest version instead of falling back', async () => {
    const settings = await settingsWith({ 1: workflow(60), 2: workflow(1e9) });
    await expect(settings.read('default', 'workflow')).rejects.toMatchObject({
      name: 'Unprocessable',
      message: expect.stringMatching(/workflow version 2.*executionTimeoutSeconds/),
    });
  });
});
