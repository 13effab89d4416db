import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import { planFollowUpQueries } from '../../../../../src/core/diagnosis/collect/follow-up-queries.ts';
import { createClusterState } from '../../../../../src/core/evidence/state/cluster-state.ts';
import {
  clusterRecord,
  container,
  crashLoopStatus,
  deployment,
  pod,
  replicaSetName,
  running,
  service,
  template,
} from '../../../../support/builders/objects.ts';

/** A Deployment with two ready pods that optionally uses a database. */
const healthyWorkload = (name: string, database?: string): KubeObject[] => [
  ...deployment(name, [
    {
      number: 1,
      template: template(name, [
        container({ env: database ? [{ name: 'DB', value: `postgres://${database}/x` }] : [] }),
      ]),
      available: 2,
    },
  ]),
  ...['a', 'b'].map((item) =>
    pod(`${name}-${item}`, {
      set: replicaSetName(name, 1),
      labels: { app: name },
      ready: true,
      statuses: [running('app')],
    }),
  ),
];
const crash = pod('cart-x', { set: replicaSetName('cart', 1), statuses: [crashLoopStatus('app', 1, 'Error')] });
const requestedLogs = (objects: KubeObject[], scope: Parameters<typeof planFollowUpQueries>[1], hasLocalLogs?: true) =>
  planFollowUpQueries(
    createClusterState(clusterRecord(objects, { allNamespaces: scope.namespace === undefined })),
    scope,
    { hasLocalLogs },
  ).flatMap((query) => (query.verb === 'logs' ? [`${query.pod}${query.previous ? ' previous' : ''}`] : []));

const all = [...healthyWorkload('cart'), crash, ...healthyWorkload('mail')];

test('requests logs of unhealthy pods, then a healthy replica, then other workloads and replicas', () => {
  const expected = ['cart-x previous', 'cart-x', 'cart-a', 'mail-a', 'cart-b', 'mail-b'];
  expect(requestedLogs(all, { namespace: 'shop' })).toEqual(expected);
  expect(requestedLogs(all, { namespace: 'shop' }, true)).toEqual(expected);
});

test('samples healthy workloads in a large cluster, starting with three clients per database', () => {
  const clients = (database: string, count: number) =>
    Array.from({ length: count }, (_, index) => healthyWorkload(`${database}${index + 10}`, `${database}-db`)).flat();
  const databases = ['bills', 'books', 'cards', 'deeds'];
  const many = databases.flatMap((database, index) => [
    ...clients(database, 42 + index),
    ...healthyWorkload(`${database}-db`),
    service(`${database}-db`, `${database}-db`, { ports: [{ port: 5432 }] }),
  ]);
  const requested = requestedLogs(many, {});
  expect(requested).toHaveLength(40);
  expect(requested.slice(0, 8)).toEqual(
    ['deeds10', 'deeds11', 'deeds12', 'cards10', 'cards11', 'cards12', 'books10', 'books11'].map((item) => `${item}-a`),
  );
  expect(requestedLogs(many, { namespace: 'shop', object: { kind: 'Deployment', name: 'bills11' } })).toEqual([]);
});
