import { describeScenarios } from './describe-scenarios.ts';
import { coreDnsFixtures, policy, repeatEveryMinute, serviceFixture, unready, workloadFixtures } from './fixtures.ts';

const payments = [
  ...coreDnsFixtures(),
  ...workloadFixtures('billing/payments'),
  serviceFixture('billing/payments', 8443),
];
const paymentsUrl = 'http://payments.billing.svc.cluster.local:8443';
const timeout = repeatEveryMinute(`WARN refund failed: Post "${paymentsUrl}/refunds": context deadline exceeded`);
const charged = repeatEveryMinute('INFO charged order 881 in 41 ms');
const allowNamespaces = (...values: string[]) =>
  policy('billing/payments', {
    podSelector: { matchLabels: { app: 'payments' } },
    ingress: [
      {
        from: [
          { namespaceSelector: { matchExpressions: [{ key: 'kubernetes.io/metadata.name', operator: 'In', values }] } },
        ],
      },
    ],
  });
const iptablesErrors = repeatEveryMinute(
  'E0303 proxier.go:1564] "Failed to execute iptables-restore" err="exit status 4"',
);
const allNodes = ['node-1', 'node-2', 'node-3'];

describeScenarios('Service is reachable by only some clients', {
  'a policy allows one of two namespaces': {
    expected: ['NetworkPolicy/payments network-policy.blocks-client'],
    fixtures: [
      ...payments,
      ...workloadFixtures('checkout/basket', { env: { PAYMENTS: paymentsUrl }, logs: charged }),
      ...workloadFixtures('support/refunds', { env: { PAYMENTS: paymentsUrl }, logs: timeout }),
      allowNamespaces('checkout'),
    ],
  },
  'healthy: both namespaces are allowed': {
    expected: [],
    fixtures: [
      ...payments,
      ...workloadFixtures('checkout/basket', { env: { PAYMENTS: paymentsUrl }, logs: charged }),
      ...workloadFixtures('support/refunds', { env: { PAYMENTS: paymentsUrl }, logs: charged }),
      allowNamespaces('checkout', 'support'),
    ],
  },
  'a policy allows one of two ports and the client logs no address': {
    expected: ['NetworkPolicy/pricing network-policy.blocks-client'],
    fixtures: [
      ...workloadFixtures('shop/pricing', {
        container: {
          ports: [
            { name: 'http', containerPort: 8080 },
            { name: 'grpc', containerPort: 9090 },
          ],
        },
      }),
      serviceFixture('shop/pricing', 80, 'http', {
        ports: [
          { name: 'http', port: 80, targetPort: 'http' },
          { name: 'grpc', port: 9090, targetPort: 'grpc' },
        ],
      }),
      ...workloadFixtures('shop/web', {
        env: { PRICING: 'http://pricing' },
        logs: repeatEveryMinute('INFO GET / 200'),
      }),
      ...workloadFixtures('shop/quotes', {
        env: { PRICING: 'pricing:9090' },
        logs: repeatEveryMinute('ERROR rpc error: code = DeadlineExceeded desc = context deadline exceeded'),
      }),
      policy('shop/pricing', {
        podSelector: { matchLabels: { app: 'pricing' } },
        ingress: [{ ports: [{ port: 'http' }] }],
      }),
    ],
  },
  'kube-proxy is ready but failing on one node': {
    expected: ['Node/node-2 node.services-unreachable'],
    fixtures: [
      ...workloadFixtures('kube-system/kube-proxy', {
        kind: 'DaemonSet',
        spec: { hostNetwork: true },
        nodes: allNodes,
        logs: ['', iptablesErrors, ''],
      }),
      ...workloadFixtures('shop/orders'),
      serviceFixture('shop/orders', 80),
      ...workloadFixtures('shop/stock', { nodes: ['node-3'] }),
      serviceFixture('shop/stock', 80),
      ...workloadFixtures('shop/web', {
        env: { O: 'http://orders' },
        nodes: allNodes,
        logs: ['', repeatEveryMinute('ERROR connect ETIMEDOUT http://orders/'), ''],
      }),
      ...workloadFixtures('shop/pick', {
        env: { O: 'http://stock' },
        nodes: ['node-1', 'node-2'],
        logs: ['', repeatEveryMinute('ERROR connect ETIMEDOUT http://stock/')],
      }),
    ],
  },
  'internalTrafficPolicy Local with no endpoint on the client node': {
    expected: ['Service/cache service.no-local-endpoints'],
    fixtures: [
      ...workloadFixtures('shop/cache'),
      serviceFixture('shop/cache', 6379, 'http', { internalTrafficPolicy: 'Local' }),
      ...workloadFixtures('shop/web', {
        env: { CACHE: 'redis://cache:6379' },
        nodes: ['node-1', 'node-2'],
        logs: ['INFO ready', repeatEveryMinute('ERROR dial tcp cache:6379: i/o timeout')],
      }),
    ],
  },
  'healthy: internalTrafficPolicy Local with a DaemonSet': {
    expected: [],
    fixtures: [
      ...workloadFixtures('shop/agent', { kind: 'DaemonSet', nodes: allNodes }),
      serviceFixture('shop/agent', 8126, 'http', { internalTrafficPolicy: 'Local' }),
      ...workloadFixtures('shop/web', { env: { AGENT: 'http://agent:8126' }, nodes: ['node-1', 'node-2'] }),
    ],
  },
});

