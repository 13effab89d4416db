import { expect, test } from 'vitest';
import { hasContributed } from '../../../../src/core/learning/shared-credit.ts';

const running = { is: 'running', waitedSeconds: 600 } as const;
const complete = { is: 'complete', waitedSeconds: 60, effectAt: 10 } as const;

test.for<[string, boolean, Omit<Parameters<typeof hasContributed>[0], 'indicators'>]>([
  ['had not taken effect', true, { verdict: 'still_failing', reason: 'rollout', rollout: running }],
  [
    'failed requests during its rollout',
    false,
    { verdict: 'still_failing', reason: 'rollout', rollout: { ...running, effectAt: 10 } },
  ],
  ['could not be measured', false, { verdict: 'unverified', reason: 'unreadable', rollout: running }],
  ['restored a state to no effect', false, { verdict: 'still_failing', rollout: complete }],
  ['was kept before any verdict', false, { verdict: 'stopped', reason: 'rollout', rollout: running }],
])('an earlier fix that %s shares the credit: %s', ([, expected, verification]) => {
  expect(hasContributed({ ...verification, indicators: [] })).toBe(expected);
});
