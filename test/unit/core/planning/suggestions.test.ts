import { expect, test } from 'vitest';
import type { AnalysisResult } from '../../../../src/contracts/diagnosis/diagnosis.ts';
import type { KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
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
const cart = { kind: 'Deployment', namespace: 'shop', name: 'cart' };

const revisions = [
  replicaSet(2, podTemplate(app({ image: 'cart:2' }))),
  replicaSet(1, podTemplate(app({ image: 'cart:1' }))),
];

test.each<[string, Recommendations[number], string[]]>([
  ['a restart', { id: 'workload.restart', message: 'Restart it if it leaks' }, ['Restart cart']],
  [
    'a replica count',
    { id: 'workload.scale', message: 'Add pods', params: { replicas: 5 } },
    [expect.stringContaining('to 5 replicas')],
  ],
  ['a rollback', { id: 'workload.roll-back', message: 'Go back' }, ['Roll cart back to revision 1']],
  ['nothing if a value is missing', { id: 'workload.scale', message: 'Run fewer pods' }, []],
  ['nothing if the action does not apply', { id: 'cron.resume', message: 'Resume it' }, []],
])('keeps advice, and offers to plan %s', (_, advice, options) => {
  const analysis = { ...buildAnalysis('x', {}), recommendations: [advice] };
  const record = toRecord(deployment(podTemplate(app({ image: 'cart:2' }))), ...revisions);
  const [first, ...others] = suggestRemediations(analysis, guardrails, record);
  expect(first).toMatchObject({ message: advice.message, executable: false });
  expect(others).toMatchObject(options.map((message) => ({ message, onRequest: true, executable: false })));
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
});

test.each<[string, KubeObject[], string | undefined]>([
  ['the ConfigMap exists', [configMap('cart-1', { level: 'info' })], undefined],
  ['ConfigMaps were not collected', [], undefined],
  ['the ConfigMap was deleted', [configMap('cart-2', { level: 'info' })], 'ConfigMap cart-1'],
  ['a key was removed', [configMap('cart-1', { tone: 'low' })], 'key level of ConfigMap cart-1'],
])('a rollback is advised unless its configuration is missing: %s', (_, objects, missing) => {
  const env = [{ name: 'LEVEL', valueFrom: { configMapKeyRef: { name: 'cart-1', key: 'level' } } }];
  const record = toRecord(
    deployment(),
    replicaSet(2, podTemplate(app())),
    replicaSet(1, podTemplate(app({ env }))),
    ...objects,
  );
  const [first] = suggestRemediations(stuckRollout(), guardrails, record);
  expect(first?.id).toBe(missing === undefined ? 'workload.roll-back' : 'escalate');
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
])('gives advice with the reason if planning refuses a fix: %s', (_, object, analysis, message) => {
  const [first] = suggestRemediations(analysis, guardrails, toRecord(object));
  expect(first).toMatchObject({ executable: false, message: expect.stringMatching(message) });
});
