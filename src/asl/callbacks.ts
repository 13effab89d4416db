import { applyTaskOutcome } from './advance.ts';
import { stateError } from './errors.ts';
import { type EvaluationEnvironment, handleStateError, isOverdue } from './evaluate.ts';
import type { Execution } from './execution.ts';
import { stringifyJson } from './json.ts';
import type { EngineOptions } from './options.ts';
import type { State } from './state.ts';

/** The result of a callback. `gone` means that the token is unknown, used or expired. */
export type CallbackResult = 'accepted' | 'gone';

/** Equivalents of SendTaskSuccess and SendTaskFailure. */
export interface TaskCallbacks {
  succeed(token: string, output: unknown): CallbackResult;
  fail(token: string, error: string, cause: string): CallbackResult;
}

/**
 * Creates the task token callbacks. A token becomes invalid after a result, a retry or its deadline. The deadline is
 * checked here too, so the outcome does not depend on when `advance` runs.
 */
export function createTaskCallbacks(
  options: EngineOptions,
  getEnvironment: () => EvaluationEnvironment,
): TaskCallbacks {
  const { executions, machines } = options;

  function applyCallback(
    token: string,
    next: (row: Execution, state: State, env: EvaluationEnvironment) => Execution,
  ): CallbackResult {
    for (;;) {
      const row = executions.byToken(token);
      if (row?.status !== 'running' || (row.phase !== 'calling' && row.phase !== 'waiting')) return 'gone';
      const env = getEnvironment();
      const state = machines[row.machine]?.states.get(row.state);
      if (state === undefined || isOverdue(row, env.now)) return 'gone';
      // Retry on a write conflict. Each conflict means that another writer made progress.
      if (executions.save(next(row, state, env))) return 'accepted';
    }
  }

  return {
    succeed(token, output) {
      // Throws TypeError for unserializable output and leaves the task waiting, like InvalidOutput on AWS.
      stringifyJson(output);
      return applyCallback(token, (row, state, env) => applyTaskOutcome(row, state, env, { result: output }));
    },
    fail: (token, error, cause) =>
      applyCallback(token, (row, state, env) => handleStateError(row, state, env, stateError(error, cause))),
  };
}
