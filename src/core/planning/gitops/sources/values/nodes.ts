import { isRecord, type Json } from '../../../../../contracts/common/json.ts';
import type { FieldPath } from '../../../../../contracts/gitops/source.ts';
import { readField } from '../../../source-changes.ts';

/** A value and its path. */
export interface ValueNode {
  path: FieldPath;
  value: Json;
}

/** Lists a value and everything in it, except list elements without a name and sections that are turned off. */
export function listNodes(value: Json, path: FieldPath = []): ValueNode[] {
  if (path.length > 0 && readField(value, ['enabled']) === false) return [];
  const children = Array.isArray(value)
    ? value.flatMap((item, index) => {
        const name = readField(item, ['name']);
        return typeof name === 'string' ? listNodes(item, [...path, { key: 'name', value: name, index }]) : [];
      })
    : Object.entries(isRecord(value) ? value : {}).flatMap(([key, item]) => listNodes(item, [...path, key]));
  return [{ path, value }, ...children];
}

/** Splits keys and names into singular lowercase words, so that `memoryLimit` and `limits.memory` are the same. */
export const toWords = (segments: FieldPath): string[] =>
  segments.flatMap((segment) =>
    String(typeof segment === 'string' ? segment : segment.value)
      .replace(/(?<=[a-z])[A-Z]/g, '-$&')
      .toLowerCase()
      .split(/[^a-z0-9]+/)
      .filter(Boolean)
      .map((word) => word.replace(/(?<=...)s$/, '')),
  );

/** Whether a value sets nothing. */
export const isEmpty = (value: Json | undefined): boolean =>
  value === undefined ||
  value === null ||
  value === '' ||
  (typeof value === 'object' && Object.keys(value).length === 0);
