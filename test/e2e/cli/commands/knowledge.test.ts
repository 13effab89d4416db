import { copyFileSync, existsSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { SearchHit } from '../../../../src/contracts/knowledge/search.ts';
import { startServer } from '../../../../src/runtime/local/start.ts';
import { createTempDir, expectCliError, mendgate, repoPath, spawnCli } from '../../../support/process/run-cli.ts';

async function knowledge(data: string, ...args: string[]) {
  const { code, stdout, stderr } = await mendgate('--data', data, '--format', 'json', 'knowledge', ...args);
  expect(stdout, stderr).not.toBe('');
  return { code, ...JSON.parse(stdout) };
}

async function start(data: string, demo: boolean) {
  const ignore = () => undefined;
  const server = await startServer({
    data,
    port: 0,
    demo,
    demoReset: false,
    command: 'mendgate',
    print: ignore,
    onError: ignore,
  });
  onTestFinished(server.stop);
  return server;
}

test.each(['without', 'with'])('adds, searches, moves and removes documents %s a server', async (mode) => {
  const [data, copy, folder] = [createTempDir(), createTempDir(), createTempDir()];
  if (mode === 'with') await start(data, false);
  const log = join(folder, 'app.log');
  writeFileSync(log, `${`INFO ${'served '.repeat(150)}\n`.repeat(5000)}ERROR ledger checksum mismatch\n`);
  writeFileSync(join(folder, 'core'), Buffer.alloc(100));
  writeFileSync(join(folder, 'site.css'), 'p { margin: 0 }');
  writeFileSync(join(folder, '.env'), 'HIDDEN=1');
  expect(await knowledge(data, 'add', folder, '--metadata', 'team=books')).toMatchObject({
    code: 1,
    items: [
      { path: log, status: 'added' },
      { path: join(folder, 'core'), status: 'error' },
    ],
  });
  expect(readdirSync(join(data, 'uploads'))).toEqual([]);
  expect((await knowledge(data, 'list', '--type', 'log')).items).toMatchObject([{ metadata: { team: 'books' } }]);
  const found = await knowledge(data, 'search', 'ledger checksum', '--top', '1');
  expect(found.items).toMatchObject([{ document: { path: log }, text: expect.stringContaining('mismatch') }]);
  expect((await knowledge(data, 'search', 'ledger checksum', '--metadata', 'team=other')).items).toEqual([]);

  await knowledge(data, 'export', join(folder, 'export.jsonl'));
  await knowledge(copy, 'import', join(folder, 'export.jsonl'));
  expect(await knowledge(copy, 'search', 'ledger checksum', '--top', '1')).toEqual(found);
  await knowledge(data, 'remove', `${folder}/`);
  expect((await knowledge(data, 'search', 'ledger checksum')).status).toBe('empty');
});

test('search --stdin prints one result per line', async () => {
  const data = createTempDir();
  await knowledge(data, 'add', repoPath('examples/knowledge/runbooks'));
  const { stdout } = await spawnCli(['--data', data, 'knowledge', 'search', '--stdin'], {
    stdin: 'OOMKilled\n\nzebra\n',
  });
  expect(
    stdout
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line).status),
  ).toEqual(['found', 'no_match', 'no_match']);
});

test("the demo's samples are searchable, but never join the user's documents", async () => {
  const [data, folder] = [createTempDir(), createTempDir()];
  const demo = await start(data, true);
  const { items } = await knowledge(data, 'search', 'cart OOMKilled', '--type', 'incident');
  expect(items[0].document.path).toMatch(/^examples\/knowledge\//);
  expect(await knowledge(data, 'export', join(folder, 'export.jsonl'))).toMatchObject({ documents: 0 });

  const [own, labeled] = [join(folder, 'memory.md'), join(folder, 'labeled.md')];
  copyFileSync(repoPath('examples/knowledge/runbooks/out-of-memory.md'), own);
  writeFileSync(labeled, '---\ndataset: demo\n---\nHow we reset the sales environment.');
  expect((await knowledge(data, 'add', own, labeled)).items).toMatchObject([{ status: 'added' }, { status: 'added' }]);
  expect((await knowledge(data, 'list')).items).toMatchObject([{ path: own }]);
  const found = await knowledge(data, 'search', 'cart OOMKilled');
  expect(new Set(found.items.map(({ document }: SearchHit) => document.path))).toEqual(new Set([own]));

  await demo.stop();
  await start(data, false);
  await knowledge(data, 'remove', own);
  await expect
    .poll(async () => (await knowledge(data, 'list')).items, { timeout: 20_000 })
    .toMatchObject([{ path: labeled }]);
});

test('reading does not create a data directory', async () => {
  const data = join(createTempDir(), 'new');
  expect((await knowledge(data, 'search', 'disk')).status).toBe('empty');
  expect(existsSync(data)).toBe(false);
});

test.each([
  [['search'], 2, /query or --stdin/],
  [['search', 'disk', '--top', '0'], 2, /--top/],
  [['add', 'a.md', '--metadata', 'team'], 2, /has no value/],
  [['remove', 'a.md'], 1, /no document matches/],
])('rejects %j', async (args, code, message) => {
  expectCliError(await mendgate('--data', createTempDir(), 'knowledge', ...args), code, message);
});

test('a search result shows the part of a ticket that matched, and not its header fields', async () => {
  const data = createTempDir();
  await knowledge(data, 'add', repoPath('test/fixtures/documents/jira-comments.csv'));
  const { stdout } = await mendgate('--data', data, 'knowledge', 'search', 'mailer SMTP 421 too many connections');
  expect(stdout.replace(/\s+/g, ' ')).toMatch(/^1\. OPS-412.*The mailer logs \{\{SMTP 421 too many connections/);
  const { items } = await knowledge(data, 'search', 'invoices are not sent');
  expect(items[0].excerpt).toContain('Fixed by lowering the pool');
});
