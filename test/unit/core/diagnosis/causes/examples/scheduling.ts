import { object } from '../../../../../support/builders/network.ts';
import { ago } from '../../../../../support/builders/objects.ts';
import { workerNode } from '../../../../../support/builders/scheduling.ts';
import { defaultStorageClass, persistentVolumeClaim, volume } from '../../../../../support/builders/storage.ts';
import { isObject, serviceFixture, workloadFixtures } from '../../scenarios/fixtures.ts';
import { cart, forbidden, rollBack, unscheduled, withPvc } from './cart.ts';
import { type Example, fromNamespace } from './example.ts';

const names = ['node-1', 'node-2', 'node-3'];
const noNode = (reason: string) =>
  unscheduled(
    `0/3 nodes are available: 3 ${reason}. preemption: 0/3 nodes are available: 3 Preemption is not helpful for scheduling.`,
  );
const requiredField = 'requiredDuringSchedulingIgnoredDuringExecution';
const nearCache = { labelSelector: { matchLabels: { app: 'cache' } }, topologyKey: 'kubernetes.io/hostname' };
const spreadByRack = { maxSkew: 1, topologyKey: 'example.com/rack', labelSelector: { matchLabels: { app: 'cart' } } };
const onPort80 = { ports: [{ name: 'http', containerPort: 8080, hostPort: 80, protocol: 'TCP' }] };
const requesting = (cpu: string) => ({ container: { resources: { requests: { cpu } } } });
const reschedule = (params: Example['params'] & object) => ({ action: 'workload.set-scheduling', params });

/** The ReplicaSet keeps creating pods, and the kubelet rejects each one. */
const rejectedPods = cart(
  {
    status: {
      phase: 'Failed',
      reason: 'OutOfcpu',
      message: "Pod was rejected: Node didn't have enough resource: cpu, requested: 2000, used: 3000, capacity: 4000",
      containerStatuses: undefined,
    },
  },
  { ...requesting('2'), spec: { nodeName: 'node-1' } },
).flatMap((item) =>
  isObject(item) && item.kind === 'Pod'
    ? ['t8d4f', 'v6r3c'].map((uid, index) => ({
        ...item,
        metadata: { ...item.metadata, name: `cart-51lc9-${uid}`, uid, creationTimestamp: ago(20 - index) },
      }))
    : [item],
);

export const schedulingExamples: Example[] = [
  {
    cause: 'pod.affinity-matches-no-pod',
    evidence: cart(noNode("node(s) didn't match pod affinity rules"), {
      spec: { affinity: { podAffinity: { [requiredField]: [nearCache] } } },
    }),
    ...reschedule({
      affinity: {
        podAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm: nearCache }] },
      },
    }),
  },
  {
    cause: 'pod.topology-spread-unsatisfiable',
    evidence: cart(noNode("node(s) didn't match pod topology spread constraints (missing required label)"), {
      spec: { topologySpreadConstraints: [{ ...spreadByRack, whenUnsatisfiable: 'DoNotSchedule' }] },
    }),
    ...reschedule({ topologySpreadConstraints: [{ ...spreadByRack, whenUnsatisfiable: 'ScheduleAnyway' }] }),
  },
  {
    cause: 'pod.taint-not-tolerated',
    evidence: [
      ...names.map((name) => workerNode(name, { taints: [{ key: 'team', value: 'shop', effect: 'NoSchedule' }] })),
      ...cart(noNode('node(s) had untolerated taint {team: shop}')),
    ],
    ...reschedule({ tolerations: [{ key: 'team', operator: 'Equal', value: 'shop', effect: 'NoSchedule' }] }),
  },
  {
    cause: 'pod.host-port-conflict',
    evidence: [
      ...workloadFixtures('edge/proxy', { kind: 'DaemonSet', nodes: names, container: onPort80 }),
      serviceFixture('shop/cart', 80),
      ...cart(noNode("node(s) didn't have free ports for the requested pod ports"), { container: onPort80 }),
    ],
    ...reschedule({ hostPort: null }),
  },
  {
    cause: 'pod.insufficient-resources',
    evidence: [
      ...workloadFixtures('shop/web', { nodes: names, ...requesting('2') }),
      ...cart(noNode('Insufficient cpu'), { ...requesting('300m'), change: requesting('3') }),
    ],
    ...rollBack,
  },
  {
    cause: 'pod.node-pod-limit-reached',
    evidence: [
      ...names.map((name) => workerNode(name, { allocatable: { pods: '1' } })),
      ...workloadFixtures('shop/web', { nodes: names }),
      ...cart(noNode('Too many pods')),
    ],
  },
  {
    cause: 'pod.node-volume-limit-reached',
    evidence: [
      defaultStorageClass,
      volume('pv-1', { csi: { driver: 'ebs.csi.aws.com' } }, 'Bound'),
      persistentVolumeClaim('cart-data', { volumeName: 'pv-1' }, 'Bound'),
      ...cart(noNode('node(s) exceed max volume count'), withPvc('cart-data')),
    ],
  },
  {
    cause: 'pod.nodes-unschedulable',
    evidence: fromNamespace(
      [...names.map((name) => workerNode(name, { cordoned: true })), ...cart(noNode('node(s) were unschedulable'))],
      'Node',
    ),
    action: 'node.uncordon',
    params: { nodes: names },
  },
  {
    cause: 'pod.node-name-unknown',
    evidence: cart(
      { status: { phase: 'Pending', containerStatuses: undefined, conditions: [] } },
      { spec: { nodeName: 'node-9' } },
    ),
    ...reschedule({ nodeName: null }),
  },
  {
    cause: 'pod.rejected-by-kubelet',
    evidence: [...workloadFixtures('shop/web', requesting('3')), ...rejectedPods],
    ...reschedule({ nodeName: null }),
  },
  {
    cause: 'pod.priority-class-missing',
    evidence: [
      object('PriorityClass', 'high-priority', { value: 1000 }),
      ...cart(forbidden('no PriorityClass with name high-priorty was found'), {
        spec: { priorityClassName: 'high-priorty' },
      }),
    ],
    ...reschedule({ priorityClassName: 'high-priority' }),
  },
  {
    cause: 'pod.runtime-class-missing',
    evidence: cart(forbidden('pod rejected: RuntimeClass "gvisor" not found'), {
      change: { spec: { runtimeClassName: 'gvisor' } },
    }),
    ...rollBack,
  },
  {
    cause: 'pod.scheduling-gated',
    evidence: cart(unscheduled('Scheduling is blocked due to non-empty scheduling gates', 'SchedulingGated'), {
      change: { spec: { schedulingGates: [{ name: 'example.com/quota' }] } },
    }),
    ...rollBack,
  },
];
