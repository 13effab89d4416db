import type { Pod } from '../../../../contracts/kubernetes/core.ts';
import { shortenAround } from '../../../../text/excerpt.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import type { RecommendedActionId } from '../../../../views/diagnosis/recommended-actions.ts';
import { listConsumers, type MeasuredResource, measureExcess } from '../../../evidence/cluster/nodes/evictions.ts';
import { findForkFailures } from '../../../evidence/cluster/nodes/fork-failures.ts';
import { describeNodePods, listPodsOnNode } from '../../../evidence/cluster/nodes/node-pods.ts';
import { forNode, getNodeCondition, type NodeView } from '../../../evidence/cluster/nodes/node-view.ts';
import { ageSeconds, findCondition } from '../../../evidence/cluster/pods/pod-state.ts';
import { hasFailed } from '../../../evidence/cluster/workloads/ownership.ts';
import { createFinding, type Evidence } from '../../../evidence/finding.ts';
import { formatCondition } from '../../../evidence/format.ts';
import { listKnownEvents } from '../../../evidence/state/events.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { type Cause, defineCause } from '../cause.ts';
import type { Fix } from '../fix.ts';
import { vacateNode } from '../fixes/nodes.ts';

interface PressureRule {
  fixes?: readonly Fix[];
  id: string;
  title: string;
  summary: string;
  condition: 'MemoryPressure' | 'DiskPressure' | 'PIDPressure';
  /** Matches the status message of a pod that was evicted for this resource. */
  resource: RegExp;
  measured?: MeasuredResource;
  /** Matches the kubelet's node events, formatted as `reason: message`. */
  events: RegExp;
  /** Finds supporting evidence in application logs. */
  findLogEvidence?(cluster: ClusterState, node: string): Evidence[];
  recommendations: readonly { id: RecommendedActionId; message: (node: string) => string }[];
}

const rules: readonly PressureRule[] = [
  {
    id: 'node.memory-pressure',
    title: 'MemoryPressure: node is low on memory',
    summary: 'is running out of memory',
    condition: 'MemoryPressure',
    measured: 'memory',
    resource: /low on resource: memory|MemoryPressure/,
    events: /^EvictionThresholdMet: .{0,60}memory/i,
    recommendations: [
      { id: 'node.cordon', message: (node) => `Cordon ${node} while it is low on memory` },
      {
        id: 'pod.evict',
        message: (node) =>
          `Evict the pods on ${node} that use more memory than they request, and correct their requests`,
      },
    ],
  },
  {
    id: 'node.disk-pressure',
    title: 'DiskPressure: node is low on disk space',
    summary: 'is running out of disk space',
    condition: 'DiskPressure',
    measured: 'ephemeral-storage',
    resource: /low on resource: (?:ephemeral-storage|inodes|nodefs|imagefs)|DiskPressure/,
    // ImageGCFailed also occurs during kubelet startup, so it counts only if space had to be freed.
    events:
      /^(?:EvictionThresholdMet: .{0,60}(?:storage|inodes|nodefs|imagefs)|FreeDiskSpaceFailed|ImageGCFailed: .{0,200}wanted to free)/i,
    recommendations: [
      {
        id: 'escalate',
        message: (node) => `Free disk space on ${node} (unused images, logs, ephemeral storage), or enlarge the disk`,
      },
      { id: 'node.cordon', message: (node) => `Cordon ${node} until disk space is available` },
    ],
    fixes: vacateNode,
  },
  {
    id: 'node.pid-pressure',
    title: 'PIDPressure: node is low on process IDs',
    summary: 'is running out of process IDs',
    condition: 'PIDPressure',
    resource: /low on resource: pids|PIDPressure/,
    events: /^EvictionThresholdMet: .{0,60}pids/i,
    findLogEvidence: findForkFailures,
    recommendations: [
      {
        id: 'workload.restart',
        message: (node) => `Find the pod on ${node} that leaks processes, restart it and fix the leak`,
      },
    ],
  },
];

/** Recent events count too, because the condition can alternate between True and False as pods are evicted. */
const recentSeconds = 900;

/** A single eviction is not enough evidence. */
const minEvictions = 2;

