import { format } from 'node:util';

/** Thrown when a definition fails validation. Its message lists the problems. */
export class InvalidDefinitionError extends Error {
  override name = 'InvalidDefinitionError';
}

/** A named States Language error, which Retry and Catch can handle. */
export class StateError extends Error {
  readonly error: string;
  constructor(error: string, cause: string) {
    super(cause);
    this.name = 'StateError';
    this.error = error;
  }
}

// The SendTaskFailure limits. They also bound the size of an execution row.
const maxErrorLength = 256;
const maxCauseLength = 32_768;

/** Creates a StateError, truncating its name and cause to the AWS limits. */
export function stateError(error: string, cause: string): StateError {
  return new StateError(error.slice(0, maxErrorLength), cause.slice(0, maxCauseLength));
}

/** Creates a States.Runtime error, which is never retried and is not matched by States.ALL. */
export const runtimeError = (cause: string): StateError => stateError('States.Runtime', cause);

/**
 * Converts a handler's exception to a StateError with a Lambda-style `{ errorType, errorMessage }` cause. Long messages
 * are truncated so that the cause remains valid JSON.
 */
export function handlerError(thrown: unknown): StateError {
  const { name, message } = thrown instanceof Error ? thrown : { name: 'Error', message: format(thrown) };
  const errorType = name.slice(0, maxErrorLength);
  let errorMessage = message.slice(0, maxCauseLength);
  let cause = JSON.stringify({ errorType, errorMessage });
  while (cause.length > maxCauseLength && errorMessage !== '') {
    errorMessage = errorMessage.slice(0, Math.floor(errorMessage.length / 2));
    cause = JSON.stringify({ errorType, errorMessage });
  }
  return stateError(errorType, cause);
}
