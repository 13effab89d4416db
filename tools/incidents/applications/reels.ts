import type { MetricSeries, TraceEdge } from '../../../src/contracts/diagnosis/signals.ts';
import { buildManifest, createComponentBuilder } from '../manifests.ts';
import type { Application } from '../scenario.ts';
import { systemComponents } from './system-components.ts';

const component = createComponentBuilder({
  labels: (name) => ({ run: name, team: 'vod' }),
  selector: (name) => ({ run: name }),
});
export const [ingest, encode, delivery] = ['vod-ingest', 'vod-encode', 'vod-delivery'];
export const registry = '318200451190.dkr.ecr.eu-central-1.amazonaws.com/vod';
/** Returns the EC2 node name for the last two address octets, such as `1-17`. */
export const nodeName = (address: string): string => `ip-10-40-${address}.eu-central-1.compute.internal`;

const observedAt = '2026-09-11T20:35:00Z';
const stepSeconds = 300;
/** Builds a two-hour series with deterministic jitter that steps from `before` to `current` for the last `minutes`. */
export function timeSeries(
  labels: Record<string, string>,
  name: string,
  before: number,
  current = before,
  minutes = 18,
): MetricSeries {
  const end = Date.parse(observedAt) / 1000;
  const values = Array.from({ length: 24 }, (_, index): [number, number] => {
    const time = end - (23 - index) * stepSeconds;
    const level = time > end - minutes * 60 ? current : before;
    const jitter = 1 + 0.04 * Math.sin(index * 2.4 + name.length);
    return [
      time,
      Number((name.endsWith('percent') ? Math.min(100, level * (2 - jitter)) : level * jitter).toPrecision(3)),
    ];
  });
  return { name, labels, values };
}
/** Returns the metric labels of a workload in the delivery namespace. */
export const deliveryLabels = (workload: string) => ({ namespace: delivery, workload });
/** Builds a traced call in the delivery namespace. */
export const tracedCall = (from: string, to: string, p90Milliseconds: number, errorPercent = 0.05): TraceEdge => ({
  from,
  to,
  namespace: delivery,
  callsPerSecond: 60,
  errorPercent,
  p90Milliseconds,
});
const baselineLatencies: readonly [string, number][] = [
  ['player-api', 85],
  ['catalog', 31],
  ['license', 22],
  ['history', 12],
  ['recommender', 44],
  ['origin', 9],
];

const amqp = 'amqp://rabbitmq.vod-ingest:5672/vod';
const s3 = 'http://minio.vod-ingest:9000';
const database = 'postgres.vod-delivery:5432';
const onEncodeNodes = {
  nodeSelector: { pool: 'encode' },
  tolerations: [{ key: 'pool', value: 'encode', effect: 'NoSchedule' }],
};

