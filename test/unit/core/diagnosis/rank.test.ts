import { expect, test } from 'vitest';
import type { Hypothesis } from '../../../../src/core/diagnosis/hypothesis.ts';
import { rankHypotheses } from '../../../../src/core/diagnosis/rank/rank.ts';
import { stuckRollout } from '../../../support/builders/actions.ts';

test('reports one finding if two failures have the same explanation', () => {
  const affected = ['gateway', 'queue'].map((name) => ({ kind: 'Deployment', namespace: 'shop', name }));
  const hypotheses = affected.map((item): Hypothesis => ({ analysis: stuckRollout(), affected: [item] }));
  expect(rankHypotheses({ isInScope: () => true }, hypotheses, undefined).findings).toMatchObject([{ affected }]);
});

test('does not call a second problem of a reported object unrelated', () => {
  const resource = { kind: 'Deployment', namespace: 'shop', name: 'gateway' };
  const linked: Hypothesis = { analysis: stuckRollout(), affected: [resource] };
  const other: Hypothesis = { analysis: { ...stuckRollout(), facts: { other: true } }, affected: [] };
  const { findings, unrelated } = rankHypotheses({ isInScope: () => true }, [linked, other], {
    firing: [],
    objects: [],
    subjects: [{ resource, isExplainedBy: ({ affected }) => affected.length > 0 }],
  });
  expect([findings.length, unrelated]).toEqual([1, []]);
});
