import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { asRecord } from '../state/parse.ts';

/** Annotations that controllers and clients write for their own bookkeeping, by prefix. */
const routineAnnotations = [
  'kubectl.kubernetes.io/last-applied-configuration',
  'deployment.kubernetes.io/',
  'deprecated.daemonset.template.generation',
  'autoscaling.alpha.kubernetes.io/',
  'control-plane.alpha.kubernetes.io/leader',
  'rollout.argoproj.io/revision',
  'rollout.argoproj.io/workload-generation',
  'reconcile.fluxcd.io/',
  'cloud.google.com/neg-status',
  'field.cattle.io/publicEndpoints',
];
/** Taints that follow a node's conditions or an autoscaler's plans. Cordoning also sets `spec.unschedulable`. */
const routineTaint = /^(?:node\.(?:cloudprovider\.)?kubernetes\.io\/|DeletionCandidateOfClusterAutoscaler$)/;
const nodeVersions = ['kubeletVersion', 'containerRuntimeVersion', 'kernelVersion', 'osImage'];

type Fields = Record<string, unknown>;
const filterFields = (value: unknown, keep: (name: string) => boolean): Fields =>
  Object.fromEntries(Object.entries(asRecord(value)).filter(([name]) => keep(name)));
const omitFields = (value: unknown, ...names: string[]): Fields => filterFields(value, (name) => !names.includes(name));

/**
 * Returns what users set on an object. It has no status, no metadata that the API server assigns, and no fields that
 * controllers routinely write. It is not redacted.
 *
 * A node is reduced to its labels, taints, `spec.unschedulable` and the versions in `status.nodeInfo`.
 */
export function getDesiredState(object: KubeObject): KubeObject {
  const { apiVersion, kind, metadata } = object;
  const { name, namespace, labels } = metadata;
  const annotations = filterFields(
    metadata.annotations,
    (key) => kind !== 'Node' && !routineAnnotations.some((prefix) => key.startsWith(prefix)),
  ) as Record<string, string>;
  return {
    apiVersion,
    kind,
    metadata: {
      name,
      ...(namespace !== undefined && { namespace }),
      ...(labels && Object.keys(labels).length > 0 && { labels }),
      ...(Object.keys(annotations).length > 0 && { annotations }),
    },
    ...getBody(object),
  };
}

/**
 * Returns what creates a deleted object again: its desired state and, for a Service, its cluster IPs. Clients that
 * resolve a name only when they start, as nginx does, would never reach a new address.
 */
export function getManifest(object: KubeObject): KubeObject {
  const desired = getDesiredState(object);
  return object.kind === 'Service' ? { ...desired, spec: asRecord(object.spec) } : desired;
}

function getBody(object: KubeObject): Fields {
  const body = omitFields(object, 'apiVersion', 'kind', 'metadata', 'status');
  const spec = asRecord(object.spec);
  switch (object.kind) {
    case 'Node': {
      const taints = [spec.taints ?? []].flat().filter((taint) => !routineTaint.test(String(asRecord(taint).key)));
      return {
        spec: { ...(taints.length > 0 && { taints }), ...(spec.unschedulable === true && { unschedulable: true }) },
        status: { nodeInfo: filterFields(asRecord(object.status).nodeInfo, (name) => nodeVersions.includes(name)) },
      };
    }
    case 'Service':
      return spec.clusterIP === 'None' ? body : { ...body, spec: omitFields(spec, 'clusterIP', 'clusterIPs') };
    case 'ServiceAccount':
      // Before Kubernetes 1.24, a controller lists a generated token here.
      return omitFields(body, 'secrets');
    case 'ClusterRole':
      return body.aggregationRule ? omitFields(body, 'rules') : body;
    default:
      return body;
  }
}
