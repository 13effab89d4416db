import { type Instant, secondsBetween } from '../../../contracts/common/time.ts';
import type { Provenance } from '../../../contracts/diagnosis/provenance.ts';
import { ageSeconds, findCondition, isReady } from '../cluster/pods/pod-state.ts';
import type { WorkloadView } from '../cluster/workloads/workload-view.ts';
import type { Evidence } from '../finding.ts';
import { memoizeByState } from '../state/list-cache.ts';
import type { ClusterState } from '../types.ts';
import {
  type ContainerLog,
  getLongestPause,
  type LogLine,
  listUsualTemplates,
  readContainerLogs,
} from './container-log.ts';
import { summarizeEntry } from './entries.ts';

/** A log message that is new or surging in a workload. */
export interface NovelLog {
  /** The message without its variable parts. */
  template: string;
  /** The latest occurrence, shortened. */
  sample: string;
  /** The log that has the sample, formatted for use in evidence. */
  from: Provenance;
  /** The occurrences since it began, in all logs that were read. */
  count: number;
  /** When it began. Absent if the log has no timestamps or starts later than that. */
  since?: Instant;
  /** Its first occurrence in what was read, which is after it began if the log starts later. */
  seenAt?: Instant;
  isOngoing: boolean;
  /** Logged at warning level, and not about a failed request. */
  isWarning: boolean;
  /** Set if it reports a status of 500 or more. */
  isFailedRequest: boolean;
  /** The names of the pods that log it. */
  pods: string[];
}

const maxResults = 10;
/** Healthy software logs a few errors in a row now and then. */
const minOccurrences = 5;
/** A message surges if its rate is this many times the earlier one. */
const surgeFactor = 5;
/** A lower share of failed requests is normal. */
const minFailedShare = 0.1;
/** Shorter bursts and pauses are noise, such as the errors while a dependency restarts. */
const briefSeconds = 15;
/** A message that begins this soon after its pod became ready is part of how that release starts. */
const startupSeconds = 10;
const maxPauseSeconds = 600;
/** A few undated lines in a container that is older than this may be from any time. */
const undated = { recentSeconds: 1800, minOccurrences: 10 };
const finalEntries = 3;

/**
 * Finds the log messages of a workload that suggest a failure because they are new or surging, whatever their wording.
 * The baselines are the earlier part of the same log, the other replicas and the pods of older revisions.
 *
 * A message that every replica has logged since it started counts only if it reports failed requests, has replaced the
 * usual messages, or comes from an unhealthy pod. So a release that only logs more is not reported.
 *
 * @returns At most 10 messages: ongoing ones first, then by count. Only logs that were collected are read.
 */
export const findNovelLogs = memoizeByState((cluster, view: WorkloadView): readonly NovelLog[] => {
  const logs = readContainerLogs(cluster, view);
  const isOlder = ({ container }: ContainerLog) => view.olderPods.includes(container.pod);
  const found = logs.flatMap((log) => {
    const { pod, spec } = log.container;
    const peers = logs.filter(
      ({ container }) => container.pod !== pod && container.spec.name === spec.name && isReady(container.pod),
    );
    const replicas = peers.filter((peer) => isOlder(peer) === isOlder(log));
    const baselines = { replicas, all: isOlder(log) ? replicas : peers };
    const isUnhealthy = view.problems.some((problem) => problem.pod === pod);
    return [...log.templates.keys()].flatMap(
      (template) => assessTemplate(cluster, log, template, { ...baselines, isUnhealthy }) ?? [],
    );
  });
  return [...Map.groupBy(found.sort(compareLogs), ({ template }) => template).values()]
    .flatMap(([first, ...rest]) => (first === undefined ? [] : mergeLogs(first, rest)))
    .sort(compareLogs)
    .slice(0, maxResults);
});

/** Lists one line for each error or warning that a workload keeps logging, whether or not it is known to be new. */
export const listRepeatedErrors = (cluster: ClusterState, view: WorkloadView): LogLine[] =>
  readContainerLogs(cluster, view).flatMap((log) =>
    [...log.templates.values()]
      .filter((lines) => lines.length >= minOccurrences && isOngoing(cluster, log, lines))
      .flatMap(([line]) => (line?.level === 'error' || line?.level === 'warn' ? line : [])),
  );

/** Quotes a message as evidence. */
export const toNovelEvidence = ({ from, sample, count, since }: NovelLog): Evidence => ({
  from,
  message: `logged${count > 1 ? ` ${count} times` : ''}${since ? ` since ${since}` : ''}: ${sample}`,
});

const compareLogs = (a: NovelLog, b: NovelLog): number =>
  Number(b.isOngoing) - Number(a.isOngoing) || b.count - a.count;

function mergeLogs(first: NovelLog, rest: readonly NovelLog[]): NovelLog {
  const all = [first, ...rest.filter(({ isOngoing }) => isOngoing === first.isOngoing)];
  const [since] = all.flatMap((item) => item.since ?? []).sort();
  const count = all.reduce((sum, item) => sum + item.count, 0);
  return { ...first, count, pods: [...new Set(all.flatMap(({ pods }) => pods))], ...(since && { since }) };
}

