import { type Instant, toMillis } from '../../contracts/common/time.ts';
import { splitTimes, toLocalTime, type WrittenTime } from '../../contracts/common/time-zone.ts';

/** Formats the time of day in a time zone as `HH:mm:ss`, for the start of a line in a log. */
export const formatClock = (instant: Instant, timeZone: string): string =>
  toLocalTime(instant, timeZone).slice(11) + instant.slice(16, 19);

/** Formats a time in a time zone, as precisely as it was written. */
export function formatWrittenTime({ instant, hasDate, hasSeconds, hasZone }: WrittenTime, timeZone: string): string {
  const [date, clock] = toLocalTime(instant, timeZone).split('T');
  const zone = hasZone && getZoneName(instant, timeZone);
  return [hasDate && date, `${clock}${hasSeconds ? instant.slice(16, 19) : ''}`, zone].filter(Boolean).join(' ');
}

const getZoneName = (instant: Instant, timeZone: string): string | undefined =>
  new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'short' })
    .formatToParts(toMillis(instant))
    .find(({ type }) => type === 'timeZoneName')?.value;

/**
 * Rewrites the times in a sentence of Mendgate's for a reader in a time zone. Do not pass a log line, diff or command.
 *
 * @param reference - A time of the day that is meant if no date is written.
 * @throws RangeError for an unknown time zone.
 */
export const localizeTimes = (text: string, timeZone: string, reference: Instant): string =>
  splitTimes(text, reference)
    .map((part) => (typeof part === 'string' ? part : formatWrittenTime(part, timeZone)))
    .join('');
