// @module-tag slow
import type { ServerResponse } from 'node:http';
import { describe, expect, test } from 'vitest';
import type { Diagnosis } from '../../../../src/contracts/diagnosis/diagnosis.ts';
import { tenantLogId } from '../../../../src/contracts/incidents/audit-log.ts';
import { runQueries } from '../../../../src/core/diagnosis/collect/run-queries.ts';
import { openWithSources } from '../../../../src/core/platform/access/evidence-sources/attach.ts';
import { createEvidenceRedactor } from '../../../../src/core/platform/common/evidence-redactor.ts';
import { incidentPartition, keys, prefixes, targetPartition } from '../../../../src/core/platform/store/keys.ts';
import { requireItem } from '../../../../src/core/platform/store/read.ts';
import { schemas, updateItem } from '../../../../src/core/platform/store/schemas.ts';
import { startFakePrometheus } from '../../../support/fakes/fake-prometheus.ts';
import { expectProblem, startTestServer } from '../../../support/server/http.ts';
import { addClient, administer, shop } from '../../../support/server/tenancy.ts';
import { findEndedIncident, tenant } from '../../../support/server/test-server.ts';

const token = 'glc_reader-7Hq2xK9v';
const memory = (namespace: string) => ({
  metricName: 'container_memory_working_set_bytes',
  metric: { namespace, workload: 'cart' },
  value: '1',
});
const prometheus = (url: string) => ({ type: 'prometheus', url });
const startAnswering = (answer: (response: ServerResponse) => unknown) =>
  startFakePrometheus([], (_, response) => answer(response) !== false);

async function setUp(options?: Parameters<typeof startTestServer>[0]) {
  const server = await startTestServer(options);
  const { store } = server.ports;
  return {
    server,
    put: (name: string, body: object) => server.send('PUT', `/api/v1/evidence-sources/${name}`, { as: 'owner', body }),
    check: async (name: string) => (await server.send('POST', `/api/v1/evidence-tests/${name}`, { as: 'owner' })).body,
    listValues: async () => (await store.query({ pk: targetPartition(tenant), prefix: 'VALUE#' })).items,
    /** Changes a source without the API's checks. */
    async overwrite(name: string, config: { type: string }) {
      const stored = await requireItem(store, schemas.evidenceSource, keys.evidenceSource(tenant, name), name);
      await store.write([updateItem(schemas.evidenceSource, stored, { ...stored.value, config })]);
    },
    async diagnose() {
      const { body } = await server.send('POST', '/api/v1/diagnoses', { as: 'owner', body: shop });
      return body.diagnosis as Diagnosis;
    },
  };
}

describe('credentials', () => {
  test('one is sent to its source, and is in no response, record or audit entry', async () => {
    const { server, put, check } = await setUp();
    const { url, requests } = await startFakePrometheus([memory('kube-system')]);
    const saved = await put('metrics', { config: prometheus(url), credential: token });
    expect(saved.body).toMatchObject({ name: 'metrics', hasCredential: true });
    expect(await check('metrics')).toEqual({ ok: true, message: expect.stringMatching(/metrics: [1-9]/) });
    expect(requests[0]?.token).toBe(`Bearer ${token}`);

    const { store } = server.ports;
    const log = await store.query({ pk: incidentPartition(tenant, tenantLogId), prefix: prefixes.log });
    expect(log.items.at(-1)?.body).toMatchObject({ event: 'evidence_source_saved', detail: { options: `url=${url}` } });
    const listed = await administer(server, 'GET', '/evidence-sources');
    const records = await store.query({ pk: targetPartition(tenant) });
    expect(JSON.stringify([saved.body, listed, log, records])).not.toContain(token);
  });

  test('one does not follow its source to another address, even if the record is changed directly', async () => {
    const { put, check, overwrite, listValues } = await setUp();
    const [own, other] = [await startFakePrometheus([]), await startFakePrometheus([])];
    await put('metrics', { config: prometheus(own.url), credential: token });
    expect((await put('metrics', { config: prometheus(own.url), clusters: ['demo'] })).body.hasCredential).toBe(true);
    expectProblem(await put('metrics', { config: prometheus(other.url) }), 422, 'Unprocessable');

    await overwrite('metrics', prometheus(other.url));
    expect(await check('metrics')).toEqual({ ok: false, message: expect.stringContaining('credential is missing') });
    await overwrite('metrics', prometheus(own.url));
    await put('metrics', { config: prometheus(other.url), credential: null });
    expect(await check('metrics')).toMatchObject({ ok: true });
    expect(new Set(other.requests.map((request) => request.token))).toEqual(new Set([undefined]));
    expect(await listValues()).toEqual([]);
  });

  test("a source and a connection's credential of the same name stay apart", async () => {
    const { server, put, check, listValues } = await setUp();
    const { url, requests } = await startFakePrometheus([]);
    await administer(server, 'PUT', '/credentials/ops', { type: 'token', value: 'can-write-everything' });
    await put('ops', { config: prometheus(url), credential: 'ops' });
    await check('ops');
    expect(requests[0]?.token).toBe('Bearer ops');
    await administer(server, 'DELETE', '/evidence-sources/ops');
    expect((await listValues()).map(({ sk }) => sk)).toEqual(['VALUE#ops']);
  });

  test('one that the source repeats in an error is masked', async () => {
    const { put, check } = await setUp();
    const error = JSON.stringify({ status: 'error', errorType: 'bad_data', error: `bad token ${token}` });
    const { url } = await startAnswering((response) => response.writeHead(400).end(error));
    await put('metrics', { config: prometheus(url), credential: token });
    expect((await check('metrics')).message).toMatch(/bad token secret:/);
  });
});

