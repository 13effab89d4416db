import type { V1Pod } from '@kubernetes/client-node';
import { type KubeClient, patchTypes, requestOrThrow } from '../../../../k8s/api.ts';
import type { PodBehavior, PodEvent } from './behaviors.ts';
import { buildPodStatus, expandPlaceholders, getTargetContainer, type ToTimestamp } from './status.ts';

const merge = { type: patchTypes.merge };
const getPodPath = ({ metadata }: V1Pod): string => `/api/v1/namespaces/${metadata?.namespace}/pods/${metadata?.name}`;

/** Writes a pod's status and events as a kubelet would. */
export async function reportPod(
  admin: KubeClient,
  pod: V1Pod,
  behavior: PodBehavior,
  toTimestamp: ToTimestamp,
): Promise<void> {
  const { name, namespace, uid } = pod.metadata ?? {};
  // The UID protects a StatefulSet pod that was recreated under the same name.
  const patch = { metadata: { uid }, status: buildPodStatus(pod, behavior, toTimestamp) };
  await requestOrThrow(admin, 'PATCH', `${getPodPath(pod)}/status`, patch, merge);
  const container = getTargetContainer(pod, behavior);
  const involvedObject = {
    apiVersion: 'v1',
    kind: 'Pod',
    name,
    namespace,
    uid,
    fieldPath: `spec.${behavior.init ? 'initContainers' : 'containers'}{${container.name}}`,
  };
  for (const [index, event] of (behavior.events ?? []).entries())
    await createEvent(
      admin,
      involvedObject,
      { ...event, message: expandPlaceholders(event.message, pod, container) },
      index,
      pod.spec?.nodeName,
      toTimestamp,
    );
}

type InvolvedObject = {
  kind: string;
  name?: string | undefined;
  namespace?: string | undefined;
  [field: string]: unknown;
};

/** Creates an event. Repetitions are represented by its count and timestamps. */
async function createEvent(
  admin: KubeClient,
  involvedObject: InvolvedObject,
  event: PodEvent,
  ordinal: number,
  host: string | undefined,
  toTimestamp: ToTimestamp,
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
    firstTimestamp: toTimestamp(since),
    lastTimestamp: toTimestamp(minutesAgo),
    source: { component: source, ...(source === 'kubelet' && host !== undefined && { host }) },
    reportingComponent: source,
    reportingInstance: '',
  });
}
