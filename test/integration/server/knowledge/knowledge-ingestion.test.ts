// @module-tag slow
import { expect, test } from 'vitest';
import { ChunkList, DocumentList } from '../../../../src/contracts/api/knowledge.ts';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import {
  isJobFinished,
  KnowledgeJob,
  maxChunksPerDocument,
  uploadPartBytes,
} from '../../../../src/contracts/knowledge/ingestion.ts';
import { getPartKey } from '../../../../src/core/knowledge/ingestion/jobs.ts';
import type { Ports } from '../../../../src/core/platform/ports/ports.ts';
import { expectProblem, startTestServer } from '../../../support/server/http.ts';
import { tenant } from '../../../support/server/test-server.ts';

const outage = new MendgateError('Unavailable', 'the service is down', 'Retry later.');
const page = (...sections: string[]) =>
  `# Ledger\n\n${sections.map((text) => `## About ${text}\n\nCheck ${text}.\n`).join('\n')}`;
const tickets = (count: number) =>
  `Issue key,Summary,Description\n${Array.from({ length: count }, (_, n) => `OPS-${n},Failure ${n},Restarted`).join('\n')}`;

/** Starts a server that records embedding calls and stored uploads. `hooks` run after the operation that they name. */
async function setUp() {
  const calls: number[] = [];
  const uploads = new Set<string>();
  const hooks = { write: (_port: string): void => undefined, embed: async (): Promise<void> => undefined };
  const embedder = {
    model: 'first',
    async embed(texts: readonly string[]) {
      calls.push(texts.length);
      await hooks.embed();
      return texts.map(() => Float32Array.of(0.6, 0.8));
    },
  };
  const observe =
    <A extends unknown[], R>(port: string, write: (...args: A) => Promise<R>) =>
    (...args: A) =>
      write(...args).finally(() => hooks.write(port));
  const wrapPorts = (ports: Ports): Ports => ({
    ...ports,
    embedder,
    store: { ...ports.store, write: observe('store', ports.store.write) },
    knowledge: {
      ...ports.knowledge,
      upsert: observe('index', ports.knowledge.upsert),
      remove: observe('index', ports.knowledge.remove),
    },
    knowledgeJobs: { send: observe('queue', ports.knowledgeJobs.send) },
    uploads: {
      get: ports.uploads.get,
      put: observe('uploads', (key, bytes) => ports.uploads.put(key, bytes).finally(() => uploads.add(key))),
      remove: observe('uploads', (key) => ports.uploads.remove(key).finally(() => uploads.delete(key))),
    },
  });
  const server = await startTestServer({ wrapPorts });
  const call = async (method: string, path: string, body?: unknown) =>
    (await server.send(method, `/api/v1/knowledge/${path}`, { as: 'ada', body })).body;
  const submit = async (contents: Record<string, string>, options = {}) => {
    const files = [];
    for (const [path, text] of Object.entries(contents))
      files.push({ ...options, path, parts: [(await call('POST', 'uploads', text)).id] });
    return call('POST', 'jobs', { files });
  };
  const finish = ({ id }: Record<string, unknown>) =>
    server.until('the job', async () => {
      const job = KnowledgeJob.parse(await call('GET', `jobs/${id}`));
      return isJobFinished(job) ? job : undefined;
    });
  return {
    server,
    calls,
    uploads,
    hooks,
    embedder,
    call,
    submit,
    finish,
    add: async (contents: Record<string, string>, options = {}) =>
      (await finish(await submit(contents, options))).files,
    documents: async (query = '') => DocumentList.parse(await call('GET', `documents${query}`)).items,
    chunks: async () => (await server.ports.knowledge.list(tenant, { limit: 500 })).items,
  };
}

test('only new chunks are embedded, 50 at a time', async () => {
  const { add, calls, chunks } = await setUp();
  const sections = Array.from({ length: 120 }, (_, n) => `shard ${n}`);
  expect(await add({ 'a.md': page(...sections) })).toMatchObject([{ status: 'added' }]);
  expect(calls.splice(0)).toEqual([50, 50, 20]);
  expect(await add({ 'a.md': page(...sections), 'b.md': page(...sections) })).toMatchObject([
    { status: 'unchanged' },
    { status: 'duplicate', duplicateOf: 'a.md' },
  ]);
  expect(calls).toEqual([]);
  expect(await add({ 'a.md': page(...sections.with(7, 'replica')) })).toMatchObject([{ status: 'updated' }]);
  expect(calls).toEqual([1]);
  expect(await chunks()).toHaveLength(120);
});

