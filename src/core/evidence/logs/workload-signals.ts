import type { Pod } from '../../../contracts/kubernetes/core.ts';
import { citeObject, citeQuery, type Provenance } from '../../../views/diagnosis/provenance.ts';
import { listWorkloadSummaries } from '../cluster/network/services.ts';
import {
  ageSeconds,
  buildLogQueries,
  getRecentTermination,
  isReady,
  listContainers,
  type PodContainer,
  startTerminationReason,
} from '../cluster/pods/pod-state.ts';
import { getWorkloadView, type WorkloadView } from '../cluster/workloads/workload-view.ts';
import { inferHost } from '../graph/attribution.ts';
import { memoizeByObject, memoizeByState } from '../state/list-cache.ts';
import type { ClusterState, UnknownResult } from '../types.ts';
import { collectedNamespaces } from '../types.ts';
import { type ContainerLog, type LogLine, readContainerLogs } from './container-log.ts';
import { extractLogSignals, findLogSignals } from './extract.ts';
import { isTelemetryError } from './pattern.ts';
import { isDependencySignal } from './resolved.ts';
import { isFinal, isFinalError, type LogSignal, type LogSignalKind } from './signal.ts';
import { toLogTemplate } from './template.ts';
import { listLogPatterns, maxPauseSeconds, minFailedShare, type WorkloadPattern } from './workload-patterns.ts';

const podsWithLogsCache = new WeakMap<WorkloadView, readonly Pod[]>();
/** Lists the pods of a workload whose logs were requested. Cached per view, which belongs to one cluster state. */
export function listPodsWithLogs(cluster: ClusterState, view: WorkloadView): readonly Pod[] {
  const pods = podsWithLogsCache.get(view) ?? view.pods.filter((pod) => cluster.hasLogQuery(pod.metadata));
  podsWithLogsCache.set(view, pods);
  return pods;
}

/** A log signal together with the pod and container that produced it. */
export interface PodLogSignal extends LogSignal {
  /** The source of the signal, formatted for use in evidence. */
  from: Provenance;
  pod: string;
  container: string;
  /** Set if the log has no address, and `host` is the Service that the line names or whose protocol it uses. */
  inferredFrom?: 'name' | 'protocol';
  /** Set if it is an error that a ready pod keeps logging. Such pods log many others without any harm. */
  isOngoing?: boolean;
  /** Set if a ready pod logs it now and then, amid other work. */
  isSporadic?: boolean;
}

const selectKinds = <S extends LogSignal>(signals: readonly S[], kinds: readonly LogSignalKind[] | undefined): S[] =>
  signals.filter(({ kind }) => kinds === undefined || kinds.includes(kind));

/**
 * Lists the signals with which the unhealthy pods of a workload fail, most severe first within each log. A pod that exits
 * logs its reason only once, so a single one counts.
 */
export const listFailureSignals = (cluster: ClusterState, view: WorkloadView, kinds?: readonly LogSignalKind[]) =>
  selectKinds(readUnhealthyPods(cluster, view).signals, kinds);

/** Returns why a log of the unhealthy pods of a workload could not be read. */
export const findUnreadLog = (cluster: ClusterState, view: WorkloadView): UnknownResult | undefined =>
  readUnhealthyPods(cluster, view).unknown;

/** Lists the signals that the ready pods of a workload have logged recently, even once. They only confirm other evidence. */
export const listReadyPodSignals = (cluster: ClusterState, view: WorkloadView, kinds?: readonly LogSignalKind[]) =>
  selectKinds(assessReadyPods(cluster, view), kinds);

/** Lists the errors that the ready pods of a workload keep logging. */
export const listOngoingSignals = (cluster: ClusterState, view: WorkloadView, kinds?: readonly LogSignalKind[]) =>
  listReadyPodSignals(cluster, view, kinds).filter(({ isOngoing }) => isOngoing);

/** Lists the signals of the unhealthy pods of a workload, and then the recent ones of its ready pods. */
export const listRecentSignals = (cluster: ClusterState, view: WorkloadView, kinds: readonly LogSignalKind[]) => [
  ...listFailureSignals(cluster, view, kinds),
  ...listReadyPodSignals(cluster, view, kinds),
];

/** Finds the failed requests that a workload's ready pods keep logging, whether or not they are known to be new. */
export const findFailedRequests = (cluster: ClusterState, view: WorkloadView): PodLogSignal | undefined =>
  listOngoingSignals(cluster, view, ['requests-failed'])[0];

