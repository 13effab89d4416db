import { createHash } from 'node:crypto';
import { stateError } from './errors.ts';
import { isJsonEqual, isObject, type Json, type JsonObject, parseJson, stringifyJson } from './json.ts';

/** The implementation of an intrinsic function. */
export interface Intrinsic {
  /** Minimum and maximum argument count, checked when the definition is loaded. */
  readonly arity: readonly [number, number];
  run(...values: Json[]): Json;
}

/** AWS: the data of Base64Encode, Base64Decode and Hash "up to 10,000 characters"; ArrayRange "up to 1000 elements". */
const MAX_DATA_LENGTH = 10_000;
const MAX_RANGE_LENGTH = 1_000;
const HASHES: Record<string, string> = {
  MD5: 'md5',
  'SHA-1': 'sha1',
  'SHA-256': 'sha256',
  'SHA-384': 'sha384',
  'SHA-512': 'sha512',
};

/**
 * The JSONPath intrinsic functions, except the nondeterministic MathRandom and UUID. Invalid arguments throw
 * States.IntrinsicFailure. States.Format receives its template already split at the placeholders.
 *
 * @see AWS, "Intrinsic functions for JSONPath states in Step Functions".
 */
export const intrinsics: Record<string, Intrinsic> = {
  'States.Array': { arity: [0, Number.POSITIVE_INFINITY], run: (...items) => items },
  'States.ArrayPartition': { arity: [2, 2], run: (list, size) => partition(expectArray(list), expectInteger(size)) },
  'States.ArrayContains': {
    arity: [2, 2],
    run: (list, item) => expectArray(list).some((element) => isJsonEqual(element, item as Json)),
  },
  'States.ArrayRange': {
    arity: [3, 3],
    run: (first, last, step) => range(expectInteger(first), expectInteger(last), expectInteger(step)),
  },
  'States.ArrayGetItem': { arity: [2, 2], run: (list, index) => getItem(expectArray(list), expectInteger(index)) },
  'States.ArrayLength': { arity: [1, 1], run: (list) => expectArray(list).length },
  'States.ArrayUnique': { arity: [1, 1], run: (list) => unique(expectArray(list)) },
  'States.Base64Encode': {
    arity: [1, 1],
    run: (data) => Buffer.from(expectBoundedString(data), 'utf8').toString('base64'),
  },
  'States.Base64Decode': { arity: [1, 1], run: (data) => decode(expectBoundedString(data)) },
  'States.Hash': { arity: [2, 2], run: (data, algorithm) => hash(data as Json, expectString(algorithm)) },
  'States.JsonMerge': {
    arity: [3, 3],
    run: (first, second, deep) => merge(expectObject(first), expectObject(second), deep as Json),
  },
  'States.StringToJson': { arity: [1, 1], run: (text) => parse(expectString(text)) },
  'States.JsonToString': { arity: [1, 1], run: (value) => stringifyJson(value) },
  'States.MathAdd': {
    arity: [2, 2],
    run: (a, b) => expectInt32(expectInt32(expectInteger(a)) + expectInt32(expectInteger(b))),
  },
  'States.StringSplit': {
    arity: [2, 2],
    run: (text, delimiters) => split(expectString(text), expectString(delimiters)),
  },
  'States.Format': {
    arity: [1, Number.POSITIVE_INFINITY],
    run: (parts, ...values) => format(expectArray(parts), values),
  },
};

/** Creates a States.IntrinsicFailure error. */
export const intrinsicFailure = (reason: string): Error => stateError('States.IntrinsicFailure', reason);

function expectArray(value: Json | undefined): Json[] {
  if (!Array.isArray(value)) throw intrinsicFailure(`expected an array, found ${describeType(value)}`);
  return value;
}

function expectObject(value: Json | undefined): JsonObject {
  if (!isObject(value)) throw intrinsicFailure(`expected an object, found ${describeType(value)}`);
  return value;
}

function expectString(value: Json | undefined): string {
  if (typeof value !== 'string') throw intrinsicFailure(`expected a string, found ${describeType(value)}`);
  return value;
}

