// Mammoth converts a Word document to HTML. It ignores hidden text and what styles say, so the XML is prepared first.

import { render } from 'dom-serializer';
import { type AnyNode, type Document, Element, isTag, Text } from 'domhandler';
import { DomUtils, parseDocument } from 'htmlparser2';
import mammoth from 'mammoth';
import type { ArchiveEntry } from '../archives.ts';
import { mib, readAll } from '../bytes.ts';
import { getText, type HtmlPage } from './html.ts';

/** This much XML, about 1,000 pages, needs three quarters of the memory of a parser process. */
const maxPartSize = 10 * mib;
const textParts = /^word\/(document\d*|footnotes|endnotes)\.xml$/;
const monospaceFont = /mono(?!type)|courier|consolas|menlo|monaco|lucida console|\bcode\b/i;
const styleMap = [
  "p.Code => pre:separator('\\n')",
  'r.Code => code',
  ...['Warning', 'Caution', 'Danger', 'Important', 'Note', 'Tip'].map(
    (name) => `p[style-name^='${name}'] => div.${name.toLowerCase()} > p:fresh`,
  ),
];
/** The library skips these elements with their text, so they get the name of one that it reads. */
const renamed: Readonly<Record<string, string>> = {
  'w:cr': 'w:br',
  'w:ptab': 'w:tab',
  'm:r': 'w:r',
  'm:t': 'w:t',
};
const skippedContainers = /^(w:(fldSimple|dir|bdo|ruby|rubyBase)|m:\w+|v:(oval|line|polyline))$/;

const parseXml = (xml: string): Document => parseDocument(xml, { xmlMode: true });
const findElements = (name: string, node: AnyNode): Element[] => DomUtils.getElementsByTagName(name, node);
const getChild = (element: Element | undefined, name: string): Element | undefined =>
  element?.children.filter(isTag).find((child) => child.name === name);
const getValue = (element: Element | undefined, name: string) => getChild(element, name)?.attribs['w:val'];
const createValue = (name: string, value: string): Element => new Element(name, { 'w:val': value });
const isCodeStyle = (style: Element): boolean =>
  /\b(code|preformatted|verbatim|source text)\b/i.test(getValue(style, 'w:name') ?? '');

/** Returns a style and those that it is based on, nearest first. */
type ListStyles = (id: string | undefined) => Element[];

function readStyles(xml: string): ListStyles {
  const styles = new Map(findElements('w:style', parseXml(xml)).map((style) => [style.attribs['w:styleId'], style]));
  return (id) => {
    const chain = new Set<Element>();
    for (let style = id && styles.get(id); style && !chain.has(style);) {
      chain.add(style);
      style = styles.get(getValue(style, 'w:basedOn') ?? '');
    }
    return [...chain];
  };
}

/** Replaces the properties of a run with the two that matter, and removes its content if it is hidden. */
function prepareRun(run: Element, paragraphStyles: readonly Element[], listStyles: ListStyles): { isCode: boolean } {
  const styles = [...listStyles(getValue(getChild(run, 'w:rPr'), 'w:rStyle')), ...paragraphStyles];
  const listValues = (name: string) =>
    [run, ...styles].flatMap((item) => getChild(getChild(item, 'w:rPr'), name) ?? []);
  const isOn = (name: string) =>
    listValues(name)
      .slice(0, 1)
      .some(({ attribs }) => !/^(0|false|off)$/.test(attribs['w:val'] ?? ''));
  const font = listValues('w:rFonts').find(({ attribs }) => attribs['w:ascii'])?.attribs['w:ascii'] ?? '';
  const isCode = monospaceFont.test(font) || styles.some(isCodeStyle);
  const properties = [
    ...(isOn('w:strike') || isOn('w:dstrike') ? [createValue('w:strike', '1')] : []),
    ...(isCode ? [createValue('w:rStyle', 'Code')] : []),
  ];
  const isHidden = isOn('w:vanish');
  const content = run.children.filter(isTag).filter(({ name }) => (isHidden ? name === 'w:fldChar' : name !== 'w:rPr'));
  run.children = properties.length > 0 ? [new Element('w:rPr', {}, properties), ...content] : content;
  return { isCode };
}

