import type { Deployment, KubeObject, Pod, PodTemplate } from '../../../../contracts/kubernetes/core.ts';
import { asRecord } from '../../state/parse.ts';
import { isActivePod } from '../pods/pod-state.ts';

type OwnerReferences = KubeObject['metadata']['ownerReferences'];

const controllerKind = /^(?:Deployment|(?:Replica|Stateful|Daemon)Set|ReplicationController|(?:Cron)?Job|Node)$/;
const kubernetesApi = /^(?:v1$|\w+\/|[\w.]+\.k8s\.io\/)/;

/**
 * Returns the reference to an object's controller. Some operators omit `controller`. Without it, an owner only ties the
 * object's deletion to its own if it is a Kubernetes kind that runs nothing, or if the object is a one-off pod.
 */
export const getController = ({ metadata, spec }: Pick<KubeObject, 'metadata'> & { spec?: unknown }) =>
  metadata.ownerReferences?.find(
    ({ controller, kind, apiVersion }) =>
      controller ??
      (controllerKind.test(kind) ||
        !(kubernetesApi.test(String(apiVersion)) || asRecord(spec).restartPolicy === 'Never')),
  );

/** Whether an object is a pod without a controller, which nothing recreates. */
export const isBarePod = (object: KubeObject): boolean => object.kind === 'Pod' && getController(object) === undefined;

/** Whether the owner references point to this object. */
export const isOwner = (owner: KubeObject, references: OwnerReferences): boolean =>
  (references ?? []).some(
    (reference) =>
      reference.kind === owner.kind &&
      reference.name === owner.metadata.name &&
      // The same name with a different UID refers to a deleted predecessor.
      (reference.uid === undefined || owner.metadata.uid === undefined || reference.uid === owner.metadata.uid),
  );

/** Lists the active pods of an owner, matching its UID where available. */
export const listOwnedPods = (pods: readonly Pod[], owner: KubeObject): Pod[] =>
  listActivePodsByOwner(pods, owner.kind, owner.metadata.name).filter((pod) =>
    isOwner(owner, pod.metadata.ownerReferences),
  );

/** Whether the pod is in phase Failed, as evicted pods and failed Job pods are. */
export const hasFailed = (pod: Pod): boolean => pod.status?.phase === 'Failed';

type Index = Map<string, Pod[]>;
const activeIndexCache = new WeakMap<readonly Pod[], Index>();
const failedIndexCache = new WeakMap<readonly Pod[], Index>();
/** Lists the active pods of the owner with this kind and name. */
export const listActivePodsByOwner = (pods: readonly Pod[], kind: string, name: string): Pod[] =>
  indexByOwner(pods, activeIndexCache, isActivePod).get(`${kind}/${name}`) ?? [];
/** Lists the failed pods of the owner with this kind and name. */
export const listFailedPodsByOwner = (pods: readonly Pod[], kind: string, name: string): Pod[] =>
  indexByOwner(pods, failedIndexCache, hasFailed).get(`${kind}/${name}`) ?? [];

function indexByOwner(
  pods: readonly Pod[],
  cache: WeakMap<readonly Pod[], Index>,
  include: (pod: Pod) => boolean,
): Index {
  let index = cache.get(pods);
  if (index !== undefined) return index;
  index = new Map();
  for (const pod of pods) {
    if (!include(pod)) continue;
    for (const owner of pod.metadata.ownerReferences ?? []) {
      const key = `${owner.kind}/${owner.name}`;
      const group = index.get(key);
      if (group === undefined) index.set(key, [pod]);
      else group.push(pod);
    }
  }
  cache.set(pods, index);
  return index;
}

/**
 * Whether a pod has every container of the template, with the same image and memory limit. Injected containers are
 * ignored.
 */
export const matchesTemplate = (template: PodTemplate, pod: Pod): boolean =>
  template.spec.containers.every((expected) =>
    pod.spec.containers.some(
      (container) =>
        container.name === expected.name &&
        container.image === expected.image &&
        (expected.resources?.limits?.memory === undefined ||
          expected.resources.limits.memory === container.resources?.limits?.memory),
    ),
  );

/** Whether the workload's `matchLabels` are non-empty and match the pod. */
export function workloadSelectsPod(workload: Deployment, pod: Pick<KubeObject, 'metadata'>): boolean {
  const expected = Object.entries(workload.spec.selector.matchLabels ?? {});
  return expected.length > 0 && expected.every(([key, value]) => pod.metadata.labels?.[key] === value);
}
