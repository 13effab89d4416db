import { isRecord, type Json } from '../../../contracts/common/json.ts';
import { isJsonEqual } from './json.ts';

/** A value that differs between two versions. An omitted value means that the field does not exist. */
export interface Difference<Element = never> {
  /** The keys from the root to the value. `Element` selects an element of a list. */
  path: (string | Element)[];
  before?: Json | undefined;
  after?: Json | undefined;
}

/** Compares two values part by part, or returns undefined to leave them to {@link diffValues}. */
type DiffParts<Element> = (
  before: unknown,
  after: unknown,
  path: (string | Element)[],
) => Difference<Element>[] | undefined;

/**
 * Lists the differences between two JSON values. Objects are compared by key, and anything else as a whole.
 *
 * @param diffParts - Is tried first for every value. It decides how the elements of lists are matched.
 */
export function diffValues<Element = never>(
  before: unknown,
  after: unknown,
  path: (string | Element)[],
  diffParts: DiffParts<Element>,
): Difference<Element>[] {
  if (before === after) return [];
  const parts = diffParts(before, after, path);
  if (parts !== undefined) return parts;
  if (!isRecord(before) || !isRecord(after)) return diffWhole(before, after, path);
  const read = (object: Record<string, unknown>, key: string) => (Object.hasOwn(object, key) ? object[key] : undefined);
  return Object.keys({ ...before, ...after }).flatMap((key) =>
    diffValues(read(before, key), read(after, key), [...path, key], diffParts),
  );
}

/** Returns one difference, or none if the values are equal. */
export function diffWhole<Element>(before: unknown, after: unknown, path: (string | Element)[]): Difference<Element>[] {
  if (isJsonEqual(before, after)) return [];
  return [
    {
      path,
      ...(before !== undefined && { before: before as Json }),
      ...(after !== undefined && { after: after as Json }),
    },
  ];
}
