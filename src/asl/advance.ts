import { handlerError, runtimeError, type StateError } from './errors.ts';
import {
  computeDeadline,
  type EvaluationEnvironment,
  evaluate,
  handleStateError,
  handleTimeout,
  isOverdue,
  serializeResult,
} from './evaluate.ts';
import { type Execution, markCalling, markFailed, markReady, markWaiting, setDeadline } from './execution.ts';
import { type Json, parseJson } from './json.ts';
import type { EngineOptions } from './options.ts';
import type { State } from './state.ts';

/** Stops infinite loops. AWS limits an execution to 25,000 history events. */
const maxTransitions = 25_000;

/** Identifies a task attempt by its token, or otherwise by the row revision. */
export const getAttemptId = (row: Execution): string => `${row.id}#${row.token ?? row.revision}`;

/** The attempts whose handlers are running in this process, by attempt ID. */
export type InFlightAttempts = Map<string, Execution>;

type TaskOutcome = { result: unknown } | { error: StateError };

/** Creates `Engine.advance`. The returned function rejects only if the store throws. */
export function createAdvance(
  options: EngineOptions,
  inFlight: InFlightAttempts,
  getEnvironment: () => EvaluationEnvironment,
): (id: string) => Promise<void> {
  const { executions, tasks, tokens } = options;

  return async function advance(id) {
    const row = executions.get(id);
    if (row?.status !== 'running') return;
    const env = getEnvironment();
    const overdue = isOverdue(row, env.now);
    if (inFlight.has(getAttemptId(row)) && !overdue) return;
    const state = options.machines[row.machine]?.states.get(row.state);
    if (state === undefined || row.revision >= maxTransitions) {
      const cause =
        state === undefined
          ? `state ${row.state} no longer exists in ${row.machine}`
          : `exceeded the limit of ${maxTransitions} transitions`;
      executions.save(markFailed(row, 'States.Runtime', cause, env.now));
      return;
    }
    switch (row.phase) {
      case 'ready':
      case 'calling':
        if (overdue) executions.save(handleTimeout(row, state, env));
        else await run(row, state, env);
        return;
      case 'waiting':
        if (overdue) executions.save(handleTimeout(row, state, env));
        return;
      case 'sleeping':
        if (overdue) executions.save(wake(row, state, env));
        return;
      case 'ended':
        return;
    }
  };

  function wake(row: Execution, state: State, env: EvaluationEnvironment): Execution {
    const { wake: onWake } = state;
    if (onWake === undefined) return markReady(row);
    const next = evaluate(row, state, env, onWake);
    return 'kind' in next
      ? markFailed(row, 'States.Runtime', 'a state cannot call a task after a wait', env.now)
      : next;
  }

  async function run(row: Execution, state: State, env: EvaluationEnvironment): Promise<void> {
    const waitsForToken = state.task?.waitsForToken === true;
    // Reuse the token after a crash, because it may already have been delivered.
    const token = waitsForToken ? (row.token ?? tokens()) : undefined;
    const step = evaluate(token === undefined ? row : { ...row, token }, state, env, state.enter);
    if (!('kind' in step)) {
      executions.save(step);
      return;
    }
    const attemptDeadline = computeDeadline(step, env.now);
    if (token === undefined) {
      // Keep the original deadline after a crash.
      const called =
        attemptDeadline.wakeAt === undefined || row.wakeAt !== undefined ? row : setDeadline(row, attemptDeadline);
      if (called === row || executions.save(called)) await callPlain(called, state, step.payload);
      return;
    }
    const called = row.phase === 'calling' ? row : markCalling(row, token, attemptDeadline);
    if (called === row || executions.save(called)) await callWithToken(called, state, step.payload);
  }

  async function callPlain(row: Execution, state: State, payload: Json): Promise<void> {
    const outcome = await invokeHandler(row, state, payload);
    const env = getEnvironment();
    if (isOverdue(row, env.now)) executions.save(handleTimeout(row, state, env));
    else executions.save(applyTaskOutcome(row, state, env, outcome));
  }

  async function callWithToken(row: Execution, state: State, payload: Json): Promise<void> {
    const outcome = await invokeHandler(row, state, payload);
    // Reload the row: a callback may have arrived while the handler ran.
    const current = executions.get(row.id);
    if (current?.phase !== 'calling' || current.token !== row.token) return;
    const env = getEnvironment();
    if (!('error' in outcome)) executions.save(markWaiting(current));
    else if (isOverdue(current, env.now)) executions.save(handleTimeout(current, state, env));
    else executions.save(handleStateError(current, state, env, outcome.error));
  }

  async function invokeHandler(row: Execution, state: State, payload: Json): Promise<TaskOutcome> {
    const attempt = getAttemptId(row);
    inFlight.set(attempt, row);
    try {
      const name = state.task?.functionName ?? '';
      const handler = Object.hasOwn(tasks, name) ? tasks[name] : undefined;
      if (handler === undefined) return { error: runtimeError(`unknown task ${name}`) };
      return { result: await handler(payload) };
    } catch (error) {
      return { error: handlerError(error) };
    } finally {
      inFlight.delete(attempt);
    }
  }
}

/** Returns the next execution row after a task returns or throws. */
export function applyTaskOutcome(
  row: Execution,
  state: State,
  env: EvaluationEnvironment,
  outcome: TaskOutcome,
): Execution {
  const next = evaluate(row, state, env, (frame) => {
    if ('error' in outcome) throw outcome.error;
    if (state.finish === undefined) throw runtimeError('only a Task state can receive a result');
    return state.finish(frame, parseJson(serializeResult(outcome.result)));
  });
  return 'kind' in next
    ? markFailed(row, 'States.Runtime', 'a state cannot call a task while handling a result', env.now)
    : next;
}
