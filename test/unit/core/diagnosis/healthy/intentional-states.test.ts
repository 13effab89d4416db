import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import { diagnose } from '../../../../../src/core/diagnosis/diagnose.ts';
import { cluster, namespace, object } from '../../../../support/builders/network.ts';
import { node } from '../../../../support/builders/nodes.ts';
import {
  ago,
  event,
  owner,
  pod,
  running,
  service,
  terminatedState,
  waiting,
} from '../../../../support/builders/objects.ts';
import {
  clusterIpService,
  completedJobStatus,
  daemonSetWithoutNodes,
  externalMetricHpa,
  job,
  runningWorkload,
  statusCondition,
  zeroReplicaDeployment,
} from '../../../../support/builders/platform.ts';

/** Intentional configurations that resemble failures and must not be reported. */
const shop = [namespace('shop'), namespace('kube-system'), node('node-1')];
const ports = (port: number, targetPort: number | string = port) => [
  { name: 'http', port, targetPort, protocol: 'TCP' },
];
const declared = (containerPort: number) => ({ ports: [{ name: 'http', containerPort, protocol: 'TCP' }] });
const ingress = (name: string, service: object, overrides: object = {}): KubeObject =>
  object('Ingress', name, {
    metadata: { creationTimestamp: ago(900_000), ...overrides },
    spec: {
      rules: [{ host: 'a.example', http: { paths: [{ path: '/', pathType: 'Prefix', backend: { service } }] } }],
    },
    status: { loadBalancer: { ingress: [{ ip: '10.0.0.9' }] } },
  });

/** A Deployment behind an Ingress that was scaled to zero ten minutes ago. */
function scaledDownApp(name: string): KubeObject[] {
  const [workload, ...rest] = zeroReplicaDeployment('shop', name) as [KubeObject, ...KubeObject[]];
  const eventOptions = { type: 'Normal', count: 1, first: 600, last: 600 };
  return [
    workload,
    ...rest,
    event(workload, 'ScalingReplicaSet', `Scaled down replica set ${name}-5f9 to 0 from 2`, eventOptions),
    service(name),
    ingress(name, { name, port: { number: 80 } }),
  ];
}
const buildPod = pod('build-pod', {
  owner: owner('TaskRun', 'build'),
  containers: ['step-clone', 'step-build'].map((name) => ({ name, image: 'registry.example/build:1' })),
  statuses: [
    running('step-clone', { ready: false, state: terminatedState(0, 'Completed', 400) }),
    running('step-build'),
  ],
});
const pullingPod = pod('model-0', {
  phase: 'Pending',
  readySince: 420,
  metadata: { ownerReferences: [] },
  statuses: [waiting('app', 'ContainerCreating', '')],
});

const cronJobWithTimeZone = object('CronJob', 'report', {
  metadata: { creationTimestamp: ago(9_000_000) },
  spec: {
    schedule: 'CRON_TZ=Europe/Berlin 0 3 * * *',
    jobTemplate: { spec: { template: { spec: { containers: [{ name: 'report', image: 'x:1' }] } } } },
  },
  status: { lastScheduleTime: ago(28_800), lastSuccessfulTime: ago(28_700) },
});

