// @module-tag slow
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { strToU8, zipSync } from 'fflate';
import { expect, test } from 'vitest';
import { buildDocx, buildMhtml, buildPdf } from '../../../../support/builders/documents.ts';
import { read } from './read.ts';

const load = (name: string) => readFileSync(join(import.meta.dirname, '../../../../fixtures/documents', name));
const paragraph = (text: string) => `<w:p><w:r><w:t>${text}</w:t></w:r></w:p>`;
const step = paragraph('Step').replace(
  '<w:p>',
  '<w:p><w:pPr><w:numPr><w:ilvl w:val="0"/><w:numId w:val="1"/></w:numPr></w:pPr>',
);
const line = (text: string, y = 700) => `BT /F 11 Tf 50 ${y} Td (${text}) Tj ET\n`;
const scan = 'q 600 0 0 800 0 0 cm /I Do Q\n';

test.each([
  [
    'page-heading-only.md',
    '[Restart] Run this:\n\n<pod-name> is the pod from the alert.\n\n<namespace>\n[Do not restart the primary] Do not restart the primary\n[Fix] kubectl delete pod <pod>',
  ],
  [
    'page-struck-out.html',
    '[Disk full > Never delete the WAL] Never delete the WAL\n[Disk full > Fix] Do enlarge the volume.\n\n1. Drain\n2. Resize',
  ],
  ['page-shift-jis.html', 'データベースを再起動する'],
])('reads %s as it is shown', async (name, text) => {
  expect(await read(name, load(name))).toMatchObject({ text, errors: [] });
});

// Pandoc wrote the Word file and a page of HTML from runbook.md, and the other two programs printed those.
test.each(['pandoc.docx', 'libreoffice.pdf', 'chromium.pdf'])('reads the runbook in %s', async (name) => {
  const { text, errors } = await read(name, load(name));
  expect(errors).toEqual([]);
  expect(text).toMatch(
    /Do\s+enlarge\s+the\s+volume\..*\[Never delete the WAL\].*\[Fix\] 1\. Drain.*```\s+kubectl drain <node>\s+```.*Resize/s,
  );
  expect(text).toContain('(https://example.com/disk)');
  expect(text).not.toMatch(/withdrawn/);
});

test.each([
  ['commands outside code', 'a.md', 'rm /a/*.log /b/*.gz; DROP TABLE <table>; cp ~/a:~/b', undefined],
  ['a command with a pipe in a table', 'a.md', '| a |\n|-|\n| `ps | grep b` |', undefined],
  ['a panel of MkDocs', 'a.md', '!!! danger\n\n    a ~~b~~\nc', '> !!! danger\n> a\n\nc'],
  ['only the text around a strike across paragraphs', 'a.md', 'a <s>b\n\nc\n\nd</s> e', 'a\n\ne'],
  ['only the text without combining strokes', 'a.txt', 'a b\u0336c\u0336d', 'a d'],
  ['the numbers of steps', 'a.md', '1. a\n2. ~~b~~\n3. c', '1. a\n3. c'],
  ['the text of a struck-out heading apart', 'a.md', '## A\na\n## ~~B~~\nb', '[A] a\n[(struck-out heading)] b'],
  ['a heading that is too long for a title', 'a.md', `## ${'a '.repeat(101)}b\nc`, /a b\n\nc$/],
  [
    'columns',
    'a.html',
    '<table><tr><td rowspan=2>a<td>b<td>c<tr><td><s>d</s><td>e</table>',
    '| a | b | c |\n|-|-|-|\n| a |  | e |',
  ],
  ['a folded section', 'a.html', '<div class="expand-content" style="display:none">a</div>', 'a'],
  [
    'the kind of a panel',
    'a.html',
    '<div class="confluence-information-macro confluence-information-macro-warning"><p>Fail over</p></div>',
    '> Warning:\n> Fail over',
  ],
  [
    'the code of a macro',
    'a.xml',
    '<ac:structured-macro ac:name="code"><ac:parameter ac:name="language">sql</ac:parameter><ac:plain-text-body><![CDATA[a <b> &amp;\n c]]></ac:plain-text-body></ac:structured-macro>',
    '```sql\na <b> &amp;\n c\n```',
  ],
  ['accents in MHTML', 'a.doc', buildMhtml('<p>Größe = 再起動</p>'), 'Größe = 再起動'],
  ['MHTML after a byte order mark and an empty line', 'a.doc', `\ufeff\r\n${buildMhtml('<p>Größe')}`, 'Größe'],
  ['MHTML that was saved as UTF-16', 'a.doc', Buffer.from(`\ufeff${buildMhtml('<p>Größe')}`, 'utf16le'), 'Größe'],
  [
    'MHTML that Word saved as "Unicode"',
    'a.mht',
    buildMhtml(Buffer.from('\ufeff<p>Größe', 'utf16le'), 'text/html; charset="unicode"'),
    'Größe',
  ],
  [
    'the charset of HTML in MHTML',
    'a.mht',
    buildMhtml(Buffer.from('<meta charset="windows-1251"><p>\xc4\xe0', 'latin1'), 'text/html'),
    'Да',
  ],
  [
    'the numbers of an interrupted list',
    'a.docx',
    buildDocx({
      body: step + paragraph('Note') + step,
      numbering:
        '<w:abstractNum w:abstractNumId="1"><w:lvl w:ilvl="0"><w:numFmt w:val="decimal"/></w:lvl></w:abstractNum><w:num w:numId="1"><w:abstractNumId w:val="1"/></w:num>',
    }),
    '1. Step\n\nNote\n\n2. Step',
  ],
  [
    'page headers and footnotes',
    'a.docx',
    buildDocx({
      hdr: paragraph('Obsolete'),
      body: '<w:p><w:r><w:t>Restart</w:t><w:footnoteReference w:id="1"/></w:r></w:p>',
      footnotes: `<w:footnote w:id="1">${paragraph('Never at night')}</w:footnote>`,
    }),
    'Obsolete\n\nRestart[1]\n\n1. Never at night',
  ],
  [
    'text that the rule of a table crosses',
    'a.pdf',
    buildPdf([{ operators: `${line('Restart')}0 703 m 600 703 l S` }]),
    'Restart',
  ],
])('keeps %s', async (_, path, content, expected) => {
  const text = expected instanceof RegExp ? expect.stringMatching(expected) : (expected ?? content);
  expect(await read(path, content)).toMatchObject({ text, errors: [] });
});

