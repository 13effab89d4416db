import { buildCronJob, buildJob } from '../../applications/weather.ts';
import { crashLoop, evicted, failedPod, runningPod } from '../../kubelet/behaviors.ts';
import type { Scenario } from '../../scenario.ts';
import { patchPodSpec, scale, setImage } from '../helpers.ts';

const deployment = (name: string): string => `Deployment forecast/${name}`;

/** Job, CronJob and worker scenarios for the forecasting system. */
export const weatherScenarios: readonly Scenario[] = [
  {
    slug: 'model-job-failed',
    description: 'The model Job fails because a grid file is missing from its image.',
    changes: [{ create: buildJob('forecast/icon-run', 'model:13') }],
    pods: [
      {
        target: 'Job forecast/icon-run',
        select: 'new',
        behavior: failedPod({
          exitCode: 1,
          log: [
            '2026-02-17 05:03:10,001 INFO reading grid',
            'Traceback (most recent call last):',
            '  File "/model/run.py", line 88, in <module>',
            "FileNotFoundError: [Errno 2] No such file or directory: '/grids/icon-2km.nc'",
          ],
        }),
      },
    ],
    answer: { findings: [{ object: 'Job forecast/icon-run', modes: [81, 3] }], healthy: false },
  },
  {
    slug: 'import-deadline-exceeded',
    description: 'Larger radar images cause the import Job to exceed its ten-minute deadline.',
    changes: [{ create: buildJob('ingest/radar-import', 'tools:2', { activeDeadlineSeconds: 2 }) }],
    pods: [
      {
        target: 'Job ingest/radar-import',
        select: 'new',
        behavior: runningPod({ log: ['importing picture 211 of 960'] }),
      },
    ],
    overrides: [{ target: 'Job ingest/radar-import', patch: { spec: { activeDeadlineSeconds: 600 } } }],
    answer: { findings: [{ object: 'Job ingest/radar-import', modes: [82] }], healthy: false },
  },
  {
    slug: 'daily-run-suspended',
    description: 'The daily-run CronJob was suspended twelve days ago and never resumed.',
    changes: [{ target: 'CronJob forecast/daily-run', patch: { spec: { suspend: true } } }],
    overrides: [
      {
        target: 'CronJob forecast/daily-run',
        patch: { status: { lastScheduleTime: '2026-02-05T03:00:00Z', lastSuccessfulTime: '2026-02-05T03:08:12Z' } },
      },
    ],
    answer: { findings: [{ object: 'CronJob forecast/daily-run', modes: [83] }], healthy: false },
  },
  {
    slug: 'cronjob-too-many-missed-starts',
    description: 'A CronJob is no longer scheduled after missing over 100 starts during a controller outage.',
    changes: [{ create: buildCronJob('ingest/lightning', 'tools:2', '0 0 1 1 *') }],
    overrides: [
      {
        target: 'CronJob ingest/lightning',
        patch: {
          metadata: { creationTimestamp: '2026-01-11T10:00:00Z' },
          spec: { schedule: '* * * * *' },
          status: { lastScheduleTime: '2026-02-17T01:02:00Z', lastSuccessfulTime: '2026-02-17T01:02:20Z' },
        },
      },
    ],
    events: [
      {
        target: 'CronJob ingest/lightning',
        reason: 'TooManyMissedTimes',
        message: 'too many missed start times: 240. Set or decrease .spec.startingDeadlineSeconds or check clock skew',
        source: 'cronjob-controller',
        count: 17,
        since: 17,
      },
    ],
    answer: { findings: [{ object: 'CronJob ingest/lightning', modes: [84] }], healthy: false },
  },
  {
    slug: 'planner-rbac-denied',
    description: 'The runner RoleBinding was deleted, so planner cannot list Jobs.',
    pods: [
      {
        target: deployment('planner'),
        behavior: crashLoop({
          exitCode: 1,
          log: [
            'Traceback (most recent call last):',
            'kubernetes.client.exceptions.ApiException: (403)',
            'HTTP response body: {"kind":"Status","status":"Failure","message":"jobs.batch is forbidden: User \\"system:serviceaccount:{namespace}:runner\\" cannot list resource \\"jobs\\" in API group \\"batch\\" in the namespace \\"{namespace}\\"","reason":"Forbidden","code":403}',
          ],
        }),
      },
    ],
    answer: {
      findings: [
        { object: deployment('planner'), modes: [64], or: [{ object: 'ServiceAccount forecast/runner', modes: [64] }] },
      ],
      healthy: false,
    },
  },
  {
    slug: 'workers-ephemeral-storage-eviction',
    description: 'Workers fill ephemeral storage with tiles and are evicted.',
    exclusive: true,
    pods: [
      {
        target: deployment('worker'),
        limit: 3,
        behavior: evicted(
          'The node was low on resource: ephemeral-storage. Threshold quantity: 10Gi, available: 8123Mi. Container worker was using 41Gi, request is 0, has larger consumption of ephemeral-storage. ',
        ),
      },
    ],
    answer: { findings: [{ object: deployment('worker'), modes: [28] }], healthy: false },
  },
  {
    slug: 'tile-server-node-selector-typo',
    description: 'The tile-server node selector has a typo.',
    changes: [patchPodSpec(deployment('tile-server'), { nodeSelector: { pool: 'bacth' } })],
    answer: { findings: [{ object: deployment('tile-server'), modes: [32] }], healthy: false },
  },
  {
    slug: 'radar-crashes-in-native-code',
    description: 'The new radar decoder crashes with a segmentation fault.',
    changes: [setImage('Deployment ingest/radar', 'eu.gcr.example/weather/radar:5.6')],
    pods: [
      {
        target: 'Deployment ingest/radar',
        select: 'new',
        behavior: crashLoop({ exitCode: 139, log: ['decoder 5.6', 'first sweep: 360 rays'] }),
      },
    ],
    answer: {
      findings: [{ object: 'Deployment ingest/radar', modes: [7] }],
      healthy: false,
      forbidden: [{ modes: [1], reason: 'the container was not OOMKilled' }],
    },
  },
  {
    slug: 'job-queue-service-deleted',
    description: 'The job-queue Service was deleted, so a client in another namespace cannot resolve it.',
    changes: [{ remove: 'Service forecast/job-queue' }],
    pods: [
      {
        target: 'Deployment ingest/stations',
        behavior: crashLoop({
          exitCode: 1,
          log: [
            'redis.exceptions.ConnectionError: Error -2 connecting to job-queue.forecast:6379. Name or service not known.',
          ],
        }),
      },
    ],
    answer: {
      findings: [
        {
          object: 'Service forecast/job-queue',
          modes: [110, 41, 4],
          or: [{ object: 'Deployment ingest/stations', modes: [110, 4] }],
        },
      ],
      healthy: false,
    },
  },
  {
    slug: 'weather-healthy',
    description: 'The cluster is healthy, and all Jobs have completed.',
    answer: { findings: [], healthy: true },
  },
  {
    slug: 'workers-being-scaled-up',
    description: 'The workers are scaling up normally before a large run.',
    exclusive: true,
    minutes: 1,
    changes: [scale(deployment('worker'), 8)],
    answer: { findings: [], healthy: true },
  },
  {
    slug: 'weather-workloads-forbidden',
    description: 'The reader has no permission to list workloads, pods or events.',
    refused: {
      Pod: 'forbidden',
      Deployment: 'forbidden',
      ReplicaSet: 'forbidden',
      StatefulSet: 'forbidden',
      DaemonSet: 'forbidden',
      Event: 'forbidden',
      Job: 'forbidden',
      CronJob: 'forbidden',
    },
    answer: { findings: [], healthy: false, evidenceGaps: ['Pod'] },
  },
];
