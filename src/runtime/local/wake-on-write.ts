import type { Ports } from '../../core/platform/ports/ports.ts';
import { withWebhookCache } from './webhook-cache.ts';

/** Alerts that arrive less than this far apart belong to the same burst. */
const burstGapMs = 50;
/** Prevents a continuous stream of alerts from delaying their investigations for longer. */
const maxBurstMs = 1_000;

/**
 * Detects bursts of incoming alerts. During a burst, enqueuing takes priority over processing, because senders are
 * waiting for responses.
 *
 * @param now - Monotonic clock, in milliseconds.
 */
export function createBurstDetector(now: () => number): { recordArrival(): void; isActive(): boolean } {
  let startedAt = Number.NEGATIVE_INFINITY;
  let lastArrivalAt = Number.NEGATIVE_INFINITY;
  return {
    recordArrival() {
      const at = now();
      if (at - lastArrivalAt > burstGapMs) startedAt = at;
      lastArrivalAt = at;
    },
    isActive() {
      const at = now();
      return at - lastArrivalAt < burstGapMs && at - startedAt < maxBurstMs;
    },
  };
}

/** Wraps the ports to call `wake` after each write that can create background work. */
export function withWakeOnWrite(ports: Ports, burst: ReturnType<typeof createBurstDetector>, wake: () => void): Ports {
  const wakeAndReturn = <T>(value: T): T => {
    wake();
    return value;
  };
  const store = withWebhookCache(ports.store);
  return {
    ...ports,
    store: { ...store, write: async (writes) => wakeAndReturn(await store.write(writes)) },
    alerts: {
      async send(body) {
        const startsBurst = !burst.isActive();
        burst.recordArrival();
        await ports.alerts.send(body);
        // Processing is paused during a burst, so only its first alert needs to wake the scheduler.
        if (startsBurst) wake();
      },
    },
    knowledgeJobs: { send: (...message) => ports.knowledgeJobs.send(...message).then(wake) },
    probeJobs: { send: (...message) => ports.probeJobs.send(...message).then(wake) },
    checkJobs: { send: (body) => ports.checkJobs.send(body).then(wake) },
    llmJobs: { send: (...message) => ports.llmJobs.send(...message).then(wake) },
    workflows: {
      ...ports.workflows,
      start: async (machine, name, input) => wakeAndReturn(await ports.workflows.start(machine, name, input)),
      succeed: async (token, output) => wakeAndReturn(await ports.workflows.succeed(token, output)),
    },
  };
}
