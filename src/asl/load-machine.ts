import * as z from 'zod';
import { applyResultPath, checkPayloadSize, findValue, renderTemplate, select } from './data-flow.ts';
import {
  type Comparison,
  invokeWithToken,
  MachineDefinition,
  type StateDefinition,
  TimeoutSeconds,
  Timestamp,
  WaitSeconds,
} from './definition.ts';
import { InvalidDefinitionError, runtimeError, stateError } from './errors.ts';
import type { Json, JsonObject } from './json.ts';
import type { ReferencePath } from './reference-path.ts';
import type { State, StateCommand, StateFrame } from './state.ts';

/** A validated state machine. */
export interface StateMachine {
  readonly startAt: string;
  readonly states: ReadonlyMap<string, State>;
}

/**
 * Validates and compiles a States Language definition.
 *
 * @param definition - Parsed JSON.
 * @param taskNames - The task for each `FunctionName` that is a placeholder, such as `${TriageIncident}`.
 * @throws InvalidDefinitionError if the definition is invalid, or unsupported by this interpreter.
 */
export function loadMachine(definition: unknown, taskNames: Readonly<Record<string, string>> = {}): StateMachine {
  const parsed = MachineDefinition.safeParse(definition);
  if (!parsed.success) throw new InvalidDefinitionError(z.prettifyError(parsed.error));
  const { StartAt, States } = parsed.data;
  const names = new Map(Object.entries(taskNames));
  const states = Object.entries(States).map(([name, state]) => [name, compileState(state, names)] as const);
  return { startAt: StartAt, states: new Map(states) };
}

function compileState(state: StateDefinition, taskNames: ReadonlyMap<string, string>): State {
  switch (state.Type) {
    case 'Task':
      return compileTask(state, taskNames.get(state.Parameters.FunctionName) ?? state.Parameters.FunctionName);
    case 'Wait':
      return {
        enter: (frame) => ({ kind: 'sleep', until: getWakeTime(state, frame) }),
        wake: (frame) => leave(state, frame, getInput(state, frame)),
      };
    case 'Choice':
      return { enter: (frame) => choose(state, frame) };
    case 'Pass':
      return { enter: (frame) => pass(state, frame) };
    case 'Succeed':
      return { enter: (frame) => leave(state, frame, getInput(state, frame)) };
    case 'Fail':
      return { enter: () => ({ kind: 'fail', error: state.Error, cause: state.Cause }) };
  }
}

type Paths = Pick<StateDefinition<'Succeed'>, 'InputPath' | 'OutputPath'>;

const getInput = ({ InputPath }: Paths, frame: StateFrame): Json => select(InputPath, frame.input, frame);

/** Applies OutputPath, and moves to the next state or ends the execution. */
function leave(state: Paths & { Next?: string | undefined }, frame: StateFrame, value: Json): StateCommand {
  const output = checkPayloadSize(select(state.OutputPath, value, frame));
  return state.Next === undefined ? { kind: 'succeed', output } : { kind: 'transition', next: state.Next, output };
}

/** Reads a time or a number of seconds from a state's input. */
function readField<Value>(schema: z.ZodType<Value>, path: ReferencePath, state: Paths, frame: StateFrame): Value {
  const parsed = schema.safeParse(select(path, getInput(state, frame), frame));
  if (!parsed.success) throw runtimeError(`Invalid value at ${path.text}: ${parsed.error.issues[0]?.message}`);
  return parsed.data;
}

function compileTask(state: StateDefinition<'Task'>, functionName: string): State {
  const { Parameters, ResultSelector, TimeoutSecondsPath } = state;
  const waitsForToken = state.Resource === invokeWithToken;
  return {
    retry: state.Retry,
    catch: state.Catch,
    task: { functionName, waitsForToken },
    enter(frame) {
      const parameters = checkPayloadSize(renderTemplate(Parameters as Json, getInput(state, frame), frame));
      const timeoutSeconds = TimeoutSecondsPath
        ? readField(TimeoutSeconds, TimeoutSecondsPath, state, frame)
        : state.TimeoutSeconds;
      // Lambda defaults the payload to an empty object.
      const payload = (parameters as JsonObject).Payload ?? {};
      return { kind: 'call', payload, ...(timeoutSeconds !== undefined && { timeoutSeconds }) };
    },
    finish(frame, output) {
      // A direct result is wrapped like the response of Lambda's Invoke. That of SendTaskSuccess is used as it is.
      const response = waitsForToken ? output : { ExecutedVersion: '$LATEST', Payload: output, StatusCode: 200 };
      const result = ResultSelector === undefined ? response : renderTemplate(ResultSelector, response, frame);
      return leave(state, frame, applyResultPath(state.ResultPath, frame.input, result));
    },
  };
}

/** The delay is measured from the entry into the state, so a restart does not reset it. */
function getWakeTime(state: StateDefinition<'Wait'>, frame: StateFrame): number {
  const { SecondsPath, TimestampPath } = state;
  const timestamp = TimestampPath ? readField(Timestamp, TimestampPath, state, frame) : state.Timestamp;
  if (timestamp !== undefined) return Date.parse(timestamp);
  const seconds = SecondsPath ? readField(WaitSeconds, SecondsPath, state, frame) : (state.Seconds ?? 0);
  return frame.enteredAt + seconds * 1000;
}

/** Follows the first rule that matches, or else Default. */
function choose(state: StateDefinition<'Choice'>, frame: StateFrame): StateCommand {
  const input = getInput(state, frame);
  const isTrue = (comparison: Comparison): boolean => {
    const { Variable } = comparison;
    if ('IsPresent' in comparison) return (findValue(Variable, input, frame) !== undefined) === comparison.IsPresent;
    const value = select(Variable, input, frame);
    return 'IsNull' in comparison ? (value === null) === comparison.IsNull : value === comparison.StringEquals;
  };
  const match = state.Choices.find((rule) => ('And' in rule ? rule.And.every(isTrue) : isTrue(rule)));
  const Next = match?.Next ?? state.Default;
  if (Next === undefined) throw stateError('States.NoChoiceMatched', 'No rule matched and there is no Default');
  return leave({ ...state, Next }, frame, input);
}

/** The result is `Result` if that is set, and otherwise the input after Parameters. */
function pass(state: StateDefinition<'Pass'>, frame: StateFrame): StateCommand {
  const input = getInput(state, frame);
  const payload = state.Parameters === undefined ? input : renderTemplate(state.Parameters, input, frame);
  const result = state.Result === undefined ? checkPayloadSize(payload) : state.Result;
  return leave(state, frame, applyResultPath(state.ResultPath, frame.input, result));
}
