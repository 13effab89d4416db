import { stateError } from './errors.ts';
import { isObject, type Json, type JsonObject } from './json.ts';

/** A parsed path such as `$.a['b c'][0]`. Paths that start with `$$` refer to the context object. */
export interface ReferencePath {
  readonly text: string;
  readonly context: boolean;
  readonly steps: readonly (string | number)[];
}

/** The result of parsing an invalid reference path. */
export class InvalidPath {
  readonly message: string;
  constructor(message: string) {
    this.message = message;
  }
}

const maxLength = 256;
const namePattern = /[\p{L}\p{N}_-]+/uy;
const indexPattern = /\[(0|[1-9]\d{0,8})\]/y;
const quotedPattern = /\['((?:[^'\\]|\\['\\])+)'\]/y;
const syntaxHint = "use $, $.name, $['a name'] or $.list[0]";

/** Parses a reference path, the subset of JSONPath that selects a single value. */
export function parseReferencePath(text: string): ReferencePath | InvalidPath {
  if (text.length > maxLength)
    return new InvalidPath(`a path is limited to ${maxLength} characters, found ${text.length}`);
  const context = text.startsWith('$$');
  if (!text.startsWith('$')) return new InvalidPath(`${JSON.stringify(text)} is not a path: ${syntaxHint}`);
  const steps: (string | number)[] = [];
  let position = context ? 2 : 1;
  while (position < text.length) {
    const step = parseStep(text, position);
    if (step === undefined) return new InvalidPath(describeSyntaxError(text, position));
    steps.push(step.value);
    position = step.end;
  }
  return { text, context, steps };
}

function parseStep(text: string, position: number): { value: string | number; end: number } | undefined {
  if (text[position] === '.') {
    namePattern.lastIndex = position + 1;
    const name = namePattern.exec(text);
    return name === null ? undefined : { value: name[0], end: namePattern.lastIndex };
  }
  indexPattern.lastIndex = position;
  const index = indexPattern.exec(text);
  if (index !== null) return { value: Number(index[1]), end: indexPattern.lastIndex };
  quotedPattern.lastIndex = position;
  const quoted = quotedPattern.exec(text);
  return quoted === null
    ? undefined
    : { value: (quoted[1] as string).replace(/\\(['\\])/g, '$1'), end: quotedPattern.lastIndex };
}

function describeSyntaxError(text: string, position: number): string {
  const rest = text.slice(position);
  const construct = rest.startsWith('..')
    ? 'recursive descent (..)'
    : /^\.?\*|^\[\*/.test(rest)
      ? 'a wildcard (*)'
      : rest.startsWith('[?')
        ? 'a filter ([?…])'
        : /^\[[^\]]*:/.test(rest)
          ? 'a slice ([a:b])'
          : /^\[-\d/.test(rest)
            ? 'a negative index'
            : `${JSON.stringify(rest.slice(0, 20))}`;
  return `${text}: ${construct} is not allowed in a reference path: ${syntaxHint}, or select the value in the task`;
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
