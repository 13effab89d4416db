import { expect, test } from 'vitest';
import { aggregateScores } from '../../../../tools/score/diagnosis/score.ts';

test('weights causes equally regardless of their incident count', () => {
  const score = (group: string, correct: boolean) => ({
    name: group,
    causes: [{ group, top1: correct, top3: correct, object: 'Pod a/b', modes: [1] }],
    reported: [],
    falsePositives: 0,
    falseHealthy: false,
    gapReported: undefined,
    affectedAsCause: [],
    forbidden: [],
  });
  const many = Array.from({ length: 10 }, () => score('1 Deployment', true));
  expect(aggregateScores([...many, score('37 Service', false)]).top1).toBe(0.5);
});
