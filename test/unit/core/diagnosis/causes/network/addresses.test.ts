import { describe, expect, test } from 'vitest';
import type { RecordedQuery } from '../../../../../../src/contracts/diagnosis/cluster-state.ts';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import type { Cause } from '../../../../../../src/core/diagnosis/causes/cause.ts';
import { addressPortNotServed } from '../../../../../../src/core/diagnosis/causes/network/address-port-not-served.ts';
import { addressServiceNotFound } from '../../../../../../src/core/diagnosis/causes/network/address-service-not-found.ts';
import { scaledToZero } from '../../../../../../src/core/diagnosis/causes/network/scaled-to-zero.ts';
import { serviceMissing } from '../../../../../../src/core/diagnosis/causes/network/service-missing.ts';
import { diagnose } from '../../../../../../src/core/diagnosis/diagnose.ts';
import { revalidatePrecondition } from '../../../../../../src/core/diagnosis/revalidate.ts';
import { createClusterState } from '../../../../../../src/core/evidence/state/cluster-state.ts';
import { app, appLog, cluster, configMap, object } from '../../../../../support/builders/network.ts';
import {
  container,
  crashLoopStatus,
  deployment,
  event,
  log,
  owner,
  pod,
  replicaSetName,
  service,
  template,
} from '../../../../../support/builders/objects.ts';
import { analyzeFixture, verdictFacts } from '../../../../../support/builders/verdicts.ts';

type Row = [string, KubeObject[], unknown, RecordedQuery[]?];
const table = (analyzer: Cause, rows: readonly Row[], kind = 'Deployment') =>
  describe(`${analyzer.id} of ${kind}`, () => {
    test.each(rows)('%s', (_, objects, expected, reads = []) => {
      expect(verdictFacts(analyzeFixture(analyzer, cluster(objects, { reads }), kind))).toEqual(expected);
    });
  });

/** `cart` is the workload under analysis and `orders` is its dependency. */
const calls = (url: string, overrides = {}) => app('cart', { env: { ORDERS_URL: url }, ...overrides });
const orders = [...app('orders'), service('orders', 'orders', { ports: [{ port: 80, targetPort: 'http' }] })];
const errorLog = (text: string) => [appLog('cart', `ERROR ${text}`)];
const changed = (from: string, to: string) => {
  const withUrl = (value: string) => template('cart', [container({ env: [{ name: 'ORDERS_URL', value }] })]);
  return [
    ...deployment('cart', [
      { number: 1, template: withUrl(from), available: 2 },
      { number: 2, template: withUrl(to) },
    ]),
    pod('cart-b', { set: replicaSetName('cart', 2), ready: true }),
  ];
};

table(addressServiceNotFound, [
  [
    'unhealthy: misspelled name',
    [...calls('http://ordres'), ...orders],
    { location: 'env ORDERS_URL', host: 'ordres', suggested: 'orders' },
  ],
  [
    'unhealthy: the lookup fails',
    [...calls('http://billing:80'), ...orders],
    { location: 'env ORDERS_URL', host: 'billing' },
    errorLog('dial tcp: lookup billing on 10.96.0.10:53: no such host'),
  ],
  [
    'unhealthy: the previous revision had a valid address',
    [...changed('http://orders', 'http://sales'), ...orders],
    { location: 'env ORDERS_URL', host: 'sales', suggested: 'http://orders' },
  ],
  [
    'unhealthy: the Service is in another namespace',
    [
      ...calls('redis://cache', { pod: 'unhealthy' }),
      object('Service', 'cache', { spec: { ports: [{ port: 6379 }] } }, 'data'),
    ],
    { location: 'env ORDERS_URL', host: 'cache', suggested: 'cache.data' },
  ],
  ['healthy: the Service exists', [...calls('http://orders'), ...orders], 'healthy'],
  ['healthy: an optional collector is not installed', [...calls('http://otel-collector:4317'), ...orders], 'healthy'],
  [
    'healthy: other workloads work with the same address',
    [
      ...calls('http://otel-collector:4317', { pod: 'unhealthy' }),
      ...app('web', { env: { OTEL: 'http://otel-collector:4317' } }),
    ],
    'healthy',
  ],
  ['healthy: external host', [...calls('https://api.example.com', { pod: 'unhealthy' }), ...orders], 'healthy'],
  ['healthy: a removed Service with no impact', [...calls('http://orders-old'), ...orders], 'healthy'],
  [
    'borderline: the pod fails but nothing links that to the address',
    [...calls('http://billing', { pod: 'unhealthy' }), ...orders],
    'healthy',
  ],
]);

