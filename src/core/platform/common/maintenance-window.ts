import { addSeconds, type Instant, toInstant, toMillis } from '../../../contracts/common/time.ts';
import { listInstants, toLocalTime } from '../../../contracts/common/time-zone.ts';
import type { ZonedWeeklyWindow } from '../../../contracts/common/weekly.ts';

const minute = 60_000;
const day = 24 * 60 * minute;

/**
 * Returns `now` if a maintenance window is open or none is configured, and otherwise the start of the next window.
 * Start times are inclusive and end times exclusive. A window that ends at or before its start time runs into the next
 * day.
 */
export function getEarliestRunTime(windows: readonly ZonedWeeklyWindow[], now: Instant): Instant {
  return windows.map((window) => findOpening(window, now)).sort()[0] ?? now;
}

/** Compares wall-clock times, so that a window keeps its local times when the clocks change. */
function findOpening(window: ZonedWeeklyWindow, now: Instant): Instant {
  const { timeZone } = window;
  if (timeZone === undefined) return findWallClockOpening(window, now);
  const local = `${toLocalTime(now, timeZone)}:00.000Z`;
  const opening = findWallClockOpening(window, local);
  if (opening === local) return now;
  // If the clocks skip its start, the window opens with the first minute after that.
  for (let minutes = 0; ; minutes++) {
    const instant = listInstants(addSeconds(opening, minutes * 60), timeZone).find((time) => time > now);
    if (instant !== undefined) return instant;
  }
}

function findWallClockOpening(window: ZonedWeeklyWindow, now: Instant): Instant {
  const nowMillis = toMillis(now);
  const midnight = Math.floor(nowMillis / day) * day;
  const from = parseMinutes(window.from) * minute;
  const to = parseMinutes(window.to) * minute;
  const length = to > from ? to - from : to - from + day;
  // Start from yesterday, because an overnight window may still be open.
  for (let offset = -1; offset <= 7; offset += 1) {
    const opens = midnight + offset * day + from;
    // 1970-01-01 was a Thursday (day 4, where Sunday is 0).
    const isOnDay = window.days.includes((((midnight / day + offset + 4) % 7) + 7) % 7);
    if (isOnDay && nowMillis < opens + length) return toInstant(Math.max(opens, nowMillis));
  }
  // This is only for a window without days, which the schema rejects.
  return toInstant(nowMillis + 7 * day);
}

const parseMinutes = (text: string): number => Number(text.slice(0, 2)) * 60 + Number(text.slice(3, 5));