/** An application that only warns about its monitoring can do without it, so that is not why it fails. */
const isOptional = ({ belowErrorLevel, line }: LogSignal): boolean =>
  belowErrorLevel === true && isTelemetryError(line);

const readUnhealthyPods = memoizeByState((cluster, view: WorkloadView) => {
  const pods = [...new Set(view.problems.map(({ pod }) => pod))];
  const signals: PodLogSignal[] = [];
  const containersWithOutput = new Set<string>();
  let unknown: UnknownResult | undefined;
  for (const query of pods.filter((pod) => cluster.hasLogQuery(pod.metadata)).flatMap((pod) => buildLogQueries(pod))) {
    const log = cluster.logs(query);
    if (log.is === 'unknown' && log.cause !== 'not_requested') unknown ??= log;
    if (log.is !== 'found') continue;
    if (log.text.trim() !== '') containersWithOutput.add(`${query.pod}/${query.container}`);
    const origin = { from: citeQuery({ verb: 'logs', ...query }), pod: query.pod, container: query.container };
    for (const signal of extractLogSignals(log.text, cluster.at, log.ages))
      if (!isOptional(signal)) signals.push({ ...signal, ...inferHost(cluster, view, signal, log.text), ...origin });
  }
  for (const container of pods.flatMap(listContainers))
    if (!containersWithOutput.has(`${container.pod.metadata.name}/${container.spec.name}`))
      signals.push(...readTerminationSignals(cluster, container));
  return { signals, unknown };
});

/**
 * Extracts signals from the termination message of a container that has no log. If the container never started, the
 * message comes from the runtime and only file and process limits are reported. Start errors are analyzed separately.
 */
function readTerminationSignals(cluster: ClusterState, { pod, spec, status }: PodContainer): PodLogSignal[] {
  const termination = getRecentTermination(status, cluster.at);
  if (termination === undefined || termination.message === '') return [];
  const origin = { from: citeObject(pod), pod: pod.metadata.name, container: spec.name };
  return extractLogSignals(termination.message, cluster.at)
    .filter(({ kind }) => !startTerminationReason.test(termination.reason) || kind === 'too-many-files')
    .map((signal) => ({ ...signal, ...origin }));
}

const recentSeconds = 3600;
const findSignalsOnce = memoizeByObject(findLogSignals);

/** During a rollout, pods of the previous revision still serve traffic. */
const readReadyPods = memoizeByState((cluster, view: WorkloadView) => {
  const isServing = (pod: Pod) =>
    view.olderPods.includes(pod) ? isReady(pod) : !view.problems.some((problem) => problem.pod === pod);
  return readContainerLogs(cluster, view)
    .filter(({ container }) => isServing(container.pod))
    .flatMap((log) => {
      const { from, container, lines, text } = log;
      const origin = { from, pod: container.pod.metadata.name, container: container.spec.name };
      return findSignalsOnce(lines)
        .filter(({ lastSeen }) => (ageSeconds(lastSeen, cluster.at) ?? 0) <= recentSeconds)
        .map((signal) => ({ log, signal: { ...signal, ...inferHost(cluster, view, signal, text), ...origin } }));
    });
});

/** A signal goes on if the pattern of its last line does, so that the rules and the graph agree on that. */
const assessReadyPods = memoizeByState((cluster, view: WorkloadView): PodLogSignal[] =>
  readReadyPods(cluster, view).map(({ log, signal }) => {
    const last = log.lines.at(-1 - signal.fromEnd);
    const pattern = last && findPattern(cluster, view, log, last, signal);
    // The line of a rejected request can quote whatever the client sent.
    const isFromClient = (last?.status ?? 500) < 500 && !isDependencySignal(signal.kind);
    const isFailure = !signal.belowErrorLevel && !isFromClient && !isRare(log, signal);
    const isOngoing = isFailure && keepsOccurring(cluster, view, signal, pattern);
    return { ...signal, isOngoing, isSporadic: pattern?.isSporadic === true };
  }),
);

