import type { Instant } from '../../contracts/common/time.ts';
import { getHostTimeZone } from '../../contracts/common/time-zone.ts';
import { formatUtcMinute } from '../../views/common/time.ts';
import { localizeTimes } from '../../views/common/time-zone.ts';

/** Rewrites the times in a sentence of Mendgate's for the terminal's time zone. Do not pass a quote, diff or command. */
export const localize = (text: string, reference: Instant): string =>
  text.includes(' UTC') ? localizeTimes(text, getHostTimeZone(), reference) : text;

/** Formats a time to the minute, in the terminal's time zone. */
export const formatMinute = (instant: Instant): string => localize(formatUtcMinute(instant), instant);
