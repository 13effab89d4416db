import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import { object } from '../../../../support/builders/network.ts';
import { condition, node } from '../../../../support/builders/nodes.ts';
import {
  ago,
  container,
  crashLoopStatus,
  event,
  log,
  pod,
  running,
  template,
  terminatedState,
} from '../../../../support/builders/objects.ts';
import { webhook } from '../../../../support/builders/platform.ts';
import { controlPlane, unschedulableCart, workerNode } from '../../../../support/builders/scheduling.ts';
import { persistentVolumeClaim, storageClass, volume } from '../../../../support/builders/storage.ts';
import { diagnoseExample } from '../causes/examples/example.ts';
import { describeScenarios, type Scenario } from './describe-scenarios.ts';
import {
  type Fixture,
  isObject,
  repeatEveryMinute,
  serviceFixture,
  type UnknownRecord,
  unready,
  workloadFixtures,
} from './fixtures.ts';

const aged = (item: KubeObject, seconds: number): KubeObject => ({
  ...item,
  metadata: { ...item.metadata, creationTimestamp: ago(seconds) },
});
const mapPods = (fixtures: Fixture[], map: (item: KubeObject) => KubeObject | []): Fixture[] =>
  fixtures.flatMap<Fixture>((item) => (isObject(item) && item.kind === 'Pod' ? map(item) : item));
const failedCheck = {
  checks: [
    { type: 'tcp', target: { kind: 'Service', namespace: 'shop', name: 'cart' }, ok: false, message: 'refused' },
  ],
};
const failingCaller = workloadFixtures('shop/web', {
  env: { CART_URL: 'http://cart' },
  logs: repeatEveryMinute('ERROR connect ECONNREFUSED cart:80'),
});
const newService = (targetPort: string, spec: UnknownRecord = {}) => [
  ...workloadFixtures('shop/cart'),
  aged(serviceFixture('shop/cart', 80, targetPort, spec), 20),
];
const misspelled = newService('http', { selector: { app: 'carts' } });
const waitingForClaim = (claim: UnknownRecord): Fixture[] => [
  ...mapPods(
    workloadFixtures('shop/cart', {
      nodes: [''],
      age: 30,
      unhealthy: { 0: unready },
      spec: { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] },
    }),
    (item) => ({ ...item, status: { phase: 'Pending' } }),
  ),
  serviceFixture('shop/cart', 80),
  storageClass('local', { provisioner: 'kubernetes.io/no-provisioner' }),
  volume('disk', { storageClassName: 'local' }),
  persistentVolumeClaim('data', { storageClassName: 'local', ...claim }),
];

describeScenarios('a grace period does not hide a cause whose symptoms show', {
  'a new Service without failed calls': { fixtures: misspelled, expected: [] },
  'a new Service fails a check': {
    fixtures: misspelled,
    signals: failedCheck,
    expected: ['Service/cart service.selector-matches-nothing'],
  },
  'a caller of a new Service fails': {
    fixtures: [...misspelled, ...failingCaller],
    expected: ['Service/cart service.selector-matches-nothing'],
  },
  'a new Service names an unknown port': {
    fixtures: newService('web'),
    signals: failedCheck,
    expected: ['Service/cart service.target-port-not-served'],
  },
  'a new pod waits for a volume that is too small': {
    fixtures: waitingForClaim({ resources: { requests: { storage: '50Gi' } } }),
    signals: failedCheck,
    expected: ['PersistentVolumeClaim/data pvc.no-matching-volume'],
  },
  'a new pod waits for a missing volume': {
    fixtures: waitingForClaim({ volumeName: 'gone' }),
    signals: failedCheck,
    expected: ['PersistentVolumeClaim/data pvc.volume-missing'],
  },
});

