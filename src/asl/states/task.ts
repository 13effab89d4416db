import { loadDataFlow, resolvePath } from '../data-flow.ts';
import { loadCatch, loadRetry } from '../error-handling.ts';
import { type DefinitionLocation, runtimeError } from '../errors.ts';
import { checkFields, checkMutuallyExclusive, loadSourcePath, readNumber } from '../fields.ts';
import { isObject, type Json, type JsonObject } from '../json.ts';
import type { StateFrame, StateLoader } from '../state.ts';
import { loadTransition } from './transition.ts';

const invoke = 'arn:aws:states:::lambda:invoke';
const invokeWithToken = `${invoke}.waitForTaskToken`;
const fields = [
  'Type',
  'Comment',
  'Resource',
  'InputPath',
  'OutputPath',
  'Parameters',
  'ResultSelector',
  'ResultPath',
  'Retry',
  'Catch',
  'TimeoutSeconds',
  'TimeoutSecondsPath',
  'Next',
  'End',
];
const maxSeconds = 99_999_999;

/** Compiles a Task state that invokes a Lambda function and optionally waits for a task token. */
export const loadTask: StateLoader = (raw, location) => {
  checkFields(raw, fields, location);
  const waitsForToken = raw.Resource === invokeWithToken;
  if (raw.Resource !== invoke && !waitsForToken)
    location.child('Resource').report(`only ${invoke} and ${invokeWithToken} are supported`);
  const flow = loadDataFlow(raw, location, waitsForToken);
  const transition = loadTransition(raw, location);
  const functionName = loadFunctionName(raw.Parameters, location.child('Parameters'));
  const timeout = loadTimeout(raw, location);
  if (waitsForToken && raw.TimeoutSeconds === undefined && raw.TimeoutSecondsPath === undefined)
    location.report('a task that waits for a token requires TimeoutSeconds or TimeoutSecondsPath');
  if (waitsForToken && !flow.readsTaskToken) {
    location
      .child('Parameters')
      .report('the task token is never passed to the function: add "token.$": "$$.Task.Token" to Payload');
  }
  const retriers = loadRetry(raw.Retry, location.child('Retry'));
  const catchers = loadCatch(raw.Catch, location.child('Catch'));
  return {
    targets: [
      ...transition.targets,
      ...catchers.map((catcher, i) => ({
        state: catcher.next,
        location: location.child('Catch').child(i).child('Next'),
      })),
    ],
    isTerminal: transition.isTerminal,
    retry: retriers,
    catch: catchers,
    task: { functionName, waitsForToken },
    enter: (frame) => {
      const parameters = flow.payload(frame) as JsonObject;
      const timeoutSeconds = timeout(frame, flow.effectiveInput(frame));
      return {
        kind: 'call',
        // Lambda defaults the payload to an empty object.
        payload: parameters.Payload ?? {},
        ...(timeoutSeconds === undefined ? {} : { timeoutSeconds }),
      };
    },
    // Wrap a direct result like a Lambda Invoke response. SendTaskSuccess output is used as is.
    finish: (frame, result) =>
      transition.leave(
        flow.output(frame, waitsForToken ? result : { ExecutedVersion: '$LATEST', Payload: result, StatusCode: 200 }),
      ),
  };
};

function loadFunctionName(parameters: Json | undefined, location: DefinitionLocation): string {
  if (!isObject(parameters)) {
    location.report('a task requires Parameters with FunctionName and Payload');
    return '';
  }
  checkFields(parameters, ['FunctionName', 'Payload', 'Payload.$'], location);
  const name = parameters.FunctionName;
  if (typeof name === 'string' && name !== '') return name;
  location
    .child('FunctionName')
    .report('FunctionName must be a string such as ${TriageIncident}; it cannot come from the input');
  return '';
}

function loadTimeout(
  raw: JsonObject,
  location: DefinitionLocation,
): (frame: StateFrame, input: Json) => number | undefined {
  const [key, field] = ['TimeoutSeconds', 'TimeoutSecondsPath'];
  checkMutuallyExclusive(raw, key, field, location);
  const fixed = readNumber(raw, key, location, { min: 1, max: maxSeconds, integer: true });
  const path = loadSourcePath(raw[field], location.child(field));
  if (path === undefined) return () => fixed;
  return (frame, input) => {
    const value = resolvePath(path, input, frame, field);
    if (typeof value === 'number' && Number.isInteger(value) && value >= 1 && value <= maxSeconds) return value;
    throw runtimeError(`${field} must resolve to an integer from 1 to ${maxSeconds}`);
  };
}
