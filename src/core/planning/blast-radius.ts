import { type KubeObject, LabelSelector, type Pod, serviceNameLabel } from '../../contracts/kubernetes/core.ts';
import type { BlastRadius } from '../../contracts/remediation/plan.ts';
import type { Write } from '../actions/action.ts';
import { listKnown } from '../actions/edit.ts';
import { splitEviction } from '../actions/objects/define.ts';
import { getWrittenObject } from '../actions/sequence.ts';
import { getServicesByName } from '../evidence/cluster/network/resolve.ts';
import { getRouteBackends } from '../evidence/cluster/network/routes.ts';
import { matchesServiceSelector } from '../evidence/cluster/network/services.ts';
import { getPodOwner, isDaemonOrStaticPod } from '../evidence/cluster/nodes/node-pods.ts';
import { isActivePod } from '../evidence/cluster/pods/pod-state.ts';
import { listPvcReferences } from '../evidence/cluster/storage/pvcs.ts';
import { isWorkloadKind } from '../evidence/cluster/workloads/kinds.ts';
import { matchesLabelSelector } from '../evidence/cluster/workloads/label-selector.ts';
import { normalizeWorkload } from '../evidence/cluster/workloads/normalize.ts';
import { listOperatedWorkloads } from '../evidence/cluster/workloads/operated-workloads.ts';
import { toTarget } from '../evidence/finding.ts';
import { toObjectKey, toTargetKey } from '../evidence/format.ts';
import { asRecord, parsePods, parseServices } from '../evidence/state/parse.ts';
import type { ClusterState } from '../evidence/types.ts';

/** Counts the workloads and pods that writes affect, directly or through the changed objects, and lists their Services. */
export function computeBlastRadius(writes: readonly Write[], cluster: ClusterState): BlastRadius {
  const objects = writes.flatMap(splitEviction).flatMap(listVersions);
  const groups = objects.flatMap((object) => listAffectedPods(cluster, object));
  // A workload counts once, with the larger of its old and new size.
  const sizes = new Map<string, number>();
  for (const { key, replicas } of groups) sizes.set(key, Math.max(sizes.get(key) ?? 0, replicas));
  // Its size includes the pods that the plan also deletes.
  for (const { key, owner } of groups) if (key !== owner && sizes.get(owner)) sizes.delete(key);
  const services = [
    ...objects.filter(({ kind }) => kind === 'Service'),
    ...groups.flatMap((group) => listSelectingServices(cluster, group)),
  ];
  return {
    workloads: new Set(groups.map(({ owner }) => owner)).size,
    replicas: [...sizes.values()].reduce((sum, size) => sum + size, 0),
    services: [...new Set(services.map(({ metadata }) => metadata.name))].sort(),
  };
}

/** Returns the object before and after a write. */
const listVersions = (write: Write): KubeObject[] =>
  write.verb === 'patch' ? [write.object, getWrittenObject(write)] : [write.object];

/** One pod, or all pods of a workload. */
interface PodGroup {
  key: string;
  owner: string;
  namespace: string | undefined;
  labels: Readonly<Record<string, string>>;
  replicas: number;
}

function listAffectedPods(cluster: ClusterState, object: KubeObject): PodGroup[] {
  const { namespace } = object.metadata;
  // Mendgate cannot tell what a custom resource without workloads affects, so that counts for its whole namespace.
  const operated = listOperatedWorkloads(cluster, toTarget(object));
  if (operated.length > 0) return operated.flatMap((item) => listAffectedPods(cluster, item));
  const workload = object.kind !== 'Pod' && isWorkloadKind(object.kind) ? normalizeWorkload(object) : undefined;
  if (workload !== undefined && 'value' in workload) {
    const { spec, status } = workload.value;
    const key = toObjectKey(object);
    return [
      {
        key,
        owner: key,
        namespace,
        labels: spec.template.metadata?.labels ?? {},
        replicas: Number(status?.desiredNumberScheduled ?? spec.replicas ?? 1),
      },
    ];
  }
  return parsePods(listKnown(cluster, 'Pod', namespace))
    .valid.filter((pod) => isActivePod(pod) && affectsPod(cluster, object, pod))
    .map((pod) => ({
      key: toObjectKey(pod),
      owner: toTargetKey(getPodOwner(pod)),
      namespace: pod.metadata.namespace,
      labels: pod.metadata.labels ?? {},
      replicas: 1,
    }));
}

function affectsPod(cluster: ClusterState, object: KubeObject, pod: Pod): boolean {
  const { name, namespace, labels } = object.metadata;
  const spec = asRecord(object.spec);
  switch (object.kind) {
    case 'Pod':
      return pod.metadata.name === name;
    case 'Node':
      return pod.spec.nodeName === name && !isDaemonOrStaticPod(pod);
    case 'Service':
      return selectsLabels(object, pod.metadata.labels ?? {});
    case 'EndpointSlice': {
      const service = getServicesByName(cluster, namespace)?.get(labels?.[serviceNameLabel] ?? '');
      return service !== undefined && affectsPod(cluster, service, pod);
    }
    case 'Ingress':
    case 'HTTPRoute':
      return getRouteBackends(object)
        .flatMap(({ namespace, service }) => getServicesByName(cluster, namespace)?.get(service) ?? [])
        .some((service) => affectsPod(cluster, service, pod));
    case 'NetworkPolicy':
    case 'PodDisruptionBudget':
      return matchesLabelSelector(
        LabelSelector.safeParse(spec.podSelector ?? spec.selector).data ?? {},
        pod.metadata.labels,
      );
    case 'HorizontalPodAutoscaler':
      return getPodOwner(pod).name === asRecord(spec.scaleTargetRef).name;
    case 'PersistentVolumeClaim':
      return listPvcReferences(pod).some(({ claim }) => claim === name);
    case 'ServiceAccount':
      return pod.spec.serviceAccountName === name;
    // The consumers of a ConfigMap count through their own restart steps, and no running pod uses a new class.
    case 'ConfigMap':
    case 'StorageClass':
      return false;
    // Any other object, such as a ResourceQuota, applies to its whole namespace.
    default:
      return true;
  }
}

const listSelectingServices = (cluster: ClusterState, { namespace, labels }: PodGroup): KubeObject[] =>
  listKnown(cluster, 'Service', namespace).filter((service) => selectsLabels(service, labels));

/** An unparsable Service is assumed to match. */
function selectsLabels(object: KubeObject, labels: PodGroup['labels']): boolean {
  const [service] = parseServices([object]).valid;
  return service === undefined || matchesServiceSelector(service, { labels });
}
