import { expect, test } from 'vitest';
import { addSeconds } from '../../../../../src/contracts/common/time.ts';
import { findPatterns } from '../../../../../src/core/learning/analytics/patterns.ts';
import { buildEpisode, buildRandomHistory, now } from '../../../../support/builders/episodes.ts';

test('finds a planted namespace, hour and better strategy, and nothing else', () => {
  const planted = Array.from({ length: 24 }, (_, day) =>
    buildEpisode(`planted-${day}`, {
      cause: 'nightly',
      at: addSeconds('2026-02-02T02:00:00.000Z', day * 86_400),
      ...(day % 2 === 0 && { strategy: 'worse', outcome: 'failure' }),
    }),
  );
  const { patterns, library } = findPatterns([...buildRandomHistory(1, 300), ...planted]);
  expect(patterns.toSorted((a, b) => a.kind.localeCompare(b.kind))).toMatchObject([
    { cause: 'nightly', hour: 2, count: 24, expected: 1 },
    { cause: 'nightly', namespace: 'shop', count: 24, total: 24 },
    // There are 2,704,156 ways to choose 12 of 24.
    { cause: 'nightly', first: { name: 'fix-0', medianSeconds: 30 }, pValue: expect.closeTo(2 / 2_704_156, 12) },
  ]);
  expect(library.find(({ cause }) => cause === 'nightly')).toMatchObject({ incidents: 24, bestFix: { name: 'fix-0' } });
});

test('at most 1% of random histories yield a pattern', () => {
  const reports = Array.from({ length: 100 }, (_, seed) => findPatterns(buildRandomHistory(seed, seed * 3)));
  expect(reports.filter(({ patterns }) => patterns.length > 0).length).toBeLessThanOrEqual(1);
});

test('one alert storm is not a pattern', () => {
  const storm = Array.from({ length: 80 }, (_, index) =>
    buildEpisode(`storm-${index}`, { cause: 'storm', at: addSeconds(now, index * 5) }),
  );
  expect(findPatterns([...buildRandomHistory(1, 300), ...storm]).patterns).toEqual([]);
});
