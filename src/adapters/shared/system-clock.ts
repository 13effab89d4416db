import { setTimeout } from 'node:timers/promises';
import type { Clock, Timer } from '../../core/platform/ports/time.ts';

/** Returns the current system time. */
export const systemClock: Clock = { now: () => new Date().toISOString() };

/** Waits in real time. */
export const systemTimer: Timer = { sleep: (seconds) => setTimeout(seconds * 1000) };
