import type {
  ClusterStateRecord,
  EvidenceQuery,
  RecordedQuery,
} from '../../../src/contracts/diagnosis/cluster-state.ts';
import { type Kind, type KubeObject, kinds } from '../../../src/contracts/kubernetes/core.ts';
import { failedRead } from './failed-read.ts';

/**
 * The collection time of all fixtures. The builders produce Kubernetes 1.36 objects and take times in seconds before
 * `collectedAt`.
 */
export const collectedAt = '2026-03-03T10:00:00.000Z';
export const ago = (seconds: number): string =>
  `${new Date(Date.parse(collectedAt) - seconds * 1000).toISOString().slice(0, 19)}Z`;

type UnknownRecord = Record<string, unknown>;

export const container = (overrides: UnknownRecord = {}): UnknownRecord => ({
  name: 'app',
  image: 'registry.example/shop/cart:1.4.2',
  ports: [{ name: 'http', containerPort: 8080, protocol: 'TCP' }],
  env: [{ name: 'DATABASE_URL', value: 'postgres://db:5432/cart' }],
  resources: { limits: { memory: '256Mi' }, requests: { cpu: '50m', memory: '64Mi' } },
  readinessProbe: {
    httpGet: { path: '/healthz', port: 'http', scheme: 'HTTP' },
    periodSeconds: 5,
    failureThreshold: 3,
  },
  ...overrides,
});

export const template = (
  app: string,
  containers: UnknownRecord[] = [container()],
  overrides: UnknownRecord = {},
): UnknownRecord => ({
  metadata: { creationTimestamp: null, labels: { app } },
  spec: { containers, ...overrides },
});

const uid = (text: string): string => {
  let hash = 7;
  for (const character of text) hash = (hash * 31 + character.charCodeAt(0)) % 0xffffffff;
  return `${hash.toString(16).padStart(8, '0')}-0000-4000-8000-000000000000`;
};
const meta = (namespace: string, name: string, overrides: UnknownRecord = {}): KubeObject['metadata'] =>
  ({
    name,
    namespace,
    uid: uid(`${namespace}/${name}`),
    creationTimestamp: ago(3600),
    ...overrides,
  }) as KubeObject['metadata'];

export interface RevisionOptions {
  number: number;
  template: UnknownRecord;
  available?: number;
  replicas?: number;
  age?: number;
}
export const replicaSetName = (name: string, number: number): string =>
  `${name}-${(6500 + number * 37).toString(36)}c9`;

/** The status of a Deployment that has never been available. */
export const neverAvailable = {
  status: { conditions: [{ type: 'Available', status: 'False', lastTransitionTime: ago(80000) }] },
};

/** A Deployment with one ReplicaSet per revision; the last one is current. */
export function deployment(
  name: string,
  revisions: RevisionOptions[],
  overrides: UnknownRecord = {},
  namespace = 'shop',
): KubeObject[] {
  const current = revisions.at(-1);
  const conditions = [
    { type: 'Available', status: 'True', reason: 'MinimumReplicasAvailable', lastTransitionTime: ago(3500) },
    { type: 'Progressing', status: 'True', reason: 'ReplicaSetUpdated', lastTransitionTime: ago(3500) },
  ];
  const {
    status = {},
    spec = {},
    metadata = {},
  } = overrides as { status?: UnknownRecord; spec?: UnknownRecord; metadata?: UnknownRecord };
  return [
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: meta(namespace, name, {
        generation: current?.number,
        annotations: { 'deployment.kubernetes.io/revision': String(current?.number ?? 1) },
        ...metadata,
      }),
      spec: { replicas: 2, selector: { matchLabels: { app: name } }, template: current?.template, ...spec },
      status: { observedGeneration: current?.number, replicas: 2, conditions, ...status },
    },
    ...revisions.map((revision) => ({
      apiVersion: 'apps/v1',
      kind: 'ReplicaSet',
      metadata: meta(namespace, replicaSetName(name, revision.number), {
        creationTimestamp: ago(revision.age ?? (revision === current ? 600 : 86400)),
        annotations: { 'deployment.kubernetes.io/revision': String(revision.number) },
        ownerReferences: [
          { apiVersion: 'apps/v1', kind: 'Deployment', name, uid: uid(`${namespace}/${name}`), controller: true },
        ],
      }),
      spec: { replicas: revision.replicas ?? 2, selector: { matchLabels: { app: name } }, template: revision.template },
      status: {
        replicas: revision.replicas ?? 2,
        availableReplicas: revision.available ?? 0,
        readyReplicas: revision.available ?? 0,
      },
    })),
  ];
}

