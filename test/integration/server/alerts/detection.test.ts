// @module-tag slow
import { expect, test } from 'vitest';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import type { Kind, KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import { detectProblems } from '../../../../src/core/diagnosis/detection/detect.ts';
import { getHealth, kindsWithHealth } from '../../../../src/core/evidence/history/health.ts';
import type { Cluster } from '../../../../src/core/platform/ports/cluster.ts';
import { startLifecycleServer, unexplained } from '../../../support/server/lifecycle.ts';
import { tenant } from '../../../support/server/test-server.ts';

const namespace = 'payments';
const template = { spec: { containers: [{ name: 'app' }] } };
const object = (kind: Kind, name: string, fields: object, metadata = {}) =>
  ({ apiVersion: 'v1', kind, metadata: { namespace, name, ...metadata }, ...fields }) as KubeObject;
const workload = (kind: Kind, status: object, spec = {}) =>
  object(kind, 'billing', { spec: { replicas: 3, selector: {}, template, ...spec }, status });
const ready = { replicas: 3, readyReplicas: 3, updatedReplicas: 3 };
const progressing = (reason: string, status = 'True') => ({
  ...ready,
  readyReplicas: 2,
  conditions: [{ type: 'Progressing', status, reason }],
});
const pod = (
  owner: Kind,
  reason: string,
  restartCount: number,
  name = owner === 'ReplicaSet' ? 'billing-5d8f' : 'billing',
) =>
  object(
    'Pod',
    `${name}-x`,
    {
      ...template,
      status: { containerStatuses: [{ name: 'app', ready: false, restartCount, state: { waiting: { reason } } }] },
    },
    { ownerReferences: [{ kind: owner, name }] },
  );
const job = (name: string, result?: string, metadata = {}) =>
  object(
    'Job',
    name,
    { spec: { template }, status: { conditions: result ? [{ type: result, status: 'True' }] : [] } },
    metadata,
  );
const cronJob = object('CronJob', 'billing', { spec: { schedule: '0 3 * * *', jobTemplate: { spec: { template } } } });
const run = (number: number, result?: string) =>
  job(`billing-${number}`, result, { ownerReferences: [{ kind: 'CronJob', name: 'billing' }] });
const crashLoop = [
  workload('Deployment', progressing('NewReplicaSetAvailable')),
  pod('ReplicaSet', 'CrashLoopBackOff', 4),
];

async function setUp() {
  const server = await startLifecycleServer();
  /** Reads a cluster with these objects every five minutes. Without objects, its lists fail. */
  const read = async (objects: readonly KubeObject[] | undefined, times = 2) => {
    const list: Cluster['list'] = async (kind) => {
      if (objects === undefined) throw new MendgateError('Unavailable', 'no response', 'Retry.');
      return objects.filter((item) => item.kind === kind);
    };
    const unsettled = kindsWithHealth.flatMap((kind) =>
      (objects ?? [])
        .filter((item) => item.kind === kind && (getHealth(item) ?? 'healthy') !== 'healthy')
        .map(({ metadata }) => ({ kind, namespace, name: metadata.name })),
    );
    const settings = { enabled: true, forSeconds: 180 };
    for (let count = 0; count < times; count++) {
      await detectProblems(server.ports, ref, {
        client: { list } as Cluster,
        settings,
        unsettled,
        namespaces: undefined,
      });
      await server.drain();
      await server.pass(300);
    }
  };
  return { server, read };
}
const ref = { tenant, cluster: 'demo' };

test.each<[string, KubeObject[], KubeObject[], number?]>([
  ['Deployment payments/billing is in CrashLoopBackOff', crashLoop, [workload('Deployment', ready)]],
  [
    'DaemonSet payments/billing is in CrashLoopBackOff',
    [
      workload('DaemonSet', { desiredNumberScheduled: 1, updatedNumberScheduled: 1 }),
      pod('DaemonSet', 'CrashLoopBackOff', 9),
    ],
    [],
  ],
  [
    'Deployment payments/billing has a stuck rollout',
    [workload('Deployment', progressing('ProgressDeadlineExceeded', 'False'))],
    [workload('Deployment', ready)],
  ],
  [
    'Deployment payments/billing has a stuck rollout',
    [workload('Deployment', progressing('ReplicaSetUpdated')), pod('ReplicaSet', 'ImagePullBackOff', 0)],
    [workload('Deployment', ready)],
  ],
  [
    'StatefulSet payments/billing has a stuck rollout',
    [workload('StatefulSet', { ...ready, updatedReplicas: 1, readyReplicas: 2 })],
    [workload('StatefulSet', ready)],
    7,
  ],
  ['Job payments/migrate failed', [job('migrate', 'Failed')], []],
  ['CronJob payments/billing failed', [cronJob, run(1, 'Failed')], [cronJob, run(1, 'Failed'), run(2, 'Complete')]],
])('opens one incident for "%s", and closes it when that ends', async (title, failing, recovered, reads = 2) => {
  const { server, read } = await setUp();
  await read(failing, reads - 1);
  expect(await server.incidents()).toEqual([]);
  await read(failing, 15);
  expect(await server.incidents()).toMatchObject([{ title, source: 'detection', cluster: 'demo', alerts: 1 }]);
  expect((await server.incident()).closedAt).toBeUndefined();
  await read(recovered, 1);
  expect(await server.incidents()).toMatchObject([{ status: 'closed', closedAs: 'resolved' }]);
});

test.each<[string, KubeObject[]]>([
  [
    'a slow rollout',
    [workload('Deployment', progressing('ReplicaSetUpdated')), pod('ReplicaSet', 'ContainerCreating', 0)],
  ],
  ['a paused rollout', [workload('Deployment', progressing('ProgressDeadlineExceeded', 'False'), { paused: true })]],
  [
    'a partitioned rollout',
    [
      workload(
        'StatefulSet',
        { ...ready, updatedReplicas: 1, readyReplicas: 2 },
        { updateStrategy: { rollingUpdate: { partition: 2 } } },
      ),
    ],
  ],
  [
    'a few restarts',
    [workload('Deployment', progressing('ReplicaSetUpdated')), pod('ReplicaSet', 'CrashLoopBackOff', 2)],
  ],
  [
    "a namesake's crashes",
    [
      workload('Deployment', progressing('ReplicaSetUpdated')),
      pod('ReplicaSet', 'CrashLoopBackOff', 9, 'billing-api-5d8f'),
    ],
  ],
  ['a failed run before a successful one', [cronJob, run(1, 'Failed'), run(2, 'Complete')]],
])('ignores %s', async (_, objects) => {
  const { server, read } = await setUp();
  await read(objects, 8);
  expect(await server.incidents()).toEqual([]);
});

test('ignores a StatefulSet that takes 25 minutes for each pod', async () => {
  const { server, read } = await setUp();
  for (const updatedReplicas of [0, 1, 2])
    await read([workload('StatefulSet', { ...ready, updatedReplicas, readyReplicas: 2 })], 5);
  expect(await server.incidents()).toEqual([]);
});

test.each<[string, KubeObject[], KubeObject[] | undefined]>([
  ['the cluster cannot be read', crashLoop, undefined],
  ['a replaced pod is not ready', crashLoop, [workload('Deployment', progressing('NewReplicaSetAvailable'))]],
  ['the next run has not ended', [cronJob, run(1, 'Failed')], [cronJob, run(1, 'Failed'), run(2)]],
])('keeps firing while %s', async (_, failing, next) => {
  const { server, read } = await setUp();
  await read(failing);
  await read(next);
  const { alerts, resolvedAlerts = 0 } = await server.incident();
  expect({ alerts, resolvedAlerts }).toEqual({ alerts: 1, resolvedAlerts: 0 });
});

test("joins the incident of a monitor's alert, and resolves when detection is turned off", async () => {
  const { server, read } = await setUp();
  await server.fire(unexplained);
  await read(crashLoop);
  await detectProblems(server.ports, ref, undefined);
  await server.drain();
  expect(await server.incidents()).toMatchObject([{ source: 'alertmanager', alerts: 2, resolvedAlerts: 1 }]);
});
