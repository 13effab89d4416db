import type { Instant } from '../../contracts/common/time.ts';
import { getHostTimeZone } from '../../contracts/common/time-zone.ts';
import { formatAge, formatRoughDuration, formatUtcMinute } from '../../views/common/time.ts';
import { localizeTimes } from '../../views/common/time-zone.ts';

/** Rewrites the times in a sentence of Mendgate's for the terminal's time zone. Do not pass a quote, diff or command. */
export const localize = (text: string, reference: Instant): string =>
  text.includes(' UTC') ? localizeTimes(text, getHostTimeZone(), reference) : text;

/** Formats a time to the minute, in the terminal's time zone. */
export const formatMinute = (instant: Instant): string => localize(formatUtcMinute(instant), instant);

const timestampPattern = /(\d?) (at|since) (\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d{1,9})?Z)/g;
const secondsPattern = /\b(for|after) (\d{3,7}) s\b/g;

/** Replaces timestamps with ages: `at 2026-03-09T08:11:40Z` becomes `4 min ago`, and `since …` becomes `for 4 min`. */
export const humanizeTimes = (text: string, now: Instant): string =>
  text
    .replace(timestampPattern, (_, digit: string, preposition: string, time: string) => {
      const age = formatAge(time, Date.parse(now));
      // Without a comma, `exit 1 30 s ago` would look like one number.
      const comma = digit === '' ? '' : `${digit},`;
      return `${comma} ${preposition === 'at' ? `${age} ago` : `for ${age}`}`;
    })
    .replace(
      secondsPattern,
      (_, preposition: string, seconds: string) => `${preposition} ${formatRoughDuration(Number(seconds))}`,
    );
