// Every format of a page is converted to HTML, and the tree of that HTML is the one structure that the rest works on.

import { selectAll, selectOne } from 'css-select';
import { type AnyNode, type Document, DomHandler, type Element, isText } from 'domhandler';
import escapeHtml from 'escape-html';
import { Parser } from 'htmlparser2';
import { invalidFile } from '../document.ts';

/** A page in any format, converted to HTML. */
export interface HtmlPage {
  html: string;
  /** The title, type, source and metadata that the file states outside its text. */
  fields?: Record<string, string>;
  /** The style sheets that the HTML links to. */
  styleSheets?: string[];
  /** One message for each part that could not be read. */
  omissions?: string[];
}

const maxDepth = 1000;
/** The elements that HTML allows to stay open. */
const openElements = /^(br|wbr|hr|p|li|dt|dd|tr|td|th|thead|tbody|tfoot|col|colgroup|option|html|head|body)$/;

/**
 * Returns a test of whether a tag is a placeholder, as in `kubectl logs <pod>`. A placeholder has no attribute values,
 * and `source` never closes it.
 */
export function createPlaceholderTest(source: string): (tag: string) => boolean {
  const closed = new Set(source.toLowerCase().match(/(?<=<\/)[a-z][\w:.-]*/g));
  return (tag) => {
    const name = /^<([a-z][^\s<>=]*)(?:\s[^<>=]*)?(?<!\/)>$/i.exec(tag)?.[1]?.toLowerCase();
    return name !== undefined && !closed.has(name) && !openElements.test(name);
  };
}

/** A browser strikes out all text up to `</s>`, while the library stops where the enclosing element ends. */
const continueStrikes = (html: string): string =>
  html.replace(/<(s|strike)[\s>].*?(?:(<\/\1>)|(?=<\1[\s>])|$)/gis, (range, _name, end?: string) =>
    end === undefined
      ? range
      : range.replace(/(?<=>)(\s*)([^<]*)/g, (_run, space, text) => space + (text && `<s>${text}</s>`)),
  );

class ShallowHandler extends DomHandler {
  override onopentag(name: string, attributes: Record<string, string>): void {
    if (this.tagStack.length > maxDepth)
      throw invalidFile(`The page nests more than ${maxDepth} elements`, 'Export it as PDF or plain text.');
    super.onopentag(name, attributes);
  }
}

/**
 * Parses HTML or Confluence's storage format. Placeholders and CDATA sections become text.
 *
 * @throws MendgateError `InvalidInput` if the elements are nested too deeply.
 */
export function parseHtml(html: string): Document {
  const isPlaceholder = createPlaceholderTest(html);
  const escaped = html.replace(/<!\[CDATA\[(.*?)(?:\]\]>|$)|<[a-z][^<>=]*>/gis, (match, data?: string) =>
    data !== undefined || isPlaceholder(match) ? escapeHtml(data ?? match) : match,
  );
  const handler = new ShallowHandler();
  new Parser(handler, { recognizeSelfClosing: true }).end(continueStrikes(escaped));
  return handler.root;
}

/**
 * Adds its style sheets to a page of HTML.
 *
 * @param readLinked - Reads a linked file, if it is in the same archive.
 */
export async function addStyleSheets(html: string, readLinked?: (link: string) => Promise<string>): Promise<HtmlPage> {
  if (readLinked === undefined) return { html };
  const tags = parseHtml(html.match(/<link\s[^<>]*>/gi)?.join('') ?? '');
  const links = findAll('[rel=stylesheet]:not([media=print])', tags).map(({ attribs }) => attribs.href ?? '');
  return { html, styleSheets: await Promise.all([...new Set(links)].map(readLinked)) };
}

/** Lists the elements below a node that match a CSS selector. */
export const findAll = (selector: string, node: AnyNode): Element[] => selectAll<AnyNode, Element>(selector, node);

/** Returns the first element below a node that matches a CSS selector. */
export const findFirst = (selector: string, node: AnyNode): Element | undefined =>
  selectOne<AnyNode, Element>(selector, node) ?? undefined;

/** Returns all text below a node, whether or not it is visible. */
export function getText(node: AnyNode | undefined): string {
  if (node === undefined || isText(node)) return node?.data ?? '';
  return 'children' in node ? node.children.map(getText).join('') : '';
}
