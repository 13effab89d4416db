import type { KubeObject, PodTemplate } from '../../../../contracts/kubernetes/core.ts';
import { listKnownEvents, type NormalizedEvent } from '../../state/events.ts';
import { asRecord } from '../../state/parse.ts';
import type { ClusterState } from '../../types.ts';

/** Scheduled downscalers record the value to restore in an annotation. */
const downscalerAnnotation = /\b(?:original|previous)-(?:replicas|scale|suspend)\b/;
/** Whether a scheduled downscaler has stopped or suspended the object. */
export const isScaledDownOnSchedule = ({ metadata }: KubeObject): boolean =>
  Object.keys(metadata.annotations ?? {}).some((key) => downscalerAnnotation.test(key));

/** Finds the latest event that scaled a Deployment to zero. Events expire after about an hour, so a match is recent. */
export function findScaleToZeroEvent(cluster: ClusterState, candidate: KubeObject): NormalizedEvent | undefined {
  return listKnownEvents(cluster, candidate)
    .filter((event) => event.reason === 'ScalingReplicaSet' && /\bto 0\b/.test(event.message))
    .at(-1);
}

/** StatefulSet pods each have their own data, DaemonSets run one pod per node, and the rest have no replica count. */
const nonScalableKinds: ReadonlySet<string> = new Set(['StatefulSet', 'DaemonSet', 'CronJob', 'Job', 'Pod', 'Node']);

/**
 * Whether adding a replica reduces the load on the others. A second replica of a single-instance database would either
 * start empty or wait indefinitely for the first one's volume.
 */
export const isHorizontallyScalable = (kind: string, { volumes }: PodTemplate['spec']): boolean =>
  !nonScalableKinds.has(kind) &&
  !(Array.isArray(volumes) && volumes.some((volume) => asRecord(volume).persistentVolumeClaim !== undefined));
