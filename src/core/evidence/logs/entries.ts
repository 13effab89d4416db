import { LRUCache } from 'lru-cache';
import { addSeconds, type Instant, parseInstant } from '../../../contracts/common/time.ts';
import { probeUserAgent } from '../../../contracts/probes/own-requests.ts';
import { compileTrustedPattern, sanitizeText } from '../../../text/text.ts';
import { parseJsonLogLine, unwrapJsonRecord } from './json-line.ts';
import { detectLogLevel, findLevelName, isFatalLevel, type LogLevel } from './level.ts';
import { shortenQuote } from './quote.ts';
import { parseLogTimestamp } from './timestamps.ts';

/** A log line together with its stack trace or other continuation lines. */
export interface LogEntry {
  level: LogLevel | undefined;
  at: Instant | undefined;
  /** The first line, as logged. */
  line: string;
  texts: string[];
  /** The line of a stack trace that states its innermost exception, if that is not the first line. */
  exception?: string;
  /** Set for access log entries. `upstream` is set for outbound requests. The path has no query string or IDs. */
  request?: { status: number; path: string; upstream?: { host: string; port: number } };
}

/** An entry with its lines as they were logged. */
export interface LogRecord {
  entry: LogEntry;
  lines: readonly string[];
  /** The age of its first line in seconds, if known. */
  age: number | undefined;
}

/** A long log is reduced to its start (configuration errors) and its end (crashes). */
const headChars = 200_000;
const tailChars = 1_000_000;
const maxLineChars = 4000;
const maxLinesPerEntry = 200;

