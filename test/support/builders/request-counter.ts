import { toMillis } from '../../../src/contracts/common/time.ts';
import type { EvidenceReader, RequestSlot } from '../../../src/core/platform/ports/evidence-sources.ts';

type Counts = Omit<RequestSlot, 'from' | 'to'>;

/**
 * Implements `countRequests` with one metric.
 *
 * @param count - Counts a workload's requests between two times in epoch seconds. Undefined if there is no sample.
 * @param stepSeconds - The shortest slot that the source can count.
 */
export const createRequestCounter =
  (
    count: (from: number, to: number, workload: string) => Counts | Counts[] | undefined,
    stepSeconds = 0,
  ): EvidenceReader['countRequests'] =>
  async ({ workload, range, slotSeconds }) => {
    const step = Math.max(slotSeconds, stepSeconds);
    const [start, end] = [toMillis(range.from), toMillis(range.to)];
    const countSlot = (from: number) =>
      [count(from, from + step, workload) ?? []].flat().map((counts) => ({ from, to: from + step, ...counts }));
    const length = Math.floor((end - start) / 1000 / step);
    const slots = Array.from({ length }, (_, index) => countSlot(start / 1000 + index * step)).flat();
    // A metric is found by its samples, which can be from just before the range.
    return slots.length > 0 || countSlot(start / 1000 - step).length > 0 ? [{ name: 'requests_total', slots }] : [];
  };

/** Counts requests second by second. `getTraffic` returns those of one epoch second, and the share of them that fail. */
export function countSeconds(
  from: number,
  to: number,
  getTraffic: (second: number) => [requests: number, share: number],
): Counts {
  const counts = { total: 0, failed: 0 };
  for (let second = Math.round(from); second < Math.round(to); second++) {
    const [requests, share] = getTraffic(second);
    counts.total += requests;
    counts.failed += requests * share;
  }
  return counts;
}
