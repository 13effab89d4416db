import type { Clock } from '../../core/platform/ports/time.ts';

/** Returns the current system time. */
export const systemClock: Clock = { now: () => new Date().toISOString() };
