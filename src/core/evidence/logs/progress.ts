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
/** A number without a total may be an ID, so its line must be about the work that precedes serving. */
const work =
  /progress|\b(?:re(?:play|cover|do|stor|build)|load|process|index|migrat|scan|import|appl[yi]|compact|sync|warm|read(?!y)|cop[yi]|pars)/i;
/** A log sequence number of PostgreSQL, a hexadecimal offset, or a decimal number. */
const positions =
  /\b[\dA-F]{1,8}\/[\dA-F]{1,8}\b|\b0x[\da-fA-F]{1,16}\b|\d{1,3}(?:,\d{3}){1,5}|\d{1,20}(?:\.\d{1,9})?/g;
/** A clock counts milliseconds, seconds or minutes. */
const clockRates = [1000, 1, 1 / 60];
const timesAndAddresses = /\d{1,4}(?:[-:./T]\d{1,9}){2,8}/g;

/**
 * Finds the last line of a count that was still advancing toward its total, as in `300/420` or `71%`, or of a position
 * that was advancing in a line about work, as in `replayed to offset 81922`.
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
    const advances = isAdvancing(lines.slice(-minSteps)) || (work.test(last.line) && hasAdvancingPosition(lines));
    if (silence <= stallFactor * getLongestPause(times) && advances) return last;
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

function parsePosition(text: string): number {
  const [high = '', low] = text.split('/');
  return low === undefined ? Number(text.replaceAll(',', '')) : 2 ** 32 * Number(`0x${high}`) + Number(`0x${low}`);
}

/** Whether one number rises from each line to the next, and is not the time that has passed. */
function hasAdvancingPosition(lines: readonly LogEntry[]): boolean {
  const rows = lines.map(({ line }) => (line.replace(timesAndAddresses, '').match(positions) ?? []).map(parsePosition));
  const [from, to] = [lines[0]?.at, lines.at(-1)?.at];
  if (rows.length < minSteps || from === undefined || to === undefined) return false;
  return (rows[0] ?? []).some((first, column) => {
    const values = rows.map((row) => row[column] ?? Number.NaN);
    const rate = ((values.at(-1) ?? first) - first) / secondsBetween(from, to);
    const isClock = clockRates.some((clockRate) => Math.abs(rate / clockRate - 1) < 0.05);
    return !isClock && values.every((value, index) => value > (values[index - 1] ?? -1));
  });
}