const withoutSelector = serviceFixture('shop/cart', 80, 8080, { selector: undefined });
const endpointSlice = object('EndpointSlice', 'cart-1', {
  metadata: { labels: { 'kubernetes.io/service-name': 'cart' } },
  addressType: 'IPv4',
  endpoints: [{ addresses: ['192.168.4.4'] }],
});
const quietCaller = workloadFixtures('shop/web', { env: { CART_URL: 'http://cart' } });
describeScenarios('a Service without a selector', {
  'has no endpoints and a failing caller': {
    fixtures: [withoutSelector, ...failingCaller],
    expected: ['Service/cart service.no-workload'],
  },
  'has an empty EndpointSlice': {
    fixtures: [withoutSelector, { ...endpointSlice, endpoints: [] }, ...failingCaller],
    expected: ['Service/cart service.no-workload'],
  },
  'has endpoints': { fixtures: [withoutSelector, endpointSlice, ...quietCaller], expected: [] },
  'has no callers': { fixtures: [withoutSelector], expected: [] },
});

function failedPod(owner: UnknownRecord, restartPolicy: string, reported: string): Scenario {
  const status = running('app', { ready: false, state: terminatedState(3, 'Error', 200) });
  const base = pod('import-x', {
    owner,
    statuses: [restartPolicy === 'Never' ? status : crashLoopStatus('app', 3, 'Error')],
  });
  const text = 'Error: the archive is empty';
  return {
    fixtures: [
      { ...base, spec: { ...(base.spec as UnknownRecord), restartPolicy } },
      log(base, text, false),
      log(base, text),
    ],
    expected: [`${reported} pod.application-crash`],
  };
}
const customOwner = { apiVersion: 'data.example/v1', kind: 'Import', name: 'daily', uid: 'u' };
describeScenarios('an owner that is not a controller', {
  'a ConfigMap': failedPod({ apiVersion: 'v1', kind: 'ConfigMap', name: 'lock', uid: 'u' }, 'Always', 'Pod/import-x'),
  'a Lease': failedPod(
    { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', name: 'lock', uid: 'u' },
    'Never',
    'Pod/import-x',
  ),
  'a custom resource with a one-off pod': failedPod(customOwner, 'Never', 'Pod/import-x'),
  'an operator that omits the flag': failedPod(customOwner, 'Always', 'Import/daily'),
});

const pendingBalancers = (reason: string, messages: Record<string, string>): Fixture[] =>
  Object.entries(messages).flatMap(([name, message]) => {
    const service = serviceFixture(`shop/${name}`, 80, 'http', { type: 'LoadBalancer' });
    return [...workloadFixtures(`shop/${name}`), service, event(service, reason, message, { count: name.length * 4 })];
  });
const noPool = 'Error syncing load balancer: failed to ensure load balancer: no address pools could be found';
describeScenarios('load balancers that fail with the same error are one finding', {
  MetalLB: {
    fixtures: pendingBalancers('AllocationFailed', {
      cart: 'Failed to allocate IP for "shop/cart": no available IPs',
      web: 'Failed to allocate IP for "shop/web": no available IPs',
    }),
    expected: ['Service/cart service.load-balancer-pending'],
  },
  'kube-vip': {
    fixtures: pendingBalancers('SyncLoadBalancerFailed', { cart: noPool, web: noPool }),
    expected: ['Service/cart service.load-balancer-pending'],
  },
  'different errors': {
    fixtures: pendingBalancers('SyncLoadBalancerFailed', { cart: noPool, web: 'mixed protocols are not supported' }),
    expected: ['Service/cart service.load-balancer-pending', 'Service/web service.load-balancer-pending'],
  },
});
test('the advice for a load balancer in the cluster names its address pool', async () => {
  const evidence = pendingBalancers('SyncLoadBalancerFailed', { cart: noPool });
  const advice = JSON.stringify(
    (await diagnoseExample({ cause: 'service.load-balancer-pending', evidence })).suggestions,
  );
  expect(advice).toContain('address pool');
  expect(advice).not.toContain('cloud account');
});

function withTwoServers(port: number, error: string, logs: readonly [string, string]): Fixture[] {
  return [
    ...['north', 'south'].flatMap((name, index) => [
      ...workloadFixtures(`shop/${name}`, {
        kind: 'StatefulSet',
        container: { ports: [{ containerPort: port }] },
        logs: logs[index] ?? '',
      }),
      serviceFixture(`shop/${name}`, port, port),
    ]),
    ...['cart', 'web'].flatMap((name) =>
      workloadFixtures(`shop/${name}`, { unhealthy: { 0: crashLoopStatus('app', 1, 'Error') }, logs: error }),
    ),
  ];
}
const tooMany = 'FATAL: sorry, too many clients already';
const readOnly = 'ERROR: cannot execute INSERT in a read-only transaction';
const unattributed = ['cart', 'web'].map((name) => `Deployment/${name} workload.database-rejects-requests`);
describeScenarios('of two servers, an error without an address belongs to the one that logs it too', {
  'connection limit': {
    fixtures: withTwoServers(5432, `pq: ${tooMany}`, ['', `${ago(30)} ${tooMany}`]),
    expected: ['StatefulSet/south database.connections-exhausted'],
  },
  'read-only': {
    fixtures: withTwoServers(5432, `psycopg2 ${readOnly}`, [`${ago(30)} ${readOnly}`, '']),
    expected: ['StatefulSet/north database.read-only'],
  },
  'logged long ago': {
    fixtures: withTwoServers(5432, `pq: ${tooMany}`, ['', `${ago(9000)} ${tooMany}`]),
    expected: unattributed,
  },
  'logged by both': {
    fixtures: withTwoServers(5432, `pq: ${tooMany}`, [`${ago(30)} ${tooMany}`, `${ago(30)} ${tooMany}`]),
    expected: ['north', 'south'].map((name) => `StatefulSet/${name} database.connections-exhausted`),
  },
});

const notReadyNodes = ['node-1', 'node-2', 'node-3'].map((name) =>
  node(name, [condition('Ready', 'False', 'KubeletNotReady', 'NetworkPluginNotReady: cni plugin not initialized')], {
    spec: { taints: [{ key: 'node.kubernetes.io/not-ready', effect: 'NoSchedule' }] },
  }),
);
function rejectedPlugin(message: string): Fixture[] {
  const spec = {
    selector: { matchLabels: { app: 'cilium' } },
    template: template('cilium', [container()], { hostNetwork: true }),
  };
  const status = { desiredNumberScheduled: 3, currentNumberScheduled: 0, numberReady: 0, numberMisscheduled: 0 };
  const plugin = object('DaemonSet', 'cilium', { metadata: { creationTimestamp: ago(9000) }, spec, status }, 'net');
  return [...notReadyNodes, plugin, event(plugin, 'FailedCreate', `Error creating: ${message}`)];
}
const unscheduled = {
  type: 'PodScheduled',
  status: 'False',
  reason: 'Unschedulable',
  lastTransitionTime: ago(900),
  message: '0/3 nodes are available: 3 node(s) had untolerated taint {node.kubernetes.io/not-ready: }.',
};
const policyWebhook = [
  webhook('policy', { service: { namespace: 'shop', name: 'policy' } }),
  serviceFixture('shop/policy', 443),
];
const callFailed =
  'Internal error occurred: failed calling webhook "policy.example": no endpoints available for service "policy"';
describeScenarios('the network plugin cannot create pods', {
  'a webhook whose backend waits for the nodes': {
    fixtures: [
      ...rejectedPlugin(callFailed),
      ...policyWebhook,
      ...mapPods(workloadFixtures('shop/policy', { nodes: [''], unhealthy: { 0: unready } }), (item) => ({
        ...item,
        status: { phase: 'Pending', conditions: [unscheduled] },
      })),
    ],
    expected: ['ValidatingWebhookConfiguration/policy webhook.unreachable'],
  },
  'Pod Security admission': {
    fixtures: rejectedPlugin(
      'pods "cilium-x" is forbidden: violates PodSecurity "baseline:latest": host namespaces (hostNetwork=true)',
    ),
    expected: ['DaemonSet/cilium workload.pod-security-violation'],
  },
});

function withInjectedProxy(nameserver: string, text: string): Fixture[] {
  const spec = { dnsPolicy: 'None', dnsConfig: { nameservers: [nameserver], searches: ['shop.svc.cluster.local'] } };
  return [
    serviceFixture('shop/cart', 80),
    ...workloadFixtures('shop/cart', { spec, unhealthy: { 0: unready }, logs: repeatEveryMinute(text) }).map((item) =>
      isObject(item) && item.kind === 'Pod'
        ? {
            ...item,
            spec: { ...(item.spec as UnknownRecord), containers: [container(), { name: 'proxy', image: 'proxy:1' }] },
          }
        : item,
    ),
  ];
}
describe('a pod with an injected proxy, where the cluster DNS Service cannot be read', () => {
  const lookup = 'ERROR dial tcp: lookup identity.mesh.svc.cluster.local: i/o timeout';
  test.each([
    ['a name server outside the Service range', '172.16.0.2', lookup, 'workload.dns-misconfigured', true],
    ['a name server in the Service range', '10.100.0.10', lookup, 'workload.dns-misconfigured', false],
    [
      'a refused call within the pod',
      '10.96.0.10',
      'ERROR dial tcp 127.0.0.1:4191: connect: connection refused',
      'address.localhost-refused',
      false,
    ],
  ])('%s', async (_, nameserver, text, cause, isReported) => {
    const { causes } = await diagnoseExample({ cause, evidence: withInjectedProxy(nameserver, text) });
    expect(causes).not.toEqual([]);
    expect(causes.includes(cause)).toBe(isReported);
  });
});

describe('node requirements are relaxed for the nodes that can take the pod', () => {
  const nodes = [
    controlPlane,
    workerNode('node-1', { labels: { spot: 'yes', gpu: 'yes' } }),
    workerNode('node-2', { labels: { spot: 'yes', ssd: 'yes', tier: 'gold' } }),
    workerNode('node-3', { labels: { spot: 'yes' } }),
  ];
  const requiring = (...matchExpressions: UnknownRecord[]) => ({
    nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions }] } },
  });
  const ssd = { key: 'ssd', operator: 'Exists' };
  test.each([
    [
      'labels of different nodes',
      { nodeSelector: { gpu: 'yes', ssd: 'yes', tier: 'gold' } },
      { nodeSelector: { ssd: 'yes', tier: 'gold' } },
    ],
    [
      'a label that only the control plane lacks',
      { affinity: requiring({ key: 'spot', operator: 'DoesNotExist' }) },
      { affinity: null },
    ],
    [
      'an exclusion beside a label that a worker has',
      { affinity: requiring(ssd, { key: 'spot', operator: 'NotIn', values: ['yes'] }) },
      { affinity: requiring(ssd) },
    ],
  ])('%s', async (_, spec, params) => {
    const cause = 'pod.node-selector-matches-nothing';
    const message =
      "0/4 nodes are available: 1 node(s) had untolerated taint(s), 3 node(s) didn't match Pod's node affinity/selector.";
    const { causes, plan } = await diagnoseExample({
      cause,
      evidence: [
        ...nodes,
        ...unschedulableCart(message, spec).map((item) =>
          item.kind === 'Pod'
            ? { ...item, status: { ...(item.status as UnknownRecord), containerStatuses: undefined } }
            : item,
        ),
      ],
    });
    expect(causes).toEqual([cause]);
    expect((await plan('workload.set-scheduling'))?.action.params).toEqual(params);
  });
});

