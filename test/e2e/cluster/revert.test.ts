// Undoes a change to each kind on a real control plane, with the shipped RBAC rules.

import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { getApiPath } from '../../../src/adapters/kubernetes/api-paths.ts';
import { createKubernetesClusters } from '../../../src/adapters/kubernetes/clusters.ts';
import { toInstant } from '../../../src/contracts/common/time.ts';
import { Kind, type KubeObject, kinds, type ObjectRef } from '../../../src/contracts/kubernetes/core.ts';
import type { Plan, SourcedCall } from '../../../src/contracts/remediation/plan.ts';
import { listRollbackOrder, type StepOutput } from '../../../src/contracts/remediation/step.ts';
import { findAction } from '../../../src/core/actions/registry.ts';
import { assessRisk } from '../../../src/core/actions/risk.ts';
import { checkSafety } from '../../../src/core/actions/safety/check-safety.ts';
import { getDesiredState } from '../../../src/core/evidence/changes/desired-state.ts';
import { diffObjects } from '../../../src/core/evidence/changes/diff.ts';
import type { ExecutionContext, ObserveContext, StepResult } from '../../../src/core/execution/executors/executor.ts';
import { getExecutor } from '../../../src/core/execution/executors/registry.ts';
import { countReadyEndpoints } from '../../../src/core/execution/verification/readers/kubernetes/namespace-health.ts';
import { createEmptyAnalysis, toSteps } from '../../../src/core/planning/build-plan.ts';
import { checkDraftedSteps } from '../../../src/core/planning/guardrails.ts';
import { fetchPlanningState } from '../../../src/core/planning/live-state.ts';
import { createEvidenceRedactor } from '../../../src/core/platform/common/evidence-redactor.ts';
import type { Clusters } from '../../../src/core/platform/ports/cluster.ts';
import {
  createKubeClient,
  createWorkloadClient,
  isReady,
  type KubeClient,
  patchTypes,
  pollUntil,
  startControlPlane,
  stopControlPlane,
} from '../../../tools/k8s/kube.ts';
import { guardrails } from '../../support/builders/actions.ts';
import { measureFix } from '../../support/builders/measured-fix.ts';

type Fields = Record<string, unknown>;
let plane: Awaited<ReturnType<typeof startControlPlane>>;
let admin: KubeClient;
let clusters: Clusters;

beforeAll(async () => {
  plane = await startControlPlane({ nodes: 2 });
  admin = createKubeClient(plane.kubeconfigs.admin);
  const path = plane.kubeconfigs.mendgate;
  clusters = createKubernetesClusters([
    { kind: 'kubeconfig', id: 'real', path, reader: 'reader', dryRun: 'dry-run', executor: 'executor' },
  ]);
});
afterAll(() => stopControlPlane(plane));

const now = () => toInstant(Date.now());
const wait = (what: string, check: () => Promise<boolean>) => pollUntil(what, check, { timeoutMs: 90_000 });
const toPath = ({ kind, namespace, name }: ObjectRef) => getApiPath(Kind.parse(kind), namespace, name);

async function send(method: 'POST' | 'PATCH' | 'DELETE', ref: ObjectRef, body?: Fields): Promise<void> {
  const path = method === 'POST' ? toPath(ref).replace(/\/[^/]*$/, '') : toPath(ref);
  const { code, text } = await admin(method, path, body, method === 'PATCH' ? { type: patchTypes.strategic } : {});
  if (code >= 300) throw new Error(`${method} ${path}: ${text}`);
}
async function read(ref: ObjectRef): Promise<KubeObject | undefined> {
  const object = await (await clusters.open('real', 'reader')).get(ref);
  return object && getDesiredState(object);
}
const record = async (ref: ObjectRef) => createEvidenceRedactor('key').json(await read(ref)) as KubeObject;

const labels = { app: 'web' };
const password = 'hunter2-Zq81x';
const file = (port: number) => `db.password=${password}\ndb.port=${port}\n`;
const template = (container: Fields = {}, spec: Fields = {}) => ({
  metadata: { labels },
  spec: {
    terminationGracePeriodSeconds: 0,
    containers: [{ name: 'app', image: 'shop/web:1', env: [{ name: 'A', value: '1' }], ...container }],
    ...spec,
  },
});
const workload = (spec: Fields = {}) => ({
  spec: { selector: { matchLabels: labels }, template: template(), ...spec },
});
const inTemplate = (container: Fields, spec: Fields = {}) => ({
  spec: { template: { spec: { containers: [{ name: 'app', ...container }], ...spec } } },
});
const route = (path: string) => ({
  spec: {
    rules: [
      {
        host: 'shop.example',
        http: { paths: [{ path, pathType: 'Prefix', backend: { service: { name: 'web', port: { number: 80 } } } }] },
      },
    ],
  },
});
const allow = (port: number) => ({ spec: { podSelector: {}, ingress: [{ ports: [{ port }] }] } });
const limits = (memory: string) => ({ spec: { limits: [{ type: 'Container', max: { memory } }] } });

