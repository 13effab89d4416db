import escapeHtml from 'escape-html';
import { Marked, type RendererObject, Tokenizer, type TokenizerObject } from 'marked';
import * as z from 'zod';
import { parseYamlDocument } from '../../../../shared/common/parse-yaml.ts';
import { createPlaceholderTest, type HtmlPage } from './html.ts';

const Scalar = z.union([z.string(), z.array(z.string()).transform((items) => items.join(', '))]);
const FrontMatter = z.record(z.string(), Scalar.catch(''));

/** The HTML that authors use in Markdown. Any other tag is a placeholder or a component, and stays as it was written. */
const htmlElements =
  /^<(!--|\/?(a|abbr|article|aside|b|big|blockquote|br|caption|center|cite|code|col|colgroup|dd|del|details|div|dl|dt|em|figcaption|figure|font|footer|h[1-6]|header|hr|i|iframe|img|input|ins|kbd|li|mark|nav|ol|p|picture|pre|q|s|samp|script|section|small|source|span|strike|strong|style|sub|summary|sup|svg|table|tbody|td|tfoot|th|thead|tr|tt|u|ul|var|video|wbr)[\s/>])/i;

/** Characters that may belong to a command, such as the asterisks of two file patterns, stay as they were written. */
const renderer: RendererObject = {
  em({ raw, tokens }) {
    return raw.charAt(0) + this.parser.parseInline(tokens) + raw.charAt(0);
  },
  strong({ raw, tokens }) {
    return raw.slice(0, 2) + this.parser.parseInline(tokens) + raw.slice(0, 2);
  },
  text: (token) => (token.type === 'escape' ? escapeHtml(token.raw) : false),
  link: ({ raw, text }) => (raw === text || raw === `<${text}>` ? escapeHtml(raw) : false),
  code: ({ text, lang = '' }) => `<pre data-language="${escapeHtml(lang)}">${escapeHtml(text)}</pre>`,
  heading({ depth, tokens }) {
    return `<h${depth}>${this.parser.parseInline(tokens).replaceAll('*', '')}</h${depth}>`;
  },
};

/** A function returns false to let the library read the source, and undefined to leave the source as text. */
function createTokenizer(markdown: string): TokenizerObject {
  const isPlaceholder = createPlaceholderTest(markdown);
  const readTag = (source: string) => {
    const tag = /^ {0,3}(<[^<>]*>?)/.exec(source)?.[1] ?? '';
    return htmlElements.test(tag) && !isPlaceholder(tag) ? false : undefined;
  };
  return {
    html: readTag,
    tag: readTag,
    // The library drops the cells that exceed the header, which cuts off a command with a pipe.
    table(source) {
      const table = Tokenizer.prototype.table.call(this, source);
      const countCells = (row: string) => row.trim().split(/(?<!^|\\)\|(?!$)/).length;
      return table?.raw.split('\n').every((row) => countCells(row) <= table.header.length) ? table : undefined;
    },
    // A footnote resembles the definition of a link, which is not shown.
    def: (source) => (/^ {0,3}\[\^/.test(source) ? undefined : false),
    // One tilde also strikes out words, but not in `HEAD~2..HEAD~1` or `~/a:~/b`.
    del: (source) => (/^~(~|\p{L}[^~]*[\p{L}\p{N}.]~)/u.test(source) ? false : undefined),
  };
}

/** MkDocs indents the content of its panels and tabs, which would otherwise be read as code. */
const quotePanels = (markdown: string): string =>
  markdown.replace(
    /^(?:(?:!!!|\?\?\?\+?) \w|=== ").*(?:\n+ {4}.*)+/gm,
    (panel) => `${panel.replace(/^( {4})?/gm, '> ')}\n`,
  );

function splitFrontMatter(text: string): { fields: Record<string, string>; body: string } {
  const [block = '', yaml = ''] = /^--- *\n([\s\S]{0,16384}?)\n--- *(?:\n|$)/.exec(text) ?? [];
  const { document } = parseYamlDocument(yaml, { schema: 'failsafe' });
  const fields = document.errors.length === 0 ? FrontMatter.safeParse(document.toJS()).data : undefined;
  // The dashes may be horizontal rules, so keep an invalid block as text.
  return fields === undefined ? { fields: {}, body: text } : { fields, body: text.slice(block.length) };
}

/** Converts GitHub Flavored Markdown. Front matter sets the title, type and source; other fields become metadata. */
export function convertMarkdown(text: string): HtmlPage {
  // Text that was copied from a web page has no-break spaces, which would hide its headings and lists.
  const { fields, body } = splitFrontMatter(text.replace(/\r\n?/g, '\n').replaceAll('\u00a0', ' '));
  const marked = new Marked({ breaks: true, renderer, tokenizer: createTokenizer(body) });
  return { html: marked.parse(quotePanels(body), { async: false }), fields };
}
