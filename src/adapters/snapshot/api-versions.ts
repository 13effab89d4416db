import type { Kind } from '../../contracts/kubernetes/core.ts';

type UnknownRecord = Readonly<Record<string, unknown>>;
const asRecord = (value: unknown): UnknownRecord =>
  typeof value === 'object' && value !== null ? (value as UnknownRecord) : {};
const asRecords = (value: unknown): UnknownRecord[] => (Array.isArray(value) ? value.map(asRecord) : []);

const workloads = ['apps/v1beta1', 'apps/v1beta2', 'extensions/v1beta1'];
const gateways = ['gateway.networking.k8s.io/v1beta1', 'gateway.networking.k8s.io/v1alpha2'];
const webhooks = ['admissionregistration.k8s.io/v1beta1'];

/**
 * Other API versions of each kind, found in dumps from older clusters and clients.
 *
 * @see Kubernetes documentation, "Deprecated API Migration Guide".
 */
export const alternateVersions: Partial<Record<Kind, readonly string[]>> = {
  Deployment: workloads,
  ReplicaSet: workloads,
  StatefulSet: workloads,
  DaemonSet: workloads,
  ControllerRevision: workloads,
  Event: ['events.k8s.io/v1', 'events.k8s.io/v1beta1'],
  EndpointSlice: ['discovery.k8s.io/v1beta1'],
  HorizontalPodAutoscaler: ['autoscaling/v1', 'autoscaling/v2beta1', 'autoscaling/v2beta2'],
  CronJob: ['batch/v1beta1', 'batch/v2alpha1'],
  PodDisruptionBudget: ['policy/v1beta1'],
  Ingress: ['networking.k8s.io/v1beta1', 'extensions/v1beta1'],
  IngressClass: ['networking.k8s.io/v1beta1'],
  NetworkPolicy: ['extensions/v1beta1'],
  StorageClass: ['storage.k8s.io/v1beta1'],
  PriorityClass: ['scheduling.k8s.io/v1beta1', 'scheduling.k8s.io/v1alpha1'],
  Lease: ['coordination.k8s.io/v1beta1'],
  APIService: ['apiregistration.k8s.io/v1beta1'],
  ValidatingWebhookConfiguration: webhooks,
  MutatingWebhookConfiguration: webhooks,
  Gateway: gateways,
  HTTPRoute: gateways,
};

/** Converts the fields of an object to the API version that Mendgate reads. Most kinds need no conversion. */
export function convertToCurrentVersion(kind: Kind, apiVersion: unknown, object: UnknownRecord): UnknownRecord {
  if (kind === 'Ingress' && `${apiVersion}`.endsWith('v1beta1'))
    return { ...object, spec: convertIngressSpec(object.spec) };
  if (kind === 'Event' && `${apiVersion}`.startsWith('events.k8s.io/')) return convertToCoreEvent(object);
  if (kind === 'HorizontalPodAutoscaler' && apiVersion === 'autoscaling/v2beta1')
    return { ...object, spec: convertAutoscalerSpec(object.spec) };
  return object;
}

function convertIngressSpec(input: unknown): UnknownRecord {
  const { backend, ...spec } = asRecord(input);
  const convertBackend = (legacy: unknown): unknown => {
    const { serviceName, servicePort, ...rest } = asRecord(legacy);
    if (serviceName === undefined) return legacy;
    const port = typeof servicePort === 'number' ? { number: servicePort } : { name: servicePort };
    return { ...rest, service: { name: serviceName, port } };
  };
  return {
    ...spec,
    ...(backend !== undefined && { defaultBackend: convertBackend(backend) }),
    ...(spec.rules !== undefined && {
      rules: asRecords(spec.rules).map((rule) => {
        if (rule.http === undefined) return rule;
        const paths = asRecords(asRecord(rule.http).paths).map((path) => ({
          ...path,
          backend: convertBackend(path.backend),
        }));
        return { ...rule, http: { ...asRecord(rule.http), paths } };
      }),
    }),
  };
}

/** `events.k8s.io` renamed some fields and prefixed others with `deprecated`. */
function convertToCoreEvent(object: UnknownRecord): UnknownRecord {
  const {
    regarding,
    note,
    deprecatedCount,
    deprecatedFirstTimestamp,
    deprecatedLastTimestamp,
    deprecatedSource,
    ...rest
  } = object;
  const coreFields = {
    involvedObject: regarding,
    message: note,
    count: deprecatedCount,
    firstTimestamp: deprecatedFirstTimestamp,
    lastTimestamp: deprecatedLastTimestamp,
    source: deprecatedSource,
  };
  return { ...rest, ...Object.fromEntries(Object.entries(coreFields).filter(([, value]) => value != null)) };
}

function convertAutoscalerSpec(input: unknown): UnknownRecord {
  const spec = asRecord(input);
  if (spec.metrics === undefined) return spec;
  return {
    ...spec,
    metrics: asRecords(spec.metrics).map((metric) => {
      const { targetAverageUtilization, targetAverageValue, ...resource } = asRecord(metric.resource);
      if (targetAverageUtilization === undefined && targetAverageValue === undefined) return metric;
      const target =
        targetAverageUtilization === undefined
          ? { type: 'AverageValue', averageValue: targetAverageValue }
          : { type: 'Utilization', averageUtilization: targetAverageUtilization };
      return { ...metric, resource: { ...resource, target } };
    }),
  };
}
