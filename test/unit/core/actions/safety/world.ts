// A small application that each test breaks in its own way.

import type { Json } from '../../../../../src/contracts/common/json.ts';
import type { Declarations } from '../../../../../src/contracts/config/declarations.ts';
import type { ClusterStateRecord } from '../../../../../src/contracts/diagnosis/cluster-state.ts';
import type { RenderedEffect } from '../../../../../src/contracts/gitops/source.ts';
import { Kind, type KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import type { Target } from '../../../../../src/contracts/remediation/plan.ts';
import type { PlanStep } from '../../../../../src/contracts/remediation/step.ts';
import type { ValueSource } from '../../../../../src/contracts/remediation/value-source.ts';
import { findAction } from '../../../../../src/core/actions/registry.ts';
import type { PlanInIncident } from '../../../../../src/core/actions/safety/effect.ts';
import { createClusterState } from '../../../../../src/core/evidence/state/cluster-state.ts';
import { toSteps } from '../../../../../src/core/planning/build-plan.ts';
import { addDeclarations } from '../../../../../src/core/planning/live-state.ts';
import { guardrails } from '../../../../support/builders/actions.ts';

export type Fields = Record<string, unknown>;
const at = '2026-03-06T12:00:00.000Z';
export const hoursAgo = (hours: number): string => new Date(Date.parse(at) - hours * 3_600_000).toISOString();

export const object = (kind: string, name: string, fields: Fields = {}, metadata: Fields = {}): KubeObject => ({
  apiVersion: 'v1',
  kind,
  metadata: {
    name,
    uid: `u-${name}`,
    ...(!/^(?:Node|PersistentVolume)$/.test(kind) && { namespace: 'shop' }),
    ...metadata,
  },
  ...fields,
});
export const ownedBy = (kind: string, name: string) => ({
  ownerReferences: [{ apiVersion: 'apps/v1', kind, name, uid: `u-${name}`, controller: true }],
});
const ready = (isReady: boolean, hours = 1) => [
  { type: 'Ready', status: isReady ? 'True' : 'False', lastTransitionTime: hoursAgo(hours) },
];
export const node = (name: string, isReady = true): KubeObject =>
  object('Node', name, {
    spec: {},
    status: { allocatable: { cpu: '4', memory: '4Gi', pods: '110' }, conditions: ready(isReady) },
  });

/** The state of a pod's container. */
export const states = {
  ready: { ready: true, restartCount: 0, state: { running: { startedAt: hoursAgo(1) } } },
  crashing: {
    ready: false,
    restartCount: 5,
    state: { waiting: { reason: 'CrashLoopBackOff' } },
    lastState: { terminated: { exitCode: 1, reason: 'Error', finishedAt: hoursAgo(0.02) } },
  },
  killed: {
    ready: false,
    restartCount: 5,
    state: { waiting: { reason: 'CrashLoopBackOff' } },
    lastState: { terminated: { exitCode: 137, reason: 'OOMKilled', finishedAt: hoursAgo(0.02) } },
  },
  pulling: { ready: false, restartCount: 0, state: { waiting: { reason: 'ImagePullBackOff' } } },
  lacksSecret: {
    ready: false,
    restartCount: 0,
    state: { waiting: { reason: 'CreateContainerConfigError', message: 'secret "keys" not found' } },
  },
};

/** One revision of a workload. `admitted` is what admission changes in the container of its pods. */
export interface Release {
  container?: Fields;
  spec?: Fields;
  pods?: (keyof typeof states)[];
  hours?: number;
  admitted?: Fields;
  podMetadata?: Fields;
}

export const memory = (limit: string) => ({ resources: { limits: { memory: limit } } });

/** Builds a workload with its ReplicaSets and pods, which are spread over nodes a and b. The last release is current. */
export function workload(
  name: string,
  releases: Release[],
  { kind = 'Deployment', spec = {}, metadata = {}, wasAvailable = true } = {},
) {
  const labels = { app: name };
  const toTemplate = (release: Release, admitted?: Fields) => ({
    metadata: { labels },
    spec: {
      containers: [
        { name: 'app', image: `registry.example/${name}:2`, ...memory('256Mi'), ...release.container, ...admitted },
      ],
      ...release.spec,
    },
  });
  const children = releases.flatMap((release, index) => {
    const { pods = [], hours = releases.length - index } = release;
    const hash = `h${index + 1}`;
    const owner = kind === 'Deployment' ? `${name}-${hash}` : name;
    const status = { availableReplicas: pods.filter((state) => state === 'ready').length };
    const replicaSet = object(
      'ReplicaSet',
      owner,
      { spec: { replicas: pods.length, template: toTemplate(release) }, status },
      {
        ...ownedBy(kind, name),
        creationTimestamp: hoursAgo(hours),
        annotations: { 'deployment.kubernetes.io/revision': String(index + 1) },
      },
    );
    const toPod = (state: keyof typeof states, ordinal: number) =>
      object(
        'Pod',
        `${owner}-${ordinal}`,
        {
          spec: { ...toTemplate(release, release.admitted).spec, nodeName: ordinal % 2 === 0 ? 'a' : 'b' },
          status: {
            phase: state === 'pulling' || state === 'lacksSecret' ? 'Pending' : 'Running',
            conditions: ready(state === 'ready', hours),
            containerStatuses: [{ name: 'app', ...states[state] }],
          },
        },
        {
          ...ownedBy(kind === 'Deployment' ? 'ReplicaSet' : kind, owner),
          creationTimestamp: hoursAgo(hours),
          labels: { ...labels, 'pod-template-hash': hash },
          ...release.podMetadata,
        },
      );
    return [...(kind === 'Deployment' ? [replicaSet] : []), ...pods.map(toPod)];
  });
  const current = releases.at(-1) ?? {};
  const conditions = [{ type: 'Available', status: 'False', lastTransitionTime: hoursAgo(wasAvailable ? 0.1 : 9000) }];
  const fields = {
    replicas: current.pods?.length || 1,
    selector: { matchLabels: labels },
    template: toTemplate(current),
  };
  return [object(kind, name, { spec: { ...fields, ...spec }, status: { conditions } }, metadata), ...children];
}

/** A call of an action, and the cluster that it is made in. Nodes a, b and c are ready unless `objects` has nodes. */
export interface Scenario {
  objects: KubeObject[];
  action: string;
  params?: Fields;
  /** Defaults to the first object. */
  target?: Target;
  cause?: string;
  /** Where the parameters come from. Defaults to `history`. */
  source?: ValueSource;
  findings?: PlanInIncident['findings'];
  reverses?: PlanInIncident['plan']['reverses'];
  weakLink?: PlanInIncident['plan']['weakLink'];
  unlinked?: PlanInIncident['plan']['unlinked'];
  /** Makes the plan an edit in Git, whose rendering shows these other effects. */
  rendered?: RenderedEffect[];
  /** The log of container `app`, by pod. */
  logs?: Record<string, string>;
  /** The kinds that were not listed. */
  unread?: Kind[];
  /** The kinds that the reader may not list. */
  forbidden?: Kind[];
  /** What the team has declared about Deployment shop/web in this cluster, unless it names something else. */
  declared?: Partial<Declarations['workloads'][number]>;
}

type Evidence = Pick<Scenario, 'objects' | 'logs' | 'unread' | 'forbidden'>;

export const toCluster = (evidence: Evidence) => createClusterState(toRecord(evidence));

export function toRecord({ objects, logs = {}, unread = [], forbidden = [] }: Evidence): ClusterStateRecord {
  const all = objects.some(({ kind }) => kind === 'Node')
    ? objects
    : [...objects, ...['a', 'b', 'c'].map((name) => node(name))];
  const reads: ClusterStateRecord['reads'] = [
    ...Kind.options
      .filter((kind) => !unread.includes(kind))
      .map((kind) => ({
        query: { verb: 'list' as const, kind },
        result: forbidden.includes(kind)
          ? { is: 'unknown' as const, cause: 'forbidden' as const, reason: 'forbidden' }
          : { is: 'objects' as const, objects: all.filter((item) => item.kind === kind) },
      })),
    ...Object.entries(logs).map(([pod, text]) => ({
      query: { verb: 'logs' as const, namespace: 'shop', pod, container: 'app', previous: false },
      result: { is: 'text' as const, text },
    })),
  ];
  return { schema: 'mendgate.cluster-state/1', source: 'test', at, reads };
}

export const toTarget = ({ kind, metadata: { namespace, name } }: KubeObject): Target => ({
  kind,
  name,
  ...(namespace && { namespace }),
});

/** Builds the steps of a scenario, without any check. Returns the reason if the action itself does not apply. */
export function toInput(scenario: Scenario): PlanInIncident | string {
  const { objects, params = {}, cause = 'external', findings } = scenario;
  const target = scenario.target ?? toTarget(objects[0] as KubeObject);
  const declared = {
    cluster: 'prod',
    namespace: 'shop',
    kind: 'Deployment',
    name: 'web',
    ...scenario.declared,
  } as const;
  const cluster = addDeclarations(toCluster(scenario), { workloads: [declared], awsResources: [] }, 'prod');
  const action = findAction(scenario.action);
  const parsed = action?.params.safeParse(params as Json);
  if (!action || !parsed?.success) return `invalid call: ${parsed?.error}`;
  const draft = action.build(parsed.data, { target, cluster, guardrails });
  if ('refused' in draft) return draft.refused;
  if (draft.writes.some((write) => write.verb === 'patch' && write.changes.length === 0)) return 'no change';
  const call = { id: action.id, params: params as Record<string, Json>, risk: action.risk };
  return {
    plan: {
      steps: toSteps(draft, scenario.source ?? 'history').map((step) => inGit(step, scenario.rendered)),
      target,
      pattern: cause,
      action: call,
      reverses: scenario.reverses,
      weakLink: scenario.weakLink,
      unlinked: scenario.unlinked,
    },
    cluster,
    findings,
  };
}

function inGit(step: PlanStep, effects: RenderedEffect[] | undefined): PlanStep {
  if (effects === undefined || step.type !== 'kubernetes.patch') return step;
  const { title, ref, effect, idempotent } = step;
  return {
    type: 'git.change',
    title,
    ref,
    effect,
    source: step.source,
    idempotent,
    manager: 'Argo CD',
    changes: [],
    equivalent: step,
    effects,
  };
}
