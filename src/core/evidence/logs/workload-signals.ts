import { citeObject, citeQuery, type Provenance } from '../../../contracts/diagnosis/provenance.ts';
import type { Pod } from '../../../contracts/kubernetes/core.ts';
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
import { memoizeByState } from '../state/list-cache.ts';
import type { ClusterState, UnknownResult } from '../types.ts';
import { collectedNamespaces } from '../types.ts';
import { extractLogSignals } from './extract.ts';
import { isDependencySignal } from './resolved.ts';
import type { LogSignal, LogSignalKind } from './signal.ts';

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
}

/**
 * Returns the log signals of a workload's unhealthy pods, most severe first within each log.
 *
 * @param options - `kinds` filters by kind. `healthy` reads the ready pods instead. Their logs are noisy, so check
 * `persistent` or `finalLevel` on the results. `includeIncidental` keeps incidental signals.
 * @returns The signals, plus an evidence gap if there are none and a log could not be read.
 */
export function getLogSignals(
  cluster: ClusterState,
  view: WorkloadView,
  options: { kinds?: readonly LogSignalKind[]; healthy?: true; includeIncidental?: true } = {},
): { signals: PodLogSignal[]; unknown?: UnknownResult } {
  const { signals: extracted, unknown } = getAllLogSignals(cluster, view, options.healthy === true);
  const signals = options.healthy
    ? extracted.map((signal) => (isCorroborated(cluster, signal) ? { ...signal, persistent: true as const } : signal))
    : extracted;
  const matching = signals.filter(
    (signal) =>
      (!signal.incidental || options.includeIncidental) &&
      (options.kinds === undefined || options.kinds.includes(signal.kind)),
  );
  return matching.length === 0 && unknown !== undefined ? { signals: matching, unknown } : { signals: matching };
}

interface WorkloadSignals {
  signals: readonly PodLogSignal[];
  unknown: UnknownResult | undefined;
}
const getHealthySignals = memoizeByState((cluster, view: WorkloadView) => readSignals(cluster, view, true));
const getUnhealthySignals = memoizeByState((cluster, view: WorkloadView) => readSignals(cluster, view, false));
const getAllLogSignals = (cluster: ClusterState, view: WorkloadView, healthy: boolean): WorkloadSignals =>
  healthy ? getHealthySignals(cluster, view) : getUnhealthySignals(cluster, view);

function readSignals(cluster: ClusterState, view: WorkloadView, healthy: boolean): WorkloadSignals {
  const unhealthy = new Set(view.problems.map(({ pod }) => pod));
  // During a rollout, pods of the previous revision still serve traffic.
  const pods = healthy
    ? [...listPodsWithLogs(cluster, view).filter((pod) => !unhealthy.has(pod)), ...view.olderPods.filter(isReady)]
    : [...unhealthy];
  const signals: PodLogSignal[] = [];
  const containersWithOutput = new Set<string>();
  let gap: UnknownResult | undefined;
  for (const query of pods
    .filter((pod) => cluster.hasLogQuery(pod.metadata))
    .flatMap((pod) => buildLogQueries(pod, healthy || undefined))) {
    const log = cluster.logs(query);
    if (log.is === 'unknown' && log.reason !== 'not collected') gap ??= log;
    if (log.is !== 'found') continue;
    if (log.text.trim() !== '') containersWithOutput.add(`${query.pod}/${query.container}`);
    const from = citeQuery({ verb: 'logs', ...query });
    for (const signal of extractLogSignals(log.text, cluster.at, log.ages))
      signals.push({
        ...signal,
        ...inferHost(cluster, view, signal, log.text),
        from,
        pod: query.pod,
        container: query.container,
      });
  }
  if (!healthy)
    for (const container of pods.flatMap(listContainers))
      if (!containersWithOutput.has(`${container.pod.metadata.name}/${container.spec.name}`))
        signals.push(...readTerminationSignals(cluster, container));
  return { signals, unknown: gap };
}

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

/** An error last logged longer ago than this may have been resolved. */
const staleAfterSeconds = 600;
/** A single error from a single pod is treated as noise. */
const minReportingPods = 2;

/** Errors that do not resolve without intervention, so a recent occurrence still applies. */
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

