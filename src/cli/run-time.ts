import parseDuration from 'parse-duration';
import { addSeconds, type Instant } from '../contracts/common/time.ts';
import { getHostTimeZone } from '../contracts/common/time-zone.ts';
import { parseTypedTime } from '../shared/common/typed-time.ts';

/** parse-duration finds a duration in any text, even in a timestamp, so the accepted form is stated here. */
const durationPattern = /^(?:\d{1,7}(?:\.\d+)?[smhd]){1,4}$/;

/** Parses a duration such as `30m`, `1.5h` or `1h30m` to whole seconds. Returns undefined for any other text. */
export const parseSeconds = (text: string): number | undefined =>
  durationPattern.test(text) ? Math.round(parseDuration(text, 's') ?? 0) : undefined;

/**
 * Parses a duration before `now`, or a date with a time.
 *
 * @throws MendgateError `InvalidInput` for anything else.
 */
export function parsePastTime(text: string | undefined, now = new Date().toISOString()): Instant | undefined {
  if (text === undefined) return undefined;
  const seconds = parseSeconds(text);
  return seconds === undefined
    ? parseTypedTime(text, getHostTimeZone(), '30m, 7d or 2027-01-15 02:00')
    : addSeconds(now, -seconds);
}

/**
 * Parses the next local `HH:MM` after `from`, a delay after `from` such as `1h30m`, or a date with a time.
 *
 * @throws MendgateError `InvalidInput` for anything else.
 */
export function parseRunTime(text: string, from: Date): Date {
  const delaySeconds = parseSeconds(text);
  if (delaySeconds !== undefined) return new Date(from.getTime() + delaySeconds * 1000);
  const clock = /^([01]?\d|2[0-3]):([0-5]\d)$/.exec(text);
  if (clock === null) return new Date(parseTypedTime(text, getHostTimeZone(), '02:00, 90m or 2027-01-15 02:00'));
  const onDay = (days: number) =>
    new Date(from.getFullYear(), from.getMonth(), from.getDate() + days, Number(clock[1]), Number(clock[2]));
  return onDay(0) > from ? onDay(0) : onDay(1);
}
