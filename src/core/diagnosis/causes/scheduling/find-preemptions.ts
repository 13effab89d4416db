import { type Instant, parseInstant, secondsBetween } from '../../../../contracts/common/time.ts';
import type { KubeObject, Pod } from '../../../../contracts/kubernetes/core.ts';
import { shortenAround } from '../../../../text/excerpt.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { isDaemonOrStaticPod } from '../../../evidence/cluster/nodes/node-pods.ts';
import { findCondition } from '../../../evidence/cluster/pods/pod-state.ts';
import type { WorkloadView } from '../../../evidence/cluster/workloads/workload-view.ts';
import type { Evidence } from '../../../evidence/finding.ts';
import { getObjectEvents } from '../../../evidence/state/events.ts';
import { parseEvents, parsePods } from '../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../evidence/types.ts';

/** A preempting pod stays pending for about the termination grace period of the preempted pods. */
const preemptorWaitSeconds = { min: 2, max: 300 };
/** Pods created this close to a rollout or scaling event are not attributed to preemption. */
const scalingWindowSeconds = 60;

const getPriority = ({ spec }: Pod): number => (typeof spec.priority === 'number' ? spec.priority : 0);
const getScheduledTime = ({ status }: Pod): Instant | undefined =>
  parseInstant(findCondition(status?.conditions, 'PodScheduled')?.lastTransitionTime);
const getCreationTime = ({ metadata }: Pod): Instant | undefined => parseInstant(metadata.creationTimestamp);

/**
 * Infers preemption from timestamps, because events expire after an hour. Looks for a higher-priority pod that was
 * briefly pending and was scheduled just after a still unscheduled pod of this workload was recreated.
 */
function inferPreemption(cluster: ClusterState, view: WorkloadView): { count: number; last: Evidence } | undefined {
  const unscheduled = view.problems.flatMap(({ pod }) => (pod.spec.nodeName === undefined ? [pod] : []));
  const listed = cluster.list('Pod', undefined);
  if (unscheduled.length === 0 || listed.is === 'unknown') return undefined;
  const allPods = parsePods(listed.objects).valid;
  for (const pod of unscheduled) {
    const recreatedAt = getCreationTime(pod);
    if (recreatedAt === undefined || wasScaledOrUpdatedAt(cluster, view, recreatedAt)) continue;
    const preemptor = allPods.find(
      (other) =>
        getPriority(other) > getPriority(pod) && !isDaemonOrStaticPod(other) && wasPendingAt(other, recreatedAt),
    );
    if (preemptor !== undefined)
      return {
        count: unscheduled.length,
        last: {
          from: citeObject(preemptor),
          message: `has a higher priority (${getPriority(preemptor)} > ${getPriority(pod)}) and was scheduled just after ${pod.metadata.name} was recreated`,
        },
      };
  }
  return undefined;
}

function wasPendingAt(preemptor: Pod, recreatedAt: Instant): boolean {
  const [createdAt, scheduledAt] = [getCreationTime(preemptor), getScheduledTime(preemptor)];
  if (preemptor.spec.nodeName === undefined || createdAt === undefined || scheduledAt === undefined) return false;
  const waited = secondsBetween(createdAt, scheduledAt);
  return (
    createdAt <= recreatedAt &&
    recreatedAt <= scheduledAt &&
    waited >= preemptorWaitSeconds.min &&
    waited <= preemptorWaitSeconds.max
  );
}

/** Whether the workload was created, updated or scaled at about the given time. */
function wasScaledOrUpdatedAt(cluster: ClusterState, { object, current }: WorkloadView, recreatedAt: Instant): boolean {
  const isNear = (time: Instant | undefined) =>
    time !== undefined && Math.abs(secondsBetween(time, recreatedAt)) <= scalingWindowSeconds;
  const events = getObjectEvents(cluster, object);
  return (
    isNear(current?.createdAt) ||
    isNear(parseInstant(object.metadata.creationTimestamp)) ||
    (events.is === 'found' && events.events.some(({ reason, last }) => /Scal/.test(reason) && isNear(last)))
  );
}

/** How often a workload's pods were preempted, with the latest evidence. */
export interface Preemption {
  count: number;
  last: Evidence;
  /** The time of the latest event, if known. */
  at?: string;
}
type PreemptionIndex = Map<string, Preemption>;
const eventIndexCache = new WeakMap<readonly KubeObject[], PreemptionIndex>();
const podIndexCache = new WeakMap<readonly Pod[], PreemptionIndex>();

/** Indexes by pod name and by the owner names derived from it, because preempted pods are usually deleted. */
function recordPreemption(index: PreemptionIndex, pod: string, last: Evidence, count = 1, at?: string): void {
  const ownerNames = [/-[a-z0-9]{1,10}-[a-z0-9]{5}$/, /-(?:[a-z0-9]{5}|\d{1,5})$/].map((suffix) =>
    pod.replace(suffix, ''),
  );
  for (const ownerName of new Set([pod, ...ownerNames]))
    index.set(ownerName, { count: (index.get(ownerName)?.count ?? 0) + count, last, ...(at !== undefined && { at }) });
}

/** Includes all retained events, regardless of age. */
function indexPreemptionEvents(cluster: ClusterState, namespace: string | undefined): PreemptionIndex | undefined {
  const listed = cluster.list('Event', namespace);
  if (listed.is === 'unknown') return undefined;
  let index = eventIndexCache.get(listed.objects);
  if (index !== undefined) return index;
  index = new Map();
  for (const event of parseEvents(listed.objects.filter((object) => object.reason === 'Preempted')).valid) {
    const { metadata, involvedObject, message = '', count = 1 } = event;
    const last = { from: citeObject({ kind: 'Event', metadata }), message: shortenAround(message, 300) };
    if (involvedObject?.name !== undefined)
      recordPreemption(
        index,
        involvedObject.name,
        last,
        Math.max(1, count),
        String(event.lastTimestamp ?? event.eventTime ?? ''),
      );
  }
  eventIndexCache.set(listed.objects, index);
  return index;
}

/** Reads preemptions from the status of terminated and terminating pods. */
function indexPreemptedPods(cluster: ClusterState, namespace: string | undefined): PreemptionIndex | undefined {
  const listed = cluster.list('Pod', namespace);
  if (listed.is === 'unknown') return undefined;
  const pods = parsePods(listed.objects).valid;
  let index = podIndexCache.get(pods);
  if (index !== undefined) return index;
  index = new Map();
  for (const pod of pods) {
    const disruption = findCondition(pod.status?.conditions, 'DisruptionTarget');
    if (disruption?.reason !== 'PreemptionByScheduler' && pod.status?.reason !== 'Preempted') continue;
    const message = disruption?.message ?? pod.status?.message ?? 'preempted';
    recordPreemption(index, pod.metadata.name, { from: citeObject(pod), message: shortenAround(message, 300) });
  }
  podIndexCache.set(pods, index);
  return index;
}

/** Summarizes the Preempted events of a workload's pods, whether or not the pods were replaced. */
export const findPreemptionEvents = (cluster: ClusterState, view: WorkloadView): Preemption | undefined =>
  indexPreemptionEvents(cluster, view.namespace)?.get(view.name);

/** Finds evidence that a workload was preempted in events, then in pod status, then in pod timestamps. */
export const findPreemption = (cluster: ClusterState, view: WorkloadView): Preemption | undefined =>
  indexPreemptionEvents(cluster, view.namespace)?.get(view.name) ??
  indexPreemptedPods(cluster, view.namespace)?.get(view.name) ??
  inferPreemption(cluster, view);
