import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { diagnose } from '../../../../../../src/core/diagnosis/diagnose.ts';
import {
  ago,
  clusterRecord,
  container,
  crashLoopStatus,
  event,
  pod,
  running,
  terminatedState,
} from '../../../../../support/builders/objects.ts';

/** The kinds missing from the snapshot. */
const unreadable = {
  StatefulSet: 'not in the snapshot',
  Deployment: 'not in the snapshot',
  ReplicaSet: 'not in the snapshot',
};
const summarize = (objects: KubeObject[]) => {
  const result = diagnose(clusterRecord(objects, { unreadable }), { namespace: 'shop' });
  return {
    causes: result.findings.map((item) => `${item.object.kind}/${item.object.name} ${item.cause.id}`),
    gaps: result.evidenceGaps.map((item) => item.source).filter((source) => source !== 'list Deployment in shop'),
  };
};

const small = [container({ resources: { limits: { memory: '64Mi' } } })];
const ownedPod = (name: string, kind: string, ownerName: string, overrides: Parameters<typeof pod>[1] = {}) =>
  pod(name, {
    containers: small,
    ...overrides,
    metadata: { ownerReferences: [{ kind, name: ownerName, controller: true }], ...overrides.metadata },
  });
const killed = { statuses: [crashLoopStatus('app', 137, 'OOMKilled')] };
const failed = { phase: 'Failed', statuses: [running('app', { ready: false, state: terminatedState(1, 'Error') })] };
const done = {
  phase: 'Succeeded',
  statuses: [running('app', { ready: false, state: terminatedState(0, 'Completed') })],
};
const hash = { labels: { 'pod-template-hash': '5c9' } };
const statefulSet: KubeObject = {
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name: 'db', namespace: 'shop' },
};
const createFailure = event(
  statefulSet,
  'FailedCreate',
  'create Pod db-1 in StatefulSet db failed error: pods "db-1" is forbidden: exceeded quota: team, requested: pods=1, used: pods=4, limited: pods=4',
);

const rows: [string, KubeObject[], string[]][] = [
  [
    'infers a StatefulSet from its pods',
    [ownedPod('db-0', 'StatefulSet', 'db', killed)],
    ['StatefulSet/db pod.memory-limit-exceeded'],
  ],
  [
    'infers a Deployment from its ReplicaSet name',
    [ownedPod('web-5c9-x', 'ReplicaSet', 'web-5c9', { ...killed, ...hash })],
    ['Deployment/web pod.memory-limit-exceeded'],
  ],
  [
    'infers a StatefulSet that cannot create its second pod',
    [ownedPod('db-0', 'StatefulSet', 'db', { ready: true }), createFailure],
    ['StatefulSet/db workload.quota-exceeded'],
  ],
  [
    'infers a StatefulSet that cannot create its first pod',
    [createFailure],
    ['StatefulSet/db workload.quota-exceeded'],
  ],
  ['healthy: all pods are ready', [ownedPod('db-0', 'StatefulSet', 'db', { ready: true })], []],
  [
    'healthy: a Job that succeeded on retry',
    [ownedPod('load-a', 'Job', 'load', failed), ownedPod('load-b', 'Job', 'load', done)],
    [],
  ],
  [
    'healthy: a CronJob whose latest run succeeded',
    [ownedPod('load-a', 'Job', 'load-29012340', failed), ownedPod('load-b', 'Job', 'load-29012345', done)],
    [],
  ],
  [
    'healthy: a Job that failed days ago',
    [ownedPod('load-a', 'Job', 'load', { ...failed, metadata: { creationTimestamp: ago(200_000) } })],
    [],
  ],
];
test.each(rows)('%s', (_, objects, causes) => {
  expect(summarize(objects)).toEqual({ causes, gaps: [] });
});

test('reports a Job that failed recently', () => {
  const result = summarize([ownedPod('load-a', 'Job', 'load', failed)]);
  expect([...result.causes, ...result.gaps].join()).toContain('load');
});
