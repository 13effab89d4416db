/** A validation error in a state machine definition. */
export interface DefinitionProblem {
  /** Location such as `/States/Execute plan/Retry/0`, or `/` for the top level. */
  path: string;
  message: string;
}

/** Thrown when a definition fails validation. Lists all problems. */
export class InvalidDefinitionError extends Error {
  readonly problems: DefinitionProblem[];
  constructor(problems: DefinitionProblem[]) {
    super(`The state machine definition has ${problems.length === 1 ? 'a problem' : `${problems.length} problems`}:
${problems.map((p) => `  ${p.path}: ${p.message}`).join('\n')}`);
    this.name = 'InvalidDefinitionError';
    this.problems = problems;
  }
}

/** A position in a definition at which problems can be reported. */
export interface DefinitionLocation {
  readonly path: string;
  child(key: string | number): DefinitionLocation;
  report(message: string): void;
}

/** Creates a location that appends reported problems to `problems`. */
export function createLocation(problems: DefinitionProblem[], path = ''): DefinitionLocation {
  return {
    path: path === '' ? '/' : path,
    child: (key) => createLocation(problems, `${path}/${key}`),
    report: (message) => {
      problems.push({ path: path === '' ? '/' : path, message });
    },
  };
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
  const errorType = getErrorName(thrown);
  let errorMessage = getErrorMessage(thrown);
  let cause = JSON.stringify({ errorType, errorMessage });
  while (cause.length > maxCauseLength && errorMessage !== '') {
    errorMessage = errorMessage.slice(0, Math.floor(errorMessage.length / 2));
    cause = JSON.stringify({ errorType, errorMessage });
  }
  return stateError(errorType, cause);
}

// Reading a property can throw if the value is a Proxy or has a getter.
function getErrorName(thrown: unknown): string {
  try {
    const name = (thrown as { name?: unknown } | null | undefined)?.name;
    return typeof name === 'string' && name !== '' ? name.slice(0, maxErrorLength) : 'Error';
  } catch {
    return 'Error';
  }
}

function getErrorMessage(thrown: unknown): string {
  try {
    const message = (thrown as { message?: unknown } | null | undefined)?.message;
    return (typeof message === 'string' ? message : String(thrown)).slice(0, maxCauseLength);
  } catch {
    return 'the thrown value cannot be converted to a string';
  }
}