const routes = configMap('routes', { 'nginx.conf': 'location /orders {\n  proxy_pass http://ordres:80;\n}\n' });
const gateway = (options = {}) =>
  app('gateway', { container: { envFrom: [{ configMapRef: { name: 'routes' } }] }, ...options });
table(
  addressServiceNotFound,
  [
    [
      'unhealthy: misspelled gateway upstream',
      [routes, ...gateway(), ...orders],
      { location: 'key nginx.conf', host: 'ordres', suggested: 'orders' },
    ],
    ['healthy: the ConfigMap is unused', [routes, ...orders], 'healthy'],
    [
      'healthy: its only consumer is scaled to zero',
      [routes, ...gateway({ spec: { replicas: 0 }, pod: 'none' }), ...orders],
      'healthy',
    ],
  ],
  'ConfigMap',
);

table(addressPortNotServed, [
  [
    'unhealthy: explicit port',
    [...calls('http://orders:8080'), ...orders],
    { location: 'env ORDERS_URL', host: 'orders', port: 8080, suggested: 80 },
  ],
  [
    'unhealthy: default port with connection errors',
    [...calls('https://orders'), ...orders],
    { location: 'env ORDERS_URL', host: 'orders', port: 443, suggested: 80 },
    errorLog('connect to orders:443 failed: i/o timeout'),
  ],
  [
    'unhealthy: the port changed in the latest revision',
    [...changed('http://orders:80', 'http://orders:81'), ...orders],
    { location: 'env ORDERS_URL', host: 'orders', port: 81, suggested: 80 },
  ],
  ['healthy: the port matches', [...calls('http://orders:80'), ...orders], 'healthy'],
  ['healthy: default port without errors', [...calls('https://orders'), ...orders], 'healthy'],
  [
    'healthy: a headless Service allows any port',
    [...calls('http://orders:8080'), service('orders', 'orders', { clusterIP: 'None', ports: [{ port: 80 }] })],
    'healthy',
  ],
]);

const web = app('web', { env: { CART_HOST: 'cart' } });
const listFindings = (objects: KubeObject[], reads: RecordedQuery[] = []) =>
  diagnose(cluster(objects, { reads }), {}).findings.map(({ cause, object: { kind, name }, affected }) => [
    cause.id,
    kind,
    name,
    affected.map((item) => item.name),
  ]);
describe(serviceMissing.id, () => {
  const nxdomainLog = (name: string) => appLog(name, 'ERROR getaddrinfo ENOTFOUND cart');
  const unhealthy = (name: string) => app(name, { env: { CART_HOST: 'cart' }, pod: 'unhealthy' });
  const statefulSet: KubeObject = { ...(app('cart')[0] as KubeObject), kind: 'StatefulSet' };
  const crashingPod = pod('cart-0', {
    owner: owner('StatefulSet', 'cart'),
    statuses: [crashLoopStatus('app', 1, 'Error')],
  });
  test.each<[string, KubeObject[], RecordedQuery[], unknown[]]>([
    [
      'unhealthy: the workload still exists',
      [...app('cart'), ...web],
      [],
      [['service.missing', 'Service', 'cart', []]],
    ],
    [
      'unhealthy: two callers cannot resolve it',
      [...unhealthy('web'), ...unhealthy('api')],
      [nxdomainLog('web'), nxdomainLog('api')],
      [['service.missing', 'Service', 'cart', ['api', 'web']]],
    ],
    [
      'a single caller is reported as having a wrong address',
      [...unhealthy('web')],
      [nxdomainLog('web')],
      [['address.service-not-found', 'Deployment', 'web', []]],
    ],
    [
      'unhealthy: a caller uses the governing Service of a StatefulSet',
      [
        { ...statefulSet, spec: { ...(statefulSet.spec as object), serviceName: 'cart-all' } },
        service('cart'),
        pod('cart-0', { owner: owner('StatefulSet', 'cart'), ready: true }),
        ...app('web', { env: { CART_ADDR: 'cart-0.cart-all:80' } }),
      ],
      [],
      [['service.missing', 'Service', 'cart-all', []]],
    ],
    [
      'unhealthy: StatefulSet pods cannot resolve each other',
      [{ ...statefulSet, spec: { ...(statefulSet.spec as object), serviceName: 'peers' } }, crashingPod],
      [log(crashingPod, 'ERROR lookup cart-1.peers.shop.svc.cluster.local: no such host')],
      [['service.missing', 'Service', 'peers', ['cart']]],
    ],
    [
      'healthy: two StatefulSets refer to an unused governing Service',
      ['cart', 'basket'].flatMap((name) => [
        {
          ...statefulSet,
          metadata: { ...statefulSet.metadata, name },
          spec: { ...(statefulSet.spec as object), serviceName: 'peers' },
        },
        pod(`${name}-0`, { owner: owner('StatefulSet', name), ready: true }),
      ]),
      [],
      [],
    ],
    ['healthy: no callers', [...app('cart'), ...app('web')], [], []],
    ['healthy: another Service selects the workload', [...app('cart'), ...web, service('basket', 'cart')], [], []],
  ])('%s', (_, objects, reads, expected) => {
    expect(listFindings(objects, reads)).toEqual(expected);
  });

  test('revalidates until the Service is created', () => {
    const record = cluster([...app('cart'), ...web]);
    const [precondition] = diagnose(record, {}).findings.map(
      ({ analysis: { analyzer, version, object: target, cause, facts: findingFacts } }) => ({
        analyzer,
        version,
        object: target,
        cause: cause.id,
        facts: findingFacts,
      }),
    );
    if (precondition === undefined) throw new Error('expected a finding');
    expect(revalidatePrecondition(precondition, createClusterState(record))).toEqual({ is: 'valid' });
    expect(
      revalidatePrecondition(precondition, createClusterState(cluster([...app('cart'), ...web, service('cart')]))).is,
    ).toBe('gone');
  });
});

