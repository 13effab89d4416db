import { loadDataFlow, resolvePath } from '../data-flow.ts';
import { type DefinitionLocation, runtimeError } from '../errors.ts';
import { checkFields, checkMutuallyExclusive, loadSourcePath, readString } from '../fields.ts';
import { parseIntrinsicCall } from '../intrinsic-parser.ts';
import type { JsonObject } from '../json.ts';
import { loadExpression } from '../payload-template.ts';
import type { StateFrame, StateLoader } from '../state.ts';

const FAIL_FIELDS = ['Type', 'Comment', 'Error', 'ErrorPath', 'Cause', 'CausePath'];

/**
 * Intrinsics allowed in ErrorPath and CausePath (AWS, "Fail workflow state"), except the nondeterministic States.UUID.
 */
const STRING_INTRINSICS = [
  'States.Format',
  'States.JsonToString',
  'States.ArrayGetItem',
  'States.Base64Encode',
  'States.Base64Decode',
  'States.Hash',
];

/** Compiles a Fail state. */
export const loadFail: StateLoader = (raw, location) => {
  checkFields(raw, FAIL_FIELDS, location);
  const error = loadErrorField(raw, 'Error', location);
  const cause = loadErrorField(raw, 'Cause', location);
  return {
    targets: [],
    isTerminal: true,
    retry: [],
    catch: [],
    enter: (frame) => ({ kind: 'fail', error: error(frame), cause: cause(frame) }),
  };
};

function loadErrorField(
  raw: JsonObject,
  key: 'Error' | 'Cause',
  location: DefinitionLocation,
): (frame: StateFrame) => string {
  const field = `${key}Path`;
  checkMutuallyExclusive(raw, key, field, location);
  const fixed = readString(raw, key, location) ?? '';
  const source = raw[field];
  if (source === undefined) return () => fixed;
  const childLocation = location.child(field);
  if (typeof source === 'string' && source.startsWith('States.'))
    return loadStringIntrinsic(source, field, childLocation);
  const path = loadSourcePath(source, childLocation);
  return (frame) => (path === undefined ? '' : expectString(resolvePath(path, frame.input, frame, field), field));
}

function loadStringIntrinsic(
  source: string,
  field: string,
  location: DefinitionLocation,
): (frame: StateFrame) => string {
  const call = parseIntrinsicCall(source);
  if (typeof call !== 'string' && !STRING_INTRINSICS.includes(call.name)) {
    location.report(`${call.name} does not return a string; expected one of ${STRING_INTRINSICS.join(', ')}`);
  }
  const expression = loadExpression(source, location, false);
  return (frame) => expectString(expression?.evaluate({ input: frame.input, context: frame.context }), field);
}

function expectString(value: unknown, field: string): string {
  if (typeof value === 'string') return value;
  throw runtimeError(`${field} must resolve to a string`);
}

/** Compiles a Succeed state. */
export const loadSucceed: StateLoader = (raw, location) => {
  checkFields(raw, ['Type', 'Comment', 'InputPath', 'OutputPath'], location);
  const flow = loadDataFlow(raw, location);
  return {
    targets: [],
    isTerminal: true,
    retry: [],
    catch: [],
    enter: (frame) => ({ kind: 'succeed', output: flow.passThrough(frame) }),
  };
};
