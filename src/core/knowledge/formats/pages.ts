import { Parser } from 'htmlparser2';
import { getDefaults, Lexer } from 'marked';
import * as z from 'zod';
import { DocumentType } from '../../../contracts/knowledge/document.ts';
import { parseYamlDocument } from '../../platform/common/parse-yaml.ts';
import { getFileName, invalidFile, type ParsedDocument, type Section } from './document.ts';

const typePatterns: readonly [DocumentType, RegExp][] = [
  ['runbook', /runbook|playbook/i],
  ['sop', /\bsops?\b|procedure/i],
  ['incident', /post-?mortem|\bincidents\b|\brca\b/i],
];

function buildPage(path: string, sections: Section[], fields: Record<string, string>): ParsedDocument {
  const { title, type, source = 'file', ...metadata } = fields;
  const hints = `${type} ${path} ${title}`;
  return {
    kind: 'document',
    path,
    title: title?.trim() || getFileName(path),
    type:
      DocumentType.safeParse(type).data ??
      typePatterns.find(([, pattern]) => pattern.test(hints))?.[0] ??
      'documentation',
    source,
    metadata,
    sections,
  };
}

interface Heading extends Section {
  depth: number;
}

/** Prefixes each title with its parents, so that "Fix" becomes "Disk full > Fix". A single level 1 heading is left out. */
function toSections(headings: readonly Heading[]): Section[] {
  let trail: Heading[] = [];
  const titleDepth = headings.filter(({ depth }) => depth === 1).length > 1 ? 0 : 1;
  return headings.map((heading) => {
    trail = [...trail.filter(({ depth }) => depth > titleDepth && depth < heading.depth), heading];
    return { title: trail.map(({ title }) => title.trim().slice(0, 1000)).join(' > '), text: heading.text };
  });
}

/** Parses plain text as a single section. */
export const parsePlainText = (path: string, text: string): ParsedDocument =>
  buildPage(path, [{ title: '', text }], {});

/** Front matter that says what a page is about. It may be the only place that names the alert. */
const searchableFields = ['alert', 'alerts', 'alertname', 'summary', 'description', 'keywords'];

const Scalar = z.union([z.string(), z.array(z.string()).transform((items) => items.join(', '))]);
const FrontMatter = z.record(z.string(), Scalar.catch(''));

function splitFrontMatter(text: string): { fields: Record<string, string>; body: string } {
  const [block = '', yaml = ''] = /^--- *\n([\s\S]{0,16384}?)\n--- *(?:\n|$)/.exec(text) ?? [];
  const { document } = parseYamlDocument(yaml, { schema: 'failsafe' });
  const fields = document.errors.length === 0 ? FrontMatter.safeParse(document.toJS()).data : undefined;
  // The dashes may be horizontal rules, so keep an invalid block as text.
  return fields === undefined ? { fields: {}, body: text } : { fields, body: text.slice(block.length) };
}

