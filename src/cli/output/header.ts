// The start of every screen about a problem: its title, Now and Why, and what follows them if no plan is shown.

import type { Header } from '../../contracts/incidents/header.ts';
import { sanitizeLine } from '../../text/text.ts';
import { formatNow, hasNow, listWhyLines } from '../../views/incidents/header.ts';
import { listProgressSections } from '../../views/incidents/overview.ts';
import { formatRate } from '../../views/learning/format.ts';
import { type Block, type FormatOptions, formatSection, toBlocks, verbatim, withoutWrapping } from './screen.ts';
import { colorize, wrap } from './terminal.ts';
import { localize } from './time.ts';

/** What is shown if there is room, most important first. */
export const optionalSections = [
  'Measured',
  'Evidence',
  'Also',
  'Progress',
  'Steps',
  'Seen',
  'Affected',
  'Changes',
  'Ruled out',
  'Links',
  'Page',
  'Draft',
];

/** Lays out a title, and below it the facts that say where and how serious the problem is. */
export function listTitleBlocks(
  title: string,
  context: readonly (string | false | undefined)[],
  { width, at }: FormatOptions,
): Block[] {
  const facts = localize(sanitizeLine(context.filter(Boolean).join(', ')), at);
  const lines = [
    ...wrap(sanitizeLine(title), width - 3).map((line, row) => colorize('bold', row === 0 ? line : `   ${line}`)),
    ...wrap(facts, width - 3).map((line) => `   ${colorize('gray', line)}`),
  ];
  return [{ name: 'Title', lines }];
}

/** Lays out Now and Why. A problem without an incident has no Now. */
export function listHeaderBlocks(header: Header | Pick<Header, 'why' | 'evidence'>, options: FormatOptions): Block[] {
  const { why, evidence } = header;
  const exhibits = evidence.map((exhibit, index) => {
    const lines = listWhyLines({ why: [], evidence: [exhibit] }).map((line) =>
      line === exhibit.caption ? localize(line, options.at) : line,
    );
    const isFirst = why.length === 0 && index === 0;
    // Half of a quote or of a diff would mislead, so each exhibit is one block. The decisive one is never left out.
    return {
      name: index === 0 ? 'Why' : 'Evidence',
      lines: formatSection(isFirst ? 'Why' : '', lines.map(sanitizeLine), verbatim(options)),
    };
  });
  return [
    ...toBlocks('Now', 'now' in header && hasNow(header) ? [formatNow(header, options.at)] : [], options),
    ...toBlocks('Why', listWhyLines({ why, evidence: [] }), options),
    ...exhibits,
  ];
}

/** Lays out what was done, what to do now, and what else is known. */
export const listProgressBlocks = (
  overview: Parameters<typeof listProgressSections>[0],
  options: FormatOptions,
): Block[] =>
  listProgressSections(overview).flatMap(({ label, lines }) =>
    label === 'Commands' ? toCommandBlocks(lines, options) : toBlocks(label, lines, options),
  );

/** Lays out commands below the sentence that they belong to. */
export const toCommandBlocks = (commands: readonly string[], options: FormatOptions): Block[] =>
  toBlocks('', commands, withoutWrapping(options)).map((block) => ({ ...block, name: 'Commands' }));

/** Says how far to trust a cause that has no plan. */
export const formatConfidence = (confidence: number | undefined): string | undefined =>
  confidence === undefined ? undefined : `${formatRate(confidence)} confidence`;
