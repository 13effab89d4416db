import { sanitizeLine, sanitizeText } from '../../src/text/text.ts';

/** One line of a unified diff. */
export interface DiffLine {
  kind: 'file' | 'hunk' | 'added' | 'removed' | 'context';
  text: string;
}

/** Approvers need to see the full change, so this limit is high and truncation is always reported. */
const maxDiffLineLength = 20_000;
function sanitizeDiffLine(line: string): string {
  if (line.length <= maxDiffLineLength) return sanitizeLine(line);
  return `${sanitizeLine(line.slice(0, maxDiffLineLength))}… (${line.length - maxDiffLineLength} more characters)`;
}

/** Splits a unified diff into typed lines and removes their `+` and `-` markers. */
export function parseDiff(diff: string): DiffLine[] {
  return diff
    .replace(/\n$/, '')
    .split('\n')
    .map((line): DiffLine => {
      const text = sanitizeDiffLine(line);
      if (/^(---|\+\+\+) /.test(text)) return { kind: 'file', text };
      if (text.startsWith('@@')) return { kind: 'hunk', text };
      if (text.startsWith('+')) return { kind: 'added', text: text.slice(1) };
      if (text.startsWith('-')) return { kind: 'removed', text: text.slice(1) };
      return { kind: 'context', text: text.replace(/^ /, '') };
    });
}

/** Default truncation limit. Very long text makes the page unresponsive. */
export const maxDisplayLength = 4000;

/** Sanitized and possibly truncated text. */
export interface DisplayText {
  text: string;
  /** Number of characters removed by truncation. */
  omitted: number;
}

/** Converts untrusted text to one truncated line without control or bidirectional override characters. */
export function toDisplayLine(text: string, maxLength = 400): string {
  const line = sanitizeLine(text.length > maxLength * 4 ? text.slice(0, maxLength * 4) : text);
  return line.length > maxLength || text.length > maxLength * 4 ? `${truncate(line, maxLength)}…` : line;
}

/** Sanitizes and truncates untrusted text, preserving line breaks. */
export function toDisplayText(text: string, maxLength = maxDisplayLength): DisplayText {
  const visible = truncate(text, maxLength);
  return { text: sanitizeText(visible), omitted: text.length - visible.length };
}

/**
 * Returns how to render a passage of a document. Pages in HTML are indexed with the code marks of Markdown. Mendgate's
 * own records quote logs. A passage that was cut inside a code block has an odd number of fences, and Markdown would
 * then change its commands.
 */
export function getPassageFormat({ path, source }: { path: string; source: string }, text: string) {
  const isPage = source !== 'mendgate' && /\.(mdx?|markdown|x?html?|mht(ml)?|docx?|pdf)$/i.test(path);
  const fences = text.match(/^[ \t>]*(```|~~~)/gm)?.length ?? 0;
  return isPage && fences % 2 === 0 ? 'markdown' : 'plain';
}

/** Truncates text without splitting a surrogate pair. */
function truncate(text: string, maxLength: number): string {
  if (text.length <= maxLength) return text;
  const last = text.charCodeAt(maxLength - 1);
  return text.slice(0, last >= 0xd800 && last <= 0xdbff ? maxLength - 1 : maxLength);
}