export const owner = (kind: string, name: string, namespace = 'shop'): UnknownRecord => ({
  kind,
  name,
  uid: uid(`${namespace}/${name}`),
  controller: true,
});

export interface PodOptions {
  set?: string;
  owner?: UnknownRecord;
  namespace?: string;
  containers?: UnknownRecord[];
  initContainers?: UnknownRecord[];
  statuses?: UnknownRecord[];
  initStatuses?: UnknownRecord[];
  ready?: boolean;
  readySince?: number;
  phase?: string;
  metadata?: UnknownRecord;
  status?: UnknownRecord;
  conditions?: UnknownRecord[];
  labels?: UnknownRecord;
}
export function pod(name: string, options: PodOptions = {}): KubeObject {
  const namespace = options.namespace ?? 'shop';
  const containers = options.containers ?? [container()];
  const ready = options.ready ?? false;
  const conditions = options.conditions ?? [
    { type: 'PodScheduled', status: 'True', lastTransitionTime: ago(600) },
    { type: 'Ready', status: ready ? 'True' : 'False', lastTransitionTime: ago(options.readySince ?? 500) },
  ];
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: meta(namespace, name, {
      creationTimestamp: ago(600),
      labels: { app: name.split('-')[0], ...options.labels },
      ownerReferences: [options.owner ?? owner('ReplicaSet', options.set ?? '', namespace)],
      ...options.metadata,
    }),
    spec: {
      nodeName: 'node-1',
      containers,
      ...(options.initContainers ? { initContainers: options.initContainers } : {}),
    },
    status: {
      phase: options.phase ?? 'Running',
      podIP: '10.1.0.7',
      startTime: ago(598),
      conditions,
      containerStatuses: options.statuses ?? [running('app', { ready })],
      ...(options.initStatuses ? { initContainerStatuses: options.initStatuses } : {}),
      ...options.status,
    },
  };
}

export const terminatedState = (
  exitCode: number,
  reason: string,
  finished: number | undefined = 30,
  overrides: UnknownRecord = {},
): UnknownRecord => ({
  terminated: {
    exitCode,
    reason,
    containerID: 'containerd://0a1b',
    ...(finished === undefined ? {} : { startedAt: ago(finished + 4), finishedAt: ago(finished) }),
    ...overrides,
  },
});
export const running = (name: string, overrides: UnknownRecord = {}): UnknownRecord => ({
  name,
  image: 'registry.example/shop/cart:1.4.2',
  ready: true,
  started: true,
  restartCount: 0,
  state: { running: { startedAt: ago(590) } },
  ...overrides,
});
export const waiting = (
  name: string,
  reason: string,
  message: string,
  overrides: UnknownRecord = {},
): UnknownRecord => ({
  name,
  image: 'registry.example/shop/cart:1.4.2',
  imageID: '',
  ready: false,
  started: false,
  restartCount: 0,
  state: { waiting: { reason, message } },
  ...overrides,
});
/** A container status in CrashLoopBackOff. */
export const crashLoopStatus = (
  name: string,
  exitCode: number,
  reason: string,
  restarts = 4,
  overrides: UnknownRecord = {},
): UnknownRecord =>
  waiting(name, 'CrashLoopBackOff', `back-off 1m20s restarting failed container=${name}`, {
    restartCount: restarts,
    lastState: terminatedState(exitCode, reason, 30),
    ...overrides,
  });

