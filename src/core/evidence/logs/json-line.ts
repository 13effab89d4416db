import { isRecord, tryParseJson } from '../../../contracts/common/json.ts';
import { isFatalLevel, type LogLevel, parseLogLevel } from './level.ts';
import { shortenQuote } from './quote.ts';

/** The fields of a structured log line that diagnosis uses. */
export interface JsonLogLine {
  level: LogLevel | undefined;
  isFatal?: true;
  time: unknown;
  /** The lines of the message, followed by those of the error fields. */
  texts: string[];
  /** Set for access log lines. */
  request?: { status: number; path: string };
}

type Fields = Readonly<Record<string, unknown>>;
const levelKeys = [
  'level',
  'severity',
  'log.level',
  'lvl',
  '@l',
  'LogLevel',
  'levelname',
  'loglevel',
  's',
  'level_name',
];
const timeKeys = ['time', 'ts', 'timestamp', '@timestamp', '@t', 'Timestamp', 't', 'asctime', 'datetime'];
const messageKeys = /^(?:msg|message|@m|@mt|short_message|log|text|textpayload|event|Message|renderedmessage)$/i;
/** Common names of error fields, such as `err`, `error.message`, `exception`, `@x` and MongoDB's `attr`. */
const errorKeys =
  /^(?:err(?:or|msg)?|errors?|cause|reason|details?|exception|exc_info|thrown|@x|attr|failure|stack(?:_?trace)?|rootcause)(?:$|[._A-Z])/i;
