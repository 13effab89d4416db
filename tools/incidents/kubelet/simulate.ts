import type { V1Pod } from '@kubernetes/client-node';
import { requestOrThrow } from '../../k8s/api.ts';
import { type KubeClient, PATCH_TYPES } from '../../k8s/kube.ts';
import type { PodBehavior, PodEvent } from './behaviors.ts';
import { backdatedTimestamp, buildPodStatus, expandPlaceholders, getTargetContainer } from './pod-status.ts';

/** KWOK ignores pods and nodes with this annotation, so that the recorder can set their status. */
export const SIMULATED_ANNOTATION = 'fault.sim/played';

/** Writes a pod's status and events as a kubelet would. */
export async function simulatePod(admin: KubeClient, pod: V1Pod, behavior: PodBehavior): Promise<void> {
  const { name, namespace } = pod.metadata ?? {};
  const path = `/api/v1/namespaces/${namespace}/pods/${name}`;
  const merge = { type: PATCH_TYPES.merge };
  await requestOrThrow(admin, 'PATCH', path, { metadata: { annotations: { [SIMULATED_ANNOTATION]: 'yes' } } }, merge);
  await requestOrThrow(admin, 'PATCH', `${path}/status`, { status: buildPodStatus(pod, behavior) }, merge);
  const container = getTargetContainer(pod, behavior);
  const involvedObject = {
    apiVersion: 'v1',
    kind: 'Pod',
    name,
    namespace,
    uid: pod.metadata?.uid,
    fieldPath: `spec.${behavior.init ? 'initContainers' : 'containers'}{${container.name}}`,
  };
  for (const [index, event] of (behavior.events ?? []).entries())
    await createEvent(
      admin,
      involvedObject,
      { ...event, message: expandPlaceholders(event.message, pod, container) },
      index,
      pod.spec?.nodeName,
    );
}

type InvolvedObject = {
  kind: string;
  name?: string | undefined;
  namespace?: string | undefined;
  [field: string]: unknown;
};

/** Creates an event. Repetitions are represented by its count and timestamps. */
export async function createEvent(
  admin: KubeClient,
  involvedObject: InvolvedObject,
  event: PodEvent,
  ordinal: number,
  host?: string,
): Promise<void> {
  const { type = 'Warning', reason, message, count = 1, minutesAgo = 1, source = 'kubelet' } = event;
  const since = event.since ?? (count > 1 ? Math.max(minutesAgo, 15) : minutesAgo);
  // Events for cluster-scoped objects are stored in the `default` namespace.
  const namespace = involvedObject.namespace ?? 'default';
  await requestOrThrow(admin, 'POST', `/api/v1/namespaces/${namespace}/events`, {
    metadata: {
      name: `${involvedObject.name}.${ordinal}${Math.round(performance.now() * 1000).toString(16)}`,
      namespace,
    },
    involvedObject,
    type,
    reason,
    message,
    count,
    firstTimestamp: backdatedTimestamp(since),
    lastTimestamp: backdatedTimestamp(minutesAgo),
    source: { component: source, ...(source === 'kubelet' && host !== undefined && { host }) },
    reportingComponent: source,
    reportingInstance: '',
  });
}
