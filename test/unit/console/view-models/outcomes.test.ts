import { expect, test } from 'vitest';
import { describeOutcome } from '../../../../console/view-models/outcomes.ts';

test.each([
  ['waiting', 'pending', 'waiting for approval', 'The next step will appear here.'],
  ['running', 'pending', 'executing', 'The fix is running.'],
  ['ended', 'unverified', 'no probe', 'Result: applied, not verified. Details: no probe'],
] as const)('describes a decided request whose remediation is %s and %s', (status, outcome, reason, text) => {
  expect(describeOutcome({ status, outcome, reason })).toBe(text);
});
