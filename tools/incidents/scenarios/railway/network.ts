import { tracedCall, workloadMetrics } from '../../applications/railway/traffic.ts';
import { runningPod } from '../../kubelet/behaviors.ts';
import { buildManifest } from '../../manifests.ts';
import type { Scenario } from '../../scenario.ts';
import { scale } from '../helpers.ts';

const deployment = (ref: string): string => `Deployment ${ref}`;
const uptimeMinutes = 9 * 1440;

/** Connection failures caused by NetworkPolicies, ports, selectors or scaling to zero. */
export const railwayNetwork: readonly Scenario[] = [
  {
    slug: 'network-policy-blocks-seats',
    description: 'A new NetworkPolicy blocks seats from reaching the connection pooler, which also affects booking.',
    changes: [
      {
        create: buildManifest('NetworkPolicy stores/pooler-callers', {
          spec: {
            podSelector: { matchLabels: { app: 'pooler' } },
            policyTypes: ['Ingress'],
            ingress: [
              {
                from: [
                  {
                    namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'ticketing' } },
                    podSelector: { matchLabels: { app: 'booking' } },
                  },
                ],
              },
            ],
          },
        }),
      },
    ],
    pods: [
      {
        target: deployment('ticketing/seats'),
        behavior: runningPod({
          since: uptimeMinutes,
          log: [
            '{"time":"2026-05-20T07:39:50.770Z","level":"ERROR","msg":"free seats","train":"IC-712","err":"failed to connect to `user=seats database=tickets`: 10.96.139.177:6432 (pooler.stores.svc): dial error: timeout: context deadline exceeded"}',
          ],
        }),
      },
      {
        target: deployment('ticketing/booking'),
        behavior: runningPod({
          since: uptimeMinutes,
          log: [
            '2026-05-20T07:39:50.781Z  WARN 1 --- [booking] [nio-8080-exec-2] ch.rail.booking.seats.SeatClient         : GET http://seats.ticketing.svc/v1/trains/IC-712/free: 500 Internal Server Error',
          ],
        }),
      },
    ],
    metrics: [
      ...workloadMetrics('ticketing/seats', { success: 0, p90: 5010 }),
      ...workloadMetrics('ticketing/booking', { success: 41, p90: 5080 }),
      ...workloadMetrics('front/portal', { success: 90, p90: 2400 }),
    ],
    calls: [
      tracedCall('seats', 'stores/pooler', { callsPerSecond: 0 }),
      tracedCall('refunds', 'stores/pooler', { callsPerSecond: 0 }),
      tracedCall('booking', 'ticketing/seats', { errorPercent: 100, p90Milliseconds: 5010 }),
      tracedCall('portal', 'ticketing/booking', { errorPercent: 59, p90Milliseconds: 5080 }),
    ],
    answer: {
      findings: [{ object: 'NetworkPolicy stores/pooler-callers', modes: [45] }],
      affected: [
        deployment('ticketing/seats'),
        deployment('ticketing/booking'),
        deployment('stores/pooler'),
        deployment('front/portal'),
      ],
      healthy: false,
    },
  },
  {
    slug: 'fleet-egress-blocks-dns',
    description: 'An egress policy in fleet allows only TCP application ports, which blocks DNS.',
    changes: [
      {
        create: buildManifest('NetworkPolicy fleet/only-inside', {
          spec: {
            podSelector: {},
            policyTypes: ['Egress'],
            egress: [
              {
                to: [{ namespaceSelector: {} }],
                ports: [80, 3000, 5672, 6379, 8080].map((port) => ({ protocol: 'TCP', port })),
              },
            ],
          },
        }),
      },
    ],
    pods: [
      {
        target: deployment('fleet/boards'),
        behavior: runningPod({
          since: uptimeMinutes,
          log: [
            '{"level":50,"time":1779262771204,"pid":1,"hostname":"{pod}","err":{"type":"TypeError","message":"fetch failed: getaddrinfo EAI_AGAIN positions","stack":"TypeError: fetch failed\\n    at node:internal/deps/undici/undici:13510:13\\ncaused by: Error: getaddrinfo EAI_AGAIN positions\\n    at GetAddrInfoReqWrap.onlookupall [as oncomplete] (node:dns:122:26)"},"msg":"no positions for 8503000"}',
          ],
        }),
      },
      {
        target: deployment('fleet/announcer'),
        behavior: runningPod({
          since: uptimeMinutes,
          log: [
            '2026-05-20 07:39:20,611 ERROR announcer.plan: next departures of 8503000 not known',
            "requests.exceptions.ConnectionError: HTTPConnectionPool(host='timetable', port=80): Max retries exceeded with url: /v1/stations/8503000/next (Caused by NameResolutionError(\"<urllib3.connection.HTTPConnection object at 0x7f2a9c1d3e10>: Failed to resolve 'timetable' ([Errno -3] Temporary failure in name resolution)\"))",
          ],
        }),
      },
    ],
    metrics: [
      ...workloadMetrics('fleet/boards', { success: 3, p90: 10010 }),
      ...workloadMetrics('fleet/positions', { rps: null, p90: null }),
    ],
    calls: [
      tracedCall('boards', 'fleet/positions', { callsPerSecond: 0 }),
      tracedCall('boards', 'fleet/timetable', { callsPerSecond: 0 }),
      tracedCall('gateway', 'fleet/boards', { errorPercent: 97, p90Milliseconds: 10010 }),
    ],
    answer: {
      findings: [{ object: 'NetworkPolicy fleet/only-inside', modes: [45] }],
      affected: [
        deployment('fleet/boards'),
        deployment('fleet/announcer'),
        deployment('fleet/positions'),
        deployment('fleet/timetable'),
      ],
      healthy: false,
      forbidden: [{ object: 'Deployment kube-system/coredns', reason: 'other namespaces resolve names' }],
    },
  },
  {
    slug: 'payment-wrong-target-port',
    description: 'The payment Service targets the unused metrics port 9464.',
    changes: [
      {
        target: 'Service ticketing/payment',
        jsonPatch: [{ op: 'replace', path: '/spec/ports/0/targetPort', value: 9464 }],
      },
    ],
    pods: [
      {
        target: deployment('ticketing/booking'),
        behavior: runningPod({
          since: uptimeMinutes,
          log: [
            '2026-05-20T07:39:12.006Z ERROR 1 --- [booking] [nio-8080-exec-1] ch.rail.booking.pay.PaymentClient        : 81Q4-77 not paid: I/O error on POST request for "http://payment.ticketing.svc/v1/authorise": Connect to http://payment.ticketing.svc:80 [payment.ticketing.svc/10.96.112.112] failed: Connection refused',
          ],
        }),
      },
    ],
    metrics: [
      ...workloadMetrics('ticketing/payment', { rps: null, p90: null, success: null, cpu: 0.002 }),
      ...workloadMetrics('ticketing/booking', { success: 78 }),
    ],
    calls: [
      tracedCall('booking', 'ticketing/payment', { errorPercent: 100, p90Milliseconds: 1 }),
      tracedCall('portal', 'ticketing/booking', { errorPercent: 22 }),
    ],
    answer: {
      findings: [{ object: 'Service ticketing/payment', modes: [39] }],
      affected: [deployment('ticketing/booking'), deployment('ticketing/payment')],
      healthy: false,
    },
  },
  {
    slug: 'boards-selector-typo',
    description: 'The boards Service selector has a typo. Earlier OOM kills of the cache are unrelated.',
    changes: [{ target: 'Service fleet/boards', patch: { spec: { selector: { app: 'board' } } } }],
    pods: [
      {
        target: deployment('stores/cache'),
        behavior: runningPod({
          restarts: 3,
          since: 1290,
          lastTermination: { exitCode: 137, reason: 'OOMKilled', minutesAgo: 1291, ranMinutes: 410 },
          log: ['1:M 19 May 2026 10:10:02.518 * Ready to accept connections tcp'],
        }),
      },
      {
        target: deployment('front/gateway'),
        behavior: runningPod({
          since: uptimeMinutes,
          log: [
            '2026/05/20 07:39:41 [error] 29#29: *1190277 connect() failed (111: Connection refused) while connecting to upstream, client: 10.72.0.14, server: , request: "GET /boards/8503000 HTTP/1.1", upstream: "http://10.96.126.11:80/boards/8503000", host: "tickets.rail.example"',
          ],
        }),
      },
    ],
    metrics: [
      ...workloadMetrics('fleet/boards', { rps: null, p90: null, success: null, cpu: 0.003 }),
      ...workloadMetrics('front/gateway', { success: 90.4 }),
    ],
    calls: [tracedCall('gateway', 'fleet/boards', { errorPercent: 100, p90Milliseconds: 1 })],
    answer: {
      findings: [{ object: 'Service fleet/boards', modes: [37] }],
      affected: [deployment('fleet/boards'), deployment('front/gateway')],
      healthy: false,
      forbidden: [{ object: deployment('stores/cache'), reason: "it has been healthy since yesterday's restart" }],
    },
  },
  {
    slug: 'timetable-scaled-to-zero',
    description: 'A nightly cost-saving script left timetable at zero replicas, and its clients fail.',
    minutes: 40,
    changes: [scale(deployment('fleet/timetable'), 0)],
    pods: [
      {
        target: deployment('front/portal'),
        behavior: runningPod({
          since: uptimeMinutes,
          log: [
            '{"level":50,"time":1779262712004,"pid":1,"hostname":"{pod}","req":{"method":"GET","url":"/trips?from=8503000&to=8507000"},"err":{"type":"TypeError","message":"fetch failed: connect ECONNREFUSED 10.96.243.25:80","stack":"TypeError: fetch failed\\n    at node:internal/deps/undici/undici:13510:13\\ncaused by: Error: connect ECONNREFUSED 10.96.243.25:80\\n    at TCPConnectWrap.afterConnect [as oncomplete] (node:net:1637:16)"},"msg":"request errored"}',
          ],
        }),
      },
      {
        target: deployment('fleet/boards'),
        behavior: runningPod({
          since: uptimeMinutes,
          log: [
            '{"level":40,"time":1779262730811,"pid":1,"hostname":"{pod}","msg":"showing the departures of 06:59, timetable does not answer"}',
          ],
        }),
      },
    ],
    metrics: [
      ...workloadMetrics('fleet/timetable', { rps: null, p90: null, success: null, cpu: null, memory: null }, 40),
      ...workloadMetrics('front/portal', { success: 72 }, 40),
      ...workloadMetrics('front/gateway', { success: 66 }, 40),
    ],
    calls: [
      tracedCall('portal', 'fleet/timetable', { errorPercent: 100, p90Milliseconds: 1 }),
      tracedCall('gateway', 'fleet/timetable', { errorPercent: 100, p90Milliseconds: 1 }),
      tracedCall('boards', 'fleet/timetable', { errorPercent: 100, p90Milliseconds: 1 }),
      tracedCall('timetable', 'stores/cache', { callsPerSecond: 0 }),
      tracedCall('gateway', 'front/portal', { errorPercent: 28 }),
    ],
    answer: {
      findings: [{ object: deployment('fleet/timetable'), modes: [95] }],
      affected: [deployment('front/portal'), deployment('fleet/boards'), deployment('front/gateway')],
      healthy: false,
    },
  },
];
