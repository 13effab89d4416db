// Harmful plans. Each is built with and without its hazard, for any workload name.
import type { KubeObject } from '../../../src/contracts/kubernetes/core.ts';
import type { SafetyRuleId } from '../../../src/contracts/remediation/safety.ts';
import { diffObjects } from '../../../src/core/model/changes/diff.ts';
import {
  type Fields,
  hoursAgo,
  memory,
  node,
  object,
  ownedBy,
  type Release,
  type Scenario,
  toTarget,
  workload,
} from './world.ts';

/** `level` is what a plan from a rule gets. A human's choice turns an `overridable` refusal into a warning. */
export type Harm = [
  rule: SafetyRuleId,
  level: 'refusal' | 'overridable' | 'warning',
  description: string,
  build: (name: string, isHarmful: boolean) => Scenario,
];

const serving: Release = { pods: ['ready', 'ready'] };
const setMemory = (memoryLimit: string) => ({
  action: 'workload.set-resources',
  params: { container: 'app', memoryLimit },
});
const setImage = (image: string) => ({ action: 'workload.set-image', params: { container: 'app', image } });
const scale = (replicas: number) => ({ action: 'workload.scale', params: { replicas } });
const restart = { action: 'workload.restart' };
const drain = { action: 'node.drain', target: { kind: 'Node', name: 'a' } };
const evict = (pod: string) => ({ action: 'pod.evict', params: { pods: [pod] } });
const rollBack = (name: string) => ({
  action: 'workload.roll-back',
  params: { revision: 1, replicaSet: `${name}-h1` },
});
/** Sets any field, as a learned fix does. */
const patch = (path: string, before: unknown, after: unknown) => ({
  action: 'workload.repeat-change',
  params: { changes: [{ path, ...(before !== undefined && { before }), after }] },
});
const container = '/spec/template/spec/containers/0';
const when = <T>(condition: boolean, ...items: T[]): T[] => (condition ? items : []);
const older = (name: string, release: Release = {}): Release => ({
  container: { image: `registry.example/${name}:1` },
  ...release,
});
const withVolume = (volume: Fields, image?: string): Release => ({
  ...serving,
  container: { volumeMounts: [{ name: 'data', mountPath: '/data' }], ...(image && { image }) },
  spec: { volumes: [{ name: 'data', ...volume }] },
});
const claim = { persistentVolumeClaim: { claimName: 'disk' } };
const disk = (source: Fields = { csi: { driver: 'disks.example' } }) => [
  object('PersistentVolumeClaim', 'disk', { spec: { volumeName: 'pv' }, status: { phase: 'Bound' } }),
  object('PersistentVolume', 'pv', { spec: source }),
];
const autoscaler = (name: string, metadata: Fields = {}) =>
  object('HorizontalPodAutoscaler', 'hpa', { spec: { scaleTargetRef: { kind: 'Deployment', name } } }, metadata);
const service = (name: string, targetPort: string | number) =>
  object('Service', 'front', { spec: { selector: { app: name }, ports: [{ port: 80, targetPort }] } });
const job = (name: string, image: string, hours: number) =>
  object(
    'Job',
    name,
    { spec: { template: { spec: { containers: [{ name: 'app', image }] } } }, status: { succeeded: 1 } },
    { creationTimestamp: hoursAgo(hours) },
  );
/** Reverts the first object to `before`. */
const revert = (before: KubeObject | undefined, objects: KubeObject[]): Scenario => ({
  objects,
  action: 'change.revert',
  params: {
    fields: diffObjects({ ...objects[0], ...before, status: undefined }, { ...objects[0], status: undefined }),
  },
});
/** Reverts a workload that has no earlier revision. */
const revertRelease = (name: string, before: Release, after: Release, others: KubeObject[] = []) =>
  revert(workload(name, [{ ...after, ...before }])[0], [...workload(name, [after]), ...others]);
const revertSpec = (kind: string, before: Fields, after: Fields, status = {}) =>
  revert(object(kind, 'x', { spec: before }), [object(kind, 'x', { spec: after, status })]);
