import { injectLambdaContext } from '@aws-lambda-powertools/logger/middleware';
import middy from '@middy/core';
import type * as z from 'zod';
import { formatIssues, MendgateError, toMendgateError } from '../../contracts/common/errors.ts';
import { keepActiveEvent } from '../../shared/deployment/keep-active.ts';
import { logFailure } from '../telemetry/logger.ts';
import { logger, telemetry } from './telemetry.ts';

/** A Lambda entry point. It validates its own event. */
export type LambdaHandler<Result> = (event: unknown, context?: { awsRequestId?: string }) => Promise<Result>;

/**
 * Wraps a handler in the middleware that all functions share. Errors are logged and rethrown as a `MendgateError`, whose name
 * Lambda reports as the error type that Retry and Catch rules match. {@link keepActiveEvent} does not reach the handler.
 *
 * @param name - Handler name for log entries, or a function that derives it from the event.
 */
export function withMiddleware<Result>(
  name: string | ((event: unknown) => string),
  handle: (event: unknown) => Promise<Result>,
): LambdaHandler<Result> {
  // Middy's early timeout is off because the state machines retry on Lambda's own timeout error.
  const handler = middy(async (event: unknown) => (isKeepActiveEvent(event) ? null : handle(event)), {
    timeoutEarlyInMillis: 0,
  })
    // Events contain credentials and task tokens, so POWERTOOLS_LOGGER_LOG_EVENT must have no effect.
    .use(injectLambdaContext(logger, { logEvent: false }))
    .onError((request) => {
      logError(typeof name === 'string' ? name : name(request.event), request.error);
      request.error = toMendgateError(request.error);
    });
  return handler as unknown as LambdaHandler<Result>;
}

const isKeepActiveEvent = (event: unknown): boolean =>
  (event as { source?: unknown } | null | undefined)?.source === keepActiveEvent.source;

/**
 * Logs an error without the payload that caused it. Only unexpected errors include a stack trace.
 *
 * @param request - ID of the API request, SQS message or stream record.
 */
export function logError(handler: string, error: unknown, request?: string): void {
  telemetry.record('errors_total', { source: 'server' });
  logFailure(telemetry.log, 'error', error, { source: 'server', handler, request });
}

/**
 * Validates a Lambda event against a schema.
 *
 * @throws MendgateError `InvalidInput` listing the invalid fields.
 */
export function parseEvent<T>(schema: z.ZodType<T>, event: unknown, eventType: string): T {
  const parsed = schema.safeParse(event);
  if (parsed.success) return parsed.data;
  const hint = 'The function was invoked by an unexpected source. Check its triggers.';
  throw new MendgateError('InvalidInput', `Invalid ${eventType}: ${formatIssues(parsed.error)}`, hint);
}
