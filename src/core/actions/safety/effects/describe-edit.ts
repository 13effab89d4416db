// Says where an edit is and what it changes, in the same words whoever chose its value.

import { changeCause } from '../../../../contracts/changes/revert.ts';
import type { Resource } from '../../../../contracts/common/resource.ts';
import { isRestored, isTrusted } from '../../../../contracts/remediation/value-source.ts';
import { formatResource } from '../../../../views/common/resource.ts';
import { isWithin, listKeys, listValues } from '../../../evidence/changes/fields.ts';
import { listSelectedLabels } from '../../../evidence/cluster/network/selected-labels.ts';
import { toObjectKey, toTargetKey } from '../../../evidence/format.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import type { PlanEffect } from '../effect.ts';
import type { Effect } from './effects.ts';
import type { FieldEdit } from './field-edits.ts';
import { escapeHidden, isCommandWord, quoteCommand, quoteEdit } from './quoting.ts';

/**
 * Names the place of an edit, and quotes both values. All words of one command line get the same description.
 * `change` is undefined if masking hides the difference.
 */
export function describeEdit(
  plan: PlanEffect,
  effect: Effect,
  field: FieldEdit,
): { place: string; change: string | undefined } {
  if (isCommandWord(field)) return describeCommand(plan, effect, field);
  return { place: formatPlace(effect, field), change: quoteEdit(field, isTyped(plan, effect)) };
}

/** Names a field and its resource. */
export const formatPlace = ({ resource }: Effect, field: FieldEdit): string =>
  `${nameField(field)} of ${formatResource(resource)}`;

/** Whether the author of a plan typed a new value. Whoever chooses a revision, for example, has not seen its secrets. */
function isTyped({ plan }: PlanEffect, { source, field }: Effect): boolean {
  if (isRestored(source) || isTrusted(source)) return false;
  return (
    field?.after === undefined || [...listValues(plan.action?.params).values()].some(({ text }) => text === field.after)
  );
}

function describeCommand(plan: PlanEffect, { resource }: Effect, field: FieldEdit) {
  const versions = plan.objects.find(({ before }) => toObjectKey(before) === toTargetKey(resource)) ?? field.versions;
  // The line also shows what other steps write.
  const words = plan.effects.filter((other) => other.field && isCommandWord(other.field));
  const isLineTyped = words.every((word) => isTyped(plan, word));
  const owner = nameField({ id: listKeys(field.path.slice(0, -2)).join('.'), settings: [] });
  return {
    place: `the command line of ${owner} of ${formatResource(resource)}`,
    change: versions && quoteCommand(field, versions, isLineTyped),
  };
}

/** MD5 has the shortest digest in common use. */
const digest = /^[\da-f]{32,}$/;

/** Tools set these with each release. They have no effect, unless something selects by them. */
export function isReleaseMetadata(
  { schema, name, before, after }: FieldEdit,
  cluster: ClusterState,
  { namespace }: Resource,
): boolean {
  if (/(?:^|\.)metadata\.labels\.\*$/.test(schema)) {
    const isVersion = /^(?:(?:app\.kubernetes\.io\/)?version|(?:helm\.sh\/)?chart)$/.test(name);
    return isVersion && !listSelectedLabels(cluster, namespace).has(name);
  }
  const isChecksum =
    name.includes('checksum') && [before, after].every((text) => text === undefined || digest.test(text));
  return /(?:^|\.)metadata\.annotations\.\*$/.test(schema) && (name === changeCause || isChecksum);
}

/** The name of a list's item is part of the path of its other fields. */
export const isImplied = (edit: FieldEdit, effects: readonly Effect[]): boolean =>
  edit.schema.endsWith('.*.name') &&
  listKeys(edit.path).at(-2) === (edit.before ?? edit.after) &&
  effects.some(({ field }) => field && field !== edit && isWithin(field.path, edit.path.slice(0, -1)));

const nameField = ({ id, settings: [setting] }: Pick<FieldEdit, 'id' | 'settings'>): string =>
  escapeHidden(setting ?? id.replace(/^spec\.(?:(?:jobTemplate\.spec\.)?template\.spec\.)?/, ''));