const scaledDown = app('cart', { pod: 'none', spec: { replicas: 0 } });
const scaleDownEvent = event(
  scaledDown[0] as KubeObject,
  'ScalingReplicaSet',
  'Scaled down replica set cart-6f to 0 from 3',
  {
    type: 'Normal',
  },
);
const scaler = (kind: string) =>
  object('HorizontalPodAutoscaler', 'h', {
    metadata: { ownerReferences: [owner(kind, 'x')] },
    spec: { scaleTargetRef: { kind: 'Deployment', name: 'cart' }, maxReplicas: 3 },
  });
const ingress = object('Ingress', 'i', {
  spec: { defaultBackend: { service: { name: 'cart', port: { number: 80 } } } },
});
table(scaledToZero, [
  ['unhealthy: has callers', [...scaledDown, ...web, service('cart')], { service: 'cart' }],
  [
    'unhealthy: has a route and was scaled down recently',
    [...scaledDown, ingress, scaleDownEvent, service('cart')],
    { service: 'cart' },
  ],
  ['healthy: has a route but no recent scale-down', [...scaledDown, ingress, service('cart')], 'healthy'],
  ['healthy: no callers', [...scaledDown, service('cart')], 'healthy'],
  [
    'healthy: another workload backs the Service',
    [...scaledDown, ...web, ...app('cart2', { labels: { app: 'cart' } }), service('cart')],
    'healthy',
  ],
  ['healthy: scaled by KEDA', [...scaledDown, ...web, service('cart'), scaler('ScaledObject')], 'healthy'],
  ['healthy: running', [...app('cart'), ...web, service('cart')], 'healthy'],
]);

test('recommends the previous replica count', () => {
  const verdict = analyzeFixture(scaledToZero, cluster([...scaledDown, ...web, scaleDownEvent, service('cart')]));
  expect(verdict).toMatchObject({ analysis: { recommendations: [{ id: 'workload.scale', params: { replicas: 3 } }] } });
});

test('recommends changing the port variable when it is separate from the host', () => {
  const record = cluster([...app('cart', { env: { ORDERS_HOST: 'orders', ORDERS_PORT: '81' } }), ...orders]);
  const verdict = analyzeFixture(addressPortNotServed, record);
  const message = 'Correct ORDERS_PORT in cart: use port 80 of orders instead of 81';
  expect(verdict).toMatchObject({ analysis: { recommendations: [{ id: 'workload.set-env', message }] } });
});

test('limits log queries for healthy workloads with an optional dependency', () => {
  const workloads = Array.from({ length: 30 }, (_, index) =>
    app(`app${index}`, { env: { OTEL: 'http://collector:4317' } }),
  ).flat();
  const clusterState = createClusterState(cluster([...workloads, ...orders]));
  const queries = workloads.flatMap((item) => addressServiceNotFound.followUpQueries?.(clusterState, item) ?? []);
  expect(queries.length).toBeLessThan(5);
});
