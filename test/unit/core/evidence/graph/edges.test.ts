import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import {
  getDependencyEdges,
  listConfigMapCallers,
  listConfiguredCallers,
} from '../../../../../src/core/evidence/graph/edges.ts';
import { createClusterState } from '../../../../../src/core/evidence/state/cluster-state.ts';
import { cluster, configMap, namespace } from '../../../../support/builders/network.ts';
import { clusterRecord, container, deployment, pod, service, template } from '../../../../support/builders/objects.ts';

type Loose = Record<string, unknown>;
const web = (containers: Loose[], overrides: Loose = {}) =>
  deployment('web', [{ number: 1, template: template('web', containers, overrides), available: 1 }]);
const cart = service('cart', 'cart', { ports: [{ port: 80 }, { port: 7070 }] });
const db = service('db', 'db', { clusterIP: 'None', ports: [{ port: 5432 }] }, 'data');
const open = (objects: KubeObject[], maps: KubeObject[] = []) =>
  createClusterState(
    cluster([...objects, ...maps, pod('db-0', { namespace: 'data' }), ...['shop', 'data'].map(namespace)]),
  );
const describeEdges = (containers: Loose[], maps: KubeObject[] = [], overrides: Loose = {}) => {
  const state = open([...web(containers, overrides), cart, db], maps);
  const listResult = state.list('Deployment', 'shop');
  if (listResult.is === 'unknown' || listResult.objects[0] === undefined) throw new Error('Deployment web not found');
  return getDependencyEdges(state, listResult.objects[0]).map(({ address, destination, definedIn, location }) => {
    const description =
      destination.to === 'service'
        ? `${destination.service.metadata.name}, port ${destination.port}`
        : destination.to === 'missing'
          ? `no ${destination.missing} ${destination.missing === 'service' ? destination.name : destination.namespace}`
          : 'unresolved';
    return `${definedIn.kind} ${location}: ${address.text} -> ${description}`;
  });
};
const env = (values: Record<string, string>) => [
  container({ env: Object.entries(values).map(([name, value]) => ({ name, value })) }),
];

describe('dependency edges', () => {
  test.each<[string, Record<string, string>, string]>([
    ['a Service', { CART: 'http://cart:7070' }, 'http://cart:7070 -> cart, port served'],
    ['a port that the Service does not expose', { CART: 'cart:8080' }, 'cart:8080 -> cart, port not served'],
    ['the default port of the scheme', { CART: 'https://cart' }, 'https://cart -> cart, port not served'],
    ['a cluster IP', { CART: '10.96.0.20:80' }, '10.96.0.20:80 -> cart, port served'],
    ['another namespace', { DB: 'db.data:5432' }, 'db.data:5432 -> db, port unknown'],
    [
      'one pod of a headless Service',
      { DB: 'db-0.db.data.svc.cluster.local:9999' },
      'db-0.db.data.svc.cluster.local:9999 -> db, port unknown',
    ],
    ['a nonexistent Service', { CART: 'cartt:80' }, 'cartt:80 -> no service cartt'],
    ['a short name for a Service in another namespace', { DB: 'db:5432' }, 'db:5432 -> no service db'],
    ['a nonexistent namespace', { DB: 'db.dta.svc:5432' }, 'db.dta.svc:5432 -> no namespace dta'],
    ['a two-label name with an unknown namespace may be external', { DB: 'db.dta:5432' }, 'db.dta:5432 -> unresolved'],
    ['an external host', { API: 'https://api.example.com/v1' }, 'https://api.example.com -> unresolved'],
    ['localhost', { ME: 'http://localhost:8080' }, 'http://localhost:8080 -> unresolved'],
  ])('%s', (_, values, expected) => {
    const [name] = Object.keys(values);
    expect(describeEdges(env(values))).toEqual([`Deployment env ${name}: ${expected}`]);
  });

  test('expands variables and parses arguments and scripts', () => {
    const appContainer = container({
      env: [
        { name: 'NS', valueFrom: { fieldRef: { fieldPath: 'metadata.namespace' } } },
        { name: 'PEER', value: 'cart.$(NS).svc:80' },
      ],
      args: ['--store', 'cart:7070', '--fallback=$(PEER)'],
      command: ['sh', '-c', 'until nc -z cart 9090; do sleep 1; done'],
    });
    expect(describeEdges([appContainer])).toEqual([
      'Deployment env PEER: cart.shop.svc:80 -> cart, port served',
      'Deployment args: cart:9090 -> cart, port not served',
      'Deployment args: cart:7070 -> cart, port served',
      'Deployment args: cart.shop.svc:80 -> cart, port served',
    ]);
  });

  test('reads ConfigMaps through envFrom, key references and volumes', () => {
    const maps = [
      configMap('env', { CART_HOST: 'cart', CART_PORT: '7070' }),
      configMap('one', { peer: 'cart:80', other: 'other:80' }),
      configMap('files', {
        'nginx.conf':
          'upstream till { server cart:80; }\nlocation /till { proxy_pass http://till; }\nlocation / {\n  proxy_pass http://gone:80;\n}\n',
      }),
      configMap('unused', { CART: 'http://nobody:80' }),
    ];
    const appContainer = container({
      env: [{ name: 'PEER', valueFrom: { configMapKeyRef: { name: 'one', key: 'peer' } } }],
      envFrom: [{ configMapRef: { name: 'env' } }],
    });
    expect(describeEdges([appContainer], maps, { volumes: [{ name: 'c', configMap: { name: 'files' } }] })).toEqual([
      'ConfigMap key CART_HOST: cart:7070 -> cart, port served',
      'ConfigMap key peer: cart:80 -> cart, port served',
      'ConfigMap key nginx.conf: cart:80 -> cart, port served',
      'ConfigMap key nginx.conf: http://gone:80 -> no service gone',
    ]);
    const state = open([...web([appContainer]), cart], maps);
    const [map] = maps;
    const listResult = state.list('ConfigMap', 'shop');
    const envConfigMap =
      listResult.is === 'found'
        ? listResult.objects.find((object) => object.metadata.name === map?.metadata.name)
        : undefined;
    expect(
      envConfigMap && listConfigMapCallers(state, envConfigMap).map((caller) => caller.workload.metadata.name),
    ).toEqual(['web']);
  });

  test('excludes backends and scaled-to-zero workloads from the callers of a Service', () => {
    const client = container({ env: [{ name: 'CART_URL', value: 'http://cart' }] });
    const objects = [
      ...web([client]),
      ...deployment('cart', [{ number: 1, template: template('cart', [client]) }]),
      ...deployment('off', [{ number: 1, template: template('off', [client]) }], { spec: { replicas: 0 } }),
      cart,
    ];
    expect(listConfiguredCallers(open(objects), cart).map((caller) => caller.workload.metadata.name)).toEqual(['web']);
    const namespaced = createClusterState(clusterRecord(objects));
    expect(listConfiguredCallers(namespaced, cart).map((caller) => caller.workload.metadata.name)).toEqual(['web']);
  });
});
