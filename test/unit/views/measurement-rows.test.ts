import { expect, test } from 'vitest';
import type { Indicator, Measurement } from '../../../src/contracts/remediation/verification.ts';
import { listMeasurementRows } from '../../../src/views/remediation/measurement-rows.ts';

const defaults = {
  id: 'web',
  reader: 'logs',
  name: 'the requests to web',
  kind: 'requests',
  relation: 'affected',
  evidence: 'direct',
} as const;
const listRows = (...indicators: Partial<Indicator>[]) =>
  listMeasurementRows({
    indicators: indicators.map((fields) => ({ ...defaults, measurements: [], ...fields })),
    rollout: { is: 'complete', effectAt: 10, waitedSeconds: 60 },
    elapsedSeconds: 70,
    settings: { stabilityWindowSeconds: 60, minRequests: 45, checkIntervalSeconds: 5, deadlineSeconds: 600 },
  });
const count = (from: number, to: number, total: number, value = 0): Measurement => ({
  from,
  to,
  is: value > 0 ? 'bad' : 'good',
  total,
  value,
});

test('a row compares the fault with the time since the fix took effect', () => {
  const measurements = [count(-300, -60, 500), count(-60, 0, 120, 1 / 3), count(0, 10, 20, 1), count(10, 70, 90)];
  expect(listRows({ measurements })).toMatchObject([
    {
      name: 'Requests to web',
      before: { is: 'bad', text: '33 % of 120 requests failed' },
      after: { is: 'good', text: '0 of 90 requests failed' },
    },
  ]);
});

test('a pause does not hide the failure before it', () => {
  expect(listRows({ measurements: [count(10, 60, 100, 0.7), count(60, 70, 20)] })[0]?.after).toEqual({
    is: 'pending',
    text: '0 of 20 requests failed in the last 10 s; earlier: 70 % of 100 requests failed',
  });
});

test('what cannot be read comes first with its source, and a healthy control comes last', () => {
  const message = 'cannot be read (prometheus: no answer)';
  const rows = listRows(
    { relation: 'control', measurements: [count(10, 70, 50)] },
    { kind: 'errors', measurements: [{ from: -60, to: 0, is: 'bad', value: 0.5 }, count(10, 70, 9)] },
    { measurements: [{ from: 10, to: 70, is: 'unknown', message }] },
  );
  expect(rows.map(({ mark, before, after }) => [mark, before.text, after.text])).toEqual([
    [undefined, 'not measured', 'cannot be read (prometheus: no answer)'],
    [undefined, 'logged about 30 times in 1 min', 'not logged'],
    ['control', 'not measured', '0 of 50 requests failed'],
  ]);
});

test('neither an equal row nor the error of a source is repeated', () => {
  const measurements: Measurement[] = [{ from: 10, to: 70, is: 'unknown', message: 'prometheus is down' }];
  const rows = listRows({ measurements }, { id: 'copy', measurements }, { name: 'the requests to api', measurements });
  expect(rows.map(({ after }) => after.text)).toEqual(['prometheus is down', 'unknown (same reason)']);
});

test('an indicator that never had a request, an error or another fault has no row', () => {
  const measurements = [count(-60, 0, 0), count(10, 70, 0)];
  expect(
    listRows(
      { measurements },
      { kind: 'errors', measurements },
      { kind: 'availability', relation: 'other_fault', measurements },
    ),
  ).toEqual([]);
});
