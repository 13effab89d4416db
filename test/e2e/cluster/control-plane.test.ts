import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { V1Deployment, V1Job, V1Pod } from '@kubernetes/client-node';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { getApiPath } from '../../../src/adapters/kubernetes/api-paths.ts';
import {
  buildDryRunPolicy,
  buildManifests,
  dryRunMessage,
  dryRunPolicy,
  type Manifest,
  renderManifestsYaml,
} from '../../../src/adapters/kubernetes/manifests.ts';
import { Kind } from '../../../src/contracts/kubernetes/core.ts';
import { resolveGrants } from '../../../src/core/planning/permissions.ts';
import {
  type AuditEvent,
  type ControlPlane,
  createKubeClient,
  createWorkloadClient,
  getContainerStatus,
  getRbacGroup,
  getRoleUser,
  isAlive,
  isReady,
  type KubeClient,
  patchTypes,
  pollUntil,
  readAudit,
  readProcessRecord,
  startControlPlane,
  stopControlPlane,
  stopOrphanedControlPlanes,
  type WorkloadClient,
} from '../../../tools/k8s/kube.ts';
import {
  appConfig,
  brokenDeployment,
  containerName,
  faultNames,
  faults,
  healthyDeployment,
} from '../../support/cluster/faults.ts';

const core = '/api/v1/namespaces/demo';
const apps = '/apis/apps/v1/namespaces/demo';
const dry = 'dryRun=All&fieldValidation=Strict';
const waitOptions = { timeoutMs: 120_000 };

let controlPlane: ControlPlane;
let demo: WorkloadClient;
let admin: KubeClient;
let reader: KubeClient;
let dryRunner: KubeClient;
let executor: KubeClient;

beforeAll(async () => {
  controlPlane = await startControlPlane({ nodes: 3, grants: resolveGrants(['workloads', 'routing=default']) });
  admin = createKubeClient(controlPlane.kubeconfigs.admin);
  demo = createWorkloadClient(admin, 'demo');
  reader = createKubeClient(controlPlane.kubeconfigs.mendgate, 'reader');
  dryRunner = createKubeClient(controlPlane.kubeconfigs.mendgate, 'dry-run');
  executor = createKubeClient(controlPlane.kubeconfigs.mendgate, 'executor');
  await demo.create('/api/v1/namespaces', { metadata: { name: 'demo' } });
  await demo.create(`${core}/configmaps`, appConfig);
  await pollUntil(
    'service account of the namespace',
    () => demo.exists(`${core}/serviceaccounts/default`),
    waitOptions,
  );
});
afterAll(async () => {
  if (controlPlane) await stopControlPlane(controlPlane);
});

