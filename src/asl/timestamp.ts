const rfc3339 = /^(\d{4})-(\d\d)-(\d\d)T(\d\d):(\d\d):(\d\d)(?:\.\d{1,9})?(?:Z|[+-](\d\d):(\d\d))$/;

/**
 * Parses an RFC 3339 timestamp with uppercase T and Z. Unlike Date.parse, rejects dates such as February 30.
 *
 * @returns Epoch milliseconds, or undefined if the timestamp is invalid.
 */
export function parseTimestamp(text: string): number | undefined {
  const match = rfc3339.exec(text);
  if (match === null) return undefined;
  const [year, month, day, hour, minute, second, offsetHour = 0, offsetMinute = 0] = match
    .slice(1)
    .map((part) => (part === undefined ? 0 : Number(part))) as [number, number, number, number, number, number];
  if (hour > 23 || minute > 59 || second > 59 || offsetHour > 23 || offsetMinute > 59) return undefined;
  if (month < 1 || month > 12 || day < 1 || day > daysInMonth(year, month)) return undefined;
  const ms = Date.parse(text);
  return Number.isNaN(ms) ? undefined : ms;
}

function daysInMonth(year: number, month: number): number {
  if (month === 2) return (year % 4 === 0 && year % 100 !== 0) || year % 400 === 0 ? 29 : 28;
  return month === 4 || month === 6 || month === 9 || month === 11 ? 30 : 31;
}

const latest = Date.parse('9999-12-31T23:59:59.999Z');

/** Formats epoch milliseconds as ISO 8601, clamped to the years 0 to 9999 so that the strings sort chronologically. */
export function formatTimestamp(ms: number): string {
  return new Date(Math.min(Math.max(ms, -62_167_219_200_000), latest)).toISOString();
}
