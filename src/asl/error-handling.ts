import type { DefinitionLocation, StateError } from './errors.ts';
import { checkFields, loadResultPath, readNumber } from './fields.ts';
import { isObject, type Json } from './json.ts';
import { type ReferencePath, writePath } from './reference-path.ts';

/** Predefined error names (specification, appendix A; AWS, "Handling errors in Step Functions workflows"). */
const reservedErrors = [
  'States.ALL',
  'States.BranchFailed',
  'States.DataLimitExceeded',
  'States.ExceedToleratedFailureThreshold',
  'States.HeartbeatTimeout',
  'States.Http.Socket',
  'States.IntrinsicFailure',
  'States.ItemReaderFailed',
  'States.NoChoiceMatched',
  'States.ParameterPathFailure',
  'States.Permissions',
  'States.QueryEvaluationError',
  'States.ResultPathMatchFailure',
  'States.ResultWriterFailed',
  'States.Runtime',
  'States.TaskFailed',
  'States.Timeout',
];

/**
 * Parses the `ErrorEquals` field of a retrier or catcher.
 *
 * @param index - Position of the retrier or catcher in its array.
 * @param count - Length of that array.
 */
function loadErrorEquals(raw: Json | undefined, index: number, count: number, location: DefinitionLocation): string[] {
  const childLocation = location.child('ErrorEquals');
  if (
    !Array.isArray(raw) ||
    raw.length === 0 ||
    !raw.every((name): name is string => typeof name === 'string' && name !== '')
  ) {
    childLocation.report('must be an array with at least one error name');
    return [];
  }
  for (const name of raw) {
    if (name.startsWith('States.') && !reservedErrors.includes(name)) {
      childLocation.report(
        `${name} is not a predefined error and would never match; expected one of ${reservedErrors.join(', ')}`,
      );
    }
  }
  if (raw.includes('States.ALL')) {
    if (raw.length > 1) childLocation.report('States.ALL must appear alone in ErrorEquals');
    if (index < count - 1) childLocation.report('States.ALL must come last, because later entries are unreachable');
  }
  return raw;
}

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

/** One entry of a `Catch` field. */
export interface Catcher {
  readonly errorEquals: readonly string[];
  readonly next: string;
  /** Where to put the error output in the raw input. Null discards it. */
  readonly resultPath: ReferencePath | null | undefined;
}

/** Parses and validates a `Catch` field. */
export function loadCatch(raw: Json | undefined, location: DefinitionLocation): Catcher[] {
  if (raw === undefined) return [];
  if (!Array.isArray(raw)) {
    location.report('Catch must be an array of catchers');
    return [];
  }
  return raw.flatMap((catcher, i) => {
    const childLocation = location.child(i);
    if (!isObject(catcher)) {
      childLocation.report('a catcher must be an object with ErrorEquals and Next');
      return [];
    }
    checkFields(catcher, ['ErrorEquals', 'Next', 'ResultPath', 'Comment'], childLocation);
    const next = catcher.Next;
    if (typeof next !== 'string') childLocation.child('Next').report('a catcher requires a state name in Next');
    return [
      {
        errorEquals: loadErrorEquals(catcher.ErrorEquals, i, raw.length, childLocation),
        next: typeof next === 'string' ? next : '',
        resultPath: loadResultPath(catcher.ResultPath, childLocation.child('ResultPath')),
      },
    ];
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
  const catcher = catchers.find((candidate) => matchesError(candidate.errorEquals, error.error));
  if (catcher === undefined) return undefined;
  const { next, resultPath } = catcher;
  const errorOutput = { Error: error.error, Cause: error.message };
  if (resultPath === null) return { next, output: input };
  return { next, output: resultPath === undefined ? errorOutput : writePath(resultPath, input, errorOutput) };
}

/** One entry of a `Retry` field, with defaults applied. */
export interface Retrier {
  readonly errorEquals: readonly string[];
  readonly intervalSeconds: number;
  readonly maxAttempts: number;
  readonly backoffRate: number;
  readonly maxDelaySeconds: number;
  readonly fullJitter: boolean;
}

const retrierFields = [
  'ErrorEquals',
  'IntervalSeconds',
  'MaxAttempts',
  'BackoffRate',
  'MaxDelaySeconds',
  'JitterStrategy',
  'Comment',
];
const maxDelaySeconds = 99_999_999;

/**
 * Parses and validates a `Retry` field.
 *
 * @see AWS, "Retrying after an error", for the defaults and limits.
 */
export function loadRetry(raw: Json | undefined, location: DefinitionLocation): Retrier[] {
  if (raw === undefined) return [];
  if (!Array.isArray(raw)) {
    location.report('Retry must be an array of retriers');
    return [];
  }
  return raw.flatMap((retrier, i) => {
    const childLocation = location.child(i);
    if (!isObject(retrier)) {
      childLocation.report('a retrier must be an object with ErrorEquals');
      return [];
    }
    checkFields(retrier, retrierFields, childLocation);
    const jitter = retrier.JitterStrategy;
    if (jitter !== undefined && jitter !== 'FULL' && jitter !== 'NONE')
      childLocation.child('JitterStrategy').report('must be FULL or NONE');
    const loaded = {
      errorEquals: loadErrorEquals(retrier.ErrorEquals, i, raw.length, childLocation),
      intervalSeconds:
        readNumber(retrier, 'IntervalSeconds', childLocation, { min: 1, max: maxDelaySeconds, integer: true }) ?? 1,
      maxAttempts: readNumber(retrier, 'MaxAttempts', childLocation, { min: 0, max: 99_999_999, integer: true }) ?? 3,
      backoffRate: readNumber(retrier, 'BackoffRate', childLocation, { min: 1, max: 1_000_000, integer: false }) ?? 2,
      maxDelaySeconds:
        readNumber(retrier, 'MaxDelaySeconds', childLocation, { min: 1, max: 31_622_399, integer: true }) ??
        maxDelaySeconds,
      fullJitter: jitter === 'FULL',
    };
    if (loaded.maxDelaySeconds < loaded.intervalSeconds) {
      childLocation.child('MaxDelaySeconds').report('must not be shorter than IntervalSeconds');
    }
    return [loaded];
  });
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
  const index = retriers.findIndex((retrier) => matchesError(retrier.errorEquals, error));
  const retrier = retriers[index];
  const attempts = retries[index] ?? 0;
  if (retrier === undefined || attempts >= retrier.maxAttempts) return undefined;
  const backoffSeconds = retrier.intervalSeconds * retrier.backoffRate ** attempts;
  const delayMs = Math.min(backoffSeconds, retrier.maxDelaySeconds) * 1000;
  return {
    retries: retriers.map((_, i) => (retries[i] ?? 0) + (i === index ? 1 : 0)),
    delayMs: Math.round(retrier.fullJitter ? delayMs * random() : delayMs),
  };
}
