// @module-tag slow

import { expect, test } from 'vitest';
import { ManifestList, ProbeRunDetails, ProbeRunPage } from '../../../../src/contracts/api/services.ts';
import { formatApprovalName } from '../../../../src/core/approvals/requests.ts';
import { keys } from '../../../../src/core/platform/store/keys.ts';
import { defaultTenant } from '../../../../src/runtime/local/bootstrap.ts';
import { createProbePorts } from '../../../../src/runtime/local/probes/ports.ts';
import { serve, setEnvironment, startDockerStandIn } from '../../../support/probes.ts';
import { setUpSlack } from '../../../support/server/channels.ts';
import { startRunbookServer } from '../../../support/server/executions.ts';
import { expectProblem, type HttpTestServer, startTestServer } from '../../../support/server/http.ts';
import { startServerWithLlm } from '../../../support/server/reasoning.ts';
import { expectExportToMatch } from '../../../support/server/snapshot.ts';
import { findEndedIncident } from '../../../support/server/test-server.ts';

const path = '/api/v1/service-manifests';

function createClient(server: HttpTestServer) {
  const get = async (suffix: string) => (await server.send('GET', path + suffix, { as: 'vera' })).body;
  return {
    get,
    save: (services: object[], intervalMinutes: number | null = 5) =>
      server.send('POST', path, {
        as: 'owner',
        body: { source: JSON.stringify({ name: 'shop', services }), intervalMinutes },
      }),
    listRuns: async (query = '') => ProbeRunPage.parse(await get(`/shop/runs${query}`)),
    async run(suffix = '') {
      const { headers } = await server.send('POST', `${path}/shop/runs${suffix}`, { as: 'ada' });
      await server.drain();
      const body = await get(String(headers.location).slice(path.length));
      expect(body.detail, String(server.errors)).toBeUndefined();
      return ProbeRunDetails.parse(body);
    },
    async pass(minutes: number) {
      for (let minute = 0; minute < minutes; minute++) {
        server.advance(60);
        await server.drain();
      }
      expect(server.errors).toEqual([]);
    },
  };
}

async function serveStatus(status: number) {
  const state = { status };
  return Object.assign(state, { url: await serve((_, response) => response.writeHead(state.status).end()) });
}

test('a fix that a user reports is verified by the probes that failed', async () => {
  const server = await startTestServer();
  const { save, pass } = createClient(server);
  const target = await serveStatus(503);
  await save([{ name: 'web', url: target.url }]);
  await pass(10);
  target.status = 200;
  const body = { command: 'report_fix', note: 'Restarted the server' };
  await server.send('POST', `/api/v1/incidents/${(await server.incident()).id}/commands`, { as: 'ada', body });
  const { status, reason } = await server.until('the verdict', () => findEndedIncident(server));
  expect([status, reason]).toEqual(['recovered', expect.stringContaining('the probes of web')]);
});

test('an outage of three services opens one incident, which notifies once and closes on recovery', async () => {
  const server = await startTestServer({ usersWithEmail: ['owner'] });
  const { save, pass, get } = createClient(server);
  const target = await serveStatus(503);
  const { url } = target;
  await save([
    { name: 'web', url, dependsOn: ['app'] },
    { name: 'app', url, dependsOn: ['db'] },
    { name: 'db', url },
  ]);
  await pass(1);
  target.status = 200;
  await pass(2);
  expect(await server.incidents(), 'after a single failure').toEqual([]);

  const slack = await setUpSlack(server);
  target.status = 503;
  await pass(10);
  const incident = await server.incident();
  expect(incident).toMatchObject({ source: 'probe', status: 'escalated', alerts: 1 });
  expect(incident.diagnosis?.findings).toMatchObject([
    { object: { name: 'db' }, affected: [{ name: 'web' }, { name: 'app' }], evidence: [{ from: `http ${url}` }] },
  ]);
  expect(ManifestList.parse(await get('')).items[0]?.incidents).toEqual([{ service: 'db', incident: incident.id }]);
  expect(server.mailbox).toHaveLength(1);

  target.status = 200;
  await pass(2);
  expect(await server.incident()).toMatchObject({ status: 'closed', closedAs: 'resolved' });
  expect(server.mailbox).toHaveLength(2);
  expect(slack.received.map(({ body }) => body.text?.split(':')[0])).toEqual(['Escalated, needs a human', 'Closed']);
});

