/** The two orders in which a date such as 03/04/2026 can be written. */
export const dateOrders = ['dayFirst', 'monthFirst'] as const;
export type DateOrder = (typeof dateOrders)[number];

/** A time in milliseconds for each order in which its date is valid. Most formats give the same time for both. */
export type TimeReadings = Record<DateOrder, number | undefined>;

const locales = ['en', 'de', 'fr', 'es', 'pt', 'it', 'nl', 'sv', 'da', 'nb', 'pl', 'cs', 'ru', 'tr'];
const clockPattern = /(\d{1,2}):(\d\d)(?::(\d\d(?:[.,]\d+)?))?(?: ?(?:UTC|GMT)?([+-])(\d\d):?(\d\d)?)?/;
const afternoonPattern = /(?<!\p{L})p\.? ?m\b|nachm|午後|下午|오후/iu;
const morningPattern = /(?<!\p{L})a\.? ?m\b|vorm|午前|上午|오전/iu;
/** Excel counts days from this date, and writes the count if a cell has no date format. */
const excelEpoch = Date.UTC(1899, 11, 30);

let monthNames: Map<string, number> | undefined;

/** Jira writes the names of months in the user's language. */
function findMonth(word: string): number | undefined {
  monthNames ??= new Map(
    locales.flatMap((locale) =>
      (['short', 'long'] as const).flatMap((month) => {
        const format = new Intl.DateTimeFormat(locale, { month, timeZone: 'UTC' });
        return Array.from({ length: 12 }, (_, index) => {
          const name = format.format(Date.UTC(2000, index)).toLowerCase().replace('.', '');
          return [name, index + 1] as const;
        });
      }),
    ),
  );
  return monthNames.get(word.toLowerCase());
}

/** Reads a time as trackers and spreadsheets write it. A time without an offset counts as UTC. */
export function readTime(text: string): TimeReadings {
  const inBothOrders = (time: number | undefined) => ({ dayFirst: time, monthFirst: time });
  if (/^\d{10}(\d{3})?$/.test(text)) return inBothOrders(Number(text.padEnd(13, '0')));
  if (/^\d{5}([.,]\d+)?$/.test(text))
    return inBothOrders(excelEpoch + Math.round(Number(text.replace(',', '.')) * 86_400) * 1000);
  const date = text.replace(clockPattern, ' ');
  const clock = readClock(text);
  const numbers = (date.match(/\d+/g) ?? []).map(Number);
  const [first = 0, second = 0, third = 0] = numbers;
  const month = date
    .match(/\p{L}{3,}/gu)
    ?.map(findMonth)
    .findLast(Boolean);
  if (month !== undefined && numbers.length === 2)
    return inBothOrders(first > 31 ? toTime(first, month, second, clock) : toTime(second, month, first, clock));
  if (numbers.length !== 3) return inBothOrders(undefined);
  if (first > 31) return inBothOrders(toTime(first, second, third, clock));
  const dayFirst = toTime(third, second, first, clock);
  // No locale writes the month first with dots.
  return /\d\. ?\d/.test(date) ? inBothOrders(dayFirst) : { dayFirst, monthFirst: toTime(third, first, second, clock) };
}

/** Returns the milliseconds since midnight in UTC. */
function readClock(text: string): number {
  const [, hours = 0, minutes = 0, seconds = '0', sign = '+', zoneHours = 0, zoneMinutes = 0] =
    clockPattern.exec(text) ?? [];
  const isAfternoon = afternoonPattern.test(text);
  const hour = isAfternoon || morningPattern.test(text) ? (Number(hours) % 12) + (isAfternoon ? 12 : 0) : Number(hours);
  const offset = Number(`${sign}1`) * (Number(zoneHours) * 60 + Number(zoneMinutes));
  return ((hour * 60 + Number(minutes) - offset) * 60 + Number(seconds.replace(',', '.'))) * 1000;
}

function toTime(year: number, month: number, day: number, clock: number): number | undefined {
  const date = new Date(Date.UTC(year < 100 ? 2000 + year : year, month - 1, day));
  return year < 9999 && date.getUTCMonth() === month - 1 ? date.getTime() + clock : undefined;
}

/** Returns the order that the dates of one export show, as 21/07/2026 does. */
export function findDateOrder(times: readonly string[]): DateOrder | undefined {
  const readings = times.map(readTime).filter(({ dayFirst, monthFirst }) => (dayFirst ?? monthFirst) !== undefined);
  const possible = dateOrders.filter((order) => readings.every((reading) => reading[order] !== undefined));
  return possible.length === 1 ? possible[0] : undefined;
}

/** Writes a time in ISO 8601. One that is ambiguous or unreadable stays as it is. */
export function normalizeTime(text: string, order: DateOrder | undefined): string {
  const readings = readTime(text);
  const times = new Set(Object.values(readings).filter((time) => time !== undefined));
  const time = times.size === 1 ? [...times][0] : order && readings[order];
  return time === undefined ? text : new Date(time).toISOString();
}

/** Whether one time is before another. Returns undefined if one is unreadable, or the answer depends on the order. */
export function isEarlier(first: string, second: string): boolean | undefined {
  if (first === second) return false;
  const [a, b] = [first, second].map((text) => readTime(normalizeTime(text, undefined)));
  const [dayFirst, monthFirst] = dateOrders.map((order) =>
    a?.[order] === undefined || b?.[order] === undefined ? undefined : a[order] < b[order],
  );
  return dayFirst === monthFirst ? dayFirst : undefined;
}
