import { DocumentType } from '../../../../contracts/knowledge/document.ts';
import { foldTitle } from '../../../../text/text.ts';
import { getFileName, maxTitleLength, type ParsedDocument, type Section } from '../document.ts';
import { type Block, listBlocks, struckHeading } from './blocks.ts';
import { findFirst, getText, type HtmlPage, parseHtml } from './html.ts';
import { createVisibilityTest } from './visibility.ts';

const typePatterns: readonly [DocumentType, RegExp][] = [
  ['runbook', /runbook|playbook/i],
  ['sop', /\bsops?\b|procedure/i],
  ['incident', /post-?mortem|\bincidents\b|\brca\b/i],
];
/** Front matter that says what a page is about. It may be the only place that names the alert. */
const searchableFields = ['alert', 'alerts', 'alertname', 'summary', 'description', 'keywords'];

/** A heading and the text up to the next one. The text before the first heading has level 0. */
interface Part {
  level: number;
  heading: string;
  paragraphs: string[];
}

/** Reads plain text as a single section. */
export const readPlainText = (path: string, text: string): ParsedDocument =>
  buildDocument(path, [{ title: '', text }], {});

/** Splits the visible text of a page at its headings. */
export function readPage(path: string, { html, fields = {}, styleSheets = [] }: HtmlPage): ParsedDocument {
  const tree = parseHtml(html);
  const parts = splitAtHeadings(listBlocks(tree.children, createVisibilityTest(tree, styleSheets)));
  const top = parts.find(({ level, heading }) => level === 1 && heading !== struckHeading);
  const title = (fields.title || getText(findFirst('title:not(svg *)', tree))).trim() || (top?.heading ?? '');
  const introduction = parts.find(({ paragraphs }) => paragraphs.length > 0) ?? parts[0];
  const subjects = searchableFields.flatMap((name) => fields[name] || []);
  if (subjects.length > 0) introduction?.paragraphs.unshift(subjects.join('\n'));
  return buildDocument(path, toSections(parts, title), { ...fields, title });
}

function splitAtHeadings(blocks: readonly Block[]): Part[] {
  const parts: Part[] = [{ level: 0, heading: '', paragraphs: [] }];
  for (const { level, text } of blocks) {
    if (level === undefined) parts.at(-1)?.paragraphs.push(text);
    else parts.push({ level, heading: text, paragraphs: [] });
  }
  return parts;
}

/**
 * Prefixes each title with its parents, so that "Fix" becomes "Disk full > Fix". The page's own title is left out.
 * A heading that no title would show in full, such as a warning without a body, becomes the text of its section.
 */
function toSections(parts: readonly Part[], pageTitle: string): Section[] {
  const [top, other] = parts.filter(({ level }) => level === 1);
  const titleLevel = other === undefined && foldTitle(pageTitle).includes(foldTitle(top?.heading ?? '')) ? 1 : 0;
  let trail: Part[] = [];
  return parts.flatMap((part, index) => {
    const { level, heading, paragraphs } = part;
    trail = [...trail.filter((parent) => parent.level > titleLevel && parent.level < level), part];
    const title = trail.map((parent) => parent.heading.slice(0, 1000)).join(' > ');
    const hasSubsection = (parts[index + 1]?.level ?? 0) > level;
    const isShown = title.length <= maxTitleLength && (paragraphs.length > 0 || hasSubsection);
    const text = (isShown || heading === struckHeading ? paragraphs : [heading, ...paragraphs]).join('\n\n');
    return text === '' ? [] : { title, text };
  });
}

function buildDocument(path: string, sections: Section[], fields: Record<string, string>): ParsedDocument {
  const { title, type, source = 'file', ...metadata } = fields;
  const hints = `${type} ${path} ${title}`;
  return {
    kind: 'document',
    path,
    title: title || getFileName(path),
    type:
      DocumentType.safeParse(type).data ??
      typePatterns.find(([, pattern]) => pattern.test(hints))?.[0] ??
      'documentation',
    source,
    metadata,
    sections,
  };
}
