// Decides which logs are read by time. The others keep the last lines that the first read returned.

import pMap from 'p-map';
import { type Instant, secondsBetween } from '../../../contracts/common/time.ts';
import { formatQuery, type RecordedQuery } from '../../../contracts/diagnosis/cluster-state.ts';
import type { LogQuery } from '../../evidence/types.ts';
import { isCut, type LogContext, readLogPeriod } from './read-log.ts';
import { createLogQueryResolver } from './run-queries.ts';

const windowSeconds = { beforeLastLine: 2700, beforeAlert: 1800 };
/** A read that has this much from before an alert is not repeated, because each incident would repeat it for itself. */
const minBaselineSeconds = 600;
/** Redacting and folding a million characters takes about 0.4 s of CPU time. The logs of one call share the total. */
const maxLength = { total: 8_000_000, perLog: 2_000_000 };
/** Up to `all` long logs are all read. Of more, only those that matter are, up to `selected`. */
const maxLogs = { all: 40, selected: 12 };
const concurrency = 4;

/** Which logs to read by time. */
interface Selection {
  /** Lists the logs that matter, most important first. It is called only if there is a choice to make. */
  listSelected(): readonly LogQuery[];
  /** Also reads the other logs, if there are few. */
  withOthers?: boolean;
  /** When the first alert began. */
  alertedAt?: Instant | undefined;
}

/**
 * Replaces logs whose last lines do not reach back far enough with a folded read of the time before.
 *
 * @param getContext - Returns a context whose redactor knows the secrets of a namespace.
 * @returns The reads in the same order. Those that did not change keep their identity.
 */
export async function addLogHistory(
  context: Omit<LogContext, 'redactor'>,
  getContext: (namespace: string) => LogContext | Promise<LogContext>,
  reads: readonly RecordedQuery[],
  { listSelected, withOthers, alertedAt }: Selection,
): Promise<RecordedQuery[]> {
  const { cluster, settings, at } = context;
  const goBack = (seconds: number) => (alertedAt === undefined ? 0 : secondsBetween(alertedAt, at) + seconds);
  const sinceAlert = goBack(windowSeconds.beforeAlert);
  const short = reads.flatMap(({ query, result }) => {
    if (query.verb !== 'logs' || result.is !== 'text' || result.stored) return [];
    const { ages = [], earlier, unread } = result;
    // A container that has ended, or hangs, logged what matters before its last line.
    const sinceSeconds = Math.ceil(Math.max(sinceAlert, (ages.at(-1) ?? 0) + windowSeconds.beforeLastLine));
    const isShort = earlier
      ? unread !== undefined || earlier.sinceSeconds < goBack(minBaselineSeconds)
      : isCut(result, settings) && (cluster.hasLocalLogs || (ages[0] ?? 0) < sinceSeconds);
    return isShort ? { query, result, sinceSeconds } : [];
  });
  if (short.length === 0) return [...reads];

  const resolve = cluster.hasLocalLogs ? undefined : createLogQueryResolver(reads);
  const toKey = (log: LogQuery) => formatQuery(resolve?.({ verb: 'logs', ...log }).query ?? { verb: 'logs', ...log });
  // Of two queries with the same result, the one for the previous run still has it after the container restarts.
  const previousLast = short.toSorted((a, b) => Number(a.query.previous) - Number(b.query.previous));
  const byKey = new Map(previousLast.map((log) => [toKey(log.query), log]));
  const logs =
    withOthers && byKey.size <= maxLogs.all
      ? [...byKey.values()]
      : [...new Set(listSelected().flatMap((log) => byKey.get(toKey(log)) ?? []))].slice(0, maxLogs.selected);
  const share = Math.min(maxLength.perLog, Math.floor(maxLength.total / logs.length));
  const results = new Map(
    await pMap(
      logs,
      async ({ query, result, sinceSeconds }) => {
        const reading = await getContext(query.namespace);
        const found = await readLogPeriod(reading, query, result, { sinceSeconds, maxLength: share });
        return [toKey(query), found === result ? undefined : found] as const;
      },
      { concurrency },
    ),
  );
  return reads.map((read) => {
    const result = read.query.verb === 'logs' && results.get(toKey(read.query));
    return result ? { ...read, result } : read;
  });
}