function assessTemplate(
  cluster: ClusterState,
  log: ContainerLog,
  template: string,
  baselines: Record<'replicas' | 'all', readonly ContainerLog[]> & { isUnhealthy: boolean },
): NovelLog | undefined {
  const all = log.templates.get(template) ?? [];
  const last = all.at(-1);
  if (last === undefined || template === '') return undefined;
  const { level, status = 0 } = last;
  if (status > 0 ? status < 400 && level !== 'error' : level === 'info') return undefined;
  const report = (lines: readonly LogLine[], since: Instant | undefined, isOngoing: boolean): NovelLog => ({
    template,
    sample: summarizeEntry(last),
    from: log.from,
    count: lines.length,
    ...(since && { since }),
    ...(lines[0]?.at && { seenAt: lines[0].at }),
    isOngoing,
    isFailedRequest: status >= 500,
    isWarning: level === 'warn' && status < 500,
    pods: [log.container.pod.metadata.name],
  });
  const lacking = (peers: readonly ContainerLog[]) => peers.filter((peer) => !peer.templates.has(template));
  if (
    log.hasExited
      ? last.index >= log.length - finalEntries
      : baselines.isUnhealthy && level === 'error' && isOngoing(cluster, log, all)
  )
    return lacking(baselines.all).length === baselines.all.length ? report(all, undefined, true) : undefined;

  const onset = findOnset(log, all);
  const lines = all.slice(onset ?? 0);
  const [first, , third] = lines;
  if (first === undefined || third === undefined || lines.length < minOccurrences) return undefined;
  const isError = level === 'error' || status >= 500;
  // A replica that logs little may not have had the occasion.
  const isActive = (peer: ContainerLog) => listUsualTemplates(peer).length > 0;
  const hasStopped = (usual: string) => (log.templates.get(usual)?.at(-1)?.index ?? -1) < third.index;
  const isNovel =
    (status >= 500 && lines.length >= minFailedShare * (log.length - first.index)) ||
    (onset !== undefined && (isError || level === 'warn' || listUsualTemplates(log, first.index).some(hasStopped))) ||
    (isError && lacking(baselines.replicas).some(isActive)) ||
    lacking(baselines.all).some((peer) => isActive(peer) && listUsualTemplates(peer).every(hasStopped));
  if (!isNovel) return undefined;
  return report(lines, onset === undefined ? undefined : first.at, !log.hasExited && isOngoing(cluster, log, lines));
}

/** Returns the position of each line in its log: in seconds if all are dated, and otherwise in entries. */
function locate({ startsAt }: ContainerLog, lines: readonly LogLine[]): { positions: number[]; isDated: boolean } {
  const seconds = lines.flatMap(({ at }) => (at && startsAt ? secondsBetween(startsAt, at) : []));
  const isDated = seconds.length === lines.length;
  return { positions: isDated ? seconds : lines.map(({ index }) => index), isDated };
}

/** Returns the occurrence at which a message began or surged, if the log shows the container at work before that. */
function findOnset(log: ContainerLog, lines: readonly LogLine[]): number | undefined {
  const { positions } = locate(log, lines);
  const end = positions.at(-1) ?? 0;
  let best: { onset: number; score: number } | undefined;
  for (const [onset, position] of positions.slice(0, 1 - minOccurrences).entries()) {
    const intervals = positions.length - onset - 1;
    const expected = (intervals / Math.max(1, end - position)) * position;
    if (expected < surgeFactor * (onset + 1)) continue;
    // The log-likelihood of two Poisson rates, which is highest where the rate changed.
    const score = intervals * Math.log(expected / position) + (onset && onset * Math.log(onset / position));
    if (best === undefined || score > best.score) best = { onset, score };
  }
  const line = best && lines[best.onset];
  if (line === undefined) return undefined;
  const { pod, status } = log.container;
  const readyAt = isReady(pod) ? findCondition(pod.status?.conditions, 'Ready')?.lastTransitionTime : undefined;
  const uptime = line.at === undefined ? undefined : ageSeconds(readyAt ?? status.state?.running?.startedAt, line.at);
  const wasWorking = uptime === undefined ? listUsualTemplates(log, line.index).length > 0 : uptime >= startupSeconds;
  return wasWorking ? best?.onset : undefined;
}

/** Whether a message has lasted longer than a burst, and its present pause is no longer than its earlier ones. */
function isOngoing(cluster: ClusterState, log: ContainerLog, lines: readonly LogLine[]): boolean {
  const { positions, isDated } = locate(log, lines);
  const [first = 0, last = 0] = [positions[0], positions.at(-1)];
  const pause = 2 * getLongestPause(positions);
  if (isDated) {
    const age = ageSeconds(lines.at(-1)?.at, cluster.at) ?? 0;
    // The lines that were read of a busy log may cover only seconds.
    const hasLasted = last - first >= Math.min(briefSeconds, last / 2);
    return hasLasted && age <= Math.min(maxPauseSeconds, Math.max(briefSeconds, pause));
  }
  const uptime = ageSeconds(log.container.status.state?.running?.startedAt, cluster.at) ?? 0;
  const isRecent = uptime <= undated.recentSeconds || lines.length >= undated.minOccurrences;
  return isRecent && log.length - 1 - last <= Math.max(finalEntries, pause);
}
