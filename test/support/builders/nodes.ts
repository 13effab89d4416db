import type { ClusterStateRecord, RecordedQuery } from '../../../src/contracts/diagnosis/cluster-state.ts';
import type { Kind, KubeObject } from '../../../src/contracts/kubernetes/core.ts';
import { ago, collectedAt } from './objects.ts';

type UnknownRecord = Record<string, unknown>;

/** A node condition. `since` is in seconds before `collectedAt`. */
export const condition = (type: string, status: string, reason = '', message = '', since = 1200): UnknownRecord => ({
  type,
  status,
  reason,
  message,
  lastHeartbeatTime: ago(20),
  lastTransitionTime: ago(since),
});
const ready = condition('Ready', 'True', 'KubeletReady', 'kubelet is posting ready status', 864_000);
export const kubeletStoppedCondition = (since = 600) =>
  condition('Ready', 'Unknown', 'NodeStatusUnknown', 'Kubelet stopped posting node status.', since);

const noPressureConditions = [
  condition(
    'MemoryPressure',
    'False',
    'KubeletHasSufficientMemory',
    'kubelet has sufficient memory available',
    864_000,
  ),
  condition('DiskPressure', 'False', 'KubeletHasNoDiskPressure', 'kubelet has no disk pressure', 864_000),
  condition('PIDPressure', 'False', 'KubeletHasSufficientPID', 'kubelet has sufficient PID available', 864_000),
];

/** A ten-day-old node. `conditions` replace the defaults of the same type. */
export function node(
  name: string,
  conditions: UnknownRecord[] = [],
  options: { age?: number; spec?: UnknownRecord; labels?: UnknownRecord; metadata?: UnknownRecord } = {},
): KubeObject {
  const defaults = [...noPressureConditions, ready].filter(
    (item) => !conditions.some(({ type }) => type === item.type),
  );
  return {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: {
      name,
      uid: `${name}-uid`,
      creationTimestamp: ago(options.age ?? 864_000),
      labels: { 'kubernetes.io/hostname': name, ...options.labels },
      ...options.metadata,
    } as KubeObject['metadata'],
    spec: { podCIDR: '10.244.1.0/24', ...options.spec },
    status: {
      allocatable: { cpu: '4', memory: '16Gi', pods: '110' },
      capacity: { cpu: '4', memory: '16Gi', pods: '110' },
      conditions: [...defaults, ...conditions],
    },
  };
}

export const lease = (name: string, holder: string, renewed: number, namespace = 'kube-system'): KubeObject => ({
  apiVersion: 'coordination.k8s.io/v1',
  kind: 'Lease',
  metadata: { name, namespace },
  spec: { holderIdentity: holder, leaseDurationSeconds: 15, renewTime: ago(renewed) },
});

/** A cluster in which the kinds that node analyzers need were listed, except those in `unreadable`. */
export function cluster(
  objects: readonly KubeObject[],
  options: { reads?: readonly RecordedQuery[]; unreadable?: readonly Kind[] } = {},
): ClusterStateRecord {
  const defaultKinds: readonly Kind[] = [
    'Node',
    'Pod',
    'Event',
    'Lease',
    'ReplicaSet',
    'Deployment',
    'DaemonSet',
    'Service',
  ];
  const kinds = new Set<Kind>([...defaultKinds, ...objects.map((item) => item.kind as Kind)]);
  const reads = [...kinds].map(
    (kind): RecordedQuery => ({
      query: { verb: 'list', kind },
      result: options.unreadable?.includes(kind)
        ? { is: 'unknown', cause: 'forbidden', reason: 'forbidden' }
        : { is: 'objects', objects: objects.filter((item) => item.kind === kind) },
    }),
  );
  return {
    schema: 'mendgate.cluster-state/1',
    source: 'test',
    at: collectedAt,
    reads: [...reads, ...(options.reads ?? [])],
  };
}
