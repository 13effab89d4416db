import { expect, test } from 'vitest';
import type { Project } from '../../../../src/contracts/tenancy/project.ts';
import { scopeStepPorts } from '../../../../src/core/platform/access/tenancy/scoped-ports.ts';
import type { EvidenceClient } from '../../../../src/core/platform/ports/evidence-sources.ts';
import { incidentPartition, prefixes } from '../../../../src/core/platform/store/keys.ts';
import { loadItems } from '../../../../src/core/platform/store/read.ts';
import { schemas } from '../../../../src/core/platform/store/schemas.ts';
import { at, buildObject, loadShopCluster } from '../../../support/llm/shop-cluster.ts';
import { buildLogStore, buildMetricStore, buildSeries } from '../../../support/llm/source-clients.ts';
import { type HttpTestServer, startTestServer } from '../../../support/server/http.ts';
import { addClient, administer, shop } from '../../../support/server/tenancy.ts';
import { findEndedIncident, tenant } from '../../../support/server/test-server.ts';

/** It is in the name and the log of a pod that crashes in the namespace of project HR. */
const secret = 'salaries';
const wholeCluster = { cluster: 'demo' };
const crashingPod = buildObject('Pod', `payroll/${secret}`, {
  spec: { nodeName: 'node-1', containers: [{ name: 'app', image: 'app:1' }] },
  status: {
    phase: 'Running',
    conditions: [{ type: 'Ready', status: 'False' }],
    containerStatuses: [
      {
        name: 'app',
        ready: false,
        restartCount: 9,
        state: { waiting: { reason: 'CrashLoopBackOff' } },
        lastState: { terminated: { exitCode: 1, reason: 'Error', finishedAt: at } },
      },
    ],
  },
});

async function setUp(scopes: Project['scopes'], sources: EvidenceClient[] = []) {
  const cluster = await loadShopCluster({ objects: [crashingPod], logs: { payroll: `FATAL cannot read ${secret}` } });
  const server = await startTestServer({
    wrapPorts: (ports) => ({
      ...ports,
      clusters: { open: async () => cluster },
      evidence: { open: async () => sources },
    }),
  });
  await administer(server, 'POST', '/projects', { id: 'SHOP', scopes });
  await administer(server, 'POST', '/projects', { id: 'HR', scopes: [{ ...shop, namespace: 'payroll' }] });
  return { server, member: await addClient(server, 'fay', { projects: ['SHOP'] }) };
}

const fire = (server: HttpTestServer, labels: object) =>
  server.deliver({
    version: '4',
    status: 'firing',
    alerts: [{ status: 'firing', labels: { alertname: 'Broken', cluster: 'demo', ...labels }, startsAt: server.now() }],
  });

/** Returns everything that is stored or sent about the only incident. */
async function readIncident(server: HttpTestServer): Promise<string> {
  const { id, project } = await server.until('the end', () => findEndedIncident(server));
  expect(project).toBe('SHOP');
  const { store, objects } = server.ports;
  const partition = incidentPartition(tenant, id);
  const collections = await loadItems(store, schemas.evidence, partition, prefixes.evidence);
  const evidence = await Promise.all(collections.map(({ value }) => objects.get(value.sha256)));
  const details = await administer(server, 'GET', `/incidents/${id}`);
  return JSON.stringify([details, server.mailbox, evidence.map((bytes) => new TextDecoder().decode(bytes))]);
}

test.for([
  ['without a namespace', {}],
  ['about a node', { alertname: 'KubeNodeNotReady', node: 'node-1' }],
] as const)("an alert %s does not show another project's objects or logs", async ([, labels]) => {
  const { server } = await setUp([wholeCluster]);
  await fire(server, labels);
  const text = await readIncident(server);
  expect(text).toContain('web-7d9f-p0');
  expect(text).not.toContain(secret);
  // The workload `web` calls a Service of the other project, which exists although it cannot be read.
  expect(text).not.toContain('service-not-found');
});

test('an incident that is handed to a project has no evidence from outside its namespaces', async () => {
  const { server } = await setUp([shop]);
  await administer(server, 'POST', '/incidents', { title: 'Everything is slow', cluster: 'demo', project: 'SHOP' });
  const text = await readIncident(server);
  expect(text).toContain('web-7d9f-p0');
  for (const name of [secret, 'kube-dns-7d9f-p0', 'canary-disk']) expect(text).not.toContain(name);
});

test("a diagnosis of a project's cluster leaves out the namespaces of other projects", async () => {
  const { server, member } = await setUp([wholeCluster]);
  const owner = await addClient(server, 'olga', { roles: ['owner'] });
  for (const client of [member, owner]) {
    const { status, bytes } = await client('POST', '/diagnoses', wholeCluster);
    expect(status).toBe(201);
    expect(bytes.toString()).not.toContain(secret);
  }
});

test("an alert from another project's namespace does not join an incident about the same node", async () => {
  const { server } = await setUp([shop]);
  for (const namespace of ['shop', 'payroll'])
    await fire(server, { alertname: 'KubeNodeNotReady', node: 'node-1', namespace });
  await server.drain();
  const incidents = await server.incidents();
  expect(incidents.filter(({ project, alerts }) => project !== undefined && alerts > 1)).toEqual([]);
});

test("a shared source gives a project's incident only what is in the project's namespaces", async () => {
  const lines = [undefined, 'payroll', 'shop'].map((namespace) => ({ namespace, text: `in ${namespace}` }));
  const series = ['payroll', 'shop'].map((namespace) => buildSeries({ namespace }, [1]));
  const shared = {
    ...buildMetricStore(series),
    ...buildLogStore(lines),
    locateRequestMetrics: async () => ['payroll', 'shop'],
    isProjectSource: false,
  };
  const { server, member } = await setUp([shop], [shared, { ...shared, isProjectSource: true }]);
  const { incident } = (await member('POST', '/incidents', { title: 'Slow', ...shop })).body;
  const { evidence } = scopeStepPorts(server.ports, { tenant, incident });
  const [common, own] = await evidence.open({ tenant, project: 'SHOP', cluster: 'demo' });
  const query = { range: { from: at, to: at }, limit: 10, budget: { calls: 1, bytes: 1000, seconds: 1 } };
  expect((await common?.searchLogs?.(query))?.lines).toMatchObject([{ text: 'in shop' }]);
  await expect(common?.searchLogs?.({ ...query, namespace: 'payroll' })).rejects.toMatchObject({ code: 'Forbidden' });
  expect((await common?.queryMetrics?.({ ...query, query: 'up' }))?.series).toEqual([series[1]]);
  expect(common).not.toHaveProperty('locateRequestMetrics');
  expect((await own?.searchLogs?.(query))?.lines).toHaveLength(3);
  expect(await own?.locateRequestMetrics?.({ at, budget: query.budget })).toEqual(['payroll', 'shop']);
});
