// @module-tag slow

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { tenantLogId } from '../../../src/contracts/incidents/audit-log.ts';
import { createTempDir, expectCliError, mendgate, repoPath } from '../../support/process/run-cli.ts';
import { buildAlertmanagerPayload, expectProblem, startTestServer } from '../../support/server/http.ts';
import { expectExportToMatch, exportIncident } from '../../support/server/snapshot.ts';
import { addClient, administer, shop } from '../../support/server/tenancy.ts';
import { findEndedIncident, findPendingApproval } from '../../support/server/test-server.ts';

const healthy = repoPath('test/fixtures/faults/control-001.2.tar.gz');

function writeFile(content: unknown): string {
  const file = join(createTempDir(), 'input.json');
  writeFileSync(file, typeof content === 'string' || Buffer.isBuffer(content) ? content : JSON.stringify(content));
  return file;
}
const diagnoseAlert = (file: string) =>
  mendgate('diagnose', '--snapshot', healthy, '--alert', file, '--source', 'alertmanager');

test.each([
  ['is not JSON', '{"alerts": [', /--alert .*not JSON/],
  ['has no alert', { alerts: [] }, /has no alert/],
  ['names no resource', buildAlertmanagerPayload({}), /no alert in the payload names a resource/],
  ['names an unknown workload', buildAlertmanagerPayload({ workload: 'nope' }), /nothing .* snapshot: Workload nope/],
  ['names an unknown namespace', buildAlertmanagerPayload({ namespace: 'nope' }), /nothing .* Namespace nope/],
])('an alert file that %s is an error', async (_, content, message) => {
  expectCliError(await diagnoseAlert(writeFile(content)), 2, message);
});

test('--alert needs a readable file and --source', async () => {
  expectCliError(await diagnoseAlert('missing.json'), 2, /cannot read missing.json/);
  expectCliError(
    await mendgate('diagnose', '--plan', '--snapshot', healthy, '--alert', 'a.json'),
    2,
    /--alert needs --source/,
  );
});

test.each([
  ['error-early-in-a-busy-log', 'library', 'notices', /^notices: ERROR reminder worker stopped/],
  ['only-replica-is-consolidated', 'shop', 'portal', /^portal: Evicted: .*Underutilized.* ready since 09:59 UTC/],
])(
  'the best observation is the headline of %s, which no rule explains',
  async (name, namespace, workload, headline) => {
    const folder = repoPath(`test/fixtures/diagnosis/${name}`);
    const alerts = [{ status: 'firing', labels: { alertname: 'HighErrorRate', namespace, workload } }];
    const alert = ['--alert', writeFile({ version: '4', alerts }), '--source', 'alertmanager'];
    const { stdout } = await mendgate('diagnose', '--snapshot', folder, ...alert);
    expect(stdout.replace(/\s+/g, ' ')).toMatch(headline);
    expect(stdout).toContain('no cause was found');
  },
);

test('--explain and the API say why a finding has its rank, also for an export', async () => {
  const server = await startTestServer();
  const explained = { rank: 1, explanation: expect.arrayContaining([expect.objectContaining({ stage: 'rank' })]) };
  const report = await server.send('POST', '/api/v1/diagnoses', { as: 'ada', body: { ...shop, explain: true } });
  expect(report.body).toHaveProperty('diagnosis.findings.0', expect.objectContaining(explained));

  await server.deliver(server.alertPayload());
  await server.until('a plan', () => findPendingApproval(server));
  const command = ['diagnose', '--snapshot', await exportIncident(server), '--explain'];
  expect(JSON.parse((await mendgate(...command, '--format', 'json')).stdout).findings[0]).toMatchObject(explained);
  const { stdout } = await mendgate(...command);
  expect(stdout).toMatch(/\n {3}Rank +\w/);
  expect(stdout.replace(/\s+/g, ' ')).toContain('Its grade is "confirmed" (85%): the platform');
});

