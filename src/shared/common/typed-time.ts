// Reads the times that users type or pick.
import { MendgateError } from '../../contracts/common/errors.ts';
import { type Instant, PlatformTime } from '../../contracts/common/time.ts';
import { isTimeZone, listInstants } from '../../contracts/common/time-zone.ts';
import { dayNames, ZonedWeeklyWindow } from '../../contracts/common/weekly.ts';

const maxTextLength = 200;

/**
 * Parses a date and time, such as `2027-01-05 14:00`. An offset, `UTC` or an IANA time zone may follow.
 *
 * @param timeZone - The zone of a time that names none.
 * @param examples - What to write instead of text that is no time.
 * @throws MendgateError `InvalidInput` if the text is no time or has two readings. The hint then has both.
 */
export function parseTypedTime(typed: string, timeZone: string, examples = '2027-01-15 02:00'): Instant {
  const text = typed.trim().slice(0, maxTextLength);
  const [, date, hour = '', minute, seconds = ':00', zone = ''] =
    /^(\d{4}-\d\d-\d\d)[T ]+(\d\d?):(\d\d)(:\d\d(?:\.\d+)?)?\s*(\S*)$/i.exec(text) ?? [];
  const local = `${date}T${hour.padStart(2, '0')}:${minute}${seconds}`;
  const hasOffset = /^(?:Z$|[+-])/i.test(zone);
  const instant = PlatformTime.safeParse(local + (hasOffset ? zone.replace(/^(.\d\d)(\d\d)$/, '$1:$2') : 'Z')).data;
  if (instant === undefined) return refuseUnreadable(text, examples);
  if (hasOffset) return instant;
  const name = checkTimeZone(zone || timeZone);
  const [first, second] = listInstants(instant, name);
  if (first === undefined)
    return refuse(`${text} does not exist in ${name}, because the clocks skip it`, 'Choose a time an hour later.');
  if (second !== undefined)
    refuse(
      `${text} occurs twice in ${name}, because the clocks go back`,
      `Give it in UTC: ${[first, second].map((time) => `${time.slice(0, 10)} ${time.slice(11, 16)} UTC`).join(' or ')}.`,
    );
  return first;
}

function refuseUnreadable(text: string, examples: string): never {
  const [, first = '', second = '', year, rest] = /^(\d\d?)[./-](\d\d?)[./-](\d{4})(.*)$/.exec(text) ?? [];
  const readings = [
    `${second.padStart(2, '0')}-${first.padStart(2, '0')}`,
    `${first.padStart(2, '0')}-${second.padStart(2, '0')}`,
  ]
    .filter((monthAndDay) => monthAndDay < '13')
    .map((monthAndDay) => `${year}-${monthAndDay}${rest || ' 00:00'}`);
  if (year !== undefined && new Set(readings).size === 2)
    refuse(`${text} can be read in two ways`, `Write ${readings.join(' or ')}.`);
  return refuse(
    `"${text}" is not a time`,
    `Write it as ${examples}. A date and time can end with UTC, +01:00 or Europe/Berlin.`,
  );
}

/**
 * Parses weekly times, such as `Sat,Sun 22:00-04:00` or `Mon-Fri 9:00-12:00 Europe/Berlin`.
 *
 * @param timeZone - The zone of times that name none.
 * @throws MendgateError `InvalidInput` for any other text.
 */
export function parseWeekly(typed: string, timeZone = 'UTC'): ZonedWeeklyWindow {
  const text = typed.trim().slice(0, maxTextLength).replaceAll('–', '-');
  const [, names = '', from = '', to = '', zone = timeZone] =
    /^([a-z, -]+) (\d\d?:\d\d) ?- ?(\d\d?:\d\d)(?: (\S+))?$/i.exec(text) ?? [];
  const name = checkTimeZone(zone);
  const window = ZonedWeeklyWindow.safeParse({
    days: [...new Set(names.split(',').flatMap(parseDays))],
    from: from.padStart(5, '0'),
    to: to.padStart(5, '0'),
    ...(name !== 'UTC' && { timeZone: name }),
  });
  return window.data ?? refuse(`"${text}" has no days or no times`, 'Write it as Sat,Sun 22:00-04:00.');
}

/** Reads `Sat`, `Saturday` or `Mon-Fri`. A day that is unknown becomes -1. */
function parseDays(text: string): number[] {
  const [first = -1, last = first, ...others] = text.split('-').map((name) => {
    const start = name.trim().toLowerCase();
    return dayNames.findIndex((day) => start.length >= 3 && day.toLowerCase().startsWith(start));
  });
  if (first < 0 || last < 0 || others.length > 0) return [-1];
  return Array.from({ length: ((last - first + 7) % 7) + 1 }, (_, index) => (first + index) % 7);
}

function checkTimeZone(text: string): string {
  const name = text.toUpperCase() === 'UTC' ? 'UTC' : text;
  if (isTimeZone(name)) return name;
  return refuse(
    `${name} is not the name of one time zone`,
    'Use UTC or a name such as Europe/Berlin. An abbreviation such as CST can mean Chicago or Shanghai.',
  );
}

function refuse(message: string, hint: string): never {
  throw new MendgateError('InvalidInput', message, hint);
}
