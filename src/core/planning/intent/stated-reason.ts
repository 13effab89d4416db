import { changeCause } from '../../../contracts/changes/revert.ts';
import { listParts, type Suspect } from '../../../contracts/changes/suspect.ts';
import type { Json } from '../../../contracts/common/json.ts';
import { isAwsResource } from '../../../contracts/common/resource.ts';
import { secondsBetween } from '../../../contracts/common/time.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { findObject } from '../../actions/safety/effect.ts';
import { listDifferences } from '../../diagnosis/changes/differences.ts';
import { toObjectKey, toTargetKey } from '../../evidence/format.ts';
import type { ClusterState } from '../../evidence/types.ts';

/** `kubectl annotate` is a command of its own, and the history may notice it at another read than the change. */
const annotationSeconds = 120;

/** Finds the reason that was given with a change, on a changed object or on a workload that runs with it. */
export function findStatedReason(
  cluster: ClusterState,
  suspect: Suspect,
  workloads: readonly KubeObject[],
): string | undefined {
  const { object, at, stopReason, objectsWithStaleReason = [] } = suspect;
  if (isAwsResource(object)) return undefined;
  const edited = listParts(suspect).flatMap((part) => (part.fields ? part.object : []));
  const keys = [...edited.map(toTargetKey), ...workloads.map(toObjectKey)];
  const recorded = listDifferences(cluster, object.namespace)
    .filter(
      (other) =>
        at && Math.abs(secondsBetween(other.at, at)) <= annotationSeconds && keys.includes(toTargetKey(other.target)),
    )
    .flatMap(({ fields }) => fields)
    .findLast(
      ({ path, after }) => path.at(-1) === changeCause || (path.at(-2) === 'annotations' && isProse(after)),
    )?.after;
  const present = edited
    .filter((ref) => !objectsWithStaleReason.some((stale) => toTargetKey(stale) === toTargetKey(ref)))
    .flatMap((ref) => findObject(cluster, ref))
    .map(({ metadata }) => metadata.annotations?.[changeCause]);
  return [stopReason, ...present, recorded].find(
    (reason): reason is string => typeof reason === 'string' && reason !== '',
  );
}

/** Tools write identifiers, lists and code into annotations. People write words with spaces between them. */
const isProse = (value: Json | undefined): boolean =>
  typeof value === 'string' && /\p{L} \p{L}/u.test(value) && !/^[{[]|[;}]\s*$/.test(value);