/** Detects node-pressure conditions, with one analyzer each for memory, disk and process IDs. */
export const pressureCauses: readonly Cause[] = rules.map((pressure) => {
  const { id, title, summary } = pressure;
  const findConsumer = (cluster: ClusterState, name: string) =>
    pressure.measured && listConsumers(cluster, pressure.measured).find(({ node }) => node === name);
  return defineCause({
    id,
    title,
    summary,
    kinds: ['Node'],
    requiredKinds: ['Node', 'Pod', 'Event'],
    facts: {},
    fixes: pressure.fixes,
    recommendations: pressure.recommendations.map((remediation) => remediation.id),
    detect: forNode((cluster, view) => {
      const condition = getNodeCondition(view, pressure.condition);
      const isActive = condition?.status === 'True';
      const activeSeconds = isActive ? ageSeconds(condition.lastTransitionTime, cluster.at) : 0;
      const warnings = [
        ...findPressureEvents(cluster, view, pressure, activeSeconds),
        ...(pressure.findLogEvidence?.(cluster, view.name) ?? []),
      ];
      const evicted = listEvictedPods(cluster, view, pressure);
      const recentlyEvicted = evicted.filter((pod) => (getEvictionAge(pod, cluster) ?? recentSeconds) < recentSeconds);
      if (!isActive && warnings.length === 0 && recentlyEvicted.length < minEvictions) return { is: 'healthy' };
      const conditionEvidence: Evidence[] = isActive
        ? [{ from: citeObject(view.candidate), message: formatCondition(condition) }]
        : [];
      const consumer = findConsumer(cluster, view.name);
      return createFinding({
        view: view.candidate,
        confidence: isActive ? 'confirmed' : 'possible',
        evidence: [
          ...conditionEvidence,
          ...(consumer ? [consumer.evidence] : []),
          ...warnings,
          ...toEvictionEvidence(isActive ? evicted : recentlyEvicted),
          ...describeNodePods(cluster, view.name),
        ],
        facts: {},
        causedBy: consumer?.pods.length ? [consumer.owner] : undefined,
        recommendations: pressure.recommendations.map((remediation) => ({
          id: remediation.id,
          message: remediation.message(view.name),
        })),
      });
    }),
  });
});

/** @param activeSeconds - For how long the node has had the condition. Its events count for as long as that lasts. */
function findPressureEvents(
  cluster: ClusterState,
  view: NodeView,
  { events }: PressureRule,
  activeSeconds = 0,
): Evidence[] {
  return listKnownEvents(cluster, view.candidate)
    .filter(
      ({ reason, message, last }) =>
        events.test(`${reason}: ${message}`) &&
        (ageSeconds(last, cluster.at) ?? Infinity) < recentSeconds + activeSeconds,
    )
    .slice(-2)
    .map(({ from, reason, message }) => ({ from, message: `${reason}: ${shortenAround(message, 300)}` }));
}

function listEvictedPods(cluster: ClusterState, { name }: NodeView, { resource }: PressureRule): Pod[] {
  const nodePods = listPodsOnNode(cluster, name);
  if (nodePods.is === 'unknown') return [];
  return nodePods.unready.filter(
    (pod) => hasFailed(pod) && pod.status?.reason === 'Evicted' && resource.test(pod.status.message ?? ''),
  );
}

/** Falls back to the pod's age, because older kubelets do not record the eviction time. */
const getEvictionAge = ({ metadata, status }: Pod, cluster: ClusterState): number | undefined =>
  ageSeconds(
    findCondition(status?.conditions, 'DisruptionTarget')?.lastTransitionTime ?? metadata.creationTimestamp,
    cluster.at,
  );

function toEvictionEvidence(evicted: readonly Pod[]): Evidence[] {
  const [first] = evicted.toSorted((a, b) => measureExcess([b.status ?? {}]) - measureExcess([a.status ?? {}]));
  if (first === undefined) return [];
  const more = evicted.length > 1 ? ` (and ${evicted.length - 1} more pods)` : '';
  return [{ from: citeObject(first), message: `evicted: ${(first.status?.message ?? '').slice(0, 200)}${more}` }];
}
