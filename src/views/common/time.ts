import type { Instant } from '../../contracts/common/time.ts';
import { dayNames, type ZonedWeeklyWindow } from '../../contracts/common/weekly.ts';

/** Formats seconds as a duration, for example `1 h 20 min` or `45 s`. */
export function formatDuration(seconds: number): string {
  const total = Math.max(0, Math.round(seconds));
  const [h, m, s] = [Math.floor(total / 3600), Math.floor((total % 3600) / 60), total % 60];
  if (h > 0) return m > 0 ? `${h} h ${m} min` : `${h} h`;
  if (m > 0) return s > 0 && m < 10 ? `${m} min ${s} s` : `${m} min`;
  return `${s} s`;
}

/** Formats seconds in one unit, for an age or an estimate, such as `45 s`, `4 min` or `3 d`. */
export function formatRoughDuration(totalSeconds: number): string {
  const seconds = Math.max(0, Math.round(totalSeconds));
  if (seconds < 90) return `${seconds} s`;
  if (seconds < 5400) return `${Math.round(seconds / 60)} min`;
  if (seconds < 172_800) return `${Math.round(seconds / 3600)} h`;
  return `${Math.round(seconds / 86_400)} d`;
}

/** Formats as `2026-03-01 12:00 UTC`, for readers whose time zone is unknown. */
export const formatUtcMinute = (instant: Instant): string => `${instant.slice(0, 10)} ${instant.slice(11, 16)} UTC`;

/** Formats the days and times of a weekly window, as in `Sat,Sun 22:00-04:00`. */
export const formatWeeklyTimes = ({ days, from, to }: ZonedWeeklyWindow): string =>
  `${days.map((day) => dayNames[day]?.slice(0, 3)).join()} ${from}-${to}`;

/** Formats a weekly window with its time zone. */
export const formatWeekly = (window: ZonedWeeklyWindow): string =>
  `${formatWeeklyTimes(window)} ${window.timeZone ?? 'UTC'}`;

/** Formats the time elapsed between `instant` and `now` (epoch milliseconds). */
export const formatAge = (instant: string, now: number): string =>
  formatRoughDuration((now - Date.parse(instant)) / 1000);
