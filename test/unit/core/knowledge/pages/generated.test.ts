// @module-tag slow
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { buildDocx, buildMhtml, buildPdf, measurePdfText } from '../../../../support/builders/documents.ts';
import { read } from './read.ts';

/** `variant` selects one of a format's ways to write a word or a block. */
interface Word {
  text: string;
  isWithdrawn: boolean;
  variant: number;
}
interface Block {
  words: Word[];
  variant: number;
}
/** Ways to write something, in which `$` stands for the content. */
type Templates = readonly string[];

const variant = fc.noBias(fc.nat(10_000));
const word = fc.record({ isWithdrawn: fc.boolean(), variant });
const block = fc.record({ words: fc.array(word, { minLength: 1, maxLength: 6 }), variant });
const documents = fc.array(block, { minLength: 1, maxLength: 14, size: 'max' }).map((blocks): Block[] => [
  { words: [{ text: 'w0x', isWithdrawn: false, variant: 0 }], variant: 0 },
  ...blocks.map(({ words, ...rest }, b) => ({
    ...rest,
    words: words.map((item, w) => ({ ...item, text: `w${(b + 1) * 10 + w}x` })),
  })),
]);

const fill = (templates: Templates, index: number, content: string) =>
  templates[index % templates.length]?.replaceAll('$', content);

const createWriter =
  (format: { visible: Templates; withdrawn: Templates; blocks: Templates }, space = ' ') =>
  (blocks: readonly Block[]): string =>
    blocks
      .map(({ words, variant: index }) => {
        const texts = words.map((item) =>
          fill(format[item.isWithdrawn ? 'withdrawn' : 'visible'], item.variant, item.text),
        );
        return fill(format.blocks, index, texts.join(space));
      })
      .join('\n\n');

const writeMarkdown = createWriter({
  visible: ['$', '**$**', '`$`', '<$>', '[$](#a)', '[see](https://example.com/$)', '<kbd>$</kbd>', 'HEAD~1..$~2'],
  withdrawn: ['~~$~~', '~~`$`~~', '**~~$~~**', '~$~', '<del>$</del>', '<s>$</s>', 'a <!-- $ -->'],
  blocks: [
    '$',
    '# $',
    '## $',
    '#### $',
    '- $',
    '1. a\n   - $',
    '> $',
    '| a |\n|-|\n| $ |',
    '[^1]: $',
    '```\na\n```\n$',
  ],
});

const html = {
  visible: ['$', '<b>$</b>', '<code>$</code>', '&lt;$&gt;', '<$>', '<a href="/a">$</a>', '<i class="off on">$</i>'],
  withdrawn: [
    ...[
      '<del>$</del>',
      '<s><b>$</b></s>',
      '<strike>$</strike>',
      '<!-- $ -->',
      '<i hidden>$</i>',
      '<i class="old">$</i>',
    ],
    ...['<i class="off">$</i>', '<span style="color:red; TEXT-DECORATION: underline line-through">$</span>'],
  ],
  blocks: [
    ...['<p>$</p>', '<h1>$</h1>', '<h2>$</h2>', '<h3>$</h3>', '<ul><li>$</ul>', '<ol><li>a<ul><li>$</ul></ol>'],
    ...['<pre>$</pre>', '<table><tr><th>a<tr><td rowspan=2>$</table>', '<table><tr><td><h2>$</h2></table>'],
    ...['<div class="admonition note">$</div>', '<details><summary>$</summary></details>', '<footer>$</footer>'],
  ],
};
const css = '.old { text-decoration-line: line-through } .off.on { display: inline } .off { display: none }';
const writeHtml = (blocks: readonly Block[]) => `<html><style>${css}</style>${createWriter(html)(blocks)}`;

const writeStorageFormat = createWriter({
  visible: [
    '$',
    '<ac:link><ri:page ri:content-title="$" /></ac:link>',
    '<ac:link><ri:page /><ac:plain-text-link-body><![CDATA[<$>]]></ac:plain-text-link-body></ac:link>',
    '<ac:structured-macro ac:name="status"><ac:parameter ac:name="title">$</ac:parameter></ac:structured-macro>',
  ],
  withdrawn: ['<span style="text-decoration: line-through;">$</span>', '<ac:placeholder>$</ac:placeholder>'],
  blocks: [
    '<p>$</p>',
    '<h2>$</h2>',
    '<ac:structured-macro ac:name="warning"><ac:rich-text-body><p>$</p></ac:rich-text-body></ac:structured-macro>',
    '<ac:task-list><ac:task><ac:task-id>1</ac:task-id><ac:task-body>$</ac:task-body></ac:task></ac:task-list>',
  ],
});

const run = (properties = '', text = '$') =>
  `<w:r><w:rPr>${properties}</w:rPr><w:t xml:space="preserve">${text}</w:t></w:r>`;
