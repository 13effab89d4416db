import type { Json } from '../../../../src/contracts/common/json.ts';
import { type Instant, toInstant, toMillis } from '../../../../src/contracts/common/time.ts';
import type { RecoverySettings } from '../../../../src/contracts/config/settings.ts';
import type { ClusterStateRecord } from '../../../../src/contracts/diagnosis/cluster-state.ts';
import type { KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import type { Precondition } from '../../../../src/contracts/remediation/plan.ts';
import type { Verification } from '../../../../src/contracts/remediation/remediation.ts';
import { captureBaseline } from '../../../../src/core/execution/verification/baseline.ts';
import { updateVerification } from '../../../../src/core/execution/verification/verify.ts';

type Fields = { [key: string]: Json };
export const ranAt: Instant = '2026-03-06T12:00:00.000Z';
export const at = (seconds: number): Instant => toInstant(toMillis(ranAt) + Math.round(seconds * 1000));
const second = (seconds: number): string => at(seconds).replace('.000Z', 'Z');

/** A namespace after execution: `cart` on its new revision, its Service, and a second workload `web`. */
export interface Shop {
  kind: 'Deployment' | 'StatefulSet';
  replicas: number;
  status: Fields;
  generation: number;
  deleting: boolean;
  pods: KubeObject[];
  ready: number;
  webReady: number;
  extra: KubeObject[];
  forbiddenKinds: string[];
}
const template = (image: string): { metadata: { labels: Record<string, string> }; spec: Fields } => ({
  metadata: { labels: { app: 'cart' } },
  spec: { containers: [{ name: 'app', image }] },
});
const owner = (kind: string, name: string, uid: string): Fields => ({
  apiVersion: 'apps/v1',
  kind,
  name,
  uid,
  controller: true,
});

export function pod(
  name: string,
  overrides: {
    owner?: Fields;
    restarts?: number;
    ready?: boolean;
    readySince?: number;
    phase?: string;
    labels?: Fields;
    created?: number;
    terminatedAt?: number;
    deleted?: boolean;
    gate?: boolean;
  } = {},
): KubeObject {
  const ready = overrides.ready ?? true;
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name,
      namespace: 'shop',
      uid: `u-${name}`,
      creationTimestamp: second(overrides.created ?? 1),
      ...(overrides.deleted ? { deletionTimestamp: second(5) } : {}),
      labels: { app: 'cart', ...(overrides.labels as Record<string, string>) },
      ownerReferences: [(overrides.owner ?? owner('ReplicaSet', 'cart-new', 'u-cart-new')) as never],
    },
    spec: { containers: [{ name: 'app' }] },
    status: {
      phase: overrides.phase ?? 'Running',
      conditions: [
        {
          type: 'Ready',
          status: ready && !overrides.gate ? 'True' : 'False',
          lastTransitionTime: second(overrides.readySince ?? 3),
        },
      ],
      containerStatuses: [
        {
          name: 'app',
          ready,
          restartCount: overrides.restarts ?? 0,
          state: ready ? { running: { startedAt: second(2) } } : { waiting: { reason: 'CrashLoopBackOff' } },
          ...(overrides.terminatedAt === undefined
            ? {}
            : {
                lastState: {
                  terminated: { exitCode: 137, reason: 'OOMKilled', finishedAt: second(overrides.terminatedAt) },
                },
              }),
        },
      ],
    },
  };
}
export const statefulSetPod = (
  ordinal: number,
  revision: string,
  overrides: Parameters<typeof pod>[1] = {},
): KubeObject =>
  pod(`cart-${ordinal}`, {
    ...overrides,
    owner: owner('StatefulSet', 'cart', 'u-cart'),
    labels: { 'controller-revision-hash': revision },
  });

const buildReadyStatus = (count: number, kind: Shop['kind']): Fields => ({
  observedGeneration: 2,
  replicas: count,
  updatedReplicas: count,
  readyReplicas: count,
  availableReplicas: count,
  ...(kind === 'StatefulSet' ? { currentRevision: 'r2', updateRevision: 'r2' } : {}),
});
export function shop(overrides: Partial<Shop> = {}): Shop {
  const replicas = overrides.replicas ?? 2;
  const kind = overrides.kind ?? 'Deployment';
  return {
    kind,
    replicas,
    status: buildReadyStatus(replicas, kind),
    generation: 2,
    deleting: false,
    pods:
      kind === 'Deployment'
        ? [pod('cart-new-a'), pod('cart-new-b')].slice(0, replicas)
        : [statefulSetPod(0, 'r2'), statefulSetPod(1, 'r2')],
    ready: replicas,
    webReady: 2,
    extra: [],
    forbiddenKinds: [],
    ...overrides,
  };
}

