// Each case is set up twice. Mendgate changes one copy, and a user changes the other with the rendered commands.

import { afterAll, beforeAll, expect, test } from 'vitest';
import { createKubernetesClusters } from '../../../src/adapters/kubernetes/clusters.ts';
import { formatOwnManager } from '../../../src/contracts/changes/change.ts';
import { toInstant } from '../../../src/contracts/common/time.ts';
import { Kind, type KubeObject, kinds, type ObjectRef } from '../../../src/contracts/kubernetes/core.ts';
import type { SourcedCall } from '../../../src/contracts/remediation/plan.ts';
import {
  hasRollback,
  isUndoneByUser,
  type KubernetesStep,
  listRollbackOrder,
} from '../../../src/contracts/remediation/step.ts';
import { actions, findAction } from '../../../src/core/actions/registry.ts';
import { getDesiredState } from '../../../src/core/evidence/changes/desired-state.ts';
import { diffObjects } from '../../../src/core/evidence/changes/diff.ts';
import type { ExecutionContext } from '../../../src/core/execution/executors/executor.ts';
import { getExecutor } from '../../../src/core/execution/executors/registry.ts';
import { createEmptyAnalysis, toSteps } from '../../../src/core/planning/build-plan.ts';
import { renderDiff } from '../../../src/core/planning/diff.ts';
import { fetchPlanningState } from '../../../src/core/planning/live-state.ts';
import { createEvidenceRedactor } from '../../../src/core/platform/common/evidence-redactor.ts';
import { redactStep } from '../../../src/core/platform/common/masking.ts';
import type { Clusters } from '../../../src/core/platform/ports/cluster.ts';
import { renderCommand } from '../../../src/views/commands/render.ts';
import { ensureClient } from '../../../tools/clients/install.ts';
import {
  createKubeClient,
  type KubeClient,
  patchTypes,
  startControlPlane,
  stopControlPlane,
} from '../../../tools/k8s/kube.ts';
import { guardrails } from '../../support/builders/actions.ts';
import { awkwardText, paste, type Terminal } from '../../support/process/shell.ts';

type Fields = Record<string, unknown>;
let plane: Awaited<ReturnType<typeof startControlPlane>>;
let admin: KubeClient;
let clusters: Clusters;
let terminal: Terminal;

beforeAll(async () => {
  const bin = ensureClient('kubectl');
  plane = await startControlPlane({ nodes: 2 });
  admin = createKubeClient(plane.kubeconfigs.admin);
  const path = plane.kubeconfigs.mendgate;
  clusters = createKubernetesClusters([
    { kind: 'kubeconfig', id: 'real', path, reader: 'reader', executor: 'executor' },
  ]);
  // The current context is the reader's, so a command works only if it names the right one.
  terminal = { bin, env: { KUBECONFIG: `${path}:${plane.kubeconfigs.admin}`, HOME: plane.dir } };
});
afterAll(() => stopControlPlane(plane));

const at = toInstant(Date.now());
const location = { context: 'admin', proposal: '0123456789abcdef0123' };
const poll = <T>(read: () => Promise<T> | T) => expect.poll(read, { timeout: 60_000, interval: 100 });
const read = async (ref: ObjectRef) => (await clusters.open('real', 'reader')).get(ref);

async function send(method: 'POST' | 'PATCH' | 'DELETE', { kind, namespace, name }: ObjectRef, body?: Fields) {
  const { group, version, plural } = kinds[Kind.parse(kind)];
  const list = `/${group ? `apis/${group}` : 'api'}/${version}${namespace ? `/namespaces/${namespace}` : ''}/${plural}`;
  const options = method === 'PATCH' ? { type: patchTypes.strategic } : {};
  const { code, text } = await admin(method, method === 'POST' ? list : `${list}/${name}`, body, options);
  if (code >= 300) throw new Error(`${method} ${kind} ${name}: ${text}`);
}

let copies = 0;

