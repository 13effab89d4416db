import { describe, expect, test } from 'vitest';
import type { FieldChange, Operation, Plan } from '../../../src/contracts/remediation/plan.ts';
import { buildPlan } from '../../../src/core/planning/build-plan.ts';
import { checkGuardrails } from '../../../src/core/planning/guardrails.ts';
import { buildOperation } from '../../../src/core/planning/operation.ts';
import { proposeActions } from '../../../src/core/planning/suggestions.ts';
import { app, deployment, guardrails, outOfMemory, podTemplate } from './actions/fixtures.ts';

const analysis = outOfMemory();
const [action] = proposeActions(analysis, guardrails);
if (action === undefined) throw new Error('no action was proposed');
const result = buildPlan({ analysis, action, objects: [deployment()], guardrails, demo: false });
if ('refused' in result) throw new Error(result.refused);
const plan = result.plan;
const [operation] = plan.operations as [Operation];
const ref = operation.ref;
const container = '/spec/template/spec/containers/0';
const withOperation = (changed: Partial<Operation>): Plan => ({ ...plan, operations: [{ ...operation, ...changed }] });
const withChanges = (changes: FieldChange[], object = deployment()): Plan => ({
  ...plan,
  operations: [buildOperation(ref, object, changes, 0)],
});
const bare = deployment(podTemplate(app({ resources: {} })));

describe('checkGuardrails', () => {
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
  ])('allows %s', (_, good) => {
    expect(checkGuardrails(good, guardrails)).toEqual({ ok: true });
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
    ['too many operations', { ...plan, operations: Array(6).fill(operation) }, guardrails, 'operations', '6'],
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
    [
      'a protected namespace',
      plan,
      { ...guardrails, protectedNamespaces: ['shop'] },
      'operations.0.ref.namespace',
      'shop',
    ],
    [
      'a field outside the pod template',
      withChanges([{ path: '/spec/replicas', before: 3, after: 0 }]),
      guardrails,
      'operations.0.changes',
      '/spec/replicas',
    ],
    [
      'a memory limit above the maximum',
      withChanges([{ path: `${container}/resources/limits/memory`, before: '64Mi', after: '8193Mi' }]),
      guardrails,
      `operations.0.changes${container}/resources/limits/memory`,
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
      'operations.0.changes/spec/template/spec/containers/0/resources/limits/memory',
      '1Ti',
    ],
    [
      'an invalid memory limit',
      withChanges([{ path: `${container}/resources/limits/memory`, before: '64Mi', after: 'lots' }]),
      guardrails,
      `operations.0.changes${container}/resources/limits/memory`,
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
  ])('rejects %s', (_, bad, limits, field, found) => {
    expect(checkGuardrails(bad, limits)).toMatchObject({
      ok: false,
      field,
      found,
      message: expect.stringContaining(field),
    });
  });
});
