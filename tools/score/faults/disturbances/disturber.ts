// Carries out the disturbances of a schedule.
import { setTimeout } from 'node:timers/promises';
import { starvePods } from '../../../node/noisy-neighbor.ts';
import type { Monitoring } from '../monitoring.ts';
import { type Disturbance, type DisturbanceSchedule, settleMs } from './schedule.ts';

/** Waits until the node has settled, and keeps it calm until the result is disposed. */
export async function waitForCalm(schedule: DisturbanceSchedule | undefined): Promise<Disposable | undefined> {
  if (schedule === undefined) return undefined;
  const hold = schedule.holdCalm();
  await setTimeout(Math.max(0, schedule.lastEnd + settleMs - Date.now()));
  return hold;
}

/** Disturbs the node as scheduled, until the result is disposed. A failure ends the run, because no result would count. */
export function startDisturber(
  { disturbances }: DisturbanceSchedule,
  monitoring: Monitoring,
  log: (message: string) => void,
): AsyncDisposable {
  async function disturb({ kind, start, end }: Disturbance): Promise<void> {
    log(`${kind === 'cpu' ? 'Starving the pods of CPU' : 'Stopping Prometheus'} for ${(end - start) / 1000} seconds`);
    await (kind === 'cpu' ? starvePods(end - start) : monitoring.interruptPrometheus(end - start));
  }
  let started = 0;
  let running = Promise.resolve();
  const timer = setInterval(() => {
    const next = disturbances[started];
    if (next === undefined || Date.now() < next.start) return;
    started++;
    running = disturb(next);
  }, 250);
  return {
    async [Symbol.asyncDispose]() {
      clearInterval(timer);
      await running;
    },
  };
}
