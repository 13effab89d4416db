import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import { object } from '../../../../support/builders/network.ts';
import {
  ago,
  crashLoopStatus,
  event,
  log,
  template,
  terminatedState,
  waiting,
} from '../../../../support/builders/objects.ts';
import { describeScenarios } from './describe-scenarios.ts';
import {
  coreDnsFixtures,
  type Fixture,
  isObject,
  repeatEveryMinute,
  serviceFixture,
  type UnknownRecord,
  workloadFixtures,
} from './fixtures.ts';

const oomKilled: UnknownRecord = crashLoopStatus('app', 137, 'OOMKilled', 9, {
  lastState: terminatedState(137, 'OOMKilled', 40),
});
const crashing: UnknownRecord = crashLoopStatus('app', 1, 'Error', 12);
const loadBalancerStatus = { loadBalancer: { ingress: [{ ip: '203.0.113.9' }] } };

/** An Ingress that routes a public host to a Service in this cluster. */
const exposedByIngress = (host: string, qualifiedName: string): Fixture[] => {
  const [namespace = '', name = ''] = qualifiedName.split('/');
  const paths = [{ path: '/', backend: { service: { name, port: { number: 80 } } } }];
  const spec = { ingressClassName: 'nginx', rules: [{ host, http: { paths } }] };
  return [
    object('IngressClass', 'nginx', { spec: { controller: 'k8s.io/ingress-nginx' } }),
    serviceFixture(qualifiedName, 80),
    object(
      'Ingress',
      name,
      { metadata: { creationTimestamp: ago(900_000) }, spec, status: loadBalancerStatus },
      namespace,
    ),
  ];
};
const ssoClient = (text: string): Fixture[] =>
  workloadFixtures('shop/web', {
    env: { ISSUER: 'https://login.example.com/realms/a' },
    unhealthy: { 0: crashing },
    logs: text,
  });
const withPullError = (name: string, image: string, message: string, secret?: string): Fixture[] =>
  workloadFixtures(`shop/${name}`, {
    container: { image },
    unhealthy: { 0: waiting('app', 'ErrImagePull', message) },
    ...(secret !== undefined && { spec: { imagePullSecrets: [{ name: secret }] } }),
  });

describeScenarios('in-cluster dependency called by its public hostname', {
  'the backend is OOMKilled': {
    expected: ['Deployment/keycloak pod.memory-limit-exceeded'],
    fixtures: [
      ...coreDnsFixtures(),
      ...workloadFixtures('sso/keycloak', { unhealthy: { 0: oomKilled } }),
      ...exposedByIngress('login.example.com', 'sso/keycloak'),
      ...ssoClient('Error: Get "https://login.example.com/realms/a": 503 Service Unavailable'),
    ],
  },
  'the ingress controller is OOMKilled': {
    expected: ['Deployment/ingress-nginx-controller pod.memory-limit-exceeded'],
    fixtures: [
      ...coreDnsFixtures(),
      ...workloadFixtures('sso/keycloak'),
      ...exposedByIngress('login.example.com', 'sso/keycloak'),
      ...workloadFixtures('edge/ingress-nginx-controller', { unhealthy: { 0: oomKilled } }),
      {
        ...serviceFixture('edge/ingress-nginx-controller', 443, 'http', { type: 'LoadBalancer' }),
        status: loadBalancerStatus,
      },
      ...ssoClient('Error: connect ECONNREFUSED login.example.com:443'),
    ],
  },
  'the backend is healthy, so the external path is reported': {
    expected: ['Deployment/web workload.external-dependency-down'],
    fixtures: [
      ...coreDnsFixtures(),
      ...workloadFixtures('sso/keycloak'),
      ...exposedByIngress('login.example.com', 'sso/keycloak'),
      ...ssoClient('Error: connect ECONNREFUSED login.example.com:443'),
    ],
  },
  'an in-cluster image registry is OOMKilled': {
    expected: ['Deployment/harbor-core pod.memory-limit-exceeded'],
    fixtures: [
      ...coreDnsFixtures(),
      ...workloadFixtures('harbor/harbor-core', { unhealthy: { 0: oomKilled } }),
      ...exposedByIngress('images.example.com', 'harbor/harbor-core'),
      ...withPullError(
        'cart',
        'images.example.com/cart:1',
        'unexpected status from HEAD request: 503 Service Unavailable',
      ),
    ],
  },
});

const refused = 'failed to authorize: failed to fetch oauth token: unexpected status: 401 Unauthorized';
const runningInit = { name: 'wait', ready: false, restartCount: 0, state: { running: { startedAt: ago(1200) } } };

