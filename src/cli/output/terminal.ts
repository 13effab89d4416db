import { styleText } from 'node:util';
import { SingleBar } from 'cli-progress';
import Table from 'cli-table3';
import wrapAnsi from 'wrap-ansi';
import type { Json } from '../../contracts/common/json.ts';
import { controlCharacters } from '../../text/text.ts';
import type { StatusLabel } from '../../views/incidents/lifecycle.ts';

type Style = Parameters<typeof styleText>[0];

/** Styles text if stdout is a terminal and `NO_COLOR` is unset. */
export const colorize = (style: Style, text: string): string => styleText(style, text, { stream: process.stdout });

/** The color and weight sequences that `colorize` emits. Excludes sequences that hide text or move the cursor. */
const allowedStylePattern = new RegExp(`(${String.fromCharCode(0x1b)}\\[(?:0|1|22|3[1-6]|39|90)m)`);
/** Strips all other control characters, in case a formatter missed untrusted text. */
const sanitize = (text: string): string =>
  text
    .split(allowedStylePattern)
    .map((part, index) => (index % 2 === 1 ? part : part.replace(controlCharacters, '')))
    .join('');

/** Writes a sanitized line to stdout. */
export const printLine = (text = ''): void => void process.stdout.write(`${sanitize(text)}\n`);
/** Writes progress or a warning to stderr, keeping stdout for results. */
export const printStderr = (text: string): void => void process.stderr.write(`${sanitize(text)}\n`);
/** Writes indented JSON to stdout with control characters escaped. */
export const printJson = (value: Json | object, indent = 2): void => printLine(toPrintableJson(value, indent));
/** Formats JSON with control characters escaped. */
export const toPrintableJson = (value: Json | object, indent = 0): string =>
  JSON.stringify(value, null, indent).replace(unprintablePattern, escapeCharacter);
/** `JSON.stringify` escapes only C0 controls. The rest are escaped here so that no data is lost. */
const unprintablePattern = new RegExp(`(?!\\n)${controlCharacters.source}`, 'g');
const escapeCharacter = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;

const borderless = {
  top: '',
  'top-mid': '',
  'top-left': '',
  'top-right': '',
  bottom: '',
  'bottom-mid': '',
  'bottom-left': '',
  'bottom-right': '',
  left: '',
  'left-mid': '',
  mid: '',
  'mid-mid': '',
  right: '',
  'right-mid': '',
  middle: '  ',
};

/** Writes a borderless table to stdout. */
export function printTable(head: readonly string[], rows: readonly (readonly string[])[]): void {
  const table = new Table({
    head: [...head],
    chars: borderless,
    style: { head: [], border: [], 'padding-left': 0, 'padding-right': 0 },
  });
  for (const row of rows) table.push([...row]);
  printLine(
    table
      .toString()
      .split('\n')
      .map((text) => text.trimEnd())
      .join('\n'),
  );
}

const toneStyles = {
  'in-progress': 'cyan',
  pending: 'yellow',
  success: 'green',
  info: 'cyan',
  warning: 'yellow',
  error: 'red',
  stopped: 'gray',
} satisfies Record<StatusLabel['tone'], Style>;

/** Colors the name of a status, or a text that stands for it. */
export const colorizeStatus = ({ name, tone }: StatusLabel, text = name): string => colorize(toneStyles[tone], text);

/** Indents a unified diff and colors its added and removed lines. */
export function colorizeDiff(diff: string, indent: string): string {
  const style = (text: string): string =>
    text.startsWith('+') ? colorize('green', text) : text.startsWith('-') ? colorize('red', text) : text;
  return diff
    .trimEnd()
    .split('\n')
    .map((text) => indent + style(text))
    .join('\n');
}

/** Creates a progress bar on stderr that is cleared when it ends. It prints nothing unless stderr is a terminal. */
export function createProgressBar() {
  // `linewrap: true` leaves the terminal's wrap mode alone, so Ctrl+C cannot leave it switched off.
  const bar = new SingleBar({
    format: '{bar} {label} {value} of {total}',
    barsize: 24,
    clearOnComplete: true,
    linewrap: true,
  });
  return {
    show({ phase, done, total }: { phase: string; done: number; total: number }): void {
      if (!bar.isActive) bar.start(total, done, { label: phase });
      bar.setTotal(total);
      bar.update(done, { label: phase });
    },
    end: (): void => bar.stop(),
  };
}

const longCommand = /(?<=^| )(`[^` ][^`]{40,400}`\S?)/;

/**
 * Collapses whitespace and wraps text to `width` columns. A word is split only if it is wider than a line. A long
 * command in backticks gets a line of its own, so that it can be copied.
 */
export function wrap(text: string, width: number): string[] {
  const parts = text.replaceAll(/\s+/g, ' ').split(longCommand);
  return parts.flatMap((part, index) => {
    if (index % 2 === 1) return part;
    return part.trim() === '' ? [] : wrapAnsi(part.trim(), width, { hard: true }).split('\n');
  });
}

/** Returns the terminal width clamped to 60-120 columns. For a pipe, uses `COLUMNS` or 80. */
export function getTerminalWidth(): number {
  const width = process.stdout.columns ?? Number(process.env.COLUMNS ?? 80);
  return Number.isFinite(width) ? Math.min(120, Math.max(60, width)) : 80;
}
