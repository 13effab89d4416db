import { buildManifest, createComponentBuilder } from '../manifests.ts';
import type { Application, Manifest } from '../scenario.ts';
import { systemComponents } from './system-components.ts';

const component = createComponentBuilder({
  labels: (name) => ({ 'weather.example/component': name, 'weather.example/tier': 'batch' }),
  selector: (name) => ({ 'weather.example/component': name }),
});
const [forecast, ingest] = ['forecast', 'ingest'];
const registry = 'eu.gcr.example/weather';

/** Builds a Job named `namespace/name`, with optional Job spec and pod spec overrides. */
export function buildJob(
  ref: string,
  image: string,
  overrides: Record<string, unknown> = {},
  pod: Record<string, unknown> = {},
): Manifest {
  const name = ref.split('/')[1] ?? ref;
  return buildManifest(
    `Job ${ref}`,
    { spec: { backoffLimit: 0, ...overrides, template: jobPodTemplate(name, image, pod) } },
    { labels: { job: name } },
  );
}
const jobPodTemplate = (name: string, image: string, pod: Record<string, unknown>) => ({
  spec: {
    restartPolicy: 'Never',
    containers: [{ name, image: `${registry}/${image}`, resources: { requests: { cpu: '500m', memory: '512Mi' } } }],
    ...pod,
  },
});
/** Builds a CronJob named `namespace/name`. */
export const buildCronJob = (ref: string, image: string, schedule: string): Manifest =>
  buildManifest(`CronJob ${ref}`, {
    spec: {
      schedule,
      concurrencyPolicy: 'Forbid',
      jobTemplate: { spec: { backoffLimit: 1, template: jobPodTemplate(ref.split('/')[1] ?? ref, image, {}) } },
    },
  });
const successfulRun = (name: string, at: string) => ({
  target: `CronJob ${name}`,
  patch: { status: { lastScheduleTime: at, lastSuccessfulTime: at.replace(':00:00Z', ':07:41Z') } },
});

/** A weather forecasting batch system (Python and C++): nightly Jobs, workers without a Service and a few servers. */
export const weather: Application = {
  name: 'weather',
  at: '2026-02-17T05:20:00Z',
  nodes: [
    {
      name: 'control-1',
      taints: [{ key: 'node-role.kubernetes.io/control-plane', effect: 'NoSchedule' }],
      unschedulable: true,
    },
    ...['batch-1', 'batch-2', 'batch-3'].map((name) => ({
      name,
      labels: { pool: 'batch' },
      cpu: '16',
      memory: '64Gi',
    })),
    { name: 'gpu-1', labels: { pool: 'gpu' }, taints: [{ key: 'pool', value: 'gpu', effect: 'NoSchedule' }] },
  ],
  defaultLog: [
    '2026-02-17 05:01:02,114 INFO worker ready',
    '2026-02-17 05:12:44,010 WARNING tile 11/604 came late, error margin grows',
    '2026-02-17 05:18:21,553 INFO 2048 tiles done, 0 errors',
  ],
  objects: [
    ...systemComponents({ class: 'hdd', driver: 'cinder.csi.openstack.org' }),
    buildManifest(`Namespace ${forecast}`),
    buildManifest(`Namespace ${ingest}`),
    buildManifest('PriorityClass urgent', { value: 100000 }),
    buildManifest(`ServiceAccount ${forecast}/runner`),
    buildManifest(`ConfigMap ${forecast}/models`, { data: { 'models.ini': '[icon]\nresolution=2km\n' } }),
    ...component({
      namespace: forecast,
      name: 'tile-server',
      image: `${registry}/tile-server:8.1`,
      replicas: 3,
      memory: '512Mi',
    }),
    ...component({
      namespace: forecast,
      name: 'worker',
      image: `${registry}/worker:8.1`,
      port: 0,
      replicas: 6,
      cpu: '2',
      memory: '4Gi',
    }),
    ...component({
      namespace: forecast,
      name: 'planner',
      image: `${registry}/planner:3.0`,
      port: 0,
      pod: { serviceAccountName: 'runner' },
    }),
    ...component({
      namespace: forecast,
      name: 'job-queue',
      image: 'docker.io/library/redis:7.4',
      port: 6379,
      portName: 'redis',
      readiness: 'tcp',
    }),
    ...component({ namespace: ingest, name: 'radar', image: `${registry}/radar:5.5`, replicas: 2 }),
    ...component({
      namespace: ingest,
      name: 'stations',
      image: `${registry}/stations:1.9`,
      env: { QUEUE: `redis://job-queue.${forecast}:6379` },
    }),
    buildCronJob(`${forecast}/daily-run`, 'model:12', '0 3 * * *'),
    buildCronJob(`${forecast}/clean-tiles`, 'tools:2', '30 1 * * *'),
    buildCronJob(`${ingest}/satellite`, 'satellite:4', '0 4 * * *'),
    buildJob(`${forecast}/backfill-2025`, 'model:12'),
    {
      ...buildJob(`${forecast}/daily-run-29520180`, 'model:12'),
      metadata: {
        name: 'daily-run-29520180',
        namespace: forecast,
        ownerReferences: [{ apiVersion: 'batch/v1', kind: 'CronJob', name: 'daily-run' }],
      },
    },
  ],
  noise: {
    changes: [
      { create: buildJob(`${ingest}/one-off-import`, 'tools:1') },
      { create: buildJob(`${ingest}/one-off-import-2`, 'tools:2') },
    ],
    overrides: [
      // The Job succeeded on its second attempt.
      { target: `Job ${ingest}/one-off-import`, patch: { status: { failed: 1 } } },
      successfulRun(`${forecast}/daily-run`, '2026-02-17T03:00:00Z'),
      successfulRun(`${forecast}/clean-tiles`, '2026-02-17T01:30:00Z'),
      successfulRun(`${ingest}/satellite`, '2026-02-17T04:00:00Z'),
    ],
    events: [
      {
        target: `ReplicaSet ${forecast}/worker`,
        reason: 'FailedCreate',
        message:
          'Error creating: pods "worker-x" is forbidden: exceeded quota: night, requested: cpu=2, used: cpu=47, limited: cpu=48',
        source: 'replicaset-controller',
        count: 3,
        since: 57,
        minutesAgo: 53,
      },
      {
        target: `Pod ${forecast}/worker-7d8f-lost9`,
        reason: 'FailedScheduling',
        message:
          '0/5 nodes are available: 1 node(s) had untolerated taint {pool: gpu}, 1 node(s) were unschedulable, 3 Insufficient cpu. preemption: 0/5 nodes are available: 2 Preemption is not helpful for scheduling, 3 No preemption victims found for incoming pod.',
        source: 'default-scheduler',
        count: 4,
        since: 56,
        minutesAgo: 50,
      },
    ],
  },
};
