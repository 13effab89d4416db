import type { Json } from '../../../../../src/contracts/common/json.ts';
import { type Instant, toInstant, toMillis } from '../../../../../src/contracts/common/time.ts';
import type { RecoverySettings } from '../../../../../src/contracts/config/settings.ts';
import type { ClusterStateRecord } from '../../../../../src/contracts/diagnosis/cluster-state.ts';
import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import type { Target } from '../../../../../src/contracts/remediation/plan.ts';
import type { Verification } from '../../../../../src/contracts/remediation/remediation.ts';
import type { RevalidationResult } from '../../../../../src/core/diagnosis/revalidate.ts';
import { createClusterState } from '../../../../../src/core/evidence/state/cluster-state.ts';
import { captureBaseline } from '../../../../../src/core/execution/verification/kubernetes/baseline.ts';
import { getNamespaceHealth } from '../../../../../src/core/execution/verification/kubernetes/namespace-health.ts';
import { checkNeighbors, combineChecks } from '../../../../../src/core/execution/verification/kubernetes/verifier.ts';
import { checkWorkload } from '../../../../../src/core/execution/verification/kubernetes/workload.ts';
import { startVerification, updateVerification } from '../../../../../src/core/execution/verification/verify.ts';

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
  spec?: Fields;
  deleting: boolean;
  pods: KubeObject[];
  ready: number;
  webReady: number;
  extra: KubeObject[];
  forbiddenKinds: string[];
}
export const template = (image: string): { metadata: { labels: Record<string, string> }; spec: Fields } => ({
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
    waiting?: string;
    exitCode?: number;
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
          state: ready
            ? { running: { startedAt: second(2) } }
            : overrides.exitCode !== undefined
              ? { terminated: { exitCode: overrides.exitCode } }
              : { waiting: { reason: overrides.waiting ?? 'ContainerCreating' } },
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
      spec: {
        replicas: from.replicas,
        selector: { matchLabels: { app: 'cart' } },
        template: template('cart:2'),
        ...from.spec,
      },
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
      endpoints: Array.from({ length: 4 }, (_, index) => ({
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

export const buildTarget = (kind: Shop['kind'] = 'Deployment'): Target => ({ kind, namespace: 'shop', name: 'cart' });
export const settings: RecoverySettings = {
  stabilityWindowSeconds: 60,
  gapFactor: 2,
  checkIntervalSeconds: 5,
  deadlineSeconds: 600,
};
export type RevalidationInput = RevalidationResult;
export const resolved: RevalidationInput = { is: 'gone', state: 'healthy', message: 'no longer seen' };

/** The baseline of the unhealthy namespace just before execution. */
export function buildBaseline(overrides: Partial<Shop> = {}, kind: Shop['kind'] = 'Deployment') {
  const clusterState = createClusterState(record(shop({ kind, ready: 0, ...overrides }), 0));
  const health = getNamespaceHealth(clusterState, buildTarget(kind), {});
  return {
    ...captureBaseline(clusterState, buildTarget(kind)),
    neighbors: health.is === 'found' ? health.health.neighbors : {},
  };
}

/** Runs a sequence of checks until there is a verdict. `at` is seconds after execution; the default is healthy. */
export function runChecks(
  steps: readonly { at: number; shop?: Shop; revalidation?: RevalidationInput; record?: ClusterStateRecord }[],
  options: {
    gap?: number;
    settings?: RecoverySettings;
    baseline?: ReturnType<typeof buildBaseline>;
    kind?: Shop['kind'];
  } = {},
): Verification {
  const { kind = 'Deployment', gap = 10, baseline = buildBaseline({}, kind) } = options;
  const target = buildTarget(kind);
  let verification: Verification = { ...startVerification(baseline, gap, ranAt), firstCheckAt: ranAt };
  for (const step of steps) {
    const clusterState = createClusterState(step.record ?? record(step.shop ?? shop({ kind }), step.at));
    const revalidation = step.revalidation === resolved ? undefined : step.revalidation;
    const check = combineChecks([
      checkWorkload({ clusterState, target, baseline, revalidation, startedAt: ranAt, hasNewRevision: true }),
      checkNeighbors(clusterState, target, baseline.neighbors, ranAt),
    ]);
    verification = updateVerification({
      previous: verification,
      check,
      settings: options.settings ?? settings,
      now: at(step.at),
    });
    if (verification.verdict !== 'verifying') break;
  }
  return verification;
}
