import { type Instant, parseInstant, secondsBetween } from '../../../../contracts/common/time.ts';
import { type KubeObject, type Pod, PodTemplate } from '../../../../contracts/kubernetes/core.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import type { ClusterState } from '../../types.ts';
import { isReady } from '../pods/pod-state.ts';
import { isOwner } from './ownership.ts';
import type { Revision } from './revisions.ts';

/** Contains the name of the pod's ControllerRevision (StatefulSet) or its hash suffix (DaemonSet). */
const revisionHashLabel = 'controller-revision-hash';
/** A revision that stayed current for this long is assumed to have been healthy. */
const assumeHealthySeconds = 3600;

/**
 * Returns the revisions of a StatefulSet or DaemonSet, newest first. Empty unless a follow-up query listed
 * ControllerRevisions.
 */
export function getControllerRevisions(
  cluster: ClusterState,
  candidate: KubeObject,
  pods: readonly Pod[],
): { current: Revision | undefined; earlier: readonly Revision[] } {
  const listed = cluster.list('ControllerRevision', candidate.metadata.namespace);
  const owned =
    listed.is === 'unknown'
      ? []
      : listed.objects.filter((revision) => isOwner(candidate, revision.metadata.ownerReferences));
  const revisions = owned
    .flatMap(
      (object) =>
        toRevision(
          object,
          pods.filter((pod) => belongsToRevision(pod, object.metadata.name, candidate)),
        ) ?? [],
    )
    .sort((a, b) => b.number - a.number);
  const [current, ...earlier] = revisions;
  return {
    current,
    earlier: earlier.map((revision, index) =>
      revision.availability === 'now'
        ? revision
        : { ...revision, availability: inferAvailability(revision, revisions[index]?.createdAt) },
    ),
  };
}

/** Whether a pod of a workload was created from the ControllerRevision with a name. */
export const belongsToRevision = (pod: Pod, revision: string, { metadata: { name } }: KubeObject): boolean => {
  const hash = pod.metadata.labels?.[revisionHashLabel];
  return hash === revision || `${name}-${hash}` === revision;
};

function toRevision(object: KubeObject, pods: readonly Pod[]): Revision | undefined {
  const { data, revision } = object as { data?: { spec?: { template?: unknown } } | null; revision?: unknown };
  const template = PodTemplate.safeParse(data?.spec?.template);
  if (!template.success || typeof revision !== 'number' || !Number.isSafeInteger(revision)) return undefined;
  const available = pods.filter(isReady).length;
  return {
    number: revision,
    replicaSet: object.metadata.name,
    from: citeObject(object),
    template: template.data,
    createdAt: parseInstant(object.metadata.creationTimestamp),
    available,
    availability: available > 0 ? 'now' : 'unknown',
  };
}

const inferAvailability = ({ createdAt }: Revision, next: Instant | undefined): Revision['availability'] =>
  createdAt !== undefined && next !== undefined && secondsBetween(createdAt, next) >= assumeHealthySeconds
    ? 'before'
    : 'unknown';

/**
 * Whether a StatefulSet's rolling update has yet to replace this pod. Pods below the partition or under the OnDelete
 * strategy keep the old template on purpose.
 */
export function isAwaitingUpdate(candidate: KubeObject, pod: Pod): boolean {
  const { updateRevision } = (candidate.status ?? {}) as { updateRevision?: unknown };
  const hash = pod.metadata.labels?.[revisionHashLabel];
  if (typeof updateRevision !== 'string' || hash === undefined || hash === updateRevision) return false;
  const { updateStrategy } = (candidate.spec ?? {}) as {
    updateStrategy?: { type?: unknown; rollingUpdate?: { partition?: unknown } | null } | null;
  };
  const partition = Number(updateStrategy?.rollingUpdate?.partition ?? 0);
  const ordinal = Number(/-(\d{1,9})$/.exec(pod.metadata.name)?.[1] ?? Number.NaN);
  return updateStrategy?.type !== 'OnDelete' && ordinal >= partition;
}