describeScenarios('one cause that affects several objects', {
  'an expired pull secret': {
    expected: ['Deployment/cart pod.image-pull-unauthorized'],
    fixtures: ['cart', 'mail', 'web'].flatMap((name) =>
      withPullError(name, `images.example.com/${name}:1`, refused, 'registry'),
    ),
  },
  'a changed password on an external database': {
    expected: ['Deployment/cart workload.authentication-failed'],
    fixtures: ['cart', 'mail'].flatMap((name) =>
      workloadFixtures(`shop/${name}`, {
        unhealthy: { 0: crashing },
        logs: 'connection to server at "prod.db.example.com" (172.31.4.5), port 5432 failed: FATAL:  password authentication failed for user "app"',
      }),
    ),
  },
  'kube-proxy fails on one node': {
    expected: ['DaemonSet/kube-proxy daemonset.service-proxy-failing'],
    fixtures: [
      ...coreDnsFixtures(),
      ...workloadFixtures('kube-system/kube-proxy', {
        kind: 'DaemonSet',
        nodes: ['node-1', 'node-2'],
        unhealthy: { 1: crashing },
      }),
      serviceFixture('default/kubernetes', 443, 6443, { selector: undefined }),
      ...workloadFixtures('ops/operator', {
        nodes: ['node-1', 'node-2'],
        unhealthy: { 1: crashing },
        logs: ['', 'Get "https://10.96.193.10:443/api": dial tcp 10.96.193.10:443: i/o timeout'],
      }),
    ],
  },
  'the network plugin fails on one node': {
    expected: ['DaemonSet/aws-node pod.memory-limit-exceeded'],
    fixtures: (() => {
      const blocked = workloadFixtures('shop/web', {
        nodes: ['node-2'],
        unhealthy: { 0: waiting('app', 'ContainerCreating', '') },
      }).map(
        (fixture): Fixture =>
          isObject(fixture) && fixture.kind === 'Pod'
            ? { ...fixture, status: { ...(fixture.status as UnknownRecord), phase: 'Pending', startTime: ago(900) } }
            : fixture,
      );
      const text =
        'Failed to create pod sandbox: rpc error: code = Unknown desc = failed to setup network for sandbox "1a": plugin type="aws-cni" name="aws-cni" failed (add): add cmd: Error received from AddNetwork gRPC call: connection refused';
      return [
        ...coreDnsFixtures(),
        ...workloadFixtures('kube-system/aws-node', {
          kind: 'DaemonSet',
          nodes: ['node-1', 'node-2'],
          unhealthy: { 1: oomKilled },
        }),
        ...blocked,
        ...blocked
          .filter(isObject)
          .filter(({ kind }) => kind === 'Pod')
          .map((pod) => event(pod, 'FailedCreatePodSandBox', text, { count: 31 })),
      ];
    })(),
  },
  'a failing operator blocks namespace deletion': {
    expected: ['Deployment/strimzi-cluster-operator pod.memory-limit-exceeded'],
    fixtures: [
      ...coreDnsFixtures(),
      ...workloadFixtures('ops/strimzi-cluster-operator', { unhealthy: { 0: oomKilled } }),
      object('Namespace', 'old', {
        metadata: { deletionTimestamp: ago(9000) },
        status: {
          phase: 'Terminating',
          conditions: [
            {
              type: 'NamespaceFinalizersRemaining',
              status: 'True',
              message:
                'Some content in the namespace has finalizers remaining: strimzi.io/topic-operator in 3 resource instances',
            },
          ],
        },
      }),
    ],
  },
  'different pull secrets are reported separately': {
    expected: ['Deployment/cart pod.image-pull-unauthorized', 'Deployment/mail pod.image-pull-unauthorized'],
    fixtures: ['cart', 'mail'].flatMap((name) => withPullError(name, `images.example.com/${name}:1`, refused, name)),
  },
  'a failed migration Job blocks an init container': {
    expected: ['Job/migrate job.failed'],
    fixtures: [
      ...coreDnsFixtures(),
      object('Job', 'migrate', {
        metadata: { creationTimestamp: ago(1500) },
        spec: { template: template('migrate') },
        status: {
          failed: 4,
          conditions: [
            { type: 'Failed', status: 'True', reason: 'BackoffLimitExceeded', lastTransitionTime: ago(900) },
          ],
        },
      }),
      ...workloadFixtures('shop/web', { unhealthy: { 0: waiting('app', 'PodInitializing', '') } }).flatMap(
        (fixture): Fixture[] => {
          if (!isObject(fixture) || fixture.kind !== 'Pod') return [fixture];
          const initContainer = { name: 'wait', image: 'registry.example/wait-for:2', args: ['job', 'migrate'] };
          const spec = { ...(fixture.spec as UnknownRecord), initContainers: [initContainer] };
          const status = {
            ...(fixture.status as UnknownRecord),
            phase: 'Pending',
            initContainerStatuses: [runningInit],
          };
          const updated = { ...fixture, spec, status } as KubeObject;
          return [updated, log(updated, repeatEveryMinute('Waiting for job migrate'), false, 'wait')];
        },
      ),
    ],
  },
});
