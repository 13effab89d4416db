// Whether the log of a process shows that it was still advancing when it was stopped.

import { type Instant, secondsBetween } from '../../../contracts/common/time.ts';
import { getLongestPause } from './container-log.ts';
import { isMonitoring, type LogEntry } from './entries.ts';
import { toLogTemplate } from './template.ts';

/** How many lines must show the advance. */
const minSteps = 3;
/** The lines about a shutdown can follow the last step. */
const finalLines = 20;
/** Work has stalled after a pause this many times longer than the recent ones. */
const stallFactor = 3;
/** A count of attempts advances while nothing is achieved. */
const waiting = /attempt|\b(?:re)?tr(?:y|ies|ying)\b|wait/i;
const timesAndAddresses = /\d{1,4}(?:[-:./T]\d{1,9}){2,8}/g;

/**
 * Finds the last line of a count that was still advancing toward its total, as in `300/420`, `segment=300 last=420` or
 * `71%`. A number without a total may be a clock or an ID.
 *
 * @param stoppedAt - When the process was told to stop.
 */
export function findLastStep(entries: readonly LogEntry[], stoppedAt: Instant): LogEntry | undefined {
  const final = entries.filter((entry) => !isMonitoring(entry)).slice(-finalLines);
  for (const lines of Map.groupBy(final, toLogTemplate).values()) {
    const last = lines.at(-1);
    if (!last || last.level === 'error' || last.level === 'warn' || waiting.test(last.line)) continue;
    const times = lines.flatMap(({ at }) => (at ? secondsBetween(stoppedAt, at) : []));
    const silence = -(times.at(-1) ?? 0);
    if (silence <= stallFactor * getLongestPause(times) && isAdvancing(lines.slice(-minSteps))) return last;
  }
  return undefined;
}

function isAdvancing(lines: readonly LogEntry[]): boolean {
  const rows = lines.map(({ line }) =>
    (
      line
        .replace(timesAndAddresses, '')
        .replace(/ ?%/g, '/100')
        .match(/\d+(?:\.\d+)?/g) ?? []
    ).map(Number),
  );
  const [first = []] = rows;
  return (
    rows.length === minSteps &&
    first.some((_, column) =>
      rows.every((row, index) => {
        const [done = 0, total = 0] = row.slice(column);
        return total === first[column + 1] && done < total && done > (rows[index - 1]?.[column] ?? -1);
      }),
    )
  );
}
