import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Measurement } from '../../../../../src/contracts/remediation/verification.ts';
import {
  compact,
  selectBefore,
  selectLastRun,
  selectSince,
  sumFailures,
  sumSeconds,
  sumTotals,
} from '../../../../../src/core/execution/verification/timeline.ts';

const period = fc.record({
  unobserved: fc.constantFrom(0, 0, 5, 300),
  seconds: fc.constantFrom(0, 5, 20, 90),
  is: fc.constantFrom('good', 'good', 'bad', 'pending', 'unknown'),
  total: fc.nat(50),
});
const timelines = fc
  .tuple(fc.integer({ min: -600, max: 0 }), fc.array(period, { maxLength: 40, size: 'max' }))
  .map(([start, periods]) => {
    let to = start;
    return periods.map(({ unobserved, seconds, is, total }): Measurement => {
      to += unobserved + seconds;
      const counts = { total, value: is === 'bad' ? 0.5 : 0 };
      return { from: to - seconds, to, is, ...((is === 'good' || is === 'bad') && counts) };
    });
  });

const forAnyTimeline = (check: (original: Measurement[], compacted: Measurement[], limit: number) => void) =>
  fc.assert(
    fc.property(timelines, fc.integer({ min: 8, max: 30 }), (timeline, limit) =>
      check(timeline, compact(timeline, limit), limit),
    ),
    { numRuns: 300 },
  );
const select = (timeline: Measurement[], state: Measurement['is']) => timeline.filter(({ is }) => is === state);
const selectAfter = (timeline: Measurement[]) => selectSince(timeline, 0);

test('compaction keeps to its limit, and preserves the order, the observed time and the counts on each side of the fix', async () => {
  await forAnyTimeline((original, compacted, limit) => {
    expect(compacted.length).toBeLessThanOrEqual(limit);
    const times = compacted.flatMap(({ from, to }) => [from, to]);
    expect(times).toEqual(times.toSorted((a, b) => a - b));
    for (const side of [selectBefore, selectAfter]) {
      expect(sumSeconds(side(compacted))).toBe(sumSeconds(side(original)));
      expect(sumTotals(side(compacted))).toBeCloseTo(sumTotals(side(original)), 1);
      expect(sumFailures(side(compacted))).toBeCloseTo(sumFailures(side(original)), 0);
    }
  });
});

test('compaction never makes a period look better', async () => {
  await forAnyTimeline((original, compacted) => {
    const problems = original.filter(({ is }) => is !== 'good');
    for (const good of select(compacted, 'good'))
      expect(problems.filter(({ from, to }) => from < good.to && to > good.from)).toEqual([]);
    for (const selectState of [select, selectLastRun])
      expect(sumSeconds(selectState(compacted, 'good'))).toBeLessThanOrEqual(sumSeconds(selectState(original, 'good')));
    expect(sumSeconds(select(selectAfter(compacted), 'unknown'))).toBeGreaterThanOrEqual(
      sumSeconds(select(selectAfter(original), 'unknown')),
    );
    expect(compacted.at(-1)?.is).toBe(original.at(-1)?.is);
  });
});

test('compaction never forgets that there was a failure before the fix', () => {
  const wasBad = (timeline: Measurement[]) => select(selectBefore(timeline), 'bad').length > 0;
  forAnyTimeline((original, compacted) => void expect(wasBad(compacted)).toBe(wasBad(original)));
});
