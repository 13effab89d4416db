import type { Database } from '../../../adapters/store/sqlite/database.ts';
import { type Instant, toInstant } from '../../../contracts/common/time.ts';
import type { Clock } from '../../../core/platform/ports/time.ts';
import { formatDuration } from '../../../views/common/time.ts';
import { shiftDeadlines } from './shift-deadlines.ts';

/** The host's two clocks, in milliseconds. */
export interface HostClocks {
  /** Since the Unix epoch. It can step in either direction. */
  wall(): number;
  /** Since any start. It never steps, but it may stand still while the host is suspended. */
  monotonic(): number;
}

/** A clock that follows the host's, except for steps that would stop timers or bring back what has expired. */
export interface SteadyClock extends Clock {
  /**
   * Stores the time for the next start, and follows a large step back. Call it every few seconds, outside a transaction.
   *
   * @returns A warning, once for each step of the host's clock.
   */
  sync(): string | undefined;
}

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;
/** While it is ahead of the host, the clock runs at this speed until the host has caught up. */
const slowRate = 0.9;
/** Catching up with more would take over 20 hours, in which windows and schedules would be off. */
const maxLeadMs = 2 * hourMs;
/** A larger step forward is probably wrong. Following it would expire all tokens and approval requests. */
const maxJumpMs = 30 * 24 * hourMs;
const doubtMs = hourMs;

/**
 * Opens the clock of a local server, which continues from the time that the database last saw.
 *
 * - After a step back of up to two hours, it keeps going, slightly slower. After a larger one, `sync` follows the host
 *   and moves the stored deadlines by the same amount.
 * - It follows a step forward at once, as after a suspend. A step of more than 30 days must last an hour.
 */
export function openSteadyClock(
  database: Database,
  host: HostClocks = { wall: () => Date.now(), monotonic: () => performance.now() },
): SteadyClock {
  let time = Math.max(host.wall(), database.first<{ ms: number }>('SELECT ms FROM clock')?.ms ?? 0);
  let readAt = host.monotonic();
  let jumpedAt: number | undefined;
  let shiftedMs = 0;
  let hasWarned = false;

  /** If the step back was itself the mistake, its correction must not expire what was moved. */
  const undoesShift = (stepMs: number) => shiftedMs < 0 && Math.abs(stepMs + shiftedMs) < minuteMs;
  const now = (): Instant => {
    const [wall, monotonic] = [host.wall(), host.monotonic()];
    const elapsed = monotonic - readAt;
    readAt = monotonic;
    const stepMs = wall - time - elapsed;
    jumpedAt = stepMs > maxJumpMs ? (jumpedAt ?? monotonic) : undefined;
    const isHeld = undoesShift(stepMs) || (jumpedAt !== undefined && monotonic - jumpedAt < doubtMs);
    time = isHeld ? time + elapsed : Math.max(wall, time + elapsed * slowRate);
    return toInstant(Math.floor(time));
  };
  return {
    now,
    readHostTime: () => toInstant(host.wall()),
    sync() {
      now();
      const stepMs = Math.round(host.wall() - time);
      const isFollowed = stepMs < -maxLeadMs || undoesShift(stepMs);
      const next = isFollowed ? time + stepMs : time;
      database.transaction(() => {
        if (isFollowed) shiftDeadlines(database, stepMs);
        database.run('INSERT OR REPLACE INTO clock (id, ms) VALUES (1, ?)', Math.floor(next));
      });
      time = next;
      if (isFollowed) shiftedMs = stepMs;
      const isOff = Math.abs(stepMs) > minuteMs;
      const isNews = isFollowed || (isOff && !hasWarned);
      hasWarned = isOff && !isFollowed;
      return isNews ? describeStep(stepMs, isFollowed) : undefined;
    },
  };
}

function describeStep(stepMs: number, isFollowed: boolean): string {
  const step = `the host's clock stepped ${stepMs < 0 ? 'back' : 'forward'} by ${formatDuration(Math.abs(stepMs) / 1000)}`;
  if (isFollowed) return `${step}; pending deadlines were moved with it`;
  return stepMs < 0
    ? `${step}; Mendgate's clock keeps going, 10% slower, until they agree`
    : `${step}; Mendgate follows it after an hour or a restart`;
}
