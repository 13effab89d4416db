// Says where an edit is and what it changes, in the same words whoever chose its value.

import { changeCause } from '../../../../contracts/changes/revert.ts';
import { formatResource } from '../../../../contracts/common/resource.ts';
import { isDerived, isRestored, type ValueSource } from '../../../../contracts/remediation/value-source.ts';
import { isWithin, listKeys } from '../../../evidence/changes/fields.ts';
import { toObjectKey, toTargetKey } from '../../../evidence/format.ts';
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
  return (
    describeCommand(plan, effect, field) ?? {
      place: formatPlace(effect, field),
      change: quoteEdit(field, isFromResource(effect.source)),
    }
  );
}

/** Names a field and its resource. */
export const formatPlace = ({ resource }: Effect, field: FieldEdit): string =>
  `${nameField(field)} of ${formatResource(resource)}`;

/** A value that no author typed is masked like the rest of its resource. */
const isFromResource = (source: ValueSource): boolean => isRestored(source) || isDerived(source);

function describeCommand({ objects, effects }: PlanEffect, { resource }: Effect, field: FieldEdit) {
  const versions = objects.find(({ before }) => toObjectKey(before) === toTargetKey(resource)) ?? field.versions;
  // The line also shows what other steps write, and a restored word needs the stricter masking.
  const hasRestoredWord = effects.some(
    (other) => other.field && isCommandWord(other.field) && isFromResource(other.source),
  );
  const quoted = versions && quoteCommand(field, versions, hasRestoredWord);
  if (quoted === undefined) return undefined;
  const owner = nameField({ id: quoted.owner, settings: [] });
  return { place: `the command line of ${owner} of ${formatResource(resource)}`, change: quoted.change };
}

/** Tools set these with each release. They have no effect, unless something selects by them. */
export function isReleaseMetadata(
  { schema, name, after = '' }: FieldEdit,
  selectedLabels: ReadonlySet<string>,
): boolean {
  if (/(?:^|\.)metadata\.labels\.\*$/.test(schema))
    return /^(?:(?:app\.kubernetes\.io\/)?version|(?:helm\.sh\/)?chart)$/.test(name) && !selectedLabels.has(name);
  const isChecksum = name.includes('checksum') && /^[\da-f]*$/.test(after);
  return /(?:^|\.)metadata\.annotations\.\*$/.test(schema) && (name === changeCause || isChecksum);
}

/** The name of a list's item is part of the path of its other fields. */
export const isImplied = (edit: FieldEdit, effects: readonly Effect[]): boolean =>
  edit.schema.endsWith('.*.name') &&
  listKeys(edit.path).at(-2) === (edit.before ?? edit.after) &&
  effects.some(({ field }) => field && field !== edit && isWithin(field.path, edit.path.slice(0, -1)));

const nameField = ({ id, settings: [setting] }: Pick<FieldEdit, 'id' | 'settings'>): string =>
  escapeHidden(setting ?? id.replace(/^spec\.(?:(?:jobTemplate\.spec\.)?template\.spec\.)?/, ''));