/** Finds the pattern of a signal. One message, such as "Reconciler error", can report many errors, so the signal must be its main one. */
function findPattern(cluster: ClusterState, view: WorkloadView, log: ContainerLog, last: LogLine, { kind }: LogSignal) {
  const template = toLogTemplate(last);
  const alike = readReadyPods(cluster, view).filter((other) => other.log === log && other.signal.kind === kind);
  const count = alike.reduce((sum, other) => sum + other.signal.count, 0);
  if (2 * count < (log.templates.get(template)?.length ?? 0)) return undefined;
  return listLogPatterns(cluster, view).find(({ logs, templates }) => logs.includes(log) && templates.has(template));
}

function keepsOccurring(
  cluster: ClusterState,
  view: WorkloadView,
  signal: PodLogSignal,
  pattern: WorkloadPattern | undefined,
): boolean {
  const { isRepeated = false, isOngoing = false, isSporadic = false } = pattern ?? {};
  if (isRepeated && isOngoing) return true;
  // A quiet application logs nothing after an error, so the pause since then does not show that the error has ended.
  if (!isFinalError(signal) || isStaleSignal(cluster, signal)) return false;
  if (signal.lastSeen && (isRepeated || permanentKinds.has(signal.kind))) return true;
  return !isSporadic && isFinalInOtherPods(cluster, view, signal);
}

/** Errors that do not end by themselves, so one at the end of a log still applies. */
const permanentKinds: ReadonlySet<LogSignalKind> = new Set([
  'variable-missing',
  'certificate-refused',
  'license-invalid',
  'database-missing',
  'migration-failed',
  'disk-full',
  'file-system-read-only',
  'permission-denied',
  'file-missing',
  'library-missing',
]);

/** A single error counts if the log of another pod, such as a replica or the server, ends with it too. */
function isFinalInOtherPods(cluster: ClusterState, { namespace }: WorkloadView, signal: PodLogSignal): boolean {
  const alike = indexFinalSignals(cluster).get(toGroupKey(namespace, signal)) ?? [];
  const isOtherPod = (other: (typeof alike)[number]) => other.namespace !== namespace || other.pod !== signal.pod;
  return alike.some(isOtherPod) && alike.some(({ lastSeen }) => lastSeen !== undefined);
}

const indexFinalSignals = memoizeByObject((cluster: ClusterState) => {
  const signals = listWorkloadSummaries(cluster, collectedNamespaces).flatMap(({ object }) => {
    const result = getWorkloadView(cluster, object);
    if (result.is !== 'found') return [];
    const { view } = result;
    return [...listFailureSignals(cluster, view), ...readReadyPods(cluster, view).map(({ signal }) => signal)]
      .filter((signal) => isFinal(signal) && !isStaleSignal(cluster, signal))
      .map((signal) => ({ ...signal, namespace: view.namespace }));
  });
  return Map.groupBy(signals, (signal) => toGroupKey(signal.namespace, signal));
});

/**
 * Groups local errors by their namespace, path and name, and connection errors by their host. The states of a data store
 * are grouped only by their kind, because its clients can be in other namespaces.
 */
function toGroupKey(namespace: string | undefined, { kind, host, path = '', name = '', pod }: PodLogSignal): string {
  if (!isDependencySignal(kind)) return `${kind} ${namespace} ${path} ${name}`;
  // If the host is unknown, only the replicas of one workload are grouped.
  return hostSpecificKinds.has(kind) ? `${kind} ${host ?? pod.replace(/-[a-z0-9]{1,10}$/, '')}` : kind;
}
const hostSpecificKinds: ReadonlySet<LogSignalKind> = new Set([
  'connection-refused',
  'connection-lost',
  'timed-out',
  'name-not-found',
  'lookup-failed',
  'upstream-error',
  'rate-limited',
]);

/** Whether an error concerns only a small share of the requests to its path or upstream. */
function isRare({ lines }: ContainerLog, { kind, count, path, host, port }: LogSignal): boolean {
  const requests = lines.filter(({ request, line }) => {
    if (request === undefined) return false;
    if (kind === 'requests-failed') return request.upstream === undefined && request.path === path;
    // A proxy logs the upstream address of every request.
    return host !== undefined && (request.upstream?.host === host || line.includes(`${host}:${port}`));
  });
  return count < minFailedShare * requests.length;
}

/** Whether a signal was last logged so long ago that it may have been resolved. A signal without a timestamp is never stale. */
export const isStaleSignal = (cluster: ClusterState, { lastSeen }: LogSignal): boolean =>
  (ageSeconds(lastSeen, cluster.at) ?? 0) > maxPauseSeconds;
