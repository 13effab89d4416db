import { type Instant, toInstant, toMillis } from '../../../contracts/common/time.ts';
import type { WorkflowSettings } from '../../../contracts/config/settings.ts';

const minute = 60_000;
const day = 24 * 60 * minute;

/**
 * Returns `now` if a maintenance window is open or none is configured, and otherwise the start of the next window.
 * Start times are inclusive and end times exclusive. A window that ends at or before its start time runs into the next
 * day.
 */
export function getEarliestRunTime(windows: WorkflowSettings['windows'], now: Instant): Instant {
  if (windows.length === 0) return now;
  const nowMillis = toMillis(now);
  const midnight = Math.floor(nowMillis / day) * day;
  let next = Number.POSITIVE_INFINITY;
  for (const window of windows) {
    const from = parseMinutes(window.from) * minute;
    const to = parseMinutes(window.to) * minute;
    const length = to > from ? to - from : to - from + day;
    // Start from yesterday, because an overnight window may still be open.
    for (let offset = -1; offset <= 7; offset += 1) {
      const opens = midnight + offset * day + from;
      // 1970-01-01 was a Thursday (day 4, where Sunday is 0).
      if (!window.days.includes((((midnight / day + offset + 4) % 7) + 7) % 7)) continue;
      if (opens <= nowMillis && nowMillis < opens + length) return now;
      if (opens > nowMillis) next = Math.min(next, opens);
    }
  }
  // The fallback is only for windows with no days, which the schema rejects.
  return Number.isFinite(next) ? toInstant(next) : toInstant(nowMillis + 7 * day);
}

const parseMinutes = (text: string): number => Number(text.slice(0, 2)) * 60 + Number(text.slice(3, 5));