const withGateway = (config: string, env: Record<string, string> = {}): Fixture[] => [
  ...['cart', 'search'].flatMap((name) => [...workloadFixtures(`shop/${name}`), serviceFixture(`shop/${name}`, 80)]),
  object('ConfigMap', 'routes', { data: { config } }),
  ...workloadFixtures('shop/gateway', {
    env,
    spec: { volumes: [{ name: 'routes', configMap: { name: 'routes' } }] },
    container: { volumeMounts: [{ name: 'routes', mountPath: '/config' }] },
    logs: repeatEveryMinute('"GET /cart/7 HTTP/1.1" 404 12'),
  }),
];
describe('proxy routes with placeholders', () => {
  const cause = 'proxy.route-wrong-backend';
  const variable = (text: string) => `\${${text}}`;
  const toRoutes = (format: (path: string) => string) => ['/search', '/cart'].map(format).join('\n');
  const spring = toRoutes(
    (path) =>
      `- uri: ${variable(`${path === '/cart' ? 'CART' : 'SEARCH'}:http://search:80`)}\n  predicates:\n  - Path=${path}/**`,
  );
  test.each([
    ['a URL as the default', spring, {}, 'uri: http://cart:80\n  predicates:\n  - Path=/cart/'],
    [
      'a variable that is set',
      toRoutes((path) => `location ${path} { proxy_pass http://${variable('UP')}; }`),
      { UP: 'search' },
      'location /cart { proxy_pass http://cart',
    ],
    ['Caddy', toRoutes((path) => `reverse_proxy ${path}/* {$UP:search}:80`), {}, 'reverse_proxy /cart/* cart'],
  ])('%s', async (_, config, env, value) => {
    const { causes, plan } = await diagnoseExample({ cause, evidence: withGateway(config, env) });
    expect(causes).toEqual([cause]);
    expect((await plan('configuration.set-value'))?.action.params).toMatchObject({ value });
  });
  test('a variable overrides a wrong default', async () => {
    const { causes } = await diagnoseExample({ cause, evidence: withGateway(spring, { CART: 'http://cart' }) });
    expect(causes).not.toContain(cause);
  });
});

