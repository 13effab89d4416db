import { describe, expect, test } from 'vitest';
import type { RecordedQuery } from '../../../../../../src/contracts/diagnosis/cluster-state.ts';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import type { Cause } from '../../../../../../src/core/diagnosis/causes/cause.ts';
import { externalNameUnknown } from '../../../../../../src/core/diagnosis/causes/network/external-name-unknown.ts';
import { loadBalancerPending } from '../../../../../../src/core/diagnosis/causes/network/load-balancer-pending.ts';
import { selectorMatchesNothing } from '../../../../../../src/core/diagnosis/causes/network/selector-matches-nothing.ts';
import { selectorTooBroad } from '../../../../../../src/core/diagnosis/causes/network/selector-too-broad.ts';
import { serviceWithoutWorkload } from '../../../../../../src/core/diagnosis/causes/network/service-without-workload.ts';
import { targetPortNotServed } from '../../../../../../src/core/diagnosis/causes/network/target-port-not-served.ts';
import { diagnose } from '../../../../../../src/core/diagnosis/diagnose.ts';
import { app, appLog, cluster, namespace, object } from '../../../../../support/builders/network.ts';
import { ago, collectedAt, container, event, pod, service } from '../../../../../support/builders/objects.ts';
import { analyzeFixture, verdictFacts } from '../../../../../support/builders/verdicts.ts';

type Row = [string, KubeObject[], unknown, RecordedQuery[]?];
const table = (analyzer: Cause, rows: readonly Row[]) =>
  describe(analyzer.id, () => {
    test.each(rows)('%s', (_, objects, expected, reads = []) => {
      expect(verdictFacts(analyzeFixture(analyzer, cluster(objects, { reads }), 'Service'))).toEqual(expected);
    });
  });

const web = app('web', { env: { CART_URL: 'http://cart' } });
const refused = [appLog('web', 'level=error msg="dial tcp: lookup cart: connect to cart:80: connection refused"')];
const canary = service('cart', 'cart', { selector: { app: 'cart', track: 'canary' } });

table(selectorMatchesNothing, [
  [
    'unhealthy: misspelled label value',
    [...app('cart'), service('cart', 'catr')],
    { selector: { app: 'catr' }, labels: { app: 'cart' } },
  ],
  [
    'unhealthy: one of two labels differs',
    [
      ...app('cart', { labels: { tier: 'back' } }),
      service('cart', 'cart', { selector: { app: 'cart', tier: 'backend' } }),
    ],
    { selector: { app: 'cart', tier: 'backend' }, labels: { app: 'cart', tier: 'back' } },
  ],
  [
    'unhealthy: the workload has another name and the Service has callers',
    [...app('basket'), ...web, service('cart', 'baskets')],
    { selector: { app: 'baskets' }, labels: { app: 'basket' } },
  ],
  ['healthy: the selector matches', [...app('cart'), service('cart')], 'healthy'],
  ['healthy: pods are not created yet', [...app('cart', { pod: 'none' }), service('cart')], 'healthy'],
  ['healthy: scaled to zero', [...app('cart', { pod: 'none', spec: { replicas: 0 } }), service('cart')], 'healthy'],
  ['healthy: no selector', [...app('cart'), service('cart', 'x', { selector: null })], 'healthy'],
  ['healthy: no similar workload', [...app('search'), service('cart')], 'healthy'],
  [
    'healthy: idle canary Service next to the main Service',
    [...app('cart'), canary, service('cart-all', 'cart')],
    'healthy',
  ],
  [
    'healthy: an operator labels the pods',
    [
      ...app('cart', {}),
      pod('cart-0a1b2c-zzzzz', { labels: { app: 'cart', role: 'master' }, ready: true }),
      service('cart', 'cart', { selector: { app: 'cart', role: 'replica' } }),
    ],
    'healthy',
  ],
  [
    'borderline: just created',
    [
      ...app('cart'),
      { ...service('cart', 'catr'), metadata: { name: 'cart', namespace: 'shop', creationTimestamp: ago(20) } },
    ],
    'healthy',
  ],
]);

const endpoints = (...names: readonly string[]): KubeObject =>
  object('EndpointSlice', 'cart-x7k2p', {
    metadata: { labels: { 'kubernetes.io/service-name': 'cart' } },
    endpoints: names.map((name) => ({ targetRef: { kind: 'Pod', name } })),
  });
