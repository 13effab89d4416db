// Writes what a reader sees of an HTML tree as Markdown, which the console shows and drafting reads. Nothing is
// escaped, so that commands and placeholders stay exact.

import { type AnyNode, type Element, isTag, isText } from 'domhandler';
import { findFirst, getText } from './html.ts';
import type { Visibility } from './visibility.ts';

/** A paragraph, list, table or code block or, with `level`, a heading. */
export interface Block {
  text: string;
  level?: number;
}

/** The text under a struck-out heading must not seem to belong to the heading before it. */
export const struckHeading = '(struck-out heading)';

const blockElements =
  /^(p|div|hr|main|section|article|aside|header|footer|address|center|form|fieldset|legend|figure|figcaption|caption|details|summary|dl|dt|dd|li|tr|td|th|option|text|ac:(layout-cell|rich-text-body|adf-content))$/;
const panelClass =
  /(?:^|[\s_-])(warning|caution|danger|error|attention|important|note|info|information|tip|success)(?:Macro)?(?=\s|$)/;
const softHyphen = '\u00ad';
const maxSpan = 50;

/** Lists the visible blocks of some nodes, in order. */
export function listBlocks(nodes: readonly AnyNode[], getVisibility: (element: Element) => Visibility): Block[] {
  const listChildren = ({ children }: Element): Element[] =>
    children.filter(isTag).filter((child) => getVisibility(child) === 'visible');

  function read(children: readonly AnyNode[], isPlain = false): Block[] {
    const blocks: Block[] = [];
    let parts: string[] = [];
    const addBlocks = (added: readonly Block[] = []) => {
      const text = parts
        .join('')
        .replace(/ +/g, ' ')
        .replace(/ ?\n ?/g, '\n')
        .trim();
      parts = [];
      for (const block of [{ text }, ...added]) if (block.text !== '') blocks.push(block);
    };
    const visit = (node: AnyNode): void => {
      if (isText(node)) parts.push(node.data.replace(/\s+/g, ' ').replaceAll(softHyphen, ''));
      if (!isTag(node)) return;
      const visibility = getVisibility(node);
      if (visibility === 'hidden' || (visibility === 'struck' && !/^h[1-6]$/.test(node.name))) return;
      const own = readBlock(node);
      if (own !== undefined) {
        addBlocks(own);
        return;
      }
      const isBlock = blockElements.test(node.name);
      if (isBlock) addBlocks();
      const [started, start] = [parts, parts.length];
      if (node.name !== 'ac:task-status') node.children.forEach(visit);
      if (isBlock) addBlocks();
      else if (started === parts && inlineElements.test(node.name))
        parts.push(formatInline(node, parts.splice(start).join(''), isPlain));
    };
    children.forEach(visit);
    addBlocks();
    return blocks;
  }

  /** Returns the blocks of an element that has a form of its own in Markdown. */
  function readBlock(element: Element): Block[] | undefined {
    const { name, children } = element;
    if (/^h[1-6]$/.test(name)) return readHeading(element);
    if (name === 'pre' || name === 'ac:plain-text-body') return [formatCode(readCode(element), getLanguage(element))];
    if (name === 'ul' || name === 'ol' || name === 'ac:task-list') return readList(element);
    if (name === 'table') return readTable(element);
    const kind = getPanelKind(element);
    if (kind === undefined && name !== 'blockquote') return undefined;
    return formatQuote(read(children), kind);
  }

  /** A title has no link targets, so a heading with a link is repeated as a paragraph. */
  function readHeading(element: Element): Block[] {
    const children = getVisibility(element) === 'struck' ? [] : element.children;
    const [plain, linked] = [joinLines(read(children, true)), joinLines(read(children))];
    const heading = { level: Number(element.name[1]), text: plain || (getText(element).trim() && struckHeading) };
    return linked.includes('](') ? [heading, { text: linked }] : [heading];
  }

  function readCode(node: AnyNode): string {
    if (!isTag(node)) return isText(node) ? node.data : '';
    if (getVisibility(node) !== 'visible') return '';
    const code = node.children.map(readCode).join('');
    return /^(br|div|p)$/.test(node.name) && !code.endsWith('\n') ? `${code}\n` : code;
  }

  function readList({ name, attribs, children }: Element): Block[] {
    let number = Number.parseInt(attribs.start ?? '', 10) || 1;
    const items = children.flatMap((child) => {
      if (!isTag(child) || !/^(li|ac:task)$/.test(child.name)) return indent(read([child]), '  ', '  ');
      // A struck-out step keeps its number, because other steps can refer to later ones.
      const marker = name === 'ol' && getVisibility(child) !== 'hidden' ? `${number++}. ` : '- ';
      return indent(joinBlocks(read([child])), marker, ' '.repeat(marker.length));
    });
    return joinBlocks(items);
  }

  function readTable(table: Element): Block[] {
    const listRows = (element: Element): Element[] =>
      /^(table|thead|tbody|tfoot)$/.test(element.name) ? listChildren(element).flatMap(listRows) : [element];
    /** For each column, the cell that reaches into the next rows. */
    const spans: { blocks: Block[]; rows: number }[] = [];
    let hasHeader = false;
    const rows = listRows(table).flatMap((row): Block[] => {
      if (row.name !== 'tr') return read([row]);
      const cells: Block[][] = [];
      const repeatSpans = () => {
        for (let span = spans[cells.length]; span && span.rows-- > 1; span = spans[cells.length])
          cells.push(span.blocks);
      };
      for (const cell of row.children.filter(isTag)) {
        repeatSpans();
        for (let column = 0; column < getSpan(cell.attribs.colspan); column++) {
          const blocks = column === 0 ? read([cell]) : [];
          spans[cells.length] = { blocks, rows: getSpan(cell.attribs.rowspan) };
          cells.push(blocks);
        }
      }
      repeatSpans();
      const blocks = cells.flat();
      // A row of Markdown is one line, which cannot hold a heading or a code block.
      if (blocks.length === 0 || blocks.some(({ level, text }) => level || text.includes('```'))) return blocks;
      const rule = hasHeader ? '' : `\n|${'-|'.repeat(cells.length)}`;
      hasHeader = true;
      return [{ text: `| ${cells.map(joinLines).join(' | ')} |${rule}` }];
    });
    return [...read(table.children.filter(isText)), ...joinBlocks(rows)];
  }

  return read(nodes);
}

