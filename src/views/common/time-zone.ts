import { type Instant, parseInstant, toMillis } from '../../contracts/common/time.ts';
import { toLocalTime } from '../../contracts/common/time-zone.ts';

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

/** A time in a sentence, and how precisely it was written. */
export interface WrittenTime {
  instant: Instant;
  hasDate: boolean;
  hasSeconds: boolean;
  /** Whether the name of the zone follows. In a range, it follows only the end. */
  hasZone: boolean;
}

const time = String.raw`(?:\d{4}-\d\d-\d\d )?\d\d:\d\d(?::\d\d)?`;

/** Quoted text comes first, so that a time inside it is not found. */
const timesOrQuotes = new RegExp(
  String.raw`"[^"]*"|\x60[^\x60]*\x60|(?<![\w:-])(?:(${time})( and | to ))?(${time}) UTC\b`,
  'g',
);

/**
 * Divides a sentence of Mendgate's into its text and its times. Sentences are stored and sent in UTC, as in
 * `2026-03-01 08:01 UTC` or `between 08:01 and 08:05 UTC`, because only the screen that shows one knows its reader's zone.
 *
 * @param reference - A time of the day that is meant if no date is written.
 */
export function splitTimes(text: string, reference: Instant): (string | WrittenTime)[] {
  const parts: (string | WrittenTime)[] = [];
  let position = 0;
  for (const match of text.matchAll(timesOrQuotes)) {
    const [whole, first, word = '', last] = match;
    const start = first === undefined ? undefined : parseWrittenTime(first, reference, false);
    const end = last === undefined ? undefined : parseWrittenTime(last, start?.instant ?? reference, true);
    if (end === undefined || (first !== undefined && start === undefined)) continue;
    parts.push(text.slice(position, match.index), ...(start ? [start, word] : []), end);
    position = match.index + whole.length;
  }
  return [...parts, text.slice(position)].filter((part) => part !== '');
}

function parseWrittenTime(text: string, reference: Instant, hasZone: boolean): WrittenTime | undefined {
  const [clock = '', date] = text.split(' ').reverse();
  const hasSeconds = clock.length > 'HH:mm'.length;
  const instant = parseInstant(`${date ?? reference.slice(0, 10)}T${clock}${hasSeconds ? '' : ':00'}Z`);
  return instant === undefined ? undefined : { instant, hasDate: date !== undefined, hasSeconds, hasZone };
}