export function event(subject: KubeObject, reason: string, message: string, overrides: UnknownRecord = {}): KubeObject {
  const {
    first = 300,
    last = 20,
    container: name = 'app',
    type = 'Warning',
    count = 5,
    ...rest
  } = overrides as UnknownRecord & { first?: number; last?: number };
  return {
    apiVersion: 'v1',
    kind: 'Event',
    metadata: meta(subject.metadata.namespace ?? '', `${subject.metadata.name}.${uid(reason + message).slice(0, 8)}`),
    involvedObject: {
      kind: subject.kind,
      namespace: subject.metadata.namespace,
      name: subject.metadata.name,
      uid: subject.metadata.uid,
      ...(subject.kind === 'Pod' ? { fieldPath: `spec.containers{${name}}` } : {}),
    },
    type,
    reason,
    message,
    count,
    firstTimestamp: ago(first),
    lastTimestamp: ago(last),
    source: { component: 'kubelet', host: 'node-1' },
    ...rest,
  };
}

export const service = (name: string, app = name, overrides: UnknownRecord = {}, namespace = 'shop'): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: meta(namespace, name),
  spec: {
    type: 'ClusterIP',
    clusterIP: '10.96.0.20',
    selector: { app },
    ports: [{ port: 80, targetPort: 'http' }],
    ...overrides,
  },
});

export const podMetrics = (target: KubeObject, memory: string, cpu = '12m', name = 'app'): KubeObject => ({
  apiVersion: 'metrics.k8s.io/v1beta1',
  kind: 'PodMetrics',
  metadata: { name: target.metadata.name, namespace: target.metadata.namespace },
  containers: [{ name, usage: { cpu, memory } }],
});

export const log = (target: KubeObject, text: string, previous = true, name = 'app'): RecordedQuery => ({
  query: {
    verb: 'logs',
    namespace: target.metadata.namespace ?? '',
    pod: target.metadata.name,
    container: name,
    previous,
  },
  result: { is: 'text', text },
});

const defaultKinds = [
  'Deployment',
  'StatefulSet',
  'DaemonSet',
  'ReplicaSet',
  'Pod',
  'Event',
  'Service',
  'PodMetrics',
] as const;
export type DefaultKind = (typeof defaultKinds)[number];

/** A cluster state record for one or all namespaces. Every list succeeds except those in `unreadable`. */
export function clusterRecord(
  objects: readonly KubeObject[],
  options: {
    reads?: readonly RecordedQuery[];
    unreadable?: Partial<Record<DefaultKind, string>>;
    namespace?: string;
    allNamespaces?: boolean;
    /** Kinds to list in addition to the defaults and the kinds of `objects`. */
    extraKinds?: readonly Kind[];
  } = {},
): ClusterStateRecord {
  const scope = options.allNamespaces ? {} : { namespace: options.namespace ?? 'shop' };
  const unreadable: Partial<Record<DefaultKind, string>> = {
    PodMetrics: 'not served: no metrics',
    ...options.unreadable,
  };
  const objectKinds = objects.flatMap(({ kind }) => (Object.hasOwn(kinds, kind) ? [kind as Kind] : []));
  const lists = [...new Set<Kind>([...defaultKinds, ...objectKinds, ...(options.extraKinds ?? [])])].map(
    (kind): RecordedQuery => {
      const query: EvidenceQuery = { verb: 'list', kind, ...(kinds[kind].namespaced ? scope : {}) };
      const matching = objects.filter((item) => item.kind === kind);
      const reason =
        kind === 'PodMetrics' && matching.length > 0 && options.unreadable?.PodMetrics === undefined
          ? undefined
          : unreadable[kind as DefaultKind];
      return { query, result: reason === undefined ? { is: 'objects', objects: matching } : failedRead(reason) };
    },
  );
  return {
    schema: 'mendgate.cluster-state/1',
    source: 'test',
    at: collectedAt,
    reads: [...lists, ...(options.reads ?? [])],
  };
}
