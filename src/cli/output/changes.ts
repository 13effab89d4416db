import type { ChangeReport, ChangeView, ShownField } from '../../contracts/changes/report.ts';
import { sanitizeLine, sanitizeText } from '../../text/text.ts';
import { formatCommitRange } from '../../views/changes/commits.ts';
import { formatChangeTime, gapLabel, inFindingLabel, listChangeFacts } from '../../views/changes/report.ts';
import { noChangesMessage } from '../../views/changes/sentence.ts';
import { formatTarget } from './finding.ts';
import { colorize, getTerminalWidth, wrap } from './terminal.ts';

/** Formats changes with their fields before and after. Gaps come first, so that a long list cannot hide them. */
export function formatChanges({ items, omitted, gaps, commits = [] }: ChangeReport, moreHint: string): string {
  const width = getTerminalWidth();
  const blocks = [
    gaps.flatMap((gap) => wrap(`${gapLabel}: ${sanitizeLine(gap)}`, width)).map((line) => colorize('yellow', line)),
    ...items.map((change) => formatChange(change, width)),
    omitted > 0 ? wrap(`${omitted} more not shown. ${moreHint}`, width) : [],
    ...commits.map((range) => formatCommitRange(range).map(sanitizeLine)),
  ].filter((lines) => lines.length > 0);
  return blocks.map((lines) => lines.join('\n')).join('\n\n') || noChangesMessage;
}

function formatChange(change: ChangeView, width: number): string[] {
  const { object, message, fields, omittedFields, isInFinding } = change;
  const indent = (text: string) => wrap(sanitizeLine(text), width - 2).map((line) => `  ${line}`);
  return [
    `${colorize('bold', formatTarget(object))}${isInFinding ? colorize('yellow', `  ${inFindingLabel}`) : ''}`,
    ...indent([formatChangeTime(change), ...listChangeFacts(change)].join(', ')).map((line) => colorize('gray', line)),
    ...(fields.length === 0 ? indent(message) : fields.flatMap(formatField)),
    ...(omittedFields ? [`  ${omittedFields} more fields`] : []),
  ];
}

function formatField({ name, before, after }: ShownField): string[] {
  const mark = (text: string | undefined, sign: string, style: 'red' | 'green') =>
    (text === undefined ? [] : sanitizeText(text).split('\n')).map((line) => colorize(style, `    ${sign} ${line}`));
  return [`  ${sanitizeLine(name)}`, ...mark(before, '-', 'red'), ...mark(after, '+', 'green')];
}