interface Reporters {
  pods: Set<string>;
  /** At least one of the pods logged the error with a recent timestamp. */
  hasRecentTimestamp: boolean;
}
const getReporters = memoizeByState(indexReporters);

/**
 * Whether an error that was logged only once is likely ongoing. That is the case if it cannot resolve without
 * intervention, or if the logs of several pods (such as replicas, or clients of one database) end with it.
 */
function isCorroborated(cluster: ClusterState, signal: PodLogSignal): boolean {
  if (signal.persistent || signal.sporadic || signal.finalLevel !== 'error' || isStaleSignal(cluster, signal))
    return false;
  if (permanentKinds.has(signal.kind) && signal.lastSeen !== undefined) return true;
  const group = getReporters(cluster).get(getGroupingKey(signal));
  return group?.hasRecentTimestamp === true && group.pods.size >= minReportingPods;
}

function indexReporters(cluster: ClusterState): ReadonlyMap<string, Reporters> {
  const reporters = new Map<string, Reporters>();
  for (const { object } of listWorkloadSummaries(cluster, collectedNamespaces)) {
    const viewResult = getWorkloadView(cluster, object);
    if (viewResult.is !== 'found') continue;
    for (const signal of [true, false].flatMap(
      (healthy) => getAllLogSignals(cluster, viewResult.view, healthy).signals,
    )) {
      if (signal.finalLevel === undefined || signal.sporadic || isStaleSignal(cluster, signal)) continue;
      const key = getGroupingKey(signal);
      const group = reporters.get(key) ?? { pods: new Set(), hasRecentTimestamp: false };
      reporters.set(key, group);
      group.pods.add(signal.pod);
      group.hasRecentTimestamp ||= signal.lastSeen !== undefined;
    }
  }
  return reporters;
}

/** Whether the signal was last logged more than 10 minutes ago. A signal without a timestamp is never stale. */
export const isStaleSignal = (cluster: ClusterState, { lastSeen }: PodLogSignal): boolean =>
  (ageSeconds(lastSeen, cluster.at) ?? 0) > staleAfterSeconds;

const recentSeconds = 1800;
const minUndatedOccurrences = 10;

/** Whether a signal is from the past 30 minutes. Without timestamps, its pod must be that new or it must be frequent. */
export function isRecentSignal(cluster: ClusterState, view: WorkloadView, signal: PodLogSignal): boolean {
  if (signal.lastSeen === undefined && signal.count >= minUndatedOccurrences) return true;
  const pod = view.pods.find(({ metadata }) => metadata.name === signal.pod);
  const age = ageSeconds(signal.lastSeen ?? pod?.metadata.creationTimestamp, cluster.at);
  return age !== undefined && age <= recentSeconds;
}

/** Lists the errors that a workload's ready pods keep logging. */
export const listOngoingSignals = (
  cluster: ClusterState,
  view: WorkloadView,
  kinds: readonly LogSignalKind[],
): PodLogSignal[] =>
  getLogSignals(cluster, view, { kinds, healthy: true }).signals.filter(
    (signal) => signal.persistent && isRecentSignal(cluster, view, signal),
  );

/** Groups data store states by kind, connection errors by host, and local errors by path and name. */
const getGroupingKey = ({ kind, host, path = '', name = '', pod }: PodLogSignal): string => {
  if (!isDependencySignal(kind)) return `${kind} ${path} ${name}`;
  // If the host is unknown, group only replicas of the same workload.
  return hostSpecificKinds.has(kind) ? `${kind} ${host ?? pod.replace(/-[a-z0-9]{1,10}$/, '')}` : kind;
};
const hostSpecificKinds: ReadonlySet<LogSignalKind> = new Set([
  'connection-refused',
  'connection-lost',
  'timed-out',
  'name-not-found',
  'lookup-failed',
  'upstream-error',
  'rate-limited',
]);

/** Finds the failed requests that a workload's ready pods keep logging, whether or not they are known to be new. */
export const findFailedRequests = (cluster: ClusterState, view: WorkloadView) =>
  getLogSignals(cluster, view, { kinds: ['requests-failed'], healthy: true }).signals.find(
    ({ persistent }) => persistent,
  );
