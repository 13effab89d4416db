import { type Instant, parseInstant, secondsBetween, toMillis } from '../../../contracts/common/time.ts';

const months = 'Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec'.split(' ');
const month = `(?<name>${months.join('|')})`;
const clock = String.raw`(?<clock>\d\d:\d\d:\d\d)(?:[.,](?<fraction>\d{1,9}))?`;

/** Common timestamp formats other than RFC 3339. Many omit the year and some omit the date. */
const formats: readonly RegExp[] = [
  // klog and glog: E0520 08:38:12.114013
  new RegExp(`^[IWEF](?<month>\\d\\d)(?<day>\\d\\d) ${clock}`),
  // Elixir, logback by default: 08:38:31.870
  new RegExp(`^[[(]?${clock}(?=[\\s\\])])`),
  // Redis: 21:C 20 May 2026 08:27:41.006
  new RegExp(`^(?:\\d{1,7}:[XCSM] )?(?<day>\\d{1,2}) ${month} (?<year>\\d{4}) ${clock}`),
  // syslog: May 20 08:38:12
  new RegExp(`^(?:<\\d{1,3}>)?${month} {1,2}(?<day>\\d{1,2}) ${clock}`),
  // Apache: [Wed May 20 08:38:12.123456 2026]
  new RegExp(`^\\[\\w{3} ${month} (?<day>\\d\\d) ${clock} (?<year>\\d{4})\\]`),
  // Access logs: [20/May/2026:08:38:12 +0000]
  new RegExp(`\\[(?<day>\\d\\d)/${month}/(?<year>\\d{4}):${clock} (?<zone>[+-]\\d{4})\\]`),
];
const secondsPerDay = 86_400;
const maxClockSkewSeconds = 300;

/**
 * Parses a log line's timestamp in a format other than RFC 3339.
 *
 * @param collectedAt - When the log was collected. A missing date or year is chosen so that the result is not later
 * than this, apart from clock skew.
 */
export function parseLogTimestamp(line: string, collectedAt: Instant): Instant | undefined {
  const head = line.slice(0, 300);
  for (const format of formats) {
    const groups = format.exec(head)?.groups;
    if (groups !== undefined) return buildInstant(groups, collectedAt);
  }
  return undefined;
}

function buildInstant(groups: Record<string, string | undefined>, collectedAt: Instant): Instant | undefined {
  const { clock: time, fraction = '0', zone = 'Z', day, year } = groups;
  const monthNumber = groups.month ?? String(months.indexOf(groups.name ?? '') + 1).padStart(2, '0');
  const date =
    day === undefined
      ? collectedAt.slice(0, 10)
      : `${year ?? collectedAt.slice(0, 4)}-${monthNumber}-${day.padStart(2, '0')}`;
  const at = parseInstant(`${date}T${time}.${fraction.slice(0, 3)}${zone.replace(/(\d\d)(\d\d)$/, '$1:$2')}`);
  if (at === undefined || year !== undefined || secondsBetween(collectedAt, at) <= maxClockSkewSeconds) return at;
  // The result is in the future, so the line is from the previous day or year.
  const earlier =
    day === undefined
      ? new Date(toMillis(at) - secondsPerDay * 1000).toISOString()
      : `${Number(collectedAt.slice(0, 4)) - 1}${at.slice(4)}`;
  return parseInstant(earlier);
}
