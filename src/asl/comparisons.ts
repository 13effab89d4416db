import type { Json } from './json.ts';
import { parseTimestamp } from './timestamp.ts';

/** The literal segments between the `*` characters of a StringMatches pattern. */
export type Wildcard = readonly string[];

/** Parses a StringMatches pattern. Returns undefined if a backslash escapes anything other than `*` or `\`. */
export function parseWildcard(pattern: string): Wildcard | undefined {
  const parts = [''];
  for (let offset = 0; offset < pattern.length; offset += 1) {
    let character = pattern[offset] as string;
    if (character === '*') {
      parts.push('');
      continue;
    }
    if (character === '\\') {
      offset += 1;
      character = pattern[offset] ?? '';
      if (character !== '*' && character !== '\\') return undefined;
    }
    parts[parts.length - 1] += character;
  }
  return parts;
}

/** Whether a value matches a pattern. Avoids regular expressions, which could backtrack catastrophically. */
export function matchesWildcard(parts: Wildcard, value: string): boolean {
  const first = parts[0] ?? '';
  const last = parts.at(-1) ?? '';
  if (parts.length === 1) return value === first;
  if (value.length < first.length + last.length || !value.startsWith(first) || !value.endsWith(last)) return false;
  const end = value.length - last.length;
  let offset = first.length;
  for (const part of parts.slice(1, -1)) {
    const found = value.indexOf(part, offset);
    if (found < 0 || found + part.length > end) return false;
    offset = found + part.length;
  }
  return true;
}

/** A comparison operator of a choice rule. */
export interface Comparison {
  readonly operand: 'value' | 'path';
  /** Returns an error message if the operand is invalid. */
  validate(operand: Json): string | undefined;
  /** Returns false if either value has the wrong type for the operator, as the specification requires. */
  matches(left: Json, right: Json): boolean;
}

type Scalar = string | number | boolean;
/** Returns the value to compare, or undefined if it has the wrong type. */
type ScalarReader = (value: Json) => Scalar | undefined;

const RELATIONS: Record<string, (left: Scalar, right: Scalar) => boolean> = {
  Equals: (left, right) => left === right,
  LessThan: (left, right) => left < right,
  GreaterThan: (left, right) => left > right,
  LessThanEquals: (left, right) => left <= right,
  GreaterThanEquals: (left, right) => left >= right,
};

const asString: ScalarReader = (value) => (typeof value === 'string' ? value : undefined);
const asNumber: ScalarReader = (value) => (typeof value === 'number' ? value : undefined);
const asBoolean: ScalarReader = (value) => (typeof value === 'boolean' ? value : undefined);
const asInstant: ScalarReader = (value) => (typeof value === 'string' ? parseTimestamp(value) : undefined);

/** Every comparison operator of the JSONPath query language, by name. */
export const comparisons: Record<string, Comparison> = {
  ...defineComparisons('String', asString, 'a string', Object.keys(RELATIONS)),
  ...defineComparisons('Numeric', asNumber, 'a number', Object.keys(RELATIONS)),
  ...defineComparisons('Timestamp', asInstant, 'a timestamp like 2026-08-18T17:33:00Z', Object.keys(RELATIONS)),
  ...defineComparisons('Boolean', asBoolean, 'true or false', ['Equals']),
  StringMatches: {
    operand: 'value',
    validate: (operand) => {
      const pattern = typeof operand === 'string' ? parseWildcard(operand) : undefined;
      return pattern === undefined
        ? 'StringMatches requires a string; * is a wildcard, and the only valid escapes are \\* and \\\\'
        : undefined;
    },
    matches: (left, right) => {
      const pattern = parseWildcard(String(right));
      return typeof left === 'string' && pattern !== undefined && matchesWildcard(pattern, left);
    },
  },
  IsNull: defineTypeTest((value) => value === null),
  // Evaluated in `loadComparison`, because a missing path has no value to test.
  IsPresent: defineTypeTest(() => true),
  IsString: defineTypeTest((value) => typeof value === 'string'),
  IsNumeric: defineTypeTest((value) => typeof value === 'number'),
  IsBoolean: defineTypeTest((value) => typeof value === 'boolean'),
  IsTimestamp: defineTypeTest((value) => asInstant(value) !== undefined),
};

function defineComparisons(
  type: string,
  read: ScalarReader,
  expected: string,
  relations: string[],
): Record<string, Comparison> {
  const entries = relations.flatMap((relation): [string, Comparison][] => {
    const matches = (left: Json, right: Json) => {
      const [a, b] = [read(left), read(right)];
      return a !== undefined && b !== undefined && (RELATIONS[relation] as (typeof RELATIONS)[string])(a, b);
    };
    const validate = (operand: Json) =>
      read(operand) === undefined ? `${type}${relation} requires ${expected}` : undefined;
    return [
      [`${type}${relation}`, { operand: 'value', validate, matches }],
      [`${type}${relation}Path`, { operand: 'path', validate: () => undefined, matches }],
    ];
  });
  return Object.fromEntries(entries);
}

function defineTypeTest(predicate: (value: Json) => boolean): Comparison {
  return {
    operand: 'value',
    validate: (operand) => (typeof operand === 'boolean' ? undefined : 'must be true or false'),
    matches: (left, right) => predicate(left) === right,
  };
}
