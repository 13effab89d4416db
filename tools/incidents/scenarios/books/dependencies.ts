import { crashLoop, oomKilled, readinessFailure, runningPod } from '../../kubelet/behaviors.ts';
import type { Scenario } from '../../scenario.ts';
import { patchContainer, scale, setMemory } from '../helpers.ts';

const deployment = (name: string): string => `Deployment books/${name}`;
const connectionRefused = (host: string, port: number): string[] => [
  `2026-03-11T14:04:31.118Z ERROR 1 --- [nio-8080-exec-2] c.p.web.Errors : request failed`,
  `java.net.ConnectException: Connection refused: ${host}/10.96.14.7:${port}`,
  '\tat java.base/sun.nio.ch.Net.pollConnect(Native Method)',
  '\tat java.base/sun.nio.ch.NioSocketImpl.connect(NioSocketImpl.java:592)',
];
const storefrontErrors = (host: string, code: string, port: number): string[] => [
  '{"level":"info","msg":"listening on :3000"}',
  `{"level":"error","msg":"fetch failed","cause":{"code":"${code}","syscall":"connect","address":"${host}","port":${port}},"url":"http://${host}/v1/list"}`,
  `{"level":"error","msg":"GET /books 502","err":"upstream ${host}: ${code}"}`,
];

