// @module-tag slow
import { expect, test } from 'vitest';
import probes from '../../../layers/default-config/probes.json' with { type: 'json' };
import { createApiClient } from '../../../src/cli/client/api-client.ts';
import { checkServer } from '../../../src/cli/doctor/server.ts';
import { keys } from '../../../src/core/platform/store/keys.ts';
import { createItem, schemas } from '../../../src/core/platform/store/schemas.ts';
import { createTempDir } from '../../support/process/run-cli.ts';
import { startTestServer } from '../../support/server/http.ts';
import { tenant, tokenFor } from '../../support/server/test-server.ts';

test('finds a stored setting that has an unknown field', async () => {
  const server = await startTestServer();
  const client = createApiClient({ data: createTempDir(), server: server.address, token: tokenFor('owner') });
  const listChecks = async () => (await checkServer(client)).filter(({ name }) => name.startsWith('setting'));
  expect(await listChecks()).toMatchObject([{ status: 'ok' }]);

  const document = { ...probes, maxIssues: 3 };
  const saved = { tenant, name: 'probes', version: 1, document, sha256: '', by: 'ada', at: server.now() } as const;
  await server.ports.store.write([createItem(schemas.setting, keys.setting(tenant, 'probes', 1), saved)]);
  expect(await listChecks()).toMatchObject([
    { name: 'setting probes', status: 'failed', message: expect.stringContaining('maxIssues') },
  ]);
});