/** The prefix that the container runtime adds, present in logs copied directly from a node. */
const criPrefix = /^\S{20,40} std(?:out|err) [FP] /;
/** Also matches a logfmt time field after up to two other fields, and Ruby's severity prefix. */
const isoTimestamp =
  /^(?:[DIWEFA], |(?:[a-z]{1,20}=[\w.-]{1,40} ){0,2}@?(?:time|ts|timestamp|t)=)?[[("]{0,2}(\d{4})[-/](\d\d)[-/](\d\d)[T _](\d\d:\d\d:\d\d)(?:[.,](\d{1,9}))?( ?(?:Z|[+-]\d\d:?\d\d)\b)?/;
/** Stack frames and indented lines belong to the previous entry. */
const continuationLine =
  /^(?:\s+\S|at |Caused by:|\.\.\. \d+ more|---> |goroutine \d|During handling of|The above exception|[}\]],?$)/;
/** The line of an exception has a type and, usually, a message. Unlike a frame, it is not indented, except in .NET. */
const exceptionLine =
  /^(?:Caused by: |\s{0,8}---> |\s{0,4}\[cause\]: |\[[\w-]{1,60}\] |\s{1,8}(?=[\w.]{1,200}Exception: ))?((?:[\w$]{1,80}(?:\.|::)){0,12}[A-Z]\w{1,80}(?: \[\w{1,60}\])?: .*|[\w.:$]{1,200}(?:Error|Exception)(?: \(.*)?)$/;
/** The first line of a stack trace in Python. */
export const pythonTraceback = 'Traceback (most recent call last):';
/** The class that ends a traceback can have any name and no message, as `socket.timeout` and `queue.Full` do. */
const pythonException = /^[A-Za-z_][\w.]{0,200}(?:: .*)?$/;
/** Python prints the cause of an exception first, and after this line the exceptions that only wrap it. */
const pythonCause = 'The above exception was the direct cause';
/** Go and logfmt escape the line breaks of a multiline error. */
const escapedBreak = /(?:\\r)?\\n(?:\\t| {1,20})?/;
const method = '(?:GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS|CONNECT|PROPFIND)';
/** Access log formats: Common Log Format, columns (Gin, Fiber), key-value fields, Express, Macaron and HAProxy. */
const accessLogPatterns = [
  `"${method} (?<path>\\S{1,2000})(?: HTTP/[\\d.]{1,3})?"[^"]{0,3}(?:\\s|status=)(?<status>\\d{3}|0)\\b`,
  `\\| {1,3}(?<status>\\d{3}) {1,3}\\|.{1,100}\\| {0,3}${method} {1,10}(?:\\| {1,3})?"?(?<path>/[^\\s"]{0,2000})`,
  `\\bmethod="?${method}\\b.{1,80}\\b(?:path|uri|url)="?(?<path>/[^\\s"]{0,2000})[\\s"].{0,160}\\bstatus(?:_code)?="?(?<status>\\d{3})\\b`,
  `^(?:\\d\\S{7,40} )?${method} (?<path>/\\S{0,2000}) (?<status>\\d{3})(?:$| (?:in )?\\d{1,9}(?:\\.\\d{1,9})? ?m?s\\b)`,
  `\\b[Cc]ompleted ${method} (?<path>/\\S{0,2000}) (?:for \\S{1,60} )?(?<status>\\d{3}) [A-Z]`,
  `/\\+?\\d{1,9} (?<status>\\d{3}) \\+?\\d{1,12} .{1,300} "${method} (?<path>\\S{1,2000}) HTTP/`,
].map((pattern) => compileTrustedPattern(pattern));
const matchAccessLog = (line: string) =>
  accessLogPatterns.map((pattern) => pattern.exec(line)?.groups).find((match) => match !== undefined);

/** nginx and Traefik log this status if the client left before the response. Envoy logs 0, which is read as the same. */
export const clientClosedStatus = 499;

/** The Envoy cluster name of an outbound request. Source: Istio access logs. */
const outbound = /\boutbound\|(\d{1,5})\|[^|"\s]{0,100}\|([\w.-]{1,253})/;

const absoluteUrl = /^(https?):\/\/([\w.-]{1,253})(?::(\d{1,5}))?(?:[/?#]|$)/;

/** Several causes read the same log in each round of a collection. The key is the log's text. */
const recentLogs = new LRUCache<
  string,
  { collectedAt: Instant; ages: readonly number[] | undefined; entries: readonly LogEntry[] }
>({ max: 200, maxSize: 500_000, sizeCalculation: (_, log) => log.length + 1 });

/**
 * Splits a container log into entries and parses the level, timestamp and request of each.
 *
 * @param collectedAt - When the log was collected. Supplies the date for timestamps that omit it.
 * @param ages - Each line's age in seconds, from the kubelet. Preferred, because applications may log local time.
 */
export function parseLogEntries(log: string, collectedAt: Instant, ages?: readonly number[]): readonly LogEntry[] {
  const known = recentLogs.get(log);
  if (known?.collectedAt === collectedAt && known.ages === ages) return known.entries;
  const entries = splitLogRecords(splitLines(log), collectedAt, ages).map(({ entry }) => entry);
  recentLogs.set(log, { collectedAt, ages, entries });
  return entries;
}

/** Groups the lines of a sanitized log into records. See {@link parseLogEntries} for the other parameters. */
export function splitLogRecords(lines: readonly string[], collectedAt: Instant, ages?: readonly number[]): LogRecord[] {
  const starts: { entry: LogEntry; index: number }[] = [];
  let [isOpen, isInTraceback, isInWrapper] = [false, false, false];
  for (const [index, raw] of lines.entries()) {
    const line = raw.slice(0, maxLineChars).replace(criPrefix, '').trimEnd();
    if (line.trim() === '') continue;
    const current = starts.at(-1)?.entry;
    if (
      current !== undefined &&
      current.request === undefined &&
      (isInTraceback || continuationLine.test(line) || (isOpen && isUnmarked(line, collectedAt)))
    ) {
      if (current.texts.length < maxLinesPerEntry) current.texts.push(line.trim());
      isInWrapper ||= line.startsWith(pythonCause);
      const stated = isInTraceback && pythonException.test(line) ? line : exceptionLine.exec(line)?.[1];
      const exception = isInWrapper ? undefined : stated;
      if (exception !== undefined && (isInTraceback || !isDetail(exception))) current.exception = exception;
    } else {
      const entry = parseEntry(line, collectedAt);
      const age = ages?.[index];
      isInWrapper = false;
      // Only the application's own timestamps show where an entry ends.
      isOpen = entry.at !== undefined && (entry.level === 'error' || entry.level === 'warn');
      starts.push({ entry: age === undefined ? entry : { ...entry, at: addSeconds(collectedAt, -age) }, index });
    }
    // Python ends a traceback with its exception, whatever that line looks like.
    isInTraceback = line.endsWith(pythonTraceback) || (isInTraceback && /^\s/.test(line));
  }
  return starts.map(({ entry, index }, position) => ({
    entry,
    lines: lines.slice(index, starts[position + 1]?.index),
    age: ages?.[index],
  }));
}

/** A frame as Java, JavaScript and .NET print it, and then as PHP, Python, and Ruby or Go do. */
const stackFrames = [
  /^at \S.{0,500}(?:\)|:(?:line )?\d{1,9})$/,
  /^#\d{1,4} (?:\S{1,500}\(\d{1,9}\): |\{main\}|\[internal function\])/,
  /^File "[^"]{1,500}", line \d/,
  /^(?:from )?\/\S{1,500}:\d{1,9}(?::in [`'][^']{1,200}'| \+0x[\da-f]{1,16})?$/,
];

/** Whether an entry is a part of a stack trace without its error, as at the start of a log that was cut. */
export const isStackFrame = ({ exception, texts: [text = ''] }: LogEntry): boolean =>
  exception === undefined && stackFrames.some((frame) => frame.test(text.trim()));

/** Databases add lines such as `DETAIL: …` to an error. */
const isDetail = (line: string): boolean => /^[A-Z]+: /.test(line);

/** The length at which a log line is cut when it becomes evidence. */
export const maxMessageChars = 300;

/** Returns an entry as one line of at most 300 characters, with the exception of its stack trace. */
export function summarizeEntry({ line, exception }: LogEntry): string {
  // The other fields of a structured line can push its message and its error past the limit.
  const first = line.length > maxMessageChars ? unwrapJsonRecord(line.trim(), maxMessageChars) : line.trim();
  if (exception === undefined || first.includes(exception)) return shortenQuote(first, maxMessageChars);
  const prefix = first.endsWith(pythonTraceback)
    ? ''
    : `${shortenQuote(first, maxMessageChars / 3).replace(/ …$/, '')} … `;
  return prefix + shortenQuote(exception, maxMessageChars - prefix.length);
}

const monitoringPath =
  /\/[_-]{0,2}(?:health|read[yi]|live|metrics|ping)(?:ness)?(?:[yz]|[_-]?(?:check|probe|status))?\/?$/i;
/** Whether an entry is a health check or scrape. They succeed while real requests fail, and arrive without any traffic. */
export const isMonitoring = ({ request, line }: LogEntry): boolean =>
  request !== undefined &&
  (monitoringPath.test(request.path) || line.includes('kube-probe/') || line.includes(probeUserAgent));

/** After a timestamped error or warning, lines without a timestamp are its exception message or stack trace. */
const isUnmarked = (line: string, collectedAt: Instant): boolean =>
  !isoTimestamp.test(line) &&
  !line.startsWith('{') &&
  parseLogTimestamp(line, collectedAt) === undefined &&
  detectLogLevel(line) === undefined &&
  matchAccessLog(line) === undefined;

function splitLines(log: string): string[] {
  const isTooLong = log.length > headChars + tailChars;
  const text = isTooLong ? `${log.slice(0, headChars)}\n${log.slice(-tailChars)}` : log;
  return sanitizeText(text).split('\n');
}

function parseEntry(line: string, collectedAt: Instant): LogEntry {
  const stamp = isoTimestamp.exec(line);
  const at = stamp === null ? parseLogTimestamp(line, collectedAt) : parseIsoTimestamp(stamp);
  const rest = stamp === null ? line : line.slice(stamp[0].length).trimStart();
  const json = parseJsonLogLine(rest);
  if (json !== undefined) {
    const { level, texts, request } = json;
    const exception = texts
      .slice(1)
      .flatMap((text) => exceptionLine.exec(text)?.[1] ?? [])
      .at(-1);
    return {
      ...(exception && { exception }),
      level,
      at: parseTimeField(json.time) ?? at,
      line,
      texts,
      ...(request && { request: parseRequest(line, request.status, request.path) }),
    };
  }
  const entry = { at, line, texts: rest.split(escapedBreak).slice(0, maxLinesPerEntry) };
  const { path, status } = matchAccessLog(line) ?? {};
  if (path === undefined) return { ...entry, level: detectLogLevel(line) };
  // The client chooses the path and the headers, so a level in them is not that of the entry.
  const level = detectLogLevel(line.slice(0, line.indexOf(` ${path}`) + 1 || undefined));
  return { ...entry, level, request: parseRequest(line, Number(status), path) };
}

function parseRequest(line: string, status: number, path: string): NonNullable<LogEntry['request']> {
  const [, port, host] = outbound.exec(line) ?? [];
  // Servers log only the path, so an absolute URL indicates an outbound request.
  const [, scheme, urlHost, urlPort = scheme === 'https' ? 443 : 80] = absoluteUrl.exec(path) ?? [];
  const upstream =
    host === undefined ? urlHost && { host: urlHost, port: Number(urlPort) } : { host, port: Number(port) };
  return { status: status || clientClosedStatus, path: normalizePath(path), ...(upstream && { upstream }) };
}

/** Removes the query string and IDs: `/carts/4711/items?page=2` becomes `/carts/0/items`. */
export const normalizePath = (path: string): string =>
  (path.split('?')[0] ?? '').slice(0, 200).replace(/(?<=\/)(?=[^/]{0,80}\d)[^/]{1,80}/g, '0');

/** A timestamp without a zone is read as UTC, the default in containers. */
function parseIsoTimestamp(stamp: RegExpExecArray): Instant | undefined {
  const [, year, month, day, clock, fraction = '0', zone = 'Z'] = stamp;
  return parseInstant(`${year}-${month}-${day}T${clock}.${fraction.slice(0, 3)}${zone.trim()}`);
}

/** Accepts a date string, or Unix time in seconds or milliseconds. */
function parseTimeField(value: unknown): Instant | undefined {
  if (typeof value === 'string') return parseInstant(value);
  if (typeof value !== 'number' || !(value > 1e9 && value < 4e12)) return undefined;
  return parseInstant(new Date(value > 1e11 ? value : value * 1000).toISOString());
}

/** Whether an entry has a level above `error`, with which a program says why it ends. */
export function isFatal({ line }: LogEntry): boolean {
  const rest = line.replace(isoTimestamp, '').trimStart();
  const json = parseJsonLogLine(rest);
  return json === undefined ? isFatalLevel(findLevelName(rest)) : json.isFatal === true;
}
