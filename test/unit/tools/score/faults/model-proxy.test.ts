import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { PromptCache } from '../../../../../tools/score/faults/model/prompt-cache.ts';
import { startModelProxy } from '../../../../../tools/score/faults/model/proxy.ts';
import { serveModel } from '../../../../../tools/score/faults/model/relay.ts';

type Answer = (request: IncomingMessage, body: string) => [status: number, body: unknown];

/** Starts a model, and the way to it from a node. */
async function connect(answer: Answer, path = '/v1') {
  const model = createServer(async (request, response) => {
    const [status, body] = answer(request, await text(request));
    response.writeHead(status).end(JSON.stringify(body));
  });
  await once(model.listen(0, '127.0.0.1'), 'listening');
  const host = `127.0.0.1:${(model.address() as AddressInfo).port}`;
  const directory = mkdtempSync(join(tmpdir(), 'relay-'));
  const socket = join(directory, 'llm.sock');
  const relay = await serveModel(socket, `http://${host}${path}`);
  onTestFinished(async () => {
    model.close();
    await relay[Symbol.asyncDispose]();
    rmSync(directory, { recursive: true });
  });
  const warnings: string[] = [];
  const proxy = await startModelProxy(socket, `http://${host}${path}`, (message) => warnings.push(message));
  async function send(body: unknown) {
    const headers = { authorization: 'Bearer k' };
    const reply = await fetch(`${proxy.url}/chat`, { method: 'POST', headers, body: JSON.stringify(body) });
    return [reply.status, await reply.json()];
  }
  return { model, host, proxy, warnings, send };
}

const instructions = 'Find the cause. '.repeat(500);
const ask = (...texts: string[]) => ({
  model: 'claude-sonnet-4-6',
  tools: [{ name: 'logs' }],
  messages: [{ role: 'system', content: instructions }, ...texts.map((content) => ({ role: 'user', content }))],
});

test('relays a request to the model with its path, key and body, and fails once the model is gone', async () => {
  const { model, host, proxy, send } = await connect(({ headers, url }, body) => [
    429,
    [headers.host, url, headers.authorization, body],
  ]);
  const requests = proxy.addTrial('first', ['shop-1']);

  expect(await send('why')).toEqual([429, [host, '/v1/chat', 'Bearer k', '"why"']]);
  await model[Symbol.asyncDispose]();
  await expect(send(ask('shop-1'))).rejects.toThrow('fetch failed');
  expect(requests).toMatchObject([{ model: 'claude-sonnet-4-6' }]);
  expect(requests[0]?.reply).toBeUndefined();
});

test('attributes a request to the trial that it names first, and gives each conversation its own path', async () => {
  const { proxy, warnings, send } = await connect(({ url }) => [200, url], '/CONVERSATION/v1');
  const first = proxy.addTrial('first', ['shop-1']);
  const second = proxy.addTrial('second', ['travel-2', 'finance-2']);
  const alert = 'An alert in finance-2 is like an earlier one in shop-1.';

  const [, path] = await send(ask(alert));
  expect(path).toMatch(/^\/second-\w{8}\/v1\/chat$/);
  expect(await send(ask(alert, 'The logs of shop-1'))).toEqual([200, path]);
  expect(await send({ ...ask('Reflect on travel-2.'), tools: [] })).not.toEqual([200, path]);
  expect(await send(ask('Hello'))).toEqual([200, expect.stringMatching(/^\/other-/)]);
  expect([first.length, second.map(({ offersTools }) => offersTools)]).toEqual([0, [true, true, false]]);
  expect(warnings).toEqual([expect.stringContaining('names no trial')]);
});

test.each(
  Object.entries({
    'Chat Completions': [
      {
        choices: [{ message: { tool_calls: [{ function: { name: 'logs' } }] } }],
        usage: { prompt_tokens: 900, completion_tokens: 7, prompt_tokens_details: { cached_tokens: 600 } },
      },
      0,
    ],
    Responses: [
      {
        output: [{ type: 'reasoning' }, { type: 'function_call', name: 'logs' }],
        usage: {
          input_tokens: 900,
          output_tokens: 7,
          input_tokens_details: { cached_tokens: 600, cache_write_tokens: 200 },
        },
      },
      200,
    ],
    Messages: [
      {
        content: [{ type: 'text' }, { type: 'tool_use', name: 'logs' }],
        usage: { input_tokens: 100, output_tokens: 7, cache_read_input_tokens: 600, cache_creation_input_tokens: 200 },
      },
      200,
    ],
  }),
)('uses the cache figures that the %s API reports', async (_, [reply, written]) => {
  const { proxy, send } = await connect(() => [200, reply]);
  const requests = proxy.addTrial('first', ['shop-1']);
  await send(ask('shop-1'));
  expect(requests[0]?.reply).toMatchObject({
    inputTokens: 900,
    outputTokens: 7,
    calls: ['logs'],
    cache: { read: 600, written },
  });
});

test('derives the cache figures otherwise, with and without the requests of other trials', async () => {
  const { proxy, send } = await connect(() => [200, { usage: { prompt_tokens: 4000, completion_tokens: 7 } }]);
  const [first, second] = [proxy.addTrial('first', ['shop-1']), proxy.addTrial('second', ['shop-2'])];
  await send(ask(`shop-1 ${instructions}`));
  await send(ask(`shop-2 ${instructions}`));

  const cold = { read: 0, written: 4000 };
  const half = expect.closeTo(2000, -2);
  expect(first[0]?.reply).toMatchObject({ cache: cold, coldCache: cold });
  expect(second[0]?.reply).toMatchObject({ cache: { read: half, written: half }, coldCache: cold });
});

test("a prefix is cached if it has the model's minimum length, until five minutes after its last use", () => {
  const cache = new PromptCache();
  const use = (model: string, minute: number, ...messages: string[]) =>
    cache.use({ model, offersTools: true, instructions: 'i', messages }, minute * 60_000)(1000 * (messages.length + 1));

  expect(use('claude-sonnet-4-6', 0, 'a')).toEqual({ read: 0, written: 2000 });
  expect(use('claude-sonnet-4-6', 4, 'a', 'b')).toEqual({ read: 2000, written: 1000 });
  expect(use('claude-sonnet-4-6', 8, 'a', 'c')).toEqual({ read: 2000, written: 1000 });
  // The instructions alone have 1,000 tokens.
  expect(use('claude-sonnet-4-6', 8, 'd')).toEqual({ read: 0, written: 2000 });
  expect(use('claude-sonnet-4-6', 14, 'a', 'c')).toEqual({ read: 0, written: 3000 });
  expect(use('claude-haiku-4-5', 14, 'a', 'c')).toEqual({ read: 0, written: 0 });
});
