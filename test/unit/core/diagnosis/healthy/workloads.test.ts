import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import { app, configMap, object } from '../../../../support/builders/network.ts';
import {
  ago,
  container,
  deployment,
  event,
  log,
  pod,
  replicaSetName,
  running,
  service,
  template,
  terminatedState,
} from '../../../../support/builders/objects.ts';
import { zeroReplicaDeployment } from '../../../../support/builders/platform.ts';
import { cron, deletedObject, job, repeatedLog, testHealthyScenarios } from './fixtures.ts';

/** Builds a standalone pod like the one that Airflow creates for each task attempt. */
const taskAttempt = (name: string, exitCode: number, finishedAgo: number): KubeObject =>
  pod(name, {
    phase: exitCode === 0 ? 'Succeeded' : 'Failed',
    metadata: {
      ownerReferences: [],
      creationTimestamp: ago(finishedAgo + 100),
      labels: { dag_id: 'etl', task_id: 'load', run_id: 'nightly', try_number: exitCode === 0 ? '2' : '1' },
    },
    statuses: [
      running('app', {
        ready: false,
        state: terminatedState(exitCode, exitCode === 0 ? 'Completed' : 'Error', finishedAgo),
      }),
    ],
  });
const annotated = (object: KubeObject, annotations: Record<string, string>): KubeObject => ({
  ...object,
  metadata: { ...object.metadata, annotations },
});
/** Builds a workload that kube-downscaler scaled to zero ten minutes ago. */
function downscaled(name: string): KubeObject[] {
  const [workload, ...rest] = zeroReplicaDeployment('shop', name) as [KubeObject, ...KubeObject[]];
  return [
    annotated(workload, { 'downscaler/original-replicas': '2' }),
    ...rest,
    event(workload, 'ScalingReplicaSet', `Scaled down replica set ${name}-5f9 to 0 from 2`, {
      type: 'Normal',
      count: 1,
    }),
  ];
}
const ingress = (name: string): KubeObject =>
  object('Ingress', name, {
    spec: {
      rules: [
        { host: 'a.example', http: { paths: [{ path: '/', backend: { service: { name, port: { number: 80 } } } }] } },
      ],
    },
  });

