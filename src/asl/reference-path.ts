import { stateError } from './errors.ts';
import { isObject, type Json, type JsonObject } from './json.ts';

/** A parsed path such as `$.a['b c'][0]`. Paths that start with `$$` refer to the context object. */
export interface ReferencePath {
  readonly text: string;
  readonly context: boolean;
  readonly steps: readonly (string | number)[];
}

const stepPattern = /\.([\p{L}\p{N}_-]+)|\[(0|[1-9]\d{0,8})\]|\['((?:[^'\\]|\\['\\])+)'\]/guy;

/** Parses a reference path, the subset of JSONPath that selects a single value. Returns undefined for any other text. */
export function parseReferencePath(text: string): ReferencePath | undefined {
  const context = text.startsWith('$$');
  const root = context ? '$$' : '$';
  const matches = [...text.slice(root.length).matchAll(stepPattern)];
  if (root + matches.map(([step]) => step).join('') !== text) return undefined;
  const steps = matches.map(([, name, index, quoted]) => name ?? quoted?.replace(/\\(['\\])/g, '$1') ?? Number(index));
  return { text, context, steps };
}

/** Returns the value at a path, or undefined if the path does not resolve. */
export function readPath(path: ReferencePath, root: Json): Json | undefined {
  let value: Json | undefined = root;
  for (const step of path.steps) {
    if (typeof step === 'number') value = Array.isArray(value) ? value[step] : undefined;
    else value = isObject(value) && Object.hasOwn(value, step) ? value[step] : undefined;
    if (value === undefined) return undefined;
  }
  return value;
}

/**
 * Returns a copy of `root` with a value set at the path, creating intermediate objects as needed.
 *
 * @throws StateError `States.ResultPathMatchFailure` if the path conflicts with an existing value.
 * @see AWS, "Specifying state output using ResultPath".
 */
export function writePath(path: ReferencePath, root: Json, value: Json): Json {
  return write(path, 0, root, value);
}

function write(path: ReferencePath, position: number, current: Json | undefined, value: Json): Json {
  const step = path.steps[position];
  if (step === undefined) return value;
  if (typeof step === 'number') {
    if (!Array.isArray(current) || step >= current.length)
      throw resultPathError(path, `array index ${step} does not exist`);
    return current.with(step, write(path, position + 1, current[step], value));
  }
  if (current !== undefined && !isObject(current))
    throw resultPathError(path, `the parent of ${JSON.stringify(step)} is not an object`);
  const inner = current !== undefined && Object.hasOwn(current, step) ? current[step] : undefined;
  // A computed key creates an own property even for "__proto__", which prevents prototype pollution.
  return { ...(current as JsonObject | undefined), [step]: write(path, position + 1, inner, value) };
}

function resultPathError(path: ReferencePath, reason: string): Error {
  return stateError(
    'States.ResultPathMatchFailure',
    `Unable to apply ResultPath ${path.text} to the state's input: ${reason}`,
  );
}
