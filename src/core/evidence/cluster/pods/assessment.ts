import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import { parseQuantity } from '../../../../shared/kubernetes/quantity.ts';
import { listKnownEvents, nameEvent } from '../../state/events.ts';
import { memoizeByLists } from '../../state/list-cache.ts';
import { parseNodes, parsePods } from '../../state/parse.ts';
import type { ClusterState } from '../../types.ts';
import { parseSchedulerMessage, type SchedulerReasonType } from '../scheduling/scheduler-messages.ts';
import { isStartingNormally } from '../workloads/startup.ts';
import { findBlockingInit, findPodProblem, findSchedulingProblem, type PodProblem } from './health.ts';
import { ageSeconds, findCondition, isReady, listContainers } from './pod-state.ts';

/** A new node gets its labels and loses its startup taints within this time. */
const nodeJoinSeconds = 300;
/** The kubelet starts the containers of existing pods within this time of reporting its node ready. */
const bootSeconds = 30;
/** Containers that exit this close together were stopped by the same event. */
const simultaneousSeconds = 5;
/** The exit code that runtimes record for a container that was running when its node went down. */
const nodeRestartExitCode = 255;
/** Scheduling failures that end when another pod exits. */
const contention: readonly SchedulerReasonType[] = [
  'resources',
  'pod-limit',
  'port',
  'anti-affinity',
  'topology-spread',
  'attachments',
];
/** Errors in setting up a pod's volumes or sandbox that a retry does not resolve. */
const permanentSetupError =
  /type check failed|(?:access|permission) ?denied|not authorized|wrong fs type|InvalidArgument/i;
const minSetupAttempts = 3;
/** Matches the images of node autoscalers, and the node labels of providers that run one in their control plane. */
const nodeAutoscaler = /karpenter|cluster-autoscaler|gke-nodepool|kubernetes\.azure\.com\/agentpool/;

/**
 * Returns a pod's current problem in the context of its cluster. A grace period applies only while waiting can help,
 * and a failure that has ended is not a problem.
 *
 * @param siblings - The workload's pods of all revisions.
 */
export function assessPod(cluster: ClusterState, pod: Pod, siblings: readonly Pod[] = []): PodProblem | undefined {
  const problem =
    findPodProblem(pod, cluster.at) ?? (isReady(pod) ? undefined : findEarlyProblem(cluster, pod, siblings));
  if (problem === undefined || isStartingNormally(cluster, problem, siblings)) return undefined;
  return isReady(pod) && wasRestartedWithNode(cluster, pod) ? undefined : problem;
}

function findEarlyProblem(cluster: ClusterState, pod: Pod, siblings: readonly Pod[]): PodProblem | undefined {
  const scheduled = findCondition(pod.status?.conditions, 'PodScheduled');
  if (scheduled?.status === 'False')
    return mayBeScheduledSoon(cluster, pod, scheduled.message ?? '') ? undefined : findSchedulingProblem(pod);
  const latest = pod.status?.phase === 'Pending' ? listKnownEvents(cluster, pod).at(-1) : undefined;
  if (latest?.type === 'Warning' && latest.count >= minSetupAttempts && permanentSetupError.test(latest.message))
    return { pod, symptom: 'pending', message: nameEvent(latest) };
  return siblings.some(isReady) ? undefined : findBlockingInit(pod, cluster.at);
}

/** Whether a volume, a node or free capacity may be about to appear for a pod that the scheduler has just rejected. */
function mayBeScheduledSoon(cluster: ClusterState, pod: Pod, message: string): boolean {
  const reasons = parseSchedulerMessage(message).map(({ is }) => is);
  if (reasons.length === 0 || pod.status?.nominatedNodeName) return true;
  // The PVC analyzers report a claim that cannot be bound.
  if (reasons.some((reason) => reason.startsWith('claim'))) return true;
  const activity = getClusterActivity(cluster, pod.metadata.namespace);
  if (activity === undefined || activity.hasJoiningNode) return true;
  if (activity.hasExitingPod && reasons.some((reason) => contention.includes(reason)) && !exceedsAllNodes(cluster, pod))
    return true;
  if (!activity.hasAutoscaler) return false;
  return !listKnownEvents(cluster, pod).some(({ reason }) => reason === 'NotTriggerScaleUp');
}

