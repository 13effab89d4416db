// Few requests that fail at random are the hard case: strays hide a fault, and chance looks like one.
import { expect, test } from 'vitest';
import type { Indicator, Verification } from '../../../../src/contracts/remediation/verification.ts';
import { assess } from '../../../../src/core/execution/verification/assess.ts';
import { createVerification } from '../../../../src/core/execution/verification/measure.ts';
import { getUsualShare, measureRequests, slotSeconds } from '../../../../src/core/execution/verification/slots.ts';
import { compact, count } from '../../../../src/core/execution/verification/timeline.ts';
import { judgeRelease } from '../../../../src/core/releases/verdict.ts';
import { createSeededRandom } from '../../../support/random.ts';

const settings = { stabilityWindowSeconds: 60, minRequests: 45, checkIntervalSeconds: 5, deadlineSeconds: 600 };
const trials = 50;

/** Judges a release of a service with one request a second, of which these shares fail before and after it. */
function judge(random: () => number, shareBefore: number, shareAfter: number): string {
  const draw = (from: number, share: number) => {
    const failed = Array.from({ length: slotSeconds }).filter(() => random() < share).length;
    return { from, to: from + slotSeconds, total: slotSeconds, failed };
  };
  const before = Array.from({ length: 20 }, (_, index) => draw((index - 20) * slotSeconds, shareBefore));
  const norm = { usualShare: getUsualShare(count(measureRequests([], before, { usualShare: 0 }))) };
  let measurements = measureRequests([], before, norm);
  for (let now = slotSeconds; ; now += slotSeconds) {
    measurements = compact(
      [...measurements, ...measureRequests(measurements, [draw(now - slotSeconds, shareAfter)], norm)],
      80,
    );
    const indicator: Indicator = {
      id: 'requests',
      reader: 'counts',
      name: 'requests',
      kind: 'requests',
      relation: 'affected',
      stepSeconds: slotSeconds,
      lagSeconds: slotSeconds,
      measurements,
    };
    const evidence: Verification = {
      ...createVerification(settings, '2026-03-01T08:00:00.000Z'),
      isRelease: true,
      indicators: [indicator],
      rollout: { is: 'complete', effectAt: 0, waitedSeconds: now },
      elapsedSeconds: now,
    };
    const { verdict } = judgeRelease({ ...evidence, ...assess(evidence) }, true);
    if (verdict !== 'pending') return verdict;
  }
}

test.for<[number, number, string, number]>([
  [0.002, 0.2, 'worse', 0.9],
  [0.02, 0.2, 'worse', 0.9],
  [0.002, 0.1, 'worse', 0.9],
  [0.002, 0.002, 'healthy', 0.9],
  [0.02, 0.02, 'healthy', 0.9],
  [0.05, 0.05, 'healthy', 0.9],
])('a release that changes the share of failures from %d to %d is %s', ([before, after, expected, minShare]) => {
  const random = createSeededRandom(7).next;
  const verdicts = Array.from({ length: trials }, () => judge(random, before, after));
  expect(verdicts.filter((verdict) => verdict === expected).length / trials).toBeGreaterThanOrEqual(minShare);
  if (expected === 'healthy') expect(verdicts).not.toContain('worse');
});
