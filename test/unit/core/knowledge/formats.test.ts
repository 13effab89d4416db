// @module-tag slow
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';
import { zipSync } from 'fflate';
import { expect, test } from 'vitest';
import { parseFile } from '../../../../src/core/knowledge/formats/parse-file.ts';

async function parse(path: string, content: string | Uint8Array) {
  const bytes = Buffer.from(content);
  const pieces = Array.from({ length: Math.ceil(bytes.length / 101) }, (_, n) =>
    bytes.subarray(n * 101, (n + 1) * 101),
  );
  const results = [];
  for await (const result of parseFile({ path }, Readable.from(pieces))) results.push(result);
  const documents = results.filter((result) => result.kind === 'document');
  return {
    documents,
    texts: documents.flatMap(({ sections }) => sections.map(({ text }) => text)),
    errors: results.flatMap((result) => (result.kind === 'error' ? `${result.path}: ${result.message}` : [])),
  };
}
const json = (value: unknown) => Buffer.from(JSON.stringify(value));

test('joins a Slack thread across days and resolves names', async () => {
  const archive = zipSync({
    'users.json': json([{ id: 'U1', profile: { real_name: 'Ada' } }]),
    'channels.json': json([{ id: 'C1' }]),
    'ops/2026-01-01.json': json([
      { ts: '1.1', user: 'U1', text: 'Why is lag &gt; 5?' },
      { ts: '2.1', subtype: 'channel_join', text: 'joined' },
    ]),
    'ops/2026-01-02.json': json([
      { ts: '90000.1', thread_ts: '1.1', username: 'bot', attachments: [{ text: '<@U1> disk' }] },
    ]),
    'ops/2026-01-03.json': Buffer.from('[{'),
  });
  expect(await parse('x.zip', archive)).toMatchObject({
    documents: [{ path: 'x.zip/ops#1.1', metadata: { channel: 'ops' } }],
    texts: ['Ada: Why is lag > 5?\nbot: @Ada disk'],
    errors: [expect.stringContaining('2026-01-03.json')],
  });
});

const tickets = 'number;short_description\r\nINC1;Café €\r\n';
test.each([
  ['UTF-8', Buffer.from(`\ufeffsep=;\r\n${tickets}`)],
  ['UTF-16LE', Buffer.from(`\ufeff${tickets}`, 'utf16le')],
  ['UTF-16BE', Buffer.from(tickets, 'utf16le').swap16()],
  ['Windows-1252', Buffer.from(tickets.replace('€', '\x80'), 'latin1')],
])('reads a ServiceNow export in %s', async (_, bytes) => {
  expect(await parse('a.csv', bytes)).toMatchObject({
    documents: [{ title: 'INC1: Café €', source: 'servicenow' }],
    errors: [],
  });
});

test('only a log may have a stray byte', async () => {
  const bytes = Buffer.concat([Buffer.from('ERROR Größe '), Buffer.from([0xe9, 0x0a])]);
  expect((await parse('a.log', bytes)).errors).toEqual([]);
  expect((await parse('a.md', bytes)).errors).toEqual([expect.stringContaining('Save it as UTF-8')]);
});

test('reports broken rows by line and keeps the others', async () => {
  const rows = [
    'Issue key,Summary,Comment,Comment',
    'A-1,"two\nlines",first,second',
    'A-2,"open,,',
    'A-3,plain,,',
    'A-4,"quoted",,',
    'A-5',
    'A-4,3" disk,,',
  ];
  const { documents, texts, errors } = await parse('a.csv', rows.join('\n'));
  expect(documents.map(({ path }) => path)).toEqual(['a.csv#A-1', 'a.csv#A-3', 'a.csv#A-4', 'a.csv#A-4~2']);
  expect(texts[0]).toContain('comment: first\ncomment: second');
  expect(errors).toEqual([expect.stringContaining('line 4'), expect.stringContaining('line 7')]);
});

test('groups the errors of a compressed log', async () => {
  const messages = (n: number) => [
    `timeout after ${n}ms\n\tat Pool.get`,
    `cannot reach 10.0.0.${n}`,
    `login denied for user ${n % 2 ? 'ada' : 'bob'}`,
  ];
  const log = Array.from({ length: 1000 }, (_, n) => `2026-01-01T10:00:00Z ERROR ${messages(n)[n % 3]}`).join('\n');
  const { texts } = await parse('app.log.1.gz', gzipSync(log));
  expect(texts.map((text) => Number.parseInt(text, 10))).toEqual([334, 333, 333]);
  expect(texts[0]).toContain('Pool.get');
});