test('an unreadable or partial export keeps the earlier tickets', async () => {
  const { add, documents, chunks } = await setUp();
  await add({ 'a.csv': tickets(3) });
  expect(await add({ 'a.csv': '\0\0\0', 'b.md': page('disk') })).toMatchObject([
    { path: 'a.csv', status: 'error', errorCount: 1 },
    { status: 'added' },
  ]);
  expect(await documents('?type=ticket')).toHaveLength(3);
  expect(await add({ 'a.csv': tickets(2) })).toMatchObject([{ documents: { unchanged: 2, removed: 0 } }]);
  expect(JSON.stringify(await chunks())).toContain('OPS-2');
});

test('a very long document that becomes shorter loses its other parts', async () => {
  const { add, hooks, chunks } = await setUp();
  hooks.embed = () => Promise.reject(outage);
  await add({ 'a.md': page(...Array.from({ length: maxChunksPerDocument + 1 }, (_, n) => `shard ${n}`)) });
  expect(await add({ 'a.md': page('disk') })).toMatchObject([{ documents: { updated: 1, removed: 1 } }]);
  expect(await chunks()).toHaveLength(1);
});

test('an unzipped Slack export has no errors', async () => {
  const { add } = await setUp();
  const files = await add({
    'users.json': '[{"id": "U1"}]',
    'ops/2026-01-01.json': '[{"ts": "1.1", "subtype": "channel_join"}]',
    'ops/2026-01-02.json': '[{"ts": "90000.1", "text": "The disk is full"}]',
  });
  expect(files).toMatchObject(['skipped', 'skipped', 'added'].map((status) => ({ status, errorCount: 0 })));
});

test('pages that differ only in their titles are not duplicates', async () => {
  const { add } = await setUp();
  const text = '## Fix\nPage the owner.';
  const files = await add({ 'a.md': `# DiskFull\n${text}`, 'b.md': `# NodeDown\n${text}`, 'c.md': text, 'd.md': text });
  expect(files.map(({ status }) => status)).toEqual(['added', 'added', 'added', 'duplicate']);
});

test('secrets are not indexed and uploads are deleted', async () => {
  const { add, uploads, chunks } = await setUp();
  const url = 'postgres://app:Tr0ub4dor3x@db/orders';
  await add({ 'a.md': page(url), 'b.bin': `\0${url}` }, { title: url, metadata: { url } });
  expect(await chunks()).toHaveLength(1);
  expect(JSON.stringify(await chunks())).not.toContain('Tr0ub4dor3x');
  expect([...uploads]).toEqual([]);
});

test('a job that is interrupted after any write has the same result', async () => {
  const run = async (failAt: number) => {
    const { server, add, submit, finish, hooks, chunks, uploads } = await setUp();
    await add({ 'a.md': page('disk', 'cpu'), 'b.csv': tickets(2) });
    const job = await submit({
      'a.md': page('disk', 'dns'),
      'b.csv': tickets(3),
      'c.md': page('tls'),
      'd.md': page('tls'),
    });
    let writes = 0;
    hooks.write = () => {
      if (++writes === failAt) throw outage;
    };
    const { files } = await finish(job);
    server.advance(30);
    await server.drain();
    return { writes, result: { files, chunks: await chunks(), uploads } };
  };
  const { writes, result } = await run(0);
  expect(result.files.map((file) => file.status)).toEqual(['updated', 'updated', 'added', 'duplicate']);
  for (let write = 1; write <= writes; write++) expect((await run(write)).result, `write ${write}`).toEqual(result);
}, 120_000);

test('a job fails visibly if the index stays down, and adding the file again repairs it', async () => {
  const { add, submit, finish, hooks } = await setUp();
  hooks.write = (port) => {
    if (port === 'index') throw outage;
  };
  expect(await finish(await submit({ 'a.md': page('disk') }))).toMatchObject({
    status: 'failed',
    error: expect.stringContaining(outage.message),
  });
  hooks.write = () => undefined;
  expect(await add({ 'a.md': page('disk') })).toMatchObject([{ status: 'updated' }]);
});