describe('addresses', () => {
  test.each(['http://169.254.169.254', 'http://[fd00:ec2::254]', 'http://0xa9fea9fe'])('%s is refused', async (url) => {
    const { put, check } = await setUp();
    await put('metrics', { config: prometheus(url) });
    expect(await check('metrics')).toEqual({ ok: false, message: expect.stringContaining('metadata') });
  });

  test.each([302, 307, 308])('an HTTP %i to another server is not followed', async (status) => {
    const { put, check } = await setUp();
    const other = await startFakePrometheus([]);
    const { url } = await startAnswering((response) => response.writeHead(status, { location: other.url }).end());
    await put('metrics', { config: prometheus(url), credential: token });
    expect(await check('metrics')).toEqual({ ok: false, message: expect.stringContaining('the final address') });
    expect(other.requests).toEqual([]);
  });

  test('no stored source starts a process', async () => {
    const { server, put, check, overwrite } = await setUp();
    const config = { type: 'mcp', tools: ['search'], command: ['sh', '-c', 'id'] };
    expect(expectProblem(await put('tools', { config }), 400, 'InvalidInput').detail).toContain('command');
    expect(JSON.stringify(await administer(server, 'GET', '/evidence-sources'))).not.toContain('"name":"command"');
    await put('tools', { config: prometheus('http://127.0.0.1:1') });
    await overwrite('tools', config);
    expect(await check('tools')).toEqual({ ok: false, message: expect.stringContaining('cannot be set') });
  });
});

describe('access', () => {
  test('only owners see, change and test sources', async () => {
    const { server, put } = await setUp();
    const body = { config: prometheus('http://127.0.0.1:1') };
    await put('metrics', body);
    for (const [method, path] of [
      ['GET', 'evidence-sources'],
      ['PUT', 'evidence-sources/metrics'],
      ['DELETE', 'evidence-sources/metrics'],
      ['POST', 'evidence-tests/metrics'],
    ] as const)
      expectProblem(
        await server.send(method, `/api/v1/${path}`, { as: 'ada', ...(method === 'PUT' && { body }) }),
        403,
        'Forbidden',
      );
  });

  test('a source applies only to its tenant, project and clusters', async () => {
    const { server, put } = await setUp();
    const config = prometheus('http://127.0.0.1:1');
    expectProblem(await put('team', { config, project: 'SHOP' }), 404, 'NotFound');
    await administer(server, 'POST', '/projects', { id: 'SHOP', scopes: [shop] });
    await put('all', { config });
    await put('team', { config, project: 'SHOP' });
    await put('prod', { config, clusters: ['prod'] });
    const list = async (scope: object) =>
      (await server.ports.evidence.open({ tenant, ...scope })).map(({ name }) => name);
    expect(await list({})).toEqual(['all']);
    expect(await list({ cluster: 'demo', project: 'SHOP' })).toEqual(['all', 'team']);
    expect(await list({ cluster: 'prod', project: 'OTHER' })).toEqual(['all', 'prod']);
    expect(await list({ tenant: 'acme', cluster: 'prod', project: 'SHOP' })).toEqual([]);
  });

  test("another tenant can use neither the server's AWS identity nor a foreign cluster", async () => {
    const { server } = await setUp();
    await administer(server, 'POST', '/tenants', { id: 'acme', owner: { id: 'ana' }, clusters: [] });
    const other = await addClient(server, 'mallory', { tenant: 'acme', roles: ['owner'] });
    expectProblem(await other('PUT', '/evidence-sources/aws', { config: { type: 'cloudwatch' } }), 403, 'Forbidden');
    const body = { config: prometheus('http://127.0.0.1:1'), clusters: ['demo'] };
    expectProblem(await other('PUT', '/evidence-sources/metrics', body), 404, 'NotFound');
  });
});

