import type { Instant } from '../../contracts/common/time.ts';
import { type EvidenceQuery, formatQuery, type QueryResult } from '../../contracts/diagnosis/cluster-state.ts';
import { parseGapReason } from '../../contracts/diagnosis/gaps.ts';
import type { FindingRecord } from '../../contracts/incidents/incident.ts';
import { Kind, kinds } from '../../contracts/kubernetes/core.ts';
import type { Target } from '../../contracts/remediation/plan.ts';
import { findAction } from '../actions/registry.ts';
import { toGapReason } from '../diagnosis/collect/run-queries.ts';
import { createClusterState } from '../model/cluster-state/cluster-state.ts';
import type { ClusterState } from '../model/types.ts';
import type { Cluster } from '../ports.ts';

type ListQuery = Extract<EvidenceQuery, { verb: 'list' }>;

/** The kind that links each kind of workload to its pods and earlier templates. */
const revisionKinds: Partial<Record<Kind, Kind>> = {
  Deployment: 'ReplicaSet',
  Rollout: 'ReplicaSet',
  StatefulSet: 'ControllerRevision',
  DaemonSet: 'ControllerRevision',
  CronJob: 'Job',
};

/**
 * Fetches the lists that the findings' actions are built from. Stored evidence cannot be used because it is redacted.
 *
 * @throws MendgateError if a read fails in a way that a retry could fix.
 */
export async function fetchPlanningState(
  cluster: Cluster,
  findings: readonly Pick<FindingRecord, 'analysis' | 'actions'>[],
  at: Instant,
): Promise<ClusterState> {
  const queries = findings.flatMap((finding) =>
    finding.actions.flatMap(({ id, target }) => listQueries(id, target ?? finding.analysis.object)),
  );
  const unique = new Map(queries.map((query) => [formatQuery(query), query]));
  const reads = await Promise.all(
    [...unique.values()].map(async (query) => ({ query, result: await readSharedList(cluster, query) })),
  );
  return createClusterState({ schema: 'mendgate.cluster-state/1', source: 'planning', at, reads });
}

function listQueries(action: string, { kind: targetKind, namespace }: Target): ListQuery[] {
  const own = Kind.safeParse(targetKind).data;
  if (own === undefined) return [];
  const revisions = revisionKinds[own];
  // The blast radius of every plan counts Services and pods.
  const related: Kind[] = [...(revisions === undefined ? [] : [revisions]), 'Service', 'Pod'];
  return [own, ...related, ...(findAction(action)?.reads ?? [])].map((kind) => ({
    verb: 'list',
    kind,
    namespace: kinds[kind].namespaced ? namespace : undefined,
  }));
}

interface SharedRead {
  result: Promise<QueryResult>;
  /** True until the previous read of the same list has ended. */
  queued: boolean;
}

const latestReads = new WeakMap<Cluster, Map<string, SharedRead>>();

/**
 * Shares a list between concurrent plans, so that N faults in a namespace do not list it N times. A caller only joins a
 * read that has not started, and therefore never sees state from before its call.
 */
function readSharedList(cluster: Cluster, query: ListQuery): Promise<QueryResult> {
  const reads = latestReads.get(cluster) ?? new Map<string, SharedRead>();
  latestReads.set(cluster, reads);
  const key = formatQuery(query);
  const previous = reads.get(key);
  if (previous?.queued) return previous.result;

  const result = Promise.allSettled([previous?.result])
    .then(() => {
      read.queued = false;
      return readList(cluster, query);
    })
    .finally(() => {
      if (reads.get(key) === read) reads.delete(key);
    });
  const read: SharedRead = { result, queued: true };
  reads.set(key, read);
  return result;
}

async function readList(cluster: Cluster, { kind, namespace }: ListQuery): Promise<QueryResult> {
  try {
    return { is: 'objects', objects: await cluster.list(kind, namespace) };
  } catch (error) {
    const reason = toGapReason(error);
    const { is } = parseGapReason(reason);
    if (is !== 'uncollected' && is !== 'forbidden' && is !== 'not_served') throw error;
    return { is: 'unknown', reason };
  }
}
