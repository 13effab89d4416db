import type { EvidenceQuery } from '../../../../contracts/diagnosis/cluster-state.ts';
import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import type { Evidence } from '../../finding.ts';
import { listEventsByReason, listKnownEvents } from '../../state/events.ts';
import { parseEvents, parsePods } from '../../state/parse.ts';
import type { ClusterState } from '../../types.ts';
import { assessPod } from '../pods/assessment.ts';
import type { PodProblem } from '../pods/health.ts';
import { ageSeconds, findCondition } from '../pods/pod-state.ts';
import { findPvcBlocker, listPvcReferences, type PvcBlocker } from '../storage/pvcs.ts';
import type { WorkloadView } from '../workloads/workload-view.ts';
import { findSchedulingBlocker, type SchedulingBlocker } from './blockers.ts';
import { getPodConstraints } from './constraints.ts';
import { filterNodes } from './filters.ts';
import { listNodeInfos } from './node-resources.ts';
import { isConfirmedBy, toReportedBlocker } from './reported-blocker.ts';
import { parseSchedulerMessage, selectMainReason } from './scheduler-messages.ts';

/** An unschedulable pod and what blocks it. */
export interface UnschedulablePod {
  pod: Pod;
  blocker: SchedulingBlocker | PvcBlocker | undefined;
  /** Whether the blocker follows from cluster objects, from the scheduler's message, or from both. */
  basis: 'objects' | 'message' | 'both';
  schedulerEvidence: Evidence;
}

const cache = new WeakMap<ClusterState, Map<Pod, UnschedulablePod>>();

/** Inspects the first unschedulable pod of a workload. Its replicas are assumed to have the same blocker. */
export function findUnschedulablePod(cluster: ClusterState, view: WorkloadView): UnschedulablePod | undefined {
  const pod = findRejectedPod(cluster, view.problems);
  return pod === undefined ? undefined : inspectPodCached(cluster, pod);
}

/** Lists one unschedulable pod per owner, cluster-wide. Returns an empty list if pods cannot be listed. */
export function listUnschedulablePods(cluster: ClusterState): readonly UnschedulablePod[] {
  const listed = cluster.list('Pod', undefined);
  if (listed.is === 'unknown') return [];
  const owners = new Map<string, Pod>();
  for (const pod of parsePods(listed.objects).valid) {
    if (pod.spec.nodeName !== undefined || pod.status?.phase !== 'Pending') continue;
    const { namespace, name, ownerReferences } = pod.metadata;
    const owner = `${namespace ?? ''}/${ownerReferences?.[0]?.name ?? name}`;
    if (owners.has(owner) || findRejectedPod(cluster, [assessPod(cluster, pod)]) === undefined) continue;
    owners.set(owner, pod);
  }
  return [...owners.values()].map((pod) => inspectPodCached(cluster, pod));
}

function inspectPodCached(cluster: ClusterState, pod: Pod): UnschedulablePod {
  const byPod = cache.get(cluster) ?? new Map<Pod, UnschedulablePod>();
  cache.set(cluster, byPod);
  const found = byPod.get(pod) ?? inspectPod(cluster, pod);
  byPod.set(pod, found);
  return found;
}

/** Excludes gated pods, which the scheduler has not tried to schedule. */
function findRejectedPod(cluster: ClusterState, problems: readonly (PodProblem | undefined)[]): Pod | undefined {
  return problems.find((problem) => {
    if (problem?.symptom !== 'pending') return false;
    const scheduled = findCondition(problem.pod.status?.conditions, 'PodScheduled');
    if (scheduled === undefined)
      return !problem.pod.spec.nodeName && findSchedulerEvent(cluster, problem.pod) !== undefined;
    return scheduled.status === 'False' && scheduled.reason !== 'SchedulingGated';
  })?.pod;
}

/** Simulated from the other pods, which a snapshot may not include in full. */
const needsAllPods: readonly string[] = ['pod-affinity', 'topology-spread'];

function inspectPod(cluster: ClusterState, pod: Pod): UnschedulablePod {
  const event = findSchedulerEvent(cluster, pod);
  const message = findCondition(pod.status?.conditions, 'PodScheduled')?.message || event?.message || 'no reason given';
  const summary = message.split(/ (?:no new claims to deallocate, )?preemption:/)[0]?.slice(0, 400);
  const schedulerEvidence = { from: event?.from ?? citeObject(pod), message: `not scheduled: ${summary}` };
  const reasons = parseSchedulerMessage(message);
  const blocker = findPvcBlocker(cluster, pod) ?? simulateBlocker(cluster, pod);
  if (blocker && isConfirmedBy(blocker, reasons)) return { pod, blocker, basis: 'both', schedulerEvidence };
  const reason = selectMainReason(reasons, getPodConstraints(pod));
  const prefersMessage = !blocker || needsAllPods.includes(blocker.is) || reason?.is.startsWith('claim');
  if (reason === undefined || !prefersMessage) return { pod, blocker, basis: 'objects', schedulerEvidence };
  return { pod, blocker: toReportedBlocker(cluster, pod, reason), basis: 'message', schedulerEvidence };
}

function simulateBlocker(cluster: ClusterState, pod: Pod): SchedulingBlocker | undefined {
  const constraints = getPodConstraints(pod);
  const nodes = listNodeInfos(cluster);
  if (constraints === undefined || nodes === undefined) return undefined;
  const results = filterNodes(cluster, pod, constraints, nodes);
  return findSchedulingBlocker(pod, constraints, results, hasRecentTaintEviction(cluster, pod));
}

const recentEvictionSeconds = 3600;
/** Whether taints evicted pods in this namespace within the past hour. */
const hasRecentTaintEviction = (cluster: ClusterState, { metadata }: Pod): boolean =>
  parseEvents(listEventsByReason(cluster, metadata.namespace, 'TaintManagerEviction') ?? []).valid.some((event) => {
    const age = ageSeconds(event.lastTimestamp ?? event.eventTime ?? event.metadata.creationTimestamp, cluster.at);
    return age !== undefined && age < recentEvictionSeconds;
  });

/** Karpenter uses the same event reason, but describes the nodes that it could add. */
const findSchedulerEvent = (cluster: ClusterState, pod: Pod) =>
  listKnownEvents(cluster, pod).findLast(
    ({ reason, message }) => reason === 'FailedScheduling' && !message.startsWith('Failed to schedule pod'),
  );

/** Returns the follow-up queries needed to explain an unschedulable pod: nodes, pods and any storage objects. */
export function getSchedulingQueries(cluster: ClusterState, view: WorkloadView): EvidenceQuery[] {
  const pod = findRejectedPod(cluster, view.problems);
  if (pod === undefined) return [];
  const queries: EvidenceQuery[] = [
    { verb: 'list', kind: 'Node' },
    { verb: 'list', kind: 'Pod' },
  ];
  if (listPvcReferences(pod).length === 0) return queries;
  const { namespace } = pod.metadata;
  return [
    ...queries,
    { verb: 'list', kind: 'PersistentVolumeClaim', ...(namespace === undefined ? {} : { namespace }) },
    { verb: 'list', kind: 'PersistentVolume' },
    { verb: 'list', kind: 'StorageClass' },
  ];
}
