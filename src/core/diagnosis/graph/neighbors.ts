// The unrelated workloads on a node that fail as one workload does. They are the control for its changes and its settings.

import { type Instant, parseInstant, secondsBetween } from '../../../contracts/common/time.ts';
import type { Pod } from '../../../contracts/kubernetes/core.ts';
import { parseQuantity, quantityToNumber } from '../../../shared/kubernetes/quantity.ts';
import {
  type FailureSignature,
  failsAlike,
  hasSameOutcome,
  isImposed,
  listFailureSignatures,
} from '../../evidence/cluster/pods/failure-signature.ts';
import { isReady } from '../../evidence/cluster/pods/pod-state.ts';
import { getContainerUsage } from '../../evidence/cluster/pods/resources.ts';
import { listNodeInfos } from '../../evidence/cluster/scheduling/node-resources.ts';
import { toTarget } from '../../evidence/finding.ts';
import { getDegradation } from '../../evidence/metrics/degradation.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { hasGrown } from '../changes/field-weight.ts';
import type { ClusterContext } from './cluster-edges.ts';
import { isReported, listReachable } from './component.ts';
import { isWorkload, type SharedFailure, type Workload } from './workload.ts';

/** Two faults can begin together by chance, so one other workload shows nothing. */
const minControls = 2;
/** If a smaller share of the workloads on a node fails, the others show that the node works. */
export const minFailingShare = 1 / 3;
/** Probes with different periods and thresholds notice one fault within this time of each other. */
const sameTimeSeconds = 120;
/** A pod that became unready sooner after its creation has never worked. */
const startupSeconds = 60;
/** A change this close to a failure may have caused it, and changes this close to each other may be one release. */
const nearSeconds = 600;
/** A release, or the failure of a neighbor, that came longer before a failure is a separate event. */
const recentSeconds = 7200;
/** Bounds the work when a whole node fails. */
const maxNeighbors = 12;

/** Finds the controls that fail like a workload, if there are enough on every node on which its present pods fail. */
export function findSharedFailure(context: ClusterContext, workload: Workload): SharedFailure | undefined {
  const { view } = workload;
  const signatures = listFailureSignatures(context.cluster, view).filter(({ pod }) => view.pods.includes(pod));
  const byNode = Map.groupBy(signatures, ({ pod }) => pod.spec.nodeName ?? '');
  const groups = [...byNode.values()].map((own) => own.map((item) => listControls(context, workload, item)));
  const controls = groups.map((group) => group.find(({ length }) => length >= minControls));
  const [first] = signatures;
  if (first === undefined || controls.includes(undefined)) return undefined;
  if (signatures.some((item) => worksWithoutRelease(context.cluster, workload, item))) return undefined;
  if (signatures.some((item) => mayOverloadNode(context.cluster, workload, item))) return undefined;
  const neighbors = [...new Set(controls.flatMap((group) => group ?? []))];
  return { nodes: [...byNode.keys()], neighbors, signature: first, hidesRelease: hidesRelease(workload, signatures) };
}

/** A pod that starts on a failing node fails there whether or not its release is sound. */
function hidesRelease({ view, releases }: Workload, signatures: readonly FailureSignature[]): boolean {
  const followsRelease = ({ onsets }: FailureSignature) =>
    releases.some(({ at }) => onsets.some((onset) => isWithin(at, onset, nearSeconds)));
  const untried = signatures.filter((signature) => hasNeverWorked(signature) && followsRelease(signature));
  return untried.length === view.pods.length;
}

function hasNeverWorked({ pod, onsets }: FailureSignature): boolean {
  const createdAt = parseInstant(pod.metadata.creationTimestamp);
  return createdAt !== undefined && onsets.every((onset) => secondsBetween(createdAt, onset) < startupSeconds);
}

/**
 * Whether a pod of an earlier revision works on the same node, which is a closer control than any neighbor. It says
 * nothing about a pod that cannot start, because it already runs.
 */
function worksWithoutRelease(cluster: ClusterState, { view }: Workload, { pod, outcome }: FailureSignature): boolean {
  const failing = listFailureSignatures(cluster, view).map((signature) => signature.pod);
  const working = view.olderPods.filter((older) => isReady(older) && !failing.includes(older));
  return outcome !== 'not-started' && working.some(({ spec }) => spec.nodeName === pod.spec.nodeName);
}

