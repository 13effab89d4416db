// What an edit changes besides the planned fields, in the form that approvers see.
import { diffLines } from 'diff';
import type { Json } from '../../../../contracts/common/json.ts';
import type { FieldPath, RenderedEffect, SourceChange } from '../../../../contracts/gitops/source.ts';
import { maskJson } from '../../../platform/common/masking.ts';
import { formatFieldPath, readField } from '../../source-changes.ts';
import type { Difference } from './compare.ts';

/**
 * Lists each changed field of an object, or the object itself if it is added or removed. Secret values are hidden.
 *
 * @param follows - Whether a change only follows from the planned one.
 */
export function listEffects(
  { label: object, before, after, changes }: Difference,
  follows: (change: SourceChange) => boolean,
): RenderedEffect[] {
  if (after === undefined) return [{ type: 'removed', object }];
  const isSecret = after.kind === 'Secret';
  // Whole objects are masked, because the name that marks a value as secret may be outside the changed field.
  const [old, edited] = [before, after].map((item) => item && maskJson(item));
  if (before === undefined) {
    const { apiVersion: _version, kind: _kind, ...content } = edited ?? after;
    return [{ type: 'added', object, ...(!isSecret && { after: JSON.stringify(content) }) }];
  }
  return changes.map((change) => ({
    type: 'changed',
    object,
    field: formatFieldPath(change.path),
    ...(!isSecret && formatValues(readField(old, change.path), readField(edited, change.path))),
    ...(follows(change) && { isMetadata: true }),
  }));
}

/** Of a text with several lines, such as a file in a ConfigMap, only the lines that differ are kept. */
function formatValues(before: Json | undefined, after: Json | undefined): { before: string; after: string } {
  const format = (value: Json | undefined) => JSON.stringify(value) ?? 'not set';
  if (typeof before !== 'string' || typeof after !== 'string') return { before: format(before), after: format(after) };
  const parts = diffLines(before, after, { maxEditLength: 500 });
  if (parts === undefined || !before.includes('\n')) return { before: format(before), after: format(after) };
  const join = (side: 'removed' | 'added') => parts.flatMap((part) => (part[side] ? part.value : [])).join('');
  return { before: format(join('removed')), after: format(join('added')) };
}

const isMetadata = (path: FieldPath, field: string): boolean => path.at(-2) === field && path.at(-3) === 'metadata';

/** Whether a change is to an annotation with a hash, which charts use to restart pods when their configuration changes. */
export const isChecksum = ({ path, before, after }: SourceChange): boolean =>
  isMetadata(path, 'annotations') &&
  /checksum|hash|sha/i.test(String(path.at(-1))) &&
  [before, after].every((value) => /^[0-9a-f]{8,128}$/.test(String(value)));

/** Whether a change is to a version label that follows the tag of a planned image. */
export function isVersionLabel({ path, before, after }: SourceChange, planned: readonly SourceChange[]): boolean {
  const hasTag = (image: unknown, tag: unknown) => `${image}@`.includes(`:${tag}@`);
  return (
    isMetadata(path, 'labels') &&
    path.at(-1) === 'app.kubernetes.io/version' &&
    planned.some(
      (change) => change.path.at(-1) === 'image' && hasTag(change.before, before) && hasTag(change.after, after),
    )
  );
}
