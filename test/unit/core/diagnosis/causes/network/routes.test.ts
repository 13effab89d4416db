import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import type { Cause } from '../../../../../../src/core/diagnosis/causes/cause.ts';
import {
  ingressBackendMissing,
  ingressPortMissing,
} from '../../../../../../src/core/diagnosis/causes/network/ingress-backend-missing.ts';
import { ingressCertificateInvalid } from '../../../../../../src/core/diagnosis/causes/network/ingress-certificate-invalid.ts';
import { ingressClassMissing } from '../../../../../../src/core/diagnosis/causes/network/ingress-class-missing.ts';
import { routeNotAccepted } from '../../../../../../src/core/diagnosis/causes/network/route-not-accepted.ts';
import { cluster, namespace, object } from '../../../../../support/builders/network.ts';
import { ago, log, pod, service } from '../../../../../support/builders/objects.ts';
import { analyzeFixture, verdictFacts } from '../../../../../support/builders/verdicts.ts';

type Loose = Record<string, unknown>;
type Row = [string, KubeObject[], unknown];
const table = (analyzer: Cause, kind: string, rows: readonly Row[]) =>
  describe(`${analyzer.id} of ${kind}`, () => {
    test.each(rows)('%s', (_, objects, expected) => {
      expect(verdictFacts(analyzeFixture(analyzer, cluster(objects), kind))).toEqual(expected);
    });
  });

const ingress = (name: string, port: Loose = { number: 80 }, overrides: Loose = {}) =>
  object('Ingress', 'cart', {
    spec: {
      rules: [{ host: 'shop.example', http: { paths: [{ path: '/c', backend: { service: { name, port } } }] } }],
    },
    ...overrides,
  });
const route = (name: string, port = 80, overrides: Loose = {}) =>
  object('HTTPRoute', 'cart', { spec: { rules: [{ backendRefs: [{ name, port, ...overrides }] }] } });
const namedPorts = service('cart', 'cart', {
  ports: [
    { name: 'http', port: 80 },
    { name: 'admin', port: 81 },
  ],
});

table(ingressBackendMissing, 'Ingress', [
  [
    'unhealthy: misspelled name',
    [ingress('catr'), service('cart')],
    { service: 'catr', namespace: 'shop', suggested: 'cart' },
  ],
  ['unhealthy: deleted Service', [ingress('cart'), service('web')], { service: 'cart', namespace: 'shop' }],
  ['healthy', [ingress('cart'), service('cart')], 'healthy'],
  ['healthy: AWS Load Balancer Controller action', [ingress('ssl-redirect', { name: 'use-annotation' })], 'healthy'],
  ['borderline: just created', [ingress('cart', {}, { metadata: { creationTimestamp: ago(20) } })], 'healthy'],
]);
table(ingressBackendMissing, 'HTTPRoute', [
  ['unhealthy', [route('cart')], { service: 'cart', namespace: 'shop' }],
  [
    'unhealthy: in another namespace',
    [route('cart', 80, { namespace: 'data' }), service('cart'), namespace('data')],
    { service: 'cart', namespace: 'data' },
  ],
  ['healthy', [route('cart'), service('cart')], 'healthy'],
  ['healthy: the backend is not a Service', [route('cart', 80, { kind: 'Bucket', group: 'x.example' })], 'healthy'],
]);
table(ingressPortMissing, 'Ingress', [
  [
    'unhealthy: by number',
    [ingress('cart', { number: 8080 }), service('cart')],
    { service: 'cart', port: 8080, suggested: 80 },
  ],
  [
    'unhealthy: by name',
    [ingress('cart', { name: 'htpp' }), namedPorts],
    { service: 'cart', port: 'htpp', suggested: 'http' },
  ],
  ['healthy: by name', [ingress('cart', { name: 'http' }), namedPorts], 'healthy'],
  ['healthy: a missing Service is a different cause', [ingress('cart')], 'healthy'],
]);

const withClass = (name: string, overrides: Loose = {}) =>
  object('Ingress', 'cart', { spec: { ingressClassName: name }, ...overrides });
