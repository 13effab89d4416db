import * as z from 'zod';
import { describeIssue } from './issue-messages.ts';
import { nameSchema } from './schema-names.ts';

// Every program that reports an error loads this module.
z.config({ customError: describeIssue });

/**
 * Maps each error code to its HTTP status, whether a retry can succeed, and the CLI exit code (1 negative result, 2
 * usage error, 3 dependency failure). State machines match the same codes in `ErrorEquals`.
 */
export const errorCodes = {
  InvalidInput: { status: 400, retryable: false, exitCode: 2 },
  Unauthorized: { status: 401, retryable: false, exitCode: 2 },
  Forbidden: { status: 403, retryable: false, exitCode: 1 },
  NotFound: { status: 404, retryable: false, exitCode: 1 },
  MethodNotAllowed: { status: 405, retryable: false, exitCode: 2 },
  Conflict: { status: 409, retryable: false, exitCode: 1 },
  PreconditionFailed: { status: 412, retryable: false, exitCode: 1 },
  TooLarge: { status: 413, retryable: false, exitCode: 2 },
  Unsupported: { status: 415, retryable: false, exitCode: 2 },
  Unprocessable: { status: 422, retryable: false, exitCode: 1 },
  Throttled: { status: 429, retryable: true, exitCode: 3 },
  HeadersTooLarge: { status: 431, retryable: false, exitCode: 2 },
  Internal: { status: 500, retryable: false, exitCode: 3 },
  Contended: { status: 503, retryable: true, exitCode: 3 },
  Unavailable: { status: 503, retryable: true, exitCode: 3 },
} as const;

export type ErrorCode = keyof typeof errorCodes;

/**
 * The error class for all expected failures. `message` describes what failed and `hint` what to do about it. `extra`
 * provides extension members for the problem document.
 */
export class MendgateError extends Error {
  readonly code: ErrorCode;
  readonly hint: string;
  readonly extra: Record<string, unknown>;

  constructor(code: ErrorCode, message: string, hint: string, extra: Record<string, unknown> = {}) {
    super(message);
    // States Language matches `ErrorEquals` against the error's name.
    this.name = code;
    this.code = code;
    this.hint = hint;
    this.extra = extra;
  }
}

/** A timeout or connection failure. Only these open a circuit. A write may have taken effect. */
export class NoResponseError extends MendgateError {
  constructor(message: string, hint: string) {
    super('Unavailable', message, hint);
  }
}

/** A bulkhead refused a call, so the target did not receive it. */
export class NotSentError extends MendgateError {
  constructor(message: string, hint: string) {
    super('Unavailable', message, hint);
  }
}

/**
 * A read was not sent, because Mendgate is using its whole share of an API quota. It must not become an evidence gap. The
 * work that needs it is repeated later.
 */
export class PostponedError extends MendgateError {
  constructor(message: string, hint: string, extra?: Record<string, unknown>) {
    super('Throttled', message, hint, extra);
  }
}

/** Throws a `PostponedError` again. Code that turns failed reads of AWS into evidence gaps calls it first. */
export function rethrowPostponed(error: unknown): undefined {
  if (error instanceof PostponedError) throw error;
  return undefined;
}

/** The body of every HTTP error response (RFC 9457). */
export const Problem = z.looseObject({
  type: z.string(),
  title: z.string(),
  status: z.int(),
  detail: z.string(),
  hint: z.string(),
});
export type Problem = z.infer<typeof Problem>;
nameSchema({ Problem }, 'An error (RFC 9457). `title` is the error code and `hint` suggests what to do.');

/** Converts an error to a problem document. Fields of `extra` never replace the standard members. */
export function toProblem(error: MendgateError): Problem {
  return {
    ...error.extra,
    type: `urn:mendgate:error:${error.code.toLowerCase()}`,
    title: error.code,
    status: errorCodes[error.code].status,
    detail: error.message,
    hint: error.hint,
  };
}

/** Returns a `MendgateError` unchanged and wraps any other thrown value in an `Internal` error. */
export function toMendgateError(thrown: unknown): MendgateError {
  if (thrown instanceof MendgateError) return thrown;
  const message = thrown instanceof Error ? thrown.message : String(thrown);
  return new MendgateError(
    'Internal',
    `unexpected error: ${message}`,
    'This is a bug in Mendgate. Please report it and include the log line.',
  );
}

/** The `issues` of an `InvalidInput` problem document, with which a form shows each message at its field. */
export const FieldIssues = z.array(z.object({ path: z.array(z.string()), message: z.string() }));

/** Lists the first five validation issues. */
export const listIssues = (error: z.ZodError): z.infer<typeof FieldIssues> =>
  error.issues.slice(0, 5).map(({ path, message }) => ({ path: path.map(String), message }));

/** Converts the issues of a user's input to an `InvalidInput` error. */
export const toInputError = (error: z.ZodError, hint: string): MendgateError =>
  new MendgateError('InvalidInput', formatIssues(error), hint, { issues: listIssues(error) });

/** Creates the `InvalidInput` error for a field that matches its schema, but cannot be used. */
export function toFieldError(keys: readonly PropertyKey[], message: string, hint: string): MendgateError {
  const path = keys.map(String);
  const text = path.length === 0 ? message : `${path.join('.')}: ${message}`;
  return new MendgateError('InvalidInput', text, hint, { issues: [{ path, message }] });
}

/** Formats the first five validation issues as `field: message`, followed by the number of remaining issues. */
export function formatIssues(error: z.ZodError): string {
  const messages = listIssues(error).map((issue) => `${issue.path.join('.') || '(root)'}: ${issue.message}`);
  const remaining = error.issues.length - messages.length;
  return messages.join('; ') + (remaining > 0 ? `; and ${remaining} more` : '');
}
