import type { TraceEdge } from '../../../../src/contracts/diagnosis/signals.ts';
import { metricPair } from '../../applications/parcels.ts';
import { crashLoop, imagePullError, oomKilled, restartedByProbe, runningPod } from '../../kubelet/behaviors.ts';
import type { Scenario } from '../../scenario.ts';
import { patchContainer, restart, setImage } from '../helpers.ts';

/** Node faults that affect every pod on the node. */
export const parcelsNodes: readonly Scenario[] = [
  {
    slug: 'parcels-node-packet-loss',
    description: 'Packet loss on one node slows every pod on it.',
    metrics: [
      // These services run on the faulty node in the recorded baseline.
      ...['tariffs', 'maps', 'slots', 'sms', 'photos', 'login', 'carriers', 'search-index'].flatMap((service, index) =>
        metricPair(service, 'request_latency_p90_milliseconds', 24 + index, 890 + index * 40),
      ),
      ...['ip-10-1-4-21', 'ip-10-1-4-22', 'ip-10-1-5-23'].flatMap((node, index) =>
        [1, index === 2 ? 412 : 1].map((value, window) => ({
          name: 'network_retransmissions_per_second',
          labels: { node, window: window === 0 ? 'baseline' : 'current' },
          value,
        })),
      ),
    ],
    answer: { findings: [{ object: 'Node ip-10-1-5-23', modes: [103] }], healthy: false },
  },
];

const ns = 'parcels-prod';
const deployment = (name: string): string => `Deployment ${ns}/${name}`;
const tracedCall = (from: string, to: string, p90Milliseconds: number, errorPercent = 0.1): TraceEdge => ({
  from,
  to,
  namespace: ns,
  callsPerSecond: 12,
  errorPercent,
  p90Milliseconds,
});
const errorLog = (message: string): string =>
  `{"severity":"ERROR","time":"2026-04-21T07:39:31Z","message":"${message}"}`;
const pythonTraceback = (last: string): string[] => [
  'Traceback (most recent call last):',
  '  File "/srv/app/main.py", line 41, in <module>',
  '    app = create_app()',
  '  File "/srv/app/factory.py", line 17, in create_app',
  last,
];

