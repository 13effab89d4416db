import type { Pod } from '../../../contracts/kubernetes/core.ts';
import { shortenAround } from '../../../text/excerpt.ts';
import { citeQuery, type Provenance } from '../../../views/diagnosis/provenance.ts';
import { ageSeconds, buildLogQueries, listContainers } from '../cluster/pods/pod-state.ts';
import type { WorkloadView } from '../cluster/workloads/workload-view.ts';
import type { Evidence } from '../finding.ts';
import type { ClusterState, LogQuery } from '../types.ts';
import { type LogEntry, parseLogEntries } from './entries.ts';

/** A log line that matched a search, with its source and the named capture groups. */
export interface MatchedLogLine {
  query: LogQuery;
  from: Provenance;
  line: string;
  groups: Readonly<Record<string, string | undefined>>;
}

/**
 * Searches the logs of a workload's unhealthy pods, for example for an API server error.
 *
 * @see findLogLine
 */
export const findLineInUnhealthyPods = (
  cluster: ClusterState,
  view: WorkloadView,
  keyword: string,
  pattern: RegExp,
): MatchedLogLine | undefined =>
  findLogLine(
    cluster,
    view.problems.flatMap(({ pod }) => buildLogQueries(pod)),
    keyword,
    pattern,
  );

/**
 * Returns the last matching line of the first log that has one. Escaped quotes are unescaped before matching.
 *
 * @param keyword - A substring of every matching line, used as a fast prefilter.
 * @param pattern - Must have at least one named group.
 */
export function findLogLine(
  cluster: ClusterState,
  queries: readonly LogQuery[],
  keyword: string,
  pattern: RegExp,
): MatchedLogLine | undefined {
  for (const query of queries) {
    const log = cluster.logs(query);
    if (log.is !== 'found' || !log.text.includes(keyword)) continue;
    for (const raw of log.text.split('\n').toReversed()) {
      if (!raw.includes(keyword)) continue;
      const line = raw.slice(0, 8000).replaceAll('\\"', '"').trim();
      const groups = pattern.exec(line)?.groups;
      if (groups !== undefined)
        return { query, from: citeQuery({ verb: 'logs', ...query }), line: line.slice(0, 500), groups };
    }
  }
  return undefined;
}

/** Numbers and IDs, which differ between occurrences of the same message. */
const variableTokens = /0x[0-9a-f]{1,16}|[0-9a-f]{8,64}|\d{1,20}/gi;
/** Replaces numbers and IDs so that occurrences of the same message compare equal. */
export const normalizeLogLine = (line: string): string => line.replace(variableTokens, '0').slice(0, 200);

const recentSeconds = 1800;
const minUndatedOccurrences = 10;

/**
 * Searches the last 30 minutes of a pod's logs. Undated entries count only if the container is that new or they are frequent.
 *
 * @returns The number of matches and the last matching line, or undefined if there are none.
 */
export function findRecentLogLines(
  cluster: ClusterState,
  pod: Pod,
  predicate: (entry: LogEntry) => boolean,
): { count: number; line: Evidence } | undefined {
  if (!cluster.hasLogQuery(pod.metadata)) return undefined;
  const matches = buildLogQueries(pod, true).flatMap((query) => {
    const log = cluster.logs(query);
    if (log.is !== 'found') return [];
    const entries = parseLogEntries(log.text, cluster.at, log.ages).filter(predicate);
    const { status } = listContainers(pod).find(({ spec }) => spec.name === query.container) ?? {};
    const startedAt = entries.length < minUndatedOccurrences ? status?.state?.running?.startedAt : undefined;
    return entries
      .filter(({ at }) => (ageSeconds(at ?? startedAt, cluster.at) ?? 0) <= recentSeconds)
      .map(({ line }) => ({ from: citeQuery({ verb: 'logs', ...query }), message: shortenAround(line.trim(), 300) }));
  });
  const line = matches.at(-1);
  return line === undefined ? undefined : { count: matches.length, line };
}
