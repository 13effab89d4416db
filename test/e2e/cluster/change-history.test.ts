import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
import { promisify } from 'node:util';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { createAws } from '../../../src/adapters/aws-resources/accounts.ts';
import { readDefaultConfig } from '../../../src/adapters/filesystem/default-config.ts';
import { openDatabase } from '../../../src/adapters/store/sqlite/database.ts';
import { createSqliteStore } from '../../../src/adapters/store/sqlite/store.ts';
import type { ListResponse } from '../../../src/contracts/api/common.ts';
import type { IncidentDetails } from '../../../src/contracts/api/incidents.ts';
import type { HistorySettings } from '../../../src/contracts/changes/history.ts';
import { addSeconds } from '../../../src/contracts/common/time.ts';
import type { Incident } from '../../../src/contracts/incidents/incident.ts';
import { listChanges } from '../../../src/core/evidence/history/list-changes.ts';
import type { Cluster } from '../../../src/core/platform/ports/cluster.ts';
import type { Store, Write } from '../../../src/core/platform/ports/storage.ts';
import { createSettingsReader } from '../../../src/core/platform/store/settings.ts';
import { recordChanges } from '../../../src/core/steps/record-changes.ts';
import { openStoredHistory } from '../../../src/runtime/local/stored-history.ts';
import { createWorkloadClient, patchTypes, pollUntil } from '../../../tools/k8s/kube.ts';
import { appConfig, healthyDeployment } from '../../support/cluster/faults.ts';
import { buildAlertPayload, deploymentPath } from '../../support/cluster/helpers.ts';
import { openReader, useControlPlane } from '../../support/cluster/server.ts';
import { writeFastConfig } from '../../support/process/fast-config.ts';
import { createDataPath, launcher, startServerProcess } from '../../support/process/server-process.ts';
import { defaultConfigDir } from '../../support/server/test-server.ts';

// The reader has exactly the declared RBAC rules, so a missing rule shows as a gap.

const { controlPlane, admin } = useControlPlane({ nodes: 1 });
let reader: Cluster;
beforeAll(async () => {
  reader = await openReader(controlPlane);
});

async function send(method: string, path: string, body?: object, type?: string) {
  const { code, text } = await admin(method, path, body, type === undefined ? {} : { type });
  if (code >= 300) throw new Error(`${method} ${path}: ${code} ${text}`);
  return JSON.parse(text);
}
const patch = (path: string, manager: string, body: object, type: string = patchTypes.strategic) =>
  send('PATCH', `${path}?fieldManager=${manager}`, body, type);
const setContainer = (container: object) => ({
  spec: { template: { spec: { containers: [{ name: 'app', ...container }] } } },
});

/** Installs a healthy application in a new namespace, and returns a recorder that has not read it yet. */
async function install(namespace: string, history: Partial<HistorySettings> = {}) {
  const kube = createWorkloadClient(admin, namespace, 120_000);
  const core = `/api/v1/namespaces/${namespace}`;
  await kube.create('/api/v1/namespaces', { metadata: { name: namespace } });
  await pollUntil('the ServiceAccount', () => kube.exists(`${core}/serviceaccounts/default`), { timeoutMs: 120_000 });
  await kube.create(`${core}/configmaps`, appConfig);
  await kube.create(`${core}/services`, {
    metadata: { name: 'cart' },
    spec: { selector: { app: 'cart' }, ports: [{ name: 'http', port: 80, targetPort: 8080 }] },
  });
  await kube.createHealthy(healthyDeployment('cart'));
  // The times in managedFields have no fraction, so the installation must not share a second with the first read.
  await setTimeout(1000);

  const sqlite = createSqliteStore(openDatabase(':memory:'));
  const writes: Write[] = [];
  const store: Store = {
    ...sqlite,
    write(batch) {
      writes.push(...batch);
      return sqlite.write(batch);
    },
  };
  const { config } = readDefaultConfig(defaultConfigDir, defaultConfigDir);
  const clock = { now: () => new Date().toISOString() };
  const ports = {
    store,
    clock,
    settings: createSettingsReader(store, { ...config, history: { ...config.history, ...history } }),
    inventory: { clusters: [{ id: 'prod' }], isMultiTenant: false },
    clusters: { open: async () => reader },
    aws: createAws(),
    evidence: { open: async () => [] },
    timer: { sleep: async () => {} },
    ids: { next: () => 'id', secret: () => 'secret' },
    alerts: { send: async () => undefined },
  };
  return {
    kube,
    core,
    writes,
    cart: deploymentPath(namespace, 'cart'),
    record: () => recordChanges.run(ports, { tenant: 'default', periodSeconds: 3600 }),
    async list() {
      const period = { from: addSeconds(clock.now(), -3600), to: clock.now() };
      const { changes, gaps } = await listChanges(store, { tenant: 'default', cluster: 'prod', namespace, ...period });
      return { changes, gaps: gaps.filter(({ kind }) => kind !== undefined) };
    },
  };
}

