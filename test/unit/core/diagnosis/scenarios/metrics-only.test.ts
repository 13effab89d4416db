import { object } from '../../../../support/builders/network.ts';
import { ago } from '../../../../support/builders/objects.ts';
import { metricPair } from '../../evidence/metrics/fixtures.ts';
import { describeScenarios, type Scenario } from './describe-scenarios.ts';
import {
  coreDnsFixtures,
  type Fixture,
  policy,
  serviceFixture,
  type WorkloadOptions,
  workloadFixtures,
} from './fixtures.ts';

/** `web` calls `cart`, which calls `price` and `pg`. All logs are empty. */
const shop = (cart: WorkloadOptions = {}): Fixture[] => [
  ...coreDnsFixtures(),
  ...workloadFixtures('shop/web', { env: { CART: 'http://cart' } }),
  ...workloadFixtures('shop/cart', { env: { PRICE: 'http://price', DB: 'pg:5432' }, ...cart }),
  serviceFixture('shop/cart', 80),
  ...workloadFixtures('shop/price'),
  serviceFixture('shop/price', 80),
  ...workloadFixtures('shop/pg', { kind: 'StatefulSet', container: { ports: [{ containerPort: 5432 }] } }),
  serviceFixture('shop/pg', 5432, 5432),
];
const latency = 'request_latency_p90_milliseconds';
const call = (from: string, to: string, errorPercent: number, p90Milliseconds = 40) => ({
  from,
  to,
  namespace: 'shop',
  errorPercent,
  p90Milliseconds,
});
const failing: Scenario['signals'] = {
  metrics: ['web', 'cart'].flatMap((service) => metricPair('request_success_percent', { service }, 99.9, 55)),
  calls: [call('web', 'cart', 45), call('cart', 'price', 100)],
};
const slow = { metrics: ['web', 'cart'].flatMap((service) => metricPair(latency, { service }, 20, 900)) };
const condition = (type: string, reason: string) => ({ type, status: 'True', reason, lastTransitionTime: ago(1500) });
const hpaAtMaximum = object('HorizontalPodAutoscaler', 'cart', {
  spec: { minReplicas: 1, maxReplicas: 2, scaleTargetRef: { kind: 'Deployment', name: 'cart' }, metrics: [] },
  status: {
    currentReplicas: 2,
    desiredReplicas: 2,
    conditions: [condition('ScalingActive', 'ValidMetricFound'), condition('ScalingLimited', 'TooManyReplicas')],
  },
});

describeScenarios('dependency failures visible only in metrics and traces', {
  'a NetworkPolicy allows the wrong client label': {
    expected: ['NetworkPolicy/price network-policy.blocks-client'],
    fixtures: [
      ...shop(),
      policy('shop/price', {
        podSelector: { matchLabels: { app: 'price' } },
        ingress: [{ from: [{ podSelector: { matchLabels: { app: 'basket' } } }] }],
      }),
    ],
    signals: failing,
  },
  'a NetworkPolicy blocks an untraced database connection': {
    expected: ['NetworkPolicy/cart network-policy.blocks-client'],
    fixtures: [
      ...shop(),
      policy('shop/cart', {
        podSelector: { matchLabels: { app: 'cart' } },
        policyTypes: ['Egress'],
        egress: [
          { ports: [{ port: 53, protocol: 'UDP' }] },
          { to: [{ podSelector: { matchLabels: { app: 'price' } } }] },
        ],
      }),
    ],
    signals: { ...failing, calls: [call('web', 'cart', 45), call('cart', 'price', 0)] },
  },
  'an address uses a port that the Service does not expose': {
    expected: ['Deployment/cart address.port-not-served'],
    fixtures: shop({ env: { PRICE: 'http://price:8080', DB: 'pg:5432' } }),
    signals: failing,
  },
  'DNS is slow for all workloads': {
    expected: ['Deployment/coredns workload.network-degraded'],
    fixtures: shop(),
    signals: {
      metrics: [
        ...slow.metrics,
        ...metricPair(latency, { service: 'price' }, 10, 12),
        ...metricPair(latency, { workload: 'coredns', namespace: 'kube-system' }, 1, 5000),
      ],
      calls: [call('web', 'cart', 0, 900), call('cart', 'price', 0, 880)],
    },
  },
  'the autoscaler is at its maximum under load': {
    expected: ['HorizontalPodAutoscaler/cart autoscaler.at-maximum'],
    fixtures: [...shop({ nodes: ['node-1', 'node-2'] }), hpaAtMaximum],
    signals: {
      metrics: [
        ...slow.metrics,
        ...['web', 'cart'].flatMap((service) => metricPair('requests_per_second', { service }, 10, 90)),
      ],
      calls: [call('web', 'cart', 0, 900)],
    },
  },
});
