import { expect, test } from 'vitest';
import type { Plan } from '../../../../src/contracts/remediation/plan.ts';
import type { SafetyWarning } from '../../../../src/contracts/remediation/safety.ts';
import { findNewObjection } from '../../../../src/core/planning/check-plan.ts';

const downtime = (pods: number): SafetyWarning => ({ rule: 'downtime', message: `All ${pods} ready pods terminate.` });
const compare = (now: SafetyWarning, ...seen: SafetyWarning[]) =>
  findNewObjection({ plan: { warnings: [now] } as Plan }, { warnings: seen });

test('an approved plan is stopped by a refusal, a new kind of warning or a new confirmation', () => {
  expect(findNewObjection({ refused: 'no quota', is: 'unsafe' }, {})).toContain('no quota');
  expect(compare(downtime(2))).toContain('needs a new approval: All 2');
  expect(compare({ ...downtime(2), needsConfirmation: true }, downtime(2))).toContain('needs a new approval');
});

test('an approved plan is not stopped by a warning that its approver has seen with other numbers', () => {
  expect(compare(downtime(2), downtime(3))).toBeUndefined();
});
