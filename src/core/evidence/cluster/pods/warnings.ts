import type { KubeEvent, KubeObject, Pod } from '../../../../contracts/kubernetes/core.ts';
import { isSameInstance, normalizeEvent } from '../../state/events.ts';
import { parseEvents } from '../../state/parse.ts';
import type { ClusterState } from '../../types.ts';
import { ageSeconds } from './pod-state.ts';

/** A kubelet reports a lasting problem only every five minutes, so a warning of this age may still apply. */
const ongoingSeconds = 600;
/** The API server keeps events this long by default. */
const retainedSeconds = 3600;

/** Warning events by how much they say about the present. */
export interface Warnings {
  /** About unhealthy pods, pods whose state is unknown, and other kinds. */
  current: KubeObject[];
  /** About pods that are healthy or gone, but either recent or the only record of why a pod was replaced. */
  earlier: KubeObject[];
  old: KubeObject[];
}

/**
 * Groups the warnings among events. One without a time counts as recent.
 *
 * @param unhealthy - The pods that are failing or failed recently.
 * @param isRelevant - Whether an event is about a workload of the incident.
 */
export function groupWarnings(
  cluster: ClusterState,
  events: readonly KubeObject[],
  unhealthy: readonly Pod[],
  isRelevant: (event: KubeObject) => boolean,
): Warnings {
  const failing = new Set(unhealthy.map(({ metadata }) => `${metadata.namespace}/${metadata.name}`));
  function classify(event: KubeEvent): keyof Warnings {
    const { kind, name = '', namespace = event.metadata.namespace } = event.involvedObject ?? {};
    if (kind !== 'Pod' || failing.has(`${namespace}/${name}`)) return 'current';
    const pod = cluster.get({ kind, namespace, name });
    if (pod.is === 'unknown') return 'current';
    const isGone = pod.is !== 'found' || !isSameInstance(event, pod.object);
    const age = ageSeconds(normalizeEvent(event).last, cluster.at) ?? 0;
    return age <= (isGone && isRelevant(event) ? retainedSeconds : ongoingSeconds) ? 'earlier' : 'old';
  }
  const warnings = parseEvents(events.filter(({ type }) => type === 'Warning')).valid;
  return { current: [], earlier: [], old: [], ...Object.groupBy(warnings, classify) };
}