test('a stopped container gets a plan, which is approved, run and verified', async () => {
  const docker = await startDockerStandIn({ db: { Status: 'exited' } });
  const server = await startTestServer({
    wrapPorts: docker.wrapPorts,
    config: (defaults) => ({
      ...defaults,
      recovery: { ...defaults.recovery, checkIntervalSeconds: 60, alertResolveSeconds: 900 },
    }),
  });
  const { save, pass } = createClient(server);
  await save([{ name: 'db', container: 'db' }], 60);
  await pass(4);
  const request = await server.approvalRequest();
  expect(docker.writes).toEqual([]);
  await server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash: request.planHash } });
  await pass(4);
  expect(await findEndedIncident(server)).toMatchObject({ status: 'looks_healthy' });
  expect(docker.writes).toEqual(['start db']);
  await expectExportToMatch(server);
});

test('a failing service is fixed by its runbook', async () => {
  let reloads = 0;
  const url = await serve(({ method }, response) => {
    if (method === 'POST') reloads++;
    response.writeHead(reloads > 0 ? 200 : 503).end();
  });
  const server = await startRunbookServer();
  const steps = [{ name: 'Reload', http: { method: 'POST', url: '/reload' } }];
  await server.connect({ type: 'http', url });
  await server.activate(
    JSON.stringify({
      name: 'reload',
      title: 'Reload',
      description: 'Reloads.',
      risk: 'low',
      connection: 'main',
      steps,
    }),
  );
  const { save, pass } = createClient(server);
  await save([{ name: 'web', url, runbook: { name: 'reload' } }]);
  await pass(4);
  expect(reloads).toBe(0);
  await server.finish();
  expect(reloads).toBe(1);
});

test('an approver can select another fix', async () => {
  const docker = await startDockerStandIn({ db: { Status: 'exited', OOMKilled: true, ExitCode: 137 } });
  const server = await startTestServer({ wrapPorts: docker.wrapPorts });
  const { save, pass } = createClient(server);
  await save([{ name: 'db', container: 'db' }]);
  await pass(4);
  const request = await server.approvalRequest();
  const body = { action: 'container.start', planHash: request.planHash };
  await server.send('POST', `/api/v1/approvals/${formatApprovalName(request)}/alternative`, { as: 'ada', body });
  await pass(1);
  const next = await server.approvalRequest();
  await server.decide(next, { as: 'ada', body: { verdict: 'approved', planHash: next.planHash } });
  await server.drain();
  expect(docker.writes).toEqual(['start db']);
});

test('a probe that cannot run keeps the incident open, and deleting the manifest closes it', async () => {
  const server = await startTestServer();
  const { save, pass } = createClient(server);
  const { url } = await serveStatus(500);
  await save([{ name: 'web', url }]);
  await pass(3);
  await save([{ name: 'web', url: `${url}/\${secret:MISSING}` }]);
  await pass(2);
  expect((await server.incident()).status).toBe('escalated');
  await server.send('DELETE', `${path}/shop`, { as: 'owner' });
  await pass(1);
  expect((await server.incident()).status).toBe('closed');
  expect(server.rowCounts().report_files).toBe(0);
});

test('runs follow the interval, never overlap and expire', async () => {
  const server = await startTestServer();
  const { save, pass, listRuns } = createClient(server);
  const services = [{ name: 'web', url: (await serveStatus(200)).url }];
  await save(services);
  const start = async () => (await server.send('POST', `${path}/shop/runs`, { as: 'ada' })).body.id;
  expect(new Set(await Promise.all([start(), start()])).size).toBe(1);
  await pass(60);
  const { items, cursor } = await listRuns('?limit=10');
  const older = await listRuns(`?cursor=${cursor}`);
  expect([items.length, older.items.map(({ files }) => files.length)]).toEqual([10, [0, 0, 1]]);
  expect(server.rowCounts().report_files).toBe(11);

  await save(services, null);
  server.age(14 * 86_400);
  await pass(1);
  expect([(await listRuns()).items, server.rowCounts().report_files]).toEqual([[], 0]);
});

