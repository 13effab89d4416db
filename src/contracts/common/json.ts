import * as z from 'zod';
import { nameSchema } from './schema-names.ts';

/** Whether a value is an object or a list. */
export const isContainer = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null;

/** Whether a value is an object, and not a list. */
export const isRecord = (value: unknown): value is Record<string, unknown> =>
  isContainer(value) && !Array.isArray(value);

/** Return this from a `ChildMapper` to remove the field. */
export const omitField: unique symbol = Symbol('omit field');

/** Maps one field of an object or one item of an array. */
export type ChildMapper = (child: unknown, name: string) => unknown;

/**
 * Maps the direct children of an array or object, copying it only if a child changes. Scalars are returned unchanged.
 *
 * Cluster lists contain hundreds of thousands of values and few of them change, so copying would dominate the cost.
 *
 * @param mapper - Array items are passed with an empty name and cannot be omitted.
 */
export function mapChildren(value: unknown, mapper: ChildMapper): unknown {
  if (typeof value !== 'object' || value === null) return value;
  return Array.isArray(value) ? mapItems(value, mapper) : mapFields(value as Record<string, unknown>, mapper);
}

function mapItems(items: readonly unknown[], mapper: ChildMapper): readonly unknown[] {
  let copy: unknown[] | undefined;
  for (let index = 0; index < items.length; index += 1) {
    const mapped = mapper(items[index], '');
    if (copy === undefined && mapped !== items[index]) copy = items.slice(0, index);
    copy?.push(mapped);
  }
  return copy ?? items;
}

function mapFields(fields: Record<string, unknown>, mapper: ChildMapper): Record<string, unknown> {
  let changes: Map<string, unknown> | undefined;
  // Parsed JSON has no inherited enumerable properties, and for...in avoids allocating an array of keys.
  for (const name in fields) {
    const child = fields[name];
    const mapped = mapper(child, name);
    if (mapped === child) continue;
    changes ??= new Map();
    changes.set(name, mapped);
  }
  return changes === undefined ? fields : copyWith(fields, changes);
}

/** Preserves field order. `Object.fromEntries` keeps `__proto__` as an ordinary field. */
function copyWith(fields: Record<string, unknown>, changes: ReadonlyMap<string, unknown>): Record<string, unknown> {
  const entries: [string, unknown][] = [];
  for (const [name, child] of Object.entries(fields)) {
    const mapped = changes.has(name) ? changes.get(name) : child;
    if (mapped !== omitField) entries.push([name, mapped]);
  }
  return Object.fromEntries(entries);
}

/** Any JSON value. */
export type Json = null | boolean | number | string | Json[] | { [key: string]: Json };
export const Json: z.ZodType<Json> = z.json() as z.ZodType<Json>;
nameSchema({ Json }, 'Any JSON value.');

/** Parses JSON text, or returns undefined if it is not JSON. It sets no limit on size or depth. */
export function tryParseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** A JSON Patch operation (RFC 6902). Mendgate changes Kubernetes objects only through these. */
export const PatchOp = z.discriminatedUnion('op', [
  z.strictObject({ op: z.literal('test'), path: z.string(), value: Json }),
  z.strictObject({ op: z.literal('add'), path: z.string(), value: Json }),
  z.strictObject({ op: z.literal('replace'), path: z.string(), value: Json }),
  z.strictObject({ op: z.literal('remove'), path: z.string() }),
]);
export type PatchOp = z.infer<typeof PatchOp>;
nameSchema({ PatchOp }, 'One operation of a JSON Patch (RFC 6902).');
