import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { createEvidenceClient } from '../../../../../src/adapters/evidence/client.ts';
import type { EvidenceConfig } from '../../../../../src/adapters/evidence/registry.ts';

const fields = { '@timestamp': { date: {} }, message: { text: {} }, 'kubernetes.pod.name': { keyword: {} } };
const range = { from: '2026-05-01T09:00:00.000Z', to: '2026-05-01T11:00:00.000Z' };
const toHits = (source: object) => ({
  hits: { hits: [{ _source: { ...source, 'kubernetes.pod.name': 'cart-0' }, sort: [Date.parse(range.to), 0] }] },
});

/** Searches a server that gives one answer to every search. */
async function search(
  config: object,
  { status = 200, body = toHits({ message: 'ok' }) as unknown, credential = '' } = {},
) {
  const requests: IncomingMessage[] = [];
  const server = createServer((request, response) => {
    requests.push(request);
    if (request.url?.includes('/_field_caps')) response.end(JSON.stringify({ fields }));
    else response.writeHead(status).end(typeof body === 'string' ? body : JSON.stringify(body));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close().closeAllConnections());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const credentials = async () => ({ accessKeyId: 'AKIDEXAMPLE', secretAccessKey: 'secret' });
  const client = createEvidenceClient('logs', { type: 'opensearch', url, ...config } as EvidenceConfig, {
    ...(credential && { readCredential: async () => credential }),
    openAws: () => ({ region: 'eu-west-1', credentials }),
  });
  const budget = { calls: 2, bytes: 1e6, seconds: 30 };
  return { ...(await client.searchLogs?.({ pod: 'cart-0', query: "it's & !x", range, limit: 5, budget })), requests };
}

test.each([
  [{}, 'reader:password', `Basic ${btoa('reader:password')}`, 'POST'],
  [{}, 'a.json.web-token', 'Bearer a.json.web-token', 'POST'],
  [{ type: 'elasticsearch' }, 'aWQ6a2V5MTIz', 'ApiKey aWQ6a2V5MTIz', 'POST'],
  [{ sigv4: 'es' }, '', '/eu-west-1/es/aws4_request', 'GET'],
  [{ sigv4: 'aoss' }, '', '/eu-west-1/aoss/aws4_request', 'POST'],
])('authenticates with %o and the credential "%s"', async (config, credential, header, method) => {
  const { requests, lines } = await search(config, { credential });
  expect(lines).toMatchObject([{ text: 'ok' }]);
  expect(requests.map(({ method }) => method)).toEqual(['GET', method]);
  for (const { headers } of requests) expect(headers.authorization).toContain(header);
});

test.each([
  [401, '', 'Unauthorized'],
  [403, { error: { type: 'security_exception' } }, 'Forbidden'],
  [429, '', 'Throttled'],
  [503, '', 'Unavailable'],
  [200, '<html>Kibana</html>', 'Unprocessable'],
  [200, { timed_out: true, hits: { hits: [] } }, 'Unavailable'],
  [200, { _clusters: { skipped: 1 }, hits: { hits: [] } }, 'Unavailable'],
])('fails for HTTP %i with %j', async (status, body, code) => {
  await expect(search({}, { status, body })).rejects.toMatchObject({ code });
});

test('returns what was found before a timeout, and says so', async () => {
  expect(await search({}, { body: { timed_out: true, ...toHits({ message: 'ok' }) } })).toMatchObject({
    lines: [{ text: 'ok' }],
    truncated: 'Lines may be missing: the search timed out.',
  });
});

test('restores the level and error of a JSON line that the shipper parsed', async () => {
  const body = toHits({ message: 'cannot start', log: { level: 'error' }, error: { message: 'disk full' } });
  const { lines } = await search({}, { body });
  expect(lines?.[0]?.text).toBe('{"level":"error","message":"cannot start","error":"disk full"}');
});

test('links to the same search in Discover', async () => {
  const { link = '' } = await search({ uiUrl: 'https://kibana.example.com/s/ops/', dataView: 'logs' });
  expect(link.split('&')).toHaveLength(2);
  expect(decodeURIComponent(link)).toBe(
    `https://kibana.example.com/s/ops/app/discover#/?_g=(time:(from:'${range.from}',to:'${range.to}'))` +
      `&_a=(index:'logs',query:(language:lucene,query:'kubernetes.pod.name:"cart-0" AND (it!'s & !!x)'))`,
  );
});
