import type { KubeObject } from '../../../src/contracts/kubernetes/core.ts';
import { node } from './nodes.ts';
import { ago, container, deployment, pod, replicaSetName, running, template } from './objects.ts';

type UnknownRecord = Record<string, unknown>;

/** A node with 4 cores and 16 GiB allocatable by default. */
export function workerNode(
  name: string,
  options: { labels?: UnknownRecord; taints?: UnknownRecord[]; cordoned?: true; allocatable?: UnknownRecord } = {},
): KubeObject {
  const base = node(name, [], {
    labels: { 'topology.kubernetes.io/zone': 'a', ...options.labels },
    spec: { ...(options.cordoned && { unschedulable: true }), ...(options.taints && { taints: options.taints }) },
  });
  const allocatable = { cpu: '4', memory: '16Gi', pods: '110', ...options.allocatable };
  return { ...base, status: { ...(base.status as UnknownRecord), allocatable } };
}
export const controlPlane = workerNode('control-1', {
  labels: { 'node-role.kubernetes.io/control-plane': '' },
  taints: [{ key: 'node-role.kubernetes.io/control-plane', effect: 'NoSchedule' }],
});

/** The `cart` Deployment with one pod that is unschedulable with this message. `spec` extends the pod spec. */
export function unschedulableCart(
  message: string,
  spec: UnknownRecord = {},
  requests: UnknownRecord = { cpu: '100m' },
): KubeObject[] {
  const containers = [container({ resources: { requests } })];
  const base = pod('cart-x', {
    set: replicaSetName('cart', 1),
    containers,
    phase: 'Pending',
    statuses: [],
    conditions: unschedulableConditions(message),
  });
  const { nodeName: _, ...podSpec } = base.spec as UnknownRecord;
  return [
    ...deployment('cart', [{ number: 1, template: template('cart', containers, spec) }], { spec: { replicas: 1 } }),
    { ...base, spec: { ...podSpec, ...spec } },
  ];
}
const unschedulableConditions = (message: string): UnknownRecord[] => [
  { type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message, lastTransitionTime: ago(590) },
];

/** A running pod on the node with these resource requests. */
export function scheduledPod(
  name: string,
  nodeName: string,
  requests: UnknownRecord = {},
  spec: UnknownRecord = {},
  overrides: UnknownRecord = {},
): KubeObject {
  const base = pod(name, {
    set: `${name}-set`,
    ready: true,
    containers: [container({ resources: { requests } })],
    statuses: [running('app')],
    ...overrides,
  });
  return { ...base, spec: { ...(base.spec as UnknownRecord), nodeName, ...spec } };
}