/** Creates a namespace for one copy of a case. Its name is also that of the copy's cluster-wide objects. */
async function createCopy() {
  const node = `node-${copies % 2}`;
  const namespace = `copy-${String(copies++).padStart(3, '0')}`;
  async function create(kind: Kind, { metadata, ...fields }: Fields = {}, name = 'web'): Promise<ObjectRef> {
    const ref = kinds[kind].namespaced ? { kind, namespace, name } : { kind, name };
    await send('POST', ref, { metadata: { ...(metadata as Fields), name }, ...fields });
    return ref;
  }
  await create('Namespace', {}, namespace);
  await poll(() => read({ kind: 'ServiceAccount', namespace, name: 'default' })).toBeDefined();
  return { namespace, node: { kind: 'Node', name: node } as ObjectRef, create };
}
type Copy = Awaited<ReturnType<typeof createCopy>>;

async function awaitState(ref: ObjectRef, state: Fields): Promise<ObjectRef> {
  await poll(() => read(ref)).toMatchObject(state);
  return ref;
}

const labels = { app: 'web' };
const password = 'hunter2-Zq81x';
const app = { name: 'app', image: 'shop/web:1', env: [{ name: 'MODE', value: 'a' }] };
const pod = (container: Fields = {}, spec: Fields = {}) => ({
  metadata: { labels },
  spec: { terminationGracePeriodSeconds: 0, containers: [{ ...app, ...container }], ...spec },
});
const workload = (template = pod(), spec: Fields = {}) => ({
  spec: { replicas: 0, selector: { matchLabels: labels }, template, ...spec },
});
const unschedulable = { nodeSelector: { pool: 'none' }, restartPolicy: 'Never' };
const job = (spec: Fields = {}) => ({ spec: { template: pod({}, unschedulable), ...spec } });
const cronJob = { spec: { schedule: '0 0 1 1 *', suspend: true, jobTemplate: job() } };
const service = { spec: { selector: labels, ports: [{ port: 80, targetPort: 8080 }] } };
const backend = { service: { name: 'old', port: { number: 80 } } };
const ingress = {
  spec: { rules: [{ host: 'shop.example', http: { paths: [{ path: '/', pathType: 'Prefix', backend }] } }] },
};
const policy = { spec: { podSelector: {}, policyTypes: ['Ingress', 'Egress'] } };
const storageClass = { provisioner: 'example.com/disk', allowVolumeExpansion: true };
const volume = { accessModes: ['ReadWriteOnce'] };
const claim = { ...volume, resources: { requests: { storage: '1Gi' } } };
const withSecret = (secret: string, ...others: Fields[]) => ({
  env: [...others, { name: 'DB_PASSWORD', value: secret }],
});

type SetUp = (copy: Copy) => Promise<[target: ObjectRef, params: Fields]>;
const edit =
  (kind: Kind, fields: Fields, params: Fields = {}): SetUp =>
  async ({ create }) => [await create(kind, fields), params];
const editPod = (params: Fields, container?: Fields, spec?: Fields) =>
  edit('Deployment', workload(pod(container, spec)), params);

/** Changes an object, and returns the parameters that revert that. */
const revert =
  (kind: Kind, fields: Fields, patch: Fields): SetUp =>
  async ({ create }) => {
    const ref = await create(kind, fields);
    const before = await record(ref);
    await send('PATCH', ref, patch);
    return [ref, { fields: diffObjects(before, await record(ref)) }];
  };
const record = async (ref: ObjectRef) =>
  createEvidenceRedactor('key').json(getDesiredState((await read(ref)) as KubeObject)) as KubeObject;

