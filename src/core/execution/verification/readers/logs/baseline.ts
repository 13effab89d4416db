// What a workload logs without an incident, and which of its errors are symptoms.
import * as z from 'zod';
import { hashJson } from '../../../../platform/store/hash.ts';
import { getUsualShare, minFailures } from '../../slots.ts';
import { countErrors, countRequests, type LogEvent } from './events.ts';

/** An error that must stop. */
const WatchedError = z.object({
  /** The hash of its template. */
  key: z.string(),
  line: z.string(),
  perSecond: z.number(),
  /** Set if a log from before the incident could be read, and the error is absent or rare in it. */
  isNew: z.boolean(),
  /** Set if the diagnosis quotes the error. */
  isCited: z.boolean(),
});
export type WatchedError = z.infer<typeof WatchedError>;

/** What a workload's log is compared with after a fix. Shares are from 0 to 1. */
export const LogBaseline = z.object({
  errors: z.array(WatchedError),
  usualErrors: z.array(z.string()),
  usualFailedShare: z.number(),
  usualAbandonedShare: z.number(),
  /** Whether it rejected nearly all requests before the fix too. */
  wasRejecting: z.boolean(),
  /** Whether it logs its ordinary work, so that an empty log means that it does none. */
  logsWork: z.boolean(),
});
export type LogBaseline = z.infer<typeof LogBaseline>;

type Log = { events: readonly LogEvent[]; readSeconds: number };

const maxErrors = 3;
const maxUsualErrors = 20;
/** Shares of all entries. An error that was rare and is now frequent is as good as new. */
const errorShares = { rare: 0.01, frequent: 0.1 };
/** Some clients always leave early. */
const defaultAbandonedShare = 0.05;
/** A workload that logs this many ordinary entries per second is not silent for half of a window. */
const minWorkRate = 0.1;
/** Clients cause some 4xx responses. With more than this share, the workload rejects what it should serve. */
const maxRejectedShare = 0.9;

/** Whether nearly all requests in a log have a 4xx status. */
export const isRejecting = (events: readonly LogEvent[]): boolean =>
  countRequests(events, 'rejected') > maxRejectedShare * countRequests(events);

/** Returns a short key for the template of an error. */
export const toErrorKey = (template: string): string => hashJson(template).slice(-12);

/**
 * Compares the logs of an incident with one from well before it.
 *
 * @param logs - From just before the fix and, after a long wait for approval, from the start of the incident.
 * @param quotes - The lines that the diagnosis quotes. Such an error is a symptom even if it is old or infrequent.
 */
export function buildLogBaseline(logs: readonly Log[], usual: Log | undefined, quotes: readonly string[]): LogBaseline {
  const { events: earlier = [], readSeconds = 1 } = usual ?? {};
  const oldErrors = countErrors(earlier)
    .filter(({ count }) => count > errorShares.rare * earlier.length)
    .map(({ template }) => toErrorKey(template));
  const errors = new Map<string, WatchedError>();
  for (const log of logs)
    for (const { template, line, count, isWarning } of countErrors(log.events)) {
      const key = toErrorKey(template);
      const isCited = quotes.some((text) => isQuoted(template, text));
      const isNew = earlier.length > 0 && !oldErrors.includes(key);
      const isSuspect = isNew || !(isWarning || oldErrors.includes(key));
      const isSymptom = isCited || (isSuspect && count >= errorShares.frequent * log.events.length);
      if (isSymptom && count >= minFailures && !errors.has(key))
        errors.set(key, { key, line, perSecond: count / log.readSeconds, isNew, isCited });
    }
  const requests = countRequests(earlier);
  const work = earlier.filter(({ error, request }) => !error && request !== 'failed');
  return {
    errors: [...errors.values()].sort((a, b) => Number(b.isCited) - Number(a.isCited)).slice(0, maxErrors),
    usualErrors: oldErrors.slice(0, maxUsualErrors),
    usualFailedShare: getUsualShare({ failed: countRequests(earlier, 'failed'), total: requests }),
    wasRejecting: isRejecting(logs[0]?.events ?? []),
    usualAbandonedShare: requests > 0 ? countRequests(earlier, 'abandoned') / requests : defaultAbandonedShare,
    logsWork: countRequests(logs[0]?.events ?? []) > 0 || work.length / readSeconds >= minWorkRate,
  };
}

/** Whether a text quotes an error. A quote has other words around it, so its own template would differ. */
function isQuoted(template: string, text: string): boolean {
  const words = template.match(/\b\p{L}+/gu) ?? [];
  return words.length > 0 && words.every((word) => text.includes(word));
}
