import * as z from 'zod';
import { isTimeZone } from './time-zone.ts';

/** Times that repeat every week. */
export const WeeklyWindow = z.strictObject({
  /** The days on which it starts. Day 0 is Sunday. */
  days: z.array(z.int().min(0).max(6)).min(1),
  /** The start, as `HH:MM`. */
  from: z.string().regex(/^([01]\d|2[0-3]):[0-5]\d$/),
  /** The end, as `HH:MM`. If it is not after the start, it is on the next day. */
  to: z.string().regex(/^(([01]\d|2[0-3]):[0-5]\d|24:00)$/),
});

/** `UTC` or an IANA time zone. */
export const TimeZone = z
  .string()
  .max(100)
  .refine(isTimeZone, 'must be UTC or an IANA time zone, such as Europe/Berlin');

/** Times that repeat every week, on the wall clock of a time zone. */
export const ZonedWeeklyWindow = WeeklyWindow.extend({
  /** An IANA time zone. Default: UTC. */
  timeZone: TimeZone.optional(),
});
export type ZonedWeeklyWindow = z.infer<typeof ZonedWeeklyWindow>;

/** The days of a weekly window, by their numbers. */
export const dayNames = ['Sunday', 'Monday', 'Tuesday', 'Wednesday', 'Thursday', 'Friday', 'Saturday'];