describe.concurrent('simulated faults match kubelet behavior and clear after a template fix', () => {
  test.each(faultNames)('%s', async (name) => {
    const { symptom, inject: faultPatch, fix } = faults[name];
    await demo.createHealthy(healthyDeployment(name));
    const applyRevision = async (patch: unknown): Promise<void> => {
      const reply = await admin('PATCH', `${apps}/deployments/${name}`, patch, { type: patchTypes.json });
      expect(reply.code, reply.text).toBe(200);
    };
    await applyRevision(faultPatch);
    const unhealthyPod = await pollUntil(
      `${name} symptom`,
      async () =>
        (await demo.pods(name)).find((pod) => symptom.matches(getContainerStatus(pod, containerName) ?? emptyStatus)),
      waitOptions,
    );
    const podName = unhealthyPod.metadata?.name ?? '';
    expect(unhealthyPod.status?.phase).toBe(symptom.phase);
    expect(isReady(unhealthyPod)).toBe(false);
    expect(getContainerStatus(unhealthyPod, 'sidecar')).toMatchObject({ ready: true, state: { running: {} } });
    const event = await pollUntil(
      `${name} event`,
      async () => (await demo.listEvents(podName)).find(({ message }) => symptom.event.message.test(message ?? '')),
      waitOptions,
    );
    expect(event).toMatchObject({ type: 'Warning', reason: symptom.event.reason, source: { component: 'kubelet' } });
    if (symptom.log)
      for (const previous of ['', '&previous=true'])
        expect((await reader('GET', `${core}/pods/${podName}/log?container=app${previous}`)).text).toMatch(symptom.log);
    // The previous revision keeps serving.
    expect((await demo.deployment(name)).status).toMatchObject({ availableReplicas: 1, unavailableReplicas: 1 });

    await applyRevision(fix);
    await pollUntil(`${name} recovered`, () => demo.isHealthy(name), waitOptions);
    const [pod] = await pollUntil('the old pods gone', async () => ifSinglePod(await demo.pods(name)), waitOptions);
    expect(isReady(pod)).toBe(true);
  });

  test('restart and event counts grow while the fault persists', async () => {
    await demo.create(`${apps}/deployments`, brokenDeployment('grow', faults.oom));
    const pod = await pollUntil(
      'three restarts',
      async () => (await demo.pods('grow')).find((p) => (getContainerStatus(p, containerName)?.restartCount ?? 0) >= 3),
      waitOptions,
    );
    const backOffs = async () => (await demo.listEvents(pod.metadata?.name ?? '')).find((e) => e.reason === 'BackOff');
    await pollUntil('four back-offs', async () => ((await backOffs())?.count ?? 0) >= 4, waitOptions);
    expect((await demo.deployment('grow')).status?.availableReplicas).toBeUndefined();
  });

  test('an evicted pod stays next to its replacement', async () => {
    const inject = [
      { op: 'add', path: '/spec/template/spec/containers/0/resources/limits/ephemeral-storage', value: '1Mi' },
    ] as const;
    await demo.create(`${apps}/deployments`, brokenDeployment('evicted', { ...faults.oom, inject }));
    const listStatuses = async () => (await demo.pods('evicted')).map(({ status }) => status);
    await pollUntil('a replacement', async () => (await listStatuses()).length > 1, waitOptions);
    expect((await listStatuses()).find((status) => status?.phase === 'Failed')).toMatchObject({
      reason: 'Evicted',
      containerStatuses: [{ state: { terminated: { reason: 'Error', exitCode: 137 } } }, {}],
    });
    await admin('DELETE', `${apps}/deployments/evicted`);
  });

  test('jobs complete, init containers pass', async () => {
    const spec = {
      restartPolicy: 'Never',
      initContainers: [{ name: 'i', image: 'a:1' }],
      containers: [{ name: 'c', image: 'a:1' }],
    };
    await demo.create('/apis/batch/v1/namespaces/demo/jobs', {
      metadata: { name: 'once' },
      spec: { template: { spec } },
    });
    const readJob = () => demo.read<V1Job>('/apis/batch/v1/namespaces/demo/jobs/once');
    await pollUntil('job done', async () => (await readJob()).status?.succeeded === 1, waitOptions);
  });
});
const emptyStatus = { name: '', ready: false, restartCount: 0, image: '', imageID: '' };
const ifSinglePod = (list: V1Pod[]): V1Pod[] | undefined => (list.length === 1 ? list : undefined);

const newPod = (name: string) => ({ metadata: { name }, spec: { containers: [{ name: 'c', image: 'a:1' }] } });
const scaleTo = (replicas: number) => [{ op: 'replace', path: '/spec/replicas', value: replicas }];
const writeMethods = ['POST', 'PUT', 'PATCH', 'DELETE', 'DELETE all'] as const;
/** Sends a create, update, patch, delete or deletecollection request. */
const write = (client: KubeClient, collection: string, method: (typeof writeMethods)[number], query = '') =>
  method === 'POST'
    ? client('POST', `${collection}${query}`, newPod('x'))
    : method === 'DELETE all'
      ? client('DELETE', `${collection}${query}`)
      : client(method, `${collection}/x${query}`, method === 'PUT' ? newPod('x') : {}, {
          type: method === 'PATCH' ? patchTypes.merge : 'application/json',
        });