test('each field manager gets its own change, with its time and the health before', async () => {
  const { cart, core, record, list } = await install('authors');
  await record();
  await patch(cart, 'release-bot', setContainer({ image: 'shop/app:bad' }));
  await patch(cart, 'kubectl-label', { metadata: { labels: { team: 'checkout' } } });
  await patch(`${core}/services/cart`, 'kubectl-edit', { spec: { ports: [{ port: 80, targetPort: 9090 }] } });
  await patch(`${cart}/scale`, 'kubectl', { spec: { replicas: 2 } }, patchTypes.merge);
  await record();

  const { changes, gaps } = await list();
  expect(gaps).toEqual([]);
  expect(Object.fromEntries(changes.map(({ by, message }) => [by, message]))).toEqual({
    'release-bot': 'containers[app].image changed from "shop/app:1.4.2" to "shop/app:bad"',
    'kubectl-label': 'metadata.labels.team was added as "checkout"',
    'kubectl-edit': 'spec.ports[http].targetPort changed from 8080 to 9090',
    kubectl: 'spec.replicas changed from 1 to 2',
  });
  expect(changes.every(({ wasHealthy }) => wasHealthy)).toBe(true);
  expect(changes.filter(({ notBefore }) => notBefore === undefined).map(({ by }) => by)).toEqual(
    expect.arrayContaining(['release-bot', 'kubectl-label', 'kubectl-edit']),
  );
});

test('a removed field is not blamed on the manager that created the object', async () => {
  const { cart, record, list } = await install('removal');
  await record();
  await patch(cart, 'someone', [{ op: 'remove', path: '/spec/template/spec/containers/0/env' }], patchTypes.json);
  await record();

  const [change, ...others] = (await list()).changes;
  expect(others).toEqual([]);
  expect(change).toMatchObject({ notBefore: expect.any(String), diff: [{ before: { name: 'DATABASE_URL' } }] });
  expect(change?.by).toBeUndefined();
});

test('what controllers write is no change, and a read without changes writes only its own progress', async () => {
  const { kube, cart, core, writes, record, list } = await install('routine');
  await kube.create(`${core}/resourcequotas`, { metadata: { name: 'pods' }, spec: { hard: { pods: '10' } } });
  await record();
  const before = (await list()).changes;
  await kube.create('/apis/autoscaling/v2/namespaces/routine/horizontalpodautoscalers', {
    metadata: { name: 'cart' },
    spec: {
      minReplicas: 2,
      maxReplicas: 3,
      scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'cart' },
    },
  });
  const annotations = { 'control-plane.alpha.kubernetes.io/leader': '{"holderIdentity":"a"}' };
  await kube.create(`${core}/configmaps`, { metadata: { name: 'lock', annotations } });
  const isScaled = async () => (await send('GET', cart)).status.readyReplicas === 2;
  await pollUntil('the autoscaler', isScaled, { timeoutMs: 120_000, intervalMs: 500 });
  await record();
  expect((await list()).changes.slice(0, -before.length || undefined)).toMatchObject([
    { type: 'created', object: { kind: 'HorizontalPodAutoscaler' } },
  ]);

  writes.length = 0;
  await patch(`${core}/configmaps/lock`, 'operator', { data: { renewed: 'now' } });
  await record();
  const items = writes.flatMap((write) => ('put' in write ? write.put : []));
  expect(items.filter(({ type, sk }) => type !== 'RECORDING' && sk.includes('#routine#'))).toEqual([]);
});

