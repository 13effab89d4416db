// Why a diagnosis without a finding is still not "healthy". Nothing is planned for these doubts.

import type { EvidenceGap } from '../../contracts/diagnosis/diagnosis.ts';
import { isFailedRead } from '../../contracts/diagnosis/evidence.ts';
import type { KubeObject } from '../../contracts/kubernetes/core.ts';
import type { Target } from '../../contracts/remediation/plan.ts';
import { addPeriod } from '../../text/text.ts';
import { buildUnexplainedGap } from '../../views/diagnosis/gaps.ts';
import { citeQuery, toCitedLine, toEvidenceGap } from '../../views/diagnosis/provenance.ts';
import { getServicesByName } from '../evidence/cluster/network/resolve.ts';
import { selectsWorkload } from '../evidence/cluster/network/services.ts';
import { isReady } from '../evidence/cluster/pods/pod-state.ts';
import { isWorkloadKind } from '../evidence/cluster/workloads/kinds.ts';
import { getWorkloadView, type WorkloadView } from '../evidence/cluster/workloads/workload-view.ts';
import { listDatabaseGaps } from '../evidence/databases/servers.ts';
import type { Evidence } from '../evidence/finding.ts';
import { toTarget } from '../evidence/finding.ts';
import { toTargetKey } from '../evidence/format.ts';
import { findDependencyPath } from '../evidence/graph/dependency-path.ts';
import { listUsualTemplates, readContainerLogs } from '../evidence/logs/container-log.ts';
import { summarizeEntry } from '../evidence/logs/entries.ts';
import { isClientDisconnect } from '../evidence/logs/matcher.ts';
import { isTelemetryError } from '../evidence/logs/pattern.ts';
import type { Onset } from '../evidence/logs/rates.ts';
import { findRecentLogLines } from '../evidence/logs/search.ts';
import { isThrown } from '../evidence/logs/severity.ts';
import { listNewPatterns, listRepeatedErrors } from '../evidence/logs/workload-patterns.ts';
import { getDegradation } from '../evidence/metrics/degradation.ts';
import { getWorkloadMetrics } from '../evidence/metrics/lookup.ts';
import type { Metric } from '../evidence/metrics/metric.ts';
import type { ClusterState } from '../evidence/types.ts';
import { minGrades, reachesGrade } from './causes/confidence.ts';
import { findFailedRequests, minFailedRequests } from './causes/dependency/failed-paths.ts';
import type { Graph } from './graph/graph.ts';
import { dateAlerts } from './graph/onset.ts';
import { type Hypothesis, isIndirect } from './hypothesis.ts';
import { isCutAtFailure, listUnreadLogs } from './incomplete-evidence.ts';
import type { Selection } from './rank/rank.ts';
import { type Alerting, isAlerting } from './symptoms.ts';

/** Lists the errors that nothing explains, and the failed reads that could hide a failure of ready pods or its cause. */
export function listDoubts(graph: Graph, { unrelated }: Selection, alerting: Alerting | undefined): EvidenceGap[] {
  const { cluster } = graph;
  const path = findDependencyPath(cluster, alerting?.objects ?? []);
  // Errors anywhere in the scope may be behind an alert. If there is another problem, only those on its path count.
  const isSuspect = (object: Target) =>
    alerting && unrelated.length > 0
      ? isAlerting(object, alerting.subjects) || path.has(toTargetKey(object))
      : graph.isInScope(object);
  const suspects = graph.workloads.filter((workload) => isSuspect(toTarget(workload)));
  const onset = alerting?.firing.length ? dateAlerts(alerting.firing, cluster.at) : undefined;
  const unread = [
    ...listLogGaps(cluster, suspects),
    ...listCutLogs(cluster, suspects, onset),
    ...(onset ? listHistoryGaps(graph) : []),
  ];
  return [
    ...listNewErrorGaps(cluster, suspects),
    ...unread.filter(({ source }) => !graph.evidenceGaps.some((gap) => gap.source === source)),
  ];
}

const maxMissingSignals = 3;

/** Says which metrics of the alerting workloads and which of their databases were not read, unless the alerts are explained without them. */
export function listMissingSignals(
  { cluster, workloads }: Graph,
  { findings }: Selection,
  alerting: Alerting,
): string[] {
  if (alerting.firing.length === 0 || findings.some((item) => !isIndirect(item) && !isUncertain(item))) return [];
  const missing = workloads
    .filter((workload) => isAlerting(toTarget(workload), alerting.subjects))
    .flatMap((workload) => {
      const result = getWorkloadView(cluster, workload);
      return (result.is === 'found' && describeMissingMetrics(cluster, result.view)) || [];
    });
  const path = [...findDependencyPath(cluster, alerting.objects).values()].flatMap(({ object }) =>
    object && isWorkloadKind(object.kind) ? object : [],
  );
  const databases = listDatabaseGaps(cluster, path).map(({ source, reason }) => addPeriod(`For ${source}, ${reason}`));
  return [...new Set([...missing, ...databases])].slice(0, maxMissingSignals);
}

const isUncertain = ({ analysis, category = 'cause' }: Hypothesis): boolean =>
  category !== 'cause' || !reachesGrade(analysis, minGrades.hidesMissingSignals);

