import { applyResultPath } from './data-flow.ts';
import type { Catcher, Retrier } from './definition.ts';
import type { StateError } from './errors.ts';
import type { Json } from './json.ts';

/**
 * Whether an `ErrorEquals` list matches an error name, using the AWS wildcard rules:
 *
 * - States.ALL matches everything except States.DataLimitExceeded and States.Runtime.
 * - States.TaskFailed matches everything except States.Timeout and States.Runtime.
 */
export function matchesError(errorEquals: readonly string[], error: string): boolean {
  return errorEquals.some((name) => {
    if (name === error) return true;
    if (name === 'States.ALL') return error !== 'States.DataLimitExceeded' && error !== 'States.Runtime';
    return name === 'States.TaskFailed' && error !== 'States.Timeout' && error !== 'States.Runtime';
  });
}

/** The fallback state and the data to pass to it. */
export interface CatchResult {
  readonly next: string;
  readonly output: Json;
}

/**
 * Applies the first matching catcher, adding `{ Error, Cause }` to the raw input.
 *
 * @see AWS, "Fallback states".
 */
export function applyCatch(catchers: readonly Catcher[], input: Json, error: StateError): CatchResult | undefined {
  const catcher = catchers.find((candidate) => matchesError(candidate.ErrorEquals, error.error));
  if (catcher === undefined) return undefined;
  const errorOutput = { Error: error.error, Cause: error.message };
  return { next: catcher.Next, output: applyResultPath(catcher.ResultPath, input, errorOutput) };
}

/** The updated retry counts and the delay before the next attempt. */
export interface RetryDecision {
  readonly retries: number[];
  readonly delayMs: number;
}

/**
 * Decides whether to retry an error. Only the first matching retrier applies, even if it is exhausted.
 *
 * @param random - Returns a number in [0, 1) for JitterStrategy FULL.
 * @returns Undefined if the error should go to Catch.
 */
export function applyRetry(
  retriers: readonly Retrier[],
  retries: readonly number[],
  error: string,
  random: () => number,
): RetryDecision | undefined {
  // AWS: "A States.Runtime error isn't retriable".
  if (error === 'States.Runtime') return undefined;
  const index = retriers.findIndex((retrier) => matchesError(retrier.ErrorEquals, error));
  const retrier = retriers[index];
  const attempts = retries[index] ?? 0;
  if (retrier === undefined || attempts >= retrier.MaxAttempts) return undefined;
  const backoffSeconds = retrier.IntervalSeconds * retrier.BackoffRate ** attempts;
  const delayMs = Math.min(backoffSeconds, retrier.MaxDelaySeconds) * 1000;
  return {
    retries: retriers.map((_, i) => (retries[i] ?? 0) + (i === index ? 1 : 0)),
    delayMs: Math.round(retrier.JitterStrategy === 'FULL' ? delayMs * random() : delayMs),
  };
}
