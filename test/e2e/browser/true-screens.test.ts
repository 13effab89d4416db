// Compares what screens say with what the server then does. The tests share one server, and each has its own outage.
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import type { ApprovalDetails } from '../../../src/contracts/api/approvals.ts';
import type { IncidentDetails } from '../../../src/contracts/api/incidents.ts';
import type { ManifestStatus } from '../../../src/contracts/api/services.ts';
import { type DemoServer, openSettings, signInToConsole, startDemoServer } from '../../support/browser/demo-server.ts';
import { serve } from '../../support/probes.ts';
import { runCli } from '../../support/process/server-process.ts';
import { setUpBrowser, submitDialog, waitForIncidentState } from './browser.ts';

const browser = setUpBrowser();
const cleanups: (() => unknown)[] = [];
let server: DemoServer;

beforeAll(async () => {
  const config = { probes: { failureThreshold: 1 }, recovery: { watchSeconds: 600 } };
  server = await startDemoServer(config, [], undefined, (cleanup) => cleanups.unshift(cleanup));
}, 120_000);
afterAll(async () => {
  for (const cleanup of cleanups) await cleanup();
});

const polling = { timeout: 90_000, interval: 250 };

async function openPage() {
  const { page } = await browser.open();
  await signInToConsole(page, server);
  return {
    page,
    visit: (path: string) => page.goto(server.address + path),
    readScreen: () => page.getByRole('main').innerText(),
  };
}

const waitForRequest = (namespace: string): Promise<ApprovalDetails> =>
  vi.waitUntil(async () => {
    const { items } = await server.get<{ items: ApprovalDetails[] }>('/api/v1/approvals');
    return items.find(({ plan }) => plan.target.namespace === namespace);
  }, polling);

/** Approves the pending plan for a namespace, and returns its incident. */
async function approve(namespace: string, fields = {}): Promise<string> {
  const { name, planHash, incident } = await waitForRequest(namespace);
  const decision = { verdict: 'approved', planHash, confirm: true, ...fields };
  expect((await server.send('POST', `/api/v1/approvals/${name}/decision`, decision)).status).toBe(200);
  return incident;
}

test('a fix is not said to change a healthy workload, and its undo takes back its verdict', async () => {
  const { page, visit, readScreen } = await openPage();
  await server.send('POST', '/api/v1/demo/outages', { scenario: 'config' });
  const incident = await approve('shop');
  await visit(`/incidents/${incident}`);
  await waitForIncidentState(page, 'recovered');
  // Starting this outage reads the cluster into the history.
  await server.send('POST', '/api/v1/demo/outages', { scenario: 'config' });
  await visit('/changes?namespace=shop');
  await page.getByText('128Mi').first().waitFor();
  expect(await readScreen()).not.toMatch(/\bhealthy before/);

  await visit(`/incidents/${incident}`);
  await page.getByRole('button', { name: 'Undo this fix' }).click();
  await submitDialog(page, 'Undo this fix', { Reason: 'Too costly' });
  await approve('shop');
  await page.getByText('The service is failing again without the fix.').first().waitFor();
  await page.getByText('undone later').waitFor();
  expect(await readScreen()).not.toContain('already failed before the fix');
});

test('the release behind an outage is listed', async () => {
  const { page, visit } = await openPage();
  await server.send('POST', '/api/v1/demo/outages', { scenario: 'image' });
  await visit('/changes?namespace=shop-image');
  await page.getByText('1.5.0-rc').first().waitFor();
  await server.send('POST', '/api/v1/demo/outages', { scenario: 'variable' });
  await visit('/changes?namespace=shop-variable');
  await page.locator('.mg-diff-removed').first().waitFor();
});

test('canceling a fix escalates its incident, as the dialog says', async () => {
  const { page, visit } = await openPage();
  const runAt = new Date(Date.now() + 3_600_000).toISOString();
  await visit(`/incidents/${await approve('shop-image', { runAt })}`);
  await page.getByRole('button', { name: 'Cancel execution' }).click();
  await page.getByRole('dialog').getByText('the incident is escalated').waitFor();
  await submitDialog(page, 'Cancel execution');
  await waitForIncidentState(page, 'escalated');
});

test('the checklist does not tick a channel whose deliveries fail', async () => {
  const url = await serve((_, response) => response.writeHead(403).end());
  await server.send('PUT', '/api/v1/credentials/channel-ops', { type: 'token', value: 'a-long-signing-secret' });
  await server.send('PUT', '/api/v1/channels/ops', {
    type: 'webhook',
    url,
    credential: 'channel-ops',
    events: ['escalated'],
  });
  await server.send('POST', '/api/v1/channels/ops/test', '');
  const { page } = await openPage();
  await openSettings(page, 'Integrations');
  await page.getByText('The latest delivery to channel ops failed').waitFor();
});

test('a reopened probe incident shows the present error', async () => {
  const target = { status: 503 };
  const url = await serve((_, response) => response.writeHead(target.status).end());
  const source = JSON.stringify({ name: 'shop', services: [{ name: 'db', url }] });
  await server.send('POST', '/api/v1/service-manifests', { source, intervalMinutes: 60 });
  const probe = async (status: number) => {
    target.status = status;
    await runCli(['--data', server.data, 'services', 'run', 'shop']);
  };
  const { incident } = await vi.waitUntil(async () => {
    await probe(503);
    return (await server.get<{ items: ManifestStatus[] }>('/api/v1/service-manifests')).items[0]?.incidents[0];
  }, polling);
  const reach = (status: string) =>
    expect
      .poll(async () => (await server.get<IncidentDetails>(`/api/v1/incidents/${incident}`)).incident.status, polling)
      .toBe(status);
  await reach('escalated');
  await probe(200);
  await reach('closed');
  await probe(500);
  await reach('escalated');

  const { page, visit, readScreen } = await openPage();
  await visit(`/incidents/${incident}`);
  await page.getByText('HTTP 500').first().waitFor();
  expect(await readScreen()).not.toContain('HTTP 503');
});

test('the approval rules say that a higher number holds for an open request, as it does', async () => {
  const { page, visit } = await openPage();
  await waitForRequest('shop-variable');
  await openSettings(page, 'Approval rules');
  await page.getByText('Raising a number also applies to open requests').waitFor();
  for (const user of ['ada', 'bob']) await server.addUser(user, 'approver');
  const { document, version } = await server.get<{ document: object; version: number }>('/api/v1/settings/workflow');
  const raised = { ...document, approvals: { low: 3, medium: 3, high: 3, critical: 3 } };
  const saved = await server.send('PUT', '/api/v1/settings/workflow', raised, { 'if-match': `"${version}"` });
  expect(saved).toMatchObject({ status: 200 });
  const { name, planHash, incident } = await waitForRequest('shop-variable');
  await server.send('POST', `/api/v1/approvals/${name}/decision`, { verdict: 'approved', planHash, confirm: true });
  await visit(`/incidents/${incident}`);
  await page.getByText('1 of 3 approvals').first().waitFor();
});
