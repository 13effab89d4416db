// The pods that a workload lost when a failure began. Often only their events are left, and most of those are not warnings.

import { addSeconds, type Instant, parseInstant } from '../../../contracts/common/time.ts';
import type { Observation } from '../../../contracts/diagnosis/observation.ts';
import type { KubeObject, Pod } from '../../../contracts/kubernetes/core.ts';
import { formatTime } from '../../../views/diagnosis/observation.ts';
import { ageSeconds, findCondition, isActivePod, isReady } from '../../evidence/cluster/pods/pod-state.ts';
import { describeTermination } from '../../evidence/cluster/pods/terminating.ts';
import { isLongRunning } from '../../evidence/cluster/workloads/kinds.ts';
import type { WorkloadView } from '../../evidence/cluster/workloads/workload-view.ts';
import { toTarget } from '../../evidence/finding.ts';
import type { Onset } from '../../evidence/logs/rates.ts';
import { compareStrings } from '../../evidence/state/cluster-state.ts';
import { isSameInstance, type NormalizedEvent, normalizeEvent, shortenMessage } from '../../evidence/state/events.ts';
import { memoizeByObject } from '../../evidence/state/list-cache.ts';
import { asRecord, parseEvents, parsePods } from '../../evidence/state/parse.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { toOrigin } from './component.ts';
import { isSinceOnset } from './onset.ts';

/** A pod is stopped and replaced within this time of the decision to remove it. */
const reactionSeconds = 60;
/** Source: the event reasons of kube-scheduler and the kubelet. */
const startReasons = ['Scheduled', 'Pulling', 'Pulled', 'Created', 'Started'];

/** A pod is named after its ReplicaSet, StatefulSet or DaemonSet. */
const toOwnerName = (pod: unknown): string => String(pod).replace(/-[a-z\d]{1,10}$/, '');

const indexByOwner = memoizeByObject((events: readonly KubeObject[]) =>
  Map.groupBy(
    events.filter(({ involvedObject }) => asRecord(involvedObject).kind === 'Pod'),
    ({ involvedObject }) => toOwnerName(asRecord(involvedObject).name),
  ),
);

/** Describes one removed pod for each reason. The pods that a rollout or a lower replica count has removed are left out. */
export function observeRemovedPods(cluster: ClusterState, view: WorkloadView, onset: Onset): Observation[] {
  const byReason = new Map<string, Observation>();
  for (const { name, events, pod } of isLongRunning(view) ? listRemovedPods(cluster, view) : []) {
    const event = findRemoval(events);
    const at = event?.last;
    if (!event || !at || at > addSeconds(onset.latest, reactionSeconds)) continue;
    if (at < onset.earliest && !isSinceOnset(at, onset)) continue;
    const replacement = findReplacement(view, name, at);
    const hasReason = event.reason !== 'Killing';
    if (!hasReason && replacement === undefined) continue;
    byReason.set(event.reason, {
      type: 'event',
      ...toOrigin(toTarget(view), event.from),
      message: `${event.reason}: ${shortenMessage(event.message)}`,
      at,
      outcome: `pod ${name} ${describeRemains(pod, cluster.at)}${replacement ? `, and its replacement ${describeReadiness(replacement)}` : ''}`,
      ...(hasReason && isSinceOnset(at, onset) && { isDisruption: true }),
    });
  }
  return [...byReason.values()];
}

/** A pod that its workload no longer counts. */
interface RemovedPod {
  name: string;
  /** Oldest first. */
  events: NormalizedEvent[];
  /** Set if it still exists. */
  pod: Pod | undefined;
}

/** Lists the pods that have events, but are no longer among those of their workload. */
function listRemovedPods(cluster: ClusterState, view: WorkloadView): RemovedPod[] {
  const listed = cluster.list('Event', view.namespace);
  if (listed.is === 'unknown') return [];
  const replicaSets = [view.current, ...view.earlier].flatMap((revision) => revision?.replicaSet ?? []);
  const owners = view.kind === 'StatefulSet' || view.kind === 'DaemonSet' ? [view.name] : replicaSets;
  const pods = new Map([...view.pods, ...view.olderPods].map((pod) => [pod.metadata.name, pod]));
  const events = parseEvents(owners.flatMap((owner) => indexByOwner(listed.objects).get(owner) ?? [])).valid;
  const orphaned = events.filter((event) => {
    const pod = pods.get(event.involvedObject?.name ?? '');
    return pod === undefined || !isSameInstance(event, pod);
  });
  const all = cluster.list('Pod', view.namespace);
  const existing = all.is === 'found' ? parsePods(all.objects).valid : [];
  return [...Map.groupBy(orphaned, ({ involvedObject }) => involvedObject?.name ?? '')].map(([name, group]) => ({
    name,
    pod: existing.find((pod) => pod.metadata.name === name && group.some((event) => isSameInstance(event, pod))),
    events: group.map(normalizeEvent).sort((a, b) => compareStrings(a.last ?? '', b.last ?? '')),
  }));
}

/** Finds the event that says why a pod was removed, or else the one with which the kubelet stopped it. */
function findRemoval(events: readonly NormalizedEvent[]): NormalizedEvent | undefined {
  const afterStart = events.slice(events.findLastIndex(({ reason }) => startReasons.includes(reason)) + 1);
  // The kubelet's own eviction is a warning. Its other warnings and back-offs are about a pod that goes on.
  const isDecision = ({ type, reason }: NormalizedEvent) =>
    reason === 'Evicted' || (type === 'Normal' && reason !== 'Killing' && reason !== 'BackOff');
  return afterStart.findLast(isDecision) ?? afterStart.findLast(({ reason }) => reason === 'Killing');
}

/** Finds the pod of the same revision that was created when another was removed. */
function findReplacement({ pods, current }: WorkloadView, removed: string, at: Instant): Pod | undefined {
  const isSimultaneous = (time: unknown) => Math.abs(ageSeconds(time, at) ?? Infinity) <= reactionSeconds;
  if (isSimultaneous(current?.createdAt)) return undefined;
  return pods.find(
    ({ metadata }) => toOwnerName(metadata.name) === toOwnerName(removed) && isSimultaneous(metadata.creationTimestamp),
  );
}

function describeRemains(pod: Pod | undefined, at: Instant): string {
  if (pod === undefined) return 'is gone';
  if (pod.metadata.deletionTimestamp) return describeTermination(pod, at);
  return isActivePod(pod) ? 'still exists' : 'has stopped';
}

function describeReadiness(pod: Pod): string {
  if (!isReady(pod)) return 'is not ready';
  const since = parseInstant(findCondition(pod.status?.conditions, 'Ready')?.lastTransitionTime);
  return since ? `has been ready since ${formatTime(since)}` : 'is ready';
}