/** Lists the workloads on the node of a pod that fail with it, and that have no reason of their own to. */
function listControls({ cluster, rules, get }: ClusterContext, workload: Workload, own: FailureSignature): Workload[] {
  const { nodeName } = own.pod.spec;
  const others = rules.listWorkloadsOn(nodeName).filter((view) => view !== workload.view);
  const failing = others.filter((view) =>
    listFailureSignatures(cluster, view).some(
      (other) => other.pod.spec.nodeName === nodeName && failsInSameWay(own, other) && failsAtSameTime(own, other),
    ),
  );
  // A daemon seldom has a probe, and gets its resources first.
  const comparable = others.filter((view) => view.kind !== 'DaemonSet' || failing.includes(view));
  if (failing.length < minControls || failing.length + 1 < minFailingShare * (comparable.length + 1)) return [];
  return failing
    .slice(0, maxNeighbors)
    .map((view) => get(toTarget(view)))
    .filter(isWorkload)
    .filter((neighbor) => isUnrelated(neighbor, workload) && isUnchanged(cluster, neighbor, workload, own))
    .filter((neighbor) => !mayOverloadNode(cluster, neighbor, own));
}

/** Most applications exit with 1 and fail a probe with 503, whatever is wrong. So they must report the same error too. */
const failsInSameWay = (own: FailureSignature, other: FailureSignature): boolean =>
  isImposed(own)
    ? hasSameOutcome(own, other)
    : own.outcome !== 'unready' && own.reports.length > 0 && failsAlike(own, other);

/** A pod that has never worked has its start as a reason, unless the other had recently begun to fail then. */
function failsAtSameTime(own: FailureSignature, other: FailureSignature): boolean {
  const createdAt = parseInstant(own.pod.metadata.creationTimestamp);
  if (createdAt && hasNeverWorked(own))
    return other.onsets.some((onset) => onset < createdAt && isWithin(onset, createdAt, recentSeconds));
  return own.onsets.some((onset) => other.onsets.some((time) => isWithin(onset, time, sameTimeSeconds)));
}

const isWithin = (a: Instant, b: Instant, seconds: number): boolean => Math.abs(secondsBetween(a, b)) <= seconds;

/** A workload that the subject calls, or that calls the subject or anything else that fails, may fail for that reason. */
function isUnrelated(neighbor: Workload, subject: Workload): boolean {
  const listCalled = (from: Workload) => listReachable([from], 'calls', 'feeds').slice(1);
  return (
    !listCalled(subject).includes(neighbor) &&
    !listCalled(neighbor).some((called) => called === subject || isReported(called))
  );
}

/** Whether a neighbor was changed neither around its own failure or that of the subject, nor together with the subject. */
function isUnchanged(
  cluster: ClusterState,
  neighbor: Workload,
  subject: Workload,
  { onsets }: FailureSignature,
): boolean {
  const isRecent = (at: Instant) => onsets.some((onset) => secondsBetween(at, onset) <= recentSeconds);
  const neighborOnsets = listFailureSignatures(cluster, neighbor.view).flatMap((signature) => signature.onsets);
  const times = [...onsets, ...neighborOnsets, ...subject.releases.map(({ at }) => at).filter(isRecent)];
  return !neighbor.releases.some(({ at }) => times.some((time) => isWithin(at, time, nearSeconds)));
}

/** Whether a workload may take from its neighbors what they lack: it uses much more, or was just told to. */
function mayOverloadNode(cluster: ClusterState, { view, releases }: Workload, { pod, onsets }: FailureSignature) {
  const { cpu, memory } = getDegradation(cluster, view);
  const asksForMore = releases
    .filter(({ at }) => onsets.some((onset) => at <= onset && isWithin(at, onset, nearSeconds)))
    .some(({ fields }) => fields.some(({ diff }) => diff !== undefined && hasGrown(diff)));
  const pods = view.pods.filter(({ spec }) => spec.nodeName === pod.spec.nodeName);
  return cpu.length + memory.length > 0 || asksForMore || useMostOfNode(cluster, pods, pod.spec.nodeName);
}

function useMostOfNode(cluster: ClusterState, pods: readonly Pod[], name: string | undefined): boolean {
  const allocatable = listNodeInfos(cluster)?.find(({ node }) => node.metadata.name === name)?.node.status?.allocatable;
  const usages = pods.flatMap((pod) =>
    pod.spec.containers.flatMap((item) => getContainerUsage(cluster, pod, item) ?? []),
  );
  const isMost = (resource: 'cpu' | 'memory', usage: 'cpuCores' | 'memoryBytes') => {
    const total = parseQuantity(allocatable?.[resource]);
    return (
      total !== undefined && usages.reduce((sum, item) => sum + (item[usage] ?? 0), 0) > quantityToNumber(total) / 2
    );
  };
  return isMost('cpu', 'cpuCores') || isMost('memory', 'memoryBytes');
}
