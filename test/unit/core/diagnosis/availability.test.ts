import { expect, test } from 'vitest';
import type { AlertQuery } from '../../../../src/contracts/alerts/query.ts';
import type { KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import { diagnose } from '../../../../src/core/diagnosis/diagnose.ts';
import { app, cluster } from '../../../support/builders/network.ts';
import { ago, container, deployment, pod, replicaSetName, template } from '../../../support/builders/objects.ts';

const spec = { replicas: 1 };

function summarize(objects: KubeObject[], query?: AlertQuery) {
  const resource = { kind: 'Deployment', namespace: 'shop', name: 'cart' };
  return diagnose(cluster(objects), { alerts: [{ resource, severity: 'critical', query }] }).availability;
}

test('says nothing about ready pods, which do not show that requests succeed', () => {
  expect(summarize(app('cart', { spec }))).toBeUndefined();
});

test('says that a workload without a ready pod is down', () => {
  expect(summarize(app('cart', { spec, pod: 'unhealthy' }))).toContain('cart was down (0 of 1 pods ready)');
});

test.for([
  [[true], 'cart had not finished its rollout (ready pods: 1 new, 1 old)'],
  [[false, false], 'cart was degraded (1 of 3 pods ready)'],
] as const)('counts the old pod of a rollout, and new ones that are ready: %j', ([states, expected]) => {
  const revisions = [1, 2].map((number) => ({ number, template: template('cart', [container()]), available: 1 }));
  const pods = [true, ...states].map((ready, index) =>
    pod(`cart-${index}`, { set: replicaSetName('cart', index === 0 ? 1 : 2), ready }),
  );
  expect(summarize([...deployment('cart', revisions), ...pods])).toContain(expected);
});

test.for([
  ['>', expect.stringContaining('of Errors had crossed its threshold (> 1), with a median of 4 since then')],
  ['==', undefined],
] as const)("gives the value of the alert's metric unless it restates the threshold: %s", ([operator, expected]) => {
  const measures = [{ query: 'errors', threshold: { operator, value: 1 } }];
  const rule = { origin: 'source' as const, measures, labels: {}, windowSeconds: 60 };
  const result = { source: 'metrics', rule, series: [], violation: { from: ago(300), to: ago(0), value: 4 } };
  expect(summarize(app('cart', { spec }), { alert: 'a', title: 'Errors', result })).toEqual(expected);
});