function describeMissingMetrics(cluster: ClusterState, view: WorkloadView): string | undefined {
  const source = cluster.signals('metrics', view.namespace);
  const effect = 'so traffic, errors, latency and saturation were not checked.';
  // A failed read is an evidence gap.
  if (source.is === 'unknown' && isFailedRead(source)) return undefined;
  if (source.is !== 'found') return `No metrics source is connected, ${effect} Add an evidence source to the cluster.`;
  const name = `${view.kind} ${view.name}`;
  const isRecent = ({ current }: Metric) => current !== undefined;
  if (!getWorkloadMetrics(cluster, view).some(isRecent)) return `No source has recent metrics of ${name}, ${effect}`;
  const { hasRequestMetrics, hasCpuMetrics } = getDegradation(cluster, view);
  if (!hasRequestMetrics) return `No source has request metrics of ${name}, so errors and latency were not checked.`;
  return hasCpuMetrics ? undefined : `No source has the CPU usage of ${name}, so saturation was not checked.`;
}

/** Gives one example of a workload whose logs all failed to be read. */
function listLogGaps(cluster: ClusterState, workloads: readonly KubeObject[]): EvidenceGap[] {
  for (const workload of workloads) {
    const result = isWorkloadKind(workload.kind) ? getWorkloadView(cluster, workload) : undefined;
    const gaps = result?.is === 'found' ? listUnreadLogs(cluster, result.view.pods.filter(isReady)) : [];
    if (gaps.length > 0) return gaps;
  }
  return [];
}

const maxCutLogs = 3;

/** A few huge lines can use up a read. Fewer entries than this do not show that a workload is healthy. */
const minEntries = 50;

/** The part of a busy log that was not read may have the reason for an alert. Without one, the end of the log is enough. */
const listCutLogs = (
  cluster: ClusterState,
  workloads: readonly KubeObject[],
  onset: Onset | undefined,
): EvidenceGap[] =>
  workloads
    .map((workload) => getWorkloadView(cluster, workload))
    .flatMap((result) => (result.is === 'found' ? readContainerLogs(cluster, result.view) : []))
    .filter((log) => (onset ? isCutAtFailure(log, onset) : log.lines.length < minEntries))
    .flatMap(({ from, unread }) => (unread ? toEvidenceGap(from, unread) : []))
    .slice(0, maxCutLogs);

/** A change can explain an alert that nothing else shows. A history that is only short, or not kept, is no gap. */
function listHistoryGaps({ cluster, namespace }: Graph): EvidenceGap[] {
  const changes = cluster.signals('changes', namespace);
  if (changes.is === 'absent' || changes.cause === undefined) return [];
  const failure = {
    cause: changes.cause,
    reason: changes.is === 'found' ? (changes.incomplete ?? '') : changes.reason,
  };
  return isFailedRead(failure)
    ? [toEvidenceGap(citeQuery({ verb: 'signals', of: 'changes', namespace }), failure)]
    : [];
}

const maxLogLines = 2;
const maxNewErrorGaps = 10;

/**
 * Reports workloads that keep logging new errors or failed requests, for when no finding explains anything. They are
 * evidence gaps, so that the result is not "healthy" and nothing is planned.
 */
const listNewErrorGaps = (cluster: ClusterState, workloads: readonly KubeObject[]): EvidenceGap[] =>
  workloads
    .flatMap((workload) => {
      const result = isWorkloadKind(workload.kind) ? getWorkloadView(cluster, workload) : undefined;
      if (result?.is !== 'found' || !result.view.pods.some(isReady)) return [];
      const toDoubt = (what: string) => buildUnexplainedGap(toTarget(workload), `its ready pods log ${what}`);
      if (listNewPatterns(cluster, result.view).length > 0) return toDoubt('errors that are new or surging');
      if (throwsWithoutWork(cluster, result.view)) return toDoubt('one exception after another, and no other work');
      // A 404 response is not an observation of the diagnosis, so the gap quotes it.
      const observations = describeFailedRequests(cluster, result.view).map(toCitedLine);
      return observations.length > 0 ? { ...toDoubt('requests that keep failing'), observations } : [];
    })
    .slice(0, maxNewErrorGaps);

const minExceptions = 10;

/** The errors of a pod that has failed from its start are not new, because no earlier part of its log is without them. */
const throwsWithoutWork = (cluster: ClusterState, view: WorkloadView): boolean =>
  listRepeatedErrors(cluster, view).some(
    ({ severity, entry, count, logs }) =>
      severity === 'error' &&
      isThrown(entry) &&
      count >= minExceptions &&
      !isClientDisconnect(entry) &&
      !isTelemetryError(summarizeEntry(entry)) &&
      logs.every((log) => listUsualTemplates(log).length === 0),
  );

/**
 * Crawlers and browsers cause 404 responses all the time, so only the paths that are named after a Service count. For
 * its own paths, a 404 means that an item does not exist.
 */
function describeFailedRequests(cluster: ClusterState, view: WorkloadView): Evidence[] {
  const isFailure = (status: number) => status === 404 || status >= 500;
  const pods = view.pods.filter((pod) => {
    const failed = findRecentLogLines(cluster, pod, ({ request }) => isFailure(request?.status ?? 0));
    return failed !== undefined && failed.count >= minFailedRequests;
  });
  if (pods.length === 0) return [];
  return [...(getServicesByName(cluster, view.namespace) ?? [])]
    .filter(([, service]) => !selectsWorkload(service, view))
    .flatMap(([name]) => findFailedRequests(cluster, pods, name, isFailure))
    .slice(0, maxLogLines);
}