test("a stored manifest cannot use the server's environment, files, containers or metadata service", async () => {
  setEnvironment({ API_TOKEN: 'private-value', MENDGATE_SECRET_SHARED: 'shared-value' });
  const { save, run } = createClient(await startTestServer());
  const seen: unknown[] = [];
  const url = await serve((request, response) => {
    seen.push(request.url);
    response.writeHead(302, { location: 'http://169.254.169.254/latest' }).end();
  });
  for (const target of [`${url}/\${API_TOKEN}`, 'file:///etc/passwd', 'http://admin:s3cr3t-pw@example.com'])
    expectProblem(await save([{ name: 'web', url: target }]), 400, 'InvalidInput');
  const urls = [
    `${url}/\${secret:API_TOKEN}`,
    `${url}/\${secret:SHARED}`,
    'http://0xa9fea9fe',
    'http://[::ffff:a9fe:a9fe]',
  ];
  const probes = [
    ...urls.map((target) => ({ type: 'http', url: target })),
    { type: 'tcp', host: '2852039166', port: 80 },
    { type: 'tls', host: 'fd00:ec2::254' },
    { type: 'dns', host: 'example.com', server: '169.254.169.254' },
    { type: 'dns', host: 'example.com', server: '[fd00:ec2::254]:80' },
    { type: 'browser', url: 'http://169.254.170.2' },
    { type: 'command', command: 'ls' },
    { type: 'container', name: 'db' },
  ];
  await save([{ name: 'web', probes }]);
  const { report } = await run();
  expect(report?.services[0]?.probes.map(({ status }) => status)).toEqual(probes.map(() => 'unknown'));
  expect(seen).toEqual(['/shared-value']);
});

test('a command probe runs only a command that the operator listed, in the directory of the server', async () => {
  const listed = ['head -n 1 CHANGELOG.md', 'echo http://localhost/sign-in#first-code'];
  const { prober } = createProbePorts({ probeCommand: listed });
  const server = await startTestServer({ wrapPorts: (ports) => ({ ...ports, prober }) });
  const others = [
    'fold -w 6 package.json',
    'strings pack*',
    'cat /proc/self/environ',
    'head -n 1 CHANGELOG.md package.json',
    'head -n 1 CHANGELOG.md; cat package.json',
  ];
  const { save, run } = createClient(server);
  const probes = [...listed, ...others].map((command) => ({ type: 'command', command, directory: '/tmp' }));
  await save([{ name: 'host', probes }]);
  const results = (await run()).report?.services[0]?.probes ?? [];
  expect(results.map(({ status, output }) => [status, output])).toEqual([
    ['healthy', '# Changelog'],
    ['healthy', 'http://localhost/sign-in#secret:redacted'],
    ...others.map(() => ['unknown', undefined]),
  ]);
});

test('an enhanced run links to its base report, and says so if there is no LLM', async () => {
  const { url } = await serveStatus(500);
  const statements = [{ observation: 'o1', quote: `${url}: HTTP 500`, text: 'Seen.' }];
  const hypothesis = { issue: '', statements, explanation: 'It is broken.', confidence: 1, fixes: [] };
  const enhance = async (server: HttpTestServer) => {
    const { save, run } = createClient(server);
    await save(
      [
        { name: 'web', url },
        { name: 'unexplained', url },
      ],
      null,
    );
    const {
      run: { id },
      report,
    } = await run();
    hypothesis.issue = report?.issues[0]?.id ?? '';
    return { id, ...(await run(`/${id}/enhancements`)) };
  };
  const { server } = await startServerWithLlm({ hypotheses: () => ({ json: { hypotheses: [hypothesis] } }) });
  const { id, report } = await enhance(server);
  expect(report).toMatchObject({ summary: { issues: 2 }, enhanced: { baseReport: id, notes: [] } });
  expect(report?.issues[0]).toMatchObject({ hypothesis: 'It is broken.', evidence: [{ id: 'e1' }, { id: 'e2' }] });
  expect((await enhance(await startTestServer())).run).toMatchObject({
    status: 'failed',
    error: expect.stringContaining('LLM'),
  });
});

test('an enhanced run keeps the report of a repeated run, and is deleted with its manifest', async () => {
  const { server } = await startServerWithLlm({});
  const { save, run, pass, get, listRuns } = createClient(server);
  await save([{ name: 'web', url: (await serveStatus(200)).url }], 1);
  await pass(2);
  const { id } = (await run(`/${(await listRuns()).items[0]?.id}/enhancements`)).run;
  await pass(12);
  expect(await get(`/shop/runs/${id}`)).toMatchObject({ run: { status: 'completed' }, report: { id } });
  const listStored = async () => (await server.ports.store.query({ pk: keys.enhancement(defaultTenant, id).pk })).items;
  expect(await listStored()).toHaveLength(1);
  await server.send('DELETE', `${path}/shop`, { as: 'owner' });
  await pass(1);
  expect(await listStored()).toEqual([]);
});
