// The fields that only some access logs have: who sent a request, with which method, and how long its answer took.
import { compileTrustedPattern } from '../../../text/text.ts';
import type { LogEntry } from './entries.ts';

/** A user agent starts with a product and its version. Mendgate's has no version. */
const product = /["=](?!HTTP\/)([A-Za-z][\w.-]{1,40}(?=\/[\dA-Z])|[Mm]endgate(?=[-/ ]))/;
/** Monitors and crawlers start as a browser does, and name themselves in a comment. */
const robot = /\(compatible; ?([A-Za-z][\w.-]{1,40})\//;

/** Returns the kind of client that sent a request, such as `Mozilla` or `curl`, if the log names it. */
export const findClient = ({ line }: LogEntry): string | undefined => (robot.exec(line) ?? product.exec(line))?.[1];

/** Returns the method of a request, unless it only reads. */
export const findWriteMethod = ({ line }: LogEntry): string | undefined =>
  /(?<![\w/])(?:GET|HEAD|(POST|PUT|PATCH|DELETE))\b/.exec(line)?.[1];

const amount = '(?<value>\\d{1,12}(?:\\.\\d{1,12})?)';
const unit = '(?<unit>[nuµm]?s)\\b';
/** A field of JSON or logfmt, a number with a unit, and then the columns of Envoy and of nginx, which have no unit. */
const durations = [
  `\\b(?<name>\\w{0,20}(?:duration|latency|elapsed|took|(?:request|response)_?time)\\w{0,10})"?[:=] ?"?${amount}(?: ?${unit})?`,
  `[ |]${amount} ?${unit}`,
  `" \\d{1,12} \\d{1,12} ${amount} (?:\\d{1,12}|-) "`,
  ' (?<value>\\d{1,5}\\.\\d{3})(?: |$)',
].map((pattern) => compileTrustedPattern(pattern, 'i'));
const unitMilliseconds: Record<string, number> = { ns: 1e-6, us: 1e-3, ms: 1, s: 1000 };
/** No server waits for 100 seconds as often as it answers in 0.1 ms, so a larger whole number is in nanoseconds. */
const minNanoseconds = 100_000;

/** Returns how many milliseconds the answer to a request took, if the log says so. */
export function findDuration({ line }: LogEntry): number | undefined {
  // The client chooses the query string.
  const text = line.replace(/\?[^\s"]{1,2000}/g, '');
  const { name = '', value, unit: stated } = durations.map((item) => item.exec(text)?.groups).find(Boolean) ?? {};
  if (value === undefined) return undefined;
  return Number(value) * (unitMilliseconds[stated?.toLowerCase().replace('µ', 'u') ?? inferUnit(name, value)] ?? 1);
}

function inferUnit(name: string, value: string): string {
  // The loggers of Node.js write fractions of milliseconds.
  const named = name === 'responseTime' ? 'ms' : /([num]s)$/i.exec(name)?.[1]?.toLowerCase();
  if (named !== undefined) return named;
  if (value.includes('.')) return 's';
  return Number(value) < minNanoseconds ? 'ms' : 'ns';
}
