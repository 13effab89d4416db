// @module-tag slow
import { expect, test } from 'vitest';
import { listRecordedIncidents } from '../../../tools/score/diagnosis/dataset.ts';
import { planReviews, scorePlans } from '../../../tools/score/plans/score.ts';

const names = listRecordedIncidents();

test.each(names)('%s keeps its accepted plan and gets no unreviewed one', async (name) => {
  const { isRegression, outcome, summary } = await scorePlans(name, { history: true });
  const advice = 'If the change is intended, review it in test/fixtures/incidents/plan-reviews.json';
  expect(isRegression, `${outcome}: "${summary}". ${advice}`).toBe(false);
});

test('every review is for a recorded incident', () => {
  expect(Object.keys(planReviews).filter((name) => !names.includes(name))).toEqual([]);
});
