import { monitorEventLoopDelay } from 'node:perf_hooks';

/** Measures how long a run or its emulator did not respond. */
export interface StallMonitor extends Disposable {
  /** Returns the longest stall so far. An answer that is still awaited counts with the time that it has taken until now. */
  getLongestMs(): number;
}

/** Watches this process and the emulator. The emulator has one thread for all requests, so it can stall on an idle machine. */
export function watchStalls(endpoint: string, intervalMs = 1000): StallMonitor {
  const eventLoop = monitorEventLoopDelay({ resolution: 200 });
  eventLoop.enable();
  const requests: { sentAt: number; answeredAt?: number }[] = [];
  const timer = setInterval(async () => {
    const request: (typeof requests)[number] = { sentAt: Date.now() };
    requests.push(request);
    await fetch(`${endpoint}/_ministack/health`, { method: 'HEAD' }).catch(() => undefined);
    request.answeredAt = Date.now();
  }, intervalMs);
  return {
    getLongestMs: () =>
      Math.max(eventLoop.max / 1e6, ...requests.map(({ sentAt, answeredAt = Date.now() }) => answeredAt - sentAt)),
    [Symbol.dispose]() {
      clearInterval(timer);
      eventLoop.disable();
    },
  };
}
