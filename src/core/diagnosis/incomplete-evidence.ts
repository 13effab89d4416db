// Evidence that is missing, cut or late, and what that means for a finding.

import { type Instant, secondsBetween, toInstant } from '../../contracts/common/time.ts';
import type { AnalysisResult } from '../../contracts/diagnosis/diagnosis.ts';
import type { FailedRead } from '../../contracts/diagnosis/evidence.ts';
import { isFailedRead } from '../../contracts/diagnosis/evidence.ts';
import type { Pod } from '../../contracts/kubernetes/core.ts';
import { formatAwsRef } from '../../views/aws/resources.ts';
import { formatUtcMinute } from '../../views/common/time.ts';
import { toEvidenceGap } from '../../views/diagnosis/provenance.ts';
import { type AwsView, findAwsView } from '../evidence/aws/view.ts';
import { buildLogQueries } from '../evidence/cluster/pods/pod-state.ts';
import type { WorkloadView } from '../evidence/cluster/workloads/workload-view.ts';
import { type ContainerLog, readContainerLogs } from '../evidence/logs/container-log.ts';
import type { Onset } from '../evidence/logs/rates.ts';
import { getWorkloadMetrics } from '../evidence/metrics/lookup.ts';
import { toGap } from '../evidence/state/cluster-state.ts';
import type { ClusterState } from '../evidence/types.ts';
import { suspectChange } from './causes/changes/suspect-change.ts';
import { reachesGrade } from './causes/confidence.ts';
import type { Graph } from './graph/graph.ts';
import { dateAlerts, isSinceOnset } from './graph/onset.ts';
import { isWorkload } from './graph/workload.ts';
import type { Alerting } from './symptoms.ts';

const maxGaps = 2;
/** A source can lag by a few scrapes. */
const staleSeconds = 600;
/** A shorter part of a log is unlikely to hold the start of a failure whose time is not known exactly. */
const briefSeconds = 60;

/** Lists what was not read of the object of a finding, and could show another cause. A confirmed cause needs no more. */
export function listFindingGaps(graph: Graph, analysis: AnalysisResult, alerting: Alerting | undefined): FailedRead[] {
  if (analysis.analyzer !== suspectChange.id && reachesGrade(analysis, 'confirmed')) return [];
  const { container: _, ...resource } = analysis.object;
  const inAws = findAwsView(graph.record, resource);
  if (inAws) return listAwsGaps(inAws).slice(0, maxGaps);
  const component = graph.get(resource);
  if (!isWorkload(component)) return [];
  const onset = alerting && dateAlerts(alerting.firing, graph.record.at);
  return listWorkloadGaps(graph.cluster, component.view, onset).slice(0, maxGaps);
}

function listAwsGaps({ ref, evidence, metrics, logSources, isLogPartial, at }: AwsView): FailedRead[] {
  const name = formatAwsRef(ref);
  const times = Object.values(metrics).flatMap((points) => points.at(-1)?.at ?? []);
  // A resource that writes no log has none that could be missing.
  const sources = ['metrics', 'events', ...(logSources.length > 0 ? ['logs'] : [])].map((type) => `${type} of ${name}`);
  return [
    ...evidence.gaps.filter(({ source }) => sources.includes(source)),
    ...(isLogPartial ? [{ source: `logs of ${name}`, reason: 'only some of the matching lines were read' }] : []),
    ...listLateMetrics(name, times, at),
  ];
}

function listWorkloadGaps(cluster: ClusterState, view: WorkloadView, onset: Onset | undefined): FailedRead[] {
  const cut = onset && readContainerLogs(cluster, view).find((log) => isCutAtFailure(log, onset));
  const reads = [cluster.list('Event', view.namespace), cluster.signals('metrics', view.namespace)];
  const times = getWorkloadMetrics(cluster, view)
    .flatMap(({ samples }) => samples.slice(-1))
    .map(([seconds]) => toInstant(1000 * seconds));
  return [
    ...listUnreadLogs(cluster, view.pods),
    ...(cut?.unread ? [toEvidenceGap(cut.from, cut.unread)] : []),
    ...reads.flatMap((read) => (read.is === 'unknown' && isFailedRead(read) ? toGap(read) : [])),
    ...listLateMetrics(`${view.kind} ${view.name}`, times, cluster.at),
  ];
}

/** @param times - The time of the last value of each series. */
function listLateMetrics(name: string, times: readonly Instant[], now: Instant): FailedRead[] {
  const latest = times.toSorted().at(-1);
  if (latest === undefined || secondsBetween(latest, now) <= staleSeconds) return [];
  return [{ source: `metrics of ${name}`, reason: `there is no data after ${formatUtcMinute(latest)}` }];
}

/** Gives one example if no log of some pods could be read. Usually the reads fail for the same reason. */
export function listUnreadLogs(cluster: ClusterState, pods: readonly Pod[]): FailedRead[] {
  const logs = pods
    .filter((pod) => cluster.hasLogQuery(pod.metadata))
    .flatMap((pod) => buildLogQueries(pod, true))
    .map((query) => cluster.logs(query));
  if (logs.some(({ is }) => is === 'found')) return [];
  return logs.flatMap((log) => (log.is === 'unknown' && isFailedRead(log) ? toGap(log) : [])).slice(0, 1);
}

/** Whether the unread part of a log could show how a failure began or went on. */
export function isCutAtFailure({ unread, unreadPeriod }: ContainerLog, onset: Onset): boolean {
  if (unreadPeriod === undefined) return unread !== undefined;
  const { from = onset.earliest, to } = unreadPeriod;
  return isSinceOnset(to, onset) || (to > onset.earliest && secondsBetween(from, to) > briefSeconds);
}
