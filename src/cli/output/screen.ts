import type { Instant } from '../../contracts/common/time.ts';
import { sanitizeLine } from '../../text/text.ts';
import { colorize, getTerminalWidth, wrap } from './terminal.ts';
import { localize } from './time.ts';

/** Options for formatting terminal text. */
export interface FormatOptions {
  /** Reference time for ages. */
  at: Instant;
  width: number;
  /** Show all details with full resource names. */
  verbose: boolean;
  /** Set for text that Mendgate did not write, whose times must stay as they are. */
  isVerbatim?: true;
}

/** Returns the options for the current terminal. */
export const getFormatOptions = (verbose = false, at: Instant = new Date().toISOString()): FormatOptions => ({
  at,
  width: getTerminalWidth(),
  verbose,
});

/** Lines that are shown or left out together. Blocks with the same `name` are the paragraphs of one section. */
export interface Block {
  name: string;
  lines: string[];
  /** Set on commands. They are what is approved, so they are shown in full and are not counted. */
  isChange?: boolean;
}

/** Separates two groups of blocks. */
export const emptyLine: Block = { name: '', lines: [''] };

/** How many lines fit on a screen. */
export const screenHeight = 40;
const labelWidth = 12;
/** A longer label gets a line of its own. */
export const maxLabelLength = 8;
const hangingIndent = 2;

/** Formats paragraphs next to a label of up to eight characters, with a hanging indent and times in the local zone. */
export function formatSection(label: string, paragraphs: readonly string[], options: FormatOptions): string[] {
  const { width, at, isVerbatim } = options;
  const lines = paragraphs.flatMap((text) =>
    wrap(isVerbatim ? text : localize(text, at), width - labelWidth - hangingIndent).map((line, index) =>
      index === 0 ? line : ' '.repeat(hangingIndent) + line,
    ),
  );
  if (label.length > maxLabelLength && lines.length > 0) lines.unshift('');
  return lines.map((line, index) => `   ${colorize('cyan', (index === 0 ? label : '').padEnd(labelWidth - 3))}${line}`);
}

/** Formats each paragraph of a section as a block. Only the first has the label. */
export const toBlocks = (name: string, paragraphs: readonly string[], options: FormatOptions): Block[] =>
  paragraphs.map((text, index) => ({
    name,
    lines: formatSection(index === 0 ? name : '', [sanitizeLine(text)], options),
  }));

/** Returns the options for a quote, such as a log line or a page. */
export const verbatim = (options: FormatOptions): FormatOptions => ({ ...options, isVerbatim: true });

/** Returns the options for a command or a URL, which cannot be copied once it is wrapped. */
export const withoutWrapping = (options: FormatOptions): FormatOptions => ({
  ...verbatim(options),
  width: Number.MAX_SAFE_INTEGER,
});

/** Joins blocks without leaving any out. One empty line is enough between two of them. */
export const joinBlocks = (blocks: readonly Block[]): string =>
  blocks
    .flatMap(({ lines }) => lines)
    .filter((line, index, lines) => line !== '' || lines[index - 1] !== '')
    .join('\n');

/**
 * Selects the blocks that fit in `height` lines.
 *
 * @param optional - The sections that are shortened or left out if there is no room, most important first. All others
 * are shown in full, even beyond the limit.
 */
export function fitBlocks(blocks: readonly Block[], optional: readonly string[], height: number): Block[] {
  const shown = new Set<Block>(blocks.filter(({ name }) => !optional.includes(name)));
  let room = [...shown].reduce((rest, block) => rest - countLines(block), height);
  for (const section of optional)
    for (const block of blocks.filter(({ name }) => name === section)) {
      if (countLines(block) > room) break;
      room -= countLines(block);
      shown.add(block);
    }
  return blocks.filter((block) => shown.has(block));
}

/** Joins the blocks that fit on a screen, and ends with the command that shows everything. */
export function fitToScreen(blocks: readonly Block[], optional: readonly string[], fullCommand: string): string {
  const footer = { name: 'More', lines: [colorize('gray', `   More     ${fullCommand}`)] };
  return joinBlocks(fitBlocks([...blocks, footer], optional, screenHeight));
}

const countLines = ({ lines, isChange }: Block): number => (isChange ? 1 : lines.length);