const readable = Kind.options.map((kind) => getApiPath(kind, 'demo'));
// Requests that could read secrets, execute code or escalate privileges.
const escalationRequests = [
  ['GET', `${core}/secrets`],
  ['GET', `${core}/secrets/x`],
  ['POST', `${core}/secrets`],
  ['GET', `${core}/pods/x/exec?command=sh`],
  ['POST', `${core}/pods/x/exec?command=sh`],
  ['POST', `${core}/pods/x/attach`],
  ['POST', `${core}/pods/x/portforward`],
  ['GET', `${core}/pods/x/proxy/`],
  ['GET', `${core}/services/x/proxy/`],
  ['GET', '/api/v1/nodes/node-0/proxy/'],
  ['POST', `${core}/pods/x/eviction`],
  ['POST', `${core}/pods/x/binding`],
  ['POST', `${core}/serviceaccounts/default/token`],
  ['PATCH', `${core}/pods/x/ephemeralcontainers`],
  ['PATCH', `${apps}/deployments/x/scale`],
  ['PATCH', `/apis/rbac.authorization.k8s.io/v1/clusterroles/mendgate-reader`],
  ['POST', '/apis/rbac.authorization.k8s.io/v1/clusterrolebindings'],
  ['DELETE', `/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings/${dryRunPolicy}`],
] as const;

describe('identities', () => {
  test('the reader reads everything it was granted', async () => {
    for (const path of readable) {
      // The metrics, Gateway and Argo Rollouts APIs are authorized but not installed.
      const expected = /\/(metrics\.k8s|gateway\.networking\.k8s|argoproj)\.io\//.test(path) ? 404 : 200;
      expect((await reader('GET', path)).code, path).toBe(expected);
    }
  });

  test('the reader cannot write', async () => {
    for (const path of readable)
      for (const method of writeMethods)
        for (const query of ['', '?dryRun=All'])
          expect((await write(reader, path, method, query)).code, `${method} ${path}${query}`).toBe(403);
  });

  test.each([
    ['reader', () => reader],
    ['dryRun', () => dryRunner],
    ['executor', () => executor],
  ] as const)('the %s identity cannot escalate privileges', async (_, client) => {
    for (const [method, path] of escalationRequests) {
      const reply = await client()(
        method,
        path,
        method === 'GET' ? undefined : {},
        method === 'PATCH' ? { type: patchTypes.merge } : {},
      );
      expect(reply.code, `${method} ${path}: ${reply.text}`).toBe(403);
    }
    expect((await client()('GET', '/api/v1/pods', undefined, { headers: { 'impersonate-user': 'admin' } })).code).toBe(
      403,
    );
  });

  test('an action group applies only in the namespaces where it is granted', async () => {
    for (const client of [dryRunner, executor]) {
      expect((await write(client, '/api/v1/namespaces/default/services', 'PATCH', `?${dry}`)).code).toBe(404);
      expect((await write(client, `${core}/services`, 'PATCH', `?${dry}`)).code).toBe(403);
    }
  });

  test('the executor can patch a Deployment and delete a pod or Job, but nothing else', async () => {
    await demo.createHealthy(healthyDeployment('executed'));
    const patched = await executor('PATCH', `${apps}/deployments/executed`, scaleTo(2), { type: patchTypes.json });
    expect(patched.code, patched.text).toBe(200);
    expect((await demo.deployment('executed')).spec?.replicas).toBe(2);
    const deletable = [getApiPath('Pod', 'demo'), getApiPath('Job', 'demo')];
    for (const path of readable)
      for (const method of writeMethods.filter((m) => m !== 'PATCH' && !(m === 'DELETE' && deletable.includes(path))))
        expect((await write(executor, path, method)).code, `${method} ${path}`).toBe(403);
    // Server-side apply would create the missing object.
    const applied = await executor('PATCH', `${apps}/deployments/new?fieldManager=m`, healthyDeployment('new'), {
      type: patchTypes.apply,
    });
    expect(applied.code).toBe(403);
  });
});