function withControllerError(line: string, ...rejected: string[]): Scenario {
  const ingress = (name: string, annotation: string) =>
    object('Ingress', name, {
      metadata: { creationTimestamp: ago(9000), annotations: { [`nginx.ingress.kubernetes.io/${annotation}`]: 'x' } },
      spec: {
        ingressClassName: 'nginx',
        rules: [
          {
            host: `${name}.example`,
            http: { paths: [{ path: '/', backend: { service: { name: 'cart', port: { number: 80 } } } }] },
          },
        ],
      },
      status: { loadBalancer: { ingress: [{ ip: '203.0.113.9' }] } },
    });
  return {
    fixtures: [
      ...workloadFixtures('shop/cart'),
      serviceFixture('shop/cart', 80),
      object('IngressClass', 'nginx', { spec: { controller: 'k8s.io/ingress-nginx' } }),
      ...workloadFixtures('edge/nginx-controller', { logs: `${ago(300)} ${line}\n` }),
      serviceFixture('edge/nginx-controller', 443),
      ingress('store', 'configuration-snippet'),
      ingress('admin', 'auth-url'),
    ],
    expected: rejected.map((name) => `Ingress/${name} ingress.invalid-annotation`),
  };
}
describeScenarios('an ingress controller rejects an annotation', {
  'the error names the annotation': withControllerError(
    'annotation group ConfigurationSnippet contains risky annotation',
    'store',
  ),
  'the error names the Ingress': withControllerError(
    '"error reading Ingress annotation" err="invalid value" ingress="shop/admin"',
    'admin',
  ),
  'the error names another Ingress': withControllerError('annotation auth-url is invalid, ingress="blog/admin"'),
  'the error is about one value': withControllerError('annotation auth-url contains invalid value'),
});
