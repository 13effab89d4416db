import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { connectToModel, serveModel } from '../../../../../tools/score/faults/llm-relay.ts';

test('relays a request to the model with its path, key and body, and fails once the model is gone', async () => {
  const model = createServer(async (request, response) => {
    const { host, authorization } = request.headers;
    response.writeHead(429).end(JSON.stringify([host, request.url, authorization, await text(request)]));
  });
  await once(model.listen(0, '127.0.0.1'), 'listening');
  const host = `127.0.0.1:${(model.address() as AddressInfo).port}`;
  const directory = mkdtempSync(join(tmpdir(), 'relay-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const socket = join(directory, 'llm.sock');
  await using _relay = await serveModel(socket, `http://${host}/v1`);
  const baseUrl = await connectToModel(socket, `http://${host}/v1`);
  const send = () => fetch(`${baseUrl}/chat`, { method: 'POST', headers: { authorization: 'Bearer k' }, body: 'why' });

  const reply = await send();
  expect([reply.status, await reply.json()]).toEqual([429, [host, '/v1/chat', 'Bearer k', 'why']]);
  await model[Symbol.asyncDispose]();
  await expect(send()).rejects.toThrow('fetch failed');
});
