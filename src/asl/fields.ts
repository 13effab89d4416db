import { validateContextPath } from './context-object.ts';
import type { DefinitionLocation } from './errors.ts';
import type { Json, JsonObject } from './json.ts';
import { InvalidPath, parseReferencePath, type ReferencePath } from './reference-path.ts';

/** Alternatives to fields that AWS supports but this interpreter does not. */
const hints: Record<string, string> = {
  TimeoutSeconds: 'set timeouts on Task states instead',
  Assign: 'variables are not supported; use ResultPath',
  Arguments: 'only JSONPath is supported; use Parameters',
  Output: 'only JSONPath is supported; use ResultSelector, ResultPath or OutputPath',
  Credentials: 'tasks cannot assume another role',
  QueryLanguage: 'only JSONPath is supported, and it can be set only at the top level',
};

/** Reports every field that is not in `allowed`, so that none is silently ignored. */
export function checkFields(raw: JsonObject, allowed: readonly string[], location: DefinitionLocation): void {
  for (const key of Object.keys(raw)) {
    if (allowed.includes(key)) continue;
    const hint = Object.hasOwn(hints, key) ? hints[key] : `expected one of ${allowed.join(', ')}`;
    location.child(key).report(`unsupported field ${key}: ${hint}`);
  }
  const comment = raw.Comment;
  if (comment !== undefined && typeof comment !== 'string')
    location.child('Comment').report('Comment must be a string');
}

/** The inclusive range of a numeric field. */
export interface NumberRange {
  readonly min: number;
  readonly max: number;
  readonly integer: boolean;
}

/** Reads an optional numeric field and reports a problem if it is invalid. */
export function readNumber(
  raw: JsonObject,
  key: string,
  location: DefinitionLocation,
  range: NumberRange,
): number | undefined {
  const value = raw[key];
  if (value === undefined) return undefined;
  const { min, max, integer } = range;
  if (typeof value !== 'number' || value < min || value > max || (integer && !Number.isInteger(value))) {
    location.child(key).report(`${key} must be ${integer ? 'an integer' : 'a number'} from ${min} to ${max}`);
    return undefined;
  }
  return value;
}

/** Reads an optional string field and reports a problem if it has another type. */
export function readString(raw: JsonObject, key: string, location: DefinitionLocation): string | undefined {
  const value = raw[key];
  if (value === undefined || typeof value === 'string') return value;
  location.child(key).report(`${key} must be a string`);
  return undefined;
}

/** Parses a path that reads from the input (`$`) or the context object (`$$`). */
export function loadSourcePath(raw: Json | undefined, location: DefinitionLocation): ReferencePath | undefined {
  if (raw === undefined) return undefined;
  const path = typeof raw === 'string' ? parseReferencePath(raw) : new InvalidPath('a path must be a string');
  if (path instanceof InvalidPath) {
    location.report(path.message);
    return undefined;
  }
  const problem = validateContextPath(path, false);
  if (problem !== undefined) location.report(problem);
  return path;
}

/** Parses a ResultPath. Null means that the result is discarded. */
export function loadResultPath(raw: Json | undefined, location: DefinitionLocation): ReferencePath | null | undefined {
  if (raw === undefined || raw === null) return raw;
  const path =
    typeof raw === 'string' ? parseReferencePath(raw) : new InvalidPath('ResultPath must be a string or null');
  if (path instanceof InvalidPath) {
    location.report(path.message);
    return undefined;
  }
  if (path.context) location.report(`${path.text}: the context object is read-only; start the path with $.`);
  return path;
}

/** Reports a problem if both fields are set. */
export function checkMutuallyExclusive(raw: JsonObject, a: string, b: string, location: DefinitionLocation): void {
  if (raw[a] !== undefined && raw[b] !== undefined) location.child(b).report(`${a} and ${b} are mutually exclusive`);
}
