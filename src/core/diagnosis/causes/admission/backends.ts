import type { Kind, KubeObject } from '../../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../../contracts/remediation/plan.ts';
import { findPodProblem } from '../../../evidence/cluster/pods/health.ts';
import { isActivePod, isReady } from '../../../evidence/cluster/pods/pod-state.ts';
import { longRunningKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { normalizeWorkload } from '../../../evidence/cluster/workloads/normalize.ts';
import { parsePods, parseServices } from '../../../evidence/state/parse.ts';
import type { ClusterState } from '../../../evidence/types.ts';

/** A Service that the API server calls. */
export interface ApiServerBackend {
  /** The webhook configuration or APIService that registers the Service. */
  source: KubeObject;
  service: { namespace: string; name: string };
}

const registrationKinds = [
  'ValidatingWebhookConfiguration',
  'MutatingWebhookConfiguration',
  'APIService',
] as const satisfies Kind[];

/** Lists the Services that the API server depends on: fail-closed admission webhooks and aggregated APIs. */
export function listApiServerBackends(cluster: ClusterState): ApiServerBackend[] {
  return registrationKinds.flatMap((kind) => {
    const listed = cluster.list(kind, undefined);
    return (listed.is === 'found' ? listed.objects : []).flatMap((source) =>
      listRequiredServices(source).map((service) => ({ source, service })),
    );
  });
}

type UntypedObject = { [key: string]: unknown } | null | undefined;

function listRequiredServices(object: KubeObject): ApiServerBackend['service'][] {
  const webhooks = Array.isArray(object.webhooks) ? (object.webhooks as UntypedObject[]) : [];
  const references = [
    (object.spec as UntypedObject)?.service,
    ...webhooks
      .filter((webhook) => webhook?.failurePolicy !== 'Ignore')
      .map((webhook) => (webhook?.clientConfig as UntypedObject)?.service),
  ];
  return references.flatMap((service) => {
    const { namespace, name } = (service ?? {}) as { namespace?: unknown; name?: unknown };
    return typeof namespace === 'string' && typeof name === 'string' ? [{ namespace, name }] : [];
  });
}

/** The health of a Service that the API server calls. */
export interface BackendHealth {
  /** Why the Service is unavailable. Undefined if it looks healthy or its state is unknown. */
  failure: string | undefined;
  /** Workloads selected by the Service. */
  workloads: readonly Target[];
}

/** Checks that a Service exists and has ready pods, and finds the workloads behind it. */
export function checkBackend(cluster: ClusterState, reference: { namespace: string; name: string }): BackendHealth {
  const unknown: BackendHealth = { failure: undefined, workloads: [] };
  const services = cluster.list('Service', reference.namespace);
  const pods = cluster.list('Pod', reference.namespace);
  if (services.is === 'unknown' || pods.is === 'unknown') return unknown;
  const service = parseServices(services.objects).valid.find((item) => item.metadata.name === reference.name);
  if (service === undefined) {
    // A snapshot may omit namespaces. Report the Service as missing only if its namespace was collected or deleted.
    const isCollected =
      pods.objects.length > 0 || services.objects.length > 0 || isNamespaceDeleted(cluster, reference.namespace);
    return isCollected
      ? { failure: `Service ${reference.namespace}/${reference.name} does not exist`, workloads: [] }
      : unknown;
  }
  const selector = Object.entries(service.spec.selector ?? {});
  if (selector.length === 0) return unknown;
  const matchesSelector = (labels: KubeObject['metadata']['labels']) =>
    selector.every(([key, value]) => labels?.[key] === value);
  const selectedPods = parsePods(pods.objects).valid.filter(
    (pod) => isActivePod(pod) && matchesSelector(pod.metadata.labels),
  );
  const workloads = longRunningKinds.flatMap((kind) => {
    const listed = cluster.list(kind, reference.namespace);
    return (listed.is === 'unknown' ? [] : listed.objects).flatMap((object): Target[] => {
      const parsed = normalizeWorkload(object);
      const isSelected = 'value' in parsed && matchesSelector(parsed.value.spec.template.metadata?.labels);
      return isSelected ? [{ kind, namespace: reference.namespace, name: object.metadata.name }] : [];
    });
  });
  if (selectedPods.length === 0)
    return { failure: `Service ${reference.namespace}/${reference.name} has no pods`, workloads };
  const isUnhealthy =
    selectedPods.every((pod) => !isReady(pod)) &&
    selectedPods.some((pod) => findPodProblem(pod, cluster.at) !== undefined);
  return {
    failure: isUnhealthy ? `Service ${reference.namespace}/${reference.name} has no ready pods` : undefined,
    workloads,
  };
}

function isNamespaceDeleted(cluster: ClusterState, namespace: string): boolean {
  const listed = cluster.list('Namespace', undefined);
  return (
    listed.is === 'found' &&
    listed.objects.length > 0 &&
    !listed.objects.some((item) => item.metadata.name === namespace)
  );
}
