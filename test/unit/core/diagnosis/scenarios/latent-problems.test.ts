import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import { object } from '../../../../support/builders/network.ts';
import { node } from '../../../../support/builders/nodes.ts';
import { ago, event, pod, replicaSetName, running, terminatedState } from '../../../../support/builders/objects.ts';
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

/** A workload whose pods were OOMKilled `restartCount` times, most recently `since` seconds ago. */
const killed = (restartCount: number, since: number): Fixture[] =>
  workloadFixtures('shop/web', { nodes: ['node-1', 'node-2'] }).map((fixture) => {
    if (!isObject(fixture) || fixture.kind !== 'Pod') return fixture;
    const status = running('app', { restartCount, lastState: terminatedState(137, 'OOMKilled', since) });
    return { ...fixture, status: { ...(fixture.status as UnknownRecord), containerStatuses: [status] } };
  });
const loadBalancer = serviceFixture('shop/web', 80, 'http', { type: 'LoadBalancer' });
const provisionedService = { ...loadBalancer, status: { loadBalancer: { ingress: [{ ip: '203.0.113.4' }] } } };
const denied = (count: number) =>
  event(provisionedService, 'UpdateLoadBalancerFailed', 'Error updating load balancer with new hosts: 403 forbidden', {
    count,
  });
const hung = (count: number) =>
  event(node('node-2'), 'TaskHung', 'task java:4121 blocked for more than 120 s', { count });
const watch = (error: string) => `E0303 reflector.go:147] failed to list *v1beta1.PodDisruptionBudget: ${error}`;

/** A Deployment that has had one of three pods for `since` seconds, with no failure event. */
const underReplicated = (since: number): Fixture[] =>
  workloadFixtures('shop/web').map((fixture) => {
    if (!isObject(fixture) || fixture.kind !== 'Deployment') return fixture;
    const conditions = [{ type: 'Available', status: 'False', lastTransitionTime: ago(since) }];
    return {
      ...fixture,
      spec: { ...(fixture.spec as UnknownRecord), replicas: 3 },
      status: { replicas: 1, conditions },
    };
  });
const reboots = (times: number): Fixture[] =>
  Array.from({ length: times }, (_, index) =>
    event(node('node-2'), 'Rebooted', `Node node-2 has been rebooted, boot id: ${index}`, { count: 1 }),
  );

const ingress = (status: UnknownRecord, tls: UnknownRecord[] = []): KubeObject =>
  object('Ingress', 'front', {
    metadata: { creationTimestamp: ago(9000) },
    spec: {
      ingressClassName: 'alb',
      tls,
      rules: [{ http: { paths: [{ path: '/', backend: { service: { name: 'web', port: { number: 80 } } } }] } }],
    },
    status,
  });
const shop: Fixture[] = [
  ...coreDnsFixtures(),
  ...workloadFixtures('shop/web'),
  serviceFixture('shop/web', 80),
  object('IngressClass', 'alb', { spec: { controller: 'ingress.k8s.aws/alb' } }),
];
const loadBalancerStatus = { loadBalancer: { ingress: [{ ip: '203.0.113.9' }] } };
const certificate = {
  apiVersion: 'cert-manager.io/v1',
  kind: 'Certificate',
  metadata: { name: 'front', namespace: 'shop' },
};
const preemptions = (times: number): Fixture[] =>
  Array.from({ length: times }, (_, index) =>
    event(pod(`${replicaSetName('web', 2)}-gone${index}`), 'Preempted', 'Preempted by pod 3f1c on node node-2', {
      count: 1,
      last: 300 * (index + 1),
    }),
  );