/** Releases a second revision, and returns the parameters that roll it back. */
const rollBack =
  (first: Fields, second: Fields): SetUp =>
  async ({ create, namespace }) => {
    const revision = (number: string) => ({
      metadata: { annotations: { 'deployment.kubernetes.io/revision': number } },
    });
    const ref = await awaitState(await create('Deployment', workload(pod(first))), revision('1'));
    const [replicaSet] = await (await clusters.open('real', 'reader')).list('ReplicaSet', namespace);
    const containers = [{ ...app, ...second }, { $patch: 'replace' }];
    await send('PATCH', ref, { spec: { template: { spec: { containers } } } });
    return [await awaitState(ref, revision('2')), { revision: 1, replicaSet: replicaSet?.metadata.name }];
  };

const removePod: SetUp = async ({ create }) => [await create('Pod', pod({}, unschedulable)), { pods: ['web'] }];

/** The first word of each name is the ID of the action. */
const cases: Record<string, SetUp> = {
  'workload.set-resources': editPod({ container: 'app', memoryLimit: '128Mi' }),
  'workload.set-image': editPod({ container: 'app', image: 'shop/web:2' }),
  'workload.set-probe': editPod(
    { container: 'app', probe: 'readinessProbe', port: 80 },
    { readinessProbe: { tcpSocket: { port: 81 } } },
  ),
  'workload.set-env': editPod({ container: 'app', name: 'MODE', value: awkwardText }),
  'workload.set-env beside a secret': editPod({ container: 'app', name: 'MODE', value: 'b' }, withSecret(password)),
  'workload.set-env in a URL with a password': editPod(
    { container: 'app', name: 'DB_URL', replace: 'db-old', value: 'db' },
    { env: [{ name: 'DB_URL', value: `postgres://app:${password}@db-old:5432/shop?a=1&b=2` }] },
  ),
  'workload.set-command': editPod({ container: 'app', replace: 'serv', value: 'serve' }, { args: ['serv', '--fast'] }),
  'workload.set-reference': editPod(
    { kind: 'ConfigMap', name: 'old', to: 'new' },
    { envFrom: [{ configMapRef: { name: 'old' } }] },
  ),
  'workload.set-volumes': editPod({ volume: 'tmp', container: 'app', mountPath: '/tmp' }),
  'workload.set-pull-secret': editPod({ name: 'registry' }),
  'workload.set-service-account': editPod({ name: 'default' }),
  'workload.set-scheduling': editPod({ nodeSelector: null }, {}, { nodeSelector: { pool: 'none' } }),
  'workload.set-security-context': editPod({ fsGroup: 1000 }),
  'workload.set-grace-period': editPod({ seconds: 60 }),
  'workload.use-cluster-dns': editPod({}, {}, { dnsPolicy: 'Default' }),
  'workload.set-strategy': editPod({ type: 'Recreate' }),
  'workload.roll-back': rollBack(withSecret(password, { name: 'MODE', value: 'a' }), withSecret(password)),
  'workload.restart': editPod({}),
  'workload.scale': editPod({ replicas: 1 }),
  'workload.repeat-change': editPod({ changes: [{ path: '/spec/minReadySeconds', after: 5 }] }),
  'rollout.resume': edit('Deployment', workload(pod(), { paused: true })),
  'service.set-selector': edit('Service', service, { selector: { app: 'api' } }),
  'service.set-port': edit('Service', service, { port: 80, targetPort: 9090 }),
  'service.set-traffic': edit('Service', service, { internalTrafficPolicy: 'Local' }),
  'service.set-external-name': edit(
    'Service',
    { spec: { type: 'ExternalName', externalName: 'old.example' } },
    { externalName: 'new.example' },
  ),
  'service.create': async ({ namespace }) => [
    { kind: 'Service', namespace, name: 'web' },
    { selector: labels, ports: [{ name: 'http', port: 80, targetPort: 8080, protocol: 'TCP' }], headless: false },
  ],
  async 'ingress.set-backend'({ create }) {
    await create('Service', service);
    return [await create('Ingress', ingress), { from: { service: 'old' }, service: 'web' }];
  },
  async 'ingress.set-class'({ create, namespace }) {
    await create('IngressClass', { spec: { controller: 'example.com/proxy' } }, namespace);
    return [await create('Ingress', ingress), { className: namespace }];
  },
  'ingress.set-path': edit('Ingress', ingress, { host: 'shop.example', from: '/', path: '/shop' }),
  'ingress.set-proxy': edit('Ingress', ingress, { protocol: 'GRPC' }),
  'network-policy.set-peers': async ({ create, namespace }) => [
    await create('NetworkPolicy', policy),
    { allow: [{ direction: 'ingress', peer: { namespace, labels }, ports: [{ protocol: 'TCP', port: 80 }] }] },
  ],
  'network-policy.allow-egress': edit('NetworkPolicy', policy, { labels, cidr: '10.0.0.0/8', port: 443 }),
  async 'configuration.set-value'({ create }) {
    await create('Deployment', workload(pod({ envFrom: [{ configMapRef: { name: 'web' } }] })));
    return [await create('ConfigMap', { data: { text: 'a && b' } }), { key: 'text', value: awkwardText }];
  },
  'service-account.create': async ({ namespace }) => [{ kind: 'ServiceAccount', namespace, name: 'web' }, {}],
  'autoscaler.update': edit(
    'HorizontalPodAutoscaler',
    { spec: { scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' }, maxReplicas: 2 } },
    { maxReplicas: 4 },
  ),
  async 'pdb.update'({ create }) {
    await create('Deployment', workload(pod(), { replicas: 1 }));
    const ref = await create('PodDisruptionBudget', { spec: { selector: { matchLabels: labels }, maxUnavailable: 0 } });
    return [await awaitState(ref, { status: { currentHealthy: 1 } }), {}];
  },
  'quota.set-limits': edit('ResourceQuota', { spec: { hard: { pods: '2' } } }, { hard: { pods: '4' } }),
  'limit-range.set-bounds': edit(
    'LimitRange',
    { spec: { limits: [{ type: 'Container', max: { memory: '1Gi' } }] } },
    { min: {}, max: { memory: '2Gi' } },
  ),
  async 'pvc.expand'({ create, namespace: storageClassName }) {
    await create('StorageClass', storageClass, storageClassName);
    const disk = { ...volume, storageClassName, capacity: { storage: '1Gi' }, hostPath: { path: '/data' } };
    // If the controller saw the claim first, it would annotate it for a provisioner, and the two copies would differ.
    await awaitState(await create('PersistentVolume', { spec: disk }, storageClassName), {
      status: { phase: 'Available' },
    });
    const ref = await create('PersistentVolumeClaim', { spec: { ...claim, storageClassName } });
    return [await awaitState(ref, { status: { phase: 'Bound' } }), { size: '2Gi' }];
  },
  async 'pvc.set-class'({ create, namespace }) {
    await create('StorageClass', { ...storageClass, volumeBindingMode: 'WaitForFirstConsumer' }, namespace);
    return [await create('PersistentVolumeClaim', { spec: claim }), { className: namespace }];
  },
  async 'storage-class.create'({ create, namespace }) {
    await create('StorageClass', storageClass, namespace);
    return [{ kind: 'StorageClass', name: `${namespace}-new` }, { copyOf: namespace }];
  },
  'cron.resume': edit('CronJob', cronJob),
  'job.set-fields': edit('CronJob', cronJob, { concurrencyPolicy: 'Forbid', activeDeadlineSeconds: 60 }),
  'job.suspend': async ({ create }) => [await awaitState(await create('Job', job()), { status: { active: 1 } }), {}],
  async 'job.recreate'({ create }) {
    const ref = await create('Job', job({ activeDeadlineSeconds: 1 }));
    const conditions = expect.arrayContaining([expect.objectContaining({ type: 'Failed' })]);
    return [await awaitState(ref, { status: { conditions } }), { activeDeadlineSeconds: 600 }];
  },
  async 'job.delete'({ create }) {
    const { apiVersion, kind, metadata } = (await read(await create('CronJob', cronJob))) as KubeObject;
    const ownerReferences = [{ apiVersion, kind, name: metadata.name, uid: metadata.uid }];
    return [
      await awaitState(await create('Job', { ...job(), metadata: { ownerReferences } }), { status: { active: 1 } }),
      {},
    ];
  },
  'pod.delete': removePod,
  'pod.evict': removePod,
  'node.cordon': async ({ node }) => [node, {}],
  async 'node.drain'({ create, namespace, node }) {
    await create('StatefulSet', workload(pod({}, { nodeName: node.name }), { replicas: 2 }));
    await awaitState({ kind: 'Pod', namespace, name: 'web-1' }, { status: { phase: 'Running' } });
    return [node, { only: { namespace, pods: ['web-0', 'web-1'] } }];
  },
  async 'node.uncordon'({ node }) {
    await send('PATCH', node, { spec: { unschedulable: true } });
    return [await awaitState(node, { spec: { taints: [{}] } }), { nodes: [node.name] }];
  },
  'object.delete': edit('ConfigMap', { data: { mode: 'a' } }, {}),
  'object.patch': edit('ConfigMap', { data: { mode: 'a' } }, { edits: [{ path: 'data[mode]', value: 'b' }] }),
  'change.revert of a first label': revert(
    'Service',
    { ...service, metadata: { labels } },
    { metadata: { labels: null } },
  ),
  'change.revert beside credentials': revert(
    'ConfigMap',
    { data: { 'app.conf': `db.password=${password}\ndb.port=1\nname=${awkwardText}\nmail.password=Other-7hGt52\n` } },
    { data: { 'app.conf': `db.password=${password}\ndb.port=2\nname=${awkwardText}\nmail.password=Other-7hGt52\n` } },
  ),
  async 'change.recreate'({ create }) {
    const ref = await create('ConfigMap', { data: { text: awkwardText } });
    const manifest = await record(ref);
    await send('DELETE', ref);
    return [ref, { manifest }];
  },
};

/** Sets up one copy of a case, and plans its action from the live state. */
async function plan(id: string, setUp: SetUp) {
  const copy = await createCopy();
  const [target, params] = await setUp(copy);
  const action = findAction(id) ?? expect.unreachable(id);
  const call = { id, params, risk: action.risk, source: 'history' } as SourcedCall;
  const findings = [{ analysis: createEmptyAnalysis(target, { id: 'any', title: 'Any' }), actions: [call] }];
  const cluster = await fetchPlanningState(await clusters.open('real', 'reader'), findings, at);
  const draft = action.build(action.params.parse(params), { target, cluster, guardrails });
  if ('refused' in draft) expect.unreachable(draft.refused);
  const steps = toSteps(draft, 'history') as KubernetesStep[];
  const diff = renderDiff(steps);
  const proposal = { id: location.proposal, cluster: 'real', plan: { steps, action: call }, createdAt: at };
  const context = {
    ports: { clusters },
    proposal,
    now: at,
    attempt: 'first',
    output: {},
    reportProgress: async () => undefined,
  } as unknown as ExecutionContext;
  return {
    steps,
    context,
    /** Users see only the redacted step. */
    render: (step: KubernetesStep, direction: 'forward' | 'rollback') =>
      renderCommand(redactStep(step, diff), direction, location),
    /** Reads what the steps write, without what tells the two copies apart. */
    async readState() {
      const objects = await Promise.all(steps.flatMap((step) => (isRemoval(step) ? [] : read(step.ref))));
      const text = JSON.stringify(objects.map((object) => object && getDesiredState(object)));
      const own = new RegExp(`${copy.namespace}|${copy.node.name}|web-[\\da-f]{7}|[\\da-f-]{36}`, 'g');
      return JSON.parse(text.replace(own, 'own'));
    },
  };
}

const isRemoval = ({ type }: KubernetesStep) => type === 'kubernetes.delete' || type === 'kubernetes.evict';
const hasOwnManager = async ({ ref }: KubernetesStep) =>
  JSON.stringify((await read(ref))?.metadata.managedFields).includes(formatOwnManager(location.proposal));

const smoke = ['workload.roll-back', 'change.revert beside credentials', 'change.recreate', 'node.drain'];

for (const [name, setUp] of Object.entries(cases))
  test(`${name}: the command and its undo do what Mendgate does`, {
    tags: smoke.includes(name) ? ['smoke'] : [],
  }, async () => {
    const [id = ''] = name.split(' ');
    const [own, user] = [await plan(id, setUp), await plan(id, setUp)];
    const before = await user.readState();
    const observe = (step: KubernetesStep, direction: 'forward' | 'rollback') =>
      getExecutor(step).observe?.(step, { ...user.context, direction });

    for (const step of own.steps)
      await poll(() => getExecutor(step).execute(step, own.context)).toMatchObject({
        outcome: expect.stringMatching(/done$/),
      });
    for (const step of user.steps) {
      const command = user.render(step, 'forward');
      expect(command).not.toContain(password);
      expect(await observe(step, 'forward')).toEqual({ is: 'waiting' });
      expect(await paste(command, 'zsh', terminal)).toMatchObject({ code: 0, stderr: '' });
      expect(await observe(step, 'forward')).toMatchObject({ is: 'applied' });
      expect(await paste(command, 'bash', terminal), 'the second time').not.toMatchObject({ code: 0 });
    }
    expect(await user.readState()).toEqual(await own.readState());
    const isMarked = (steps: KubernetesStep[]) =>
      Promise.all(steps.filter((step) => !isRemoval(step)).map(hasOwnManager));
    expect(await isMarked(user.steps)).toEqual(await isMarked(own.steps));

    for (const [index] of listRollbackOrder(user.steps).filter(([, step]) => hasRollback(step))) {
      const [step, ownStep] = [user.steps[index], own.steps[index]] as [KubernetesStep, KubernetesStep];
      if (!isUndoneByUser(ownStep))
        await poll(async () => getExecutor(ownStep).rollBack?.(ownStep, own.context)).not.toMatchObject({
          outcome: 'pending',
        });
      expect(await paste(user.render(step, 'rollback'), 'bash', terminal)).toMatchObject({ code: 0, stderr: '' });
      expect(await observe(step, 'rollback')).toEqual({ is: 'applied' });
    }
    if (user.steps.every((step) => hasRollback(step) || isRemoval(step)))
      expect(await user.readState()).toEqual(before);
  });

test('every action on a cluster has a case', { tags: ['smoke'] }, () => {
  const ids = actions.filter(({ group }) => group !== 'aws').map(({ id }) => id);
  expect(Object.keys(cases).map((name) => name.split(' ')[0])).toEqual(expect.arrayContaining(ids));
});

const setMode = (value: string) => ({ spec: { template: pod({ env: [{ name: 'MODE', value }] }) } });

test.for<[string, string, (ref: ObjectRef) => Promise<unknown>]>([
  ['workload.set-env', 'its field was edited', (ref) => send('PATCH', ref, setMode('other'))],
  ['workload.set-env beside a secret', 'its list was edited', (ref) => send('PATCH', ref, setMode('other'))],
  ['ingress.set-proxy', 'its field was added', (ref) => send('PATCH', ref, { metadata: { annotations: { a: 'b' } } })],
  [
    'change.revert beside credentials',
    'its text was edited',
    (ref) => send('PATCH', ref, { data: { 'app.conf': '' } }),
  ],
  ...['pod.delete', 'pod.evict'].map((name): [string, string, (ref: ObjectRef) => Promise<unknown>] => [
    name,
    'its pod was replaced',
    async (ref) => {
      await send('DELETE', ref);
      await send('POST', ref, { ...pod({}, unschedulable), metadata: { name: ref.name } });
    },
  ]),
])('%s fails and changes nothing if %s', async ([name, , interfere]) => {
  const { steps, render } = await plan(name.split(' ')[0] ?? '', cases[name] as SetUp);
  const [step] = steps as [KubernetesStep];
  await interfere(step.ref);
  const before = getDesiredState((await read(step.ref)) as KubeObject);
  expect(await paste(render(step, 'forward'), 'bash', terminal)).not.toMatchObject({ code: 0 });
  expect(await read(step.ref)).toMatchObject(before);
});

test.for<[string, Kind, Fields, Fields]>([
  [
    'an immutable ConfigMap',
    'ConfigMap',
    { data: { 'app.conf': `db.password=${password}\ndb.port=1\n` } },
    { data: { 'app.conf': `db.password=${password}\ndb.port=2\n` }, immutable: true },
  ],
  ['a StatefulSet', 'StatefulSet', workload(pod(), { serviceName: 'a' }), workload(pod(), { serviceName: 'b' })],
])(
  'a user replaces %s to revert a field that cannot be patched, and can undo that',
  async ([, kind, first, second]) => {
    const { steps, render, context, readState } = await plan('change.revert', async ({ create }) => {
      const ref = await create(kind, first);
      const before = await record(ref);
      await send('DELETE', ref);
      await create(kind, second);
      return [ref, { fields: diffObjects(before, await record(ref)) }];
    });
    const [step] = steps as [KubernetesStep];
    for (const [direction, state] of [
      ['forward', first],
      ['rollback', second],
    ] as const) {
      const observe = () => getExecutor(step).observe?.(step, { ...context, direction });
      expect(await observe()).toEqual({ is: 'waiting' });
      expect(render(step, direction)).not.toContain(password);
      expect(await paste(render(step, direction), 'bash', terminal)).toMatchObject({ code: 0, stderr: '' });
      expect(await observe()).toEqual({ is: 'applied' });
      expect(await readState()).toMatchObject([state]);
    }
  },
);

test('a user recreates an object with the secret that its history lacks', async () => {
  const { steps, render, readState } = await plan('change.recreate', async ({ create }) => {
    const ref = await create('ConfigMap', { data: { DB_PASSWORD: password } });
    const manifest = await record(ref);
    await send('DELETE', ref);
    return [ref, { manifest }];
  });
  const command = render(steps[0] as KubernetesStep, 'forward');
  expect(await paste(command, 'bash', terminal)).not.toMatchObject({ code: 0 });
  const env = { ...terminal.env, SECRET_1: password };
  expect(await paste(command, 'bash', { ...terminal, env })).toMatchObject({ code: 0 });
  expect(await readState()).toMatchObject([{ data: { DB_PASSWORD: password } }]);
});

test('the undo of a creation keeps an object that somebody else has created', async () => {
  const { steps, render } = await plan('service-account.create', cases['service-account.create'] as SetUp);
  const [step] = steps as [KubernetesStep];
  await send('POST', step.ref, { metadata: { name: step.ref.name } });
  expect(await paste(render(step, 'rollback'), 'zsh', terminal)).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('nothing was changed'),
  });
  expect(await read(step.ref)).toBeDefined();
});

test('a secret that the object does not have is written only once the user has supplied it', async () => {
  const secret = `${password}"\\$(x)`;
  const { steps, render, readState } = await plan(
    'workload.roll-back',
    rollBack(withSecret(secret), withSecret('Other-7hGt52')),
  );
  const [command, before] = [render(steps[0] as KubernetesStep, 'forward'), await readState()];
  const refusal = await paste(command, 'bash', terminal);
  expect(refusal).not.toMatchObject({ code: 0 });
  expect(await readState()).toEqual(before);
  const [variable = ''] = /SECRET_\d+/.exec(refusal.stderr) ?? [];
  expect(await paste(command, 'zsh', { ...terminal, env: { ...terminal.env, [variable]: secret } })).toMatchObject({
    code: 0,
  });
  expect(await readState()).toMatchObject([{ spec: { template: pod(withSecret(secret)) } }]);
});
