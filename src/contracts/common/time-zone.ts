import { addSeconds, type Instant, secondsBetween, toInstant, toMillis } from './time.ts';

/** Creating a formatter is slow. There are only a few hundred valid keys. */
const formatters = new Map<string, Intl.DateTimeFormat>();

/**
 * Returns the wall-clock time in a time zone as `YYYY-MM-DDTHH:mm`, whatever the host's locale and time zone are.
 *
 * @throws RangeError for an unknown time zone.
 */
export function toLocalTime(instant: Instant, timeZone: string): string {
  const key = timeZone.toLowerCase();
  const formatter = formatters.get(key) ?? new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset' });
  formatters.set(key, formatter);
  const millis = toMillis(instant);
  const [, sign, hours = 0, minutes = 0] = /GMT(\D)(\d\d):(\d\d)/.exec(formatter.format(millis)) ?? [];
  const offset = (Number(hours) * 60 + Number(minutes)) * 60_000;
  return toInstant(sign === '+' ? millis + offset : millis - offset).slice(0, 16);
}

/**
 * Returns the times at which the clocks of a zone show a time: none if they skip it, and two if they repeat it.
 *
 * @param wallClock - What they show, written as if it were UTC.
 */
export function listInstants(wallClock: Instant, timeZone: string): Instant[] {
  const candidates = [-1, 1].map((days) => {
    const near = `${addSeconds(wallClock, days * 86_400).slice(0, 16)}:00.000Z`;
    return addSeconds(wallClock, secondsBetween(`${toLocalTime(near, timeZone)}:00.000Z`, near));
  });
  return [...new Set(candidates)].filter((instant) => wallClock.startsWith(toLocalTime(instant, timeZone)));
}

/** Whether a name is `UTC` or an IANA time zone. Abbreviations are ambiguous: to Intl, BST is Bangladesh. */
export function isTimeZone(name: string): boolean {
  if (name !== 'UTC' && !name.includes('/')) return false;
  try {
    toLocalTime(toInstant(0), name);
    return true;
  } catch {
    return false;
  }
}

/** Returns the time zone that this process runs in, which `TZ` sets. It is UTC if the zone is unknown. */
export function getHostTimeZone(): string {
  const { timeZone = 'UTC' } = new Intl.DateTimeFormat().resolvedOptions();
  return timeZone === 'Etc/Unknown' ? 'UTC' : timeZone;
}