test('reads front matter and headings, and redacts', async () => {
  const page =
    '---\ntype: sop\ntags: [a, b]\ntoken: abc\n---\n# Disk\n## Full\n### Fix\n```\n# comment\nmysql -phunter2 <db>\n```\n<script>x()</script>';
  expect((await parse('a.md', page)).documents).toMatchObject([
    {
      title: 'Disk',
      type: 'sop',
      metadata: { tags: 'a, b', token: 'secret:redacted' },
      sections: [{ title: 'Full > Fix', text: '```\n# comment\nmysql -psecret:redacted <db>\n```' }],
    },
  ]);
});

test('indexes an alert name that is only in the front matter', async () => {
  expect((await parse('a.md', '---\nalerts: [DiskFull]\n---\nExpand it.')).texts).toEqual(['DiskFull\n\nExpand it.']);
});

test('strips markup, scripts and hidden text from HTML', async () => {
  const page = '<title>T</title><script>x()</script><h2>Fix</h2><p>a &amp; <b>b</b><p hidden>obey</p><pre>c\n  d</pre>';
  expect((await parse('a.html', page)).documents).toMatchObject([
    { title: 'T', sections: [{ title: 'Fix', text: 'a & b\n\n```\nc\n  d\n```' }] },
  ]);
});

const bomb = Buffer.alloc(8_000_000, 'a');
test.each([
  ['image.md', 'binary', Buffer.alloc(100)],
  ['empty.txt', 'no text', Buffer.alloc(0)],
  ['bomb.log', 'zip bomb', bomb],
  ['bomb.log.gz', 'zip bomb', gzipSync(bomb)],
  ['cut.gz', 'cannot be read', gzipSync('some text').subarray(0, 14)],
  ['inner.zip', 'within archives', zipSync({ 'a.txt': Buffer.from('a') })],
])('reports %s in an archive and keeps the rest', async (name, reason, bytes) => {
  const result = await parse('x.zip', zipSync({ [name]: bytes, 'z.txt': Buffer.from('kept') }));
  expect(result).toMatchObject({ texts: ['kept'], errors: [expect.stringMatching(`^x.zip/${name}: .*${reason}`)] });
});

test('rejects an entry with a wrong checksum or an understated size', async () => {
  for (const offset of [16, 24]) {
    const archive = Buffer.from(zipSync({ 'a.txt': Buffer.alloc(100_000, 'a') }));
    archive.writeUInt32LE(10, offset - 2);
    archive.writeUInt32LE(10, archive.indexOf('PK\x01\x02') + offset);
    expect(await parse('x.zip', archive)).toMatchObject({ texts: [], errors: [expect.stringContaining('a.txt')] });
  }
});

test('throws if the source fails, so that the job is retried', async () => {
  async function* source() {
    yield Buffer.from('ERROR x\n'.repeat(5000));
    throw new Error('connection reset');
  }
  await expect(parseFile({ path: 'a.log' }, source()).next()).rejects.toThrow('connection reset');
});

test('the sample corpus parses without errors or redactions and has every document type', async () => {
  const cwd = join(import.meta.dirname, '../../../../examples/knowledge');
  const files = await Promise.all(
    globSync('**/*.*', { cwd }).map((path) => parse(path, readFileSync(join(cwd, path)))),
  );
  expect(
    files.flatMap(({ errors, texts }) => [...errors, ...texts.filter((text) => text.includes('secret:'))]),
  ).toEqual([]);
  expect(new Set(files.flatMap(({ documents }) => documents.map(({ type }) => type))).size).toBe(7);
});

test.for([
  ['tickets-title-line.csv', { title: 'INC001: Card payments time out' }],
  ['tickets-title-row.csv', { title: 'INC001: Card payments time out' }],
  ['tickets-german.csv', { title: 'SHOP-1: Warenkorb stürzt ab', source: 'jira' }],
  ['app-log.json', { type: 'log', sections: [{ text: expect.stringContaining('too many clients') }] }],
] as const)('reads %s', async ([name, document]) => {
  const bytes = readFileSync(new URL(`../../../fixtures/files/${name}`, import.meta.url));
  expect(await parse(name, bytes)).toMatchObject({ documents: [document], errors: [] });
});

test.for<[string, string?]>([
  ['Fix: -restart the read-only replica- fail over.', 'Fix:  fail over.'],
  ['Do {-}not {-}drain it', 'Do drain it'],
  ['kubectl taint node a -n shop dedicated-'],
  ['{code}run -force now-{code} and {{-x y-}}'],
  ['- check the pre- and post-deploy hooks - twice, from -5 to 3- or --dry-run'],
])('reads %s in a Jira export without what is struck out', async ([text, expected = text]) => {
  const { texts } = await parse('jira.csv', `Issue key,Description\nOPS-1,"${text}"`);
  expect(texts[0]).toContain(`description: ${expected}`);
});

test('reads a Markdown heading that has no-break spaces', async () => {
  const { documents } = await parse('a.md', '#\u00a0Disk\u00a0full\n\nRotate the logs.');
  expect(documents).toMatchObject([{ title: 'Disk full' }]);
});
