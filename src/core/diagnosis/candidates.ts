import type { EvidenceGap } from '../../contracts/diagnosis/diagnosis.ts';
import type { ReadFailure } from '../../contracts/diagnosis/evidence.ts';
import { isUncollected } from '../../contracts/diagnosis/evidence.ts';
import { type Kind, type KubeObject, kinds } from '../../contracts/kubernetes/core.ts';
import { citeObject, toEvidenceGap } from '../../views/diagnosis/provenance.ts';
import { listCustomWorkloads } from '../evidence/cluster/workloads/custom-workloads.ts';
import { inferWorkloads } from '../evidence/cluster/workloads/inferred-workloads.ts';
import { filterTopLevel, isLongRunning, workloadKinds } from '../evidence/cluster/workloads/kinds.ts';
import { normalizeWorkload } from '../evidence/cluster/workloads/normalize.ts';
import { findOrphanedWorkloads } from '../evidence/cluster/workloads/orphaned-workloads.ts';
import { workloadSelectsPod } from '../evidence/cluster/workloads/ownership.ts';
import { listMissingServices } from '../evidence/graph/inferred-edges.ts';
import { toGap } from '../evidence/state/cluster-state.ts';
import { parsePods, parseReplicaSets } from '../evidence/state/parse.ts';
import type { ClusterState } from '../evidence/types.ts';
import { getScopeNamespace, type Scope } from './scope.ts';

/**
 * Finds the objects to analyze: all top-level workloads plus the objects of `additionalKinds`.
 *
 * @returns The candidates, and a gap for each list or object that could not be read.
 */
export function findCandidates(
  cluster: ClusterState,
  scope: Scope,
  additionalKinds: readonly Kind[],
): { candidates: KubeObject[]; evidenceGaps: EvidenceGap[] } {
  const namespace = getScopeNamespace(scope);
  const candidates: KubeObject[] = [];
  const gaps: EvidenceGap[] = [];
  const pods = cluster.list('Pod', namespace);
  if (pods.is === 'unknown') gaps.push(toGap(pods));
  const parsed = pods.is === 'unknown' ? { valid: [], invalid: [] } : parsePods(pods.objects);
  for (const kind of new Set<Kind>([...workloadKinds, ...additionalKinds])) {
    const listed = cluster.list(kind, namespace);
    if (listed.is === 'found') {
      candidates.push(...filterTopLevel(listed.objects));
    } else {
      candidates.push(...inferWorkloads(cluster, kind, namespace));
      if (isReportableGap(kind, listed, namespace)) gaps.push(toGap(listed));
    }
  }
  candidates.push(...listCustomWorkloads(cluster, namespace));
  const replicaSets = cluster.list('ReplicaSet', namespace);
  const unparsable = [
    ...parsed.invalid,
    ...(replicaSets.is === 'found' ? parseReplicaSets(replicaSets.objects).invalid : []),
  ];
  for (const { object, reason } of unparsable) gaps.push(toEvidenceGap(citeObject(object), reason));
  // A Service that is referenced but does not exist is also a candidate, because the fix is to create it.
  if (additionalKinds.includes('Service')) candidates.push(...listMissingServices(cluster, namespace));
  const reachable = excludeAdoptedPods(candidates);
  return { candidates: [...reachable, ...findOrphanedWorkloads(cluster, namespace, reachable)], evidenceGaps: gaps };
}

/**
 * Drops ownerless pods that match a workload's selector. A controller would adopt them, so the snapshot must have
 * omitted the owner reference.
 */
function excludeAdoptedPods(candidates: readonly KubeObject[]): KubeObject[] {
  const workloads = candidates.filter(isLongRunning).flatMap((candidate) => {
    const parsed = normalizeWorkload(candidate);
    return 'value' in parsed ? [parsed.value] : [];
  });
  return candidates.filter(
    (candidate) =>
      candidate.kind !== 'Pod' ||
      !workloads.some(
        (workload) =>
          workload.metadata.namespace === candidate.metadata.namespace && workloadSelectsPod(workload, candidate),
      ),
  );
}

/** Ignores cluster-scoped kinds in a namespaced diagnosis, because the user often lacks permission to list them. */
const isReportableGap = (kind: Kind, failure: ReadFailure, namespace: string | undefined): boolean =>
  kind === 'Deployment' || (!isUncollected(failure) && (namespace === undefined || kinds[kind].namespaced));
