import { PerformanceObserver } from 'node:perf_hooks';
import { getHeapStatistics, setFlagsFromString } from 'node:v8';

const largeHeapBytes = 200 * 2 ** 20;
/** One investigation can double a small heap, so a low limit there would cost several full collections each time. */
const growthPercent = { small: 150, large: 30 };

/**
 * Limits by how much V8 lets the heap grow between two full garbage collections. On a machine with much memory, it would
 * otherwise wait until the heap is four times as large.
 *
 * @returns A function that stops adjusting the limit.
 */
export function limitHeapGrowth(): () => void {
  let current: number | undefined;
  const observer = new PerformanceObserver(() => {
    const percent = growthPercent[getHeapStatistics().used_heap_size < largeHeapBytes ? 'small' : 'large'];
    if (percent !== current) setFlagsFromString(`--heap-growing-percent=${percent}`);
    current = percent;
  });
  observer.observe({ type: 'gc' });
  return () => observer.disconnect();
}