/** Splits Markdown at its headings. Front matter sets the title, type and source; other fields become metadata. */
export function parseMarkdown(path: string, text: string): ParsedDocument {
  const { fields, body } = splitFrontMatter(text.replace(/\r\n?/g, '\n'));
  let current: Heading = { depth: 0, title: '', text: '' };
  const headings = [current];
  // Inline syntax is kept: commands must stay exact, and placeholders such as <pod> look like HTML.
  for (const token of new Lexer({ ...getDefaults(), gfm: false }).blockTokens(body)) {
    if (token.type === 'heading') {
      current = { depth: token.depth, title: token.text.replace(/[*`]/g, ''), text: '' };
      headings.push(current);
    } else if (token.type === 'html') {
      for (const part of readHtml(token.raw).headings) current.text += `${part.title}\n${part.text}\n`;
    } else current.text += token.raw;
  }
  const title = headings.find(({ depth }) => depth === 1)?.title ?? '';
  const introduction = headings.find((heading) => heading.text.trim() !== '') ?? current;
  introduction.text = [...searchableFields.flatMap((name) => fields[name] || []), introduction.text].join('\n');
  return buildPage(path, toSections(headings), { title, ...fields });
}

const skippedTags = /^(script|style|noscript|template|svg|iframe|nav|footer|button|select|ac:parameter)$/;
/** Navigation in Confluence exports. */
const skippedIds = /^(breadcrumb-section|footer)$/;
const blockTags = /^(p|div|br|hr|li|tr|pre|dt|dd|table|section|article|blockquote|summary|ac:plain-text-body)$/;
/** Code is marked as in Markdown, so that drafting can tell commands from prose. */
const codeBlockTags = /^(pre|ac:plain-text-body)$/;
const maxDepth = 2000;

function isHidden(tag: string, attributes: Record<string, string>): boolean {
  const { id = '', style = '', hidden } = attributes;
  return skippedTags.test(tag) || skippedIds.test(id) || hidden !== undefined || /display: ?none/i.test(style);
}

function readHtml(html: string): { title: string; headings: Heading[] } {
  let title = '';
  let current: Heading = { depth: 0, title: '', text: '' };
  const headings = [current];
  /** How text is handled in each open element. */
  const modes: ('text' | 'hidden' | 'title' | 'heading' | 'code' | 'cell')[] = [];
  /** The marker of each open list. */
  const markers: string[] = [];
  const handler = {
    onopentag(tag: string, attributes: Record<string, string>) {
      if (modes.length > maxDepth)
        throw invalidFile('The HTML is nested too deeply', 'Export it as Markdown or plain text.');
      let mode = modes.at(-1) ?? 'text';
      if (tag === 'ol' || tag === 'ul') markers.push(tag === 'ol' ? '1.' : '-');
      if (mode === 'hidden' || isHidden(tag, attributes)) mode = 'hidden';
      else if (tag === 'title') mode = 'title';
      else if (/^h[1-6]$/.test(tag)) {
        mode = 'heading';
        current = { depth: Number(tag[1]), title: '', text: '' };
        headings.push(current);
      } else if (tag === 'td' || tag === 'th') {
        mode = 'cell';
        current.text += ' | ';
      } else if (blockTags.test(tag)) {
        current.text += mode === 'cell' ? ' ' : tag === 'li' ? `\n${markers.at(-1) ?? '-'} ` : '\n';
        if (codeBlockTags.test(tag)) {
          mode = 'code';
          current.text += '```\n';
        }
      } else if (tag === 'code' && mode === 'text') current.text += '`';
      modes.push(mode);
    },
    ontext(text: string) {
      const mode = modes.at(-1);
      const content = mode === 'code' ? text : text.replace(/\s+/g, ' ');
      if (mode === 'title') title += content;
      else if (mode === 'heading') current.title += content;
      else if (mode !== 'hidden') current.text += content;
    },
    onclosetag(tag: string) {
      const mode = modes.pop();
      if (tag === 'ol' || tag === 'ul') markers.pop();
      if (mode === 'code' && codeBlockTags.test(tag)) current.text += '\n```';
      if (mode === 'text' && tag === 'code') current.text += '`';
      if (mode !== 'cell' && blockTags.test(tag) && !/^(br|li|tr)$/.test(tag)) current.text += '\n';
    },
  };
  new Parser(handler, { recognizeCDATA: true, recognizeSelfClosing: true }).end(html);
  for (const heading of headings) heading.text = heading.text.replace(/\n\s*\n/g, '\n\n');
  return { title, headings };
}

/** Splits HTML at its headings. Markup, scripts, navigation and hidden elements are removed. */
export function parseHtml(path: string, html: string): ParsedDocument {
  const { title, headings } = readHtml(html);
  return buildPage(path, toSections(headings), { title: title || (headings[1]?.title ?? '') });
}