function exceedsAllNodes(cluster: ClusterState, pod: Pod): boolean {
  const listed = cluster.list('Node', undefined);
  const nodes = listed.is === 'found' ? parseNodes(listed.objects).valid : [];
  const requests = pod.spec.containers.flatMap(({ resources }) => Object.entries(resources?.requests ?? {}));
  return nodes.every(({ status }) =>
    requests.some(
      ([name, amount]) => (parseQuantity(amount) ?? 0n) > (parseQuantity(status?.allocatable?.[name]) ?? 0n),
    ),
  );
}

/** Summarizes what may change the cluster's capacity. Undefined if nodes cannot be listed. */
const getClusterActivity = memoizeByLists((cluster, namespace: string | undefined) => {
  const listed = cluster.list('Node', undefined);
  if (listed.is === 'unknown' || listed.objects.length === 0) return undefined;
  const nodes = listed.objects.map(({ metadata }) => metadata);
  const pods = listVisiblePods(cluster, namespace);
  return {
    hasJoiningNode: nodes.some(
      ({ creationTimestamp }) => (ageSeconds(creationTimestamp, cluster.at) ?? nodeJoinSeconds) < nodeJoinSeconds,
    ),
    hasExitingPod: pods.some(isExiting),
    hasAutoscaler:
      nodes.some(({ labels }) => nodeAutoscaler.test(Object.keys(labels ?? {}).join())) ||
      pods.some(({ spec }) => spec.containers.some(({ image = '' }) => nodeAutoscaler.test(image))),
  };
});

/** Whether a running pod is terminating or runs to completion. */
const isExiting = ({ metadata, spec, status }: Pod): boolean =>
  status?.phase === 'Running' && (Boolean(metadata.deletionTimestamp) || (spec.restartPolicy ?? 'Always') !== 'Always');

/** Lists the pods of the cluster, or those of the namespace if the diagnosis is limited to it. */
function listVisiblePods(cluster: ClusterState, namespace: string | undefined): readonly Pod[] {
  const all = cluster.list('Pod', undefined);
  const listed = all.is === 'found' ? all : cluster.list('Pod', namespace);
  return listed.is === 'found' ? parsePods(listed.objects).valid : [];
}

/** Whether the pod's containers last exited around a reboot of their node, or together with those of another workload on it. */
function wasRestartedWithNode(cluster: ClusterState, pod: Pod): boolean {
  const listExits = (item: Pod) => listContainers(item).flatMap(({ status }) => status.lastState?.terminated ?? []);
  const getAge = ({ finishedAt }: { finishedAt?: unknown }) => ageSeconds(finishedAt, cluster.at) ?? Number.NaN;
  const getOwner = ({ metadata }: Pod) => metadata.ownerReferences?.[0]?.name ?? metadata.name;
  const exits = listExits(pod);
  if (exits.length === 0 || exits.some(({ reason }) => reason === 'OOMKilled')) return false;
  const reboot = listKnownEvents(cluster, { kind: 'Node', metadata: { name: pod.spec.nodeName ?? '' } }).findLast(
    ({ reason }) => reason === 'Rebooted',
  );
  const delays = exits.map((exit) => getAge(exit) - getAge({ finishedAt: reboot?.last }));
  if (delays.every((seconds) => seconds >= -simultaneousSeconds && seconds <= nodeJoinSeconds)) return true;
  // The first run after a boot can fail because what it needs is not up yet.
  const node = cluster.list('Node', undefined);
  const { status } =
    parseNodes(node.is === 'found' ? node.objects : []).valid.find(
      ({ metadata }) => metadata.name === pod.spec.nodeName,
    ) ?? {};
  const bootAge = getAge({ finishedAt: findCondition(status?.conditions, 'Ready')?.lastTransitionTime });
  const isFirstRun = (exit: (typeof exits)[number]) =>
    Math.abs(bootAge - getAge({ finishedAt: exit.startedAt })) <= bootSeconds &&
    bootAge - getAge(exit) <= nodeJoinSeconds;
  if (exits.every(isFirstRun)) return true;
  const neighbors = listVisiblePods(cluster, pod.metadata.namespace)
    .filter((other) => other.spec.nodeName === pod.spec.nodeName && getOwner(other) !== getOwner(pod))
    .flatMap(listExits)
    .filter(({ exitCode }) => exitCode === nodeRestartExitCode);
  return exits.every((exit) =>
    neighbors.some((other) => Math.abs(getAge(other) - getAge(exit)) <= simultaneousSeconds),
  );
}
