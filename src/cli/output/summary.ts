// The layout that `diagnose`, `plan` and `incidents show` share.

import { listDiffLines } from '../../contracts/changes/report.ts';
import { sanitizeLine } from '../../contracts/common/text.ts';
import {
  type Exhibit,
  formatExhibit,
  type IncidentOverview,
  listOverviewSections,
  type ProblemSummary,
} from '../../contracts/incidents/overview.ts';
import type { Plan } from '../../contracts/remediation/plan.ts';
import { type Block, type FormatOptions, formatSection, toBlocks, withoutWrapping } from './screen.ts';
import { colorize, wrap } from './terminal.ts';

/** What is shown if there is room, most important first. */
export const optionalSections = [
  'Measured',
  'Evidence',
  'Also',
  'Progress',
  'Steps',
  'Note',
  'Seen',
  'Fix',
  'Affected',
  'Changes',
  'Ruled out',
  'Links',
  'Page',
  'Draft',
];

/** Lays out the title of one of several problems. */
export const toTitleBlock = (rank: number, title: string, { width }: FormatOptions): Block => ({
  name: 'Title',
  lines: wrap(`${rank}. ${sanitizeLine(title)}`, width - 3).map((line, row) =>
    colorize('bold', row === 0 ? line : `   ${line}`),
  ),
});

/**
 * Lays out the sections of a summary, without its title.
 *
 * @param plans - The plans whose diffs are shown below it. A change that one of them reverses is left out.
 */
export function listSummaryBlocks(
  summary: ProblemSummary & Partial<IncidentOverview>,
  options: FormatOptions,
  plans: readonly Plan[] = [],
): Block[] {
  const evidence = summary.evidence.filter((exhibit) => !plans.some((plan) => isReversedBy(exhibit, plan)));
  return listOverviewSections(summary).flatMap(({ label, lines }) => {
    if (label !== 'Evidence') return toBlocks(label, lines, label === 'Commands' ? withoutWrapping(options) : options);
    // Half of a quote or of a diff would mislead, so each exhibit is one block.
    return evidence.map((exhibit, index) => ({
      name: label,
      lines: formatSection(index === 0 ? label : '', formatExhibit(exhibit).map(sanitizeLine), options),
    }));
  });
}

function isReversedBy({ type, lines }: Exhibit, { reverses, diff, evidence }: Plan): boolean {
  if (type !== 'change' || reverses === undefined || diff === '') return false;
  const blamed = evidence.flatMap(({ role, change }) => (role === 'suspect' && change ? listDiffLines(change) : []));
  return lines.every((line) => blamed.includes(line));
}
