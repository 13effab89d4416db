import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { diagnose } from '../../../../../../src/core/diagnosis/diagnose.ts';
import { clusterRecord, container, crashLoopStatus, pod, template } from '../../../../../support/builders/objects.ts';

const small = [container({ resources: { limits: { memory: '64Mi' } } })];
const ownedPod = (name: string, kind: string, ownerName: string, unhealthy: boolean) =>
  pod(name, {
    containers: small,
    ready: !unhealthy,
    ...(unhealthy ? { statuses: [crashLoopStatus('app', 137, 'OOMKilled')] } : {}),
    metadata: { ownerReferences: [{ kind, name: ownerName, controller: true }] },
  });
const replicaSet = (name: string): KubeObject => ({
  apiVersion: 'apps/v1',
  kind: 'ReplicaSet',
  metadata: { name, namespace: 'shop', ownerReferences: [{ kind: 'Rollout', name: 'web', controller: true }] },
  spec: { replicas: 1, selector: {}, template: template('web') },
});

const rows: [string, KubeObject[], string[]][] = [
  [
    'an operator-managed database',
    [ownedPod('db-1', 'Cluster', 'db', true), ownedPod('db-2', 'Cluster', 'db', true)],
    ['Cluster/db'],
  ],
  ['a ReplicationController', [ownedPod('old-x', 'ReplicationController', 'old', true)], ['ReplicationController/old']],
  [
    'a custom owner of ReplicaSets',
    [replicaSet('web-1'), replicaSet('web-2'), ownedPod('web-1-x', 'ReplicaSet', 'web-1', true)],
    ['Rollout/web'],
  ],
  ['healthy: all pods are ready', [ownedPod('db-1', 'Cluster', 'db', false)], []],
];
test.each(rows)('%s', (_, objects, expected) => {
  const { findings, evidenceGaps } = diagnose(clusterRecord(objects), { namespace: 'shop' });
  expect(findings.map(({ object, cause }) => `${object.kind}/${object.name} ${cause.id}`)).toEqual(
    expected.map((item) => `${item} pod.memory-limit-exceeded`),
  );
  expect(evidenceGaps).toEqual([]);
});

test('analyzes an operator-owned Job as a Job', () => {
  const job: KubeObject = {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: {
      name: 'backup-1',
      namespace: 'shop',
      ownerReferences: [{ kind: 'Backup', name: 'backup', controller: true }],
    },
    spec: { template: template('backup', small) },
  };
  const { findings } = diagnose(clusterRecord([job, ownedPod('backup-1-x', 'Job', 'backup-1', true)]), {
    namespace: 'shop',
  });
  expect(findings.map(({ object }) => `${object.kind}/${object.name}`)).toEqual(['Job/backup-1']);
});
