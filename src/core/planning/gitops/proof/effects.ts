// What an edit changes besides the planned fields, in the form that approvers see.

import { diffArrays } from 'diff';
import { isRecord, type Json } from '../../../../contracts/common/json.ts';
import type { RenderedEffect, SourceChange } from '../../../../contracts/gitops/source.ts';
import { formatFieldPath } from '../../../../views/changes/change.ts';
import { maskJson } from '../../../platform/common/masking.ts';
import { readField } from '../../source-changes.ts';
import type { ChangedObject } from './compare.ts';

/** Messages and pull requests truncate long lines, so an added value with more characters is listed by its fields. */
const maxAddedLength = 400;

/**
 * Lists each changed field of an object, or the object itself if it is added or removed. Secret values are hidden.
 *
 * @param follows - Whether a change only follows from the planned one.
 */
export function listSideEffects(
  { label: object, before, after, changes, reorders }: ChangedObject,
  follows: (change: SourceChange) => boolean,
): RenderedEffect[] {
  if (after === undefined) return [{ type: 'removed', object }];
  const isSecret = after.kind === 'Secret';
  // Whole objects are masked, because the name that marks a value as secret may be outside the changed field.
  const [old, edited] = [before, after].map((item) => item && maskJson(item));
  if (before === undefined) {
    if (isSecret) return [{ type: 'added', object }];
    const { apiVersion: _version, kind: _kind, metadata, ...content } = edited ?? after;
    return listAddedFields(object, { ...content, metadata }, []);
  }
  const changed = changes.map(
    (change): RenderedEffect => ({
      type: 'changed',
      object,
      field: formatFieldPath(change.path),
      ...(!isSecret && formatValues(change, readField(old, change.path), readField(edited, change.path))),
      ...(follows(change) && { isIncidental: true }),
    }),
  );
  const reordered = reorders.map(
    (change): RenderedEffect => ({
      type: 'changed',
      object,
      field: `the order of ${formatFieldPath(change.path)}`,
      before: formatValue(change.before),
      after: formatValue(change.after),
    }),
  );
  return [...changed, ...reordered];
}

const formatValue = (value: unknown): string => JSON.stringify(value) ?? 'not set';

function listAddedFields(object: string, value: unknown, path: string[]): RenderedEffect[] {
  const after = formatValue(value);
  const field = path.length > 0 && { field: formatFieldPath(path) };
  if (after.length <= maxAddedLength || !(isRecord(value) || Array.isArray(value)))
    return [{ type: 'added', object, ...field, after }];
  const parts = Object.entries(value).flatMap(([key, item]) => listAddedFields(object, item, [...path, key]));
  return field ? parts : [{ type: 'added', object }, ...parts];
}

const splitLines = (value: Json | undefined): string[] => (typeof value === 'string' ? value.split(/(?<=\n)/) : []);

/**
 * Formats the masked values of a change. Of a text with several lines, such as a file in a ConfigMap, only the lines
 * that differ are kept. They are found in the unmasked text, because masking can make them equal.
 */
function formatValues(
  change: SourceChange,
  before: Json | undefined,
  after: Json | undefined,
): { before: string; after: string } {
  const [old, edited] = [splitLines(change.before), splitLines(change.after)];
  // Masking joins the lines of a private key.
  const isAligned = splitLines(before).length === old.length && splitLines(after).length === edited.length;
  const parts = isAligned && old.length > 1 && edited.length > 0 && diffArrays(old, edited, { maxEditLength: 500 });
  if (!parts) return { before: formatValue(before), after: formatValue(after) };
  const formatLines = (masked: Json | undefined, otherSide: 'added' | 'removed') => {
    const isChanged = parts.flatMap((part) =>
      part[otherSide] ? [] : part.value.map(() => part.added || part.removed),
    );
    return formatValue(
      splitLines(masked)
        .filter((_, index) => isChanged[index])
        .join(''),
    );
  };
  return { before: formatLines(before, 'added'), after: formatLines(after, 'removed') };
}