test('a firing alert without a cause is not healthy in the CLI, the API or an export', async () => {
  const { stdout, code } = await diagnoseAlert(writeFile(buildAlertmanagerPayload({ workload: 'api' })));
  expect(code).toBe(1);
  expect(stdout).toMatch(
    /No new error .*\nAn alert is firing, but no cause was found\..*No metrics source .* database shop-\d+\/db/s,
  );

  const server = await startTestServer({ scenario: 'demo-healthy' });
  const payload = buildAlertmanagerPayload({ namespace: 'shop', workload: 'cart' });
  const body = { cluster: 'demo', alert: { source: 'alertmanager', payload } };
  const report = await server.send('POST', '/api/v1/diagnoses', { as: 'ada', body });
  expect(report.body).toMatchObject({ diagnosis: { healthy: false, findings: [], evidenceGaps: [] } });
  expect(report.body.request).toEqual(shop);

  await server.deliver(payload);
  await server.until('the end', () => findEndedIncident(server));
  expect(await mendgate('diagnose', '--snapshot', await exportIncident(server))).toMatchObject({
    stdout: expect.stringMatching(/^An alert is firing, but no cause/),
    code,
  });
});

test("an export has the alerts and guardrails that were diagnosed, and gives the incident's plan", async () => {
  const server = await startTestServer();
  const { incident } = await server.openApprovalRequest();
  const { document } = await administer(server, 'GET', '/settings/guardrails');
  await administer(server, 'PUT', '/settings/guardrails', { ...(document as object), memoryFactor: 8 });
  const payload = JSON.stringify(server.alertPayload()).replaceAll('"firing"', '"resolved"');
  await server.deliver(payload);
  await server.drain();
  expect((await server.incident()).resolvedAlerts).toBe(2);

  const { plans } = await expectExportToMatch(server);
  const details = await administer(server, 'GET', `/incidents/${incident}`);
  expect(details).toHaveProperty('proposals.0.plan.title', plans[0].plan.title);
  const { alerts } = JSON.parse(gunzipSync(readFileSync(await exportIncident(server))).toString());
  expect(alerts).toMatchObject([{ isResolved: false }, { isResolved: false }]);
  const entry = { event: 'evidence_exported', subject: incident, actor: { id: 'vera' } };
  expect((await server.log(tenantLogId)).at(-1)).toMatchObject(entry);
});

test("a member of a project can neither export an incident nor diagnose another project's alert", async () => {
  const server = await startTestServer();
  await administer(server, 'POST', '/projects', { id: 'FINANCE', scopes: [shop] });
  const { incident } = await server.openApprovalRequest();
  const member = await addClient(server, 'fay', { projects: ['FINANCE'] });
  expectProblem(await member('GET', `/incidents/${incident}/snapshot`), 403, 'Forbidden');
  const diagnose = (labels: Record<string, string>) =>
    member('POST', '/diagnoses', {
      cluster: 'demo',
      alert: { source: 'alertmanager', payload: buildAlertmanagerPayload(labels) },
    });
  expectProblem(await diagnose({ namespace: 'payroll' }), 403, 'Forbidden');
  expectProblem(await diagnose({ namespace: 'shop', workload: 'nope' }), 400, 'InvalidInput');
  expect((await diagnose({ namespace: 'shop', workload: 'cart' })).status).toBe(201);
});

test('an export replays with reordered keys, and with the user-written causes of an earlier version', async () => {
  const server = await startTestServer();
  await server.openApprovalRequest();
  const { schema, ...rest } = JSON.parse(gunzipSync(readFileSync(await exportIncident(server))).toString());
  rest.evidence.rules = [{ id: 'stale', title: 'Stale', advice: 'Clear the cache.', log: 'is stale' }];
  expect((await mendgate('diagnose', '--snapshot', writeFile({ ...rest, schema }))).stdout).toContain('OOMKilled');
});

test('a damaged export is an error, and never healthy', async () => {
  const server = await startTestServer();
  await server.openApprovalRequest();
  const file = await exportIncident(server);
  const text = gunzipSync(readFileSync(file)).toString();
  const diagnose = (content: unknown) => mendgate('diagnose', '--snapshot', writeFile(content));
  expectCliError(await diagnose(text.slice(0, -100)), 2, /exported incident: .*not JSON/);
  expectCliError(await diagnose(text.replace('snapshot/1', 'snapshot/2')), 2, /exported incident: schema/);
  expectCliError(await diagnose(text.replace('"reads":[', '"reads":[7,')), 2, /evidence\.reads\[0\]/);
  expectCliError(await diagnose(text.replace('"reads":', `"reads":${'['.repeat(200)}`)), 2, /nested deeper/);
  const truncated = await diagnose(readFileSync(file).subarray(0, -100));
  expect(truncated).toMatchObject({ code: 1, stdout: expect.stringMatching(/^Health unknown.*archive not read/s) });
  expectCliError(await mendgate('incidents', 'changes', '--snapshot', file), 2, /is an exported incident/);
});
