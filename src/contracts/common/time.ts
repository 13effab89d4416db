import * as z from 'zod';
import { nameSchema } from './schema-names.ts';

/** A UTC timestamp in the fixed-width form `YYYY-MM-DDTHH:mm:ss.sssZ`, so that string order is chronological order. */
export const Instant = z
  .string()
  .regex(/^\d{4}-\d{2}-\d{2}T\d{2}:\d{2}:\d{2}\.\d{3}Z$/, 'must be a UTC timestamp with milliseconds');
export type Instant = z.infer<typeof Instant>;
nameSchema({ Instant }, 'A UTC timestamp with millisecond precision.');

/** Converts a timestamp to epoch milliseconds. */
export const toMillis = (instant: Instant): number => Date.parse(instant);
/** Converts epoch milliseconds to a timestamp. */
export const toInstant = (millis: number): Instant => new Date(millis).toISOString();

/** A time that a platform sends, in any RFC 3339 form (any offset and any number of fraction digits), as an `Instant`. */
export const PlatformTime = z
  .string()
  .max(64)
  .toUpperCase()
  .pipe(z.iso.datetime({ offset: true, error: 'must be an RFC 3339 time' }))
  .transform((text) => toInstant(Date.parse(text)));

/** Adds seconds to a timestamp, rounded to the millisecond. */
export const addSeconds = (instant: Instant, seconds: number): Instant =>
  toInstant(toMillis(instant) + Math.round(seconds * 1000));
/** Returns the seconds from `from` to `to`, negative if `to` is earlier. */
export const secondsBetween = (from: Instant, to: Instant): number => (toMillis(to) - toMillis(from)) / 1000;

/** Normalizes an RFC 3339 timestamp. Returns undefined if it is invalid. */
export function parseInstant(text: unknown): Instant | undefined {
  const millis = parseMillis(text);
  return millis === undefined ? undefined : toInstant(millis);
}

/** Parses an RFC 3339 timestamp to epoch milliseconds. Returns undefined if it is invalid. */
export function parseMillis(text: unknown): number | undefined {
  if (typeof text !== 'string' || text.length > 64) return undefined;
  const millis = Date.parse(text);
  // Reject times outside 1970-2100, which includes Go's zero time (year 1).
  if (!Number.isFinite(millis) || millis < 0 || millis > 4102444800000) return undefined;
  return millis;
}

/** Whether epoch milliseconds are from 2000 or later. A zero value, or a clock that was never set, gives an earlier time. */
export const isClockSet = (millis: number | undefined): millis is number =>
  millis !== undefined && millis >= 946_684_800_000;

/** Sorts records oldest first. */
export const compareByTime = (a: { at: Instant }, b: { at: Instant }): number => toMillis(a.at) - toMillis(b.at);
