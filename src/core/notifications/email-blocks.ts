import escapeHtml from 'escape-html';
import { formatCount } from '../../text/text.ts';
import { type Change, type Entry, formatLabel } from '../../views/decision/section.ts';
import { safetyLevelLabels } from '../../views/remediation/safety.ts';
import type { MessageContent } from './content.ts';
import { sanitize, sanitizeLines, sanitizeVerbatim } from './sanitize.ts';

/** A part of an email in both of its formats. The functions that build one sanitize their input. */
export interface EmailBlock {
  text: string;
  html: string;
}

/** Email clients drop style sheets, so styles are inline. Translucent fills are legible in light and dark mode. */
const colors = {
  error: { line: '#d91515', fill: 'rgba(217,21,21,.12)' },
  warning: { line: '#d97706', fill: 'rgba(217,119,6,.13)' },
  success: { line: '#1a8a2e', fill: 'rgba(26,138,46,.15)' },
  remark: { line: '#0972d3', fill: 'rgba(9,114,211,.1)' },
  neutral: { line: '#a4adb8', fill: 'rgba(128,128,128,.1)' },
};
type Color = typeof colors.neutral;
const levelColors = { routine: colors.neutral, review: colors.neutral, danger: colors.error };

const styles = {
  small: 'margin:4px 0 12px;font-size:13px;opacity:.75',
  quote: `margin:4px 0;padding-left:8px;border-left:3px solid ${colors.neutral.line};font:13px/1.45 Menlo,Consolas,monospace`,
  code: `margin:8px 0;padding:6px 0;border:1px solid ${colors.neutral.line};border-radius:8px;font:13px/1.45 Menlo,Consolas,monospace`,
  button:
    'display:inline-block;padding:12px 28px;border-radius:24px;background:#0972d3;color:#ffffff;font-weight:bold;text-decoration:none',
};

/** Keeps an email readable on a phone. The decision page shows everything. */
const maxLines = 40;

function excerpt(lines: string[]): string[] {
  const omitted = lines.length - maxLines;
  if (omitted <= 0) return lines;
  return [...lines.slice(0, maxLines), `… (${formatCount(omitted, 'more line')} on the decision page)`];
}

/** Joins blocks. `separator` goes between their plain texts. */
export const joinEmailBlocks = (blocks: readonly EmailBlock[], separator = '\n\n'): EmailBlock => ({
  text: blocks.map(({ text }) => text).join(separator),
  html: blocks.map(({ html }) => html).join('\n'),
});

/** Lays out the title of an incident, and below it what the email is about. */
export function renderHeadline(untrustedTitle: string, parts: readonly string[]): EmailBlock {
  const title = sanitize(untrustedTitle);
  const subtitle = sanitizeVerbatim(parts.filter(Boolean).join(' · '));
  return {
    text: `${title}\n${subtitle}`,
    html: `<h1 style="margin:0;font-size:19px;line-height:1.3">${escapeHtml(title)}</h1><p style="${styles.small}">${escapeHtml(subtitle)}</p>`,
  };
}

/** Lays out the body of a message. */
export function renderContent({ entries, fix }: MessageContent): EmailBlock {
  const blocks = entries.map(renderEntry);
  if (fix === undefined) return joinEmailBlocks(blocks, '\n');
  const steps = fix.steps
    .map(sanitizeVerbatim)
    .map((text) => ({ text: `${indent}${text}`, html: `<div>${escapeHtml(text)}</div>` }));
  const plan = [renderFixTitle(fix), ...fix.changes.map(renderChange), ...steps, ...fix.notices.map(renderEntry)];
  return joinEmailBlocks([...blocks, ...plan], '\n');
}

/** Keeps a line of untrusted text from imitating a part of a plain-text email. */
const indent = '    ';

function renderFixTitle(fix: NonNullable<MessageContent['fix']>): EmailBlock {
  const title = sanitize(fix.title);
  const rating = safetyLevelLabels[fix.level];
  const { line, fill } = levelColors[fix.level];
  const badge = `<b style="padding:1px 6px;border:1px solid ${line};border-radius:4px;background:${fill};font-size:13px">${rating}</b>`;
  return {
    text: `Fix: ${title} [${rating}]`,
    html: `<div style="margin:8px 0"><b>Fix:</b> ${escapeHtml(title)} ${badge}</div>`,
  };
}

function renderEntry(entry: Entry): EmailBlock {
  const label = sanitizeVerbatim(formatLabel(entry));
  const lines = sanitizeLines({ ...entry, lines: excerpt(entry.lines) });
  const text = lines.length === 0 ? label : `${label}: ${lines.join(`\n${indent}`)}`;
  const color = getEntryColor(entry);
  const box = color ? `;padding:8px 12px;border-left:4px solid ${color.line};background:${color.fill}` : '';
  const body = lines.map((line, index) => {
    if (entry.hasQuotes && line.startsWith('> '))
      return `<div style="${styles.quote}">${escapeHtml(line.slice(2))}</div>`;
    return index === 0 ? escapeHtml(line) : `<div style="margin-top:4px">${escapeHtml(line)}</div>`;
  });
  const name = `<b>${escapeHtml(label)}${lines.length === 0 ? '' : ':'}</b>`;
  return { text, html: `<div style="margin:8px 0${box}">${name} ${body.join('')}</div>` };
}

function getEntryColor({ level, remark }: Entry): Color | undefined {
  if (remark !== undefined) return colors.remark;
  return level === 'error' || level === 'warning' ? colors[level] : undefined;
}

function renderChange({ label, text, isDiff }: Change): EmailBlock {
  const lines = excerpt(text.split('\n').filter((line) => line.trim() !== '')).map((line) =>
    line.replace(/^([-+]? *)(.*)/s, (_, start, rest) => start + sanitizeVerbatim(rest)),
  );
  const rows = lines.map((line) => {
    const style = isDiff ? getDiffStyle(line) : '';
    return `<pre style="margin:0;padding:0 8px;font:inherit;white-space:pre-wrap;${style}">${escapeHtml(line)}</pre>`;
  });
  const caption = isDiff ? '' : `<p style="margin:8px 0 0"><b>${escapeHtml(label)}:</b></p>`;
  return {
    text: [...(isDiff ? [] : [`${label}:`]), ...lines.map((line) => indent + line)].join('\n'),
    html: `${caption}<div style="${styles.code}">${rows.join('')}</div>`,
  };
}

function getDiffStyle(line: string): string {
  if (/^(?:(?:---|\+\+\+) |[^ +-])/.test(line)) return 'font-size:11px;opacity:.7';
  if (line.startsWith('+')) return `background:${colors.success.fill}`;
  return line.startsWith('-') ? `background:${colors.error.fill}` : '';
}

/** Lays out a trusted link as a button that is sized for touch screens. */
export const renderButton = (label: string, url: string): EmailBlock => ({
  text: `${label}:\n${url}`,
  html: `<p style="margin:12px 0"><a href="${escapeHtml(url)}" style="${styles.button}">${escapeHtml(label)}</a></p>`,
});

/** Lays out a link that has been checked, and whose label names its host. */
export const renderLink = ({ label, url }: { label: string; url: string }): EmailBlock => ({
  text: `${label}: ${url}`,
  html: `<p style="margin:4px 0"><a href="${escapeHtml(url)}">${escapeHtml(label)}</a></p>`,
});

/** Lays out the small print at the end of an email. */
export function renderFooter(untrusted: string): EmailBlock {
  const text = sanitizeVerbatim(untrusted);
  return { text, html: `<p style="${styles.small}">${escapeHtml(text)}</p>` };
}
