// The reads that are worth their cost only if ready pods fail for a reason that the first reads do not settle.

import type { ClusterStateRecord } from '../../../contracts/diagnosis/cluster-state.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { buildLogQueries } from '../../evidence/cluster/pods/pod-state.ts';
import { isWorkloadKind } from '../../evidence/cluster/workloads/kinds.ts';
import { getWorkloadView } from '../../evidence/cluster/workloads/workload-view.ts';
import { findDependencyPath } from '../../evidence/graph/dependency-path.ts';
import type { ClusterState } from '../../evidence/types.ts';
import type { Cluster } from '../../platform/ports/cluster.ts';
import { isRunning } from '../graph/cluster.ts';
import { buildGraph } from '../graph/graph.ts';
import { locateAlerts, type ObservedAlert, resolveScope, type Symptoms } from '../symptoms.ts';
import { addAddressChecks } from './check-addresses.ts';
import { addDatabaseReads } from './databases.ts';
import { addLogHistory } from './log-history.ts';
import { openQuerySession, type QueryContext } from './run-queries.ts';

/** The workloads that the requests behind some alerts pass through. */
export interface RequestPath {
  cluster: ClusterState;
  /** Nearest to the alerts first. */
  workloads: readonly KubeObject[];
  firing: readonly ObservedAlert[];
}

/** What the reads need. */
export interface PathContext extends Pick<QueryContext, 'settings'> {
  cluster: QueryContext['cluster'] & Pick<Cluster, 'evidenceSources' | 'addressProber'>;
  /** Set if a request waits for the result. */
  isAwaited?: boolean;
}

const maxWorkloads = 12;

/** Returns the path behind firing alerts. Undefined if pods on it cannot run, which needs no further explanation. */
export function findRequestPath(record: ClusterStateRecord, symptoms: Symptoms): RequestPath | undefined {
  const graph = buildGraph(record, resolveScope(record, symptoms));
  const { cluster } = graph;
  const { firing, objects } = locateAlerts(graph, symptoms);
  const workloads = [...findDependencyPath(cluster, firing.length > 0 ? objects : []).values()]
    .flatMap(({ object }) => (object && isWorkloadKind(object.kind) ? object : []))
    .slice(0, maxWorkloads);
  const isDown = (workload: KubeObject) => {
    const result = getWorkloadView(cluster, workload);
    return result.is === 'found' && !isRunning(cluster, result.view);
  };
  return workloads.length === 0 || workloads.some(isDown) ? undefined : { cluster, workloads, firing };
}

/** Adds the evidence about a path to a record. A read that fails is recorded as a gap. Without any, it is the same record. */
export async function addPathEvidence(
  context: PathContext,
  record: ClusterStateRecord,
  path: RequestPath,
): Promise<ClusterStateRecord> {
  const [reads, { addressChecks }, { databases }] = await Promise.all([
    addPathLogs(context, record, path),
    addAddressChecks(context, record, path),
    addDatabaseReads(context, record, path),
  ]);
  const isSame = !addressChecks && !databases && reads.every((read, index) => read === record.reads[index]);
  return isSame
    ? record
    : { ...record, reads, ...(addressChecks && { addressChecks }), ...(databases && { databases }) };
}

/** Reads the logs on a path from before its first alert, one pod of each workload before a second of any. */
function addPathLogs(
  context: PathContext,
  { at, reads }: ClusterStateRecord,
  { cluster, workloads, firing }: RequestPath,
) {
  const pods = workloads.flatMap((workload) => {
    const result = getWorkloadView(cluster, workload);
    const all = result.is === 'found' ? result.view.pods : [];
    return [...all.filter(({ metadata }) => cluster.hasLogQuery(metadata)).entries()];
  });
  const listSelected = () => pods.sort(([a], [b]) => a - b).flatMap(([, pod]) => buildLogQueries(pod, true));
  const [alertedAt] = firing.flatMap(({ startedAt }) => startedAt ?? []).sort();
  const options = { cluster: context.cluster, settings: context.settings, at };
  return addLogHistory(options, openQuerySession(options).prepare, reads, { listSelected, alertedAt });
}
