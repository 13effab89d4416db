import escapeHtml from 'escape-html';
import { formatCount } from '../../contracts/common/text.ts';
import { type Change, type Entry, formatEntry, formatLabel, type Section } from '../../contracts/decision/section.ts';
import { formatStep } from '../../contracts/decision/steps.ts';
import type { DecisionView } from '../../contracts/decision/view.ts';
import { type IncidentOverview, listExternalLinks, listMessageSections } from '../../contracts/incidents/overview.ts';
import { safetyLevelLabels } from '../../contracts/remediation/safety.ts';
import { sanitize, sanitizeLong } from './sanitize.ts';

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
  heading: `font-size:16px;margin:20px 0 8px;padding-top:14px;border-top:1px solid ${colors.neutral.line}`,
  code: `margin:8px 0;padding:6px 0;border:1px solid ${colors.neutral.line};border-radius:8px;font:13px/1.45 Menlo,Consolas,monospace`,
  button:
    'display:inline-block;padding:12px 28px;border-radius:24px;background:#0972d3;color:#ffffff;font-weight:bold;text-decoration:none',
};

/** Keeps an email readable on a phone. The decision page shows everything. */
const maxLines = 40;

function excerpt(lines: readonly string[]): readonly string[] {
  const omitted = lines.length - maxLines;
  if (omitted <= 0) return lines;
  return [...lines.slice(0, maxLines), `… (${formatCount(omitted, 'more line')} on the decision page)`];
}

/** Joins blocks. `separator` goes between their plain texts. */
export const joinEmailBlocks = (blocks: readonly EmailBlock[], separator = '\n\n'): EmailBlock => ({
  text: blocks.map(({ text }) => text).join(separator),
  html: blocks.map(({ html }) => html).join('\n'),
});

const renderHeading = (heading: string): EmailBlock => ({
  text: heading.toUpperCase(),
  html: `<h2 style="${styles.heading}">${escapeHtml(heading)}</h2>`,
});

/** Lays out the view of a decision. */
export function renderDecision({ level, sections }: DecisionView): EmailBlock {
  const label = safetyLevelLabels[level];
  const { line, fill } = levelColors[level];
  const badge = `<b style="padding:3px 8px;border:1px solid ${line};border-radius:4px;background:${fill}">${label}</b>`;
  const summary = { text: `Rating: ${label}`, html: `<p>${badge}</p>` };
  return joinEmailBlocks([summary, ...sections.map(renderSection)]);
}

function renderSection({ heading, entries, steps = [], inputs = [], changes = [] }: Section): EmailBlock {
  const lines = [...inputs, ...steps.map((step) => formatStep(step, steps))];
  const stepBlocks = lines.map(sanitize).map((text) => ({ text, html: `<div>${escapeHtml(text)}</div>` }));
  const blocks = [renderHeading(heading), ...entries.map(renderEntry), ...changes.map(renderChange), ...stepBlocks];
  return joinEmailBlocks(blocks, '\n');
}

function renderEntry(untrusted: Entry): EmailBlock {
  const entry = { ...untrusted, label: sanitize(untrusted.label), lines: excerpt(untrusted.lines).map(sanitizeLong) };
  const text = formatEntry(entry).join('\n');
  const label = escapeHtml(formatLabel(entry));
  const lines = entry.lines.map((line) => escapeHtml(line));
  const color = getEntryColor(entry);
  if (color === undefined) {
    const value = lines.length > 1 ? toHtmlList(entry.lines) : lines.join('');
    return { text, html: `<div style="margin:4px 0"><b>${label}:</b> ${value}</div>` };
  }
  const style = `margin:8px 0;padding:8px 12px;border-left:4px solid ${color.line};background:${color.fill}`;
  const body = lines.map((line) => `<div style="margin-top:4px">${line}</div>`).join('');
  return { text, html: `<div style="${style}"><b>${label}</b>${body}</div>` };
}

function getEntryColor({ level, remark }: Entry): Color | undefined {
  if (remark !== undefined) return colors.remark;
  return level === 'error' || level === 'warning' ? colors[level] : undefined;
}

function renderChange({ label, text, isDiff }: Change): EmailBlock {
  const lines = excerpt(text.split('\n').filter((line) => line.trim() !== '')).map((line) =>
    line.replace(/^([-+]? *)(.*)/s, (_, indent, rest) => indent + sanitize(rest)),
  );
  const rows = lines.map((line) => {
    const style = isDiff ? getDiffStyle(line) : '';
    return `<pre style="margin:0;padding:0 8px;font:inherit;white-space:pre-wrap;${style}">${escapeHtml(line)}</pre>`;
  });
  const caption = isDiff ? '' : `<p style="margin:8px 0 0"><b>${escapeHtml(label)}:</b></p>`;
  return {
    // The indentation keeps a line of the change from imitating a part of the email.
    text: [`${label}:`, ...lines.map((line) => `    ${line}`)].join('\n'),
    html: `${caption}<div style="${styles.code}">${rows.join('')}</div>`,
  };
}

function getDiffStyle(line: string): string {
  if (/^(---|\+\+\+|@@) /.test(line)) return 'font-size:11px;opacity:.7';
  if (line.startsWith('+')) return `background:${colors.success.fill}`;
  return line.startsWith('-') ? `background:${colors.error.fill}` : '';
}

function toHtmlList(lines: readonly string[]): string {
  const rows = lines.map((line) => `<li>${escapeHtml(line)}</li>`);
  return `<ul style="margin:0;padding-left:20px">${rows.join('')}</ul>`;
}

/** Lays out background information under a heading. Returns undefined if there is none. */
export function renderList(heading: string, items: readonly string[]): EmailBlock | undefined {
  if (items.length === 0) return undefined;
  const lines = items.map(sanitize);
  const list = {
    text: lines.map((line) => `- ${line}`).join('\n'),
    html: `<div style="font-size:13px">${toHtmlList(lines)}</div>`,
  };
  return joinEmailBlocks([renderHeading(heading), list], '\n');
}

/** Lays out a trusted link as a button that is sized for touch screens. */
export const renderButton = (label: string, url: string): EmailBlock => ({
  text: `${label}:\n${url}`,
  html: `<p style="margin:20px 0 12px"><a href="${escapeHtml(url)}" style="${styles.button}">${escapeHtml(label)}</a></p>`,
});

/** Lays out the overview of an incident with its links. */
export function renderOverview(overview: IncidentOverview): EmailBlock {
  const sections = listMessageSections(overview).map(({ label, lines }) => ({
    label,
    lines: lines.map(sanitizeLong),
  }));
  const links = listExternalLinks(overview);
  const text = [
    ...sections.map(({ label, lines }) =>
      lines.length > 1 ? `${label}:\n  ${lines.join('\n  ')}` : `${label}: ${lines[0]}`,
    ),
    ...links.map(({ label, url }) => `${label}: ${url}`),
  ];
  const html = [
    ...sections.map(({ label, lines }) => `<b>${label}</b><br>${lines.map((line) => escapeHtml(line)).join('<br>')}`),
    ...links.map(({ label, url }) => `<a href="${escapeHtml(url)}">${escapeHtml(label)}</a>`),
  ];
  return { text: text.join('\n\n'), html: html.map((item) => `<p>${item}</p>`).join('\n') };
}
