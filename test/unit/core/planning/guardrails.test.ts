import { describe, expect, test } from 'vitest';
import type { Plan } from '../../../../src/contracts/remediation/plan.ts';
import type { FieldChange, PatchStep } from '../../../../src/contracts/remediation/step.ts';
import { buildPatchStep } from '../../../../src/core/actions/kubernetes-steps.ts';
import { deriveActionCalls } from '../../../../src/core/diagnosis/causes/derive.ts';
import { createClusterState } from '../../../../src/core/evidence/state/cluster-state.ts';
import { buildPlan } from '../../../../src/core/planning/build-plan.ts';
import { checkDraftedSteps, checkGuardrails } from '../../../../src/core/planning/guardrails.ts';
import { app, deployment, guardrails, outOfMemory, podTemplate } from '../../../support/builders/actions.ts';

const analysis = outOfMemory();
const reads = (['Deployment', 'ReplicaSet', 'Pod'] as const).map((kind) => ({
  query: { verb: 'list' as const, kind },
  result: { is: 'objects' as const, objects: kind === 'Deployment' ? [deployment()] : [] },
}));
const cluster = createClusterState({
  schema: 'mendgate.cluster-state/1',
  source: 'test',
  at: '2026-01-01T00:00:00.000Z',
  reads,
});
const [action] = deriveActionCalls({ analysis, cluster, guardrails });
if (action === undefined) throw new Error('no action was proposed');
const result = buildPlan({ analysis, action: { ...action, risk: 'medium' }, cluster, guardrails });
if ('refused' in result) throw new Error(result.refused);
const plan = result.plan;
const [operation] = plan.steps as [PatchStep];
const ref = operation.ref;
const container = '/spec/template/spec/containers/0';
const withOperation = (changed: Partial<PatchStep>): Plan => ({ ...plan, steps: [{ ...operation, ...changed }] });
const withChanges = (changes: FieldChange[], object = deployment()): Plan => ({
  ...plan,
  steps: [buildPatchStep(object, changes, { source: 'state' })],
});
const bare = deployment(podTemplate(app({ resources: {} })));

const check = (...args: Parameters<typeof checkDraftedSteps>) =>
  [checkGuardrails(...args), checkDraftedSteps(...args)].find(({ ok }) => !ok) ?? { ok: true };
const memoryLimit = 'spec.template.spec.containers.app.resources.limits.memory';

describe('the guardrails', () => {
  test.each<[string, Plan]>([
    ['a generated plan', plan],
    [
      'a limit equal to the maximum',
      withChanges([{ path: `${container}/resources/limits/memory`, before: '64Mi', after: '8Gi' }]),
    ],
    [
      'an unchanged limit above the maximum',
      withChanges(
        [
          {
            path: `${container}/resources`,
            before: { limits: { memory: '16Gi' } },
            after: { limits: { memory: '16384Mi', cpu: '1' } },
          },
        ],
        deployment(podTemplate(app({ resources: { limits: { memory: '16Gi' } } }))),
      ),
    ],
    [
      'a patch that creates a parent',
      withChanges([{ path: `${container}/resources/limits/memory`, after: '1Gi' }], bare),
    ],
  ])('allow %s', (_, good) => {
    expect(check(good, guardrails)).toEqual({ ok: true });
  });

  const add = { op: 'add', path: `${container}/image`, value: 'evil:1' } as const;
  test.each<[string, Plan, typeof guardrails, string, string]>([
    [
      'an unknown action',
      { ...plan, action: { ...plan.action, id: 'shell.run' } },
      guardrails,
      'action.id',
      'shell.run',
    ],
    ['an understated risk', { ...plan, action: { ...plan.action, risk: 'low' } }, guardrails, 'action.risk', 'low'],
    ['too many operations', { ...plan, steps: Array(6).fill(operation) }, guardrails, 'operations', '6'],
    [
      'an unsupported kind',
      withOperation({ ref: { ...ref, kind: 'Service' } }),
      guardrails,
      'operations.0.ref.kind',
      'Service',
    ],
    [
      'an object other than the target',
      withOperation({ ref: { ...ref, name: 'web' } }),
      guardrails,
      'operations.0.ref',
      'Deployment shop/web',
    ],
    ['a protected namespace', plan, { ...guardrails, protectedNamespaces: ['shop'] }, 'namespace', 'shop'],
    [
      'a finalizer',
      withChanges([{ path: '/metadata/finalizers', after: ['keep'] }]),
      guardrails,
      'operations.0.changes',
      '/metadata/finalizers',
    ],
    [
      'too many replicas',
      withChanges([{ path: '/spec/replicas', before: 3, after: 101 }]),
      guardrails,
      'spec.replicas',
      '101',
    ],
    [
      'a memory limit above the maximum',
      withChanges([{ path: `${container}/resources/limits/memory`, before: '64Mi', after: '8193Mi' }]),
      guardrails,
      memoryLimit,
      '8193Mi',
    ],
    [
      'an excessive limit inside a replaced container',
      withChanges([
        {
          path: '/spec/template/spec/containers',
          before: [app()],
          after: [app({ resources: { limits: { memory: '1Ti' } } })],
        },
      ]),
      guardrails,
      memoryLimit,
      '1Ti',
    ],
    [
      'an invalid memory limit',
      withChanges([{ path: `${container}/resources/limits/memory`, before: '64Mi', after: 'lots' }]),
      guardrails,
      memoryLimit,
      'lots',
    ],
    [
      'a patch that writes more than its changes',
      withOperation({ patch: [...operation.patch, add] }),
      guardrails,
      'operations.0.patch',
      add.path,
    ],
    [
      'a patch that writes another value',
      withOperation({ patch: operation.patch.map((op) => (op.op === 'replace' ? { ...op, value: '7Gi' } : op)) }),
      guardrails,
      'operations.0.patch',
      `${container}/resources/limits/memory`,
    ],
    [
      'a patch that does not test the uid',
      withOperation({ patch: operation.patch.slice(1) }),
      guardrails,
      'operations.0.patch',
      'missing the uid test',
    ],
    [
      'a patch that tests the uid of another object',
      withOperation({ patch: [{ op: 'test', path: '/metadata/uid', value: 'u-2' }, ...operation.patch.slice(1)] }),
      guardrails,
      'operations.0.patch',
      'missing the uid test',
    ],
    [
      'a patch that does nothing',
      withOperation({ patch: operation.patch.filter((op) => op.op === 'test') }),
      guardrails,
      'operations.0.patch',
      `missing ${container}/resources/limits/memory`,
    ],
    [
      'an inverse that removes the container',
      withOperation({ inverse: [...operation.inverse, { op: 'remove', path: container }] }),
      guardrails,
      'operations.0.inverse',
      container,
    ],
  ])('reject %s', (_, bad, limits, field, found) => {
    expect(check(bad, limits)).toMatchObject({
      ok: false,
      field,
      found,
      message: expect.stringContaining(` is ${found};`),
    });
  });
});
