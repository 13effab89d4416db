import { resolve } from 'node:path';
import type { DestinationStream, destination } from 'pino';
import { MendgateError, toMendgateError } from '../../../contracts/common/errors.ts';
import { serviceName } from '../../../shared/deployment/metrics.ts';
import { sanitizeLine } from '../../../text/text.ts';
import {
  createLog,
  type Log,
  type LogFields,
  type LogLevel,
  type LogSink,
  logFailure,
} from '../../telemetry/logger.ts';

/** The log levels, most verbose first. */
export const logLevels: readonly LogLevel[] = ['debug', 'info', 'warn', 'error'];

/** The logging options of `mendgate start`. Files are always JSON. */
export interface LogOptions {
  logLevel: LogLevel;
  logFormat: 'text' | 'json';
  logFile?: string | undefined;
  logDir?: string | undefined;
}

/** The log of a local server. */
export interface ServerLog {
  log: Log;
  onError(operation: string, error: unknown): void;
}

type LogFile = ReturnType<typeof destination>;
type PrintLine = (line: string) => void;

/** The terminal already shows these in its own form. */
const summarizedSources = new Set(['audit', 'lifecycle']);
const retainedFiles = 30;
/** Synchronous, so that the entries before a crash are kept. `maxLength` bounds the backlog while a disk is full. */
const fileOptions = { sync: true, mkdir: true, mode: 0o640, maxLength: 1024 * 1024 };

/**
 * Opens the log for the life of the process.
 *
 * @param print - Writes a line to standard error.
 * @throws MendgateError `InvalidInput` if a log file cannot be opened.
 */
export async function openServerLog(options: LogOptions, print: PrintLine): Promise<ServerLog> {
  const files = await openFiles(options);
  for (const file of files) tolerateWriteErrors(file, print);
  const streams: DestinationStream[] = [...files];
  const sinks: LogSink[] = [];
  if (options.logFormat === 'json') streams.push({ write: (line) => print(line.trimEnd()) });
  else sinks.push(createTextSink(options.logLevel, print));
  for (const stream of streams) sinks.push(await createJsonSink(options.logLevel, stream));
  const outputs = sinks.map(createLog);
  const log: Log = (level, message, fields) => {
    for (const output of outputs) output(level, message, fields);
  };
  return {
    log,
    onError: (operation, error) => logFailure(log, 'error', error, { source: 'server', operation }),
  };
}

async function openFiles({ logFile, logDir }: LogOptions): Promise<LogFile[]> {
  const files: LogFile[] = [];
  const reject = (option: string) => (error: Error) => {
    throw new MendgateError(
      'InvalidInput',
      `${option} cannot be used: ${error.message}`,
      'Choose a path that this user can write to.',
    );
  };
  if (logFile !== undefined) files.push(await openSingleFile(logFile).catch(reject('--log-file')));
  if (logDir !== undefined) files.push(await openDailyFiles(logDir).catch(reject('--log-dir')));
  return files;
}

async function openSingleFile(path: string): Promise<LogFile> {
  const { default: pino } = await import('pino');
  return pino.destination({ ...fileOptions, dest: resolve(path) });
}

async function openDailyFiles(directory: string): Promise<LogFile> {
  const { default: roll } = await import('pino-roll');
  return roll({
    ...fileOptions,
    file: resolve(directory, 'mendgate.log'),
    frequency: 'daily',
    dateFormat: 'yyyy-MM-dd',
    // "Other" files are those of earlier processes. Only names of this pattern are deleted.
    limit: { count: retainedFiles, removeOtherLogFiles: true },
  });
}

/** A full disk must not stop the server. Reports once for each outage. */
function tolerateWriteErrors(file: LogFile, print: PrintLine): void {
  let isFailing = false;
  file.on('error', (error) => {
    if (!isFailing) print(`Cannot write the log file: ${toMendgateError(error).message}`);
    isFailing = true;
  });
  file.on('write', () => {
    isFailing = false;
  });
  // Once its backlog is full, the stream tries the disk again only for a write that fits.
  file.on('drop', (line) => line !== '' && file.write(''));
}

async function createJsonSink(threshold: LogLevel, stream: DestinationStream): Promise<LogSink> {
  const { default: pino } = await import('pino');
  // The field names are those of the Powertools logger, so that one query works in both deployments.
  const logger = pino(
    {
      level: threshold,
      base: { service: serviceName },
      messageKey: 'message',
      timestamp: () => `,"timestamp":"${new Date().toISOString()}"`,
      formatters: { level: (label) => ({ level: label.toUpperCase() }) },
    },
    stream,
  );
  return {
    isEnabled: (level) => logger.isLevelEnabled(level),
    write: (level, message, fields) => logger[level](fields, message),
  };
}

function createTextSink(threshold: LogLevel, print: PrintLine): LogSink {
  return {
    isEnabled: (level, source) =>
      logLevels.indexOf(summarizedSources.has(source) ? 'debug' : level) >= logLevels.indexOf(threshold),
    write: (level, message, fields) =>
      print(`${new Date().toISOString()} ${level.toUpperCase()} ${sanitizeLine(message)} ${formatFields(fields)}`),
  };
}

function formatFields(fields: LogFields): string {
  return Object.entries(fields)
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `${name}=${/^[\w./:-]+$/.test(String(value)) ? value : JSON.stringify(value)}`)
    .join(' ');
}
