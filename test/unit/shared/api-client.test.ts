import { expect, test } from 'vitest';
import { createClient, type HttpRequest } from '../../../src/shared/api/client.ts';

/** Returns a client that records its requests and answers with the given bodies in order. */
function record(...bodies: object[]) {
  const requests: HttpRequest[] = [];
  const client = createClient(async (request) => ({ body: bodies[requests.push(request) - 1], etag: undefined }));
  return { client, requests };
}

test('encodes path parameters and the query, and omits undefined values', async () => {
  const { client, requests } = record();
  await client.call('list-llm-calls', { params: { incident: 'a/b?c#d%' }, query: { cursor: 'x&y', limit: undefined } });
  expect(requests[0]?.path).toBe('/api/v1/incidents/a%2Fb%3Fc%23d%25/llm-calls?cursor=x%26y');
});

test.each(['', '.', '..'])(
  'does not send the path parameter "%s", which would select another route',
  async (runbook) => {
    const { client, requests } = record();
    await expect(client.call('deactivate-runbook', { params: { runbook } })).rejects.toMatchObject({
      code: 'NotFound',
    });
    expect(requests).toEqual([]);
  },
);

test('lists all items across empty pages, with the same filter', async () => {
  const { client, requests } = record(
    { items: [1], cursor: 'a' },
    { items: [], cursor: 'b' },
    { items: [2], cursor: null },
  );
  expect(await client.listAll('list-approvals', { query: { project: 'SHOP' } })).toEqual([1, 2]);
  expect(requests.at(-1)?.query).toEqual({ limit: '200', project: 'SHOP', cursor: 'b' });
});

/** Never called. The type check fails if one of these calls compiles. */
void (({ client }: ReturnType<typeof record>) => {
  // @ts-expect-error The route does not exist.
  client.call('get-incidents');
  // @ts-expect-error The path parameter is missing.
  client.call('get-incident');
  // @ts-expect-error The path parameter is named `incident`.
  client.call('get-incident', { params: { id: 'a' } });
  // @ts-expect-error The query parameter does not exist.
  client.call('list-incidents', { query: { state: 'open' } });
  // @ts-expect-error The status does not exist.
  client.call('list-incidents', { query: { status: 'done' } });
  // @ts-expect-error The route has no query.
  client.call('get-me', { query: { limit: 1 } });
  // @ts-expect-error The body is missing.
  client.call('put-kill-switch');
  // @ts-expect-error The field is a boolean.
  client.call('put-kill-switch', { body: { stopped: 'yes' } });
  // @ts-expect-error The route has no body.
  client.call('test-channel', { params: { channel: 'ops' }, body: { text: 'a' } });
  // @ts-expect-error The route is not a paginated list.
  client.listAll('get-me');
});
