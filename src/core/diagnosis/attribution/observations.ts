import type { EvidenceGap } from '../../../contracts/diagnosis/diagnosis.ts';
import { buildUnexplainedGap } from '../../../contracts/diagnosis/gaps.ts';
import { citeObject, toCitedLine } from '../../../contracts/diagnosis/provenance.ts';
import type { KubeObject, Pod } from '../../../contracts/kubernetes/core.ts';
import { getServicesByName } from '../../evidence/cluster/network/resolve.ts';
import { selectsWorkload } from '../../evidence/cluster/network/services.ts';
import { isReady } from '../../evidence/cluster/pods/pod-state.ts';
import { findSharedTraits, isTelling, type SharedTrait } from '../../evidence/cluster/pods/shared-traits.ts';
import { isWorkloadKind } from '../../evidence/cluster/workloads/kinds.ts';
import { describeTemplateChanges } from '../../evidence/cluster/workloads/template-diff.ts';
import { getWorkloadView, listHealthyPods, type WorkloadView } from '../../evidence/cluster/workloads/workload-view.ts';
import { type Evidence, toTarget } from '../../evidence/finding.ts';
import { getDependencyEdges } from '../../evidence/graph/edges.ts';
import { findFailedRequests, minFailedRequests } from '../../evidence/logs/failed-requests.ts';
import { findNovelLogs, toNovelEvidence } from '../../evidence/logs/novelty.ts';
import { findRecentLogLines } from '../../evidence/logs/search.ts';
import { memoizeByState } from '../../evidence/state/list-cache.ts';
import type { ClusterState } from '../../evidence/types.ts';
import type { CandidateReport } from '../analyze-candidate.ts';

const maxLogLines = 2;
const maxNewErrorGaps = 10;
const maxChanges = 5;
const maxTraits = 2;
const maxRelatedWorkloads = 3;

/**
 * Collects observed facts about an unhealthy workload with no known cause: new log errors, the latest change,
 * differences between its healthy and unhealthy pods, and related unhealthy workloads.
 */
export function collectObservations(
  cluster: ClusterState,
  { candidate, view }: CandidateReport,
  unhealthy: readonly CandidateReport[],
): Evidence[] {
  if (view === undefined) return [];
  const others = unhealthy.filter((report) => report.candidate !== candidate);
  return [
    ...describeNewErrors(cluster, view),
    ...describeLatestChange(view),
    ...findTraits(cluster, view, unhealthy).map(({ evidence }) => evidence),
    ...describeRelatedWorkloads(cluster, candidate, view, others),
  ];
}

const getUnhealthyPods = (view: WorkloadView): Pod[] => view.problems.map(({ pod }) => pod);

/**
 * Reports workloads that keep logging new errors or failed requests, for when no finding explains anything. They are
 * evidence gaps, so that the result is not "healthy" and nothing is planned.
 */
export const listNewErrorGaps = (cluster: ClusterState, workloads: readonly KubeObject[]): EvidenceGap[] =>
  workloads
    .flatMap((workload) => {
      const result = isWorkloadKind(workload.kind) ? getWorkloadView(cluster, workload) : undefined;
      if (result?.is !== 'found' || !result.view.pods.some(isReady)) return [];
      const errors = describeNewErrors(cluster, result.view);
      const observations = errors.length > 0 ? errors : describeFailedRequests(cluster, result.view);
      if (observations.length === 0) return [];
      const what = errors.length > 0 ? 'errors that are new or surging' : 'requests that keep failing';
      const gap = buildUnexplainedGap(toTarget(workload), `its ready pods log ${what}`);
      return { ...gap, observations: [...observations, ...describeLatestChange(result.view)].map(toCitedLine) };
    })
    .slice(0, maxNewErrorGaps);

const describeNewErrors = (cluster: ClusterState, view: WorkloadView): Evidence[] =>
  findNovelLogs(cluster, view)
    .filter(({ isOngoing }) => isOngoing)
    .slice(0, maxLogLines)
    .map(toNovelEvidence);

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