const inlineElements = /^(br|code|kbd|tt|samp|a|img|input|time|button|ac:(link|emoticon|parameter|task-status))$/;

/** @param isPlain - Leaves out link targets and the marks of code, as in a heading. */
function formatInline(element: Element, text: string, isPlain: boolean): string {
  const { name, attribs } = element;
  switch (name) {
    case 'br':
      return '\n';
    case 'a':
      return isPlain ? text : formatLink(text, attribs.href ?? '');
    case 'img':
      return attribs.alt ?? '';
    case 'input':
      if (attribs.type === 'checkbox') return attribs.checked === undefined ? '[ ] ' : '[x] ';
      return /^(hidden|password|radio)$/.test(attribs.type ?? '') ? '' : (attribs.value ?? '');
    case 'time':
      return text || (attribs.datetime ?? '');
    case 'ac:link':
      return text.trim() ? text : getLinkedTitle(element);
    case 'ac:emoticon':
      return attribs['ac:emoji-fallback'] ?? `(${attribs['ac:name']})`;
    case 'ac:task-status':
      return getText(element) === 'complete' ? '[x] ' : '[ ] ';
    case 'button':
    case 'ac:parameter':
      return ` ${text} `;
    default:
      return isPlain ? text : wrapWords(text, (code) => (code.includes('`') ? `\`\` ${code} \`\`` : `\`${code}\``));
  }
}

/** Formats text without the spaces around it. */
const wrapWords = (text: string, format: (words: string) => string): string => text.replace(/\S(?:.*\S)?/s, format);

/** Keeps the target of a link, unless it is on the same page or the text states it. */
const formatLink = (text: string, target: string): string =>
  /^(#|$|javascript:|data:)/i.test(target) || text.includes(target.replace(/^(mailto:|tel:|https?:\/\/)|\/$/g, ''))
    ? text
    : wrapWords(text, (words) => `[${words}](${target})`);

function getLinkedTitle(link: Element): string {
  const { attribs = {} } = link.children.find(isTag) ?? {};
  return attribs['ri:content-title'] ?? attribs['ri:filename'] ?? attribs['ri:username'] ?? '';
}

function formatCode(code: string, language: string): Block {
  const text = code
    .replaceAll('\u00a0', ' ')
    .replace(/^\s*\n/, '')
    .trimEnd();
  const fence = (text.match(/`{3,}/g) ?? []).reduce(
    (most, run) => (run.length < most.length ? most : `${run}\``),
    '```',
  );
  return { text: text && `${fence}${language}\n${text}\n${fence}` };
}

/** Confluence's HTML says `java` for code without a language, so its `brush` is ignored. */
function getLanguage(block: Element): string {
  if (block.name !== 'pre') return getText(findFirst(String.raw`> [ac\:name=language]`, block.parent ?? block)).trim();
  const classes = [block, ...block.children.filter(isTag)].map(({ attribs }) => attribs.class).join(' ');
  return block.attribs['data-language'] ?? /\blanguage-(?!plaintext|none)(\S+)/.exec(classes)?.[1] ?? '';
}

/** Returns the kind of a panel, such as `warning`, which a reader sees as a color or an icon. */
function getPanelKind(element: Element): string | undefined {
  const { name, attribs } = element;
  if (name === 'ac:adf-node') return getText(findFirst('> [key=panel-type]', element)) || undefined;
  if (!/^(div|aside|blockquote|p|details|ac:structured-macro|ac:macro)$/.test(name)) return undefined;
  const names = attribs['ac:name'] ?? attribs['data-panel-type'] ?? attribs.class ?? '';
  return panelClass.exec(names)?.[1];
}

function formatQuote(blocks: readonly Block[], kind: string | undefined): Block[] {
  const [first] = blocks;
  const isNamed = kind === undefined || first === undefined || first.text.toLowerCase().startsWith(kind);
  const label = isNamed ? [] : [{ text: `${kind.charAt(0).toUpperCase()}${kind.slice(1)}:` }];
  // The title of a panel does not start a section, because the text after the panel is not about it.
  const paragraphs = [...label, ...blocks].map(({ text }) => ({ text }));
  return indent(joinBlocks(paragraphs), '> ', '> ');
}

const getSpan = (value = ''): number => Math.min(Math.max(Number.parseInt(value, 10) || 1, 1), maxSpan);

const joinLines = (blocks: readonly Block[]): string =>
  blocks.flatMap(({ text }) => text.split('\n').map((line) => line.trim())).join(' ');

/** Joins the blocks between headings into one, with a line for each. */
function joinBlocks(blocks: readonly Block[]): Block[] {
  const joined: Block[] = [];
  for (const block of blocks) {
    const last = joined.at(-1);
    if (last === undefined || last.level || block.level) joined.push({ ...block });
    else last.text += `\n${block.text}`;
  }
  return joined;
}

/** Starts the first line with `first` and the other lines with `rest`. */
const indent = (blocks: readonly Block[], first: string, rest: string): Block[] =>
  blocks.map((block, index) =>
    block.level ? block : { text: (index === 0 ? first : rest) + block.text.replaceAll('\n', `\n${rest}`) },
  );
