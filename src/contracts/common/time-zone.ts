import { type Instant, parseInstant, toInstant, toMillis } from './time.ts';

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