export function record(from: Shop, seconds: number): ClusterStateRecord {
  const meta = (name: string, overrides: Fields = {}): KubeObject['metadata'] =>
    ({ name, namespace: 'shop', uid: `u-${name}`, ...overrides }) as KubeObject['metadata'];
  const replicaSet = (name: string, ownerName: string, image: string, hash: string): KubeObject => {
    const podTemplate = template(image);
    podTemplate.metadata.labels['pod-template-hash'] = hash;
    return {
      apiVersion: 'apps/v1',
      kind: 'ReplicaSet',
      metadata: meta(name, { ownerReferences: [owner('Deployment', ownerName, `u-${ownerName}`)] }),
      spec: { template: podTemplate },
    };
  };
  const objects: KubeObject[] = [
    {
      apiVersion: 'apps/v1',
      kind: from.kind,
      metadata: meta('cart', { generation: from.generation, ...(from.deleting && { deletionTimestamp: second(5) }) }),
      spec: { replicas: from.replicas, selector: { matchLabels: { app: 'cart' } }, template: template('cart:2') },
      status: from.status,
    },
    replicaSet('cart-old', 'cart', 'cart:1', 'old'),
    replicaSet('cart-new', 'cart', 'cart:2', 'new'),
    replicaSet('web-1', 'web', 'web:1', 'w'),
    ...from.pods,
    ...Array.from({ length: 2 }, (_, index) =>
      pod(`web-1-${index}`, {
        owner: owner('ReplicaSet', 'web-1', 'u-web-1'),
        labels: { app: 'web' },
        ready: index < from.webReady,
      }),
    ),
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: meta('cart'),
      spec: { selector: { app: 'cart' }, ports: [{ port: 80 }] },
    },
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: meta('web'),
      spec: { selector: { app: 'web' }, ports: [{ port: 80 }] },
    },
    {
      apiVersion: 'discovery.k8s.io/v1',
      kind: 'EndpointSlice',
      metadata: meta('cart-x', { labels: { 'kubernetes.io/service-name': 'cart' } }),
      endpoints: Array.from({ length: 3 }, (_, index) => ({
        conditions: { ready: index < from.ready },
        targetRef: { kind: 'Pod', name: `p${index}` },
      })),
    },
    ...from.extra,
  ];
  return {
    schema: 'mendgate.cluster-state/1',
    source: 'test',
    at: at(seconds),
    reads: (
      ['Deployment', 'StatefulSet', 'ReplicaSet', 'Pod', 'Service', 'EndpointSlice', 'HorizontalPodAutoscaler'] as const
    ).map((kind) => ({
      query: { verb: 'list', kind, namespace: 'shop' },
      result: from.forbiddenKinds.includes(kind)
        ? { is: 'unknown', reason: 'forbidden' }
        : { is: 'objects', objects: objects.filter((object) => object.kind === kind) },
    })),
  };
}

export const buildPrecondition = (kind: Shop['kind'] = 'Deployment'): Precondition => ({
  analyzer: 'pod.memory-limit-exceeded',
  version: 1,
  object: { kind, namespace: 'shop', name: 'cart', container: 'app' },
  cause: 'pod.memory-limit-exceeded',
  facts: { container: 'app', memoryLimit: '64Mi' },
});
export const settings: RecoverySettings = {
  stabilityWindowSeconds: 60,
  gapFactor: 2,
  checkIntervalSeconds: 5,
  deadlineSeconds: 600,
};
export type RevalidationInput = Parameters<typeof updateVerification>[0]['revalidation'];
export const resolved: RevalidationInput = { is: 'gone', state: 'healthy', message: 'no longer seen' };

/** The baseline of the unhealthy namespace just before execution. */
export const buildBaseline = (overrides: Partial<Shop> = {}, gap = 10, kind: Shop['kind'] = 'Deployment') =>
  captureBaseline(record(shop({ kind, ready: 0, ...overrides }), 0), buildPrecondition(kind), gap);

/** Runs a sequence of checks. `at` is seconds after execution, and the namespace defaults to healthy. */
export function runChecks(
  steps: readonly { at: number; shop?: Shop; revalidation?: RevalidationInput; record?: ClusterStateRecord }[],
  options: { gap?: number; settings?: RecoverySettings; baseline?: Verification['baseline']; kind?: Shop['kind'] } = {},
): Verification {
  let verification: Verification = {
    baseline: options.baseline ?? buildBaseline({}, options.gap, options.kind),
    executedAt: ranAt,
    restarts: {},
    checks: 0,
    verdict: 'verifying',
    message: '',
  };
  for (const step of steps)
    verification = updateVerification({
      previous: verification,
      record:
        step.record ?? record(step.shop ?? shop(options.kind === undefined ? {} : { kind: options.kind }), step.at),
      precondition: buildPrecondition(options.kind),
      revalidation: step.revalidation ?? resolved,
      settings: options.settings ?? settings,
      now: at(step.at),
    });
  return verification;
}
