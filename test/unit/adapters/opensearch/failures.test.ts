import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { createOpenSearchKnowledgeIndex } from '../../../../src/adapters/opensearch/knowledge-index.ts';

async function search(listener: RequestListener, timeoutSeconds = 60, service: 'aoss' | 'es' = 'aoss') {
  vi.stubEnv('AWS_PROFILE', undefined);
  vi.stubEnv('AWS_ACCESS_KEY_ID', 'test');
  vi.stubEnv('AWS_SECRET_ACCESS_KEY', 'test');
  const server = createServer(listener);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const index = createOpenSearchKnowledgeIndex({
    endpoint,
    indexPrefix: 'test',
    signing: { service, region: 'eu-west-1' },
  });
  return index.search('acme', { text: 'disk full', limit: 5, timeoutSeconds });
}
const reply =
  (status: number, body: object): RequestListener =>
  (_, response) =>
    response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
const noHits = { timed_out: false, hits: { hits: [] } };

test.each(['aoss', 'es'] as const)('signs requests for %s', async (service) => {
  const listener = vi.fn(reply(200, noHits));
  await search(listener, 60, service);
  expect(listener.mock.lastCall?.[0].headers.authorization).toMatch(
    new RegExp(`/eu-west-1/${service}/.*x-amz-content-sha256`),
  );
});

test.each<[string, RequestListener]>([
  ['never responds', () => {}],
  ['stalls in the body', (_, response) => response.write('{')],
])('gives up on a server that %s', async (_, listener) => {
  await expect(search(listener, 0.3)).rejects.toMatchObject({ code: 'Unavailable' });
});

test.each<[string, RequestListener]>([
  ['a reset connection', (_, response) => response.destroy()],
  ['denied access', reply(403, { message: 'not authorized' })],
  ['a deleted collection', reply(404, { error: { type: 'NotFound', reason: '404 Not Found' } })],
  ['throttling', reply(429, {})],
  ['a failed shard', reply(200, { ...noHits, _shards: { failed: 1 } })],
  ['an HTML page', (_, response) => response.end('<html>')],
])('does not mistake %s for an empty result', async (_, listener) => {
  await expect(search(listener)).rejects.toMatchObject({ code: 'Unavailable' });
});
