import {
  EndpointSlice,
  type KubeObject,
  type Pod,
  type PodTemplate,
  type Service,
  serviceNameLabel,
} from '../../../../contracts/kubernetes/core.ts';
import { memoizeByLists } from '../../state/list-cache.ts';
import { parsePods } from '../../state/parse.ts';
import type { ClusterState, UnknownResult } from '../../types.ts';
import { isActivePod } from '../pods/pod-state.ts';
import { filterTopLevel, workloadKinds } from '../workloads/kinds.ts';
import { normalizeWorkload } from '../workloads/normalize.ts';

/** Whether the Service is annotated as global. Other clusters can serve it, so it needs no local pods. */
export const isMultiClusterService = ({ metadata }: Service): boolean =>
  Object.entries(metadata.annotations ?? {}).some(
    ([key, value]) => /(?:\/global|\/global-service)$/.test(key) && value === 'true',
  );

type LabelPairs = readonly (readonly [string, string])[];
/** Returns a Service's selector as label pairs. Empty for ExternalName Services and those without a selector. */
export const getServiceSelector = ({ spec }: Service): LabelPairs =>
  spec.type === 'ExternalName' ? [] : Object.entries(spec.selector ?? {});

const podIndexCache = new WeakMap<readonly Pod[], Map<string, Map<string | undefined, Pod[]>>>();
/** Groups active pods by their value for a label. */
function indexActivePods(label: string, pods: readonly Pod[]): ReadonlyMap<string | undefined, readonly Pod[]> {
  const byLabel = podIndexCache.get(pods) ?? new Map<string, Map<string | undefined, Pod[]>>();
  podIndexCache.set(pods, byLabel);
  const index = byLabel.get(label) ?? Map.groupBy(pods.filter(isActivePod), ({ metadata }) => metadata.labels?.[label]);
  byLabel.set(label, index);
  return index;
}

/** Lists the active pods that a Service selects, whether or not they are ready. */
export function listServicePods(
  cluster: ClusterState,
  service: Service,
): { is: 'found'; pods: readonly Pod[] } | UnknownResult {
  const [first, ...rest] = getServiceSelector(service);
  const listResult = cluster.list('Pod', service.metadata.namespace);
  if (listResult.is === 'unknown') return listResult;
  if (first === undefined) return { is: 'found', pods: [] };
  const candidates = indexActivePods(first[0], parsePods(listResult.objects).valid).get(first[1]) ?? [];
  return {
    is: 'found',
    pods: candidates.filter((pod) => rest.every(([key, value]) => pod.metadata.labels?.[key] === value)),
  };
}

/** A top-level workload with its pod template and pod labels. */
export interface WorkloadSummary {
  object: KubeObject;
  labels: Readonly<Record<string, string>>;
  template: PodTemplate;
  /** False if the workload is scaled to zero. */
  hasReplicas: boolean;
}
/** Lists the top-level workloads in a namespace (all namespaces if undefined), including those scaled to zero. */
export const listWorkloadSummaries = memoizeByLists(
  (cluster, namespace: string | undefined): readonly WorkloadSummary[] =>
    workloadKinds.flatMap((kind) => {
      const listResult = cluster.list(kind, namespace);
      return listResult.is === 'unknown' ? [] : filterTopLevel(listResult.objects).flatMap(summarizeWorkload);
    }),
);

function summarizeWorkload(object: KubeObject): WorkloadSummary[] {
  const parsed = normalizeWorkload(object);
  if ('reason' in parsed) return [];
  const { template, replicas } = parsed.value.spec;
  return [{ object, template, labels: template.metadata?.labels ?? {}, hasReplicas: replicas !== 0 }];
}

/** Lists the workloads whose pod template matches a Service's selector, including those scaled to zero. */
export function listSelectedWorkloads(cluster: ClusterState, service: Service): WorkloadSummary[] {
  const selector = getServiceSelector(service);
  if (selector.length === 0) return [];
  return listWorkloadSummaries(cluster, service.metadata.namespace).filter(({ labels }) =>
    selector.every(([key, value]) => labels[key] === value),
  );
}

/** Whether the labels match a Service's selector. An empty selector matches nothing. */
export const matchesServiceSelector = (service: Service, { labels }: Pick<WorkloadSummary, 'labels'>): boolean => {
  const selector = getServiceSelector(service);
  return selector.length > 0 && selector.every(([key, value]) => labels[key] === value);
};

/** Lists the workloads that a Service routes to, excluding those scaled to zero. */
export const listBackendWorkloads = (cluster: ClusterState, service: Service): readonly KubeObject[] =>
  listSelectedWorkloads(cluster, service).flatMap(({ object, hasReplicas }) => (hasReplicas ? [object] : []));

/**
 * Counts a Service's endpoints, ready or not. Works without permission to list pods.
 *
 * @returns Undefined if the Service has no readable EndpointSlice.
 */
export function countEndpoints(cluster: ClusterState, { metadata }: Pick<Service, 'metadata'>): number | undefined {
  const listResult = cluster.list('EndpointSlice', metadata.namespace);
  if (listResult.is === 'unknown') return undefined;
  const slices = listResult.objects.filter(({ metadata: { namespace, labels } }) => {
    const serviceName = labels?.[serviceNameLabel];
    return namespace === metadata.namespace && serviceName === metadata.name;
  });
  if (slices.length === 0) return undefined;
  const parsed = slices.map((slice) => EndpointSlice.safeParse(slice));
  return parsed.reduce((total, { data }) => total + (data === undefined ? 1 : (data.endpoints ?? []).length), 0);
}

/** Whether a Service selects a workload's pods. False for a Service without a selector. */
export function selectsWorkload(
  service: Service,
  view: { namespace: string | undefined; template: PodTemplate },
): boolean {
  if (service.metadata.namespace !== view.namespace) return false;
  const selector = Object.entries(service.spec.selector ?? {});
  const labels = view.template.metadata?.labels ?? {};
  return selector.length > 0 && selector.every(([key, value]) => labels[key] === value);
}