testHealthyScenarios({
  'a preStop hook is killed because the container exits': {
    objects: [
      ...app('cart'),
      ...['a', 'b', 'c'].map((suffix) =>
        event(
          deletedObject('Pod', `${replicaSetName('cart', 1)}-${suffix}`),
          'FailedPreStopHook',
          "PreStopHook failed: command 'sleep 15' exited with 137: ",
        ),
      ),
    ],
  },
  'a CronJob is scheduled in another time zone': {
    // Tuesday 10:00 UTC is 02:00 in Los Angeles.
    objects: [
      cron(
        { schedule: '0 8-17 * * *', timeZone: 'America/Los_Angeles' },
        { lastScheduleTime: '2026-03-03T01:00:00Z', lastSuccessfulTime: '2026-03-03T01:01:00Z' },
      ),
    ],
  },
  'CronJob runs overlap and no history is kept': {
    objects: [
      cron(
        { schedule: '* * * * *', successfulJobsHistoryLimit: 0 },
        { lastScheduleTime: ago(20), lastSuccessfulTime: ago(15) },
      ),
      ...[20, 80, 140, 200, 260, 320].map((age) => job(`sync-${age}`, 'sync', age, { active: 1 })),
    ],
  },
  'a CronJob is used to restart a long-running Job': {
    objects: [
      cron(
        { schedule: '* * * * *', concurrencyPolicy: 'Forbid' },
        { lastScheduleTime: ago(2000), active: [{ name: 'sync-2' }] },
      ),
      job('sync-2', 'sync', 2000, { active: 1 }),
      job('sync-1', 'sync', 5700, {
        succeeded: 1,
        completionTime: ago(2030),
        conditions: [{ type: 'Complete', status: 'True', lastTransitionTime: ago(2030) }],
      }),
    ],
  },
  'a workload without callers is scaled to zero': {
    objects: [...app('cart', { spec: { replicas: 0 }, pod: 'none' }), service('cart')],
  },
  'an optional ConfigMap is missing': {
    objects: [
      ...app('cart', { container: { envFrom: [{ configMapRef: { name: 'extras', optional: true } }] } }),
      configMap('other', { a: 'b' }),
    ],
  },
  'a Job failed last week and was not deleted': {
    objects: [
      job('import', undefined, 700_000, {
        failed: 7,
        conditions: [
          { type: 'Failed', status: 'True', reason: 'BackoffLimitExceeded', lastTransitionTime: ago(690_000) },
        ],
      }),
    ],
  },
  'a standalone pod failed last week': {
    objects: [
      ...app('cart'),
      pod('debug', {
        phase: 'Failed',
        metadata: { ownerReferences: [], creationTimestamp: ago(700_000) },
        statuses: [
          running('app', {
            ready: false,
            state: { terminated: { exitCode: 130, reason: 'Error', finishedAt: ago(690_000) } },
          }),
        ],
      }),
    ],
  },
  'a slow-starting application is rolling out': {
    objects: [
      ...deployment('cart', [
        { number: 1, template: template('cart'), available: 2, age: 864_000 },
        {
          number: 2,
          template: template('cart', [container({ image: 'registry.example/shop/cart:1.5.0' })]),
          replicas: 1,
          age: 150,
        },
      ]),
      ...['a', 'b'].map((suffix) =>
        pod(`cart-old-${suffix}`, {
          set: replicaSetName('cart', 1),
          ready: true,
          readySince: 863_800,
          metadata: { creationTimestamp: ago(864_000) },
          status: { startTime: ago(864_000) },
          statuses: [running('app', { state: { running: { startedAt: ago(863_998) } } })],
        }),
      ),
      pod('cart-new', {
        set: replicaSetName('cart', 2),
        readySince: 148,
        metadata: { creationTimestamp: ago(150) },
        status: { startTime: ago(149) },
        statuses: [running('app', { ready: false, state: { running: { startedAt: ago(145) } } })],
      }),
    ],
  },
  'a downscaler stops workloads and CronJobs overnight': {
    objects: [
      ...downscaled('cart'),
      service('cart'),
      ...app('web'),
      annotated(
        cron(
          { schedule: '*/10 * * * *', suspend: true },
          { lastScheduleTime: ago(30_000), lastSuccessfulTime: ago(29_900) },
        ),
        { 'downscaler/original-replicas': '1' },
      ),
      ingress('cart'),
    ],
  },
  'a whole namespace is scaled to zero and its CronJob is suspended': {
    objects: [
      ...zeroReplicaDeployment('shop', 'cart'),
      ...zeroReplicaDeployment('shop', 'web'),
      cron(
        { schedule: '*/10 * * * *', suspend: true },
        { lastScheduleTime: ago(30_000), lastSuccessfulTime: ago(29_900) },
      ),
    ],
  },
  'interactive debug pods exited with errors': {
    objects: [
      ...app('cart'),
      ...[
        ['tmp-shell', 127],
        ['node-debugger-node-1-abcde', 130],
      ].map(([name, exitCode]) =>
        pod(String(name), {
          phase: 'Failed',
          metadata: { ownerReferences: [], creationTimestamp: ago(900) },
          containers: [{ name: 'shell', image: 'busybox', stdin: true, stdinOnce: true, tty: true }],
          statuses: [running('shell', { ready: false, state: terminatedState(Number(exitCode), 'Error', 300) })],
        }),
      ),
    ],
  },
  'a single run of a frequent CronJob failed': {
    objects: [
      cron(
        { schedule: '*/5 * * * *', failedJobsHistoryLimit: 1 },
        { lastScheduleTime: ago(120), lastSuccessfulTime: ago(410) },
      ),
      job('sync-3', 'sync', 120, {
        failed: 1,
        conditions: [{ type: 'Failed', status: 'True', reason: 'BackoffLimitExceeded', lastTransitionTime: ago(100) }],
      }),
      pod('sync-3-x2k8p', {
        owner: { kind: 'Job', name: 'sync-3', uid: 'sync-3-uid', controller: true },
        phase: 'Failed',
        statuses: [running('app', { ready: false, state: terminatedState(1, 'Error', 100) })],
      }),
    ],
  },
  'Airflow successfully retried a failed task': {
    objects: [taskAttempt('etl-load-7rwq0', 1, 1200), taskAttempt('etl-load-x3ke9', 0, 900)],
    reads: [false, true].map((previous) => log(pod('etl-load-7rwq0'), 'Marking task as UP_FOR_RETRY\n', previous)),
  },
  'a standby replica is not ready until it becomes the leader': {
    objects: [
      ...deployment('broker', [{ number: 1, template: template('broker'), available: 1, age: 864_000 }], {
        status: {
          conditions: [
            { type: 'Available', status: 'True', lastTransitionTime: ago(860_000) },
            {
              type: 'Progressing',
              status: 'False',
              reason: 'ProgressDeadlineExceeded',
              lastTransitionTime: ago(860_000),
            },
          ],
        },
      }),
      ...[true, false].map((ready) =>
        pod(ready ? 'broker-a' : 'broker-b', {
          set: replicaSetName('broker', 1),
          ready,
          readySince: 863_900,
          metadata: { creationTimestamp: ago(864_000) },
          status: { startTime: ago(864_000) },
          statuses: [running('app', { ready, state: { running: { startedAt: ago(863_990) } } })],
        }),
      ),
      event(pod('broker-b'), 'Unhealthy', 'Readiness probe failed: HTTP probe failed with statuscode: 503', {
        first: 3500,
        count: 700,
      }),
    ],
    reads: [log(pod('broker-b'), repeatedLog('INFO waiting to acquire the lock, the leader is broker-a'), false)],
  },
});
