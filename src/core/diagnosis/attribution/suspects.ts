import type { Service } from '../../../contracts/kubernetes/core.ts';
import { resolveAddress } from '../../evidence/cluster/network/resolve.ts';
import { selectsWorkload } from '../../evidence/cluster/network/services.ts';
import { listAwaitedPvcs } from '../../evidence/cluster/storage/pvcs.ts';
import type { WorkloadView } from '../../evidence/cluster/workloads/workload-view.ts';
import { toObjectKey, toTargetKey } from '../../evidence/format.ts';
import { identifyDependency } from '../../evidence/graph/dependency.ts';
import { getDependencyEdges } from '../../evidence/graph/edges.ts';
import type { LogSignalKind } from '../../evidence/logs/signal.ts';
import { getLogSignals } from '../../evidence/logs/workload-signals.ts';
import type { ClusterState } from '../../evidence/types.ts';
import type { CandidateReport } from '../analyze-candidate.ts';
import { isSymptom } from '../causes/registry.ts';

/** Log signals that indicate a failing dependency. */
const dependencyErrors: readonly LogSignalKind[] = [
  'connection-refused',
  'connection-lost',
  'timed-out',
  'name-not-found',
  'upstream-error',
  'too-many-connections',
  'read-only',
];

/**
 * Finds the unhealthy objects that may explain an unhealthy workload. Returns the first non-empty group:
 *
 * 1. Dependencies that appear in its log errors.
 * 2. The nodes of its unhealthy pods and the PVCs of its pending pods.
 * 3. Dependencies in its pod template. This is weak evidence, used only if its pods are merely unready.
 */
export function findSuspects(cluster: ClusterState, report: CandidateReport, index: UnhealthyIndex): CandidateReport[] {
  const { view, candidate } = report;
  if (view === undefined) return [];
  const { namespace } = candidate.metadata;
  const fromLogs = getLogSignals(cluster, view, { kinds: dependencyErrors }).signals.flatMap((fact) => {
    const { host, port } = fact;
    const resolution =
      host === undefined
        ? undefined
        : resolveAddress(cluster, { text: host, host, ...(port !== undefined && { port }) }, namespace);
    if (resolution !== undefined && resolution.to !== 'unresolved')
      return findServiceSuspects(resolution, report, index);
    const { service } = identifyDependency(cluster, candidate, fact);
    return service === undefined ? [] : findServiceSuspects({ to: 'service', service, port: 'unknown' }, report, index);
  });
  if (fromLogs.length > 0) return uniqueExcept(fromLogs, report);
  const infrastructure = [...getNodeKeys(view), ...listAwaitedPvcs(view).map(toTargetKey)].flatMap((key) =>
    index.findByKey(key),
  );
  if (infrastructure.length > 0) return infrastructure;
  const isOnlyUnready =
    report.analyses.every(isSymptom) && view.problems.every(({ symptom }) => symptom === 'not-ready');
  if (!isOnlyUnready || view.problems.length === 0) return [];
  return uniqueExcept(
    getDependencyEdges(cluster, candidate).flatMap(({ destination: resolution }) =>
      findServiceSuspects(resolution, report, index),
    ),
    report,
  );
}

/** Looks up unhealthy objects by key or by the Service that selects them. */
export interface UnhealthyIndex {
  findByKey(key: string): CandidateReport[];
  findBackends(service: Service): CandidateReport[];
}

/** Builds an index over the reports of unhealthy objects. */
export function indexUnhealthy(reports: readonly CandidateReport[]): UnhealthyIndex {
  const byKey = new Map(reports.map((report) => [toObjectKey(report.candidate), report]));
  const workloads = reports.filter((report) => report.view !== undefined);
  return {
    findByKey: (key) => [byKey.get(key) ?? []].flat(),
    findBackends: (service) => workloads.filter(({ view }) => view !== undefined && selectsWorkload(service, view)),
  };
}

/** Returns the Service and its backends if they are unhealthy, unless the workload is itself a backend. */
function findServiceSuspects(
  resolution: ReturnType<typeof resolveAddress>,
  report: CandidateReport,
  index: UnhealthyIndex,
): CandidateReport[] {
  if (resolution.to !== 'service') return [];
  const backends = index.findBackends(resolution.service);
  return backends.includes(report) ? [] : [...index.findByKey(toObjectKey(resolution.service)), ...backends];
}

const getNodeKeys = (view: WorkloadView): string[] =>
  view.problems.flatMap(({ pod, symptom }) =>
    pod.spec.nodeName === undefined || symptom === 'crash' || symptom === 'image'
      ? []
      : [toTargetKey({ kind: 'Node', name: pod.spec.nodeName })],
  );

const uniqueExcept = (reports: readonly CandidateReport[], excluded: CandidateReport): CandidateReport[] =>
  [...new Set(reports)].filter((report) => report !== excluded);