const nginx = object('IngressClass', 'nginx');
table(ingressClassMissing, 'Ingress', [
  ['unhealthy: misspelled name', [withClass('ngnix'), nginx], { class: 'ngnix', suggested: 'nginx' }],
  ['unhealthy: no IngressClass exists', [withClass('nginx')], { class: 'nginx' }],
  ['healthy', [withClass('nginx'), nginx], 'healthy'],
  [
    'healthy: has an address',
    [withClass('gce', { status: { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } } }), nginx],
    'healthy',
  ],
  ['healthy: no class', [object('Ingress', 'cart', { spec: {} }), nginx], 'healthy'],
]);
test('unreadable IngressClasses are an evidence gap only for an unserved Ingress with a class', () => {
  const analyze = (candidate: KubeObject) =>
    analyzeFixture(ingressClassMissing, cluster([candidate], { unreadable: { IngressClass: 'forbidden' } }), 'Ingress')
      .is;
  expect([analyze(withClass('nginx')), analyze(object('Ingress', 'cart', { spec: {} }))]).toEqual([
    'unknown',
    'healthy',
  ]);
});

const condition = (type: string, status: string, overrides: Loose = {}) => ({
  type,
  status,
  reason: 'R',
  message: 'm',
  lastTransitionTime: ago(600),
  ...overrides,
});
const parents = (...conditions: Loose[]) =>
  object('HTTPRoute', 'cart', {
    metadata: { generation: 2 },
    status: { parents: [{ parentRef: { name: 'main' }, conditions }] },
  });
const listeners = (...conditions: Loose[]) =>
  object('Gateway', 'cart', { status: { listeners: [{ name: 'https', conditions }] } });
table(routeNotAccepted, 'HTTPRoute', [
  [
    'unhealthy: no such listener',
    [parents(condition('Accepted', 'False', { reason: 'NoMatchingParent' }))],
    { condition: 'Accepted', reason: 'NoMatchingParent' },
  ],
  [
    'unhealthy: ResolvedRefs takes precedence',
    [parents(condition('Accepted', 'False'), condition('ResolvedRefs', 'False', { reason: 'RefNotPermitted' }))],
    { condition: 'ResolvedRefs', reason: 'RefNotPermitted' },
  ],
  ['healthy', [parents(condition('Accepted', 'True'), condition('PartiallyInvalid', 'False'))], 'healthy'],
  [
    'healthy: the condition is for an older generation',
    [parents(condition('Accepted', 'False', { observedGeneration: 1 }))],
    'healthy',
  ],
  [
    'borderline: the condition just changed',
    [parents(condition('Accepted', 'False', { lastTransitionTime: ago(9) }))],
    'healthy',
  ],
]);
table(routeNotAccepted, 'Gateway', [
  [
    'unhealthy: invalid certificate reference',
    [listeners(condition('ResolvedRefs', 'False', { reason: 'InvalidCertificateRef' }))],
    { condition: 'ResolvedRefs', reason: 'InvalidCertificateRef' },
  ],
  ['healthy', [listeners(condition('Programmed', 'True'))], 'healthy'],
]);

const withAddress = { status: { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } } };
const secure = object('Ingress', 'cart', {
  spec: { tls: [{ hosts: ['shop.example'], secretName: 'shop-tls' }] },
  ...withAddress,
});
const controllerPod = pod('edge-1', { ready: true });
const edge = [secure, { ...service('edge', 'edge', { type: 'LoadBalancer' }), ...withAddress }, controllerPod];
describe(ingressCertificateInvalid.id, () => {
  test.each<[string, string, unknown]>([
    [
      'unhealthy: expired',
      'W controller.go:1 error validating certificate "shop/shop-tls": x509: certificate has expired',
      { expired: true },
    ],
    [
      'unhealthy: missing',
      'W Error getting SSL certificate "shop/shop-tls": local SSL certificate shop/shop-tls was not found',
      { expired: false },
    ],
    [
      'healthy: the error is for another certificate',
      'W Error getting SSL certificate "shop/other": not found',
      'healthy',
    ],
    [
      'healthy: the certificate was added later',
      'certificate "shop/shop-tls" was not found\nadded certificate "shop/shop-tls" to the store',
      'healthy',
    ],
    [
      'healthy: the Secret was added later',
      'W Error getting SSL certificate "shop/shop-tls": not found\nI store.go:1] "Adding secret to local store" name="shop/shop-tls"',
      'healthy',
    ],
    [
      'healthy: the error is old',
      'W0302 09:00:00.000000 7 controller.go:1] Error getting SSL certificate "shop/shop-tls": not found',
      'healthy',
    ],
    ['healthy', 'started', 'healthy'],
  ])('%s', (_, text, expected) => {
    const record = cluster(edge, { reads: [log(controllerPod, text, false)] });
    expect(verdictFacts(analyzeFixture(ingressCertificateInvalid, record, 'Ingress'))).toEqual(expected);
  });
});
