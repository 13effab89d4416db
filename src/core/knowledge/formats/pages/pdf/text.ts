// A PDF places pieces of text on a page. Their positions and fonts give its lines, paragraphs, headings and code.

import escapeHtml from 'escape-html';
import type { TextItem } from 'unpdf/pdfjs';

/** A line of text. Lengths are in points, along the direction of the text. */
export interface TextLine {
  text: string;
  /** The font size of its smallest words. */
  size: number;
  left: number;
  right: number;
  baseline: number;
  isCode: boolean;
  /** Whether all of `text` is struck out. */
  isStruck: boolean;
}

/** The size of a heading, relative to that of the body. */
const minHeadingScale = 1.12;
const maxHeadingLines = 3;
/** The distance between the lines of one paragraph, relative to the font size. */
const maxLineHeight = 1.85;

function measure({ transform: [a, b, c, d, x, y], width }: TextItem) {
  const scale = Math.hypot(a, b) || 1;
  const left = (x * a + y * b) / scale;
  return { size: Math.round(Math.hypot(c, d) * 2) / 2, left, right: left + width, baseline: (y * a - x * b) / scale };
}

/**
 * Joins the items of a page into lines, in reading order.
 *
 * @param texts - The text of each item, without its struck-out words.
 */
export function joinItems(
  items: readonly TextItem[],
  texts: readonly string[],
  isCode: (item: TextItem) => boolean,
): TextLine[] {
  const lines: TextLine[] = [];
  let start = 0;
  for (const [index, { hasEOL }] of items.entries()) {
    if (!hasEOL && index < items.length - 1) continue;
    const [all, text] = [items.slice(start, index + 1), texts.slice(start, index + 1).join('')];
    start = index + 1;
    const words = all.filter(({ str }) => str.trim() !== '');
    if (words.length === 0) continue;
    const box = words.map(measure).reduce((line, word) => ({
      size: Math.min(line.size, word.size),
      left: Math.min(line.left, word.left),
      right: Math.max(line.right, word.right),
      baseline: line.baseline,
    }));
    const isStruck = text.trim() === '';
    lines.push({
      ...box,
      text: isStruck ? all.map(({ str }) => str).join('') : text,
      isCode: words.every(isCode),
      isStruck,
    });
  }
  return sortLines(lines);
}

/**
 * Keeps the order of the file, which follows columns and table cells, unless that puts a line after one below it in the
 * same column. A browser writes positioned blocks, such as code, after the rest of the page.
 */
function sortLines(lines: readonly TextLine[]): TextLine[] {
  const sorted: TextLine[] = [];
  let position = 0;
  for (const line of lines) {
    const isInColumn = ({ left, right }: TextLine) => left < line.right && right > line.left;
    const isBelow = ({ baseline }: TextLine) => baseline < line.baseline - line.size / 2;
    position = Math.max(position, sorted.findLastIndex((other) => isInColumn(other) && !isBelow(other)) + 1);
    const below = sorted.findIndex((other) => isInColumn(other) && isBelow(other));
    if (below >= 0 && below < position) position = sorted.slice(0, below).findLastIndex((other) => !isBelow(other)) + 1;
    sorted.splice(position++, 0, line);
  }
  return sorted;
}

/** Formats lines as HTML. The most common font size is that of the body, and each larger one is a level of headings. */
export function formatLines(lines: readonly TextLine[]): string {
  const lengths = new Map<number, number>();
  for (const { size, text, isCode } of lines) if (!isCode) lengths.set(size, (lengths.get(size) ?? 0) + text.length);
  const [[bodySize] = [0]] = [...lengths].sort(([, a], [, b]) => b - a);
  const headingSizes = [...lengths.keys()].filter((size) => size > bodySize * minHeadingScale).sort((a, b) => b - a);
  const blocks: { tag: string; texts: string[] }[] = [];
  for (const [index, { text, size, baseline, isCode, isStruck }] of lines.entries()) {
    const level = Math.min(headingSizes.indexOf(size) + 1, 6);
    const tag = isCode ? 'pre' : level > 0 ? `h${level}` : 'p';
    const isApart = !isCode && Math.abs((lines[index - 1]?.baseline ?? 0) - baseline) > size * maxLineHeight;
    if (isApart || blocks.at(-1)?.tag !== tag) blocks.push({ tag, texts: [] });
    blocks.at(-1)?.texts.push(isStruck ? `<s>${escapeHtml(text)}</s>` : escapeHtml(text));
  }
  return blocks
    .map(({ tag, texts }) => {
      const name = tag !== 'pre' && texts.length > maxHeadingLines ? 'p' : tag;
      return `<${name}>${texts.join('<br>')}</${name}>`;
    })
    .join('');
}