describe('RBAC rules', () => {
  test.each([
    ['a wildcard', { apiGroup: '', resources: ['*'], verbs: ['get'] }],
    ['every subresource', { apiGroup: '', resources: ['pods/*'], verbs: ['get'] }],
    ['secrets', { apiGroup: '', resources: ['pods', 'secrets'], verbs: ['get'] }],
    [
      'admission',
      { apiGroup: 'admissionregistration.k8s.io', resources: ['validatingadmissionpolicies'], verbs: ['patch'] },
    ],
    ['binding roles', { apiGroup: 'rbac.authorization.k8s.io', resources: ['roles'], verbs: ['list', 'bind'] }],
    ['roles', { apiGroup: 'rbac.authorization.k8s.io', resources: ['clusterroles'], verbs: ['patch'] }],
    ['nothing', { apiGroup: '', resources: ['pods'], verbs: [] }],
  ])('rejects a rule that grants %s', (_, rule) => {
    expect(() => buildManifests([{ group: 'test', dryRun: [rule], executor: [] }])).toThrow();
  });

  test('the generated manifests match those applied to the control plane', async () => {
    const printed = parseAllDocuments(renderManifestsYaml()).map((document) => document.toJS() as Manifest);
    expect(printed).toEqual(buildManifests());
    expect(printed.map(({ kind }) => kind).sort()).toEqual([
      ...Array(3).fill('ClusterRole'),
      ...Array(3).fill('ClusterRoleBinding'),
      'ValidatingAdmissionPolicy',
      'ValidatingAdmissionPolicyBinding',
    ]);
    // Each manifest passes strict server-side validation.
    for (const { apiVersion, kind, metadata } of printed) {
      const path = `/apis/${apiVersion}/${kind === 'ValidatingAdmissionPolicy' ? 'validatingadmissionpolicies' : `${kind.toLowerCase()}s`}`;
      const manifest = printed.find((m) => m.kind === kind && m.metadata.name === metadata.name);
      const reply = await admin('PATCH', `${path}/${metadata.name}?${dry}&fieldManager=mendgate`, manifest, {
        type: patchTypes.apply,
      });
      expect(reply.code, reply.text).toBe(200);
    }
  });
});

