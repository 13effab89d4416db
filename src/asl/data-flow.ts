import { type DefinitionLocation, runtimeError, stateError } from './errors.ts';
import { loadResultPath, loadSourcePath } from './fields.ts';
import { isTooLarge, type Json, type JsonObject, maxPayloadBytes, stringifyJson } from './json.ts';
import { loadTemplate, type Template } from './payload-template.ts';
import { type ReferencePath, readPath, writePath } from './reference-path.ts';
import type { StateFrame } from './state.ts';

/**
 * Applies InputPath, Parameters, ResultSelector, ResultPath and OutputPath.
 *
 * @see AWS, "Processing input and output".
 */
export interface DataFlow {
  /** Applies InputPath. Throws States.Runtime if the path does not resolve. */
  effectiveInput(frame: StateFrame): Json;
  /** Applies InputPath and then Parameters. */
  payload(frame: StateFrame): Json;
  /** Builds the output from a result. Throws States.ResultPathMatchFailure if ResultPath cannot be applied. */
  output(frame: StateFrame, result: Json): Json;
  /** Builds the output of a state that has no result (Choice, Wait, Succeed). */
  passThrough(frame: StateFrame): Json;
  readonly readsTaskToken: boolean;
}

/** Parses the input and output processing fields of a state. */
export function loadDataFlow(raw: JsonObject, location: DefinitionLocation, hasTaskToken = false): DataFlow {
  const inputPath = raw.InputPath === null ? null : loadSourcePath(raw.InputPath, location.child('InputPath'));
  const outputPath = raw.OutputPath === null ? null : loadSourcePath(raw.OutputPath, location.child('OutputPath'));
  const resultPath = loadResultPath(raw.ResultPath, location.child('ResultPath'));
  const parameters = loadOptionalTemplate(raw.Parameters, location.child('Parameters'), hasTaskToken);
  const selector = loadOptionalTemplate(raw.ResultSelector, location.child('ResultSelector'), false);

  const effectiveInput = (frame: StateFrame) => selectPath(inputPath, frame.input, frame, 'InputPath');
  const applyOutputPath = (frame: StateFrame, value: Json) =>
    checkPayloadSize(selectPath(outputPath, value, frame, 'OutputPath'));
  return {
    effectiveInput,
    payload: (frame) => {
      const input = effectiveInput(frame);
      return checkPayloadSize(parameters === undefined ? input : parameters.render({ input, context: frame.context }));
    },
    output: (frame, result) => {
      const selected = selector === undefined ? result : selector.render({ input: result, context: frame.context });
      // ResultPath applies to the raw input, before InputPath (specification, "Input and output processing").
      const combined =
        resultPath === null
          ? frame.input
          : resultPath === undefined
            ? selected
            : writePath(resultPath, frame.input, selected);
      return applyOutputPath(frame, combined);
    },
    passThrough: (frame) => applyOutputPath(frame, effectiveInput(frame)),
    readsTaskToken: parameters?.readsTaskToken ?? false,
  };
}

function loadOptionalTemplate(
  raw: Json | undefined,
  location: DefinitionLocation,
  hasTaskToken: boolean,
): Template | undefined {
  return raw === undefined ? undefined : loadTemplate(raw, location, hasTaskToken);
}

/** A null InputPath or OutputPath selects an empty object. */
function selectPath(path: ReferencePath | null | undefined, value: Json, frame: StateFrame, field: string): Json {
  if (path === null) return {};
  return path === undefined ? value : resolvePath(path, value, frame, field);
}

/**
 * Reads a path from the input or the context object.
 *
 * @throws StateError `States.Runtime` if the path does not resolve.
 */
export function resolvePath(path: ReferencePath, input: Json, frame: StateFrame, field: string): Json {
  const found = readPath(path, path.context ? frame.context : input);
  if (found === undefined)
    throw runtimeError(`Invalid path '${path.text}' in ${field}: it could not be found in the input`);
  return found;
}

/** AWS applies the size limit to the state's output and to its input after Parameters. */
function checkPayloadSize(value: Json): Json {
  if (!isTooLarge(stringifyJson(value))) return value;
  throw stateError(
    'States.DataLimitExceeded',
    `The state returned a result or took an input with a size exceeding the maximum number of bytes, ${maxPayloadBytes}`,
  );
}
