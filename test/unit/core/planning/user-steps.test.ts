import { describe, expect, test } from 'vitest';
import type { Suspect } from '../../../../src/contracts/changes/suspect.ts';
import type { AnalysisResult } from '../../../../src/contracts/diagnosis/diagnosis.ts';
import type { KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import type { Plan } from '../../../../src/contracts/remediation/plan.ts';
import { suspectChange } from '../../../../src/core/diagnosis/causes/changes/suspect-change.ts';
import { diffObjects } from '../../../../src/core/evidence/changes/diff.ts';
import { createClusterState } from '../../../../src/core/evidence/state/cluster-state.ts';
import { buildPlan, createEmptyAnalysis } from '../../../../src/core/planning/build-plan.ts';
import { checkGuardrails } from '../../../../src/core/planning/guardrails.ts';
import { filterPlannable, suggestRemediations } from '../../../../src/core/planning/suggestions.ts';
import { summarizeSafety } from '../../../../src/views/remediation/safety.ts';
import { deployment, guardrails, outOfMemory, toRecord } from '../../../support/builders/actions.ts';
import { object, toTarget } from '../actions/safety/world.ts';

/** Plans the first fix that the rules recommend. */
function planFix(analysis: AnalysisResult, objects: KubeObject[], limits = guardrails, ownNamespace?: string): Plan {
  const record = toRecord(...objects);
  const suggestions = suggestRemediations(analysis, limits, record);
  const [action] = filterPlannable(suggestions);
  if (action === undefined) throw new Error(suggestions[0]?.message);
  const cluster = { ...createClusterState(record), ownNamespace };
  const result = buildPlan({ analysis, action, cluster, guardrails: limits });
  if ('refused' in result) throw new Error(result.refused);
  return result.plan;
}

function planUndo(suspect: Omit<Suspect, 'confidence'>, objects: KubeObject[]): Plan {
  const { id, title } = suspectChange;
  const analysis = createEmptyAnalysis(suspect.object, { id, title });
  return planFix({ ...analysis, suspects: [{ ...suspect, confidence: 0.9, reason: 'named' }] }, objects);
}

const planRevert = (before: KubeObject, after: KubeObject): Plan =>
  planUndo({ object: toTarget(after), fields: diffObjects(before, after) }, [after]);

const asMendgates = (plan: Plan): Plan => ({ ...plan, steps: plan.steps.map(({ byUser: _, ...step }) => step) });

describe('a change to a kind that is never granted', () => {
  const role = (verbs: string[]) => object('Role', 'reader', { rules: [{ resources: ['pods'], verbs }] });
  const binding = (name: string) => object('RoleBinding', name, { roleRef: { name: 'view' } });
  const webhooks = (failurePolicy: string) =>
    object(
      'ValidatingWebhookConfiguration',
      'policy',
      { webhooks: [{ name: 'a' }, { name: 'b', failurePolicy }] },
      { namespace: undefined },
    );

  test.each<[string, () => Plan, string, RegExp]>([
    ['a Role', () => planRevert(role(['get', 'list']), role(['get'])), 'it never changes RBAC', /^\+ +- list$/m],
    [
      'a webhook',
      () => planRevert(webhooks('Ignore'), webhooks('Fail')),
      'it never changes admission webhooks and policies',
      /^\+ +failurePolicy: Ignore$/m,
    ],
    [
      'a deleted RoleBinding',
      () => planUndo({ object: toTarget(binding('reader')), manifest: binding('reader') }, [binding('other')]),
      'it never changes RBAC',
      /^\+ +name: view$/m,
    ],
  ])('is a dangerous step that only a user may run: %s', (_, build, reason, line) => {
    const plan = build();
    expect(plan.steps).toMatchObject([{ byUser: { reason } }]);
    expect(plan.diff).toMatch(line);
    expect(summarizeSafety(plan).level).toBe('danger');
    expect(checkGuardrails(asMendgates(plan), guardrails)).toMatchObject({ ok: false, field: 'ref' });
  });
});

test("only a user changes Mendgate's own namespace, whatever exception the guardrails have", () => {
  const protectedNamespaceExceptions = [{ namespace: 'shop', actions: ['workload.set-resources'] }];
  const limits = { ...guardrails, protectedNamespaceExceptions };
  const plan = planFix(outOfMemory(), [deployment()], limits, 'shop');
  expect(plan.steps).toMatchObject([{ byUser: { reason: 'it never changes its own namespace' } }]);
  expect(summarizeSafety(plan).level).toBe('danger');
  expect(checkGuardrails(asMendgates(plan), limits, 'shop')).toMatchObject({ ok: false, field: 'ref' });
});

describe('a fix in a protected namespace', () => {
  const limits = { ...guardrails, protectedNamespaces: ['shop'] };

  test('is a step that only a user may run, and is not routine', () => {
    const plan = planFix(outOfMemory(), [deployment()], limits);
    expect(plan.steps).toMatchObject([{ byUser: { reason: 'namespace shop is protected' } }]);
    expect(summarizeSafety(plan).level).toBe('review');
    expect(checkGuardrails(asMendgates(plan), limits)).toMatchObject({ ok: false, field: 'namespace' });
  });

  test('is still subject to the limits on values', () => {
    const plan = planFix(outOfMemory(), [deployment()], limits);
    expect(checkGuardrails(plan, { ...limits, maxMemoryLimit: '100Mi' }).ok).toBe(false);
  });
});
