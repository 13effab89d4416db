import { expect, test } from 'vitest';
import { recordEdit, redo, startHistory, undo } from '../../../../console/view-models/edit-history.ts';
import { findPlanBlocker, parseParamEdit } from '../../../../console/view-models/review.ts';

test('undo goes back 50 states, redo returns to the latest, and a new edit discards what was undone', () => {
  const numbers = Array.from({ length: 60 }, (_, index) => index + 1);
  const edited = numbers.reduce((history, value) => recordEdit(history, value), startHistory(0));
  const undone = numbers.reduce((history) => undo(history), edited);
  expect(undone.present).toBe(10);
  expect(numbers.reduce((history) => redo(history), undone)).toEqual(edited);
  expect(redo(recordEdit(undone, -1)).present).toBe(-1);
});

test('edited parameters keep their types', () => {
  const params = { cpu: '1', replicas: 2, port: 80, note: 'a', same: true };
  expect(parseParamEdit(params, { cpu: '2', replicas: '3', port: 'x', note: '', same: 'true' })).toEqual({
    changes: { cpu: '2', replicas: 3, note: null },
    issues: [{ field: 'port', message: 'Enter a number.' }],
  });
});

test.for([
  [{ status: 'escalated', alerts: 1 }, true],
  [{ status: 'closed', alerts: 1 }, true],
  [{ status: 'escalated', alerts: 0 }, false],
  [{ status: 'escalated', alerts: 1, review: {} }, false],
  [{ status: 'waiting', alerts: 1 }, false],
  [{ status: 'running', alerts: 1 }, false],
] as const)('a plan can be requested for %j: %s', ([incident, isAllowed]) => {
  expect(findPlanBlocker(incident) === undefined).toBe(isAllowed);
});
