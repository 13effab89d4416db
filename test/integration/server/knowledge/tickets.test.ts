// @module-tag slow
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { DocumentList, KnowledgeFileList } from '../../../../src/contracts/api/knowledge.ts';
import { isJobFinished, KnowledgeJob } from '../../../../src/contracts/knowledge/ingestion.ts';
import { scanDocuments } from '../../../../src/core/knowledge/documents.ts';
import { removeFileFromNextPage } from '../../../../src/core/knowledge/files.ts';
import { deriveDocumentId } from '../../../../src/core/knowledge/ingestion/identity.ts';
import { schemas, updateItem } from '../../../../src/core/platform/store/schemas.ts';
import { startTestServer } from '../../../support/server/http.ts';
import { tenant } from '../../../support/server/test-server.ts';

const jira = (...rows: string[]) => ['Issue key,Summary,Updated', ...rows].join('\n');
const older = jira('OPS-1,Restart the pool,21/Jul/26 9:00 AM', 'OPS-2,Disk full,02/Jul/26 1:00 PM', 'OPS-3,Old,');
const newer = jira('OPS-1,Do not restart it,21/Jul/26 1:00 PM', 'OPS-2,Disk full,02/Jul/26 1:00 PM');

async function setUp() {
  const server = await startTestServer();
  const call = async (method: string, path: string, body?: unknown) =>
    (await server.send(method, `/api/v1/knowledge/${path}`, { as: 'ada', body })).body;
  async function add(path: string, text: string | Uint8Array, options = {}) {
    const parts = [(await call('POST', 'uploads', text)).id];
    const { id } = await call('POST', 'jobs', { files: [{ ...options, path, parts }] });
    return server.until('the job', async () => {
      const job = KnowledgeJob.parse(await call('GET', `jobs/${id}`));
      return isJobFinished(job) ? job.files[0] : undefined;
    });
  }
  /** Stores documents as format 6 did: identified by their file, and without a list of files. */
  async function addEarlier(file: string, documents: { key?: string; title: string; text?: string; type?: string }[]) {
    const lines = documents.map(({ key, title, text = title, type = key ? 'ticket' : 'runbook' }) => {
      const path = key ? `${file}#${key}` : file;
      const at = '2026-01-01T00:00:00.000Z';
      const fields = { id: deriveDocumentId(file, path, 0), path, title, type, source: key ? 'jira' : 'file' };
      const document = { ...fields, metadata: key ? { id: key } : {}, hash: '', chunkCount: 1 };
      const chunks = [{ id: 'a', position: 0, title: '', text }];
      return JSON.stringify({ document: { ...document, createdAt: at, updatedAt: at }, chunks });
    });
    expect(await add('an export under any name.txt', lines.join('\n'))).toMatchObject({ status: 'added' });
    for await (const stored of scanDocuments(server.ports.store, tenant))
      await server.ports.store.write([updateItem(schemas.document, stored, { ...stored.value, files: undefined })]);
  }
  const indexed = async () => (await server.ports.knowledge.list(tenant, { limit: 100 })).items;
  return {
    server,
    add,
    addEarlier,
    async remove(path: string) {
      await call('POST', 'files/remove', { path });
      await server.drain();
    },
    /** Handles one message of a removal, and returns those that it queues. */
    async removeNextPage(path: string, cursor?: string) {
      const queued: { cursor?: string }[] = [];
      const send = async (message: string) => void queued.push(JSON.parse(message));
      const ports = { ...server.ports, knowledgeJobs: { ...server.ports.knowledgeJobs, send } };
      await removeFileFromNextPage(ports, { kind: 'remove-file', tenant, file: { path }, ...(cursor && { cursor }) });
      return queued;
    },
    titles: async () =>
      DocumentList.parse(await call('GET', 'documents'))
        .items.map(({ title }) => title)
        .sort(),
    citedPaths: async () => (await indexed()).map(({ chunk }) => chunk.document.path).sort(),
    files: async () => KnowledgeFileList.parse(await call('GET', 'files')).items,
  };
}

test.for(['first', 'last'])('the newest version of a ticket wins if its export is added %s', async (order) => {
  const { add, remove, titles, citedPaths, files } = await setUp();
  const uploads = [() => add('Jira.csv', older), () => add('Jira (1).csv', newer)];
  for (const upload of order === 'last' ? uploads : uploads.toReversed()) await upload();
  expect(await titles()).toEqual(['OPS-1: Do not restart it', 'OPS-2: Disk full', 'OPS-3: Old']);
  await remove('Jira.csv');
  expect(await citedPaths()).toEqual(['Jira (1).csv#OPS-1', 'Jira (1).csv#OPS-2']);
  expect(await files()).toMatchObject([{ path: 'Jira (1).csv', documents: 2, defects: [] }]);
  await remove('Jira (1).csv');
  expect([await titles(), await citedPaths()]).toEqual([[], []]);
});

test('tickets of two trackers stay apart, whether or not the user names them', async () => {
  const { add, titles } = await setUp();
  await add('web.csv', 'ID,Title\n17,Login fails');
  await add('data.csv', 'ID,Title\n17,Replica lags');
  expect(await add('data (1).csv', 'ID,Title,State\n17,Replica lags,Done')).toMatchObject({ status: 'updated' });
  await add('desk.csv', 'ID,Title\n17,Printer jams', { source: 'desk' });
  await add('desk (1).csv', 'ID,Title\n17,Printer burns', { source: 'desk' });
  expect(await titles()).toEqual(['17: Login fails', '17: Printer burns', '17: Replica lags']);
});

