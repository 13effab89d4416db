import {
  delivery,
  deliveryLabels,
  encode,
  ingest,
  playerHpaStatus,
  registry,
  timeSeries,
  tracedCall,
} from '../../applications/reels.ts';
import { crashLoop, evicted, imagePullError, readinessFailure, runningPod } from '../../kubelet/behaviors.ts';
import { buildManifest } from '../../manifests.ts';
import type { Scenario } from '../../scenario.ts';
import {
  missingFromClusterInfoDump,
  patchContainer,
  patchPodSpec,
  restart,
  scale,
  setEnv,
  setImage,
} from '../helpers.ts';

const deployment = (name: string, namespace = delivery): string => `Deployment ${namespace}/${name}`;
const player = deployment('player-api');
const errorLog = (message: string): string => `time="2026-09-11T20:34:12Z" level=error msg="${message}"`;

/** Worker, queue and storage scenarios for the video pipeline. */
export const reelsScenarios: readonly Scenario[] = [
  {
    slug: 'transcoder-illegal-instruction',
    description: 'The new transcoder uses CPU instructions that the nodes do not support.',
    changes: [setImage(deployment('transcoder', encode), `${registry}/transcoder:7.2.0`)],
    pods: [
      {
        target: deployment('transcoder', encode),
        select: 'new',
        behavior: crashLoop({
          exitCode: 132,
          log: [
            'time="2026-09-11T20:32:50Z" level=info msg="transcoder 7.2.0, waiting for work"',
            'time="2026-09-11T20:32:51Z" level=info msg="job taken" asset=a8816',
            'Illegal instruction (core dumped)',
          ],
        }),
      },
    ],
    refused: missingFromClusterInfoDump,
    answer: { findings: [{ object: deployment('transcoder', encode), modes: [7] }], healthy: false },
  },
  {
    slug: 'transcoder-ephemeral-storage-eviction',
    description: 'Long videos cause transcoder to exceed its ephemeral storage limit.',
    changes: [
      patchContainer(deployment('transcoder', encode), { resources: { limits: { 'ephemeral-storage': '20Gi' } } }),
      { settle: true },
    ],
    pods: [
      {
        target: deployment('transcoder', encode),
        limit: 2,
        behavior: evicted('Pod ephemeral local storage usage exceeds the total limit of containers 20Gi. '),
      },
    ],
    answer: { findings: [{ object: deployment('transcoder', encode), modes: [28] }], healthy: false },
  },
  {
    slug: 'captions-toleration-missing',
    description: 'The toleration that captions needs for the GPU node was removed.',
    changes: [
      {
        target: deployment('captions', encode),
        jsonPatch: [{ op: 'remove', path: '/spec/template/spec/tolerations' }],
      },
    ],
    refused: missingFromClusterInfoDump,
    answer: { findings: [{ object: deployment('captions', encode), modes: [31] }], healthy: false },
  },
  {
    slug: 'transcoder-request-exceeds-nodes',
    description: 'The transcoder requests 48 CPUs, but the largest node has 32.',
    changes: [patchContainer(deployment('transcoder', encode), { resources: { requests: { cpu: '48' } } })],
    answer: { findings: [{ object: deployment('transcoder', encode), modes: [29] }], healthy: false },
  },
  {
    slug: 'packager-pull-rate-limited',
    description: 'The packager image pull exceeds the Docker Hub rate limit for anonymous users.',
    changes: [setImage(deployment('packager', encode), 'docker.io/google/shaka-packager:v3.5.0')],
    pods: [
      {
        target: deployment('packager', encode),
        select: 'new',
        behavior: imagePullError(
          'failed to pull and unpack image "{image}": failed to copy: httpReadSeeker: failed open: unexpected status code https://registry-1.docker.io/v2/google/shaka-packager/manifests/sha256:9a1f6bb2: 429 Too Many Requests - Server message: toomanyrequests: You have reached your unauthenticated pull rate limit. https://www.docker.com/increase-rate-limit',
        ),
      },
    ],
    answer: { findings: [{ object: deployment('packager', encode), modes: [13] }], healthy: false },
  },
  {
    slug: 'inspector-wrong-dependency-namespace',
    description:
      'The inspector pods are ready, but uploads stall because the object store hostname has the wrong namespace.',
    changes: [setEnv(deployment('inspector', ingest), { S3_ENDPOINT: 'http://minio.vod-storage:9000' })],
    pods: [
      {
        target: deployment('inspector', ingest),
        select: 'new',
        behavior: runningPod({
          log: [
            'ERROR:inspector:asset a8816 failed, requeued',
            'botocore.exceptions.EndpointConnectionError: Could not connect to the endpoint URL: "http://minio.vod-storage:9000/uploads/a8816.mov"',
          ],
        }),
      },
    ],
    answer: {
      findings: [{ object: deployment('inspector', ingest), modes: [110] }],
      affected: [`StatefulSet ${ingest}/minio`],
      healthy: false,
    },
  },
  {
    slug: 'object-store-is-full',
    description: 'The MinIO volume is full, so uploads fail.',
    metrics: [
      timeSeries({ namespace: ingest, claim: 'data-minio-0' }, 'volume_used_percent', 98.2, 99.8, 60),
      timeSeries({ namespace: ingest, workload: 'upload-gateway' }, 'request_success_percent', 99.8, 41, 15),
    ],
    pods: [
      {
        target: `StatefulSet ${ingest}/minio`,
        behavior: runningPod({
          since: 12900,
          log: [
            'API: PutObject(bucket=uploads, object=a8816.mov)',
            'Error: Storage reached its minimum free drive threshold. (cmd.StorageFull)',
          ],
        }),
      },
      {
        target: deployment('upload-gateway', ingest),
        behavior: runningPod({
          since: 12900,
          log: [
            errorLog(
              'put uploads/a8816.mov: Storage backend has reached its minimum free drive threshold. Please delete a few objects to proceed.',
            ),
          ],
        }),
      },
    ],
    answer: {
      findings: [
        {
          object: `PersistentVolumeClaim ${ingest}/data-minio-0`,
          modes: [74],
          or: [{ object: `StatefulSet ${ingest}/minio`, modes: [74] }],
        },
      ],
      affected: [deployment('upload-gateway', ingest), deployment('inspector', ingest)],
      healthy: false,
    },
  },
  {
    slug: 'origin-sidecar-port-conflict',
    description: 'A new nginx sidecar cannot start because origin already uses its port.',
    changes: [
      patchPodSpec(deployment('origin'), {
        containers: [
          { name: 'warmer', image: 'docker.io/library/nginx:1.29.1', ports: [{ name: 'warm', containerPort: 8080 }] },
        ],
      }),
    ],
    pods: [
      {
        target: deployment('origin'),
        select: 'new',
        behavior: crashLoop({
          container: 'warmer',
          exitCode: 1,
          log: [
            '2026/09/11 20:33:10 [emerg] 1#1: bind() to 0.0.0.0:8080 failed (98: Address in use)',
            'nginx: [emerg] bind() to 0.0.0.0:8080 failed (98: Address in use)',
            'nginx: [emerg] still could not bind()',
          ],
        }),
      },
    ],
    refused: missingFromClusterInfoDump,
    answer: { findings: [{ object: deployment('origin'), modes: [93] }], healthy: false },
  },
  {
    slug: 'load-balancer-quota',
    description: 'A new Service stays pending because the account has reached its load balancer quota.',
    changes: [
      {
        create: buildManifest(`Service ${delivery}/partners`, {
          spec: {
            type: 'LoadBalancer',
            selector: { run: 'player-api' },
            ports: [{ name: 'http', port: 80, targetPort: 'http' }],
          },
        }),
      },
    ],
    events: [
      {
        target: `Service ${delivery}/partners`,
        type: 'Normal',
        reason: 'EnsuringLoadBalancer',
        message: 'Ensuring load balancer',
        source: 'service-controller',
        count: 8,
      },
      {
        target: `Service ${delivery}/partners`,
        reason: 'SyncLoadBalancerFailed',
        message:
          'Error syncing load balancer: failed to ensure load balancer: error creating load balancer: "TooManyLoadBalancers: The maximum number of load balancers has been reached.\\n\\tstatus code: 400, request id: 5e0f0a4e-52a4"',
        source: 'service-controller',
        count: 8,
      },
    ],
    answer: { findings: [{ object: `Service ${delivery}/partners`, modes: [47] }], healthy: false },
  },
  {
    slug: 'postgres-standby-after-failover',
    description: 'After a failover, PostgreSQL is ready but runs as a standby and rejects writes.',
    pods: [
      {
        target: deployment('history'),
        behavior: runningPod({
          since: 12900,
          log: [
            errorLog('save position: ERROR: cannot execute INSERT in a read-only transaction (SQLSTATE 25006)'),
            errorLog('save position: ERROR: cannot execute INSERT in a read-only transaction (SQLSTATE 25006)'),
          ],
        }),
      },
      {
        target: `StatefulSet ${delivery}/postgres`,
        behavior: runningPod({
          since: 30,
          log: [
            '2026-09-11 20:16:02.118 UTC [29] LOG:  entering standby mode',
            '2026-09-11 20:16:02.204 UTC [1] LOG:  database system is ready to accept read-only connections',
            '2026-09-11 20:34:11.870 UTC [812] ERROR:  cannot execute INSERT in a read-only transaction',
          ],
        }),
      },
    ],
    metrics: [timeSeries(deliveryLabels('history'), 'request_success_percent', 99.9, 58)],
    calls: [tracedCall('player-api', 'history', 13, 42)],
    answer: {
      findings: [{ object: `StatefulSet ${delivery}/postgres`, modes: [99] }],
      affected: [deployment('history'), player],
      healthy: false,
    },
  },
  {
    slug: 'inspector-already-fixed',
    description:
      'A faulty inspector release was replaced an hour ago, leaving only events. The idle captions worker is scaled to zero.',
    minutes: 55,
    changes: [
      setImage(deployment('inspector', ingest), `${registry}/inspector:2026.36`),
      scale(deployment('captions', encode), 0),
    ],
    events: [
      {
        target: `Pod ${ingest}/inspector-5b8d-7kqzm`,
        reason: 'BackOff',
        message:
          'Back-off restarting failed container inspector in pod inspector-5b8d-7kqzm_vod-ingest(0b7c1f3e-2d55-4f0a-9f0e-5a1d4f7b8c21)',
        count: 17,
        since: 59,
        minutesAgo: 56,
      },
    ],
    answer: { findings: [], healthy: true },
  },
  {
    slug: 'truncated-snapshot',
    description: 'Playback fails, but the snapshot is incomplete and contains no workloads.',
    changes: [restart(deployment('license'))],
    pods: [
      {
        target: deployment('license'),
        select: 'new',
        behavior: readinessFailure('HTTP probe failed with statuscode: 500'),
      },
    ],
    minutes: 7,
    refused: {
      Pod: 'not collected',
      Deployment: 'not collected',
      ReplicaSet: 'not collected',
      StatefulSet: 'not collected',
      DaemonSet: 'not collected',
      Event: 'not collected',
      EndpointSlice: 'not collected',
    },
    answer: { findings: [], healthy: false, evidenceGaps: ['Pod', 'Deployment'] },
  },
  {
    slug: 'rabbitmq-recovered-after-update',
    description: 'RabbitMQ restarted for an update. Its clients logged errors briefly and reconnected.',
    minutes: 45,
    changes: [setImage(`StatefulSet ${ingest}/rabbitmq`, 'docker.io/library/rabbitmq:4.1.4-management')],
    pods: [
      {
        target: deployment('upload-gateway', ingest),
        behavior: runningPod({
          since: 12900,
          log: [
            'time="2026-09-11T19:50:31Z" level=error msg="publish: dial tcp: lookup rabbitmq.vod-ingest: no such host"',
            'time="2026-09-11T19:50:41Z" level=error msg="publish: dial tcp 10.72.14.3:5672: connect: connection refused"',
            'time="2026-09-11T19:50:56Z" level=info msg="connected to queue" attempts=4',
            'time="2026-09-11T20:34:12Z" level=info msg="upload accepted" asset=a8817',
          ],
        }),
      },
    ],
    answer: { findings: [], healthy: true },
  },
  {
    slug: 'reels-healthy-traffic-peak',
    description: 'Traffic tripled and the player API scaled up, with slightly higher latency and no failures.',
    changes: [scale(player, 4)],
    overrides: [
      { target: `HorizontalPodAutoscaler ${delivery}/player-api`, patch: { status: playerHpaStatus(4, 61) } },
    ],
    metrics: [
      ...['player-api', 'catalog', 'license', 'history', 'recommender', 'origin'].flatMap((workload, index) => [
        timeSeries(deliveryLabels(workload), 'requests_per_second', 120, 350, 25),
        timeSeries(deliveryLabels(workload), 'cpu_cores', 0.3, 0.8, 25),
        timeSeries(
          deliveryLabels(workload),
          'request_latency_p90_milliseconds',
          [85, 31, 22, 12, 44, 9][index] ?? 9,
          [98, 35, 24, 13, 51, 10][index],
          25,
        ),
      ]),
    ],
    answer: { findings: [], healthy: true },
  },
];
