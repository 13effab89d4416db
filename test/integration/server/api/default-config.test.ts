// @module-tag slow
import { expect, onTestFinished, test } from 'vitest';
import { createApiClient } from '../../../../src/cli/client/api-client.ts';
import { startServer } from '../../../../src/runtime/local/start.ts';
import { writeFastConfig } from '../../../support/process/fast-config.ts';
import { createTempDir } from '../../../support/process/run-cli.ts';

test('a server names every tenant that has replaced a default document', async () => {
  const data = createTempDir();
  const options = {
    data,
    defaultConfig: writeFastConfig(),
    port: 0,
    demo: false,
    demoReset: false,
    search: { embeddings: 'off' },
    command: 'mendgate',
    print: () => undefined,
    onError: () => undefined,
  } as const;
  const first = await startServer(options);
  try {
    const owner = createApiClient({ data, server: undefined, token: undefined });
    const { signIn } = await owner.call('create-tenant', { body: { id: 'acme', clusters: [], owner: { id: 'ana' } } });
    const headers = { origin: first.address, 'x-mendgate': 'console', 'content-type': 'application/json' };
    const body = JSON.stringify({ code: signIn?.link?.split('#')[1] });
    const session = await fetch(`${first.address}/api/v1/session`, { method: 'POST', headers, body });
    const cookie = session.headers.get('set-cookie')?.split(';')[0] ?? '';
    const { version, document } = await owner.call('get-setting', { params: { name: 'workflow' } });
    const saved = await fetch(`${first.address}/api/v1/settings/workflow`, {
      method: 'PUT',
      headers: { ...headers, cookie, 'if-match': `"${version}"` },
      body: JSON.stringify({ ...(document as object), groupWaitSeconds: 7 }),
    });
    expect(saved.status, await saved.text()).toBe(200);
  } finally {
    await first.stop();
  }

  const second = await startServer(options);
  onTestFinished(second.stop);
  expect(second.overridden).toEqual([{ name: 'workflow', tenants: ['acme'] }]);
});