describe('dry-run identity', () => {
  test('a dry run passes, shows the result and changes nothing', async () => {
    await demo.createHealthy(healthyDeployment('previewed'));
    const before = await demo.deployment('previewed');
    for (const [type, body] of [
      [patchTypes.json, scaleTo(3)],
      [patchTypes.strategic, { spec: { replicas: 3 } }],
      [
        patchTypes.apply,
        { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'previewed' }, spec: { replicas: 3 } },
      ],
    ] as const) {
      const query = type === patchTypes.apply ? `${dry}&fieldManager=m&force=true` : dry;
      const reply = await dryRunner('PATCH', `${apps}/deployments/previewed?${query}`, body, { type });
      expect(reply.code, reply.text).toBe(200);
      expect((JSON.parse(reply.text) as V1Deployment).spec?.replicas).toBe(3);
    }
    const pod = await dryRunner('POST', `${core}/pods?${dry}`, newPod('preview'));
    expect(pod.code, pod.text).toBe(201);

    const after = await demo.deployment('previewed');
    expect(after.metadata).toMatchObject({
      resourceVersion: before.metadata?.resourceVersion,
      generation: before.metadata?.generation,
    });
    expect(await demo.exists(`${core}/pods/preview`)).toBe(false);
  });

  test('a real write is denied with an explanation', async () => {
    await demo.createHealthy(healthyDeployment('refused'));
    const before = await demo.deployment('refused');
    const path = `${apps}/deployments/refused`;
    const replies = [
      await dryRunner('PATCH', path, scaleTo(3), { type: patchTypes.json }),
      await dryRunner('PATCH', path, { spec: { replicas: 3 } }, { type: patchTypes.merge }),
      await dryRunner('PATCH', path, {}, { type: patchTypes.merge }),
      await dryRunner(
        'PATCH',
        `${path}?fieldManager=m`,
        { apiVersion: 'apps/v1', kind: 'Deployment' },
        { type: patchTypes.apply },
      ),
      await dryRunner('POST', `${core}/pods`, newPod('real')),
    ];
    for (const { code, text } of replies) {
      expect(code, text).toBe(403);
      expect((JSON.parse(text) as { message: string }).message).toContain(dryRunMessage);
    }
    expect((await demo.deployment('refused')).metadata?.resourceVersion).toBe(before.metadata?.resourceVersion);
    expect(await demo.exists(`${core}/pods/real`)).toBe(false);
  });

  test.each(['', 'None', 'all', 'false', 'true', 'All&dryRun=None'])('rejects dryRun=%s', async (value) => {
    const reply = await dryRunner('POST', `${core}/pods?dryRun=${value}`, newPod('almost'));
    expect(reply.code, reply.text).toBe(422);
    expect(await demo.exists(`${core}/pods/almost`)).toBe(false);
  });

  // The admission policy must also cover verbs that RBAC might grant by mistake.
  test('the admission policy denies every write verb regardless of RBAC', async () => {
    const headers = {
      'impersonate-user': getRoleUser('dryRun'),
      'impersonate-group': [getRbacGroup('dryRun'), 'system:masters'],
    };
    const privileged: KubeClient = (method, path, body, options) => admin(method, path, body, { ...options, headers });
    await demo.createHealthy(healthyDeployment('guarded'));
    const path = `${apps}/deployments/guarded`;
    const [pod] = await demo.pods('guarded');
    const podPath = `${core}/pods/${pod?.metadata?.name}`;
    const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: pod?.metadata?.name } };
    const writes: [string, string, unknown?, string?][] = [
      ['PUT', path, healthyDeployment('guarded', 3)],
      ['PATCH', `${path}/scale`, { spec: { replicas: 3 } }, patchTypes.merge],
      ['PATCH', `${path}/status`, { status: { replicas: 9 } }, patchTypes.merge],
      ['DELETE', path],
      ['DELETE', podPath],
      ['DELETE', `${core}/pods?labelSelector=app%3Dguarded`],
      ['POST', `${podPath}/eviction`, eviction],
      ['POST', `${podPath}/eviction`, { ...eviction, deleteOptions: { dryRun: ['All'] } }],
      ['POST', `${core}/pods`, newPod('forbidden')],
      ['POST', `${core}/secrets`, { metadata: { name: 'forbidden' } }],
      ['POST', '/api/v1/namespaces', { metadata: { name: 'forbidden' } }],
      ['POST', `${podPath}/exec?command=sh&stdout=1`],
    ];
    for (const [method, target, body, type] of writes) {
      const reply = await privileged(method, target, body, type === undefined ? {} : { type });
      expect(reply.code, `${method} ${target}: ${reply.text}`).toBe(403);
      expect(reply.text, `${method} ${target}`).toContain(dryRunPolicy);
    }
    for (const [method, target, body] of writes.filter(([m, w]) => m === 'DELETE' && !w.includes('?')))
      expect((await privileged(method, `${target}?dryRun=All`, body)).code).toBe(200);
    // A delete can specify dryRun in its body.
    expect(
      (await privileged('DELETE', podPath, { apiVersion: 'v1', kind: 'DeleteOptions', dryRun: ['All'] })).code,
    ).toBe(200);
    expect(await demo.isHealthy('guarded')).toBe(true);
  });

  test('the same write succeeds when the admission policy is removed', async () => {
    await demo.createHealthy(healthyDeployment('unguarded'));
    const bindings = '/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings';
    const attempt = () => dryRunner('PATCH', `${apps}/deployments/unguarded`, {}, { type: patchTypes.merge });
    expect((await attempt()).code).toBe(403);
    expect((await admin('DELETE', `${bindings}/${dryRunPolicy}`)).code).toBe(200);
    try {
      await pollUntil('policy removed', async () => (await attempt()).code === 200, waitOptions);
    } finally {
      await demo.create(bindings, buildDryRunPolicy()[1]);
      await pollUntil('policy restored', async () => (await attempt()).code === 403, waitOptions);
    }
  });
});