/** A video-on-demand pipeline with queues, workers, object storage and microservices. Includes metrics and traces. */
export const reels: Application = {
  name: 'reels',
  at: observedAt,
  nodes: [
    ...['1-17', '2-33', '3-90'].map((name, index) => ({
      name: nodeName(name),
      zone: `eu-central-1${'abc'[index]}`,
      labels: { pool: 'general' },
    })),
    ...['1-201', '2-214'].map((name, index) => ({
      name: nodeName(name),
      zone: `eu-central-1${'ab'[index]}`,
      labels: { pool: 'encode' },
      taints: [{ key: 'pool', value: 'encode', effect: 'NoSchedule' }],
      cpu: '32',
      memory: '64Gi',
    })),
    {
      name: nodeName('1-77'),
      zone: 'eu-central-1a',
      labels: { pool: 'gpu' },
      taints: [{ key: 'nvidia.com/gpu', value: 'present', effect: 'NoSchedule' }],
    },
  ],
  defaultLog: [
    'time="2026-09-11T20:30:14Z" level=info msg="job done" asset=a8812 took=41.2s',
    'time="2026-09-11T20:33:02Z" level=warning msg="retrying segment" asset=a8815 attempt=2 err="EOF"',
    'time="2026-09-11T20:34:40Z" level=info msg="job done" asset=a8815 took=39.8s failed=0',
  ],
  objects: [
    ...systemComponents({ class: 'gp3', driver: 'ebs.csi.aws.com' }),
    buildManifest('PriorityClass studio-rush', { value: 1_000_000 }),
    buildManifest(`Namespace ${ingest}`),
    buildManifest(`Namespace ${encode}`),
    buildManifest(`Namespace ${delivery}`),
    ...component({
      namespace: ingest,
      name: 'upload-gateway',
      image: `${registry}/upload-gateway:2026.36`,
      replicas: 2,
      env: { S3_ENDPOINT: s3, AMQP_URL: amqp },
    }),
    ...component({
      namespace: ingest,
      name: 'inspector',
      image: `${registry}/inspector:2026.34`,
      port: 0,
      replicas: 2,
      env: { S3_ENDPOINT: s3, AMQP_URL: amqp },
    }),
    ...component({
      kind: 'StatefulSet',
      namespace: ingest,
      name: 'rabbitmq',
      image: 'docker.io/library/rabbitmq:4.1.2-management',
      port: 5672,
      portName: 'amqp',
      readiness: 'tcp',
      memory: '1Gi',
      disk: { name: 'data', path: '/var/lib/rabbitmq', size: '20Gi', class: 'gp3' },
    }),
    ...component({
      kind: 'StatefulSet',
      namespace: ingest,
      name: 'minio',
      image: 'quay.io/minio/minio:RELEASE.2025-04-22T22-12-26Z',
      port: 9000,
      portName: 's3',
      readiness: 'tcp',
      memory: '2Gi',
      disk: { name: 'data', path: '/data', size: '2Ti', class: 'gp3' },
    }),
    ...component({
      namespace: encode,
      name: 'transcoder',
      image: `${registry}/transcoder:7.1.1`,
      port: 0,
      replicas: 4,
      cpu: '3',
      memory: '6Gi',
      env: { S3_ENDPOINT: s3, AMQP_URL: amqp },
      pod: onEncodeNodes,
    }),
    ...component({
      namespace: encode,
      name: 'packager',
      image: 'docker.io/google/shaka-packager:v3.4.2',
      port: 0,
      replicas: 2,
      env: { S3_ENDPOINT: s3 },
      pod: onEncodeNodes,
    }),
    ...component({
      namespace: encode,
      name: 'captions',
      image: `${registry}/captions:1.8.0`,
      port: 0,
      memory: '4Gi',
      env: { AMQP_URL: amqp },
      pod: {
        nodeSelector: { pool: 'gpu' },
        tolerations: [{ key: 'nvidia.com/gpu', operator: 'Exists', effect: 'NoSchedule' }],
      },
    }),
    ...component({
      namespace: delivery,
      name: 'player-api',
      image: `${registry}/player-api:118`,
      replicas: 3,
      cpu: '1',
      memory: '512Mi',
      env: {
        CATALOG: 'http://catalog',
        LICENSE: 'http://license',
        HISTORY: 'http://history',
        RECOMMENDER: 'http://recommender',
      },
    }),
    ...component({
      namespace: delivery,
      name: 'catalog',
      image: `${registry}/catalog:64`,
      replicas: 2,
      memory: '512Mi',
      env: { DB: database },
    }),
    ...component({
      namespace: delivery,
      name: 'license',
      image: `${registry}/license:3.2.9`,
      replicas: 2,
      memory: '512Mi',
    }),
    ...component({
      namespace: delivery,
      name: 'history',
      image: `${registry}/history:41`,
      replicas: 2,
      memory: '256Mi',
      env: { DB: database },
    }),
    ...component({
      namespace: delivery,
      name: 'recommender',
      image: `${registry}/recommender:9.0`,
      replicas: 2,
      env: { HISTORY: 'http://history' },
      container: {
        resources: { requests: { cpu: '500m', memory: '1Gi' }, limits: { cpu: '2', memory: '1Gi' } },
      },
    }),
    ...component({
      namespace: delivery,
      name: 'origin',
      image: 'docker.io/library/nginx:1.29.1',
      replicas: 2,
      env: { UPSTREAM: s3 },
    }),
    ...component({
      kind: 'StatefulSet',
      namespace: delivery,
      name: 'postgres',
      image: 'docker.io/library/postgres:17.5',
      port: 5432,
      portName: 'postgres',
      readiness: 'tcp',
      memory: '4Gi',
      disk: { name: 'data', path: '/var/lib/postgresql/data', size: '200Gi', class: 'gp3' },
    }),
    buildManifest(`HorizontalPodAutoscaler ${delivery}/player-api`, {
      spec: {
        minReplicas: 3,
        maxReplicas: 5,
        scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'player-api' },
        metrics: [
          { type: 'Resource', resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 65 } } },
        ],
      },
    }),
  ],
  noise: {
    pods: [
      {
        target: `Deployment ${encode}/transcoder`,
        limit: 1,
        behavior: {
          ready: true,
          restarts: 2,
          state: { running: 2900 },
          lastState: { exitCode: 1, reason: 'Error', minutesAgo: 2901, ranMinutes: 700 },
          log: [
            '[hls @ 0x5612d0] Opening seg_00412.ts for writing',
            '[h264 @ 0x56131f] error while decoding MB 53 20, bytestream -7',
            'frame=20112 fps=188 q=23.0 size=  412160KiB time=00:13:24.48 bitrate=4197.5kbits/s speed=7.53x',
          ],
        },
      },
    ],
    metrics: [
      ...baselineLatencies.flatMap(([workload, milliseconds]) => [
        timeSeries(deliveryLabels(workload), 'request_latency_p90_milliseconds', milliseconds),
        timeSeries(deliveryLabels(workload), 'requests_per_second', 120),
        timeSeries(deliveryLabels(workload), 'request_success_percent', 99.9),
        timeSeries(deliveryLabels(workload), 'cpu_cores', 0.3),
      ]),
      timeSeries({ namespace: ingest, claim: 'data-minio-0' }, 'volume_used_percent', 64),
    ],
    calls: [
      tracedCall('player-api', 'catalog', 31),
      tracedCall('player-api', 'license', 22),
      tracedCall('player-api', 'history', 12),
      tracedCall('player-api', 'recommender', 44),
      tracedCall('recommender', 'history', 12),
      tracedCall('catalog', 'postgres', 4),
      tracedCall('history', 'postgres', 3),
    ],
    overrides: [
      { target: `HorizontalPodAutoscaler ${delivery}/player-api`, patch: { status: playerHpaStatus(3, 31) } },
    ],
    events: [
      {
        target: `Pod ${encode}/transcoder-6f7b-m2x9d`,
        reason: 'Evicted',
        message: 'The node was low on resource: ephemeral-storage. Threshold quantity: 10Gi, available: 9918Mi. ',
        since: 51,
        minutesAgo: 51,
      },
      {
        target: `Pod ${encode}/captions-7d4f-wq2zc`,
        reason: 'FailedScheduling',
        message:
          "0/6 nodes are available: 1 Insufficient memory, 5 node(s) didn't match Pod's node affinity/selector. preemption: 0/6 nodes are available: 1 No preemption victims found for incoming pod, 5 Preemption is not helpful for scheduling.",
        source: 'default-scheduler',
        since: 57,
        minutesAgo: 55,
      },
    ],
  },
};

