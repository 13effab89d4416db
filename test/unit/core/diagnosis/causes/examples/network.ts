import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { object } from '../../../../../support/builders/network.ts';
import {
  ago,
  container,
  deployment,
  event,
  log,
  pod,
  replicaSetName,
  running,
  template,
} from '../../../../../support/builders/objects.ts';
import { zeroReplicaDeployment } from '../../../../../support/builders/platform.ts';
import {
  coreDnsFixtures,
  type Fixture,
  isObject,
  policy,
  serviceFixture,
  timestampedLog,
  toPlainTimestamp,
  type UnknownRecord,
  workloadFixtures,
} from '../../scenarios/fixtures.ts';
import { cart, crashing, env, withVolume } from './cart.ts';
import type { Example } from './example.ts';

const status = { loadBalancer: { ingress: [{ ip: '203.0.113.9' }] } };
const backend = (name: string): Fixture[] => [...workloadFixtures(`shop/${name}`), serviceFixture(`shop/${name}`, 80)];

function ingress(name: string, fields: UnknownRecord = {}) {
  const paths = [{ path: '/', pathType: 'Prefix', backend: { service: { name, port: { number: 80 } } } }];
  const spec = { ingressClassName: 'edge', rules: [{ host: 'shop.example.com', http: { paths } }] };
  return object('Ingress', name, { metadata: { creationTimestamp: ago(9000) }, spec, status, ...fields });
}
const ingressClass = object('IngressClass', 'edge', { spec: { controller: 'example.com/edge' } });

/** An Ingress for `web`, and a controller that keeps logging a line. */
const controllerLogs = (
  controller: string,
  formatLine: (time: string) => string,
  annotations?: UnknownRecord,
): Fixture[] => [
  ...backend('web'),
  ingressClass,
  ingress('web', { metadata: { creationTimestamp: ago(9000), annotations } }),
  ...workloadFixtures(`edge/${controller}`, { logs: timestampedLog(formatLine) }),
  { ...serviceFixture(`edge/${controller}`, 443, 'http', { type: 'LoadBalancer' }), status },
];
const nginxError = (error: string, annotations?: UnknownRecord) =>
  controllerLogs(
    'ingress-nginx-controller',
    (time) =>
      `${toPlainTimestamp(time).replaceAll('-', '/')} [error] 31#31: *1201 ${error}, client: 10.0.0.1, server: shop.example.com, request: "GET / HTTP/2.0", upstream: "http://10.1.0.10:8080/", host: "shop.example.com"`,
    annotations,
  );

const unserved = ingress('web', { status: { loadBalancer: {} } });
const allowInKubeSystem = (action: string) => ({
  protectedNamespaceExceptions: [{ namespace: 'kube-system', actions: [action] }],
});
const corefile =
  '.:53 {\n    errors\n    kubernetes cluster.local in-addr.arpa ip6.arpa\n    forward . 10.0.0.99\n    cache 30\n}\n';
const dnsService = coreDnsFixtures().filter((item) => isObject(item) && item.kind === 'Service');
const [stoppedDns] = zeroReplicaDeployment('kube-system', 'coredns', {
  spec: {
    replicas: 0,
    selector: { matchLabels: { 'k8s-app': 'kube-dns' } },
    template: { ...template('coredns'), metadata: { labels: { 'k8s-app': 'kube-dns' } } },
  },
}) as [KubeObject];
const partnerError = (error: string) =>
  cart(crashing(`FATAL Get "https://prices.partner.com/v1": dial tcp${error}`), {
    container: env({ PRICES_URL: 'https://prices.partner.com' }),
  });

/** `web` has an Istio sidecar, whose access log shows that it finds no cluster for `reviews`. */
function meshedCaller(): Fixture[] {
  const proxy = { name: 'istio-proxy', image: 'docker.io/istio/proxyv2:1.24.0' };
  const app = container({ ...env({ REVIEWS_URL: 'http://reviews' }) });
  const caller = pod('web-51lc9-x7k2p', {
    set: replicaSetName('web', 1),
    ready: true,
    containers: [app, proxy],
    statuses: [running('app'), running('istio-proxy')],
  });
  const request = (time: string) =>
    `[${time.replace('Z', '.000Z')}] "GET /1 HTTP/1.1" 503 NC cluster_not_found - "-" 0 0 0 - "-" "python-requests/2.31" "1b" "reviews" "-" - - 10.96.80.7:80 10.1.0.7:41000 - -`;
  return [
    ...deployment('web', [{ number: 1, template: template('web', [app]), replicas: 1, available: 1 }], {
      spec: { replicas: 1 },
    }),
    caller,
    log(
      caller,
      timestampedLog((time) => `${time} ERROR GET http://reviews/1: 503 Service Unavailable`),
      false,
    ),
    log(caller, timestampedLog(request), false, 'istio-proxy'),
  ];
}

