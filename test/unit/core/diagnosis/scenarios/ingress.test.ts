import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import { object } from '../../../../support/builders/network.ts';
import { ago, crashLoopStatus, terminatedState } from '../../../../support/builders/objects.ts';
import { describeScenarios } from './describe-scenarios.ts';
import {
  coreDnsFixtures,
  type Fixture,
  serviceFixture,
  timestampedLog,
  toPlainTimestamp,
  type UnknownRecord,
  workloadFixtures,
} from './fixtures.ts';

const oomKilled: UnknownRecord = crashLoopStatus('app', 137, 'OOMKilled', 9, {
  lastState: terminatedState(137, 'OOMKilled', 40),
});
const metadata = { generation: 1, creationTimestamp: ago(9000) };
const web = (): Fixture[] => [...coreDnsFixtures(), ...workloadFixtures('shop/web'), serviceFixture('shop/web', 80)];

/** The default conditions before a controller reconciles the Gateway. */
const pendingConditions = ['Accepted', 'Programmed'].map((type) => ({
  type,
  status: 'Unknown',
  reason: 'Pending',
  message: 'Waiting for controller',
  lastTransitionTime: '1970-01-01T00:00:00Z',
}));
const acceptedConditions = ['Accepted', 'Programmed'].map((type) => ({
  type,
  status: 'True',
  reason: type,
  observedGeneration: 1,
  lastTransitionTime: ago(9000),
}));
const gateway = (gatewayClassName: string, conditions: readonly UnknownRecord[]): KubeObject =>
  object('Gateway', 'public', { metadata, spec: { gatewayClassName, listeners: [] }, status: { conditions } });
const route = (name: string): KubeObject => {
  const rules = [{ backendRefs: [{ name: 'web', port: 80 }] }];
  return object('HTTPRoute', 'web', { metadata, spec: { parentRefs: [{ name }], rules } });
};

describeScenarios('Gateway or route is not accepted', {
  'no controller implements the class': {
    expected: ['Gateway/public route.not-accepted'],
    fixtures: [...web(), gateway('envoi', pendingConditions), route('public')],
  },
  'the controller is OOMKilled': {
    expected: ['Deployment/envoy-gateway pod.memory-limit-exceeded'],
    fixtures: [
      ...web(),
      ...workloadFixtures('edge/envoy-gateway', { unhealthy: { 0: oomKilled } }),
      gateway('envoy', pendingConditions),
      route('public'),
    ],
  },
  'the parent Gateway does not exist': {
    expected: ['HTTPRoute/web route.not-accepted'],
    fixtures: [...web(), gateway('envoy', acceptedConditions), route('publik')],
  },
});

const loadBalancerStatus = { loadBalancer: { ingress: [{ ip: '203.0.113.9' }] } };
/** An Ingress and a controller that logs the line repeatedly. */
const ingress = (controller: string, formatLine: (time: string) => string): Fixture[] => {
  const paths = [{ path: '/', backend: { service: { name: 'web', port: { number: 80 } } } }];
  const spec = { ingressClassName: 'edge', rules: [{ host: 'shop.example.com', http: { paths } }] };
  return [
    ...web(),
    object('IngressClass', 'edge', { spec: { controller: 'example.com/edge' } }),
    object('Ingress', 'web', { metadata, spec, status: loadBalancerStatus }),
    ...workloadFixtures(`edge/${controller}`, { logs: timestampedLog(formatLine) }),
    {
      ...serviceFixture(`edge/${controller}`, 443, 'http', { type: 'LoadBalancer' }),
      status: loadBalancerStatus,
    } as KubeObject,
  ];
};
const nginx = (error: string): Fixture[] =>
  ingress(
    'ingress-nginx-controller',
    (time) =>
      `${toPlainTimestamp(time).replaceAll('-', '/')} [error] 31#31: *1201 ${error}, client: 10.0.0.1, server: shop.example.com, request: "POST /cart HTTP/2.0", upstream: "http://10.1.0.10:8080/cart", host: "shop.example.com"`,
  );

/** A newer Ingress with the same host and path as `web`. */
const conflictingIngress = (annotations: Record<string, string> = {}): Fixture[] => {
  const paths = [{ path: '/', backend: { service: { name: 'other', port: { number: 80 } } } }];
  const spec = { ingressClassName: 'edge', rules: [{ host: 'shop.example.com', http: { paths } }] };
  const newerMetadata = { ...metadata, creationTimestamp: ago(3000), annotations };
  return [
    ...ingress('edge-controller', () => ''),
    ...workloadFixtures('shop/other'),
    serviceFixture('shop/other', 80),
    object('Ingress', 'other', { metadata: newerMetadata, spec, status: loadBalancerStatus }),
  ];
};

describeScenarios('two Ingresses with the same host and path', {
  'only the older one is served': { expected: ['Ingress/other ingress.path-conflict'], fixtures: conflictingIngress() },
  'healthy: a canary Ingress': {
    expected: [],
    fixtures: conflictingIngress({ 'nginx.ingress.kubernetes.io/canary': 'true' }),
  },
});

const authUrl = 'http://oauth.auth.svc.cluster.local:4180/oauth2/auth';
describeScenarios('route failures visible only in ingress controller logs', {
  'HTTP to a gRPC backend': {
    expected: ['Ingress/web ingress.protocol-mismatch'],
    fixtures: nginx('upstream sent no valid HTTP/1.0 header while reading response header from upstream'),
  },
  'TLS to a plaintext backend': {
    expected: ['Ingress/web ingress.protocol-mismatch'],
    fixtures: nginx(
      'SSL_do_handshake() failed (SSL: error:0A00010B:SSL routines::wrong version number) while SSL handshaking to upstream',
    ),
  },
  'wrong Service targetPort': {
    expected: ['Service/web service.target-port-not-served'],
    fixtures: nginx('connect() failed (111: Connection refused) while connecting to upstream').map((fixture) =>
      'kind' in fixture && fixture.kind === 'Service' && fixture.metadata.name === 'web'
        ? serviceFixture('shop/web', 80, 9999)
        : fixture,
    ),
  },
  'response headers exceed the buffer': {
    expected: ['Ingress/web ingress.response-headers-too-large'],
    fixtures: nginx('upstream sent too big header while reading response header from upstream'),
  },
  'the auth-url host does not exist': {
    expected: ['Ingress/web ingress.invalid-annotation'],
    fixtures: nginx('oauth.auth.svc.cluster.local could not be resolved (3: Host not found)').map((fixture) =>
      'kind' in fixture && fixture.kind === 'Ingress'
        ? {
            ...fixture,
            metadata: { ...fixture.metadata, annotations: { 'nginx.ingress.kubernetes.io/auth-url': authUrl } },
          }
        : fixture,
    ),
  },
  'a referenced middleware does not exist': {
    expected: ['Ingress/web ingress.invalid-annotation'],
    fixtures: ingress(
      'traefik',
      (time) =>
        `${time} ERR error="middleware \\"shop-auth@kubernetescrd\\" does not exist" entryPointName=websecure routerName=websecure-shop-web-shop-example-com@kubernetes`,
    ),
  },
});
