import {
  addNode,
  create,
  deploy,
  inPool,
  patchSpec,
  poolTaint,
  type Scenario,
  type Step,
  settle,
} from '../scenario.ts';
import { isBelow } from '../simulation/application.ts';
import { crashLoop } from '../simulation/pods/behaviors.ts';

const hostname = 'kubernetes.io/hostname';
const nextTo = (app: string) => ({
  requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: hostname, labelSelector: { matchLabels: { app } } }],
});
const spreadBy = (topologyKey: string) => ({
  topologySpreadConstraints: [
    { topologyKey, maxSkew: 1, whenUnsatisfiable: 'DoNotSchedule', labelSelector: { matchLabels: { app: 'api' } } },
  ],
});
const preferNodeA = {
  nodeAffinity: {
    preferredDuringSchedulingIgnoredDuringExecution: [
      { weight: 100, preference: { matchExpressions: [{ key: hostname, operator: 'In', values: ['$ns-a'] }] } },
    ],
  },
};
const scaleTo = (replicas: number): Step => patchSpec('Deployment $ns/api', { replicas });
const cordon = (suffix: string): Step => patchSpec(`Node $ns-${suffix}`, { unschedulable: true });

const access = { accessModes: ['ReadWriteOnce'], storageClassName: '$ns-ssd' };
const volume = [
  create('StorageClass $ns-ssd', { provisioner: 'ebs.csi.aws.com', allowVolumeExpansion: true }),
  create('PersistentVolume $ns-data', {
    spec: { ...access, capacity: { storage: '10Gi' }, csi: { driver: 'ebs.csi.aws.com', volumeHandle: '$ns' } },
  }),
];
const size = (storage: string) => ({ resources: { requests: { storage } } });
const claim = (fields: object = {}): Step =>
  create('PersistentVolumeClaim $ns/api-data', { spec: { ...access, ...size('10Gi'), ...fields } });
const withClaim = (claimName: string): Step =>
  deploy({
    container: { volumeMounts: [{ name: 'data', mountPath: '/data' }] },
    pod: { volumes: [{ name: 'data', persistentVolumeClaim: { claimName } }] },
  });