export const networkExamples: Example[] = [
  {
    cause: 'cluster-dns.scaled-to-zero',
    evidence: [
      ...dnsService,
      stoppedDns,
      event(stoppedDns, 'ScalingReplicaSet', 'Scaled down replica set coredns-51lc9 from 2 to 0', { type: 'Normal' }),
    ],
    guardrails: allowInKubeSystem('workload.scale'),
    action: 'workload.scale',
    params: { replicas: 2 },
  },
  {
    cause: 'cluster-dns.upstream-unreachable',
    evidence: [
      ...dnsService,
      ...workloadFixtures('kube-system/coredns', {
        labels: { 'k8s-app': 'kube-dns' },
        ...withVolume({ configMap: { name: 'coredns' } }, '/etc/coredns'),
        logs: '[ERROR] plugin/errors: 2 prices.partner.com. A: read udp 10.1.0.14:41022->10.0.0.99:53: i/o timeout\n'.repeat(
          9,
        ),
      }),
      object('ConfigMap', 'coredns', { data: { Corefile: corefile } }, 'kube-system'),
      ...partnerError(': lookup prices.partner.com on 10.96.0.10:53: server misbehaving'),
    ],
    guardrails: allowInKubeSystem('configuration.set-value'),
    action: 'configuration.set-value',
    params: { key: 'Corefile', replace: '10.0.0.99' },
    answers: { value: '10.0.0.2' },
    target: 'ConfigMap coredns',
  },
  {
    cause: 'workload.dns-misconfigured',
    evidence: [
      ...coreDnsFixtures(),
      ...backend('price'),
      ...cart(crashing('FATAL Get "http://price/v1": dial tcp: lookup price on 10.0.0.2:53: no such host'), {
        container: env({ PRICE_URL: 'http://price' }),
        spec: { dnsPolicy: 'Default' },
      }),
    ],
    action: 'workload.use-cluster-dns',
  },
  {
    cause: 'network-policy.blocks-external-egress',
    evidence: [
      ...coreDnsFixtures(),
      ...partnerError(' 198.51.100.7:443: i/o timeout'),
      policy('shop/egress', {
        podSelector: {},
        policyTypes: ['Egress'],
        egress: [{ to: [{ namespaceSelector: {} }] }],
      }),
    ],
    action: 'network-policy.allow-egress',
    params: { labels: { app: 'cart' } },
    answers: { cidr: '198.51.100.0/24', port: 443 },
  },
  {
    cause: 'ingress.protocol-mismatch',
    evidence: nginxError(
      'SSL_do_handshake() failed (SSL: error:0A00010B:SSL routines::wrong version number) while SSL handshaking to upstream',
      { 'nginx.ingress.kubernetes.io/backend-protocol': 'HTTPS' },
    ),
    action: 'ingress.set-proxy',
    params: { protocol: 'HTTP' },
  },
  {
    cause: 'ingress.response-headers-too-large',
    evidence: nginxError('upstream sent too big header while reading response header from upstream'),
    action: 'ingress.set-proxy',
    params: { bufferKiB: 16 },
  },
  {
    cause: 'ingress.invalid-annotation',
    evidence: controllerLogs(
      'traefik',
      (time) =>
        `${time} ERR error="middleware \\"shop-auth@kubernetescrd\\" does not exist" entryPointName=websecure routerName=shop-web-shop-example-com@kubernetes`,
      { 'traefik.ingress.kubernetes.io/router.middlewares': 'shop-auth@kubernetescrd' },
    ),
  },
  {
    cause: 'ingress.not-served',
    evidence: [
      ...backend('web'),
      ingressClass,
      unserved,
      event(
        unserved,
        'FailedBuildModel',
        "Failed build model due to couldn't auto-discover subnets: unable to resolve at least one subnet",
        { first: 8900, count: 24 },
      ),
    ],
  },
  {
    cause: 'ingress.path-conflict',
    evidence: [
      ...backend('web'),
      ...backend('cart'),
      ingressClass,
      ingress('web'),
      ingress('cart', { metadata: { creationTimestamp: ago(600) } }),
    ],
  },
  {
    cause: 'route.not-accepted',
    evidence: [
      ...backend('web'),
      object('HTTPRoute', 'web', {
        metadata: { creationTimestamp: ago(600) },
        spec: { parentRefs: [{ name: 'public' }], rules: [{ backendRefs: [{ name: 'web', port: 80 }] }] },
      }),
    ],
  },
  { cause: 'service.mesh-route-invalid', evidence: [...backend('reviews'), ...meshedCaller()] },
  { cause: 'service.no-workload', evidence: [serviceFixture('shop/web', 80), ingressClass, ingress('web')] },
  {
    cause: 'service.external-name-unknown',
    evidence: [
      ...backend('payments'),
      object('Service', 'pay', { spec: { type: 'ExternalName', externalName: 'payment.shop.svc.cluster.local' } }),
    ],
    action: 'service.set-external-name',
    params: { externalName: 'payments.shop.svc.cluster.local' },
  },
  {
    cause: 'service.no-local-endpoints',
    evidence: [
      ...workloadFixtures('shop/price', { nodes: ['node-2'] }),
      serviceFixture('shop/price', 80, 'http', { internalTrafficPolicy: 'Local' }),
      ...cart(crashing('FATAL Get "http://price/v1": dial tcp 10.96.80.5:80: i/o timeout'), {
        container: env({ PRICE_URL: 'http://price' }),
      }),
    ],
    action: 'service.set-traffic',
    target: 'Service price',
  },
  {
    cause: 'service.selector-too-broad',
    evidence: [
      ...workloadFixtures('shop/web', { labels: { team: 'shop' } }),
      ...workloadFixtures('shop/worker', {
        labels: { team: 'shop' },
        container: { ports: [{ containerPort: 9090 }], readinessProbe: undefined },
      }),
      serviceFixture('shop/web', 80, 8080, { selector: { team: 'shop' } }),
    ],
    action: 'service.set-selector',
    params: { selector: { team: 'shop', app: 'web' } },
  },
];