/** AWS rounds to the nearest integer, with halves rounded up. */
function expectInteger(value: Json | undefined): number {
  if (typeof value !== 'number') throw intrinsicFailure(`expected a number, found ${describeType(value)}`);
  return Math.round(value);
}

const describeType = (value: Json | undefined): string =>
  value === null ? 'null' : Array.isArray(value) ? 'an array' : `a ${typeof value}`;

function expectInt32(value: number): number {
  if (value < -2_147_483_648 || value > 2_147_483_647) {
    throw intrinsicFailure(`${value} is outside -2147483648 to 2147483647`);
  }
  return value + 0;
}

function partition(list: Json[], size: number): Json[] {
  if (size < 1) throw intrinsicFailure(`the chunk size must be at least 1, found ${size}`);
  const chunks: Json[] = [];
  for (let from = 0; from < list.length; from += size) chunks.push(list.slice(from, from + size));
  return chunks;
}

function range(first: number, last: number, step: number): Json[] {
  if (step === 0) throw intrinsicFailure('the step of a range must not be 0');
  const count = Math.max(0, Math.floor((last - first) / step) + 1);
  if (count > MAX_RANGE_LENGTH)
    throw intrinsicFailure(`a range is limited to ${MAX_RANGE_LENGTH} items, found ${count}`);
  return Array.from({ length: count }, (_, i) => first + i * step);
}

function getItem(list: Json[], index: number): Json {
  const found = index < 0 ? undefined : list[index];
  if (found === undefined) throw intrinsicFailure(`index ${index} is out of bounds for length ${list.length}`);
  return found;
}

function unique(list: Json[]): Json[] {
  // A set keeps scalars linear. Objects need a deep comparison because key order is ignored.
  const seen = new Set<string>();
  const objects: Json[] = [];
  return list.filter((value) => {
    if (typeof value !== 'object' || value === null)
      return !seen.has(stringifyJson(value)) && seen.add(stringifyJson(value));
    if (objects.some((element) => isJsonEqual(element, value))) return false;
    objects.push(value);
    return true;
  });
}

function expectBoundedString(value: Json | undefined): string {
  const text = expectString(value);
  if (text.length > MAX_DATA_LENGTH)
    throw intrinsicFailure(`expected at most ${MAX_DATA_LENGTH} characters, found ${text.length}`);
  return text;
}

function decode(text: string): string {
  // Buffer.from would silently skip invalid characters.
  if (!/^[A-Za-z0-9+/\r\n]*={0,2}$/.test(text)) throw intrinsicFailure('invalid Base64');
  return Buffer.from(text, 'base64').toString('utf8');
}

function hash(data: Json, algorithm: string): string {
  const name = Object.hasOwn(HASHES, algorithm) ? HASHES[algorithm] : undefined;
  if (name === undefined) throw intrinsicFailure(`${algorithm} is not one of ${Object.keys(HASHES).join(', ')}`);
  return createHash(name)
    .update(expectBoundedString(typeof data === 'string' ? data : stringifyJson(data)), 'utf8')
    .digest('hex');
}

function merge(first: JsonObject, second: JsonObject, deep: Json): Json {
  if (deep !== false) throw intrinsicFailure('the third argument must be false: only shallow merging is supported');
  return { ...first, ...second };
}

function parse(text: string): Json {
  try {
    return parseJson(text);
  } catch {
    throw intrinsicFailure(`invalid JSON: ${text.slice(0, 100)}`);
  }
}

/** Splits at each delimiter character and drops empty parts, as in the AWS example with '.+,='. */
function split(text: string, delimiters: string): Json[] {
  const delimiterSet = new Set(delimiters);
  const parts: string[] = [];
  let part = '';
  for (const character of text) {
    if (!delimiterSet.has(character)) part += character;
    else {
      parts.push(part);
      part = '';
    }
  }
  return [...parts, part].filter((found) => found !== '');
}

function format(parts: Json[], values: Json[]): string {
  if (parts.length - 1 !== values.length) {
    throw intrinsicFailure(`the template has ${parts.length - 1} placeholders for ${values.length} values`);
  }
  return parts.map((part, i) => (i === 0 ? '' : stringify(values[i - 1] as Json)) + part).join('');
}

const stringify = (value: Json): string => (typeof value === 'string' ? value : stringifyJson(value));
