import { expect, test } from 'vitest';
import type { StatusReason } from '../../../src/contracts/incidents/status-reason.ts';
import { describeReasons } from '../../../src/views/incidents/status-reason.ts';

test.for<[StatusReason[], string, string]>([
  [[{ type: 'no_cause' }], 'the alert is still firing, but no cause was found', 'no cause was found'],
  [
    [
      { type: 'alert_firing', alert: 'Slow' },
      { type: 'plan_ended', remediation: 'r', result: 'the plan was rejected' },
    ],
    'the alert "Slow" is firing; the plan was rejected',
    'the plan was rejected',
  ],
])('a reason says that an alert fires only for as long as one does: %j', ([reasons, whileFiring, afterwards]) => {
  const incident = { source: 'alertmanager', alerts: 1, reasons } as const;
  expect(describeReasons(incident)).toBe(whileFiring);
  expect(describeReasons({ ...incident, resolvedAlerts: 1 })).toBe(afterwards);
});
