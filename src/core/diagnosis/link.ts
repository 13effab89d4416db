import type { AnalysisResult } from '../../contracts/diagnosis/diagnosis.ts';
import { refersTo } from '../../contracts/diagnosis/provenance.ts';
import { Node } from '../../contracts/kubernetes/cluster.ts';
import type { KubeObject, Pod } from '../../contracts/kubernetes/core.ts';
import type { Target } from '../../contracts/remediation/plan.ts';
import { readObject } from '../actions/objects/define.ts';
import { getPodOwner, isNetworkPlugin } from '../evidence/cluster/nodes/node-pods.ts';
import { ageSeconds, isReady } from '../evidence/cluster/pods/pod-state.ts';
import { isWorkloadKind } from '../evidence/cluster/workloads/kinds.ts';
import { getController } from '../evidence/cluster/workloads/ownership.ts';
import { getWorkloadView } from '../evidence/cluster/workloads/workload-view.ts';
import { toTarget } from '../evidence/finding.ts';
import { toObjectKey, toTargetKey } from '../evidence/format.ts';
import { findDependencyPath, type Hop, isOnPath } from '../evidence/graph/dependency-path.ts';
import { parsePods } from '../evidence/state/parse.ts';
import type { ClusterState } from '../evidence/types.ts';
import { collectedNamespaces } from '../evidence/types.ts';
import { componentStoppedCauses } from './causes/control-plane/component-stopped.ts';
import { getCause, isSymptom } from './causes/registry.ts';
import { addEvidence, type Hypothesis, unconfirmedFactor } from './hypothesis.ts';
import type { Subject } from './subjects.ts';
import { type Alerting, isAlerting, isLinked } from './symptoms.ts';

/**
 * Links hypotheses to alerting objects that show no failure of their own. It looks further out for as long as nothing
 * nearer names a cause: at what they call directly, along their dependency path, and at what that path runs on.
 */
export function linkToAlerts(
  cluster: ClusterState,
  hypotheses: readonly Hypothesis[],
  alerting: Alerting,
): readonly Hypothesis[] {
  const { subjects, firing } = alerting;
  const near = linkDependents(hypotheses, subjects);
  if (near.length === 0) return near;
  const causes = near.filter((item) => namesCause(item) && isLinked(item, subjects));
  const open = subjects.filter((subject) => !isReachedBy(cluster, subject, causes));
  if (open.length === 0) return near;

  const objects = [...new Set(open.flatMap(listObjects))];
  const path = findDependencyPath(cluster, objects);
  // A cause that is inferred from the lack of another is too weak to explain a failure elsewhere.
  const canLink = (item: Hypothesis) =>
    !isLinked(item, subjects) && !getCause(item.analysis.cause.id)?.yieldsToOtherCauses;
  const addLink = (item: Hypothesis, via: 'path' | 'infrastructure'): Hypothesis => ({
    ...item,
    link: { via, objects: objects.map(toTarget) },
  });
  const onPath = near.map((item) => (canLink(item) && touchesPath(cluster, path, item) ? addLink(item, 'path') : item));
  if (firing.length === 0 || onPath.some((item) => namesCause(item) && isLinked(item, subjects))) return onPath;

  const infrastructure = listInfrastructure(cluster, path);
  const isBelowPath = ({ analysis, urgency }: Hypothesis) => {
    const { object, cause } = analysis;
    if (componentStoppedCauses.some(({ id }) => id === cause.id)) return true;
    const canHarmPods = urgency !== 'latent' && urgency !== 'chronic' && !getCause(cause.id)?.blocksNewPodsOnly;
    return canHarmPods && infrastructure.has(toTargetKey(object)) && !isOldNodeFault(cluster, analysis, firing);
  };
  return onPath.map((item) => (canLink(item) && isBelowPath(item) ? discount(addLink(item, 'infrastructure')) : item));
}

const namesCause = ({ analysis, isLastResort }: Hypothesis): boolean => !isSymptom(analysis) && !isLastResort;

const listObjects = ({ objects = [], members = [] }: Subject): KubeObject[] => [...objects, ...members];

const touchesPath = (cluster: ClusterState, path: ReadonlyMap<string, Hop>, { analysis, affected }: Hypothesis) =>
  [analysis.object, ...affected].some((target) => isOnPath(cluster, path, target));