test.each<[string, KubeObject[], unknown]>([
  ['no EndpointSlice', [], 'healthy'],
  ['empty EndpointSlice', [endpoints()], { selector: { app: 'catr' }, labels: { app: 'cart' } }],
  ['has endpoints', [endpoints('catr-0')], 'healthy'],
])('selector analysis without permission to list pods: %s', (_, slices, expected) => {
  const record = cluster([...app('cart'), service('cart', 'catr'), ...slices], { unreadable: { Pod: 'forbidden' } });
  expect(verdictFacts(analyzeFixture(selectorMatchesNothing, record, 'Service'))).toEqual(expected);
});

table(serviceWithoutWorkload, [
  ['unhealthy: has callers and no similar workload', [...web, service('cart')], { selector: { app: 'cart' } }],
  ['unhealthy: callers log errors', [...web, service('cart')], { selector: { app: 'cart' } }, refused],
  ['healthy: no callers', [...app('search'), service('cart')], 'healthy'],
  ['healthy: a wrong selector is a different cause', [...web, ...app('cart'), service('cart', 'catr')], 'healthy'],
  [
    'healthy: managed by an operator',
    [
      ...web,
      {
        ...service('cart'),
        metadata: {
          name: 'cart',
          namespace: 'shop',
          ownerReferences: [{ kind: 'Cluster', name: 'c', controller: true }],
        },
      },
    ],
    'healthy',
  ],
]);

const ports = (list: Record<string, unknown>[]) => ({ container: { ports: list, readinessProbe: undefined } });
const serviceWithPort = (port: Record<string, unknown>) => service('cart', 'cart', { ports: [{ port: 80, ...port }] });
table(targetPortNotServed, [
  [
    'unhealthy: unknown port name',
    [...app('cart'), serviceWithPort({ targetPort: 'htpp' })],
    { port: 80, targetPort: 'htpp', suggestedPort: 'http' },
  ],
  [
    'unhealthy: wrong port number',
    [...app('cart'), ...web, serviceWithPort({ targetPort: 8081 })],
    { port: 80, targetPort: 8081, suggestedPort: 8080 },
  ],
  [
    'unhealthy: targetPort defaults to the Service port',
    [...app('cart'), ...web, serviceWithPort({})],
    { port: 80, targetPort: 80, suggestedPort: 8080 },
  ],
  [
    'unhealthy: wrong protocol',
    [...app('cart'), serviceWithPort({ targetPort: 8080, protocol: 'UDP' })],
    { port: 80, targetPort: 8080, suggestedPort: 8080, suggestedProtocol: 'TCP' },
  ],
  [
    'healthy: both protocols on one port, one of them declared',
    [
      ...app('cart'),
      service('cart', 'cart', {
        ports: [
          { port: 53, targetPort: 8080, protocol: 'UDP' },
          { port: 53, targetPort: 8080 },
        ],
      }),
    ],
    'healthy',
  ],
  ['healthy: by name', [...app('cart'), serviceWithPort({ targetPort: 'http' })], 'healthy'],
  ['healthy: by number', [...app('cart'), serviceWithPort({ targetPort: 8080 })], 'healthy'],
  [
    'unhealthy: no probe, but the declared port equals the Service port',
    [
      ...app('cart', { container: { readinessProbe: undefined } }),
      service('cart', 'cart', { ports: [{ port: 8080, targetPort: 9999 }] }),
    ],
    { port: 8080, targetPort: 9999, suggestedPort: 8080 },
  ],
  [
    'unhealthy: no probe, but targetPort changed recently',
    [...app('cart', { container: { readinessProbe: undefined } }), serviceWithPort({ targetPort: 3000 })],
    { port: 80, targetPort: 3000, suggestedPort: 8080 },
    [
      {
        query: { verb: 'signals', of: 'changes' },
        result: {
          is: 'changes',
          items: [
            {
              at: collectedAt,
              by: 'kubectl-edit',
              object: { kind: 'Service', namespace: 'shop', name: 'cart' },
              message: 'changed',
              fields: ['spec.ports[80].targetPort'],
            },
          ],
        },
      },
    ],
  ],
  [
    'healthy: no probe confirms the declared port',
    [...app('cart', { container: { readinessProbe: undefined } }), serviceWithPort({ targetPort: 3000 })],
    'healthy',
  ],
  [
    'healthy: undeclared port next to a probe port',
    [...app('cart'), service('cart', 'cart', { ports: [{ port: 443, targetPort: 9443 }] })],
    'healthy',
  ],
  ['healthy: no declared ports', [...app('cart', ports([])), serviceWithPort({ targetPort: 9000 })], 'healthy'],
  [
    'healthy: the port is set in a variable',
    [...app('cart', { env: { PORT: '9000' } }), serviceWithPort({ targetPort: 9000 })],
    'healthy',
  ],
  [
    'healthy: another Service targets the declared port',
    [...app('cart'), serviceWithPort({ targetPort: 9000 }), service('cart-http', 'cart')],
    'healthy',
  ],
  [
    'unhealthy: another Service targets the declared port, but connections are refused',
    [...app('cart'), ...web, serviceWithPort({ targetPort: 9000 }), service('cart-http', 'cart')],
    { port: 80, targetPort: 9000, suggestedPort: 8080 },
    refused,
  ],
  [
    'healthy: the new revision adds the port',
    [
      ...app('cart'),
      pod('cart-new', { ready: true, containers: [container({ ports: [{ name: 'web', containerPort: 8080 }] })] }),
      serviceWithPort({ targetPort: 'web' }),
    ],
    'healthy',
  ],
]);

