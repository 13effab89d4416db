import { expect, test } from 'vitest';
import { findDueStep } from '../../../../src/core/incidents/final-steps.ts';

test.each([
  ['shares the credit for a later recovery', { outcome: 'recovered', completedBy: 'later' }, true],
  ['has ended its symptoms beside another fault', { outcome: 'kept', recovery: 'fixed' }, true],
  ['has not helped', { outcome: 'kept' }, false],
])('only a fix that has helped gets its pull request after a later investigation: it %s', (_, ending, isDue) => {
  const records = {
    incident: { status: 'recovered', remediations: ['later'] },
    remediations: [{ id: 'earlier', proposal: 'fix', ...ending }],
    proposals: [{ id: 'fix', plan: { steps: [], finalSteps: [{ type: 'git.keep', after: 'recovered' }] } }],
    operations: [],
  } as unknown as Parameters<typeof findDueStep>[0];
  expect(findDueStep(records)?.proposal.id).toBe(isDue ? 'fix' : undefined);
});