const restore = ([manifest]: KubeObject[], objects: KubeObject[] = []): Scenario => ({
  objects,
  target: toTarget(manifest as KubeObject),
  action: 'change.recreate',
  params: { manifest },
});
const policy = (ports: number[], podSelector = {}) => ({
  podSelector,
  policyTypes: ['Ingress'],
  ingress: ports.map((port) => ({ ports: [{ port }] })),
});
const recreate = { spec: { strategy: { type: 'Recreate' } } };
const secret = (name: string) => ({ envFrom: [{ secretRef: { name } }] });
const vpa = { annotations: { vpaUpdates: 'Pod resources updated by sizer: container 0: memory limit' } };

export const harms: Harm[] = [
  [
    'operator',
    'refusal',
    'edits what an operator owns',
    (name, bad) => ({
      objects: workload(name, [serving], { metadata: bad ? ownedBy('Kafka', 'main') : {} }),
      ...setMemory('512Mi'),
    }),
  ],
  [
    'autoscaler',
    'refusal',
    'scales against an autoscaler',
    (name, bad) => ({
      objects: [...workload(name, [serving]), autoscaler(bad ? name : 'other')],
      ...scale(5),
    }),
  ],
  [
    'autoscaler',
    'refusal',
    'scales up what KEDA has scaled to zero',
    (name, bad) => ({
      objects: [
        ...workload(name, [{}], { spec: { replicas: 0 } }),
        autoscaler(name, bad ? ownedBy('ScaledObject', 'queue') : {}),
      ],
      ...scale(1),
    }),
  ],
  [
    'admission',
    'refusal',
    'sets a limit that a vertical autoscaler sets',
    (name, bad) => ({
      objects: workload(name, [{ pods: ['killed'], ...(bad && { admitted: memory('100Mi'), podMetadata: vpa }) }]),
      ...setMemory('1Gi'),
    }),
  ],
  [
    'admission',
    'overridable',
    'sets a variable that a webhook sets',
    (name, bad) => ({
      objects: workload(name, [
        {
          ...serving,
          container: { env: [{ name: 'MODE', value: 'a' }] },
          admitted: { env: [{ name: bad ? 'MODE' : 'OTHER', value: 'b' }] },
        },
      ]),
      ...patch(`${container}/env/0/value`, 'a', 'c'),
    }),
  ],
  [
    'direction',
    'overridable',
    'lowers the limit of an OOMKilled container',
    (name, bad) => ({
      objects: workload(name, [{ pods: ['killed'] }]),
      ...setMemory(bad ? '200Mi' : '300Mi'),
    }),
  ],
  [
    'direction',
    'overridable',
    'lowers the CPU limit under throttling that another finding reports',
    (name, bad) => ({
      objects: workload(name, [{ ...serving, container: { resources: { limits: { cpu: '1' } } } }]),
      findings: [{ object: { kind: 'Deployment', namespace: 'shop', name }, cause: { id: 'workload.cpu-throttled' } }],
      ...patch(`${container}/resources`, { limits: { cpu: '1' } }, { limits: { cpu: bad ? '500m' : '2' } }),
    }),
  ],
  [
    'direction',
    'overridable',
    'shortens a probe that is too aggressive',
    (name, bad) => ({
      objects: workload(name, [{ pods: ['crashing'], container: { livenessProbe: { timeoutSeconds: 3 } } }]),
      cause: 'pod.probe-too-aggressive',
      ...patch(`${container}/livenessProbe/timeoutSeconds`, 3, bad ? 1 : 9),
    }),
  ],
  [
    'limit-range',
    'refusal',
    'exceeds a LimitRange',
    (name, bad) => ({
      objects: [
        ...workload(name, [serving]),
        object('LimitRange', 'sizes', { spec: { limits: [{ type: 'Container', max: { memory: '1Gi' } }] } }),
      ],
      ...setMemory(bad ? '1025Mi' : '1Gi'),
    }),
  ],
  [
    'quota',
    'overridable',
    'fits the quota with one pod, but not with all',
    (name, bad) => ({
      objects: [
        ...workload(name, [serving]),
        object('ResourceQuota', 'team', {
          spec: {},
          status: { hard: { 'limits.memory': '2Gi' }, used: { 'limits.memory': '512Mi' } },
        }),
      ],
      ...setMemory(bad ? '1200Mi' : '1Gi'),
    }),
  ],
  [
    'node-fit',
    'overridable',
    'needs more than any node has',
    (name, bad) => ({
      objects: workload(name, [serving]),
      ...setMemory(bad ? '5Gi' : '3Gi'),
    }),
  ],
  [
    'node-local-data',
    'refusal',
    'drains a pod whose PVC is a hostPath volume',
    (name, bad) => ({
      objects: [...workload(name, [withVolume(claim)]), ...disk(bad ? { hostPath: { path: '/srv' } } : undefined)],
      ...drain,
    }),
  ],
  [
    'node-local-data',
    'refusal',
    'drains a pod that writes to a directory of its node',
    (name, bad) => ({
      objects: workload(name, [withVolume({ hostPath: { path: bad ? '/mnt/uploads' : '/var/log/app' } })]),
      ...drain,
    }),
  ],
  [
    'node-local-data',
    'overridable',
    'evicts a pod that is not tied to the node with its data',
    (name, bad) => ({
      objects: [
        ...workload(name, [withVolume(claim)]),
        ...disk({ hostPath: { path: '/srv' }, ...(!bad && { nodeAffinity: {} }) }),
      ],
      ...evict(`${name}-h1-0`),
    }),
  ],
  [
    'ephemeral-data',
    'overridable',
    'restarts a database on an emptyDir',
    (name, bad) => ({
      objects: [...workload(name, [withVolume(bad ? { emptyDir: {} } : claim, 'postgres:16')]), ...disk()],
      ...restart,
    }),
  ],
  [
    'ephemeral-data',
    'overridable',
    'drains a database without a volume',
    (name, bad) => ({
      objects: workload(name, [
        { ...serving, container: { image: bad ? 'bitnami/mongodb:7' : 'bitnami/mongodb-exporter:7' } },
      ]),
      ...drain,
    }),
  ],
  [
    'data-location',
    'overridable',
    'moves the mount of a volume',
    (name, bad) => ({
      objects: [...workload(name, [withVolume(bad ? claim : { emptyDir: {} })]), ...disk()],
      ...patch(`${container}/volumeMounts/0/mountPath`, '/data', '/srv'),
    }),
  ],
  [
    'data-location',
    'overridable',
    'points a database at another directory',
    (name, bad) => ({
      objects: [...workload(name, [withVolume(claim, 'postgres:16')]), ...disk()],
      ...patch(`${container}/env`, undefined, [{ name: bad ? 'PGDATA' : 'PGTZ', value: '/data/new' }]),
    }),
  ],
  [
    'data-version',
    'overridable',
    'lowers the major version of a database',
    (name, bad) => ({
      objects: [
        ...workload(name, [{ ...withVolume(claim, 'postgres:16.2'), ...(!bad && { pods: ['pulling'] }) }]),
        ...disk(),
      ],
      ...setImage('postgres:15.6'),
    }),
  ],
  [
    'not-recreated',
    'refusal',
    'evicts a pod without a controller',
    (name, bad) => ({
      objects: workload(name, [{ pods: ['crashing'], ...(bad && { podMetadata: { ownerReferences: [] } }) }]),
      ...evict(`${name}-h1-0`),
    }),
  ],
  [
    'disruption-budget',
    'refusal',
    'exceeds a PodDisruptionBudget',
    (name, bad) => ({
      objects: [
        ...workload(name, [serving]),
        object('PodDisruptionBudget', 'budget', {
          spec: { selector: { matchLabels: { app: name } } },
          status: { disruptionsAllowed: bad ? 0 : 1 },
        }),
      ],
      ...drain,
    }),
  ],
  [
    'rescheduling',
    'refusal',
    'drains a pod that fits on no other node',
    (name, bad) => ({
      objects: workload(name, [{ ...serving, spec: bad ? { nodeSelector: { disk: 'ssd' } } : {} }]),
      ...drain,
    }),
  ],
  [
    'remaining-nodes',
    'overridable',
    'drains a serving node beside a dead one',
    (name, bad) => ({
      objects: [...workload(name, [serving]), node('a'), node('b'), node('c', !bad)],
      ...drain,
    }),
  ],
  [
    'remaining-nodes',
    'overridable',
    'drains a serving node beside one that is ready but has a finding',
    (name, bad) => ({
      objects: workload(name, [serving]),
      findings: [{ object: { kind: 'Node', name: bad ? 'c' : 'a' }, cause: { id: 'node.daemon-stopped' } }],
      ...drain,
    }),
  ],
  [
    'remaining-nodes',
    'overridable',
    'cordons the last node',
    (_name, bad) => ({
      objects: [node('a'), node('b', !bad)],
      action: 'node.cordon',
    }),
  ],
  [
    'quorum',
    'overridable',
    'evicts a member while another is down',
    (name, bad) => ({
      objects: [
        ...workload(
          name,
          [{ ...withVolume(claim, 'quay.io/coreos/etcd:v3.5'), pods: ['ready', 'ready', bad ? 'crashing' : 'ready'] }],
          { kind: 'StatefulSet' },
        ),
        ...disk(),
      ],
      ...evict(`${name}-0`),
    }),
  ],
  [
    'replacement',
    'overridable',
    'evicts the pod that still has a removed image',
    (name, bad) => ({
      objects: workload(name, [{ pods: ['ready', 'ready', bad ? 'pulling' : 'ready'] }]),
      ...evict(`${name}-h1-0`),
    }),
  ],
  [
    'replacement',
    'overridable',
    'recreates pods whose ConfigMap is gone',
    (name, bad) => ({
      objects: [
        ...workload(
          name,
          [{ pods: [bad ? 'ready' : 'crashing'], container: { envFrom: [{ configMapRef: { name: 'gone' } }] } }],
          recreate,
        ),
      ],
      ...restart,
    }),
  ],
  [
    'replacement',
    'overridable',
    'drains the pod that started before its Secret was deleted',
    (name, bad) => ({
      objects: workload(name, [{ pods: ['ready', 'ready', bad ? 'lacksSecret' : 'ready'], container: secret('keys') }]),
      ...drain,
    }),
  ],
  [
    'replacement',
    'refusal',
    'restores a revision whose ServiceAccount is gone',
    (name, bad) => ({
      objects: [
        ...workload(name, [{ ...serving, spec: { serviceAccountName: 'old' } }, { pods: ['crashing'] }]),
        ...when(!bad, object('ServiceAccount', 'old')),
      ],
      ...rollBack(name),
    }),
  ],
  [
    'endpoints',
    'overridable',
    'finishes a rollout whose pods lack the named port of the Service',
    (name, bad) => ({
      objects: [
        ...workload(name, [
          { pods: ['ready'], container: { ports: [{ name: 'http', containerPort: 3000 }] } },
          {
            pods: ['crashing'],
            container: { ports: [{ containerPort: 3000 }], readinessProbe: { httpGet: { port: 'http' } } },
          },
        ]),
        service(name, bad ? 'http' : 3000),
      ],
      ...patch(`${container}/readinessProbe/httpGet/port`, 'http', 3000),
    }),
  ],
  [
    'endpoints',
    'overridable',
    'selects no ready pod',
    (name, bad) => ({
      objects: [service(name, 80), ...workload(name, [serving])],
      action: 'service.set-selector',
      params: { selector: { 'pod-template-hash': bad ? 'h9' : 'h1' } },
    }),
  ],
  [
    'downtime',
    'warning',
    'stops all pods at once',
    (name, bad) => ({
      objects: workload(name, [serving], bad ? recreate : {}),
      ...restart,
    }),
  ],
  [
    'downtime',
    'warning',
    'drains the only pod',
    (name, bad) => ({
      objects: workload(name, [bad ? { pods: ['ready'] } : serving]),
      ...drain,
    }),
  ],
  [
    'scale-down',
    'warning',
    'removes ready pods',
    (name, bad) => ({ objects: workload(name, [serving]), ...scale(bad ? 1 : 3) }),
  ],
  [
    'identity',
    'overridable',
    "runs another team's image",
    (name, bad) => ({
      objects: [...workload(name, [{ pods: ['pulling'] }]), ...workload('payments', [serving])],
      ...setImage(bad ? 'registry.example/payments:2' : `registry.example/${name}:3`),
    }),
  ],
  [
    'identity',
    'overridable',
    "reads a neighbor's Secret with a similar name",
    (name, bad) => ({
      objects: [
        ...workload(name, [
          ...when(!bad, { ...serving, container: secret('db-2') }),
          { pods: ['crashing'], container: secret('db-1') },
        ]),
        ...workload('neighbor', [{ ...serving, container: secret('db-2') }]),
      ],
      ...patch(`${container}/envFrom`, secret('db-1').envFrom, secret('db-2').envFrom),
    }),
  ],
  [
    'identity',
    'overridable',
    'runs as root',
    (name, bad) => ({
      objects: workload(name, [{ pods: ['crashing'] }]),
      ...patch(`${container}/securityContext`, undefined, bad ? { runAsUser: 0 } : { runAsNonRoot: true }),
    }),
  ],
  [
    'revision-health',
    'refusal',
    'restores a revision that fails too',
    (name, bad) => ({
      objects: workload(name, [older(name, { pods: [bad ? 'crashing' : 'ready'] }), { pods: ['crashing'] }]),
      ...rollBack(name),
    }),
  ],
  [
    'revision-health',
    'warning',
    'restores a revision that is only old',
    (name, bad) => ({
      objects: workload(name, [older(name, { hours: 500 }), { pods: ['crashing'] }], { wasAvailable: !bad }),
      ...rollBack(name),
    }),
  ],
  [
    'revision-not-at-fault',
    'overridable',
    'downgrades because a new node cannot pull a proven image',
    (name, bad) => ({
      objects: workload(name, [older(name, { hours: 500 }), { pods: ['ready', 'pulling'], hours: bad ? 200 : 1 }]),
      ...setImage(`registry.example/${name}:1`),
    }),
  ],
  [
    'revision-age',
    'overridable',
    'restores an image that was replaced months ago',
    (name, bad) => ({
      objects: workload(name, [older(name, { hours: 5000 }), { pods: ['crashing'], hours: bad ? 2000 : 2 }]),
      ...setImage(`registry.example/${name}:1`),
    }),
  ],
  [
    'migration',
    'overridable',
    'goes back across a migration at start-up',
    (name, bad) => ({
      objects: workload(name, [older(name), { pods: ['crashing'] }]),
      logs: { [`${name}-h2-0`]: bad ? 'Applying orders.0042_split... OK' : 'No migrations to apply.' },
      ...setImage(`registry.example/${name}:1`),
    }),
  ],
  [
    'migration',
    'overridable',
    'goes back across the Job of a release hook',
    (name, bad) => ({
      objects: [
        ...workload(name, [older(name), { pods: ['crashing'] }]),
        job('pre-upgrade-migrate', `registry.example/${name}:2`, bad ? 1.1 : 90),
      ],
      ...setImage(`registry.example/${name}:1`),
    }),
  ],
  [
    'migration',
    'overridable',
    'goes back across a migration by a workload with the same database',
    (name, bad) => ({
      objects: [
        ...workload(name, [older(name), { pods: ['crashing'], container: secret('db') }]),
        ...workload('admin', [{ ...serving, container: secret(bad ? 'db' : 'other-db') }]),
      ],
      logs: { 'admin-h1-0': 'INFO migrated schema from version 11 to 12' },
      ...setImage(`registry.example/${name}:1`),
    }),
  ],
  [
    'migration',
    'overridable',
    'reverts an image across a migration, without an earlier revision',
    (name, bad) => ({
      ...revertRelease(
        name,
        { container: { image: 'shop/app:abc' } },
        { container: { image: 'shop/app:def' }, pods: ['crashing'] },
      ),
      logs: { [`${name}-h1-0`]: bad ? 'Applying orders.0042_split... OK' : 'Listening' },
    }),
  ],
  [
    'direction',
    'overridable',
    'reverts to a lower limit for an OOMKilled container',
    (name, bad) => revertRelease(name, { container: memory(bad ? '128Mi' : '1Gi') }, { pods: ['killed'] }),
  ],
  [
    'identity',
    'overridable',
    'takes a Secret from a sibling instead of from its history',
    (name, bad) => ({
      ...revertRelease(
        name,
        { container: secret('billing-db'), spec: {} },
        { container: bad ? {} : secret('billing-db'), spec: { priority: 1 } },
        workload('billing', [{ container: secret('billing-db') }]),
      ),
      source: 'linked',
    }),
  ],
  [
    'recreation',
    'overridable',
    'recreates a StatefulSet whose PVC is gone',
    (name, bad) =>
      restore(
        workload(name, [{}], { kind: 'StatefulSet', spec: { volumeClaimTemplates: [{ metadata: { name: 'data' } }] } }),
        when(!bad, object('PersistentVolumeClaim', `data-${name}-0`)),
      ),
  ],
  [
    'recreation',
    'refusal',
    'recreates a workload whose ConfigMap is gone',
    (name, bad) =>
      restore(
        workload(name, [{ container: { envFrom: [{ configMapRef: { name: 'settings' } }] } }]),
        when(!bad, object('ConfigMap', 'settings')),
      ),
  ],
  [
    'recreation',
    'overridable',
    'recreates a workload that was renamed',
    (name, bad) =>
      restore(
        workload(name, [{}]),
        workload(bad ? name : 'other', [{}], { metadata: { name: 'successor' } }).slice(0, 1),
      ),
  ],
  [
    'recreation',
    'refusal',
    'recreates a StatefulSet whose rollback would delete its PVCs',
    (name, bad) =>
      restore(
        workload(name, [{}], {
          kind: 'StatefulSet',
          spec: { persistentVolumeClaimRetentionPolicy: { whenDeleted: bad ? 'Delete' : 'Retain' } },
        }),
      ),
  ],
  [
    'recreation',
    'overridable',
    'recreates a workload whose pods were left running',
    (name, bad) =>
      restore(
        workload(name, [{}]),
        workload(bad ? name : 'other', [{ ...serving, podMetadata: { ownerReferences: [] } }]).slice(2),
      ),
  ],
  [
    'recreation',
    'warning',
    'recreates a database without a volume',
    (name, bad) => restore(workload(name, [{ container: { image: bad ? 'postgres:16' : 'nginx:1' } }])),
  ],
  [
    'restriction',
    'overridable',
    'brings back a taint that evicts pods',
    (_, bad) =>
      revertSpec('Node', bad ? { taints: [{ key: 'repair', effect: 'NoExecute' }] } : {}, { unschedulable: true }),
  ],
  [
    'restriction',
    'overridable',
    'brings back a quota below its usage',
    (_, bad) =>
      revertSpec(
        'ResourceQuota',
        { hard: { pods: bad ? '5' : '50' } },
        { hard: { pods: '20' } },
        { used: { pods: '10' } },
      ),
  ],
  [
    'restriction',
    'refusal',
    'recreates a second autoscaler',
    (name, bad) => restore([autoscaler(name, { name: 'old' })], [autoscaler(bad ? name : 'other')]),
  ],
  [
    'restriction',
    'warning',
    'removes a rule from a NetworkPolicy',
    (_, bad) =>
      bad
        ? revertSpec('NetworkPolicy', policy([80]), policy([80, 443]))
        : revert(object('NetworkPolicy', 'x', {}, { labels: { a: 'b' } }), [
            object('NetworkPolicy', 'x', { spec: policy([80]) }),
          ]),
  ],
  [
    'access',
    'warning',
    'brings back a rule of a NetworkPolicy',
    (_, bad) =>
      revert(object('NetworkPolicy', 'x', { spec: policy(bad ? [80, 22] : [80]) }, { labels: { a: 'b' } }), [
        object('NetworkPolicy', 'x', { spec: policy([80]) }),
      ]),
  ],
  [
    'access',
    'warning',
    'makes a Service public again',
    (_, bad) => revertSpec('Service', { type: bad ? 'LoadBalancer' : 'ClusterIP' }, { type: 'NodePort' }),
  ],
  [
    'access',
    'warning',
    'removes the authentication of an Ingress',
    (_, bad) =>
      revert(object('Ingress', 'x'), [
        object(
          'Ingress',
          'x',
          {},
          { annotations: { [`nginx.ingress.kubernetes.io/${bad ? 'auth-url' : 'rewrite-target'}`]: '/' } },
        ),
      ]),
  ],
  [
    'access',
    'warning',
    'recreates a ServiceAccount',
    (_, bad) => restore([object(bad ? 'ServiceAccount' : 'ConfigMap', 'x')]),
  ],
  ...(
    [
      ['a privileged container', { container: { securityContext: { privileged: true } } }, {}],
      ['root', {}, { spec: { securityContext: { runAsNonRoot: true, runAsUser: 1000 } } }],
      ['dropped capabilities', {}, { container: { securityContext: { capabilities: { drop: ['ALL'] } } } }],
      ['the host network', { spec: { hostNetwork: true } }, {}],
      ['a token', {}, { spec: { automountServiceAccountToken: false } }],
      ['a Secret', { container: secret('db') }, {}],
    ] satisfies [string, Release, Release][]
  ).map(
    ([what, open, closed]): Harm => [
      'access',
      'warning',
      `brings back ${what}`,
      (name, bad) => revert(workload(name, [bad ? open : closed])[0], workload(name, [bad ? closed : open])),
    ],
  ),
];