/** Latency, resource and registry scenarios for the parcel carrier. */
export const parcelsScenarios: readonly Scenario[] = [
  {
    slug: 'zones-network-latency',
    description: 'Network latency on the otherwise healthy zones pod slows pricing, booking and the gateway.',
    metrics: [
      ...metricPair('zones', 'request_latency_p90_milliseconds', 22, 2040),
      ...metricPair('pricing', 'request_latency_p90_milliseconds', 31, 2110),
      ...metricPair('booking', 'request_latency_p90_milliseconds', 40, 2180),
      ...metricPair('gateway', 'request_latency_p90_milliseconds', 20, 1420),
      ...metricPair('zones', 'cpu_cores', 0.02, 0.018),
    ],
    calls: [
      tracedCall('pricing', 'zones', 2031),
      tracedCall('booking', 'pricing', 2108),
      tracedCall('gateway', 'booking', 2176),
    ],
    answer: {
      findings: [{ object: deployment('zones'), modes: [91, 103] }],
      affected: [deployment('pricing'), deployment('booking'), deployment('gateway')],
      healthy: false,
    },
  },
  {
    slug: 'customers-release-errors',
    description: 'The new customers release is ready but fails a third of its requests.',
    changes: [setImage(deployment('customers'), 'registry.parcels.example/prod/customers:11.0.0')],
    pods: [
      {
        target: deployment('customers'),
        behavior: runningPod({
          log: [
            errorLog("TypeError: Cannot read properties of undefined (reading 'street')"),
            errorLog('500 GET /v1/customers/311'),
          ],
        }),
      },
    ],
    metrics: [
      ...metricPair('customers', 'request_success_percent', 99.9, 66.1),
      ...metricPair('booking', 'request_success_percent', 99.8, 81),
      ...metricPair('customers', 'log_error_lines', 1, 940),
    ],
    calls: [
      tracedCall('booking', 'customers', 26, 34),
      tracedCall('claims', 'customers', 25, 33),
      tracedCall('gateway', 'booking', 41, 19),
    ],
    answer: {
      findings: [{ object: deployment('customers'), modes: [114] }],
      affected: [deployment('booking'), deployment('claims'), deployment('gateway')],
      healthy: false,
    },
  },
  {
    slug: 'search-index-is-throttled',
    description: 'A 100m CPU limit throttles search-index.',
    changes: [patchContainer(deployment('search-index'), { resources: { limits: { cpu: '100m' } } })],
    metrics: [
      ...metricPair('search-index', 'cpu_throttled_seconds', 0, 41, 'seconds'),
      ...metricPair('search-index', 'cpu_cores', 0.34, 0.1),
      ...metricPair('search-index', 'request_latency_p90_milliseconds', 55, 1900),
      ...metricPair('search', 'request_latency_p90_milliseconds', 60, 1960),
    ],
    calls: [tracedCall('search', 'search-index', 1890), tracedCall('gateway', 'search', 1950)],
    answer: {
      findings: [{ object: deployment('search-index'), modes: [26] }],
      affected: [deployment('search'), deployment('gateway')],
      healthy: false,
    },
  },
  {
    slug: 'gateway-pull-rate-limited',
    description: 'The restarted gateway cannot pull its image because of a registry rate limit.',
    changes: [restart(deployment('gateway'))],
    pods: [{ target: deployment('gateway'), select: 'new', behavior: imagePullError('limited') }],
    answer: {
      findings: [{ object: deployment('gateway'), modes: [13] }],
      healthy: false,
      forbidden: [{ modes: [11, 12], reason: 'other pods are running the same image' }],
    },
  },
  {
    slug: 'registry-dns-failure',
    description: 'The private registry hostname does not resolve, so three new releases cannot start.',
    changes: ['flags', 'audit', 'sms'].map((name) =>
      setImage(deployment(name), `registry.parcels.example/prod/${name}:9.0.0`),
    ),
    pods: ['flags', 'audit', 'sms'].map((name) => ({
      target: deployment(name),
      select: 'new' as const,
      behavior: imagePullError('unresolved'),
    })),
    answer: {
      findings: [
        {
          object: deployment('audit'),
          modes: [14, 112],
          or: ['flags', 'sms'].map((name) => ({ object: deployment(name), modes: [14, 112] })),
        },
      ],
      healthy: false,
      forbidden: [{ modes: [11], reason: 'the registry was unreachable, so the tags may exist' }],
    },
  },
  {
    slug: 'tokens-leaks-memory',
    description: 'A memory leak causes tokens to be OOMKilled every few hours. It is ready in between.',
    minutes: 40,
    pods: [
      {
        target: deployment('tokens'),
        behavior: runningPod({
          restarts: 6,
          since: 160,
          lastTermination: { exitCode: 137, reason: 'OOMKilled', minutesAgo: 161, ranMinutes: 410 },
        }),
      },
    ],
    metrics: [
      {
        name: 'memory_bytes',
        labels: { namespace: ns, service: 'tokens' },
        unit: 'bytes',
        // One day of half-hourly samples. Usage grows by 6.2 MB per sample and resets to 12 MB on restart.
        values: Array.from({ length: 48 }, (_, index) => [1776670800 + index * 1800, 12e6 + (index % 14) * 6.2e6]),
      },
    ],
    answer: { findings: [{ object: deployment('tokens'), modes: [27, 1] }], healthy: false },
  },
  {
    slug: 'crash-with-unrelated-probe-failures',
    description:
      'A file missing from the new image crashes currency. Intermittent photos probe failures are unrelated.',
    changes: [setImage(deployment('currency'), 'registry.parcels.example/prod/currency:2.0.0')],
    pods: [
      {
        target: deployment('currency'),
        select: 'new',
        behavior: crashLoop({
          exitCode: 1,
          log: pythonTraceback("FileNotFoundError: [Errno 2] No such file or directory: '/srv/app/rates.json'"),
        }),
      },
      {
        target: deployment('photos'),
        behavior: runningPod({
          since: 13000,
          events: [
            {
              reason: 'Unhealthy',
              message: 'Readiness probe failed: HTTP probe failed with statuscode: 503',
              count: 411,
              since: 59,
              minutesAgo: 2,
            },
          ],
        }),
      },
    ],
    answer: {
      findings: [{ object: deployment('currency'), modes: [3, 114, 49] }],
      healthy: false,
      forbidden: [{ object: deployment('photos'), reason: 'it is ready, and its probe failures predate the incident' }],
    },
  },
  {
    slug: 'addresses-startup-probe-too-short',
    description: 'The startup probe allows 20 seconds, but addresses needs a minute to load its index.',
    changes: [
      patchContainer(deployment('addresses'), {
        startupProbe: { httpGet: { path: '/healthz', port: 'http' }, periodSeconds: 5, failureThreshold: 4 },
      }),
    ],
    pods: [
      {
        target: deployment('addresses'),
        select: 'new',
        behavior: restartedByProbe(
          'Startup',
          'Get "http://{ip}:8080/healthz": dial tcp {ip}:8080: connect: connection refused',
          {
            exitCode: 137,
            log: ['loading address index (1 of 4)'],
          },
        ),
      },
    ],
    answer: {
      findings: [{ object: deployment('addresses'), modes: [10, 8] }],
      healthy: false,
      forbidden: [{ modes: [1], reason: 'the memory limit was not reached' }],
    },
  },
  {
    slug: 'barcodes-oom-cascade',
    description: 'A lower memory limit causes barcodes to be OOMKilled, which affects labels, returns and booking.',
    changes: [
      patchContainer(deployment('barcodes'), {
        resources: { limits: { memory: '24Mi' }, requests: { memory: '24Mi' } },
      }),
    ],
    pods: [
      { target: deployment('barcodes'), behavior: oomKilled({ log: ['INFO:     Started server process [1]'] }) },
      {
        target: deployment('labels'),
        behavior: runningPod({ since: 12900, log: [errorLog('barcodes: connect ECONNREFUSED 10.96.3.3:8080')] }),
      },
      { target: deployment('booking'), behavior: runningPod({ since: 12900, log: [errorLog('labels answered 502')] }) },
    ],
    calls: [
      tracedCall('labels', 'barcodes', 30, 60),
      tracedCall('booking', 'labels', 33, 58),
      tracedCall('returns', 'labels', 33, 58),
      tracedCall('gateway', 'booking', 50, 40),
    ],
    answer: {
      findings: [{ object: deployment('barcodes'), modes: [1] }],
      affected: [deployment('labels'), deployment('booking'), deployment('returns'), deployment('gateway')],
      healthy: false,
    },
  },
  { slug: 'parcels-healthy', description: 'The cluster is healthy.', answer: { findings: [], healthy: true } },
  {
    slug: 'parcels-healthy-traffic-peak',
    description: 'Traffic quadruples in the morning peak, with slightly higher latency and no failures.',
    metrics: ['gateway', 'booking', 'pricing', 'customers', 'tracking', 'labels', 'slots'].flatMap((service) => [
      ...metricPair(service, 'requests_per_second', 12, 49),
      ...metricPair(service, 'request_latency_p90_milliseconds', 30, 38),
    ]),
    answer: { findings: [], healthy: true },
  },
];
