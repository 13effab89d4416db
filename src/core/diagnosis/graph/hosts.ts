// The faults of what workloads run on: their nodes, the daemons there, and the control plane.

import { parseInstant } from '../../../contracts/common/time.ts';
import type { AnalysisResult } from '../../../contracts/diagnosis/diagnosis.ts';
import type { Pod } from '../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import { citeObject, refersTo } from '../../../views/diagnosis/provenance.ts';
import { getPodOwner, isNetworkPlugin, listPodsOnNode } from '../../evidence/cluster/nodes/node-pods.ts';
import { isReady } from '../../evidence/cluster/pods/pod-state.ts';
import { getController } from '../../evidence/cluster/workloads/ownership.ts';
import type { WorkloadView } from '../../evidence/cluster/workloads/workload-view.ts';
import { type Evidence, toTarget } from '../../evidence/finding.ts';
import { toTargetKey } from '../../evidence/format.ts';
import { parseNodes, parsePods } from '../../evidence/state/parse.ts';
import { type ClusterState, collectedNamespaces } from '../../evidence/types.ts';
import type { CandidateReport } from '../analyze-candidate.ts';
import { componentStoppedCauses } from '../causes/control-plane/component-stopped.ts';
import { listDerivableActions } from '../causes/derive.ts';
import { getCause } from '../causes/registry.ts';
import { isChronic } from './chronic.ts';
import { lazy, type RuleResult } from './component.ts';

/** Returns a function that lists the faulty hosts of a workload or a node. */
export function indexFaultyHosts(cluster: ClusterState, reports: readonly CandidateReport[]) {
  const getIndex = lazy(() => {
    const harmful = reports.filter((report) => canHarmPods(cluster, report));
    const isStopped = ({ cause }: AnalysisResult) => componentStoppedCauses.some(({ id }) => id === cause.id);
    const controlPlane = [
      ...reports.filter(({ analyses }) => analyses.some(isStopped)),
      ...harmful.filter(({ view }) => view?.pods.some(isControlPlanePod)),
    ];
    const faults = harmful.flatMap((report) => listHarmedNodes(report).map((node) => ({ node, report })));
    const byNode = Map.groupBy(faults, ({ node }) => node);
    const listed = faults.length > 0 ? cluster.list('Pod', collectedNamespaces) : undefined;
    // A pod that is terminating on a lost node keeps its alert firing, even after its workload has replaced it.
    const pods = (listed?.is === 'found' ? parsePods(listed.objects).valid : []).filter(({ spec }) =>
      byNode.has(spec.nodeName ?? ''),
    );
    return { controlPlane, byNode, byOwner: Map.groupBy(pods, (pod) => toTargetKey(getPodOwner(pod))) };
  });
  return (object: Target, view: WorkloadView | undefined): Target[] => {
    const { controlPlane, byNode, byOwner } = getIndex();
    const pods = [...(view?.pods ?? []), ...(view?.olderPods ?? []), ...(byOwner.get(toTargetKey(object)) ?? [])];
    const nodes = new Set(object.kind === 'Node' ? [object.name] : pods.map(({ spec }) => spec.nodeName ?? ''));
    const hosts = [...nodes].flatMap((node) => byNode.get(node) ?? []).map(({ report }) => report);
    return [...new Set([...hosts, ...controlPlane])].map(({ candidate }) => toTarget(candidate));
  };
}

const canHarmPods = (cluster: ClusterState, report: CandidateReport): boolean =>
  [...report.analyses, report.fallback ?? []]
    .flat()
    .some(
      (analysis) =>
        !report.latentCauses?.includes(analysis.cause.id) &&
        !getCause(analysis.cause.id)?.blocksNewPodsOnly &&
        !isChronic(cluster, report, analysis),
    );

const listHarmedNodes = ({ candidate, view }: CandidateReport): string[] =>
  candidate.kind === 'Node'
    ? [candidate.metadata.name]
    : [...(view?.pods ?? []), ...(view?.olderPods ?? [])]
        .filter((pod) => !isReady(pod) && isNodeDaemon(pod))
        .flatMap(({ spec }) => spec.nodeName ?? []);

/** Other pods do not depend on a daemon that only collects their logs or metrics. */
const isNodeDaemon = (pod: Pod): boolean =>
  isNetworkPlugin(pod) ||
  (pod.spec.priorityClassName === 'system-node-critical' && getController(pod)?.kind === 'DaemonSet');

const isControlPlanePod = (pod: Pod): boolean =>
  pod.metadata.namespace === 'kube-system' && getController(pod)?.kind === 'Node';

/** Says since when a node has had its fault. It returns nothing for other kinds. */
export function dateNodeFault(
  { candidate }: CandidateReport,
  { evidence }: AnalysisResult,
): Pick<RuleResult, 'since' | 'downSince'> {
  if (candidate.kind !== 'Node') return {};
  const abnormal = (parseNodes([candidate]).valid[0]?.status?.conditions ?? []).filter(
    ({ type, status }) => (status === 'True') !== type.endsWith('Ready'),
  );
  const times = abnormal.map(({ lastTransitionTime }) => parseInstant(lastTransitionTime)).sort();
  return {
    since: evidence.every(({ ref }) => refersTo(ref, candidate)) ? times.at(-1) : undefined,
    downSince: parseInstant(abnormal.find(({ type }) => type === 'Ready')?.lastTransitionTime),
  };
}

/** Says what is missing if a fault of a node cannot get its usual drain. */
export function describeUnreadPods(cluster: ClusterState, { object, cause }: AnalysisResult): Evidence[] {
  const isDrainable = object.kind === 'Node' && listDerivableActions(cause.id).includes('node.drain');
  if (!isDrainable || listPodsOnNode(cluster, object.name).is === 'found') return [];
  const message = 'a drain cannot be planned, because its pods in other namespaces were not read';
  return [{ from: citeObject(object), message }];
}
