// Measures the errors in a log. They can object to a recovery, but cannot confirm one.
import * as z from 'zod';
import type { Measurement } from '../../../../../contracts/remediation/verification.ts';
import { hashJson } from '../../../../platform/store/hash.ts';
import { hasUnusualFailures, minFailures } from '../../slots.ts';
import { type Log, type LogEvent, splitLog } from './events.ts';

/** An error that must stop. */
const WatchedError = z.object({
  /** The hash of its template. */
  key: z.string(),
  line: z.string(),
  /** Its share of the entries before the incident. If that is zero, any occurrence counts. */
  usualShare: z.number(),
  /** Set if the plan or the diagnosis quotes the error. */
  isCited: z.boolean(),
  /** Set if the error began with the incident, and the plan rests on it. Any other may be noise. */
  isFault: z.boolean(),
});
type WatchedError = z.infer<typeof WatchedError>;

/** What a workload's errors are compared with after a fix. `ignored` has the keys of those that are no symptoms. */
export const ErrorBaseline = z.object({ watched: z.array(WatchedError), ignored: z.array(z.string()) });
export type ErrorBaseline = z.infer<typeof ErrorBaseline>;

/** The log lines that a plan and its diagnosis quote. */
export type Quotes = Record<'plan' | 'diagnosis', readonly string[]>;

const limits = { watched: 3, ignored: 20 };
/** Shares of all entries. An error that was rare and is now frequent is as good as new. */
const shares = { rare: 0.01, frequent: 0.1, dominant: 0.5 };

/** Counts the errors and warnings by template, most frequent first. */
function countErrors(events: readonly LogEvent[]) {
  const groups = Map.groupBy(
    events.flatMap(({ error }) => error ?? []),
    ({ template }) => template,
  );
  return [...groups]
    .flatMap(([template, [error, ...rest]]) => {
      const count = rest.length + 1;
      return error ? { ...error, key: hashJson(template).slice(-12), count, share: count / events.length } : [];
    })
    .sort((a, b) => b.count - a.count);
}

/**
 * Finds the symptoms among the errors of an incident: those that are quoted, and those that are both new and frequent.
 *
 * @param logs - From just before the fix and, after a long wait for approval, from the start of the incident.
 * @param usual - From well before the incident. Without it, the age of an error is unknown.
 */
export function buildErrorBaseline(logs: readonly Log[], usual: readonly LogEvent[], quotes: Quotes): ErrorBaseline {
  const [earlier, present] = [countErrors(usual), logs.flatMap(({ events }) => countErrors(events))];
  const old = usual.length > 0 ? earlier.filter(({ share }) => share > shares.rare) : present;
  const watched = new Map<string, WatchedError>();
  for (const { key, template, line, count, share } of present) {
    const isNew = !old.some((error) => error.key === key);
    const isIn = (texts: readonly string[]) => texts.some((text) => isQuoted(template, text));
    const isCited = isIn(quotes.plan) || isIn(quotes.diagnosis);
    if (count < minFailures || watched.has(key) || !(isCited || (isNew && share >= shares.frequent))) continue;
    // An old error that the plan rests on is an outage that began early.
    const isUsual = isNew || !isIn(quotes.plan);
    const usualShare = isUsual ? (earlier.find((error) => error.key === key)?.share ?? 0) : 0;
    watched.set(key, { key, line, usualShare, isCited, isFault: isNew && isIn(quotes.plan) });
  }
  return {
    watched: [...watched.values()].sort((a, b) => Number(b.isCited) - Number(a.isCited)).slice(0, limits.watched),
    ignored: old.slice(0, limits.ignored).map(({ key }) => key),
  };
}

/** Whether a text quotes an error. A quote has other words around it, so its own template would differ. */
function isQuoted(template: string, text: string): boolean {
  const words = template.match(/\b\p{L}+/gu) ?? [];
  return words.length > 0 && words.every((word) => text.includes(word));
}

/** Marks the slots in which an error was logged more often than usual. */
export function measureError(log: Log, { key, line, usualShare }: WatchedError, label: string): Measurement[] {
  const message = `${label} ${log.from < 0 ? 'logged' : 'still logs'} "${line}"`;
  return splitLog(log).map(({ events, from, to }) => {
    const [failed, total] = [countErrors(events).find((error) => error.key === key)?.count ?? 0, events.length];
    return failed > 0 && (usualShare === 0 || hasUnusualFailures({ failed, total }, usualShare))
      ? { from, to, is: 'bad', value: failed / Math.max(1, to - from), message }
      : { from, to, is: 'good', total };
  });
}

/** Finds an error that fills the log after a fix, and is neither ignored nor measured by itself. */
export function measureOtherErrors(
  { from, to, events }: Log,
  earlier: readonly Measurement[],
  { watched, ignored }: ErrorBaseline,
  label: string,
): Measurement {
  const known = [...ignored, ...watched.map(({ key }) => key)];
  const error = countErrors(events).find(({ key, isWarning }) => !isWarning && !known.includes(key));
  const good = { from, to, is: 'good', total: events.length } as const;
  if (from < 0 || error === undefined || error.share < shares.dominant) return good;
  // A quiet log has only an entry or two in each read, so the error must fill two reads in a row.
  const isRepeated = error.count >= minFailures || earlier.at(-1)?.value !== undefined;
  const seen = { ...good, value: error.count / (to - from) };
  return isRepeated ? { ...seen, is: 'bad', message: `${label} keeps logging "${error.line}"` } : seen;
}
