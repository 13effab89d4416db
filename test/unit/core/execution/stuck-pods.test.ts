import { describe, expect, test } from 'vitest';
import { Pod } from '../../../../src/contracts/kubernetes/core.ts';
import { isStuck } from '../../../../src/core/execution/executors/kubernetes/patch.ts';

describe.each([
  ['StatefulSet', 'controller-revision-hash'],
  ['DaemonSet', 'pod-template-generation'],
])('the rollback of a %s', (kind, label) => {
  const annotations = { 'deprecated.daemonset.template.generation': '3' };
  const metadata = { name: 'db', namespace: 'shop', uid: 'db', annotations };
  const workload = { apiVersion: 'apps/v1', kind, metadata, status: { updateRevision: '3' } };
  const failed = { revision: '2', ready: 'False', owner: 'db', phase: 'Running' };

  test.each([
    ['deletes an unready pod of the failed revision', failed, true],
    ['keeps a ready pod', { ...failed, ready: 'True' }, false],
    ['keeps a pod of the restored revision', { ...failed, revision: '3' }, false],
    ['keeps a pod of another workload', { ...failed, owner: 'cache' }, false],
    ['keeps a pod that has ended', { ...failed, phase: 'Succeeded' }, false],
  ])('%s', (_, { revision, ready, owner, phase }, expected) => {
    const ownerReferences = [{ apiVersion: 'apps/v1', kind, name: owner, uid: owner, controller: true }];
    const pod = Pod.parse({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'db-0', namespace: 'shop', labels: { [label]: revision }, ownerReferences },
      spec: { containers: [{ name: 'db', image: 'db:1' }] },
      status: { phase, conditions: [{ type: 'Ready', status: ready }] },
    });
    expect(isStuck(pod, workload)).toBe(expected);
  });
});