const paragraph = (style: string) => `<w:p><w:pPr><w:pStyle w:val="${style}"/></w:pPr>$</w:p>`;
const styles = `
  <w:style w:type="character" w:styleId="Old"><w:rPr><w:strike/></w:rPr></w:style>
  <w:style w:type="character" w:styleId="Older"><w:basedOn w:val="Old"/></w:style>
  <w:style w:type="paragraph" w:styleId="Kopf"><w:pPr><w:outlineLvl w:val="1"/></w:pPr></w:style>`;
const writeWordBody = createWriter(
  {
    visible: [
      ...[run(), run('<w:strike w:val="0"/>'), run('<w:rFonts w:ascii="Consolas"/>'), run('', '&lt;$&gt;')],
      ...['ins', 'moveTo', 'fldSimple', 'hyperlink'].map((name) => `<w:${name}>${run()}</w:${name}>`),
      '<m:oMath><m:r><m:t>$</m:t></m:r></m:oMath>',
    ],
    withdrawn: [
      ...['<w:strike/>', '<w:dstrike/>', '<w:vanish/>', '<w:rStyle w:val="Older"/>'].map((properties) =>
        run(properties),
      ),
      '<w:del><w:r><w:delText>$</w:delText></w:r></w:del>',
      `<w:moveFrom>${run()}</w:moveFrom>`,
    ],
    blocks: [
      ...[
        '<w:p>$</w:p>',
        paragraph('Heading1'),
        paragraph('Kopf'),
        '<w:tbl><w:tr><w:tc><w:p>$</w:p></w:tc></w:tr></w:tbl>',
      ],
      '<w:p><w:r><w:pict><v:shape><v:textbox><w:txbxContent><w:p>$</w:p></w:txbxContent></v:textbox></v:shape></w:pict></w:r></w:p>',
      '<w:p><w:r><w:drawing><w:txbxContent><w:p>$</w:p></w:txbxContent></w:drawing></w:r></w:p>',
      '<w:sdt><w:sdtContent><w:p>$</w:p></w:sdtContent></w:sdt>',
    ],
  },
  run('', ' '),
);

/** Each block is one line. A word is struck out by a line, a rectangle or an annotation, and may be underlined. */
function writePdf(blocks: readonly Block[]): Buffer {
  const page = { operators: '', annotations: '' };
  for (const [index, { words, variant: style }] of blocks.entries()) {
    const [size, y] = [style % 4 === 1 ? 18 : 11, 760 - index * 30];
    page.operators += `BT /F ${size} Tf 50 ${y} Td (${words.map(({ text }) => text).join(' ')}) Tj ET\n`;
    let left = 50;
    for (const { text, isWithdrawn, variant: mark } of words) {
      const width = measurePdfText(text, size);
      const [right, top, bottom] = [left + width, y + size * 0.9, y - size * 0.2];
      const height = y + size * (isWithdrawn ? 0.3 : -0.1);
      if (mark % 3 === 0) page.operators += `${left} ${height} m ${right} ${height} l S\n`;
      if (mark % 3 === 1) page.operators += `q 1 0 0 1 ${left} ${height} cm 0 0 ${width} 0.6 re f Q\n`;
      const corners = [left, top, right, top, left, bottom, right, bottom].join(' ');
      const area = `/Rect[${left} ${bottom} ${right} ${top}]/QuadPoints[${corners}]`;
      if (mark % 3 === 2) page.annotations += `<</Subtype/${isWithdrawn ? 'StrikeOut' : 'Highlight'}${area}>>`;
      left = right + measurePdfText(' ', size);
    }
  }
  return buildPdf([page]);
}

const listVisible = (blocks: readonly Block[]) =>
  blocks.flatMap(({ words }) => words.flatMap(({ text, isWithdrawn }) => (isWithdrawn ? [] : text)));

test.each<[string, (blocks: readonly Block[]) => string | Uint8Array]>([
  ['page.md', writeMarkdown],
  ['page.html', writeHtml],
  ['storage-format.xml', writeStorageFormat],
  ['confluence.doc', (blocks) => buildMhtml(writeHtml(blocks))],
  ['page.docx', (blocks) => buildDocx({ body: writeWordBody(blocks), styles })],
  ['page.pdf', writePdf],
  ['page.txt', (blocks) => listVisible(blocks).join('\n')],
])('the passages of a generated %s have every visible word and no withdrawn one', async (path, write) => {
  await fc.assert(
    fc.asyncProperty(documents, async (blocks) => {
      const { text, titles, errors } = await read(path, write(blocks), 32);
      expect(errors).toEqual([]);
      expect(new Set(`${titles} ${text}`.match(/w\d+x/g))).toEqual(new Set(listVisible(blocks)));
    }),
    { seed: 1, numRuns: 30 },
  );
});
