import { MendgateError } from '../../../../../src/contracts/common/errors.ts';
import type { Json } from '../../../../../src/contracts/common/json.ts';
import { type Instant, secondsBetween, toInstant, toMillis } from '../../../../../src/contracts/common/time.ts';
import type { ClusterStateRecord } from '../../../../../src/contracts/diagnosis/cluster-state.ts';
import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import type { Plan, Target } from '../../../../../src/contracts/remediation/plan.ts';
import { isStillMeasured, type Verification } from '../../../../../src/contracts/remediation/verification.ts';
import { concludeVerification } from '../../../../../src/core/execution/verification/conclude.ts';
import type { LogPeriod } from '../../../../../src/core/platform/ports/cluster.ts';
import {
  buildTemplatePlan,
  type FixOptions,
  type Moment,
  measureFix,
} from '../../../../support/builders/measured-fix.ts';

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
  /** Returns the entries that the first pod of `cart` logs in one second. */
  log?: (second: number) => string[];
  source?: Moment['source'];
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
    startedAt?: number;
    terminatedAt?: number;
    reason?: string;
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
            ? { running: { startedAt: second(overrides.startedAt ?? 2) } }
            : overrides.exitCode !== undefined
              ? { terminated: { exitCode: overrides.exitCode } }
              : { waiting: { reason: overrides.waiting ?? 'ContainerCreating' } },
          ...(overrides.terminatedAt === undefined
            ? {}
            : {
                lastState: {
                  terminated: {
                    exitCode: 137,
                    reason: overrides.reason ?? 'OOMKilled',
                    finishedAt: second(overrides.terminatedAt),
                  },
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
        ? { is: 'unknown', cause: 'forbidden', reason: 'forbidden' }
        : { is: 'objects', objects: objects.filter((object) => object.kind === kind) },
    })),
  };
}

export const buildTarget = (kind: Shop['kind'] = 'Deployment'): Target => ({ kind, namespace: 'shop', name: 'cart' });

/** Serves a namespace as a cluster does, some seconds after execution. */
export function toMoment(state: Shop, seconds: number): Moment {
  const objects = record(state, seconds).reads.flatMap(({ result }) => (result.is === 'objects' ? result.objects : []));
  async function list(kind: string) {
    if (state.forbiddenKinds.includes(kind)) throw new MendgateError('Forbidden', `cannot list ${kind}`, 'Allow it.');
    return objects.filter((object) => object.kind === kind);
  }
  function readLog({ sinceSeconds, untilSeconds = 0 }: LogPeriod): string[] {
    const times = Array.from({ length: sinceSeconds - untilSeconds }, (_, index) => seconds - sinceSeconds + index);
    return times.flatMap((time) => {
      const lines = (state.log?.(time) ?? []).flatMap((entry) => entry.split('\n'));
      return lines.map((line) => `${at(time + 0.5).replace('Z', '000000Z')} ${line}\n`);
    });
  }
  return {
    at: at(seconds),
    source: state.source,
    cluster: {
      list,
      get: async ({ kind, name }) => (await list(kind)).find(({ metadata }) => metadata.name === name),
      logs: async ({ pod: name, lines, period = { sinceSeconds: 60 } }) =>
        name === 'cart-new-a' ? readLog(period).slice(-lines).join('') : '',
    },
  };
}

/** A fix of `cart`. */
export interface Fix extends FixOptions {
  /** The namespace before the fix. By default, the Service of `cart` has no endpoints. */
  before?: Partial<Shop>;
  plan?: Partial<Plan>;
  kind?: Shop['kind'];
}

const toPlan = ({ kind, plan }: Fix): Plan =>
  buildTemplatePlan(buildTarget(kind), { verification: { type: 'kubernetes' }, ...plan });

/** Measures the namespace just before execution. */
export const startFix = (fix: Fix) =>
  measureFix(toPlan(fix), toMoment(shop({ kind: fix.kind ?? 'Deployment', ready: 0, ...fix.before }), 0), fix);

/** Runs a sequence of checks until there is a verdict. `at` is seconds after execution; the default is healthy. */
export async function runChecks(steps: readonly { at: number; shop?: Shop }[], fix: Fix = {}): Promise<Verification> {
  const { started, check } = await startFix(fix);
  let verification = started;
  for (const step of steps) {
    verification = await check(toMoment(step.shop ?? shop({ kind: fix.kind ?? 'Deployment' }), step.at));
    if (verification.verdict !== 'pending') break;
  }
  return verification;
}

/** Checks on Mendgate's own schedule, from 10 s after execution until there is a verdict. Adds what follows from that. */
export async function runToVerdict(getState: (seconds: number) => Partial<Shop>, fix: Fix = {}) {
  const { check } = await startFix(fix);
  for (let seconds = 10; seconds < 7200;) {
    const verification = await check(toMoment(shop(getState(seconds)), seconds));
    const { verdict, reason, message, nextCheckAt = at(7200) } = verification;
    if (!isStillMeasured(verification))
      return { verdict, reason, message, seconds, ...concludeVerification({ plan: toPlan(fix) }, verification) };
    seconds = secondsBetween(ranAt, nextCheckAt);
  }
  throw new Error('There was no verdict within two hours.');
}