test('the manifests of deleted objects create them again', async () => {
  const { kube, cart, core, record, list } = await install('deletion');
  const headless = { clusterIP: 'None', selector: { app: 'cart' }, ports: [{ port: 80 }] };
  await kube.create(`${core}/services`, { metadata: { name: 'peers' }, spec: headless });
  await record();
  const paths = {
    cart: `${core}/services/cart`,
    peers: `${core}/services/peers`,
    config: `${core}/configmaps/app-config`,
  };
  const { clusterIP } = (await send('GET', paths.cart)).spec;
  for (const path of [cart, ...Object.values(paths)]) await send('DELETE', path);
  await record();

  const deleted = (await list()).changes.filter(({ type }) => type === 'deleted');
  expect(deleted).toHaveLength(4);
  for (const { object, manifest } of deleted) {
    const collection =
      object.kind === 'Deployment' ? cart.replace(/\/cart$/, '') : `${core}/${object.kind.toLowerCase()}s`;
    await send('POST', `${collection}?fieldValidation=Strict`, manifest);
  }
  expect((await send('GET', paths.cart)).spec.clusterIP).toBe(clusterIP);
  expect((await send('GET', paths.peers)).spec.clusterIP).toBe('None');
  expect((await send('GET', paths.config)).data).toEqual(appConfig.data);
});

test('a Service that is replaced between two reads is recorded with its new address, which is not an edit', async () => {
  const { kube, core, record, list } = await install('replacement');
  const path = `${core}/services/search`;
  const create = (port: number) =>
    kube.create(`${core}/services`, {
      metadata: { name: 'search' },
      spec: { ports: [{ port: 80, targetPort: port }] },
    });
  await create(8080);
  await record();
  await send('DELETE', path);
  await create(9090);
  await record();
  const { clusterIP } = (await send('GET', path)).spec;
  await send('DELETE', path);
  await record();

  const changes = (await list()).changes.filter(({ object }) => object.name === 'search');
  expect(changes.flatMap(({ diff = [] }) => diff)).toMatchObject([{ before: 8080, after: 9090 }]);
  expect(changes.flatMap(({ manifest }) => manifest ?? [])).toMatchObject([{ spec: { clusterIP } }]);
});

test('RBAC, nodes and namespaces are recorded, and credentials are not', async () => {
  const { kube, cart, core, writes, record, list } = await install('access');
  const roles = '/apis/rbac.authorization.k8s.io/v1/namespaces/access/roles';
  const rule = { apiGroups: [''], resources: ['pods'] };
  await kube.create(roles, { metadata: { name: 'app:a=b,c' }, rules: [{ ...rule, verbs: ['get'] }] });
  await record();
  const [node] = (await send('GET', '/api/v1/nodes')).items;
  await patch(`${roles}/${encodeURIComponent('app:a=b,c')}`, 'admin', { rules: [{ ...rule, verbs: ['list'] }] });
  await patch(`/api/v1/nodes/${node.metadata.name}`, 'admin', { metadata: { labels: { pool: 'blue' } } });
  await patch(core, 'admin', { metadata: { labels: { tier: 'gold' } } });
  await patch(cart, 'admin', setContainer({ env: [{ name: 'DB_PASSWORD', value: 'correct-horse-battery' }] }));
  await kube.create(`${core}/secrets`, { metadata: { name: 'vault' }, stringData: { a: 'b' } });
  await record();

  const updated = (await list()).changes.filter(({ type }) => type === 'updated');
  expect(updated.map(({ object }) => object.kind).sort()).toEqual(['Deployment', 'Namespace', 'Node', 'Role']);
  expect(JSON.stringify(writes)).toContain('DB_PASSWORD');
  expect(JSON.stringify(writes)).not.toMatch(/correct-horse|"vault"/);
});

