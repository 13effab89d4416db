import type { Clock } from '../../core/ports.ts';

/** Returns the current system time. */
export const systemClock: Clock = { now: () => new Date().toISOString() };