/** An object of each kind, and the others that it needs. All are named `web`. */
const objects: Partial<Record<Kind, Fields>> = {
  Deployment: workload({ template: template({ envFrom: [{ configMapRef: { name: 'web', optional: true } }] }) }),
  StatefulSet: workload(),
  DaemonSet: workload(),
  CronJob: {
    spec: { schedule: '0 0 1 1 *', jobTemplate: { spec: { template: template({}, { restartPolicy: 'Never' }) } } },
  },
  Service: { spec: { selector: labels, ports: [{ port: 80, targetPort: 8080 }] } },
  ConfigMap: { data: { mode: 'a' } },
  ServiceAccount: { imagePullSecrets: [{ name: 'registry' }] },
  Ingress: route('/'),
  NetworkPolicy: allow(80),
  HorizontalPodAutoscaler: {
    spec: { scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' }, maxReplicas: 5 },
  },
  PodDisruptionBudget: { spec: { selector: { matchLabels: labels }, maxUnavailable: 1 } },
  ResourceQuota: { spec: { hard: { pods: '10' } } },
  LimitRange: limits('1Gi'),
};
const needs: Partial<Record<Kind, Kind[]>> = {
  Service: ['Deployment'],
  ConfigMap: ['Deployment'],
  Ingress: ['Deployment', 'Service'],
};

let count = 0;
async function create(kind: Kind, fields: Fields = {}): Promise<ObjectRef> {
  if (kind === 'Node')
    return { kind, name: (await (await clusters.open('real', 'reader')).list(kind))[0]?.metadata.name ?? '' };
  const namespace = `revert-${count++}`;
  await send('POST', { kind: 'Namespace', name: namespace }, { metadata: { name: namespace } });
  await wait('the default account', async () => !!(await read({ kind: 'ServiceAccount', namespace, name: 'default' })));
  const all = [...(needs[kind] ?? []), kind];
  for (const item of all)
    await send(
      'POST',
      { kind: item, namespace, name: 'web' },
      { metadata: { name: 'web' }, ...objects[item], ...(item === kind && fields) },
    );
  if (all.some((item) => /^(?:Deployment|StatefulSet|DaemonSet)$/.test(item)))
    await wait('a ready pod', async () => (await createWorkloadClient(admin, namespace).pods('web')).some(isReady));
  return { kind, namespace, name: 'web' };
}

/** Builds and checks a plan from live state, and returns the functions that run it. */
async function prepare(id: string, params: Fields, target: ObjectRef, affected: ObjectRef[] = []) {
  const action = findAction(id);
  if (action === undefined) throw new Error(`${id} does not exist`);
  const call = { id, params, risk: action.risk, source: 'history' } as SourcedCall;
  const analysis = createEmptyAnalysis(target, { id: 'any', title: 'Any' });
  const cluster = await fetchPlanningState(
    await clusters.open('real', 'reader'),
    [{ analysis, actions: [call] }],
    now(),
  );
  const draft = action.build(action.params.parse(params), { target, cluster, guardrails });
  if ('refused' in draft) throw new Error(draft.refused);
  const verification = { type: 'kubernetes', affected } as const;
  const steps = toSteps(draft, 'history');
  const plan = {
    action: { ...call, risk: assessRisk(action, steps) },
    sources: { fields: 'history' },
    target,
    steps,
    pattern: 'any',
    preconditions: [],
    evidence: [],
    verification,
  } as unknown as Plan;
  expect(checkDraftedSteps(plan, guardrails)).toEqual({ ok: true });
  expect(checkSafety({ plan, cluster }).refusals).toEqual([]);
  expect(JSON.stringify([steps, draft.solution])).not.toContain(password);

  const diagnosis = JSON.parse(
    readFileSync(new URL('../../../layers/default-config/diagnosis.json', import.meta.url), 'utf8'),
  );
  const base = {
    ports: { clusters, evidence: { open: async () => [] }, settings: { read: async () => ({ value: diagnosis }) } },
    proposal: { id: 'p1', cluster: 'real', plan },
  };
  const outputs: StepOutput[] = [];
  async function runStep(index: number, run: (context: ExecutionContext) => Promise<StepResult> | undefined) {
    let result: StepResult | undefined;
    await wait(`step ${index}`, async () => {
      const attempt = result === undefined ? 'first' : 'poll';
      result = await run({
        ...base,
        index,
        attempt,
        now: now(),
        output: outputs[index] ?? {},
        attribution: { session: 'p1' },
        reportProgress: async () => undefined,
      } as unknown as ExecutionContext);
      outputs[index] = { ...outputs[index], ...result?.output };
      return result?.outcome !== 'pending';
    });
    expect(result?.outcome, result?.message).toMatch(/done$/);
  }
  return {
    steps: steps.map(({ type, ref }) => `${type} ${ref.kind}`),
    observe: () =>
      Promise.all(
        steps.map((step, index) =>
          getExecutor(step).observe?.(step, { ...base, index, direction: 'forward' } as unknown as ObserveContext),
        ),
      ),
    async execute(expected: 'passed' | 'waiting') {
      for (const [index, step] of steps.entries()) {
        const result = await getExecutor(step).dryRun(step, {
          ...base,
          index,
          now: now(),
        } as unknown as ExecutionContext);
        expect(result).toMatchObject({
          forward: { ok: true },
          ...(step.effect === 'reversible' && { rollback: { ok: true } }),
        });
      }
      const client = await clusters.open('real', 'reader', { session: 'p1' });
      const { check } = await measureFix(plan, { at: now(), cluster: client });
      for (const [index, step] of steps.entries())
        await runStep(index, (context) => getExecutor(step).execute(step, context));
      const verify = async () => {
        const { indicators } = await check({ at: now(), cluster: client });
        const states = indicators
          .filter(({ kind, relation }) => kind === 'availability' && relation !== 'control')
          .map(({ measurements }) => measurements.at(-1)?.is);
        if (states.length === 0 || states.includes('unknown')) return 'unknown';
        return states.every((is) => is === 'good') ? 'passed' : 'waiting';
      };
      await expect.poll(verify, { timeout: 60_000, interval: 500 }).toBe(expected);
    },
    async rollBack() {
      for (const [index, step] of listRollbackOrder(steps).filter(([, { effect }]) => effect === 'reversible'))
        await runStep(index, (context) => getExecutor(step).rollBack?.(step, context));
    },
  };
}

/** Without a metrics API, an autoscaler never becomes active. */
const getVerdict = (kind: Kind) => (kind === 'HorizontalPodAutoscaler' ? 'waiting' : 'passed');

const changes: [kind: Kind, what: string, patch: Fields, initial?: Fields][] = [
  [
    'Deployment',
    'variables',
    inTemplate({
      env: [
        { name: 'A', $patch: 'delete' },
        { name: 'B', value: '2' },
      ],
    }),
  ],
  [
    'Deployment',
    'first limit and probe',
    inTemplate({ resources: { limits: { cpu: '0.5' } }, readinessProbe: { tcpSocket: { port: 1 } } }),
  ],
  [
    'Deployment',
    'account and user',
    inTemplate({}, { serviceAccountName: 'default', securityContext: { runAsUser: 5 } }),
  ],
  ['Deployment', 'strategy', { spec: { strategy: { type: 'Recreate', rollingUpdate: null } } }],
  ['DaemonSet', 'image', inTemplate({ image: 'shop/web:2' })],
  ['CronJob', 'schedule', { spec: { schedule: '0 0 2 1 *', suspend: true } }],
  ['Service', 'port and selector', { spec: { selector: { tier: 'x' }, ports: [{ port: 80, targetPort: 1 }] } }],
  ['Service', 'type', { spec: { type: 'NodePort' } }],
  ['Service', 'first label', { metadata: { labels: { a: 'b' } } }],
  ['ConfigMap', 'line beside a credential', { data: { file: file(2) } }, { data: { file: file(1) } }],
  ['ConfigMap', 'key beside a credential', { data: { mode: null } }, { data: { mode: 'a', file: file(1) } }],
  ['ConfigMap', 'first key', { data: { mode: 'b' } }, { data: {} }],
  ['ServiceAccount', 'pull secret and token', { imagePullSecrets: null, automountServiceAccountToken: false }],
  ['Ingress', 'path', route('/wrong')],
  ['NetworkPolicy', 'port', allow(81)],
  ['HorizontalPodAutoscaler', 'maximum', { spec: { maxReplicas: 1 } }],
  ['PodDisruptionBudget', 'budget', { spec: { maxUnavailable: null, minAvailable: 9 } }],
  ['ResourceQuota', 'limits', { spec: { hard: { pods: '1', services: '0' } } }],
  ['LimitRange', 'maximum', limits('64Mi')],
  [
    'Node',
    'label and taint',
    { metadata: { labels: { pool: 'x' } }, spec: { taints: [{ key: 'a', effect: 'NoSchedule' }] } },
  ],
];

test.each(changes)('%s: reverts its %s, keeps a later edit and rolls back', async (kind, _, patch, initial) => {
  const ref = await create(kind, initial);
  const edit = { metadata: { annotations: { note: 'later' } } };
  const withEdit = (object: KubeObject | undefined) =>
    kind === 'Node' ? object : { ...object, metadata: { ...object?.metadata, ...edit.metadata } };
  const [healthy, before] = [await read(ref), await record(ref)];
  await send('PATCH', ref, patch);
  const [faulty, fields] = [await read(ref), diffObjects(before, await record(ref))];
  await send('PATCH', ref, edit);

  const plan = await prepare('change.revert', { fields }, ref);
  if (kind === 'ConfigMap') expect(plan.steps).toEqual(['kubernetes.patch ConfigMap', 'kubernetes.patch Deployment']);
  await plan.execute(getVerdict(kind));
  expect(await read(ref)).toEqual(withEdit(healthy));
  await plan.rollBack();
  expect(await read(ref)).toEqual(withEdit(faulty));
});

test('a StatefulSet recovers from a pod that never became ready', async () => {
  const ref = await create('StatefulSet');
  const before = await record(ref);
  await send('PATCH', ref, inTemplate({ image: 'shop/web:bad' }));
  const listPods = () => createWorkloadClient(admin, ref.namespace ?? '').pods('web');
  await wait('the failing pod', async () => JSON.stringify(await listPods()).includes('ImagePullBackOff'));

  const plan = await prepare('change.revert', { fields: diffObjects(before, await record(ref)) }, ref);
  expect(plan.steps).toEqual(['kubernetes.patch StatefulSet', 'kubernetes.delete Pod']);
  await plan.execute('passed');
});

test.each([
  ['another workload', { app: 'client' }, 1],
  ['too many pods', { app: null, tier: 'shop' }, 2],
])('a Service that selected %s recovers, although a workload loses endpoints', async (_, selector, endpoints) => {
  const ref = await create('Service');
  const client: ObjectRef = { ...ref, kind: 'Deployment', name: 'client' };
  for (const name of ['client', 'cache']) {
    const matchLabels = { app: name, tier: 'shop' };
    const spec = { selector: { matchLabels }, template: { ...template(), metadata: { labels: matchLabels } } };
    await send('POST', { ...client, name }, { metadata: { name }, spec });
  }
  const before = await record(ref);
  await send('PATCH', ref, { spec: { selector } });
  await wait('the wrong endpoints', async () => {
    const all = await (await clusters.open('real', 'reader')).list('EndpointSlice');
    const slices = all.filter(({ metadata }) => metadata.namespace === ref.namespace);
    return JSON.stringify(slices).includes('"client-') && countReadyEndpoints('web', slices) === endpoints;
  });

  const plan = await prepare('change.revert', { fields: diffObjects(before, await record(ref)) }, ref, [client]);
  await plan.execute('passed');
});

test.each(Object.keys(objects) as Kind[])('%s: recreates it and deletes it again on rollback', async (kind) => {
  const ref = await create(kind);
  const manifest = await record(ref);
  await send('DELETE', ref);

  const plan = await prepare('change.recreate', { manifest }, ref);
  await plan.execute(getVerdict(kind));
  expect(await read(ref)).toMatchObject(manifest);
  // Only a user deletes an account, because its token Secrets go with it.
  if (kind === 'ServiceAccount') return;
  await plan.rollBack();
  expect(await read(ref)).toBeUndefined();
});

test.each<[Kind, Fields, Fields]>([
  ['Role', { rules: [{ apiGroups: [''], resources: ['pods'], verbs: ['get', 'list'] }] }, { rules: [] }],
  [
    'ClusterRoleBinding',
    {
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'view' },
      subjects: [{ kind: 'ServiceAccount', namespace: 'default', name: 'web' }],
    },
    { subjects: [{ kind: 'ServiceAccount', namespace: 'default', name: 'wbe' }] },
  ],
])('%s: only a user can revert it, and the reader sees that', async (kind, fields, edit) => {
  const ref: ObjectRef = { kind, name: 'web', ...(kinds[kind].namespaced && { namespace: 'default' }) };
  await send('POST', ref, { metadata: { name: ref.name }, ...fields });
  const before = await record(ref);
  await send('PATCH', ref, edit);

  const plan = await prepare('change.revert', { fields: diffObjects(before, await record(ref)) }, ref);
  await expect(plan.execute('passed')).rejects.toMatchObject({ code: 'Forbidden' });
  expect(await plan.observe()).toMatchObject([{ is: 'waiting' }]);
  await send('PATCH', ref, fields);
  expect(await plan.observe()).toMatchObject([{ is: 'applied' }]);
});
