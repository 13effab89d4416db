// An annotation stays on its object, so only the change history shows which change it was written for.

import { type Change, type FieldDiff, isOwnManager } from '../../../contracts/changes/change.ts';
import { intendedAnnotation, type ReleasePart } from '../../../contracts/changes/revert.ts';
import { compareByTime } from '../../../contracts/common/time.ts';
import { findObject } from '../../actions/safety/effect.ts';
import { hasEffect } from '../../diagnosis/changes/field-weight.ts';
import { listSelectedLabels } from '../../evidence/cluster/network/selected-labels.ts';
import { toTargetKey } from '../../evidence/format.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { isJsonEqual } from '../../platform/common/json.ts';

const markPath = ['metadata', 'annotations', intendedAnnotation];

/**
 * Returns the text with which a team has marked a part of a release as intended. Each new value of the annotation marks
 * one change: the one that it came with or, if it came alone, the previous change of its object. Removing the
 * annotation withdraws the marks.
 */
export function findMark(cluster: ClusterState, { object, fields }: ReleasePart): string | undefined {
  const present = findObject(cluster, object)[0]?.metadata.annotations?.[intendedAnnotation];
  if (!present) return undefined;
  // The release created the object, so the annotation cannot be left over from an earlier change.
  if (fields === undefined) return present;

  const selectedLabels = listSelectedLabels(cluster, object.namespace);
  const isEffective = (field: FieldDiff) => hasEffect(field, object.kind, selectedLabels);
  const edits: { fields: FieldDiff[]; mark?: string }[] = [];
  for (const { diff = [] } of listTeamChanges(cluster, object)) {
    if (diff.some(isEffective)) edits.push({ fields: diff.filter(isEffective) });
    const mark = diff.find(({ path }) => isJsonEqual(path, markPath))?.after;
    const latest = edits.at(-1);
    if (latest !== undefined && typeof mark === 'string') latest.mark = mark;
  }
  // A field can get the same value several times. Only the latest of those edits is in effect.
  const findEdit = (field: FieldDiff) => edits.findLast((edit) => edit.fields.some((item) => isSameEdit(item, field)));
  return fields.map((field) => findEdit(field)?.mark).find(Boolean);
}

/** Lists the recorded changes of an object that Mendgate did not make, oldest first. */
function listTeamChanges(cluster: ClusterState, object: ReleasePart['object']): Change[] {
  const changes = cluster.signals('changes', object.namespace);
  return (changes.is === 'found' ? changes.items : [])
    .filter((change) => toTargetKey(change.object) === toTargetKey(object) && !isOwnManager(change.by))
    .sort(compareByTime);
}

/** Lines that were removed from a text leave no value, so they are compared by what they were. */
const isSameEdit = (a: FieldDiff, b: FieldDiff): boolean =>
  isJsonEqual(a.path, b.path) && isJsonEqual(a.after, b.after) && (a.after !== '' || a.before === b.before);