describeScenarios('problems while all pods are ready', {
  'subnet discovery fails for an Ingress': {
    expected: ['Ingress/front ingress.not-served'],
    fixtures: [
      ...shop,
      ingress({}),
      event(ingress({}), 'FailedBuildModel', "couldn't auto-discover subnets", { count: 19 }),
    ],
  },
  'certificate issuance fails for an Ingress': {
    expected: ['Ingress/front ingress.certificate-invalid'],
    fixtures: [
      ...shop,
      ingress(loadBalancerStatus, [{ hosts: ['shop.example'], secretName: 'front' }]),
      event(certificate, 'Failed', 'The certificate request has failed to complete and will be retried', { count: 8 }),
    ],
  },
  'pods are preempted repeatedly': {
    expected: ['Deployment/web pod.preempted'],
    fixtures: [...shop, ...preemptions(5)],
  },
  'healthy: a single preemption': { expected: [], fixtures: [...shop, ...preemptions(1)] },
  'database members cannot resolve each other': {
    expected: ['Service/es service.missing'],
    fixtures: [
      ...coreDnsFixtures(),
      ...workloadFixtures('shop/es', {
        kind: 'StatefulSet',
        nodes: ['node-1', 'node-2'],
        logs: repeatEveryMinute('[WARN ][SeedHostsResolver] [es-0] failed to resolve host [es-1.es]', 4),
      }),
    ],
  },
  'one of three pods exists and no error is reported': {
    expected: ['Deployment/web workload.not-reconciled'],
    fixtures: [...coreDnsFixtures(), ...underReplicated(900)],
  },
  'the controller has not observed a change after a second read': {
    expected: ['Deployment/web workload.not-reconciled'],
    fixtures: [
      ...coreDnsFixtures(),
      ...workloadFixtures('shop/web').map((fixture) => {
        if (!isObject(fixture) || fixture.kind !== 'Deployment') return fixture;
        const metadata = { ...fixture.metadata, generation: 9 };
        return { ...fixture, metadata, status: { ...(fixture.status as UnknownRecord), observedGeneration: 7 } };
      }),
    ],
  },
  'healthy: the other replicas were just requested': {
    expected: [],
    fixtures: [...coreDnsFixtures(), ...underReplicated(30)],
  },
  'a node reboots repeatedly': {
    expected: ['Node/node-2 node.problem-reported'],
    fixtures: [...coreDnsFixtures(), ...workloadFixtures('shop/web'), ...reboots(4)],
  },
  'healthy: a single reboot': {
    expected: [],
    fixtures: [...coreDnsFixtures(), ...workloadFixtures('shop/web'), ...reboots(1)],
  },
  'OOMKilled every few hours': {
    expected: ['Deployment/web workload.memory-leak'],
    fixtures: [...coreDnsFixtures(), ...killed(9, 5400)],
  },
  'healthy: OOMKilled last week': { expected: [], fixtures: [...coreDnsFixtures(), ...killed(9, 600_000)] },
  'healthy: OOMKilled once': { expected: [], fixtures: [...coreDnsFixtures(), ...killed(1, 5400)] },
  'load balancer updates fail repeatedly': {
    expected: ['Service/web service.load-balancer-pending'],
    fixtures: [...coreDnsFixtures(), ...workloadFixtures('shop/web'), provisionedService, denied(14)],
  },
  'healthy: one load balancer update failed': {
    expected: [],
    fixtures: [...coreDnsFixtures(), ...workloadFixtures('shop/web'), provisionedService, denied(1)],
  },
  'a node monitor repeatedly reports hung tasks': {
    expected: ['Node/node-2 node.problem-reported'],
    fixtures: [...coreDnsFixtures(), ...workloadFixtures('shop/web'), hung(30)],
  },
  'healthy: one task hung': {
    expected: [],
    fixtures: [...coreDnsFixtures(), ...workloadFixtures('shop/web'), hung(1)],
  },
  'a controller watches a removed API': {
    expected: ['Deployment/operator workload.api-missing'],
    fixtures: [
      ...coreDnsFixtures(),
      ...workloadFixtures('ops/operator', {
        logs: repeatEveryMinute(
          watch('the server could not find the requested resource (get poddisruptionbudgets.policy)'),
        ),
      }),
    ],
  },
  'a controller logs an RBAC error with escaped quotes': {
    expected: ['Deployment/operator workload.rbac-denied'],
    fixtures: [
      ...coreDnsFixtures(),
      ...workloadFixtures('ops/operator', {
        logs: repeatEveryMinute(
          'E0303 reflector.go:166] "Unhandled Error" err="pods is forbidden: User \\"system:serviceaccount:ops:default\\" cannot list resource \\"pods\\" in API group \\"\\" at the cluster scope"',
        ),
      }),
    ],
  },
});

const pvc = (namespace: string, name: string): Fixture =>
  object(
    'PersistentVolumeClaim',
    name,
    { spec: { volumeName: `${namespace}-${name}` }, status: { phase: 'Bound' } },
    namespace,
  );
const volume = (namespace: string, name: string, server: string): Fixture =>
  object('PersistentVolume', `${namespace}-${name}`, {
    spec: { claimRef: { namespace, name }, nfs: { server, path: '/' } },
    status: { phase: 'Bound' },
  });
const withMountFailure = (qualifiedName: string): Fixture[] => {
  const [namespace = '', name = ''] = qualifiedName.split('/');
  const spec = { volumes: [{ name: 'files', persistentVolumeClaim: { claimName: name } }] };
  const creating = { name: 'app', ready: false, restartCount: 0, state: { waiting: { reason: 'ContainerCreating' } } };
  const fixtures = workloadFixtures(qualifiedName, { spec, unhealthy: { 0: creating } }).map((fixture) =>
    isObject(fixture) && fixture.kind === 'Pod'
      ? { ...fixture, status: { ...(fixture.status as UnknownRecord), phase: 'Pending' } }
      : fixture,
  );
  const text = `MountVolume.SetUp failed for volume "${namespace}-${name}" : mount.nfs: Connection timed out`;
  return [
    ...fixtures,
    pvc(namespace, name),
    ...fixtures.filter(isObject).flatMap((item) => (item.kind === 'Pod' ? [event(item, 'FailedMount', text)] : [])),
  ];
};
const oomKilled = {
  name: 'app',
  ready: false,
  restartCount: 9,
  state: { waiting: { reason: 'CrashLoopBackOff' } },
  lastState: terminatedState(137, 'OOMKilled', 60),
};
const server = serviceFixture('storage/nfs', 2049, 2049, { clusterIP: '10.96.7.7' });

describeScenarios('shared storage is unavailable', {
  'an in-cluster NFS server crashes': {
    expected: ['StatefulSet/nfs pod.memory-limit-exceeded'],
    fixtures: [
      ...coreDnsFixtures(),
      ...workloadFixtures('storage/nfs', { kind: 'StatefulSet', unhealthy: { 0: oomKilled } }),
      server,
      ...withMountFailure('shop/media'),
      volume('shop', 'media', '10.96.7.7'),
      ...withMountFailure('blog/assets'),
      volume('blog', 'assets', 'nfs.storage.svc.cluster.local'),
    ],
  },
  'an external NFS server is reported once': {
    expected: ['Deployment/assets pod.volume-not-mounted'],
    fixtures: [
      ...coreDnsFixtures(),
      ...withMountFailure('shop/media'),
      volume('shop', 'media', '192.0.2.7'),
      ...withMountFailure('blog/assets'),
      volume('blog', 'assets', '192.0.2.7'),
    ],
  },
});
