import * as z from 'zod';
import { MendgateError } from './errors.ts';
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

const maxDepth = 256;

/** Any JSON value. */
export type Json = null | boolean | number | string | Json[] | { [key: string]: Json };
// `z.json()` is recursive, which makes zod track cycles in every schema that contains it.
export const Json = z
  .unknown()
  .refine((value) => isJson(value), { error: `must be a JSON value with at most ${maxDepth} levels`, abort: true })
  .overwrite(copyJson) as z.ZodType<Json>;
nameSchema({ Json }, 'Any JSON value.');

function isJson(value: unknown, depth = 0): boolean {
  if (typeof value === 'number') return Number.isFinite(value);
  if (!isContainer(value)) return value === null || typeof value === 'string' || typeof value === 'boolean';
  if (depth >= maxDepth || !(Array.isArray(value) || z.util.isPlainObject(value))) return false;
  const children = Array.isArray(value) ? Array.from(value) : listFields(value).map(([, child]) => child);
  return children.every((child) => isJson(child, depth + 1));
}

function copyJson(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(copyJson);
  if (!isContainer(value)) return value;
  const copy: Record<string, unknown> = {};
  for (const [name, child] of listFields(value)) copy[name] = copyJson(child);
  return copy;
}

/** Leaves out `__proto__`, as zod's own records do, so that no later assignment can replace a prototype. */
const listFields = (value: object) => Object.entries(value).filter(([name]) => name !== '__proto__');

const [quote, backslash, comma, lineFeed, carriageReturn] = [0x22, 0x5c, 0x2c, 0x0a, 0x0d];

/**
 * Measures what parsing JSON would cost, which its length does not show: 3 bytes can be an object that takes 64. It
 * accepts any text, in pieces, so it also measures a stream of messages.
 */
export class JsonMeter {
  private readonly maxValues: number;
  private readonly maxTotal: number;
  private total = 0;
  private depth = 0;
  private isInString = false;
  private isEscaped = false;

  /**
   * @param maxValues - For one piece. The default takes about a third of a second to parse.
   * @param maxTotal - For all pieces together.
   */
  constructor(maxValues = 1_000_000, maxTotal = maxValues) {
    this.maxValues = maxValues;
    this.maxTotal = maxTotal;
  }

  /** @throws MendgateError `TooLarge` if the text has too many values, or is nested too deeply. */
  add(text: string): void {
    const limit = Math.min(this.maxValues, this.maxTotal - this.total);
    let { depth, isInString, isEscaped } = this;
    let values = 0;
    for (let index = 0; index < text.length && values <= limit && depth <= maxDepth; index++) {
      let code = text.charCodeAt(index);
      // Most characters are ordinary ones in a string. A loop of their own skips them several times faster.
      if (isInString && !isEscaped) while (code > quote && code !== backslash) code = text.charCodeAt(++index);
      // No string contains a line break, so a stray quote cannot hide the next message.
      if (code === lineFeed || code === carriageReturn) isInString = isEscaped = false;
      else if (isEscaped) isEscaped = false;
      else if (code === quote) isInString = !isInString;
      else if (isInString) isEscaped = code === backslash;
      else if (code === comma) values++;
      else if (code === 0x5b || code === 0x7b) {
        values++;
        depth++;
      } else if (code === 0x5d || code === 0x7d) depth = Math.max(depth - 1, 0);
    }
    Object.assign(this, { depth, isInString, isEscaped, total: this.total + values });
    if (values <= limit && depth <= maxDepth) return;
    const excess =
      depth > maxDepth ? `${maxDepth} levels` : `${values > this.maxValues ? this.maxValues : this.maxTotal} values`;
    throw new MendgateError('TooLarge', `the JSON has more than ${excess}`, 'Ask for less at a time.');
  }
}

type Parsed = ReturnType<JSON['parse']>;

/**
 * Parses JSON that Mendgate did not write. Whoever reads the text limits its length.
 *
 * @throws SyntaxError, or like {@link JsonMeter.add}.
 */
export function parseJson(text: string, meter = new JsonMeter()): Parsed {
  meter.add(text);
  return JSON.parse(text);
}

/** Like {@link parseJson}, but returns undefined if the text is not JSON or exceeds a limit. */
export function tryParseJson(text: string, meter?: JsonMeter): unknown {
  try {
    return parseJson(text, meter);
  } catch {
    return undefined;
  }
}

/**
 * Returns a large response as its schema reads it, or undefined if it does not match. `safeParse` would describe each of
 * a million invalid values.
 */
export const matchResponse = <T>(schema: z.ZodType<T>, value: unknown): T | undefined =>
  z.validate(schema, value) ? schema.parse(value) : undefined;

/** Parses JSON without limits. It is only for text that Mendgate stored, or that its operator supplied. */
export const parseTrustedJson: JSON['parse'] = JSON.parse;

/** Copies a value as it would be stored: without undefined fields, and with dates as text. */
export const copyAsJson = (value: unknown): Parsed => JSON.parse(JSON.stringify(value));

/** Keeps one of the items that have the same JSON text. */
export const removeCopies = <T>(items: readonly T[]): T[] => [
  ...new Map(items.map((item) => [JSON.stringify(item), item])).values(),
];

/** A JSON Patch operation (RFC 6902). Mendgate changes Kubernetes objects only through these. */
export const PatchOp = z.discriminatedUnion('op', [
  z.strictObject({ op: z.literal('test'), path: z.string(), value: Json }),
  z.strictObject({ op: z.literal('add'), path: z.string(), value: Json }),
  z.strictObject({ op: z.literal('replace'), path: z.string(), value: Json }),
  z.strictObject({ op: z.literal('remove'), path: z.string() }),
]);
export type PatchOp = z.infer<typeof PatchOp>;
nameSchema({ PatchOp }, 'One operation of a JSON Patch (RFC 6902).');