/** Whether one of the causes explains a subject, or is on its dependency path. */
function isReachedBy(cluster: ClusterState, subject: Subject, causes: readonly Hypothesis[]): boolean {
  if (causes.length === 0) return false;
  if (causes.some((cause) => isLinked(cause, [subject]))) return true;
  const path = findDependencyPath(cluster, listObjects(subject));
  return causes.some((cause) => touchesPath(cluster, path, cause));
}

/** Pods that have served this long on a faulty node show that the fault alone does not harm them. */
const oldFaultSeconds = 6 * 3600;

/** Whether a result rests only on a node's conditions, which have been abnormal since long before the alerts. */
function isOldNodeFault(
  cluster: ClusterState,
  { object, evidence }: AnalysisResult,
  firing: Alerting['firing'],
): boolean {
  if (object.kind !== 'Node' || !evidence.every(({ ref }) => refersTo(ref, object))) return false;
  const conditions = readObject(cluster, object, Node)?.status?.conditions ?? [];
  const abnormal = conditions.filter(({ type, status }) => (status === 'True') !== type.endsWith('Ready'));
  const [onset = cluster.at] = firing.flatMap(({ startedAt }) => startedAt ?? []).sort();
  return (
    abnormal.length > 0 &&
    abnormal.every(({ lastTransitionTime }) => (ageSeconds(lastTransitionTime, onset) ?? 0) > oldFaultSeconds)
  );
}

/** The fault is certain, but not that it causes the alert. */
function discount(hypothesis: Hypothesis): Hypothesis {
  const { analysis } = hypothesis;
  const message = 'the alerting workloads depend on this, but no error shows that it causes their failure';
  const confidence = Math.floor(analysis.confidence * unconfirmedFactor * 100) / 100;
  return { ...hypothesis, analysis: { ...addEvidence(analysis, [{ from: 'alert', message }]), confidence } };
}

/**
 * A client whose calls fail often stays ready, so no source lists it as affected. An alert on the client that nothing
 * else explains is the missing evidence.
 */
function linkDependents(hypotheses: readonly Hypothesis[], subjects: Alerting['subjects']): readonly Hypothesis[] {
  const unexplained = subjects.filter((subject) => !hypotheses.some((item) => isLinked(item, [subject])));
  return hypotheses.map((item) => {
    const objects = item.dependents?.filter((target) => isAlerting(target, unexplained)) ?? [];
    return objects.length === 0 ? item : { ...item, link: { via: 'dependents', objects } };
  });
}

/** Lists the keys of the nodes that run pods on a path, of the daemons that fail there, and of the control plane's pods. */
function listInfrastructure(cluster: ClusterState, path: ReadonlyMap<string, Hop>): Set<string> {
  const namespaces = new Set([...path.values()].map(({ target }) => target.namespace));
  const pods = [
    ...[...path.values()].flatMap(({ object }) => {
      const result = object && isWorkloadKind(object.kind) ? getWorkloadView(cluster, object) : undefined;
      return result?.is === 'found' ? [...result.view.pods, ...result.view.olderPods] : [];
    }),
    // A pod that is terminating on a lost node keeps its alert firing, even after its workload has replaced it.
    ...[...namespaces]
      .flatMap((namespace) => listPods(cluster, namespace))
      .filter((pod) => path.has(toTargetKey(getPodOwner(pod)))),
  ];
  const nodes = new Set([
    ...pods.flatMap(({ spec }) => spec.nodeName ?? []),
    ...[...path.values()].flatMap(({ target }) => (target.kind === 'Node' ? target.name : [])),
  ]);
  const all = listPods(cluster, collectedNamespaces);
  const daemons = all.filter((pod) => nodes.has(pod.spec.nodeName ?? '') && !isReady(pod) && isNodeDaemon(pod));
  const targets: Target[] = [...[...nodes].map((name) => ({ kind: 'Node', name })), ...daemons.map(getPodOwner)];
  return new Set([...targets.map(toTargetKey), ...all.filter(isControlPlanePod).map(toObjectKey)]);
}

function listPods(cluster: ClusterState, namespace: string | undefined): readonly Pod[] {
  const listed = cluster.list('Pod', namespace);
  return listed.is === 'found' ? parsePods(listed.objects).valid : [];
}

/** Other pods do not depend on a daemon that only collects their logs or metrics. */
const isNodeDaemon = (pod: Pod): boolean =>
  isNetworkPlugin(pod) ||
  (pod.spec.priorityClassName === 'system-node-critical' && getController(pod)?.kind === 'DaemonSet');

const isControlPlanePod = (pod: Pod): boolean =>
  pod.metadata.namespace === 'kube-system' && getController(pod)?.kind === 'Node';
