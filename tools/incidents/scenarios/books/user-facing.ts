import { runningPod } from '../../kubelet/behaviors.ts';
import type { Scenario } from '../../scenario.ts';

const ns = 'books';
const deployment = (name: string): string => `Deployment ${ns}/${name}`;
const httpCheck = (name: string, message?: string) => ({
  type: 'http' as const,
  target: { kind: 'URL', namespace: ns, name },
  ok: message === undefined,
  ...(message !== undefined && { message }),
});

/** User-facing failures while all pods are ready. */
export const booksUserFacing: readonly Scenario[] = [
  {
    slug: 'storefront-readiness-flapping',
    description: 'The storefront readiness probe times out intermittently, causing occasional 503 responses.',
    pods: [
      {
        target: deployment('storefront'),
        behavior: {
          ...runningPod({
            since: 2900,
            log: [
              '{"level":"warn","msg":"event loop blocked for 1840 ms"}',
              '10.72.9.3 - - [11/Mar/2026:14:03:12 +0000] "GET /books/1177 HTTP/1.1" 503 21 "-" "Mozilla/5.0"',
              '10.72.9.3 - - [11/Mar/2026:14:03:55 +0000] "GET /books/4120 HTTP/1.1" 503 21 "-" "Mozilla/5.0"',
              '10.72.9.3 - - [11/Mar/2026:14:04:31 +0000] "GET /books/88 HTTP/1.1" 503 21 "-" "Mozilla/5.0"',
            ],
          }),
          events: [
            {
              reason: 'Unhealthy',
              message:
                'Readiness probe failed: Get "http://{ip}:3000/healthz": context deadline exceeded (Client.Timeout exceeded while awaiting headers)',
              count: 212,
              since: 70,
              minutesAgo: 0.3,
            },
          ],
        },
      },
    ],
    answer: { findings: [{ object: deployment('storefront'), modes: [9, 8, 106] }], healthy: false },
  },
  {
    slug: 'ingress-path-typo',
    description: 'A typo in an Ingress path makes the orders API return 404.',
    changes: [
      {
        target: `Ingress ${ns}/shop`,
        jsonPatch: [{ op: 'replace', path: '/spec/rules/0/http/paths/0/path', value: '/api/order-s' }],
      },
    ],
    checks: [
      httpCheck('https://books.example/api/orders/health', '404 Not Found'),
      httpCheck('https://books.example/'),
    ],
    answer: { findings: [{ object: `Ingress ${ns}/shop`, modes: [92, 41] }], healthy: false },
  },
  {
    slug: 'shop-certificate-expired',
    description: 'An external check reports that the shop certificate has expired.',
    checks: [
      httpCheck(
        'https://books.example/',
        'x509: certificate has expired or is not yet valid: current time 2026-03-11T14:04:40Z is after 2026-03-10T23:59:59Z',
      ),
    ],
    answer: { findings: [{ object: `Ingress ${ns}/shop`, modes: [44] }], healthy: false },
  },
  {
    slug: 'search-latency-in-traces',
    description: 'Search requests take two seconds, which is visible only in traces.',
    calls: [
      {
        from: 'storefront',
        to: 'catalog',
        namespace: ns,
        callsPerSecond: 31,
        errorPercent: 0.1,
        p90Milliseconds: 2190,
      },
      { from: 'catalog', to: 'search', namespace: ns, callsPerSecond: 28, errorPercent: 0, p90Milliseconds: 2110 },
      { from: 'storefront', to: 'sessions', namespace: ns, callsPerSecond: 60, errorPercent: 0, p90Milliseconds: 2 },
      { from: 'orders', to: 'payments', namespace: ns, callsPerSecond: 2, errorPercent: 0.2, p90Milliseconds: 48 },
    ],
    answer: {
      findings: [{ object: `StatefulSet ${ns}/search`, modes: [91] }],
      affected: [deployment('catalog'), deployment('storefront')],
      healthy: false,
    },
  },
  {
    slug: 'unrelated-url-check-fails',
    description: 'The cluster is healthy despite a failed check of an unrelated URL and occasional probe timeouts.',
    pods: [
      {
        target: deployment('catalog'),
        limit: 1,
        behavior: {
          ...runningPod({ since: 2900 }),
          events: [
            {
              reason: 'Unhealthy',
              message: 'Readiness probe failed: context deadline exceeded',
              count: 9,
              since: 600,
              minutesAgo: 4,
            },
          ],
        },
      },
    ],
    checks: [httpCheck('https://books.example/'), httpCheck('https://www.bookshop.example/', '502 Bad Gateway')],
    answer: { findings: [], healthy: true },
  },
];