/** Builds the player API's HorizontalPodAutoscaler status for a replica count and CPU utilization in percent. */
export function playerHpaStatus(replicas: number, utilization: number, wanted = replicas): Record<string, unknown> {
  const limited = wanted > replicas;
  const lastTransitionTime = '2026-09-11T19:58:00Z';
  return {
    currentReplicas: replicas,
    desiredReplicas: replicas,
    currentMetrics: [
      {
        type: 'Resource',
        resource: { name: 'cpu', current: { averageUtilization: utilization, averageValue: `${utilization * 10}m` } },
      },
    ],
    conditions: [
      {
        type: 'AbleToScale',
        status: 'True',
        reason: 'ReadyForNewScale',
        message: 'recommended size matches current size',
        lastTransitionTime,
      },
      {
        type: 'ScalingActive',
        status: 'True',
        reason: 'ValidMetricFound',
        message:
          'the HPA was able to successfully calculate a replica count from cpu resource utilization (percentage of request)',
        lastTransitionTime,
      },
      {
        type: 'ScalingLimited',
        status: limited ? 'True' : 'False',
        reason: limited ? 'TooManyReplicas' : 'DesiredWithinRange',
        message: limited
          ? 'the desired replica count is more than the maximum replica count'
          : 'the desired count is within the acceptable range',
        lastTransitionTime,
      },
    ],
  };
}