const appWithSharedLabel = (name: string, image: string, port?: number) =>
  app(name, {
    labels: { app: name, part: 'shop' },
    container: { image, ports: port === undefined ? [] : [{ containerPort: port }] },
  });
const broadService = service('cart', 'cart', { selector: { part: 'shop' }, ports: [{ port: 80, targetPort: 8080 }] });
table(selectorTooBroad, [
  [
    'unhealthy: the selector uses a shared label',
    [
      ...appWithSharedLabel('cart', 'x/cart:1', 8080),
      ...appWithSharedLabel('worker', 'x/worker:1', 9100),
      broadService,
    ],
    { intended: 'cart', unrelated: 'worker' },
  ],
  [
    'unhealthy: the other workload declares no ports',
    [...appWithSharedLabel('cart', 'x/cart:1', 8080), ...appWithSharedLabel('worker', 'x/worker:1'), broadService],
    { intended: 'cart', unrelated: 'worker' },
  ],
  [
    'healthy: two versions',
    [...appWithSharedLabel('cart', 'x/cart:1', 8080), ...appWithSharedLabel('canary', 'x/cart:2', 8081), broadService],
    'healthy',
  ],
  [
    'healthy: both workloads expose the port',
    [...appWithSharedLabel('cart', 'x/cart:1', 8080), ...appWithSharedLabel('web', 'x/web:1', 8080), broadService],
    'healthy',
  ],
  [
    'healthy: the selector uses a unique label',
    [
      ...appWithSharedLabel('cart', 'x/cart:1', 8080),
      ...appWithSharedLabel('worker', 'x/worker:1', 9100),
      service('cart'),
    ],
    'healthy',
  ],
]);

const loadBalancer = (name: string, overrides: Record<string, unknown> = {}): KubeObject => ({
  ...service(name, name, { type: 'LoadBalancer' }),
  status: { loadBalancer: {} },
  ...overrides,
});
table(loadBalancerPending, [
  [
    'unhealthy: the cloud provider reports an error',
    [
      loadBalancer('cart'),
      event(loadBalancer('cart'), 'SyncLoadBalancerFailed', 'Error syncing load balancer: quota exceeded'),
    ],
    { refused: true },
  ],
  [
    'unhealthy: other Services have load balancers',
    [loadBalancer('cart'), loadBalancer('web', { status: { loadBalancer: { ingress: [{ ip: '192.0.2.7' }] } } })],
    { refused: false },
  ],
  ['healthy: a cluster without load balancers', [loadBalancer('cart'), loadBalancer('web')], 'healthy'],
  [
    'healthy: has an address',
    [loadBalancer('cart', { status: { loadBalancer: { ingress: [{ hostname: 'x.example' }] } } })],
    'healthy',
  ],
]);

const alias = (externalName: string) =>
  service('cart', 'cart', { type: 'ExternalName', externalName, selector: undefined });
table(externalNameUnknown, [
  [
    'unhealthy: no such Service',
    [alias('carts.data.svc.cluster.local'), object('Service', 'cart', { spec: {} }, 'data'), namespace('data')],
    { externalName: 'carts.data.svc.cluster.local' },
  ],
  [
    'healthy: the Service exists',
    [alias('cart.data.svc.cluster.local'), object('Service', 'cart', { spec: {} }, 'data')],
    'healthy',
  ],
  ['healthy: external host', [alias('db.example.com')], 'healthy'],
]);

test('lists the callers of the Service as affected', () => {
  const unhealthy = app('web', { env: { CART_URL: 'http://cart' }, pod: 'unhealthy' });
  const diagnosis = diagnose(cluster([...unhealthy, ...app('cart'), service('cart', 'catr')]), {});
  expect(
    diagnosis.findings.map(({ object, affected }) => [object.kind, affected.map((workload) => workload.name)]),
  ).toEqual([['Service', ['web']]]);
});
