// @module-tag slow
import type { ServerResponse } from 'node:http';
import { expect, test } from 'vitest';
import { createEvidenceClient } from '../../../../../src/adapters/evidence/client.ts';
import { createEvidenceSchema } from '../../../../../src/adapters/evidence/registry.ts';
import type { EvidenceReader } from '../../../../../src/core/platform/ports/evidence-sources.ts';
import { type Respond, sendJson, worstMcpServers } from '../../../../support/builders/worst-case-peers.ts';
import { serveMcp } from './server.ts';

const budget = { calls: 10, bytes: 100_000, seconds: 60 };
const token = 'glsa-walnut-harbor';

const openEvents = (response: ServerResponse) => response.writeHead(200, { 'content-type': 'text/event-stream' });
const toEvent = (message: object) => `data: ${JSON.stringify({ jsonrpc: '2.0', ...message })}\n\n`;

async function connect(respond: Respond, options: object = {}) {
  const { url, requests, messages } = await serveMcp(respond);
  const config = { type: 'mcp' as const, url, tools: ['search', 'trace'], ...options };
  const client = createEvidenceClient('grafana', config, { readCredential: async () => token }) as EvidenceReader;
  const call = (limits: object = {}, name = 'search') =>
    client.callTool({ name, arguments: { q: 'x' }, budget: { ...budget, ...limits } });
  return { client, call, messages, requests };
}

test('lists only the listed tools, across pages and past invalid ones', async () => {
  const pages = {
    first: { tools: [{ name: 'delete_all' }, 7, { name: 'search', description: null }], nextCursor: 'second' },
    second: { tools: [{ name: 'trace', inputSchema: { type: 'object' }, outputSchema: { $ref: 'nowhere' } }] },
  };
  const { client } = await connect((message, response) =>
    sendJson(response, message, message.params?.cursor ? pages.second : pages.first),
  );
  expect(await client.listTools({ budget })).toEqual([
    { name: 'search', description: '', schema: {} },
    { name: 'trace', description: '', schema: { type: 'object' } },
  ]);
});

test('stops reading a list of tools that never ends', async () => {
  const { client } = await connect((message, response) => sendJson(response, message, { tools: [], nextCursor: 'a' }));
  expect(await client.listTools({ budget })).toEqual([]);
});

test.each(Object.entries(worstMcpServers))('a server cannot cause unlimited work with %s', async (_, respond) => {
  const { client, requests } = await connect(respond);
  await expect(client.listTools({ budget: { ...budget, bytes: 8e6 } })).rejects.toMatchObject({ code: 'TooLarge' });
  expect(requests.length).toBeLessThanOrEqual(30);
});

test('shortens an error that quotes megabytes', async () => {
  const error = { code: 1, message: 'AA00 '.repeat(400_000) };
  const { call } = await connect(({ id }, response) => openEvents(response).end(toEvent({ id, error })));
  expect(await call({ bytes: 8e6 }).catch(({ message }) => message.length)).toBe(10_000);
});

test('does not contact the server for a tool that is not listed', async () => {
  const { call, requests } = await connect(() => undefined);
  await expect(call({}, 'delete_all')).rejects.toMatchObject({ code: 'Forbidden' });
  expect(requests).toEqual([]);
});

test.each([
  [{}, { authorization: `Bearer ${token}` }],
  [{ credentialHeader: 'X-Api-Key' }, { 'x-api-key': token }],
])('sends the credential with %o, masks it in the result and ends the session', async (options, headers) => {
  const content = [
    { type: 'text', text: `called with ${token}.` },
    { type: 'resource', resource: { uri: 'a:b', text: 'embedded' } },
    { type: 'image', data: 'AAAA', mimeType: 'image/png' },
  ];
  const { call, requests } = await connect((message, response) => sendJson(response, message, { content }), options);
  expect(await call()).toEqual({
    text: 'called with secret:redacted.\nembedded',
    truncated: expect.stringContaining('Images'),
  });
  expect(requests).toMatchObject(['POST', 'POST', 'POST', 'DELETE'].map((method) => ({ method, headers })));
});

test("returns structured output, and a tool's own failure", async () => {
  const result = { structuredContent: { reason: 'no such project' }, isError: true };
  const { call } = await connect((message, response) => sendJson(response, message, result));
  expect(await call()).toEqual({ text: '{"reason":"no such project"}', isError: true });
});

test('offers and serves no sampling, roots or elicitation', async () => {
  const methods = ['sampling/createMessage', 'roots/list', 'elicitation/create'];
  const { call, messages } = await connect(async ({ id }, response) => {
    openEvents(response).write(methods.map((method) => toEvent({ id: method, method, params: {} })).join(''));
    await expect.poll(() => messages.filter(({ error }) => error), { timeout: 60_000 }).toHaveLength(3);
    response.end(toEvent({ id, result: { content: [] } }));
  });
  await call();
  expect(messages[0]?.params?.capabilities).toEqual({});
  expect(messages.flatMap(({ error }) => error?.code ?? [])).toEqual([-32601, -32601, -32601]);
});

const withStatus =
  (status: number, headers = {}): Respond =>
  (_, response) =>
    response.writeHead(status, headers).end('<html>');

test.each<[string, Respond, RegExp, object?]>([
  ['refuses the credential', withStatus(401), /^Forbidden.*HTTP 401.*credential/],
  ['limits the rate', withStatus(429), /^Throttled/],
  ['fails', withStatus(502), /^Unavailable.*HTTP 502/],
  ['is a web page', withStatus(200, { 'content-type': 'text/html' }), /neither JSON nor events.*\/mcp/],
  ['sends invalid JSON', withStatus(200, { 'content-type': 'application/json' }), /not a valid MCP message/],
  ['redirects', withStatus(307, { location: 'http://169.254.169.254/' }), /redirects to/],
  ['hangs', () => undefined, /no answer within 1 seconds/, { seconds: 1 }],
  ['crashes in a stream', (_, response) => openEvents(response).write(':\n\n', () => response.destroy()), /aborted/],
  ['streams too much', (_, response) => openEvents(response).write(`data: ${'x'.repeat(200_000)}`), /^TooLarge/],
  [
    'rejects the arguments',
    ({ id }, response) => openEvents(response).end(toEvent({ id, error: { code: -32602, message: 'q is too short' } })),
    /q is too short.*arguments/,
  ],
])('says what to do if the server %s', async (_, respond, expected, limits) => {
  const { call } = await connect(respond);
  expect(await call(limits).catch(({ code, message, hint }) => `${code} ${message} ${hint}`)).toMatch(expected);
});

test('does not connect to a metadata address', async () => {
  const { call } = await connect(() => undefined, { url: 'http://169.254.169.254/mcp' });
  await expect(call()).rejects.toMatchObject({ code: 'Forbidden', message: expect.stringContaining('metadata') });
});

test.each([
  [{ url: 'https://a.example/mcp' }, true],
  [{ command: ['mcp-grafana'] }, true],
  [{}, false],
  [{ url: 'https://a.example/mcp', command: ['mcp-grafana'] }, false],
  [{ url: 'https://a.example/mcp', tools: [] }, false],
  [{ url: 'https://a.example/mcp', tools: ['query_*'] }, false],
])('the options %o are valid: %s', (options, isValid) => {
  expect(createEvidenceSchema({}).safeParse([{ type: 'mcp', tools: ['search'], ...options }]).success).toBe(isValid);
});
