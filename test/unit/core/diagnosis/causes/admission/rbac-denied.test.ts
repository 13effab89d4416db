import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { rbacDenied } from '../../../../../../src/core/diagnosis/causes/admission/rbac-denied.ts';
import {
  clusterRecord,
  crashLoopStatus,
  deployment,
  log,
  neverAvailable,
  pod,
  replicaSetName,
  running,
  template,
} from '../../../../../support/builders/objects.ts';
import { analyzeFixture, verdictFacts } from '../../../../../support/builders/verdicts.ts';

const cart = deployment('cart', [{ number: 1, template: template('cart') }], neverAvailable);
const crash = pod('cart-a', { set: replicaSetName('cart', 1), statuses: [crashLoopStatus('app', 1, 'Error')] });
const healthyPod = pod('cart-a', {
  set: replicaSetName('cart', 1),
  ready: true,
  statuses: [running('app', { restartCount: 1 })],
});
const rbacError = (action: string) => `User "system:serviceaccount:shop:cart" cannot ${action}`;

const cases: [string, KubeObject, string, unknown][] = [
  [
    'detects: Go',
    crash,
    `E0303 09:59:00.1 1 reflector.go:147] failed to list *v1.ConfigMap: configmaps is forbidden: ${rbacError('list resource "configmaps" in API group "" in the namespace "shop"')}`,
    { account: 'cart', verb: 'list', resource: 'configmaps' },
  ],
  [
    'detects: Java',
    crash,
    `io.fabric8.kubernetes.client.KubernetesClientException: Failure executing: GET. Message: leases.coordination.k8s.io "cart" is forbidden: ${rbacError('get resource "leases" in API group "coordination.k8s.io" in the namespace "shop"')}.`,
    { account: 'cart', verb: 'get', resource: 'leases.coordination.k8s.io' },
  ],
  [
    'detects: Python, as JSON',
    crash,
    String.raw`HTTP response body: {"message":"jobs.batch is forbidden: User \"system:serviceaccount:shop:cart\" cannot list resource \"jobs\" in API group \"batch\" in the namespace \"shop\"","code":403}`,
    { account: 'cart', verb: 'list', resource: 'jobs.batch' },
  ],
  ['ignores: a 403 from another server', crash, 'GET http://stock/items: 403 Forbidden', 'healthy'],
  [
    'ignores: one occurrence on a healthy pod',
    healthyPod,
    rbacError('list resource "pods" in API group "" at the cluster scope'),
    'healthy',
  ],
];
test.each(cases)('%s', (_, subject, line, expected) => {
  expect(
    verdictFacts(
      analyzeFixture(rbacDenied, clusterRecord([...cart, subject], { reads: [log(subject, `starting\n${line}\n`)] })),
    ),
  ).toEqual(expected);
});

test('returns unknown if pods cannot be listed', () => {
  expect(analyzeFixture(rbacDenied, clusterRecord(cart, { unreadable: { Pod: 'forbidden' } }))).toMatchObject({
    is: 'unknown',
  });
});