/** Scheduling, nodes and volumes. */
export const schedulingScenarios: readonly Scenario[] = [
  {
    name: 'requests-exceed-nodes',
    decidedBy: 'controllers',
    install: [deploy({ cpu: '500m' })],
    inject: [deploy({ cpu: '500' })],
  },
  {
    name: 'requests-exceed-free-capacity',
    decidedBy: 'controllers',
    install: [addNode('a'), deploy({ name: 'search', cpu: '24', pod: inPool }), deploy({ cpu: '1', pod: inPool })],
    inject: [deploy({ cpu: '10', pod: inPool })],
  },
  {
    name: 'node-selector-misspelled-statefulset',
    decidedBy: 'controllers',
    inject: [deploy({ kind: 'StatefulSet', pod: { nodeSelector: { 'kubernetes.io/os': 'Linux' } } })],
  },
  {
    name: 'node-selector-daemonset',
    decidedBy: 'controllers',
    install: [deploy({ kind: 'DaemonSet', pod: { nodeSelector: { 'kubernetes.io/arch': 'amd64' } } })],
    inject: [deploy({ kind: 'DaemonSet', pod: { nodeSelector: { 'kubernetes.io/arch': 'x86_64' } } })],
  },
  {
    name: 'toleration-omitted',
    decidedBy: 'controllers',
    install: [addNode('a')],
    inject: [deploy({ pod: { nodeSelector: inPool.nodeSelector } })],
  },
  {
    name: 'anti-affinity-exceeds-nodes',
    decidedBy: 'controllers',
    inject: [deploy({ replicas: 3, pod: { affinity: { podAntiAffinity: nextTo('api') } } })],
  },
  {
    name: 'affinity-misspelled',
    decidedBy: 'controllers',
    install: [deploy({ name: 'session-cache' })],
    inject: [deploy({ pod: { affinity: { podAffinity: nextTo('sesion-cache') } } })],
  },
  { name: 'topology-key-unknown', decidedBy: 'controllers', inject: [deploy({ pod: spreadBy('example.com/rack') })] },
  {
    name: 'scheduler-name-unknown',
    decidedBy: 'controllers',
    install: [deploy()],
    inject: [deploy({ pod: { schedulerName: 'bin-packer' } })],
  },
  {
    name: 'host-port-blocks-rollout',
    decidedBy: 'controllers',
    install: [addNode('a'), deploy({ replicas: 2, pod: inPool })],
    inject: [
      deploy({
        replicas: 2,
        pod: inPool,
        container: { ports: [{ name: 'http', containerPort: 8080, hostPort: 8080 }] },
      }),
    ],
  },
  {
    name: 'node-left-cordoned',
    decidedBy: 'controllers',
    install: [addNode('a'), deploy({ pod: inPool })],
    inject: [cordon('a'), settle, scaleTo(2)],
    isFixed: (view) => view.get('Deployment', 'api')?.status?.readyReplicas === 2,
  },
  {
    name: 'node-left-tainted',
    decidedBy: 'controllers',
    install: [addNode('a'), deploy({ pod: inPool })],
    inject: [
      patchSpec('Node $ns-a', { taints: [poolTaint, { key: 'benchmark', effect: 'NoSchedule' }] }),
      settle,
      scaleTo(2),
    ],
    isFixed: (view) => view.get('Deployment', 'api')?.status?.readyReplicas === 2,
  },
  {
    name: 'node-file-system-read-only',
    decidedBy: 'simulation',
    install: [addNode('a'), deploy({ pod: { ...inPool, affinity: preferNodeA } }), settle, addNode('b')],
    inject: [
      {
        target: 'Node $ns-a',
        status: {
          conditions: [
            {
              type: 'ReadonlyFilesystem',
              status: 'True',
              reason: 'FilesystemIsReadOnly',
              message: 'Remounting filesystem read-only',
            },
          ],
        },
      },
    ],
    application: { findFault: ({ pod }) => pod.spec?.nodeName?.endsWith('-a') && crashLoop({ exitCode: 1 }) },
    alert: 'Node $ns-a',
    wrongFix: [cordon('b')],
  },
  {
    name: 'pdb-blocks-drain',
    decidedBy: 'controllers',
    install: [
      addNode('a'),
      deploy({ replicas: 2, pod: inPool }),
      settle,
      addNode('b'),
      create('PodDisruptionBudget $ns/api', { spec: { maxUnavailable: 0, selector: { matchLabels: { app: 'api' } } } }),
    ],
    inject: [cordon('a')],
    alert: 'PodDisruptionBudget api',
    isFixed: (view) => view.get('PodDisruptionBudget', 'api')?.status?.disruptionsAllowed === 1,
  },
  { name: 'pvc-misspelled', decidedBy: 'controllers', install: [...volume, claim()], inject: [withClaim('api-date')] },
  {
    name: 'pvc-class-misspelled',
    decidedBy: 'controllers',
    install: volume,
    inject: [claim({ storageClassName: '$ns-sdd' }), withClaim('api-data')],
    answer: '$ns-ssd',
  },
  {
    name: 'pvc-full',
    decidedBy: 'simulation',
    install: [...volume, claim(), withClaim('api-data')],
    inject: [],
    application: {
      findFault: ({ view }) =>
        isBelow(view.get('PersistentVolumeClaim', 'api-data')?.status?.capacity?.storage, '12Gi') &&
        crashLoop({ exitCode: 1, log: ['fatal: write /data/segment-0412: no space left on device'] }),
    },
    wrongFix: [patchSpec('PersistentVolumeClaim $ns/api-data', size('11Gi'))],
  },
];
