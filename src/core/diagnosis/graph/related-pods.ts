import type { KubeObject, Pod } from '../../../contracts/kubernetes/core.ts';
import { citeObject } from '../../../views/diagnosis/provenance.ts';
import { selectsWorkload } from '../../evidence/cluster/network/services.ts';
import { findSharedTraits, isTelling, type SharedTrait } from '../../evidence/cluster/pods/shared-traits.ts';
import { describeTemplateChanges } from '../../evidence/cluster/workloads/template-diff.ts';
import { listHealthyPods, type WorkloadView } from '../../evidence/cluster/workloads/workload-view.ts';
import type { Evidence } from '../../evidence/finding.ts';
import { getDependencyEdges } from '../../evidence/graph/edges.ts';
import { memoizeByState } from '../../evidence/state/list-cache.ts';
import type { ClusterState } from '../../evidence/types.ts';
import type { CandidateReport } from '../analyze-candidate.ts';

const maxChanges = 5;
const maxTraits = 2;
const maxRelatedWorkloads = 3;

/**
 * Describes the surroundings of an unhealthy workload with no known cause: its latest change, the
 * differences between its healthy and unhealthy pods, and related unhealthy workloads.
 */
export function describeSurroundings(
  cluster: ClusterState,
  { candidate, view }: CandidateReport,
  unhealthy: readonly CandidateReport[],
): Evidence[] {
  if (view === undefined) return [];
  const others = unhealthy.filter((report) => report.candidate !== candidate);
  return [
    ...describeLatestChange(view),
    ...findTraits(cluster, view, unhealthy).map(({ evidence }) => evidence),
    ...describeRelatedWorkloads(cluster, candidate, view, others),
  ];
}

const getUnhealthyPods = (view: WorkloadView): Pod[] => view.problems.map(({ pod }) => pod);

/** Describes how the present revision of a workload differs from the one before. */
function describeLatestChange({ current, earlier: [previous] }: WorkloadView): Evidence[] {
  if (current === undefined || previous === undefined) return [];
  const changes = describeTemplateChanges(previous.template, current.template);
  if (changes.length === 0) return [];
  const remainder = changes.length > maxChanges ? ` and ${changes.length - maxChanges} more` : '';
  const timestamp = current.createdAt === undefined ? '' : ` at ${current.createdAt}`;
  return [
    {
      from: current.from,
      message: `last changed in revision ${current.number}${timestamp}: ${changes.slice(0, maxChanges).join('; ')}${remainder}`,
    },
  ];
}

/** Describes what sets the failing pods of a workload apart, whatever their cause is. A rollout has its own evidence. */
export function describeSharedTraits(
  cluster: ClusterState,
  { view }: CandidateReport,
  unhealthy: readonly CandidateReport[],
): Evidence[] {
  if (view === undefined) return [];
  return findTraits(cluster, view, unhealthy)
    .filter(({ kind }) => view.olderPods.length === 0 || kind === 'node' || kind === 'zone' || kind === 'node-image')
    .map(({ evidence }) => evidence);
}

const isPartlyFailing = (view: WorkloadView): boolean => view.problems.length > 0 && listHealthyPods(view).length > 0;

const comparePods = (cluster: ClusterState, views: readonly WorkloadView[]): SharedTrait[] =>
  findSharedTraits(cluster, views.flatMap(getUnhealthyPods), views.flatMap(listHealthyPods))
    .filter(isTelling)
    .slice(0, maxTraits);

const compareAcrossWorkloads = memoizeByState((cluster, unhealthy: readonly CandidateReport[]) =>
  comparePods(
    cluster,
    unhealthy.flatMap(({ view }) => (view && isPartlyFailing(view) ? view : [])),
  ),
);

/** One failing replica says little, so all workloads that fail in part are compared together first. */
function findTraits(cluster: ClusterState, view: WorkloadView, unhealthy: readonly CandidateReport[]): SharedTrait[] {
  if (!isPartlyFailing(view)) return [];
  const shared = compareAcrossWorkloads(cluster, unhealthy);
  return shared.length > 0 ? shared : comparePods(cluster, [view]);
}

/** Reports unhealthy dependencies, then unhealthy workloads on the same node. */
function describeRelatedWorkloads(
  cluster: ClusterState,
  candidate: KubeObject,
  view: WorkloadView,
  others: readonly CandidateReport[],
): Evidence[] {
  const edges = getDependencyEdges(cluster, candidate);
  const nodes = new Set(getUnhealthyPods(view).map(({ spec }) => spec.nodeName));
  const [node] = nodes;
  const listed = cluster.list('Node', undefined);
  const isSingleNode = listed.is === 'found' && listed.objects.length === 1;
  const colocated: string[] = [];
  const dependencies = others.flatMap((other): Evidence[] => {
    const otherView = other.view;
    if (otherView === undefined || otherView.problems.length === 0) return [];
    const edge = edges.find(
      ({ destination }) => destination.to === 'service' && selectsWorkload(destination.service, otherView),
    );
    if (edge !== undefined)
      return [
        {
          from: citeObject(other.candidate),
          message: `dependency is also unhealthy (referenced by ${edge.location})`,
        },
      ];
    if (nodes.size === 1 && getUnhealthyPods(otherView).every(({ spec }) => spec.nodeName && nodes.has(spec.nodeName)))
      colocated.push(`${other.candidate.kind} ${other.candidate.metadata.name}`);
    return [];
  });
  // Sharing a node is not significant in a single-node cluster.
  if (node === undefined || isSingleNode || colocated.length === 0) return dependencies.slice(0, maxRelatedWorkloads);
  const remainder = colocated.length > maxRelatedWorkloads ? ` and ${colocated.length - maxRelatedWorkloads} more` : '';
  const shared = {
    from: citeObject({ kind: 'Node', name: node }),
    message: `${colocated.slice(0, maxRelatedWorkloads).join(', ')}${remainder} ${colocated.length === 1 ? 'is' : 'are'} also unhealthy on this node`,
  };
  return [...dependencies.slice(0, maxRelatedWorkloads), shared];
}
