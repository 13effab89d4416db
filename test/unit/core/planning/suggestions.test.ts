import { expect, test } from 'vitest';
import type { AnalysisResult } from '../../../../src/contracts/diagnosis/diagnosis.ts';
import type { KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import { suspectChange } from '../../../../src/core/diagnosis/causes/changes/suspect-change.ts';
import { createEmptyAnalysis } from '../../../../src/core/planning/build-plan.ts';
import { suggestRemediations } from '../../../../src/core/planning/suggestions.ts';
import {
  app,
  buildAnalysis,
  deployment,
  guardrails,
  outOfMemory,
  podTemplate,
  replicaSet,
  stuckRollout,
  toRecord,
} from '../../../support/builders/actions.ts';

const configMap = (name: string, data: Record<string, string>): KubeObject => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, namespace: 'shop' },
  data,
});
type Recommendations = NonNullable<AnalysisResult['recommendations']>;
const listManualMessages = (object: AnalysisResult['object'], ...recommendations: Recommendations) =>
  suggestRemediations(
    { ...stuckRollout(), facts: {}, cause: { id: 'x', title: 'x' }, object, recommendations },
    guardrails,
    toRecord(),
  )
    .filter(({ executable }) => !executable)
    .map(({ message }) => message);
const cart = { kind: 'Deployment', namespace: 'shop', name: 'cart' };

test.each<[string, AnalysisResult['object'], Recommendations[number], string]>([
  ['a rollout', cart, { id: 'rollout.resume', message: 'Fix it' }, 'kubectl -n shop rollout resume deployment/cart'],
  [
    'a replica count',
    cart,
    { id: 'workload.scale', message: 'Fix it', params: { replicas: 3 } },
    'kubectl -n shop scale deployment/cart --replicas=3',
  ],
  [
    'a suspended CronJob',
    { ...cart, kind: 'CronJob' },
    { id: 'cron.resume', message: 'Fix it' },
    `kubectl -n shop patch cronjob/cart -p '{"spec":{"suspend":false}}'`,
  ],
  [
    'several nodes',
    { kind: 'Node', name: 'node-1' },
    { id: 'node.uncordon', message: 'Fix it', params: { nodes: ['node-1', 'node-2'] } },
    'kubectl uncordon node-1 node-2',
  ],
  [
    'a selector',
    { ...cart, kind: 'Service' },
    { id: 'service.set-selector', message: 'Fix it', params: { selector: { app: 'cart', tier: 'web' } } },
    'kubectl -n shop set selector service/cart app=cart,tier=web',
  ],
  [
    'nodes that a workload needs',
    cart,
    { id: 'node.uncordon', message: 'Fix it', params: { nodes: ['node-1'] } },
    'kubectl uncordon node-1',
  ],
  [
    'a taint',
    { kind: 'Node', name: 'node-1' },
    { id: 'node.uncordon', message: 'Fix it', params: { nodes: ['node-1'], taint: 'works=yes:NoSchedule' } },
    'kubectl taint nodes node-1 works=yes:NoSchedule-',
  ],
])('appends a complete kubectl command for %s', (_, object, recommendation, command) => {
  expect(listManualMessages(object, recommendation)).toEqual([`Fix it: ${command}`]);
});

test('omits the command if parameters are missing', () => {
  const incomplete = [{ id: 'workload.scale', message: 'Run fewer pods' } as const];
  expect(listManualMessages(cart, ...incomplete)).toEqual(['Run fewer pods']);
});

test('strips a leading "Or" from the first suggestion', () => {
  const [first] = listManualMessages({ ...cart, kind: 'Job' }, { id: 'escalate', message: 'Or contact the owner' });
  expect(first).toBe('Contact the owner');
});

test('lists escalation last among default recommendations', () => {
  const analysis = {
    ...stuckRollout(),
    analyzer: 'pod.insufficient-resources',
    cause: { id: 'x', title: 'x' },
    object: cart,
  };
  const ids = suggestRemediations(analysis, guardrails, toRecord()).map(({ id }) => id);
  expect([ids.length > 1, ids.at(-1)]).toEqual([true, 'escalate']);
});

test('gives the command for a fix in a protected namespace', () => {
  const [first] = suggestRemediations(
    outOfMemory(),
    { ...guardrails, protectedNamespaces: ['shop'] },
    toRecord(deployment()),
  );
  expect(first?.executable).toBe(false);
  expect(first?.message).toContain(': kubectl -n shop set resources deployment/cart -c app --limits=memory=128Mi');
});

test('deleting a StatefulSet pod has medium risk', () => {
  const getRisks = (kind: string) =>
    suggestRemediations(
      {
        ...stuckRollout(),
        facts: {},
        cause: { id: 'x', title: 'x' },
        object: { ...cart, kind },
        recommendations: [{ id: 'pod.delete', message: 'Go' }],
      },
      guardrails,
      toRecord(),
    ).map(({ risk }) => risk);
  expect([getRisks('Deployment'), getRisks('StatefulSet')]).toEqual([['low'], ['medium']]);
});

