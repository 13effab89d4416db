// How a state selects its input and builds its output. See AWS, "Processing input and output".
import { runtimeError, stateError } from './errors.ts';
import { isObject, isTooLarge, type Json, maxPayloadBytes, stringifyJson } from './json.ts';
import { parseReferencePath, type ReferencePath, readPath, writePath } from './reference-path.ts';
import type { StateFrame } from './state.ts';

/** InputPath, OutputPath or ResultPath. It can be null, which differs from leaving it out. */
type OptionalPath = ReferencePath | null | undefined;

/** Reads a path from `value` or the context object. Returns undefined if it does not resolve. */
export const findValue = (path: ReferencePath, value: Json, frame: StateFrame): Json | undefined =>
  readPath(path, path.context ? frame.context : value);

/**
 * Selects a part of a value. Without a path that is the whole value, and with null it is an empty object.
 *
 * @throws StateError `States.Runtime` if the path does not resolve.
 */
export function select(path: OptionalPath, value: Json, frame: StateFrame): Json {
  if (path === null) return {};
  if (path === undefined) return value;
  const found = findValue(path, value, frame);
  if (found === undefined) throw runtimeError(`Invalid path '${path.text}': it could not be found in the input`);
  return found;
}

/**
 * Fills in the fields of Parameters or ResultSelector that end in `.$`. The definition's schema has checked their paths.
 *
 * @throws StateError `States.ParameterPathFailure` if a path does not resolve.
 */
export function renderTemplate(template: Json, value: Json, frame: StateFrame): Json {
  if (Array.isArray(template)) return template.map((item) => renderTemplate(item, value, frame));
  if (!isObject(template)) return template;
  const fields = Object.entries(template).map(([key, field]) => {
    if (!key.endsWith('.$')) return [key, renderTemplate(field, value, frame)];
    const found = findValue(parseReferencePath(field as string) as ReferencePath, value, frame);
    if (found === undefined)
      throw stateError('States.ParameterPathFailure', `The path ${field} could not be found in the input`);
    return [key.slice(0, -2), found];
  });
  return Object.fromEntries(fields);
}

/**
 * Puts a result into a state's raw input. Without a path it replaces the input, and with null it is discarded.
 *
 * @throws StateError `States.ResultPathMatchFailure` if the path conflicts with the input.
 */
export function applyResultPath(path: OptionalPath, input: Json, result: Json): Json {
  if (path === null) return input;
  return path === undefined ? result : writePath(path, input, result);
}

/** AWS applies the size limit to the state's output and to its input after Parameters. */
export function checkPayloadSize(value: Json): Json {
  if (!isTooLarge(stringifyJson(value))) return value;
  throw stateError(
    'States.DataLimitExceeded',
    `The state returned a result or took an input with a size exceeding the maximum number of bytes, ${maxPayloadBytes}`,
  );
}