test('tickets that two trackers numbered alike on one day stay apart, also without titles', async () => {
  const { add, titles } = await setUp();
  await add('web.csv', 'ID,Title,Created\n1,Login fails,2026-03-01 10:00\n2,,2026-03-01 11:00');
  await add('data.csv', 'ID,Title,Created\n1,Replica lags,2026-03-01 12:00\n2,,2026-05-01 11:00');
  expect(await titles()).toEqual(['1: Login fails', '1: Replica lags', '2', '2']);
});

test('the removal of a file queues nothing after its last document, which could remove a later upload', async () => {
  const { add, removeNextPage, files } = await setUp();
  await add('page.md', '# Page\n\nText');
  await add('Jira.csv', jira(...Array.from({ length: 201 }, (_, index) => `OPS-${index},Disk full,`)));
  expect(await removeNextPage('page.md')).toEqual([]);
  const [next] = await removeNextPage('Jira.csv');
  expect(await files()).toMatchObject([{ path: 'Jira.csv', documents: 1 }]);
  expect(await removeNextPage('Jira.csv', next?.cursor)).toEqual([]);
  expect(await files()).toEqual([]);
});

test('an export without a known key column changes nothing until the user names the column', async () => {
  const { add, titles } = await setUp();
  const text = 'Report\nRef,Title\nA7,Disk full';
  expect(await add('a.csv', text)).toMatchObject({ status: 'error', errors: [expect.stringContaining('Ref, Title')] });
  await add('a.csv', text, { keyColumn: 'Ref' });
  expect(await titles()).toEqual(['A7: Disk full']);
});

test('an ambiguous date replaces nothing, unless other dates of its export show the order', async () => {
  const { add, titles } = await setUp();
  await add('a.csv', jira('OPS-1,First,2026-03-20'));
  expect((await add('b.csv', jira('OPS-1,Second,03/04/2026')))?.errors).toEqual([
    expect.stringContaining('unclear whether 03/04/2026 is after 2026-03-20'),
  ]);
  expect(await titles()).toEqual(['OPS-1: First']);
  await add('b.csv', jira('OPS-1,Second,03/04/2026', 'OPS-2,Other,25/04/2026'));
  expect(await titles()).toContain('OPS-1: Second');
});

test('files that an earlier version may have misread are named until they are added again', async () => {
  const { add, addEarlier, titles, files } = await setUp();
  const text = (time: string) => `updated: 21/Jul/26 ${time}`;
  await addEarlier('Jira.csv', [{ key: 'OPS-1', title: 'OPS-1: Restart the pool', text: text('9:00 AM') }]);
  await addEarlier('Jira (1).csv', [{ key: 'OPS-1', title: 'OPS-1: Do not restart it', text: text('1:00 PM') }]);
  await addEarlier('fine.csv', [{ key: 'OPS-8', title: 'OPS-8: Größe' }]);
  await addEarlier('report.csv', [{ key: 'line-3', title: 'line-3' }]);
  await addEarlier('russian.csv', [{ key: 'OPS-9', title: 'OPS-9: Îøèáêà' }]);
  await addEarlier('app.log', [{ title: 'app.log', type: 'log' }]);
  await addEarlier('page.md', [{ title: 'Page' }]);
  const listDefects = async () => (await files()).flatMap(({ path, defects }) => defects.map((type) => [path, type]));
  expect(Object.fromEntries(await listDefects())).toEqual({
    'Jira.csv': 'repeated_tickets',
    'Jira (1).csv': 'repeated_tickets',
    'report.csv': 'no_keys',
    'russian.csv': 'garbled',
    'page.md': 'page',
  });
  await add('Jira.csv', older);
  expect(await titles()).toContain('OPS-1: Do not restart it');
  await add('Jira (2).csv', newer);
  await add(
    'report.csv',
    readFileSync(new URL('../../../fixtures/files/tickets-title-row.csv', import.meta.url), 'utf8'),
  );
  await add('russian.csv', jira('OPS-9,Ошибка,'));
  await add('page.md', '# Page\n\nPage');
  expect(await listDefects()).toEqual([]);
  expect((await titles()).filter((title) => /OPS-[189]|line|INC/.test(title))).toEqual([
    'INC001: Card payments time out',
    'OPS-1: Do not restart it',
    'OPS-8: Größe',
    'OPS-9: Ошибка',
  ]);
});

test('the result of an export that is not Unicode shows how its letters were read', async () => {
  const { add } = await setUp();
  const text = jira('OPS-1,Outage in Gda\xf1sk,');
  expect((await add('old.csv', Buffer.from(text, 'latin1')))?.codePage).toEqual({
    encoding: 'windows-1252',
    words: ['Gdañsk'],
  });
  expect(await add('new.csv', text)).not.toHaveProperty('codePage');
});

test('a job that a newer export overtakes leaves no outdated passage', async () => {
  const { server, add, remove } = await setUp();
  const { store, knowledge } = server.ports;
  const listRecords = () => Array.fromAsync(scanDocuments(store, tenant));
  const listPassages = async () => (await knowledge.list(tenant, { limit: 100 })).items.map(({ chunk }) => ({ chunk }));
  await add('new.csv', jira('OPS-1,Do not restart it,21/Jul/26 1:00 PM'));
  const [[record], passages] = [await listRecords(), await listPassages()];
  await remove('new.csv');

  // The other job writes its record and passages between the record and the passages of this one.
  const { upsert } = knowledge;
  knowledge.upsert = async (_, late) => {
    knowledge.upsert = upsert;
    const [stored] = await listRecords();
    if (stored && record) await store.write([updateItem(schemas.document, stored, record.value)]);
    await knowledge.upsert(tenant, [...passages, ...late]);
  };
  await add('old.csv', jira('OPS-1,Restart the pool,21/Jul/26 9:00 AM'));
  expect((await listPassages()).map(({ chunk }) => chunk.document.title)).toEqual(['OPS-1: Do not restart it']);
});
