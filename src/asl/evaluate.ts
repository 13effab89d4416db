import { buildContextObject } from './context-object.ts';
import { applyCatch, applyRetry } from './error-handling.ts';
import { runtimeError, StateError, stateError } from './errors.ts';
import { type Deadline, type Execution, enterState, markFailed, markSleeping, markSucceeded } from './execution.ts';
import { isTooLarge, maxPayloadBytes, parseJson, stringifyJson } from './json.ts';
import type { State, StateCommand, StateFrame } from './state.ts';
import { formatTimestamp } from './timestamp.ts';

/** The current time and the random source for retry jitter. */
export interface EvaluationEnvironment {
  readonly now: string;
  readonly random: () => number;
}

type TaskCall = Extract<StateCommand, { kind: 'call' }>;

/**
 * Runs a state handler and applies Retry and Catch to its errors. Never throws.
 *
 * @returns The next execution row, or the task call to make first.
 */
export function evaluate(
  row: Execution,
  state: State,
  env: EvaluationEnvironment,
  handler: (frame: StateFrame) => StateCommand,
): Execution | TaskCall {
  try {
    const frame = {
      input: parseJson(row.input),
      context: buildContextObject(row),
      enteredAt: Date.parse(row.enteredAt),
    };
    const step = handler(frame);
    switch (step.kind) {
      case 'call':
        return step;
      case 'transition':
        return enterState(row, step.next, stringifyJson(step.output), env.now);
      case 'succeed':
        return markSucceeded(row, stringifyJson(step.output), env.now);
      case 'fail':
        return markFailed(row, step.error, step.cause, env.now);
      case 'sleep':
        return markSleeping(row, step.until);
    }
  } catch (error) {
    return handleStateError(row, state, env, asStateError(error));
  }
}

/**
 * Applies Retry, then Catch, and otherwise fails the execution. Never throws.
 *
 * @see AWS, "Fallback states".
 */
export function handleStateError(
  row: Execution,
  state: State,
  env: EvaluationEnvironment,
  error: StateError,
): Execution {
  const retry = applyRetry(state.retry ?? [], row.retries, error.error, env.random);
  if (retry !== undefined) return markSleeping(row, Date.parse(env.now) + retry.delayMs, retry.retries);
  try {
    const fallback = applyCatch(state.catch ?? [], parseJson(row.input), error);
    if (fallback === undefined) return markFailed(row, error.error, error.message, env.now);
    const output = stringifyJson(fallback.output);
    if (!isTooLarge(output)) return enterState(row, fallback.next, output, env.now);
    return markFailed(row, 'States.DataLimitExceeded', `The error output exceeds ${maxPayloadBytes} bytes`, env.now);
  } catch (catchError) {
    const { error: name, message } = asStateError(catchError);
    return markFailed(row, name, message, env.now);
  }
}

/**
 * Serializes a task result.
 *
 * @throws StateError if the result is not serializable or exceeds the payload limit.
 */
export function serializeResult(result: unknown): string {
  let text: string;
  try {
    text = stringifyJson(result);
  } catch (error) {
    throw stateError('Runtime.MarshalError', `The task result is not JSON: ${String(error).slice(0, 1000)}`);
  }
  if (isTooLarge(text)) {
    throw stateError('States.DataLimitExceeded', `The task returned a result of more than ${maxPayloadBytes} bytes`);
  }
  return text;
}

/** Whether the execution's wake time or deadline has been reached. */
export function isOverdue(row: Execution, now: string): boolean {
  return row.wakeAt !== undefined && row.wakeAt <= now;
}

/** Fails the current attempt with a timeout error. The cause is empty, as on AWS. */
export const handleTimeout = (row: Execution, state: State, env: EvaluationEnvironment): Execution =>
  handleStateError(row, state, env, stateError('States.Timeout', ''));

/** Computes the deadline of an attempt that starts now. */
export const computeDeadline = ({ timeoutSeconds }: TaskCall, now: string): Deadline =>
  timeoutSeconds === undefined ? {} : { wakeAt: formatTimestamp(Date.parse(now) + timeoutSeconds * 1000) };

// Other errors, such as a stack overflow on deeply nested data, become States.Runtime.
function asStateError(error: unknown): StateError {
  return error instanceof StateError ? error : runtimeError(String(error));
}