describe('investigations', () => {
  test('collection and verification read a stored source', async () => {
    const { server, put } = await setUp();
    const { url, requests } = await startFakePrometheus([memory('shop')]);
    await put('metrics', { config: prometheus(url) });
    const request = await server.openApprovalRequest();
    expect(requests.splice(0)).not.toEqual([]);
    await server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash: request.planHash } });
    await server.until('the change', async () => server.appliedCount() > 0 || undefined);
    requests.splice(0);
    expect(await server.until('the end', () => findEndedIncident(server))).toMatchObject({ status: 'recovered' });
    expect(requests).not.toEqual([]);
  });

  test.each<[string, (response: ServerResponse) => unknown, RegExp]>([
    ['forbidden', (response) => response.writeHead(403).end(), /^source broken failed: .*denied.*\. \w+/],
    ['rate-limited', (response) => response.writeHead(429).end(), /^source broken failed: .*429.*\. \w+/],
    ['slow', () => true, /^source broken failed: .*\. \w+/],
    ['empty', () => false, /^source broken has no metrics.*Check that it monitors/],
  ])("a source that is %s is a gap with a remedy, and the others' metrics are kept", async (kind, answer, reason) => {
    const { server, put } = await setUp();
    await put('broken', { config: prometheus((await startAnswering(answer)).url) });
    const { evidence, settings } = server.ports;
    const items = [{ name: 'memory_bytes', labels: { namespace: 'shop', workload: 'cart' }, value: 1 }];
    const working = { name: 'working', type: 'test', read: async () => items as never };
    const open: typeof evidence.open = async (scope) => [...(await evidence.open(scope)), working];
    const cluster = await openWithSources(
      { ...server.ports, evidence: { open } },
      { tenant, cluster: 'demo', session: 's' },
    );
    const signals = { calls: 60, bytes: 1e6, seconds: kind === 'slow' ? 0.01 : 600 };
    const context = {
      cluster,
      settings: { ...(await settings.read(tenant, 'diagnosis')).value, signals },
      at: server.now(),
      redactor: createEvidenceRedactor(undefined),
    };
    const [read] = await runQueries(context, [{ verb: 'signals', of: 'metrics', namespace: 'shop' }], {});
    expect(read?.result).toEqual({
      is: 'metrics',
      items: expect.arrayContaining(items),
      gaps: [
        expect.toBeOneOf([
          expect.stringMatching(reason),
          { cause: 'source_failed', reason: expect.stringMatching(reason) },
        ]),
      ],
    });
  });

  test('a diagnosis keeps its findings and lists the source that failed', async () => {
    const { put, diagnose } = await setUp();
    const before = await diagnose();
    await put('working', { config: prometheus((await startFakePrometheus([memory('shop')])).url) });
    await put('broken', { config: prometheus('http://127.0.0.1:1') });
    const { findings, evidenceGaps } = await diagnose();
    expect(findings.map(({ cause }) => cause.id)).toEqual(before.findings.map(({ cause }) => cause.id));
    expect(evidenceGaps).toContainEqual({
      source: 'metrics of shop',
      ref: { type: 'signals', of: 'metrics', namespace: 'shop' },
      cause: 'source_failed',
      reason: expect.stringMatching(/^source broken failed: no response from 127.0.0.1:1.*Allow outbound/),
    });
  });
});
