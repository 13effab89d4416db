import { expect, test } from 'vitest';
import { formatPlan } from '../../../../src/cli/output/plan.ts';
import type { Plan } from '../../../../src/contracts/remediation/plan.ts';

const plan: Plan = {
  title: 'Restart cache',
  rootCause: 'It hangs',
  evidence: [],
  solution: 'Replace its pods.',
  basis: 'A rule',
  confidence: 0.8,
  pattern: 'test',
  action: { id: 'workload.restart', params: {}, risk: 'low' },
  sources: {},
  target: { kind: 'Deployment', namespace: 'shop', name: 'cache' },
  preconditions: [],
  steps: [],
  verification: { type: 'kubernetes' },
  diff: '',
  preview: '',
  blastRadius: { workloads: 1, replicas: 1, services: [] },
};

test('a plan with an effect to confirm is not shown as low risk', () => {
  const toConfirm = ['The data in an emptyDir volume is lost.'];
  expect(formatPlan({ plan })).toContain('low risk');
  expect(formatPlan({ plan: { ...plan, toConfirm } })).toContain('elevated risk');
  expect(formatPlan({ plan: { ...plan, toConfirm, action: { ...plan.action, risk: 'high' } } })).toContain('high risk');
});