const maxDepth = 4;
const maxLines = 60;
/** A field with a text or a number. The text may be cut off. */
const simpleField = /("[\w.@-]{1,40}": ?)(?:("(?:[^"\\]|\\.){0,4000})(?:"|\\?$)|(\d{1,20})(?=[,}]))/g;
/** A longer value is data, and does not identify a record. */
const maxFieldLength = 60;

/**
 * Parses a JSON log line as written by zap, logrus, bunyan, pino, log4j, Serilog, ECS and similar loggers.
 *
 * @returns Undefined if the line is not a JSON object.
 */
export function parseJsonLogLine(line: string): JsonLogLine | undefined {
  const fields = parseFields(line);
  return fields && readFields(fields);
}

function parseFields(line: string): Fields | undefined {
  if (!line.startsWith('{')) return undefined;
  const whole = line.endsWith('}') ? tryParseJson(line) : undefined;
  if (isRecord(whole)) return whole;
  // A long record is cut off when it is read, but its first fields are still there.
  const found = line.startsWith('{"') ? [...line.matchAll(simpleField)] : [];
  const fields = found.map(([, key, text, number]) => key + (number ?? `${text}"`));
  // Of fields with the same name, the first is the outermost, and the parser keeps the last.
  const partial = tryParseJson(`{${[...fields, ...fields.toReversed()].join()}}`);
  return isRecord(partial) && listMessages(partial).length > 0 ? partial : undefined;
}

/** Lists the values of the message fields, and then those of the error fields. */
function listMessages(fields: Fields): string[] {
  const messages: string[] = [];
  const errors: string[] = [];
  for (const [key, value] of Object.entries(fields)) {
    if (messageKeys.test(key)) collectStrings(messages, value, 0);
    else if (errorKeys.test(key)) collectStrings(errors, value, 0);
  }
  return [...messages, ...errors];
}

function readFields(parsed: Fields): JsonLogLine {
  const request = findRequest(parsed);
  const level =
    getFirstField(parsed, levelKeys) ?? (isRecord(parsed.log) ? parsed.log.level : getImplicitLevel(parsed));
  return {
    level: parseLogLevel(level),
    ...(isFatalLevel(level) && { isFatal: true }),
    time: getFirstField(parsed, timeKeys),
    texts: listMessages(parsed)
      .flatMap((text) => text.split('\n'))
      .slice(0, maxLines),
    ...(request === undefined ? {} : { request }),
  };
}

/**
 * Replaces the JSON record in a log line with its message and error, without stack frames and repetitions. Its other
 * short fields follow as `(name=value …)`, as far as they fit into `maxLength` characters.
 */
export function unwrapJsonRecord(line: string, maxLength = 300): string {
  const start = line.indexOf('{"');
  if (start < 0) return line;
  const end = line.lastIndexOf('}') + 1;
  const whole = tryParseJson(line.slice(start, end));
  const fields = isRecord(whole) ? whole : parseFields(line.slice(start));
  const distinct: string[] = [];
  for (const text of listMessages(fields ?? {}).flatMap(dropFrames))
    if (!distinct.join(': ').includes(text)) distinct.push(text);
  if (fields === undefined || distinct.length === 0) return line;

  const [prefix, suffix] = [line.slice(0, start), isRecord(whole) ? line.slice(end) : ''];
  const message = shortenQuote(prefix + distinct.join(': '), maxLength);
  const shown: string[] = [];
  const format = (details: readonly string[]) =>
    `${message}${details.length ? ` (${details.join(' ')})` : ''}${suffix}`;
  for (const detail of listDetails(fields, 0)) if (format([...shown, detail]).length <= maxLength) shown.push(detail);
  return format(shown);
}

/** Reduces a stack trace to its first and last message. A frame is indented, numbered or has no spaces. */
function dropFrames(text: string): string[] {
  // Lambda's runtimes log a stack as a list, in which each frame is a text of its own.
  if (/^(?: {2}|\t)/.test(text)) return [];
  const [first = '', ...rest] = text.trim().split('\n');
  const last = rest.findLast((line) => /^[^\s#].*: /.test(line));
  return [...(rest.length === 0 || first.includes(' ') ? [first] : []), ...(last ? [last] : [])];
}

/** Lists the short fields besides the time, level, message and error as `name=value`, the outermost first. */
function listDetails(fields: Fields, depth: number): string[] {
  const entries = Object.entries(fields).slice(0, maxLines);
  const own = entries.flatMap(([key, value]) => {
    const isShown = typeof value === 'string' && (messageKeys.test(key) || errorKeys.test(key));
    if (isShown || typeof value === 'object' || levelKeys.includes(key) || timeKeys.includes(key)) return [];
    return value !== '' && String(value).length <= maxFieldLength ? `${key}=${String(value).replace(/\s+/g, ' ')}` : [];
  });
  const nested = entries.flatMap(([key, value]) =>
    depth === 0 && isRecord(value) && !errorKeys.test(key) ? listDetails(value, 1).map((item) => `${key}.${item}`) : [],
  );
  return [...own, ...nested];
}

/** Serilog's compact format omits the level for informational events. */
const getImplicitLevel = (fields: Fields): LogLevel | undefined =>
  fields['@t'] !== undefined && (fields['@mt'] ?? fields['@m']) !== undefined ? 'info' : undefined;

const getFirstField = (fields: Fields, keys: readonly string[]): unknown =>
  keys.map((key) => fields[key]).find((value) => value !== undefined && value !== null);

/** Collects nested strings, because an error may be an object with a message, a code and a cause. */
function collectStrings(texts: string[], value: unknown, depth: number): void {
  if (texts.length >= maxLines) return;
  if (typeof value === 'string') texts.push(value.slice(0, 20_000));
  else if (depth < maxDepth && typeof value === 'object' && value !== null)
    for (const inner of Object.values(value).slice(0, 20)) collectStrings(texts, inner, depth + 1);
}

/** Loggers spell the fields of a request in many ways, so names are compared in lower case and without separators. */
const requestFields = {
  method: /^(?:http)?(?:req|request){0,2}method$/,
  path: /^(?:http)?(?:req|request|url){0,2}(?:path|uri|url)$/,
  status: /^(?:http)?(?:req|request|res|resp|response|downstream)?(?:status|statuscode|responsecode)$/,
};

/** Lists the simple values with their full names, the outermost first. */
function listLeaves(fields: Fields, prefix = '', depth = 0): [name: string, value: unknown][] {
  const entries = Object.entries(fields)
    .slice(0, maxLines)
    .map(([key, value]): [string, unknown] => [prefix + key.toLowerCase().replace(/[._-]/g, ''), value]);
  const nested = entries.flatMap(([name, value]) =>
    isRecord(value) && depth < maxDepth ? listLeaves(value, name, depth + 1) : [],
  );
  return [...entries.filter(([, value]) => typeof value !== 'object'), ...nested];
}

/** Finds a request among the fields of a structured line. */
function findRequest(fields: Fields): JsonLogLine['request'] {
  const leaves = listLeaves(fields);
  const findField = (pattern: RegExp) => leaves.find(([name]) => pattern.test(name))?.[1];
  if (findField(requestFields.method) === undefined) return undefined;
  const [code, url] = [findField(requestFields.status), findField(requestFields.path)];
  if (typeof url !== 'string') return undefined;
  const status = Number(code);
  // Google Cloud logs the whole URL of an inbound request. Elsewhere, that indicates an outbound one.
  const path = isRecord(fields.httpRequest) ? url.replace(/^https?:\/\/[^/]{1,300}/, '') || '/' : url;
  return code === 0 || code === '0' || (status >= 100 && status < 600) ? { status, path } : undefined;
}