const egressPolicy = (to: object[]) =>
  policy('shop/restrict-egress', { podSelector: {}, policyTypes: ['Egress'], egress: [{ to }] }, 86_400 * 9);
const lookup = 'Error: getaddrinfo EAI_AGAIN orders';
const web = (logs: string) =>
  workloadFixtures('shop/web', { env: { ORDERS: 'http://orders' }, unhealthy: { 0: unready }, logs });
describeScenarios('blocked DNS with access to only one namespace', {
  'a policy allows egress only within the namespace': {
    expected: ['NetworkPolicy/restrict-egress network-policy.blocks-dns'],
    allowedNamespace: 'shop',
    fixtures: [
      ...workloadFixtures('shop/orders'),
      serviceFixture('shop/orders', 80),
      ...web(repeatEveryMinute(lookup)),
      egressPolicy([{ podSelector: {} }]),
    ],
  },
  'a policy that may select the unreadable DNS pods is not reported': {
    expected: ['Deployment/web workload.dependency-unreachable'],
    allowedNamespace: 'shop',
    fixtures: [
      ...workloadFixtures('shop/orders'),
      serviceFixture('shop/orders', 80),
      ...web(repeatEveryMinute(lookup)),
      egressPolicy([
        { podSelector: {} },
        { namespaceSelector: {}, podSelector: { matchLabels: { 'k8s-app': 'kube-dns' } } },
      ]),
    ],
  },
});

const egressPolicyWithDns = (to?: object[], ports: object[] = [{ port: 53, protocol: 'UDP' }]) =>
  policy('shop/restrict-egress', {
    podSelector: {},
    policyTypes: ['Egress'],
    egress: [{ ports }, { to: to ?? [{ namespaceSelector: {} }] }],
  });
const api = serviceFixture('default/kubernetes', 443, 6443, { selector: undefined, clusterIP: '10.96.0.1' });
const operator = workloadFixtures('shop/operator', {
  unhealthy: { 0: unready },
  logs: repeatEveryMinute(
    'E0303 error retrieving resource lock: Get "https://10.96.0.1:443/apis": dial tcp 10.96.0.1:443: i/o timeout',
  ),
});
const partner = workloadFixtures('shop/pay', {
  env: { PARTNER: 'https://api.partner.example' },
  unhealthy: { 0: unready },
  logs: repeatEveryMinute('ERROR POST https://api.partner.example/v1/charges: dial tcp 198.51.100.7:443: i/o timeout'),
});
describeScenarios('NetworkPolicy and traffic from or to outside the application', {
  'pod selectors do not allow the API server': {
    expected: ['NetworkPolicy/restrict-egress network-policy.blocks-external-egress'],
    fixtures: [...coreDnsFixtures(), api, ...operator, egressPolicyWithDns()],
  },
  'an external API is blocked': {
    expected: ['NetworkPolicy/restrict-egress network-policy.blocks-external-egress'],
    fixtures: [...coreDnsFixtures(), ...partner, egressPolicyWithDns()],
  },
  'healthy: only vendor telemetry is blocked': {
    expected: [],
    fixtures: [
      ...coreDnsFixtures(),
      ...workloadFixtures('shop/pay', {
        logs: repeatEveryMinute('ERROR POST https://usage.maker.example/v1: dial tcp 198.51.100.7:443: i/o timeout'),
      }),
      egressPolicyWithDns(),
    ],
  },
  'an external API allowed by an ipBlock is down': {
    expected: ['Deployment/pay workload.external-dependency-down'],
    fixtures: [...coreDnsFixtures(), ...partner, egressPolicyWithDns([{ ipBlock: { cidr: '0.0.0.0/0' } }])],
  },
  'an ingress controller is blocked from a backend pod IP': {
    expected: ['NetworkPolicy/own network-policy.blocks-client'],
    fixtures: [
      ...coreDnsFixtures(),
      ...workloadFixtures('ingress/controller', {
        logs: repeatEveryMinute(
          '[error] upstream timed out (110: Operation timed out) while connecting to upstream "http://10.1.0.10:8080/"',
        ),
      }),
      ...workloadFixtures('shop/web'),
      serviceFixture('shop/web', 80),
      policy('shop/own', { podSelector: {}, ingress: [{ from: [{ podSelector: {} }] }] }),
    ],
  },
});
