import { createContext, type ReactNode, use, useSyncExternalStore } from 'react';
import { localizeTimes } from '../../src/views/common/time-zone.ts';
import { formatRelativeTime, formatTimestamp, timeZone } from '../view-models/format.ts';

const tickMs = 10_000;
const listeners = new Set<() => void>();
let now = Date.now();
let timer: ReturnType<typeof setInterval> | undefined;

function subscribe(listener: () => void): () => void {
  // The clock stands still while nothing shows a time. React reads the snapshot again after subscribing.
  if (listeners.size === 0) now = Date.now();
  listeners.add(listener);
  timer ??= setInterval(() => {
    now = Date.now();
    for (const notify of listeners) notify();
  }, tickMs);
  return () => {
    listeners.delete(listener);
    if (listeners.size > 0) return;
    clearInterval(timer);
    timer = undefined;
  };
}

/** Returns the current time in epoch milliseconds from a shared clock that updates every 10 seconds. */
export const useNow = (): number => useSyncExternalStore(subscribe, () => now);
/** Returns the time from `useNow` as an ISO 8601 string. */
export const useNowInstant = (): string => new Date(useNow()).toISOString();

/** A time of the day that the sentences on a page mean if they name no date. Without it, they mean today. */
export const SentenceDay = createContext<string | undefined>(undefined);

/** Rewrites the times in a sentence of Mendgate's for the browser's time zone. Never pass a log line, diff or command. */
export const useLocalTimes = (text: string): string =>
  localizeTimes(text, timeZone, use(SentenceDay) ?? new Date().toISOString());

/** Renders a relative time, with the exact time on hover. `exact` swaps them, for times that users compare with logs. */
export function Time({ at, exact = false }: { at: string; exact?: boolean }): ReactNode {
  const relative = formatRelativeTime(at, Math.max(useNow(), Date.now()));
  const timestamp = formatTimestamp(at);
  return (
    <time dateTime={at} title={exact ? relative : timestamp}>
      {exact ? timestamp : relative}
    </time>
  );
}