describe('the audit log', () => {
  const waitForEvent = (description: string, match: (event: AuditEvent) => boolean): Promise<AuditEvent> =>
    pollUntil(description, async () => readAudit(controlPlane.dir).find(match), waitOptions);

  test('records the user, verb, object and dry-run flag', async () => {
    await demo.createHealthy(healthyDeployment('audited'));
    const path = `${apps}/deployments/audited`;
    await dryRunner('PATCH', `${path}?${dry}`, scaleTo(4), { type: patchTypes.json });
    await dryRunner('PATCH', path, scaleTo(5), { type: patchTypes.json });
    await executor('PATCH', path, scaleTo(2), { type: patchTypes.json });
    await reader('GET', path);
    await reader('DELETE', path);
    const waitForRequest = (user: string, verb: string, code: number) =>
      waitForEvent(
        `${user} ${verb} ${code}`,
        (e) => e.user === user && e.verb === verb && e.code === code && e.name === 'audited',
      );
    const target = { apiGroup: 'apps', resource: 'deployments', namespace: 'demo', name: 'audited' };
    expect(await waitForRequest(getRoleUser('dryRun'), 'patch', 200)).toMatchObject({
      ...target,
      dryRun: true,
      body: scaleTo(4),
    });
    expect(await waitForRequest(getRoleUser('dryRun'), 'patch', 403)).toMatchObject({
      ...target,
      dryRun: false,
      body: scaleTo(5),
    });
    expect(await waitForRequest('mendgate-executor', 'patch', 200)).toMatchObject({
      ...target,
      dryRun: false,
      body: scaleTo(2),
    });
    const read = await waitForRequest('mendgate-reader', 'get', 200);
    expect(read).toMatchObject({ ...target, dryRun: false });
    expect(read).not.toHaveProperty('body');
    // Authorization fails before the body is read.
    expect(await waitForRequest('mendgate-reader', 'delete', 403)).not.toHaveProperty('body');
    expect(Date.parse(read.at)).toBeGreaterThan(Date.now() - 600_000);
  });

  test('detects dryRun in the body of a delete', async () => {
    await demo.create(`${core}/configmaps`, { metadata: { name: 'spared' } });
    await admin('DELETE', `${core}/configmaps/spared`, { apiVersion: 'v1', kind: 'DeleteOptions', dryRun: ['All'] });
    expect(await demo.exists(`${core}/configmaps/spared`)).toBe(true);
    expect(await waitForEvent('dry delete', (e) => e.verb === 'delete' && e.name === 'spared')).toMatchObject({
      dryRun: true,
    });
  });

  test('omits system components and Secret bodies', async () => {
    await demo.create(`${core}/secrets`, {
      metadata: { name: 'hidden' },
      stringData: { password: 'correct horse battery' },
    });
    const secret = await waitForEvent(
      'secret created',
      (e) => e.resource === 'secrets' && e.verb === 'create' && e.code === 201,
    );
    expect(secret).not.toHaveProperty('body');
    const users = new Set(readAudit(controlPlane.dir).map((event) => event.user));
    expect([...users].sort()).toEqual(['admin', 'mendgate-executor', 'mendgate-reader', 'mendgate-dry-run'].sort());
  });
});

