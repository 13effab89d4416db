import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import type { ControllerContext } from '../controllers/replica-sets.ts';
import { formatResourceVersion, formatTimestamp, generatePodIp, generateSuffix, generateUid } from '../identifiers.ts';
import { resolvePort } from '../pods/behavior.ts';
import type { Callee } from '../pods/calls.ts';
import { isPodRemoved, nodeName } from '../pods/status.ts';
import { getLastPodReadinessChange, getPodTimeline, isPodReady } from '../pods/timeline.ts';
import { getTraffic } from '../pods/traffic.ts';
import type { PodRecord, ServiceRecord } from '../state.ts';

/** Builds the Service object that the API returns. */
export function renderService({ object, changedAt, writes }: ServiceRecord): KubeObject {
  const { apiVersion, kind, metadata, spec } = structuredClone(object);
  return {
    apiVersion,
    kind,
    metadata: { ...metadata, resourceVersion: formatResourceVersion(changedAt, writes) },
    spec,
    status: { loadBalancer: {} },
  };
}

/** Lists the pods that a Service selects, including removed ones. A Service without a selector has none. */
function listSelectedPods({ clusterState }: ControllerContext, { object }: ServiceRecord): PodRecord[] {
  const selector = Object.entries(object.spec.selector ?? {});
  if (selector.length === 0) return [];
  return [...clusterState.pods.values()].filter((pod) => {
    const set = clusterState.replicaSets.get(`ReplicaSet/${pod.namespace}/${pod.replicaSet}`);
    const labels: Record<string, string> = { ...pod.template.metadata?.labels, 'pod-template-hash': set?.hash ?? '' };
    return pod.namespace === object.metadata.namespace && selector.every(([key, value]) => labels[key] === value);
  });
}

/** Lists the Services in a pod's namespace that the URLs in its environment point to. */
export function listCallees(controller: ControllerContext, { namespace, template }: PodRecord): Callee[] {
  return template.spec.containers
    .flatMap(({ env }) => env ?? [])
    .flatMap(({ value: url = '' }) => {
      const host = /^https?:\/\/([a-z0-9-]+)(?::\d+)?$/.exec(url)?.[1];
      const service = controller.clusterState.services.get(`Service/${namespace}/${host}`);
      if (service === undefined) return [];
      // A pod that has been removed may have served earlier requests.
      const pods = listSelectedPods(controller, service).map((pod) => getPodTimeline(pod, controller.timings));
      const hasReadyEndpoints = (at: number) => pods.some((pod) => isPodReady(pod, at));
      return { url, hasReadyEndpoints, traffic: getTraffic(controller, namespace, host) };
    });
}

/** Builds the EndpointSlice of a Service, including unready pods. Returns undefined if it has no selector. */
export function renderEndpointSlice(
  controller: ControllerContext,
  service: ServiceRecord,
  at: number,
): KubeObject | undefined {
  const { metadata, spec } = service.object;
  if (Object.keys(spec.selector ?? {}).length === 0) return undefined;
  const pods = listSelectedPods(controller, service)
    .filter((pod) => !isPodRemoved(pod, at, controller.timings))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  const timelines = pods.map((pod) => getPodTimeline(pod, controller.timings));
  const changedAt = Math.max(
    service.changedAt,
    ...timelines.map((timeline) => getLastPodReadinessChange(timeline, at)),
  );
  const name = `${metadata.name}-${generateSuffix(5, 'slice', metadata.uid ?? '')}`;
  return {
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: {
      name,
      generateName: `${metadata.name}-`,
      ...(metadata.namespace !== undefined && { namespace: metadata.namespace }),
      uid: generateUid('EndpointSlice', metadata.uid ?? ''),
      resourceVersion: formatResourceVersion(changedAt, service.writes),
      generation: 1,
      creationTimestamp: metadata.creationTimestamp ?? formatTimestamp(service.changedAt),
      labels: {
        'kubernetes.io/service-name': metadata.name,
        'endpointslice.kubernetes.io/managed-by': 'endpointslice-controller.k8s.io',
      },
      ownerReferences: [
        {
          apiVersion: 'v1',
          kind: 'Service',
          name: metadata.name,
          uid: metadata.uid ?? '',
          controller: true,
          blockOwnerDeletion: true,
        },
      ],
    },
    addressType: 'IPv4',
    endpoints: timelines.map((timeline) => {
      const ready = isPodReady(timeline, at);
      const { pod } = timeline;
      return {
        addresses: [generatePodIp(pod.uid)],
        conditions: { ready, serving: ready, terminating: pod.deletedAt !== undefined },
        nodeName,
        targetRef: { kind: 'Pod', namespace: pod.namespace, name: pod.name, uid: pod.uid },
      };
    }),
    ports: (spec.ports ?? []).map((item) => ({
      name: item.name ?? '',
      protocol: item.protocol ?? 'TCP',
      port: resolveTargetPort(item, pods[0]),
    })),
  };
}

function resolveTargetPort(
  port: { port: number; targetPort?: number | string | undefined },
  pod: PodRecord | undefined,
): number {
  const target = port.targetPort ?? port.port;
  if (typeof target === 'number') return target;
  const found = pod?.template.spec.containers
    .map((container) => resolvePort(container, target))
    .find((item) => item !== undefined);
  return found ?? port.port;
}
