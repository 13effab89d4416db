import { expect, test } from 'vitest';
import { summarizeDecisions } from '../../../../console/view-models/approvals.ts';

test('reports success when all decisions are recorded', () => {
  expect(summarizeDecisions([{ title: 'a', status: 'approved' }], 'approved')).toEqual({
    type: 'success',
    header: 'Approved: 1 of 1',
    lines: [],
  });
});

test('lists pending and skipped plans', () => {
  const results = [
    { title: 'a', status: 'approved' },
    { title: 'b', status: 'pending' },
    { title: 'c', error: 'the plan has changed' },
  ];
  expect(summarizeDecisions(results, 'approved')).toEqual({
    type: 'warning',
    header: 'Approved: 2 of 3',
    lines: ['Needs another approval: b', 'Skipped: c (the plan has changed)'],
  });
});
