import { expect, test } from 'vitest';
import type { Suspect } from '../../../../src/contracts/changes/suspect.ts';
import type { SourcedCall } from '../../../../src/contracts/remediation/plan.ts';
import type { PlanStep } from '../../../../src/contracts/remediation/step.ts';
import { buildPlan, createEmptyAnalysis } from '../../../../src/core/planning/build-plan.ts';
import { describeDecision } from '../../../../src/views/decision/view.ts';
import { describeDryRun } from '../../../../src/views/remediation/dry-run.ts';
import { app, deployment, guardrails, podTemplate, target, toState } from '../../../support/builders/actions.ts';
import { listNotices } from '../../../support/notices.ts';

function raiseMemory(source: SourcedCall['source'], suspects: Suspect[] = []) {
  const result = buildPlan({
    analysis: { ...createEmptyAnalysis(target, { id: 'pod.memory-limit-exceeded', title: 'OOMKilled' }), suspects },
    action: { id: 'workload.set-resources', params: { container: 'app', memoryLimit: '128Mi' }, source, risk: 'low' },
    cluster: toState(deployment(podTemplate(app({ resources: { limits: { memory: '64Mi' } } })))),
    guardrails,
  });
  if ('refused' in result) throw new Error(result.refused);
  // The state has no nodes.
  return { ...result.plan, notes: undefined };
}

test.each(['estimate', 'calculation', 'llm', 'submitter'] as const)(
  'a memory limit from the source %s is a mitigation only if a blamed change stays',
  (source) => {
    const blamed = { object: { ...target, kind: 'ConfigMap', name: 'settings' }, confidence: 0.9 } as Suspect;
    const listFor = (suspects: Suspect[]) => listNotices({ plan: raiseMemory(source, suspects) });
    expect(listFor([])).toEqual([]);
    expect(listFor([blamed])).toMatchObject([{ level: 'info', title: 'Only a mitigation' }]);
  },
);

test.each([
  ['32Mi', false],
  ['128Mi', true],
])('whether raising a limit reverses an unblamed change from %s is %s', (before, isReversal) => {
  const path = [
    'spec',
    'template',
    'spec',
    'containers',
    { key: 'name', value: 'app' },
    'resources',
    'limits',
    'memory',
  ];
  const suspect: Suspect = { object: target, fields: [{ path, before, after: '64Mi' }], confidence: 0.3 };
  expect(raiseMemory('estimate', [suspect]).reverses !== undefined).toBe(isReversal);
});

test('single-approver mode is a fact and not a notice', () => {
  const context = { plan: raiseMemory('estimate'), singleApprover: 'ada' };
  expect(listNotices(context)).toEqual([]);
  expect(describeDecision(context).notices).toEqual([
    { label: 'Approval', lines: ['Single-approver mode: ada approves alone'] },
  ]);
});

test.each([
  [['kubernetes.delete Pod', 'kubernetes.evict Deployment'], 'info'],
  [['kubernetes.evict Node'], 'warning'],
  [['kubernetes.delete Pod', 'kubernetes.delete Job'], 'warning'],
])('that %j cannot be rolled back has the level %s', (names, level) => {
  const steps = names.map((title) => {
    const [type, kind] = title.split(' ');
    return { type, title, ref: { ...target, kind }, effect: 'irreversible', pods: [] } as unknown as PlanStep;
  });
  const notices = listNotices({ plan: { ...raiseMemory('estimate'), steps } });
  expect(notices).toMatchObject([{ level, title: 'Cannot be rolled back' }]);
});

test('a dry run is server-side only if it is known to have been so for every step', () => {
  expect(describeDryRun({ ok: true, methods: ['server'] }).isServerSide).toBe(true);
  expect(describeDryRun({ ok: true, methods: ['server', 'runbook'] }).isServerSide).toBe(false);
  expect(describeDryRun({ ok: true, methods: [] })).toEqual({ summary: 'The checks passed.', isServerSide: false });
});
