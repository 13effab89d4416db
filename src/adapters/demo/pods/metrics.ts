import type { MetricSeries } from '../../../contracts/diagnosis/signals.ts';
import { parseQuantity, quantityToNumber } from '../../../shared/kubernetes/quantity.ts';
import { findAttemptAt } from './restart-schedule.ts';
import type { ContainerTimeline, PodTimeline } from './timeline.ts';

const stepMs = 30_000;
const samples = 24;
const idleBytes = 30 * 2 ** 20;

/** Returns the peak memory use of a pod's containers for each 30 seconds in which they ran. */
export function renderMemorySeries({ pod, containers }: PodTimeline, now: number): MetricSeries[] {
  const times = Array.from({ length: samples }, (_, index) => now - (samples - 1 - index) * stepMs);
  return containers.map((timeline) => ({
    name: 'memory_bytes',
    labels: { namespace: pod.namespace, pod: pod.name, container: timeline.container.name },
    values: times.flatMap((at): [number, number][] => {
      const bytes = getPeakMemory(timeline, at);
      return bytes === undefined ? [] : [[Math.floor(at / 1000), bytes]];
    }),
  }));
}

/** A container that runs out of memory grows steadily until it reaches its limit. */
function getPeakMemory({ container, schedule, failure, since }: ContainerTimeline, at: number): number | undefined {
  const attempt = findAttemptAt(schedule, at);
  if (attempt === undefined || attempt.until < at - stepMs || failure?.is === 'image') return undefined;
  const limit = parseQuantity(container.resources?.limits?.memory);
  const start = Math.max(attempt.from, since);
  if (limit === undefined || at <= start || (failure?.is !== 'memory' && failure?.is !== 'leak')) return idleBytes;
  const progress = Math.min(1, (at - start) / (attempt.until - start));
  return Math.round(idleBytes + progress * (quantityToNumber(limit) - idleBytes));
}