const scaler: KubeObject = {
  apiVersion: 'autoscaling/v2',
  kind: 'HorizontalPodAutoscaler',
  metadata: {
    name: 'cart',
    namespace: 'shop',
    ownerReferences: [{ kind: 'ScaledObject', name: 'cart', controller: true }],
  },
};
test('refers to the source if a manager would revert the change', () => {
  const maxReplicas = { id: 'autoscaler.update', message: 'Allow 5', params: { maxReplicas: 5 } };
  const scaled = {
    ...stuckRollout(),
    facts: {},
    object: { ...cart, kind: scaler.kind },
    recommendations: [maxReplicas],
  };
  expect(suggestRemediations({ ...scaled, cause: { id: 'x', title: 'x' } }, guardrails, toRecord(scaler))).toEqual([
    expect.objectContaining({
      message: 'Allow 5; make the change at the source, because ScaledObject cart reverts changes made in the cluster',
    }),
  ]);
  const argo = deployment(undefined, { annotations: { 'argocd.argoproj.io/tracking-id': 'shop:apps/Deployment' } });
  expect(suggestRemediations(outOfMemory(), guardrails, toRecord(argo))[0]).toMatchObject({
    executable: true,
  });
  const helm = deployment(undefined, { annotations: { 'meta.helm.sh/release-name': 'shop' } });
  const scale = { id: 'workload.scale', message: 'Scale it to 3', params: { replicas: 3 } };
  expect(
    suggestRemediations({ ...buildAnalysis('x', {}), recommendations: [scale] }, guardrails, toRecord(helm))[0]
      ?.message,
  ).toBe(
    'Scale it to 3; also update Helm (release shop), or the next release will revert it: kubectl -n shop scale deployment/cart --replicas=3',
  );
  const resume = { ...buildAnalysis('x', {}), recommendations: [{ id: 'rollout.resume', message: 'Resume it' }] };
  expect(suggestRemediations(resume, guardrails, toRecord(argo))[0]?.message).toBe(
    'Resume it: kubectl -n shop rollout resume deployment/cart',
  );
  const restart = { ...buildAnalysis('x', {}), recommendations: [{ id: 'workload.restart', message: 'Restart it' }] };
  expect(suggestRemediations(restart, guardrails, toRecord(argo))[0]?.message).toContain(
    'kubectl -n shop rollout restart',
  );
});

test.each<[string, KubeObject[], string | undefined]>([
  ['the ConfigMap exists', [configMap('cart-1', { level: 'info' })], undefined],
  ['ConfigMaps were not collected', [], undefined],
  ['the ConfigMap was deleted', [configMap('cart-2', { level: 'info' })], 'ConfigMap cart-1'],
  ['a key was removed', [configMap('cart-1', { tone: 'low' })], 'key level of ConfigMap cart-1'],
])('a rollback is executable unless its configuration is missing: %s', (_, objects, missing) => {
  const env = [{ name: 'LEVEL', valueFrom: { configMapKeyRef: { name: 'cart-1', key: 'level' } } }];
  const record = toRecord(
    deployment(),
    replicaSet(2, podTemplate(app())),
    replicaSet(1, podTemplate(app({ env }))),
    ...objects,
  );
  const [first] = suggestRemediations(stuckRollout(), guardrails, record);
  expect(first?.executable).toBe(missing === undefined);
  if (missing !== undefined) expect(first?.message).toContain(`Do not roll back: revision 1 needs ${missing}`);
});

test.each<[string, KubeObject, AnalysisResult, RegExp]>([
  [
    'a paused rollout',
    { ...deployment(), spec: { ...(deployment().spec as object), paused: true } },
    outOfMemory(),
    /; however, the rollout of Deployment shop\/cart is paused, .*: resume it first$/,
  ],
  [
    'an injected sidecar',
    deployment(),
    {
      ...outOfMemory(),
      object: { ...outOfMemory().object, container: 'proxy' },
      facts: { container: 'proxy', memoryLimit: '64Mi' },
    },
    /; however, the pod template of cart has no container proxy: if it is injected, change the injector's configuration/,
  ],
])('marks an action as manual if planning would refuse it: %s', (_, object, analysis, message) => {
  const [first] = suggestRemediations(analysis, guardrails, toRecord(object));
  expect(first).toMatchObject({ executable: false, message: expect.stringMatching(message) });
});

test('marks the revert of a change to RBAC as one for the user', () => {
  const object = { kind: 'Role', namespace: 'shop', name: 'reader' };
  const fields = [{ path: ['rules'], before: [{ verbs: ['get', 'list'] }], after: [{ verbs: ['get'] }] }];
  const { id, title } = suspectChange;
  const analysis = { ...createEmptyAnalysis(object, { id, title }), suspects: [{ object, fields, confidence: 0.9 }] };
  expect(suggestRemediations(analysis, guardrails, toRecord())).toContainEqual(
    expect.objectContaining({ isManual: true, refusal: expect.stringContaining('kubectl -n shop patch role reader') }),
  );
});
