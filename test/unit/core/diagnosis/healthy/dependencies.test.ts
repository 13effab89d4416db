import { app, appLog, namespace, object } from '../../../../support/builders/network.ts';
import { ago, log, running, service } from '../../../../support/builders/objects.ts';
import { coredns, dns, policy, repeatedLog, testHealthyScenarios } from './fixtures.ts';

testHealthyScenarios({
  'CoreDNS detected a loop once, weeks ago': {
    objects: dns({
      statuses: [
        running('app', {
          restartCount: 1,
          lastState: { terminated: { exitCode: 1, reason: 'Error', finishedAt: ago(1_000_000) } },
        }),
      ],
    }),
    reads: [log(coredns, '[FATAL] plugin/loop: Loop (127.0.0.1:1 -> :53) detected for zone "."')],
  },
  'two applications had DNS errors only during startup': {
    objects: [
      ...dns(),
      ...app('cart', { env: { DB: 'http://db' } }),
      ...app('web', { env: { DB: 'http://db' } }),
      ...app('db'),
      service('db'),
    ],
    reads: ['cart', 'web'].map((name) =>
      appLog(
        name,
        `2026-02-03T10:00:00Z getaddrinfo EAI_AGAIN db\n${'2026-03-03T09:59:00Z served a request\n'.repeat(50)}`,
      ),
    ),
  },
  'pods without dependencies have a deny-all egress policy': {
    objects: [
      namespace('shop'),
      namespace('kube-system'),
      ...dns(),
      ...app('cart', { env: {} }),
      policy('deny-all', { podSelector: {}, policyTypes: ['Egress'] }, 3600),
    ],
  },
  'an optional dependency is scaled to zero and its caller is healthy': {
    objects: [
      ...app('cart', { spec: { replicas: 0 }, pod: 'none' }),
      service('cart'),
      ...app('web', { env: { CART_URL: 'http://cart' } }),
    ],
    reads: [appLog('web', 'served a request\n'.repeat(50))],
  },
  'a configured dependency has no Service and its caller is healthy': {
    objects: [...app('cart'), ...app('web', { env: { CART_URL: 'http://cart' } })],
    reads: [appLog('web', 'served a request\n'.repeat(50))],
  },
  'a webhook with failurePolicy Ignore is scaled to zero': {
    objects: [
      ...app('guard', { spec: { replicas: 0 }, pod: 'none' }),
      service('guard'),
      object('ValidatingWebhookConfiguration', 'guard', {
        webhooks: [
          {
            name: 'guard.example',
            failurePolicy: 'Ignore',
            clientConfig: { service: { namespace: 'shop', name: 'guard' } },
          },
        ],
      }),
    ],
  },
  'applications log errors about a telemetry collector that is not installed': {
    objects: [
      ...app('cart', { env: { OTEL_EXPORTER_OTLP_ENDPOINT: 'http://otel-collector.observability:4317' } }),
      ...app('web', { env: { OTEL_EXPORTER_OTLP_ENDPOINT: 'http://otel-collector.observability:4317' } }),
      namespace('shop'),
    ],
    reads: ['cart', 'web'].map((name) =>
      appLog(
        name,
        '2026-03-03T09:59:00Z served a request\n2026-03-03T09:59:10Z traces export: rpc error: code = Unavailable desc = name resolver error: produced zero addresses\n2026-03-03T09:59:20Z dial tcp: lookup otel-collector.observability on 10.96.0.10:53: no such host\n'.repeat(
          20,
        ),
      ),
    ),
  },
  'an HTTPRoute references a namespace that was not collected': {
    objects: [
      ...app('cart'),
      service('cart'),
      object('HTTPRoute', 'cart', {
        spec: { rules: [{ backendRefs: [{ name: 'api', namespace: 'backend', port: 80 }] }] },
      }),
    ],
  },
  'the Service quota is full and an optional collector is not installed': {
    objects: [
      ...app('cart', { env: { OTEL_EXPORTER_OTLP_ENDPOINT: 'http://otel-collector:4317' } }),
      service('cart'),
      object('ResourceQuota', 'all', { spec: {}, status: { hard: { services: '1' }, used: { services: '1' } } }),
    ],
  },
  'a Service selects on-demand pods and its caller is healthy': {
    objects: [...app('web', { env: { RUNNER_URL: 'http://runner' } }), service('runner', 'ci-runner')],
    reads: [appLog('web', 'served a request\n'.repeat(50))],
  },
  'a database rejects password guessing by unknown clients': {
    objects: [
      ...app('postgres', { container: { ports: [{ containerPort: 5432 }] } }),
      service('postgres', 'postgres', { ports: [{ port: 5432 }] }),
      ...app('web', { env: { DB: 'postgres://postgres:5432/shop' } }),
    ],
    reads: [
      appLog('postgres', repeatedLog('FATAL:  password authentication failed for user "admin"')),
      appLog('web', repeatedLog('served a request')),
    ],
  },
  'an application logs failed user logins': {
    objects: app('accounts'),
    reads: [
      appLog('accounts', repeatedLog('WARN login of bob@example.com failed: invalid credentials, access denied')),
    ],
  },
  'CoreDNS times out on a public upstream resolver': {
    objects: dns(),
    reads: [
      log(
        coredns,
        repeatedLog('[ERROR] plugin/errors: 2 example.com. A: read udp 10.1.0.7:4567->8.8.8.8:53: i/o timeout'),
        false,
      ),
    ],
  },
  'a proxy logs client disconnects': {
    objects: [...app('cart'), service('cart'), ...app('web', { env: { CART_URL: 'http://cart' } })],
    reads: [
      appLog('web', repeatedLog('10.1.0.9 "GET /api/cart" 499 0 client closed connection before cart:80 answered')),
    ],
  },
  'an application retried during a rollout of its dependency': {
    objects: [...app('cart'), service('cart'), ...app('web', { env: { CART_URL: 'http://cart' } })],
    reads: [
      appLog(
        'web',
        `2026-03-03T09:40:00Z dial tcp 10.96.0.20:80: connect: connection refused\n2026-03-03T09:40:02Z dial tcp 10.96.0.20:80: connect: connection refused\n${repeatedLog('served a request')}`,
      ),
    ],
  },
  'a Service selects both stable and canary pods': {
    objects: [
      ...app('cart', { labels: { track: 'stable' } }),
      ...app('cart-canary', {
        labels: { app: 'cart', track: 'canary' },
        container: { image: 'registry.example/shop/cart:2.0.0', ports: [] },
      }),
      service('cart'),
      ...app('web', { env: { CART_URL: 'http://cart' } }),
    ],
  },
  'a Service has a metrics port that no container declares': {
    objects: [
      ...app('cart'),
      service('cart', 'cart', {
        ports: [
          { name: 'http', port: 80, targetPort: 'http' },
          { name: 'metrics', port: 9090, targetPort: 9090 },
        ],
      }),
      ...app('web', { env: { CART_URL: 'http://cart' } }),
    ],
  },
  'a Service also selects workers that lack its named port': {
    objects: [
      ...app('shop'),
      ...app('worker', {
        labels: { app: 'shop' },
        container: {
          image: 'registry.example/shop/worker:1',
          ports: [{ name: 'metrics', containerPort: 9102 }],
          readinessProbe: undefined,
        },
      }),
      service('shop'),
      ...app('web', { env: { SHOP_URL: 'http://shop' } }),
    ],
  },
  'an unused hostname resembles the name of an existing Service': {
    objects: [...app('main'), service('main'), ...app('web', { env: { SMTP_URL: 'smtp://mail:25' } })],
    reads: [appLog('web', repeatedLog('served a request'))],
  },
  'an application is configured with a port that it never uses': {
    objects: [...app('cart'), service('cart'), ...app('web', { env: { CART_ADMIN_URL: 'http://cart:9000' } })],
    reads: [appLog('web', repeatedLog('served a request'))],
  },
  'a new NetworkPolicy causes no errors': {
    objects: [
      namespace('shop'),
      ...app('cart'),
      service('cart'),
      ...app('web', { env: { CART_URL: 'http://cart' } }),
      policy('cart', { podSelector: { matchLabels: { app: 'cart' } }, policyTypes: ['Ingress'] }, 3600),
    ],
    reads: [appLog('web', repeatedLog('served a request'))],
  },
  'a multi-cluster Service has its pods in another cluster': {
    objects: [
      ...['cart', 'ledger'].map((name) => ({
        ...service(name),
        metadata: { ...service(name).metadata, annotations: { 'service.cilium.io/global': 'true' } },
      })),
      ...app('ledger', { spec: { replicas: 0 }, pod: 'none' }),
      ...app('web', { env: { CART_URL: 'http://cart', LEDGER_URL: 'http://ledger' } }),
      ...['cart', 'ledger'].map((name) =>
        object('HTTPRoute', name, { spec: { rules: [{ backendRefs: [{ name, port: 80 }] }] } }),
      ),
    ],
  },
  'a new NetworkPolicy allows DNS only through NodeLocal DNSCache': {
    objects: [
      namespace('shop'),
      namespace('kube-system'),
      ...dns(),
      ...app('cart'),
      service('cart'),
      ...app('web', { env: { CART_URL: 'http://cart' } }),
      policy(
        'egress',
        {
          podSelector: {},
          policyTypes: ['Egress'],
          egress: [
            { to: [{ ipBlock: { cidr: '169.254.20.10/32' } }], ports: [{ port: 53, protocol: 'UDP' }] },
            { to: [{ podSelector: {} }] },
          ],
        },
        3600,
      ),
    ],
    reads: [appLog('web', repeatedLog('served a request'))],
  },
});
