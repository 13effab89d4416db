import { changeCause } from '../../../contracts/changes/revert.ts';
import { listParts, type Suspect } from '../../../contracts/changes/suspect.ts';
import { isAwsResource } from '../../../contracts/common/resource.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { findObject } from '../../actions/safety/effect.ts';
import { listAddedTexts } from '../../diagnosis/changes/added-text.ts';
import { toTarget } from '../../evidence/finding.ts';
import { toTargetKey } from '../../evidence/format.ts';
import type { ClusterState } from '../../evidence/types.ts';

/**
 * Lists the reasons that were given with a change, the closest first: on a changed object, on a workload that runs with
 * it, or on its namespace.
 */
export function listStatedReasons(cluster: ClusterState, suspect: Suspect, workloads: readonly KubeObject[]): string[] {
  const { object, stopReason, objectsWithStaleReason = [] } = suspect;
  if (isAwsResource(object)) return [];
  const edited = listParts(suspect).flatMap((part) => (part.fields ? part.object : []));
  const [present] = edited
    .filter((ref) => !objectsWithStaleReason.some((stale) => toTargetKey(stale) === toTargetKey(ref)))
    .flatMap((ref) => findObject(cluster, ref))
    .flatMap(({ metadata }) => metadata.annotations?.[changeCause] || []);
  const added = listAddedTexts(cluster, suspect, [...edited, ...workloads.map(toTarget)]).map(({ object, text }) =>
    // A text on a namespace can also be about something else in it.
    object.kind === 'Namespace' ? `Namespace ${object.name}: ${text}` : text,
  );
  return [...new Set([stopReason, present, ...added].flatMap((reason) => reason || []))];
}
