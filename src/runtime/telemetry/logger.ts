import { AsyncLocalStorage } from 'node:async_hooks';
import * as z from 'zod';
import { toMendgateError } from '../../contracts/common/errors.ts';
import { redactText } from '../../core/platform/common/redaction.ts';

export type LogLevel = 'debug' | 'info' | 'warn' | 'error';

/** The fields of a log entry. They are flat, so that a payload or a credential object cannot be logged by accident. */
export interface LogFields {
  /** The part of Mendgate that wrote the entry. */
  source: string;
  [name: string]: string | number | undefined;
}

/** Receives redacted entries. */
export interface LogSink {
  isEnabled(level: LogLevel, source: string): boolean;
  write(level: LogLevel, message: string, fields: LogFields): void;
}

/** Writes a log entry. */
export type Log = (level: LogLevel, message: string, fields: LogFields) => void;

/** Identifies the work that log entries belong to. */
export interface LogContext {
  tenant?: string | undefined;
  incident?: string | undefined;
  step?: string;
  request?: string;
}

const currentContext = new AsyncLocalStorage<LogContext>();
/** Errors are logged by a caller further up, where the context has ended. */
const errorContexts = new WeakMap<object, LogContext>();
/** Generated IDs look like secrets to the redactor. */
const idFields = new Set(['incident', 'subject', 'request']);
const maxTextLength = 4000;

/** Adds `context` to everything that `work` logs or throws. It replaces any surrounding context. */
export async function withLogContext<T>(context: LogContext, work: () => Promise<T>): Promise<T> {
  try {
    return await currentContext.run(context, work);
  } catch (error) {
    throw tagError(error, context);
  }
}

const Scope = z.object({ tenant: z.string().optional(), incident: z.string().optional() }).catch({});

/** Picks the tenant and incident from a step's input or a route's parameters, if it has them. */
export const toLogContext = (input: unknown): LogContext => Scope.parse(input);

/** Records which work an error belongs to. */
export function tagError(error: unknown, context: LogContext): unknown {
  if (error instanceof Error) errorContexts.set(error, { ...errorContexts.get(error), ...context });
  return error;
}

/** Creates a log that adds the current context, redacts secrets and limits the length of each value. */
export function createLog(sink: LogSink): Log {
  return (level, message, fields) => {
    if (!sink.isEnabled(level, fields.source)) return;
    const entry: LogFields = { ...currentContext.getStore(), ...fields };
    for (const [name, value] of Object.entries(entry))
      if (typeof value === 'string' && !isId(name, value)) entry[name] = cleanText(value);
    sink.write(level, cleanText(message), entry);
  };
}

const isId = (name: string, value: string): boolean => idFields.has(name) && /^[\w=+/-]{1,64}$/.test(value);

/** Truncates last, because part of a secret might not be recognized. */
const cleanText = (text: string): string => redactText(text).slice(0, maxTextLength);

/** Logs an error without the payload that caused it. Only unexpected errors include a stack trace. */
export function logFailure(log: Log, level: LogLevel, error: unknown, fields: LogFields): void {
  const { message, code, hint } = toMendgateError(error);
  const thrown = error instanceof Error ? error : undefined;
  const stack = code === 'Internal' ? thrown?.stack : undefined;
  log(level, message, { ...(thrown && errorContexts.get(thrown)), ...fields, code, hint, stack });
}