/** Service, Ingress and dependency failures. */
export const booksDependencies: readonly Scenario[] = [
  {
    slug: 'payments-probe-wrong-port',
    description: 'The payments readiness probe targets a closed port.',
    changes: [patchContainer(deployment('payments'), { readinessProbe: { tcpSocket: { port: 9091 } } })],
    pods: [
      {
        target: deployment('payments'),
        select: 'new',
        behavior: readinessFailure('dial tcp {ip}:9091: connect: connection refused', {
          log: ['{"level":"info","ts":"2026-03-11T13:48:02Z","msg":"grpc server listening","addr":":9090"}'],
        }),
      },
    ],
    answer: { findings: [{ object: deployment('payments'), modes: [106, 9], container: 'payments' }], healthy: false },
  },
  {
    slug: 'catalog-selector-mismatch',
    description: 'The catalog Service selector matches no pods, so storefront requests fail.',
    changes: [
      {
        target: 'Service books/catalog',
        jsonPatch: [{ op: 'replace', path: '/spec/selector/app.kubernetes.io~1name', value: 'catalogue' }],
      },
    ],
    pods: [
      {
        target: deployment('storefront'),
        behavior: runningPod({ since: 12900, log: storefrontErrors('catalog', 'ECONNREFUSED', 80) }),
      },
    ],
    answer: {
      findings: [{ object: 'Service books/catalog', modes: [37] }],
      affected: [deployment('storefront')],
      healthy: false,
      forbidden: [{ object: deployment('catalog'), reason: 'its pods are healthy' }],
    },
  },
  {
    slug: 'orders-wrong-target-port',
    description: 'The orders Service targets port 8081, but its ready pods listen on 8080.',
    changes: [
      { target: 'Service books/orders', jsonPatch: [{ op: 'replace', path: '/spec/ports/0/targetPort', value: 8081 }] },
    ],
    pods: [
      {
        target: deployment('storefront'),
        behavior: runningPod({ since: 12900, log: storefrontErrors('orders', 'ECONNREFUSED', 80) }),
      },
    ],
    answer: {
      findings: [{ object: 'Service books/orders', modes: [39] }],
      affected: [deployment('storefront')],
      healthy: false,
    },
  },
  {
    slug: 'ingress-backend-missing',
    description: 'The Ingress routes /api/orders to a Service that does not exist.',
    changes: [
      {
        target: 'Ingress books/shop',
        jsonPatch: [{ op: 'replace', path: '/spec/rules/0/http/paths/0/backend/service/name', value: 'orders-api' }],
      },
    ],
    answer: { findings: [{ object: 'Ingress books/shop', modes: [41] }], healthy: false },
  },
  {
    slug: 'database-oom-cascade',
    description: 'The database memory limit is too low. As a result, orders crashes and storefront returns 502.',
    changes: [setMemory('StatefulSet books/orders-db', '96Mi')],
    pods: [
      {
        target: 'StatefulSet books/orders-db',
        select: 'new',
        behavior: oomKilled({
          restarts: 8,
          log: [
            '2026-03-11 14:01:40.112 UTC [1] LOG:  starting PostgreSQL 17.4',
            '2026-03-11 14:01:40.300 UTC [29] LOG:  database system was interrupted; last known up at 2026-03-11 13:58:12 UTC',
          ],
        }),
      },
      {
        target: deployment('orders'),
        behavior: crashLoop({
          exitCode: 1,
          restarts: 6,
          log: [
            ...connectionRefused('orders-db', 5432),
            'ERROR 1 --- [main] com.zaxxer.hikari.pool.HikariPool : HikariPool-1 - Exception during pool initialization.',
            'org.postgresql.util.PSQLException: Connection to orders-db:5432 refused. Check that the hostname and port are correct and that the postmaster is accepting TCP/IP connections.',
          ],
        }),
      },
      {
        target: deployment('storefront'),
        behavior: runningPod({ since: 12900, log: storefrontErrors('orders', 'ECONNREFUSED', 80) }),
      },
    ],
    answer: {
      findings: [{ object: 'StatefulSet books/orders-db', modes: [1] }],
      affected: [deployment('orders'), deployment('storefront')],
      healthy: false,
    },
  },
  {
    slug: 'sessions-scaled-to-zero',
    description: 'The sessions Deployment was left at zero replicas after a test, and its clients fail.',
    changes: [scale(deployment('sessions'), 0)],
    pods: [
      {
        target: deployment('mailer'),
        behavior: crashLoop({
          exitCode: 1,
          log: [
            'mailer 3.3.0 booting',
            'Errno::ECONNREFUSED: Connection refused - connect(2) for sessions:6379 (redis://sessions:6379/2)',
          ],
        }),
      },
      {
        target: deployment('catalog'),
        behavior: runningPod({
          since: 12900,
          log: [
            'ERROR 1 --- [nio-8080-exec-1] c.p.cache.Sessions : io.lettuce.core.RedisConnectionException: Unable to connect to sessions:6379',
          ],
        }),
      },
    ],
    answer: {
      findings: [{ object: deployment('sessions'), modes: [95] }],
      affected: [deployment('mailer'), deployment('catalog')],
      healthy: false,
    },
  },
  {
    slug: 'network-policy-blocks-orders',
    description: 'A new NetworkPolicy allows only storefront to reach payments, which blocks orders.',
    changes: [
      {
        create: {
          apiVersion: 'networking.k8s.io/v1',
          kind: 'NetworkPolicy',
          metadata: { name: 'payments-ingress', namespace: 'books' },
          spec: {
            podSelector: { matchLabels: { 'app.kubernetes.io/name': 'payments' } },
            policyTypes: ['Ingress'],
            ingress: [{ from: [{ podSelector: { matchLabels: { 'app.kubernetes.io/name': 'storefront' } } }] }],
          },
        },
      },
    ],
    pods: [
      {
        target: deployment('orders'),
        behavior: runningPod({
          since: 12900,
          log: [
            'ERROR 1 --- [nio-8080-exec-5] c.p.orders.Pay : io.grpc.StatusRuntimeException: UNAVAILABLE: io exception',
            'Caused by: io.netty.channel.ConnectTimeoutException: connection timed out after 20000 ms: payments/10.96.31.9:9090',
          ],
        }),
      },
    ],
    answer: {
      findings: [{ object: 'NetworkPolicy books/payments-ingress', modes: [45] }],
      affected: [deployment('orders')],
      healthy: false,
    },
  },
];