describe('control plane lifecycle', () => {
  const root = mkdtempSync(join(tmpdir(), 'mendgate-lifecycle-'));
  afterAll(() => rmSync(root, { recursive: true }));
  const listRunning = (dir: string): string[] =>
    readProcessRecord(dir)
      .procs.filter(isAlive)
      .map((proc) => proc.name);
  /** Runs `code` in a child process with `up` and `dir` in scope. */
  const runInChildProcess = (dir: string, code: string) =>
    spawnSync(process.execPath, [
      '--input-type=module',
      '-e',
      `import { startControlPlane } from ${KUBE}; const dir = ${JSON.stringify(dir)}; ${code}`,
    ]);
  const KUBE = JSON.stringify(new URL('../../../tools/k8s/kube.ts', import.meta.url).href);

  test('stops only its own processes', async () => {
    const other = await startControlPlane({ dir: join(root, 'other') });
    expect(listRunning(other.dir)).toHaveLength(5);
    await expect(startControlPlane({ dir: other.dir })).rejects.toThrow(/is in use/);
    const started = readProcessRecord(other.dir).procs;
    expect(await stopControlPlane(other)).toHaveLength(5);
    // Zombie processes count as exited.
    expect(started.filter(isAlive)).toEqual([]);
    expect(existsSync(other.dir)).toBe(false);
    expect(await stopControlPlane(other)).toEqual([]);
    expect(listRunning(controlPlane.dir)).toHaveLength(5);
    expect((await admin('GET', '/readyz')).code).toBe(200);
  });

  test('does not kill a reused PID', async () => {
    const dir = join(root, 'recycled');
    mkdirSync(dir);
    const unrelatedProcess = { name: 'etcd', pid: process.pid, start: '1' };
    writeFileSync(join(dir, 'procs.json'), JSON.stringify({ owner: null, procs: [unrelatedProcess] }));
    expect(await stopControlPlane({ dir })).toEqual([]);
    expect(existsSync(dir)).toBe(false);
  });

  test('does not modify an unrelated directory', async () => {
    const dir = join(root, 'theirs');
    mkdirSync(dir);
    writeFileSync(join(dir, 'thesis.txt'), 'years of work');
    await expect(startControlPlane({ dir })).rejects.toThrow(/is not empty/);
    expect(await stopControlPlane({ dir })).toEqual([]);
    expect(existsSync(join(dir, 'thesis.txt'))).toBe(true);
  });

  test('stops all processes and keeps the logs when startup fails', async () => {
    const dir = join(root, 'half');
    const wildcardRules = [{ apiGroup: '*', resources: ['*'], verbs: ['*'] }];
    await expect(
      startControlPlane({ dir, grants: [{ group: 'test', dryRun: [], executor: wildcardRules }] }),
    ).rejects.toThrow(/must not contain a wildcard/);
    expect(readProcessRecord(dir).procs.map((proc) => proc.name)).toContain('kube-apiserver');
    expect(listRunning(dir)).toEqual([]);
    expect(existsSync(join(dir, 'kube-apiserver.log'))).toBe(true);
  });

  test('stops its processes when the parent exits', async () => {
    const dir = join(root, 'forgotten');
    const run = runInChildProcess(dir, 'await startControlPlane({ dir }); process.exit(7);');
    expect(run.status, String(run.stderr)).toBe(7);
    expect(readProcessRecord(dir).procs).toHaveLength(5);
    await pollUntil('processes ended', async () => listRunning(dir).length === 0, waitOptions);
  });

  test('cleans up processes orphaned by SIGKILL', async () => {
    const dir = join(root, 'mendgate-k8s-killed');
    const run = runInChildProcess(dir, "await startControlPlane({ dir }); process.kill(process.pid, 'SIGKILL');");
    expect(run.signal, String(run.stderr)).toBe('SIGKILL');
    expect(listRunning(dir)).toHaveLength(5);
    // A control plane whose owner is running is not stale.
    mkdirSync(join(root, 'mendgate-k8s-busy'));
    cpSync(join(controlPlane.dir, 'procs.json'), join(root, 'mendgate-k8s-busy', 'procs.json'));
    const { procs } = readProcessRecord(dir);
    expect(await stopOrphanedControlPlanes(root)).toEqual([dir]);
    expect(procs.filter(isAlive)).toEqual([]);
    expect(listRunning(controlPlane.dir)).toHaveLength(5);
  });
});