test('a custom resource is recorded once the reader may list it, without any setting', async () => {
  const { kube, cart, record, list } = await install('custom');
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  await kube.create('/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
    metadata: { name: 'widgets.example.com' },
    spec: {
      group: 'example.com',
      scope: 'Namespaced',
      names: { plural: 'widgets', kind: 'Widget' },
      versions: [{ name: 'v1', served: true, storage: true, schema }],
    },
  });
  const widgets = '/apis/example.com/v1/namespaces/custom/widgets';
  const widget = { apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'a' }, spec: { size: 1 } };
  await pollUntil('the CRD', () => send('POST', widgets, widget), { timeoutMs: 60_000 });
  const isServed = async () => (await reader.findResourceTypes?.(['widgets.example.com']))?.[0];
  const type = await pollUntil('discovery', isServed, { timeoutMs: 60_000 });
  await record();
  await patch(cart, 'admin', { spec: { minReadySeconds: 1 } });
  await record();
  expect((await list()).gaps).toEqual([]);
  expect((await list()).changes).toMatchObject([{ object: { kind: 'Deployment' } }]);

  const rbac = '/apis/rbac.authorization.k8s.io/v1';
  const metadata = { name: 'widgets' };
  const rules = [{ apiGroups: ['example.com'], resources: ['widgets'], verbs: ['list'] }];
  await kube.create(`${rbac}/clusterroles`, { metadata, rules });
  const [roleRef, subjects] = [{ kind: 'ClusterRole', ...metadata }, [{ kind: 'Group', name: 'mendgate:readers' }]];
  await kube.create(`${rbac}/clusterrolebindings`, { metadata, roleRef, subjects });
  await pollUntil('the permission', async () => reader.listByType?.(type, {}), { timeoutMs: 60_000 });
  await record();
  await patch(`${widgets}/a`, 'admin', { spec: { size: 2 } }, patchTypes.merge);
  await record();

  const { changes, gaps } = await list();
  expect(changes[0]).toMatchObject({
    object: { kind: 'Widget.example.com' },
    message: 'spec.size changed from 1 to 2',
  });
  expect(gaps).toEqual([]);
});

test('an EndpointSlice is recorded as created only if no controller has made it', async () => {
  const { kube, record, list } = await install('slices');
  await record();
  await kube.create('/api/v1/namespaces/slices/services', {
    metadata: { name: 'db' },
    spec: { selector: { app: 'db' }, ports: [{ port: 5432 }] },
  });
  const slices = '/apis/discovery.k8s.io/v1/namespaces/slices/endpointslices';
  const metadata = { name: 'db-extra', labels: { 'kubernetes.io/service-name': 'db' } };
  await kube.create(slices, { metadata, addressType: 'IPv4', endpoints: [{ addresses: ['10.9.9.9'] }] });
  const hasOwnSlice = async () =>
    (await reader.list('EndpointSlice', 'slices')).some((slice) => slice.metadata.ownerReferences?.[0]?.name === 'db');
  await pollUntil("the controller's slice", hasOwnSlice, { timeoutMs: 60_000 });
  await record();

  const changes = (await list()).changes.filter(({ object }) => object.kind === 'EndpointSlice');
  expect(changes).toMatchObject([{ object: { name: 'db-extra' }, type: 'created' }]);
});

test("a server's incident and snapshot have a change that was made after the last scheduled read", async () => {
  const { core } = await install('server');
  const source = ['--kubeconfig', controlPlane.kubeconfigs.mendgate, '--context', 'reader', '--cluster', 'prod'];
  const config = writeFastConfig({ history: { intervalSeconds: 3600 } });
  const server = await startServerProcess(createDataPath(), [...source, '--default-config', config]);
  onTestFinished(async () => void (await server.kill('SIGTERM')));
  using history = openStoredHistory(server.data);
  await pollUntil('the first read', async () => history?.getReadTime('prod'), { timeoutMs: 60_000 });
  await patch(`${core}/configmaps/app-config`, 'kubectl-edit', { data: { LOG_LEVEL: 'trace' } });
  await server.sendAlert(buildAlertPayload('server', 'cart'));

  const readChanges = async () => {
    const [incident] = (await server.get<ListResponse<Incident>>('/api/v1/incidents')).items;
    return (await server.get<IncidentDetails>(`/api/v1/incidents/${incident?.id}`)).changes;
  };
  const report = await pollUntil('the diagnosis', readChanges, { timeoutMs: 120_000, intervalMs: 250 });
  expect(JSON.stringify(report)).toMatch(/LOG_LEVEL.*info.*trace/);

  const takeSnapshot = async (folder: string) => {
    const args = ['snapshot', folder, ...source, '--namespace', 'server', `--data=${server.data}`];
    await promisify(execFile)(process.execPath, [launcher, ...args]);
    return JSON.parse(readFileSync(`${folder}/changes.json`, 'utf8'));
  };
  const expected = {
    incomplete: expect.stringContaining('recording had not begun'),
    changes: [{ by: 'kubectl-edit', wasHealthy: true, diff: [{ before: 'info', after: 'trace' }] }],
  };
  expect(await takeSnapshot(`${server.data}-running`)).toMatchObject(expected);
  await server.kill('SIGTERM');
  expect(await takeSnapshot(`${server.data}-stopped`)).toMatchObject(expected);
});