test('an archive yields its documents with their style sheets, and nothing for its images', async () => {
  const png = Buffer.from('\x89PNG\r\n\x1a\n\0\0', 'latin1');
  const archive = zipSync({
    'space/a.html': strToU8('<link rel="stylesheet" href="styles/site.css?v=1"><p>kept <i class="x">gone</i>'),
    'space/styles/site.css': strToU8('} .x { text-decoration: line-through }'),
    'space/images/icon.svg': strToU8('<svg><text>icon</text></svg>'),
    'space/attachments/1': png,
    'space/attachments/2.docx': buildDocx({ body: paragraph('Word') }),
    'space/attachments/3.pdf': buildPdf([{ operators: line('PDF') }]),
  });
  expect(await read('a.zip', archive)).toMatchObject({ text: 'kept\nWord\nPDF', errors: [] });
});

test.each([
  ['a scan', 'a.pdf', buildPdf([{ operators: scan }]), '', 'no text on page 1, only a scan'],
  [
    'the scanned pages',
    'a.pdf',
    buildPdf([line('Fix'), scan, scan + line('3'), '', scan].map((operators) => ({ operators }))),
    'Fix\n3',
    'no text on pages 2-3, 5,',
  ],
  [
    'a font without a map',
    'a.pdf',
    buildPdf([{ operators: `${line('Fix')}BT /J 9 Tf 9 9 Td <3042> Tj ET` }]),
    'Fix',
    'page 1 was not read',
  ],
  ['an embedded file', 'a.docx', buildDocx({ body: `${paragraph('Fix')}<w:altChunk/>` }), 'Fix', 'embedded file'],
  ['a missing end', 'a.doc', buildMhtml('<p>Fix').slice(0, -20), 'Fix', 'end of the file is missing'],
])('names %s as what it could not read', async (_, path, content, text, message) => {
  expect(await read(path, content)).toMatchObject({ text, errors: [expect.stringContaining(message)] });
});

const compoundFile = Buffer.concat([Buffer.from('d0cf11e0a1b11ae1', 'hex'), Buffer.alloc(600)]);
const encryption = `/Encrypt<</Filter/Standard/V 1/R 2/P -4/O(${'o'.repeat(32)})/U(${'u'.repeat(32)})>>/ID[(a)(a)]`;
test.each([
  ['old.doc', 'Office 97-2003', compoundFile],
  ['locked.docx', 'encrypted', compoundFile],
  ['locked.pdf', 'encrypted', buildPdf([{ operators: '' }], encryption)],
  ['long.pdf', 'limit of 1000 pages', buildPdf(Array(1001).fill({ operators: '' }))],
  ['cut.pdf', 'cannot be read', buildPdf([{ operators: '' }]).subarray(0, 40)],
  ['bomb.docx', 'zip bomb', buildDocx({ body: ' '.repeat(4_000_000) })],
  ['sheet.xlsx', 'table as CSV', zipSync({ '[Content_Types].xml': strToU8('<Types/>') })],
  ['utf-32.md', 'Save it as UTF-8', Buffer.from('fffe00006100000062000000', 'hex')],
  ['mail.eml', 'encoded email', 'From: a@example.com\nContent-Transfer-Encoding: base64\n\nRml4'],
  ['notes.rtf', 'Rich Text', '{\\rtf1 \\strike a}'],
  ['deep.html', 'nests more than', '<div class="a">'.repeat(2000)],
])('refuses %s with the cause', async (path, cause, content) => {
  expect(await read(path, content)).toMatchObject({ text: '', errors: [expect.stringContaining(cause)] });
});