/** Gives headings and code the styles that the style map knows, whatever the document calls them. */
function prepareParagraph(paragraph: Element, runs: readonly Element[], listStyles: ListStyles): void {
  const properties = getChild(paragraph, 'w:pPr') ?? new Element('w:pPr', {});
  const styles = listStyles(getValue(properties, 'w:pStyle'));
  const prepared = runs.map((run) => ({ ...prepareRun(run, styles, listStyles), text: getText(run).trim() }));
  const visible = prepared.filter(({ text }) => text !== '');
  const outline = [paragraph, ...styles].flatMap((item) => getValue(getChild(item, 'w:pPr'), 'w:outlineLvl') ?? []);
  const level = getValue(styles[0], 'w:name') === 'Title' ? 1 : Number(outline[0]) + 1;
  const isMonospace = visible.length > 0 && visible.every((run) => run.isCode) && !getChild(properties, 'w:numPr');
  const isCode = isMonospace || styles.some(isCodeStyle);
  const style = level <= 9 ? `Heading${Math.min(level, 6)}` : isCode && 'Code';
  if (style)
    paragraph.children.unshift(new Element('w:pPr', {}, [createValue('w:pStyle', style), ...properties.children]));
}

function prepareElements(parent: Document | Element, runs: Element[], listStyles: ListStyles): void {
  for (const element of parent.children.filter(isTag)) {
    element.name = renamed[element.name] ?? (skippedContainers.test(element.name) ? 'w:smartTag' : element.name);
    if (element.name === 'w:noBreakHyphen') Object.assign(element, { name: 'w:t', children: [new Text('-')] });
    if (element.name === 'w:drawing') {
      // This keeps the text boxes of a drawing, and leaves out its images.
      element.name = 'w:pict';
      element.children = findElements('w:txbxContent', element);
    }
    if (element.name === 'v:imagedata') element.attribs = {};
    if (element.name === 'w:r') runs.push(element);
    const ownRuns = element.name === 'w:p' ? [] : runs;
    prepareElements(element, ownRuns, listStyles);
    if (element.name === 'w:p') prepareParagraph(element, ownRuns, listStyles);
  }
}

/** The library restarts a list after each other paragraph, so a bookmark gives each top-level step its number. */
function numberSteps(part: Document): void {
  const counts = new Map<string | undefined, number>();
  for (const paragraph of findElements('w:p', part)) {
    const properties = getChild(paragraph, 'w:pPr');
    const numbering = getChild(properties, 'w:numPr');
    const isRemoved = getText(paragraph) === '' || getChild(getChild(properties, 'w:rPr'), 'w:del') !== undefined;
    if (getValue(numbering, 'w:ilvl') !== '0' || isRemoved) continue;
    const list = getValue(numbering, 'w:numId');
    counts.set(list, (counts.get(list) ?? 0) + 1);
    paragraph.children.unshift(new Element('w:bookmarkStart', { 'w:name': `step-${counts.get(list)}` }));
  }
}

/** Converts a Word document, given the files of its archive. Comments and tracked deletions are left out. */
export async function convertWord(entries: readonly ArchiveEntry[]): Promise<HtmlPage> {
  const findEntry = (name: string) => entries.find((entry) => entry.name === name);
  const readXml = async (entry: ArchiveEntry | undefined) =>
    entry === undefined ? '' : Buffer.concat(await readAll(entry.read(), maxPartSize)).toString();
  const listStyles = readStyles(await readXml(findEntry('word/styles.xml')));
  const omissions = new Set<string>();

  /** Converts the document with another part, such as a page header, in the place of its body. */
  async function convert(body: ArchiveEntry): Promise<string> {
    const locate = (name: string) => findEntry(name.replace(/(?<=^word\/(_rels\/)?)document\.xml/, body.name.slice(5)));
    const read = async (name: string) => {
      const xml = await readXml(locate(name));
      if (!textParts.test(name)) return xml;
      if (/<(w:altChunk|o:OLEObject|c:chart|dgm:relIds)\b/.test(xml))
        omissions.add(
          'An embedded file, chart or SmartArt diagram was not read. Save the document as PDF to include it.',
        );
      const part = parseXml(xml);
      prepareElements(part, [], listStyles);
      numberSteps(part);
      const root = part.children.find(isTag);
      if (root?.name === 'w:hdr' || root?.name === 'w:ftr') root.children = [new Element('w:body', {}, root.children)];
      return render(part, { xmlMode: true, encodeEntities: 'utf8' });
    };
    // With `file`, the library reads the archive through these functions, and thus within the limits of an archive.
    const input = { file: { exists: (name: string) => locate(name) !== undefined, read } };
    const { value } = await mammoth.convertToHtml(input as never, { styleMap, includeEmbeddedStyleMap: false });
    return value
      .replace(/<a href="#(foot|end)note-ref-\d+">↑<\/a>/g, '')
      .replace(/<ol><li><a id="step-(\d+)">/g, '<ol start="$1"><li><a>');
  }

  const parts = new Set<string>();
  for (const kind of [/^word\/header\d*\.xml$/, /^word\/document\d*\.xml$/, /^word\/footer\d*\.xml$/])
    for (const entry of entries.filter(({ name }) => kind.test(name))) parts.add(await convert(entry));
  return { html: [...parts].join(''), omissions: [...omissions] };
}
