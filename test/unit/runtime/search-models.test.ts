import { once } from 'node:events';
import { globSync, mkdtempSync, rmSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { json } from 'node:stream/consumers';
import { BedrockRuntimeClient } from '@aws-sdk/client-bedrock-runtime';
import { expect, onTestFinished, test } from 'vitest';
import { createTitanEmbedder } from '../../../src/adapters/embeddings/bedrock.ts';
import { createSearchModels } from '../../../src/runtime/local/knowledge.ts';

const query = { purpose: 'query', timeoutSeconds: 100 } as const;
const passage = { ...query, purpose: 'passage' } as const;

/** Creates an embedder whose endpoint or model hub is `listener`. */
async function connect(embeddings: 'local' | 'openai', listener: RequestListener) {
  const server = createServer(listener).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const cache = mkdtempSync(join(tmpdir(), 'mendgate-models-'));
  const progress: string[] = [];
  const { embedder, close } = await createSearchModels(
    { embeddings, embeddingModel: 'acme/e5-small', ...(embeddings === 'openai' && { embeddingUrl: url }) },
    (message) => progress.push(message),
    { HF_ENDPOINT: url, XDG_CACHE_HOME: cache, MENDGATE_EMBEDDING_API_KEY: 'key' },
  );
  onTestFinished(async () => {
    close();
    server.close().closeAllConnections();
    await once(server, 'close');
    rmSync(cache, { recursive: true, maxRetries: 3 });
  });
  return { embedder, close, server, cache, progress };
}

test.each([
  { embeddings: 'other' },
  { embeddings: 'local', embeddingModel: '../missing' },
  { embeddings: 'local', embeddingUrl: 'http://a' },
  { embeddings: 'openai', embeddingUrl: 'localhost:1' },
])('rejects the options %j', (options) =>
  expect(createSearchModels(options, () => undefined)).rejects.toMatchObject({ code: 'InvalidInput' }),
);

test('neither a query nor shutdown waits for a download', async () => {
  const { embedder, close, server } = await connect('local', () => undefined);
  const batch = embedder.embed(['a'], passage);
  await once(server, 'request');
  await expect(embedder.embed(['a'], query)).rejects.toThrow('still downloading');
  close();
  await expect(batch).rejects.toThrow('was stopped');
});

test.each<[string, RequestListener]>([
  ['a missing model', (_, response) => response.writeHead(404).end()],
  ['a sign-in page', (_, response) => response.setHeader('content-type', 'text/html').end('<html>')],
  [
    'a truncated file',
    (_, response) => response.writeHead(200, { 'content-length': 99 }).write('{', () => response.destroy()),
  ],
])('reports %s once and caches nothing', async (_, listener) => {
  const { embedder, cache, progress } = await connect('local', listener);
  for (const call of [passage, query])
    await expect(embedder.embed(['a'], call)).rejects.toThrow('cannot be downloaded');
  expect(progress).toHaveLength(1);
  expect(globSync('**/e5-small*', { cwd: cache })).toEqual([]);
});

test('names the folder of a model that cannot be loaded', async () => {
  const { embedder, cache, progress } = await connect('local', (_, response) => response.end('corrupt'));
  for (const call of [passage, query])
    await expect(embedder.embed(['a'], call)).rejects.toMatchObject({
      code: 'Unavailable',
      message: expect.stringContaining('JSON'),
      hint: expect.stringContaining(cache),
    });
  expect(progress).toEqual([expect.stringContaining('100%')]);
});

test('orders and normalizes the vectors of an OpenAI-compatible endpoint', async () => {
  let received: unknown;
  const { embedder } = await connect('openai', async (request, response) => {
    received = [request.headers.authorization, await json(request)];
    const data = [
      { index: 1, embedding: [0, 3] },
      { index: 0, embedding: [2, 0] },
    ];
    response.setHeader('content-type', 'application/json').end(JSON.stringify({ data }));
  });
  expect(await embedder.embed(['a', 'b'], passage)).toEqual([Float32Array.of(1, 0), Float32Array.of(0, 1)]);
  expect(received).toMatchObject(['Bearer key', { input: ['passage: a', 'passage: b'] }]);
});

test.each([
  [429, 'Throttled'],
  [503, 'Unavailable'],
  [200, 'Unprocessable'],
])('maps HTTP %i without vectors to %s', async (status, code) => {
  const { embedder } = await connect('openai', (_, response) => response.writeHead(status).end('no'));
  await expect(embedder.embed(['a'], query)).rejects.toMatchObject({ code });
});

test('gives up on an endpoint that hangs', async () => {
  const { embedder } = await connect('openai', () => undefined);
  await expect(embedder.embed(['a'], { ...query, timeoutSeconds: 0.05 })).rejects.toThrow('did not respond');
});

test('accepts only Titan vectors of the configured size', async () => {
  const handle = async () => ({
    response: { statusCode: 200, headers: {}, body: Readable.from([Buffer.from('{"embedding":[0,2]}')]) },
  });
  const client = new BedrockRuntimeClient({
    region: 'us-east-1',
    credentials: { accessKeyId: 'a', secretAccessKey: 'b' },
    requestHandler: { handle },
  });
  const embed = (dimensions: number) => createTitanEmbedder({ client, model: 'titan', dimensions }).embed(['a'], query);
  expect(await embed(2)).toEqual([Float32Array.of(0, 1)]);
  await expect(embed(512)).rejects.toMatchObject({ code: 'Unprocessable' });
});