test('keyword search works while the model is down, and a new model embeds everything again', async () => {
  const { server, add, call, hooks, embedder, chunks } = await setUp();
  hooks.embed = () => Promise.reject(outage);
  await add({ 'a.md': page('disk') });
  expect(await call('GET', 'embeddings')).toMatchObject({ status: 'failed' });
  expect(await call('POST', 'search', { text: 'ledger disk' })).toMatchObject({ status: 'found' });
  hooks.embed = async () => undefined;
  await server.until('a vector', async () => (await chunks())[0]?.embedding);
  embedder.model = 'second';
  expect(await call('GET', 'embeddings')).toMatchObject({ status: 'outdated' });
  await call('POST', 'embeddings');
  await server.drain();
  expect(await chunks()).toMatchObject([{ embedding: { model: 'second' } }]);
});

test('a document that is removed while it is being embedded stays removed', async () => {
  const { server, add, call, hooks, documents, chunks } = await setUp();
  hooks.embed = async () => {
    await call('DELETE', `documents/${(await documents())[0]?.id}`);
    await server.drain();
  };
  await add({ 'a.md': page('disk') });
  expect([await documents(), await chunks()]).toEqual([[], []]);
});

test('an import keeps IDs and vectors, and names what it rejects', async () => {
  const [source, target] = [await setUp(), await setUp()];
  await source.add({ 'a.md': page('disk', 'cpu') });
  const [document] = await source.documents();
  const chunks = ChunkList.parse(await source.call('GET', `documents/${document?.id}/chunks?include=embeddings`)).items;
  await target.add({ export: JSON.stringify({ document, chunks }) }, { format: 'export' });
  expect(await target.chunks()).toEqual(await source.chunks());
  expect(target.calls).toEqual([]);

  const wrongSize = {
    document: { ...document, id: 'other', path: 'b.md' },
    chunks: [{ ...chunks[0], embedding: { model: 'first', vector: 'AACAPw==' } }],
  };
  const [result] = await target.add({ export: `{\n${JSON.stringify(wrongSize)}` }, { format: 'export' });
  expect(result?.errors).toEqual(['line 1 is not valid JSON', expect.stringMatching(/^b.md was imported without/)]);
  expect(target.calls).toEqual([1]);
});

test("rejects large bodies, viewers and another tenant's parts", async () => {
  const { server, call, finish } = await setUp();
  const path = '/api/v1/knowledge/uploads';
  const large = await server.send('POST', path, { as: 'ada', body: 'x'.repeat(2_000_000) });
  expect(expectProblem(large, 413, 'TooLarge').hint).toContain('in parts');
  expectProblem(await server.send('POST', path, { as: 'vera', body: 'x' }), 403, 'Forbidden');
  await server.ports.uploads.put(getPartKey('other', 'part'), Buffer.from('Private text'));
  const job = await finish(await call('POST', 'jobs', { files: [{ path: 'a.md', parts: ['part'] }] }));
  expect(job.files).toMatchObject([{ status: 'error' }]);
});

test('jobs are kept for 30 days', async () => {
  const { server, add, call } = await setUp();
  await add({ 'a.md': page('disk') });
  server.age(31 * 24 * 3600);
  await add({ 'b.md': page('cpu') });
  expect((await call('GET', 'jobs')).items).toMatchObject([{ files: [{ path: 'b.md' }] }]);
});

test('every line of a 5 MB log is counted, across the parts of its upload', async () => {
  const { call, finish, chunks } = await setUp();
  const line = `2026-03-14T10:00:00Z ERROR ${'the ledger is locked '.repeat(23)}\n`;
  const log = `${line.repeat(10_000)}2026-03-14T11:00:00Z ERROR disk full`;
  const parts = [];
  for (let offset = 0; offset < log.length; offset += uploadPartBytes)
    parts.push((await call('POST', 'uploads', log.slice(offset, offset + uploadPartBytes))).id);
  await finish(await call('POST', 'jobs', { files: [{ path: 'app.log', parts }] }));
  const indexed = JSON.stringify(await chunks());
  expect(indexed).toContain('10000 occurrences');
  expect(indexed).toContain('disk full');
});

test('a file that must keep existing documents does not replace another with its name', async () => {
  const { submit, finish } = await setUp();
  const upload = async (text: string, keepExisting: boolean) =>
    (await finish(await submit({ 'README.md': page(text) }, { keepExisting }))).files[0];
  expect(await upload('disks', true)).toMatchObject({ status: 'added' });
  expect(await upload('queues', true)).toMatchObject({ status: 'error', errors: [expect.stringContaining('Rename')] });
  expect(await upload('disks', true)).toMatchObject({ status: 'unchanged' });
  expect(await upload('queues', false)).toMatchObject({ status: 'updated' });
});
