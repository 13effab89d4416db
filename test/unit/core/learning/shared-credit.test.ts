import { expect, test } from 'vitest';
import {
  type Indicator,
  mayHaveHelped,
  type Verification,
} from '../../../../src/contracts/remediation/verification.ts';

const running = { is: 'running', waitedSeconds: 600 } as const;
const complete = { is: 'complete', waitedSeconds: 60, effectAt: 10 } as const;
const otherFault = (is: string) =>
  [{ relation: 'other_fault', measurements: [{ from: 0, to: 60, is }] }] as Indicator[];

test.for<[string, boolean, Pick<Verification, 'verdict' | 'rollout'> & Partial<Verification>]>([
  ['had not taken effect', true, { verdict: 'still_failing', reason: 'rollout', rollout: running }],
  [
    'failed requests during its rollout',
    false,
    { verdict: 'still_failing', reason: 'rollout', rollout: { ...running, effectAt: 10 } },
  ],
  ['could not be measured', false, { verdict: 'unverified', reason: 'unreadable', rollout: running }],
  ['restored a state to no effect', false, { verdict: 'still_failing', rollout: complete }],
  ['ran beside another fix', true, { verdict: 'still_failing', rollout: complete, otherFix: 'pending' }],
  ['ran beside another fault', true, { verdict: 'still_failing', rollout: complete, indicators: otherFault('bad') }],
  ['outlasted another fault', false, { verdict: 'still_failing', rollout: complete, indicators: otherFault('good') }],
  ['did harm beside another fix', false, { verdict: 'worse', rollout: complete, otherFix: 'pending' }],
  ['was kept before any verdict', false, { verdict: 'stopped', reason: 'rollout', rollout: running }],
])('an earlier fix that %s shares the credit: %s', ([, expected, verification]) => {
  expect(mayHaveHelped({ indicators: [], ...verification })).toBe(expected);
});
