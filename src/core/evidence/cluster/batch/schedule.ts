import { Cron } from 'croner';
import parseDuration from 'parse-duration';
import { addSeconds, type Instant, toInstant, toMillis } from '../../../../contracts/common/time.ts';

/** A CronJob schedule: a cron expression, or the interval of an `@every` schedule. */
export type Schedule = { everySeconds: number } | { cron: Cron };

const maxScheduleLength = 500;
const utcOffsetHours = Array.from({ length: 27 }, (_, index) => index - 12);

/**
 * Parses a CronJob's `spec.schedule`, ignoring any time zone prefix.
 *
 * @returns Undefined if the text is not a valid schedule.
 * @see https://pkg.go.dev/github.com/robfig/cron/v3 for the syntax that Kubernetes accepts.
 */
export function parseSchedule(text: string): Schedule | undefined {
  const expression = text
    .slice(0, maxScheduleLength)
    .replace(/^(?:CRON_)?TZ=\S{1,100}\s+/, '')
    .trim()
    .toLowerCase()
    .replaceAll('?', '*')
    // Kubernetes treats a step of one as a wildcard, which decides how the two day fields combine.
    .replaceAll(/\*\/1\b/g, '*');
  if (expression.startsWith('@every ')) {
    const everySeconds = parseDuration(expression.slice('@every '.length), 's') ?? 0;
    return everySeconds > 0 ? { everySeconds } : undefined;
  }
  // Croner would read text with a colon as a one-off date.
  if (expression.includes(':')) return undefined;
  try {
    // Without a callback, Cron starts no timer. `sloppyRanges` allows steps such as `5/20`.
    return { cron: new Cron(expression, { mode: '5-part', utcOffset: 0, sloppyRanges: true }) };
  } catch {
    return undefined;
  }
}

/** Whether at least `times` runs were due after `from` and up to `to`, whichever time zone the controller uses. */
export const wasDue = (schedule: Schedule, from: Instant, to: Instant, times: number): boolean =>
  utcOffsetHours.every((hours) => {
    const shift = (time: Instant): Instant => addSeconds(time, hours * 3600);
    return listScheduledTimes(schedule, shift(from), shift(to), times).length >= times;
  });

/** Lists the first `limit` scheduled times after `from` and up to `to`, evaluated in UTC. */
export function listScheduledTimes(schedule: Schedule, from: Instant, to: Instant, limit: number): Instant[] {
  const [start, end] = [toMillis(from), toMillis(to)];
  if ('everySeconds' in schedule) {
    const step = schedule.everySeconds * 1000;
    const length = Math.min(limit, Math.floor((end - start) / step));
    return Array.from({ length }, (_, index) => toInstant(start + (index + 1) * step));
  }
  const times: Instant[] = [];
  let next = schedule.cron.nextRun(new Date(start));
  while (next !== null && next.getTime() <= end && times.length < limit) {
    times.push(toInstant(next.getTime()));
    next = schedule.cron.nextRun(next);
  }
  return times;
}