const [canary] = zeroReplicaDeployment('shop', 'cart');
const states: Record<string, KubeObject[]> = {
  'monitoring Services select components of a managed control plane': [
    ...['etcd', 'kube-scheduler', 'kube-controller-manager'].map((name) =>
      clusterIpService('kube-system', `prom-${name}`, {
        clusterIP: 'None',
        selector: { component: name },
        ports: ports(2381),
      }),
    ),
    ...runningWorkload('monitoring', 'prometheus'),
  ],
  'Flagger keeps the canary at zero replicas and weight 0': [
    ...zeroReplicaDeployment('shop', 'cart'),
    event(canary as KubeObject, 'ScalingReplicaSet', 'Scaled down replica set cart-5f9 to 0 from 2', {
      type: 'Normal',
      count: 1,
    }),
    ...runningWorkload('shop', 'cart-primary', { container: declared(8080) }),
    clusterIpService('shop', 'cart-primary', { selector: { app: 'cart-primary' }, ports: ports(80, 'http') }),
    clusterIpService('shop', 'cart-canary', { selector: { app: 'cart' }, ports: ports(80, 'http') }),
    clusterIpService('shop', 'cart', { selector: { app: 'cart-primary' }, ports: ports(80, 'http') }),
    object('HTTPRoute', 'cart', {
      spec: {
        hostnames: ['a.example'],
        rules: [
          {
            backendRefs: [
              { name: 'cart-primary', port: 80, weight: 100 },
              { name: 'cart-canary', port: 80, weight: 0 },
            ],
          },
        ],
      },
    }),
  ],
  'kube-dns is scaled to zero because the cloud provides DNS': [
    ...zeroReplicaDeployment('kube-system', 'kube-dns'),
    ...zeroReplicaDeployment('kube-system', 'kube-dns-autoscaler'),
    clusterIpService('kube-system', 'kube-dns', {
      selector: { app: 'kube-dns' },
      ports: [{ name: 'dns', port: 53, protocol: 'UDP' }],
    }),
    ...runningWorkload('shop', 'cart'),
  ],
  'an ALB Ingress defines its action in an annotation': [
    ingress(
      'web',
      { name: 'ssl-redirect', port: { name: 'use-annotation' } },
      { annotations: { 'kubernetes.io/ingress.class': 'alb' } },
    ),
  ],
  'a GKE Ingress has no IngressClass': [
    ...runningWorkload('shop', 'web', { container: declared(8080) }),
    clusterIpService('shop', 'web', { type: 'NodePort', selector: { app: 'web' }, ports: ports(80, 8080) }),
    ingress('web', { name: 'web', port: { number: 80 } }, { annotations: { 'kubernetes.io/ingress.class': 'gce' } }),
    ingress('other', { name: 'web', port: { number: 80 } }),
  ],
  'a single replica has a PodDisruptionBudget with minAvailable 1': [
    ...runningWorkload('istio-system', 'istiod'),
    object(
      'PodDisruptionBudget',
      'istiod',
      {
        spec: { minAvailable: 1, selector: { matchLabels: { app: 'istiod' } } },
        status: { disruptionsAllowed: 0, currentHealthy: 1, desiredHealthy: 1, expectedPods: 1 },
      },
      'istio-system',
    ),
  ],
  'a node is being updated': [
    node('node-2', [], {
      metadata: { annotations: { 'machineconfiguration.openshift.io/state': 'Working' } },
      spec: {
        unschedulable: true,
        taints: [{ key: 'node.kubernetes.io/unschedulable', effect: 'NoSchedule', timeAdded: ago(300) }],
      },
    }),
    ...runningWorkload('shop', 'cart'),
  ],
  'pods use NodeLocal DNSCache': [
    ...runningWorkload('kube-system', 'node-local-dns', { kind: 'DaemonSet' }),
    ...runningWorkload('shop', 'cart', {
      pod: {
        dnsPolicy: 'None',
        dnsConfig: {
          nameservers: ['169.254.20.10'],
          searches: ['shop.svc.cluster.local', 'svc.cluster.local', 'cluster.local'],
        },
      },
    }),
  ],
  'a suspended CronJob is triggered manually': [
    object('CronJob', 'restore', {
      metadata: { creationTimestamp: ago(9_000_000) },
      spec: {
        schedule: '0 0 31 2 *',
        suspend: true,
        jobTemplate: { spec: { template: { spec: { containers: [{ name: 'restore', image: 'x:1' }] } } } },
      },
      status: {},
    }),
    job('shop', 'restore-by-hand', completedJobStatus),
  ],
  'a whole namespace is scaled down overnight': ['web', 'cart', 'ledger'].flatMap(scaledDownApp),
  'build step containers finish in sequence': [
    { ...buildPod, spec: { ...(buildPod.spec as object), restartPolicy: 'Never' } },
  ],
  'a large image is still being pulled': [
    pullingPod,
    event(pullingPod, 'Pulling', 'Pulling image "registry.example/model:1"', {
      type: 'Normal',
      count: 1,
      first: 410,
      last: 410,
    }),
  ],
  'a CronJob has its time zone in its schedule': [
    cronJobWithTimeZone,
    event(cronJobWithTimeZone, 'UnsupportedSchedule', 'CRON_TZ or TZ used in schedule is not officially supported'),
  ],
  'a statically bound volume references a nonexistent StorageClass': [
    object('PersistentVolumeClaim', 'data', {
      spec: {
        storageClassName: 'manual',
        volumeName: 'pv-1',
        accessModes: ['ReadWriteOnce'],
        resources: { requests: { storage: '5Gi' } },
      },
      status: { phase: 'Bound', capacity: { storage: '5Gi' } },
    }),
    object('PersistentVolume', 'pv-1', {
      spec: { storageClassName: 'manual', capacity: { storage: '5Gi' }, claimRef: { namespace: 'shop', name: 'data' } },
      status: { phase: 'Bound' },
    }),
  ],
  'optional references and components are missing': [
    ...runningWorkload('shop', 'argocd-server', {
      container: {
        args: ['argocd-server', '--dex-server', 'http://argocd-dex-server:5556'],
        env: [
          { name: 'X', valueFrom: { configMapKeyRef: { name: 'argocd-cmd-params-cm', key: 'x', optional: true } } },
        ],
        envFrom: [{ secretRef: { name: 'extra', optional: true } }],
      },
      pod: { volumes: [{ name: 'tls', secret: { secretName: 'argocd-tls', optional: true } }] },
    }),
  ],
  'Cilium replaces kube-proxy, whose DaemonSet matches no node': [
    ...runningWorkload('kube-system', 'cilium', { kind: 'DaemonSet', pod: { hostNetwork: true } }),
    daemonSetWithoutNodes('kube-system', 'kube-proxy', { 'non-calico': 'true' }),
  ],
  'a new autoscaler has no metrics yet': [
    ...runningWorkload('shop', 'cart'),
    externalMetricHpa(
      'cart',
      { apiVersion: 'apps/v1', kind: 'Deployment', name: 'cart' },
      {
        conditions: [
          {
            ...statusCondition('ScalingActive', 'False', 'FailedGetResourceMetric', 'unable to get metrics'),
            lastTransitionTime: ago(20),
          },
        ],
      },
      { creationTimestamp: ago(30) },
    ),
  ],
};

test.for(Object.entries(states))('%s', ([, objects]) => {
  const { findings, evidenceGaps } = diagnose(cluster([...shop, ...objects]), {});
  expect(findings.map(({ cause, object, evidence }) => [cause.id, object, evidence[0]?.message])).toEqual([]);
  expect(evidenceGaps).toEqual([]);
});
