import type { HistoryGap } from '../../contracts/changes/history.ts';
import type { Instant } from '../../contracts/common/time.ts';
import { addPeriod } from '../../text/text.ts';

const formatMinute = (at: Instant): string => at.slice(0, 16).replace('T', ' ');

function formatPeriod({ from, to }: HistoryGap): string {
  const end = formatMinute(to).slice(from.slice(0, 10) === to.slice(0, 10) ? 11 : 0);
  return `${formatMinute(from)} to ${end} UTC`;
}

const maxNames = 3;

function formatNames(names: readonly string[]): string {
  const distinct = [...new Set(names)];
  const more = distinct.length > maxNames ? ` and ${distinct.length - maxNames} more` : '';
  return `${distinct.slice(0, maxNames).join(', ')}${more}`;
}

/**
 * Describes gaps in lines such as `The history of Role in shop has a gap from 2026-03-01 09:00 to 09:30 UTC, because the
 * read took too long`. One failed read leaves a gap for each kind and namespace, so those with the same period and
 * reason share a line.
 */
export const describeGaps = (gaps: readonly HistoryGap[]): string[] =>
  [...Map.groupBy(gaps, (gap) => `${formatPeriod(gap)}, because ${gap.reason}`)].map(([detail, group]) => {
    const kinds = group.flatMap(({ kind, name }) => (kind && name ? `${kind} ${name}` : (kind ?? [])));
    const namespaces = group.flatMap(({ namespace }) => namespace || []);
    // A gap without a kind or a namespace is in all of them.
    const limit = (word: string, names: string[]) =>
      names.length === group.length ? ` ${word} ${formatNames(names)}` : '';
    return `The history${limit('of', kinds)}${limit('in', namespaces)} has a gap from ${detail}`;
  });

/** Describes the first few gaps in sentences. Returns undefined if there are none. */
export function summarizeGaps(gaps: readonly HistoryGap[]): string | undefined {
  const lines = describeGaps(gaps);
  const more = lines.length > maxNames ? [`It has ${lines.length - maxNames} more`] : [];
  return lines.length === 0 ? undefined : [...lines.slice(0, maxNames), ...more].map(addPeriod).join(' ');
}
