import {
  delivery,
  deliveryLabels,
  ingest,
  nodeName,
  playerHpaStatus,
  registry,
  timeSeries,
  tracedCall,
} from '../../applications/reels.ts';
import { crashLoop, runningPod } from '../../kubelet/behaviors.ts';
import type { Scenario } from '../../scenario.ts';
import { patchContainer, setImage } from '../helpers.ts';

const deployment = (name: string): string => `Deployment ${delivery}/${name}`;
const player = deployment('player-api');
const latency = 'request_latency_p90_milliseconds';
const successRate = 'request_success_percent';
const tcpCheck = (from: string, name: string, port: number, ok: boolean, namespace = delivery) => ({
  type: 'tcp' as const,
  from: { node: from },
  target: { kind: 'Service', namespace, name, port },
  ok,
  ...(!ok && { message: 'dial tcp: i/o timeout' }),
});

/** User-facing latency and errors while nearly all pods are ready. */
export const reelsUserFacing: readonly Scenario[] = [
  {
    slug: 'license-network-latency',
    description: 'Network latency on the lightly loaded license pods slows the player API.',
    metrics: [
      timeSeries(deliveryLabels('license'), latency, 22, 1850),
      timeSeries(deliveryLabels('license'), 'cpu_cores', 0.3, 0.24),
      timeSeries(deliveryLabels('player-api'), latency, 85, 1990),
    ],
    calls: [tracedCall('player-api', 'license', 1870, 0.4)],
    answer: { findings: [{ object: deployment('license'), modes: [91] }], affected: [player], healthy: false },
  },
  {
    slug: 'catalog-release-errors',
    description: 'Release 65 of catalog is ready but fails a fifth of its requests.',
    changes: [setImage(deployment('catalog'), `${registry}/catalog:65`)],
    pods: [
      {
        target: deployment('catalog'),
        select: 'new',
        behavior: runningPod({
          log: [
            '20:33:41.120 [eventLoopGroupProxy-4-2] ERROR ktor.application - 500 Internal Server Error: GET - /titles/80411',
            'java.lang.NullPointerException: getString("synopsis") must not be null',
            '\tat tv.reels.catalog.TitleRepository.toTitle(TitleRepository.kt:88)',
          ],
        }),
      },
    ],
    metrics: [
      timeSeries(deliveryLabels('catalog'), successRate, 99.9, 79),
      timeSeries(deliveryLabels('player-api'), successRate, 99.9, 84),
    ],
    calls: [tracedCall('player-api', 'catalog', 33, 21)],
    answer: { findings: [{ object: deployment('catalog'), modes: [114] }], affected: [player], healthy: false },
  },
  {
    slug: 'recommender-cpu-throttled',
    description: 'A 100m CPU limit throttles recommender.',
    changes: [
      patchContainer(deployment('recommender'), { resources: { requests: { cpu: '100m' }, limits: { cpu: '100m' } } }),
    ],
    metrics: [
      timeSeries(deliveryLabels('recommender'), 'cpu_throttled_percent', 0.4, 91),
      timeSeries(deliveryLabels('recommender'), 'cpu_cores', 0.3, 0.1),
      timeSeries(deliveryLabels('recommender'), latency, 44, 2400),
      timeSeries(deliveryLabels('player-api'), latency, 85, 2510),
    ],
    calls: [tracedCall('player-api', 'recommender', 2430, 3)],
    answer: { findings: [{ object: deployment('recommender'), modes: [26] }], affected: [player], healthy: false },
  },
  {
    slug: 'player-hpa-at-maximum',
    description: 'The player API is overloaded while its HPA is at maxReplicas.',
    minutes: 35,
    changes: [{ target: player, patch: { spec: { replicas: 5 } } }],
    overrides: [
      { target: `HorizontalPodAutoscaler ${delivery}/player-api`, patch: { status: playerHpaStatus(5, 178, 14) } },
    ],
    metrics: [
      timeSeries(deliveryLabels('player-api'), 'requests_per_second', 120, 810, 35),
      timeSeries(deliveryLabels('player-api'), 'cpu_cores', 0.3, 1.8, 35),
      timeSeries(deliveryLabels('player-api'), latency, 85, 940, 30),
    ],
    answer: {
      findings: [{ object: `HorizontalPodAutoscaler ${delivery}/player-api`, modes: [78] }],
      affected: [player],
      healthy: false,
    },
  },
  {
    slug: 'reels-node-packet-loss',
    description: 'The network interface of one node drops packets, which slows every pod on it.',
    metrics: [
      ...['1-17', '2-33', '3-90'].map((name) =>
        timeSeries({ node: nodeName(name) }, 'network_retransmissions_per_second', 1.2, name === '2-33' ? 410 : 1.3),
      ),
      timeSeries(deliveryLabels('player-api'), latency, 85, 760),
      timeSeries(deliveryLabels('catalog'), latency, 31, 520),
      timeSeries(deliveryLabels('history'), latency, 12, 480),
    ],
    checks: [
      tcpCheck(nodeName('2-33'), 'catalog', 80, false),
      tcpCheck(nodeName('2-33'), 'rabbitmq', 5672, false, ingest),
      {
        type: 'tcp',
        from: { node: nodeName('1-17') },
        target: { kind: 'Node', name: nodeName('2-33'), port: 10250 },
        ok: false,
        message: 'dial tcp: i/o timeout',
      },
      tcpCheck(nodeName('1-17'), 'catalog', 80, true),
      tcpCheck(nodeName('3-90'), 'rabbitmq', 5672, true, ingest),
      { type: 'node-service', target: { kind: 'Node', name: nodeName('2-33'), service: 'kube-proxy' }, ok: true },
    ],
    answer: {
      findings: [{ object: `Node ${nodeName('2-33')}`, modes: [103] }],
      affected: [player, deployment('catalog'), deployment('history')],
      healthy: false,
    },
  },
  {
    slug: 'reels-kube-proxy-crash',
    description:
      'kube-proxy crashes on one node, which breaks Service routing there. Earlier worker restarts are unrelated.',
    pods: [
      {
        target: 'DaemonSet kube-system/kube-proxy',
        node: nodeName('3-90'),
        behavior: crashLoop({
          exitCode: 1,
          log: [
            'E0911 20:32:51.730219       1 server.go:558] "Error running ProxyServer" err="open /proc/sys/net/netfilter/nf_conntrack_max: permission denied"',
          ],
        }),
      },
      {
        target: 'Deployment vod-ingest/inspector',
        limit: 1,
        behavior: runningPod({
          restarts: 5,
          since: 190,
          lastTermination: { exitCode: 1, reason: 'Error', minutesAgo: 191, ranMinutes: 30 },
        }),
      },
    ],
    checks: [
      {
        type: 'node-service',
        target: { kind: 'Node', name: nodeName('3-90'), service: 'kube-proxy' },
        ok: false,
        message: 'not running',
      },
      tcpCheck(nodeName('3-90'), 'license', 80, false),
      tcpCheck(nodeName('3-90'), 'catalog', 80, false),
      tcpCheck(nodeName('1-17'), 'license', 80, true),
    ],
    answer: {
      findings: [
        {
          object: 'DaemonSet kube-system/kube-proxy',
          modes: [100],
          or: [{ object: `Node ${nodeName('3-90')}`, modes: [100] }],
        },
      ],
      affected: [deployment('license'), deployment('catalog')],
      healthy: false,
      forbidden: [{ object: 'Deployment vod-ingest/inspector', reason: 'it has been healthy for three hours' }],
    },
  },
  {
    slug: 'history-memory-leak',
    description: 'Since a release nine days ago, a memory leak causes history to be OOMKilled every three hours.',
    pods: [
      {
        target: deployment('history'),
        behavior: runningPod({
          restarts: 70,
          since: 128,
          lastTermination: { exitCode: 137, reason: 'OOMKilled', minutesAgo: 128.2, ranMinutes: 181 },
          events: [
            {
              type: 'Normal',
              reason: 'Pulled',
              message: 'Container image "{image}" already present on machine',
              count: 70,
              minutesAgo: 128,
              since: 12700,
            },
          ],
        }),
      },
    ],
    metrics: [
      {
        name: 'memory_percent',
        labels: deliveryLabels('history'),
        values: Array.from({ length: 24 }, (_, index) => [
          Date.parse('2026-09-11T20:35:00Z') / 1000 - (23 - index) * 300,
          Math.round(24 + index * 2.1),
        ]),
      },
    ],
    answer: { findings: [{ object: deployment('history'), modes: [27, 1] }], healthy: false },
  },
];
