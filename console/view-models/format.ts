import { type Instant, toMillis } from '../../src/contracts/common/time.ts';
import { isTimeZone } from '../../src/contracts/common/time-zone.ts';
import type { Target } from '../../src/contracts/remediation/plan.ts';
import { sanitizeLine } from '../../src/text/text.ts';
import { formatResource } from '../../src/views/common/resource.ts';
import { formatDuration } from '../../src/views/common/time.ts';
import type { WrittenTime } from '../../src/views/common/time-zone.ts';
import { formatWrittenTime } from '../../src/views/common/time-zone.ts';

/** Formats a resource, for example `Deployment shop/cart, container app`. */
export function formatTarget(target: Target): string {
  const container = target.container === undefined ? '' : `, container ${target.container}`;
  return sanitizeLine(formatResource(target) + container);
}

/** Formats a number with thousands separators. */
export const formatCount = (count: number): string => count.toLocaleString('en');

/** Formats a count with a regular noun, for example `2 files`. */
export const pluralize = (count: number, noun: string): string =>
  `${formatCount(count)} ${noun}${count === 1 ? '' : 's'}`;

const timeUnits: readonly [unit: Intl.RelativeTimeFormatUnit, seconds: number][] = [
  ['day', 86_400],
  ['hour', 3600],
  ['minute', 60],
  ['second', 1],
];

/** Formats a time relative to `now`: `3 minutes ago`. Deadlines within a day keep their minutes: `in 3 h 59 min`. */
export function formatRelativeTime(at: Instant, now: number): string {
  const seconds = (toMillis(at) - now) / 1000;
  const magnitude = Math.abs(seconds);
  if (magnitude < 1) return 'now';
  if (seconds >= 3600 && seconds < 86_400) return `in ${formatDuration(seconds)}`;
  const [unit, length] = timeUnits.find(([, unitSeconds]) => magnitude >= unitSeconds) ?? ['second', 1];
  return relativeTimeFormat.format(Math.sign(seconds) * Math.floor(magnitude / length), unit);
}
const relativeTimeFormat = new Intl.RelativeTimeFormat('en', { numeric: 'always' });

/** The browser's time zone. A browser that cannot tell it reports none, or `Etc/Unknown`. */
export const timeZone = [new Intl.DateTimeFormat().resolvedOptions().timeZone ?? ''].find(isTimeZone) ?? 'UTC';

/** Formats an instant in the browser's time zone, for example `2026-11-30 00:14:25 PST`, or only some of those parts. */
export const formatTimestamp = (at: Instant, parts: Partial<Omit<WrittenTime, 'instant'>> = {}): string =>
  formatWrittenTime({ instant: at, hasDate: true, hasSeconds: true, hasZone: true, ...parts }, timeZone);

export { formatDuration };

/** Removes the document title from a heading path such as `Title > Section`. */
export const formatSectionTitle = (documentTitle: string, heading: string): string =>
  heading
    .split(' > ')
    .filter((part) => part !== documentTitle)
    .join(' > ');
