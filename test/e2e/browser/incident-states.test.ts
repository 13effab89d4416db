import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { expect, test } from 'vitest';
import { scenarios } from '../../../src/adapters/demo/scenarios.ts';
import { IncidentDetails } from '../../../src/contracts/api/incidents.ts';
import { addSeconds, secondsBetween } from '../../../src/contracts/common/time.ts';
import type { IncidentOverview } from '../../../src/contracts/incidents/overview.ts';
import { createSignInCode } from '../../../src/core/platform/access/auth/tokens.ts';
import { describeHeader } from '../../../src/views/incidents/header.ts';
import { pickTimeZone } from '../../support/browser/times.ts';
import { startDemoServer, startOutage } from '../../support/server/demo.ts';
import { type HttpTestServer, startTestServer } from '../../support/server/http.ts';
import { startWithStopgap } from '../../support/server/temporary-changes.ts';
import { administer } from '../../support/server/tenancy.ts';
import { findEndedIncident, findPendingApproval, tenant } from '../../support/server/test-server.ts';
import { propose } from '../../support/submitted-plans.ts';
import { findAccessibilityViolations, setUpBrowser, submitDialog, waitForIncidentState } from './browser.ts';

const browser = setUpBrowser();
const folder = process.env.SCREENSHOTS;
/** The themes share their markup and the widths share their colors, so the first two cover both. */
const variants = [
  { width: 390, height: 844, theme: 'dark' },
  { width: 1440, height: 900, theme: 'light' },
  { width: 390, height: 844, theme: 'light' },
  { width: 1440, height: 900, theme: 'dark' },
].slice(0, folder ? 4 : 2) as { width: number; height: number; theme: 'light' | 'dark' }[];

/** Captures the whole page, or the screen if a dialog is open. `fullPage` would catch the charts while they resize. */
async function capture(page: Page, path: string, viewport: { width: number; height: number }): Promise<void> {
  if ((await page.getByRole('dialog').count()) === 0)
    await page.setViewportSize({ ...viewport, height: await page.evaluate('document.documentElement.scrollHeight') });
  await page.screenshot({ path });
  await page.setViewportSize(viewport);
}

/** Signs in to a server whose clock is virtual, so that an incident stays in each state until the test moves on. */
async function openConsole(server: HttpTestServer) {
  const { page } = await browser.open({ permissions: ['clipboard-read', 'clipboard-write'] });
  const by = { kind: 'system', id: 'test' } as const;
  const { code } = await createSignInCode(server.ports, { tenant, user: 'owner', seconds: 600, by });
  await page.clock.setFixedTime(server.now());
  await page.goto(`${server.address}/sign-in#${code}`);
  await page.getByRole('button', { name: 'Refresh the list' }).waitFor();

  /** Runs `check` and the checks of accessibility and layout in each variant. */
  async function inspect(name: string, check?: (height: number) => Promise<void>): Promise<void> {
    for (const { width, height, theme } of variants) {
      const variant = `${name}-${width}-${theme}`;
      await page.setViewportSize({ width, height });
      await page.emulateMedia({ colorScheme: theme });
      await page.locator(theme === 'dark' ? 'body.awsui-dark-mode' : 'body:not(.awsui-dark-mode)').waitFor();
      await page.evaluate('document.fonts.ready.then(() => scrollTo(0, 0))');
      await expect
        .poll(() => page.evaluate('document.documentElement.scrollWidth'), { timeout: 20_000, message: variant })
        .toBeLessThanOrEqual(width);
      if (folder) await capture(page, join(folder, `${variant}.png`), { width, height });
      await check?.(height);
      expect.soft(await findAccessibilityViolations(page), variant).toEqual([]);
    }
  }

  async function expectAnswers(
    incident: string,
    state: IncidentOverview['state'],
    name: string = state,
  ): Promise<IncidentOverview> {
    const details = IncidentDetails.parse(await administer(server, 'GET', `/incidents/${incident}`));
    const { overview } = details;
    expect(overview.state).toBe(state);
    await page.clock.setFixedTime(server.now());
    await page.goto(`${server.address}/incidents/${incident}`);
    await waitForIncidentState(page, state);
    await page.getByRole('heading', { name: 'Fixes' }).waitFor();
    const { now, why } = describeHeader(details.incident, overview);
    const progress = state === 'pending' ? [] : [...overview.done.slice(-1), overview.next.text];
    await page.getByRole('status', { name: /^Loading/ }).waitFor({ state: 'detached' });
    await inspect(name, async (height) => {
      for (const text of [now.text, ...why.map(({ text }) => text), ...progress]) {
        // The console adds its own invocation to a quoted command.
        const box = await page.locator('.mg-answer').getByText(text.replace(/`.*/s, '')).first().boundingBox();
        expect.soft((box?.y ?? height) + (box?.height ?? 1), `${state}: ${text}`).toBeLessThanOrEqual(height);
      }
      if (state !== 'pending') return;
      const approve = await page.getByRole('button', { name: 'Approve', exact: true }).boundingBox();
      expect.soft((approve?.y ?? height) + (approve?.height ?? 1), 'the Approve button').toBeLessThanOrEqual(height);
    });
    return overview;
  }
  return { page, inspect, expectAnswers };
}

test('the first screen says where an incident stands from the alert to the recovery', {
  timeout: 600_000,
}, async () => {
  const [isExecuting, mayExecute] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const server = await startTestServer({
    wrapPorts: (ports) => ({
      ...ports,
      clusters: {
        ...ports.clusters,
        async open(...args) {
          if (args[1] === 'executor') await Promise.all([isExecuting.resolve(), mayExecute.promise]);
          return ports.clusters.open(...args);
        },
      },
    }),
  });
  const { page, inspect, expectAnswers } = await openConsole(server);
  await server.deliver(server.alertPayload());
  // The next job would start the investigation.
  await server.worker
    .due()
    .find(({ name }) => name === 'alert')
    ?.run();
  const { id } = await server.incident();
  await expectAnswers(id, 'investigating');

  const request = await server.until('a plan', () => findPendingApproval(server));
  await expectAnswers(id, 'pending');
  await page.getByText('Limit at diagnosis 64 MiB').first().waitFor();
  expect(await page.getByRole('heading', { name: 'Triage' }).count()).toBe(0);
  await page.getByText('Details', { exact: true }).click();
  await page.getByText('Not covered by the dry run').waitFor();
  await inspect('plan-details');

  await server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash: request.planHash } });
  const verifying = server.until('the verification', async () => (server.appliedCount() > 0 ? true : undefined));
  await isExecuting.promise;
  await expectAnswers(id, 'running');
  mayExecute.resolve();
  await verifying;
  await expectAnswers(id, 'verifying');
  await server.until('the recovery', () => findEndedIncident(server));
  await expectAnswers(id, 'recovered');
  await page.getByRole('row', { name: /Health of Deployment shop\/cart.*unhealthy.* healthy/ }).waitFor();
  await page
    .getByText(/Attempt 1: .*128Mi/)
    .first()
    .waitFor();

  await page.getByRole('tab', { name: 'Timeline' }).click();
  await page.getByText('Approved by ada', { exact: true }).waitFor();
  expect(await page.getByRole('list', { name: 'Timeline' }).getByRole('listitem').count()).toBeLessThan(12);
  await inspect('timeline');

  await page.getByRole('tab', { name: 'Evidence' }).click();
  await page
    .getByRole('region', { name: /logs of pod\/shop\/cart-/ })
    .first()
    .waitFor();
  await page.getByRole('img', { name: /web.* depends on Service/ }).waitFor();
  await inspect('evidence');
  await page.getByRole('searchbox', { name: 'Search the evidence' }).fill('memory: 64mi');
  const deployment = page.getByRole('region', { name: 'Deployment shop/cart', exact: true });
  await deployment.locator('mark').first().waitFor();
  expect(await deployment.textContent()).not.toContain('replicas');
  await inspect('evidence-search');
  const download = page.waitForEvent('download');
  await page.getByRole('button', { name: 'Download', exact: true }).click();
  expect(readFileSync(await (await download).path(), 'utf8')).toContain('==> events in shop <==');
});

async function decide(server: HttpTestServer, verdict: 'approved' | 'rejected'): Promise<void> {
  const request = await server.until('a plan', () => findPendingApproval(server));
  await server.decide(request, { as: 'ada', body: { verdict, planHash: request.planHash } });
}

async function stopVerifying(server: HttpTestServer, type: 'keep' | 'roll_back'): Promise<void> {
  const { incident, proposal } = await server.until('a plan', () => findPendingApproval(server));
  await decide(server, 'approved');
  await server.untilApplied();
  await server.drain();
  await administer(server, 'POST', `/incidents/${incident}/stop-verification`, { type, id: proposal });
}

const expire = async (server: HttpTestServer) => void (await server.until('a plan', () => findPendingApproval(server)));

test.for([
  ['rejected', 'escalated: not fixed', (server: HttpTestServer) => decide(server, 'rejected')],
  ['expired', 'escalated: not fixed', expire],
  ['kept', 'escalated: not verified', (server: HttpTestServer) => stopVerifying(server, 'keep')],
  ['rolled-back', 'escalated: fix rolled back', (server: HttpTestServer) => stopVerifying(server, 'roll_back')],
] as const)('the page of a plan that is %s says "%s"', { timeout: 600_000 }, async ([name, status, endPlan]) => {
  const server = await startTestServer();
  await server.deliver(server.alertPayload());
  await endPlan(server);
  const { id } = await server.until('the end', () => findEndedIncident(server));
  const { page, expectAnswers } = await openConsole(server);
  await expectAnswers(id, 'escalated', name);
  await page.getByText(status, { exact: true }).waitFor();
});

test('the page of an incident that looks healthy says once what is missing', { timeout: 600_000 }, async () => {
  // Without the callers of `cart`, no request shows its outage.
  const scenario = scenarios['demo-memory'];
  const workloads = scenario.workloads.filter(({ name }) => name === 'cart');
  const server = await startTestServer({ scenario: { ...scenario, workloads } });
  await server.deliver(server.alertPayload());
  await decide(server, 'approved');
  const { id } = await server.until('the end', () => findEndedIncident(server));
  const { page, expectAnswers } = await openConsole(server);
  await expectAnswers(id, 'looks_healthy');
  await page.locator('.mg-context').getByText('looks healthy', { exact: true }).waitFor();
  expect(await page.getByText('To confirm a recovery').filter({ visible: true }).count()).toBe(1);
});

test('a mitigation is undone from the page, and the incident is erased', { timeout: 600_000 }, async () => {
  const server = await startTestServer();
  await startOutage(server, 'traffic');
  await decide(server, 'approved');
  const { id } = await server.until('the recovery', async () => {
    await server.monitor.evaluate();
    return findEndedIncident(server);
  });
  const { page, inspect, expectAnswers } = await openConsole(server);
  await expectAnswers(id, 'recovered', 'mitigated');
  await page.locator('.mg-context').getByText('mitigated', { exact: true }).waitFor();
  await page.getByText('cart has 6 of 6 pods ready.').waitFor();

  await page.getByRole('button', { name: 'Undo this fix' }).click();
  await submitDialog(page, 'Undo this fix', { Reason: 'The campaign is over' });
  await decide(server, 'approved');
  await server.until('the undo', () => findEndedIncident(server));
  await expectAnswers(id, 'escalated', 'undone');
  await page.getByText('Applied "Undo: Scale cart').first().waitFor();

  await administer(server, 'POST', `/incidents/${id}/commands`, { command: 'close' });
  await page.reload();
  await page.getByRole('button', { name: 'Actions' }).click();
  await page.getByRole('menuitem', { name: 'Erase content' }).click();
  await inspect('erase');
  await submitDialog(page, 'Erase content');
  await page.getByRole('button', { name: 'Actions' }).waitFor({ state: 'detached' });
  await server.until('the erasure', async () => {
    const { alerts, proposals } = IncidentDetails.parse(await administer(server, 'GET', `/incidents/${id}`));
    return alerts.length + proposals.length === 0 || undefined;
  });
  await page.reload();
  await waitForIncidentState(page, 'closed');
  await inspect('erased');
  expect(await page.getByRole('main').textContent()).not.toMatch(/campaign|replicas/);
});

const twoReadings = /occurs twice in Europe\/Berlin.*2026-10-25 00:30 UTC or 2026-10-25 01:30 UTC/;

/** Opens the dialog that approves the demo's plan, and enters a start time that occurs twice. */
async function enterAmbiguousStart(server: HttpTestServer) {
  const request = await server.openApprovalRequest();
  const { page } = await openConsole(server);
  await page.goto(`${server.address}/incidents/${request.incident}`);
  await page.getByRole('button', { name: 'Approve' }).click();
  await page.getByLabel('Run later').check();
  await pickTimeZone(page, 'Europe/Berlin');
  await page.getByLabel('Start time').fill('2026-10-25T02:30');
  await page.getByText(twoReadings).waitFor();
  const decision = page.waitForResponse(/\/decision$/);
  return { request, page, decision, approve: page.getByRole('dialog').getByRole('button', { name: 'Approve' }) };
}

test('a start time that occurs twice is refused until it is given in UTC', async () => {
  const server = await startTestServer();
  server.advance(secondsBetween(server.now(), '2026-10-24T22:00:00.000Z'));
  const { page, decision, approve } = await enterAmbiguousStart(server);
  await approve.click();
  await pickTimeZone(page, 'UTC');
  await page.getByLabel('Start time').fill('2026-10-25T01:30');
  await approve.click();
  expect((await decision).request().postDataJSON()).toMatchObject({ runAt: '2026-10-25T01:30:00.000Z' });
  expect((await decision).status()).toBe(200);
});

test("a start time that another approver's schedule has hidden is neither sent nor in the way", async () => {
  const server = await startTestServer();
  const { value } = await server.ports.settings.read(tenant, 'workflow');
  await administer(server, 'PUT', '/settings/workflow', { ...value, approvals: { ...value.approvals, medium: 2 } });
  const { request, page, decision, approve } = await enterAmbiguousStart(server);
  const runAt = addSeconds(server.now(), 3600);
  await server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash: request.planHash, runAt } });
  await page.getByRole('dialog').getByRole('button', { name: 'Show when it starts' }).click();
  await page.getByLabel('Start time').waitFor({ state: 'detached' });
  await approve.click();
  expect((await decision).request().postDataJSON()).not.toHaveProperty('runAt');
  expect(await (await decision).json()).toMatchObject({ status: 'approved' });
});

test('a stopgap is found from the start page, postponed and accepted', { timeout: 600_000 }, async () => {
  const { server } = await startWithStopgap();
  const { page, inspect } = await openConsole(server);
  const card = page.getByRole('link', { name: /^Temporary changes\s*1/ });
  await card.waitFor();
  await inspect('temporary-card');
  await card.click();
  await page.getByText('spec.replicas changed from 2 to 6').waitFor();
  await page.getByRole('button', { name: /^Postpone/ }).click();
  await pickTimeZone(page, 'Europe/Berlin');
  await page.getByLabel('Next reminder').fill('2026-10-25T02:30');
  await page.getByText(twoReadings).waitFor();
  expect(await page.getByRole('button', { name: 'Postpone the reminder' }).isDisabled()).toBe(true);
  await submitDialog(page, 'Postpone the reminder', { 'Next reminder': '2026-03-12T01:00' });
  expect(await administer(server, 'GET', '/temporary-changes')).toMatchObject({
    items: [{ remindAt: '2026-03-12T00:00:00.000Z' }],
  });
  await page.getByText(/^in 1[01] days$/).waitFor();
  await inspect('temporary-changes');

  await page.getByRole('link', { name: /cart/ }).click();
  await page.getByText('See those of all incidents').waitFor();
  await inspect('temporary-change');
  await page.getByRole('button', { name: /^Accept/ }).click();
  await submitDialog(page, 'Accept the change', { Note: 'The load stays' });
  await page.getByText('Accepted by owner: The load stays').waitFor();
});

test('an incident leads to its changes and to a silence, and the list filters it', { timeout: 600_000 }, async () => {
  const server = await startDemoServer();
  await server.deliver(server.alertPayload());
  const memory = await server.until('a plan', () => findPendingApproval(server));
  await startOutage(server, 'config');
  const { id } = await server.until('a second plan', async () =>
    (await server.incidents()).find((item) => item.id !== memory.incident && item.status === 'waiting'),
  );
  const { page, inspect } = await openConsole(server);
  await page.getByRole('button', { name: /^Namespace/ }).click();
  await page.getByRole('option', { name: 'shop-config' }).click();
  await page.getByText('(1 matching)').waitFor();
  await inspect('filters');

  await page.goto(`${server.address}/incidents/${id}`);
  await page.getByRole('heading', { name: 'Other fixes' }).waitFor();
  const fixes = await page.getByRole('list', { name: 'Fixes' }).locator('strong').allTextContents();
  expect(fixes).toEqual([...new Set(fixes)]);
  const { proposals } = IncidentDetails.parse(await administer(server, 'GET', `/incidents/${id}`));
  expect(fixes).not.toContain(proposals[0]?.plan.title);
  expect(await page.locator('.mg-diff-added, .mg-diff-removed').filter({ hasText: 'captrue' }).count()).toBe(1);
  await page.getByText('Review', { exact: true }).waitFor();
  await inspect('config');
  await page.getByRole('button', { name: 'Actions' }).click();
  await page.getByRole('menuitem', { name: 'Silence alert' }).click();
  await inspect('silence');
  await submitDialog(page, 'Create silence', { Comment: 'Known' });
  expect(await administer(server, 'GET', '/silences')).toMatchObject({
    items: [{ match: { namespace: 'shop-config', workload: 'checkout' } }],
  });
  await page.getByText(/^owner has silenced its alert until .*: Known\.$/).waitFor();

  await page.getByRole('button', { name: 'Actions' }).click();
  await page.getByRole('menuitem', { name: 'Review triage' }).click();
  await page.getByLabel('Likely cause').fill('A wrong payment mode');
  const getLeft = async (role: 'columnheader' | 'cell', name: string) =>
    (await page.getByRole(role, { name }).boundingBox())?.x;
  expect(await getLeft('cell', 'A wrong payment mode')).toBe(await getLeft('columnheader', 'After'));
  await page.getByRole('dialog').getByRole('button', { name: 'Close' }).click();

  await page.getByRole('tab', { name: 'Evidence' }).click();
  await page.getByRole('link', { name: 'Recent changes' }).click();
  await page.getByRole('heading', { name: 'Changes', level: 1 }).waitFor();
  await page.getByText('+ captrue').waitFor();
  await inspect('changes');
});

test('a question about a submitted plan goes to its submitter', { timeout: 600_000 }, async () => {
  const server = await startTestServer();
  const body = { cluster: 'demo', namespace: 'shop', proposals: [propose('workload.restart', 'web')] };
  await server.send('POST', '/api/v1/proposals', { as: 'bob', body });
  const request = await server.until('a plan', () => findPendingApproval(server));
  const { page, inspect } = await openConsole(server);
  await page.goto(`${server.address}/approvals`);
  await page.getByRole('article').getByRole('heading').getByRole('link').click();
  await page.getByLabel('Your question').fill('Why <b>now</b>?');
  await page.getByRole('button', { name: 'Ask', exact: true }).click();
  await page.getByText('owner asked bob').waitFor();
  expect(await page.getByRole('button', { name: 'Answer', exact: true }).count()).toBe(0);

  const question = { verdict: 'need_more_info', planHash: request.planHash, reason: 'Who is on call?' };
  await server.decide(request, { as: 'ada', body: question });
  await page.reload();
  await page.getByRole('button', { name: 'Answer', exact: true }).click();
  await submitDialog(page, 'Answer', { 'Your answer': 'Bob is.' });
  await page.getByText('owner: Bob is.').waitFor();
  await page.getByRole('tabpanel').getByText('Why <b>now</b>?').waitFor();
  await inspect('questions');
});

test('without a fix, the page hands over the investigation', { timeout: 600_000 }, async () => {
  const server = await startTestServer({ scenario: 'demo-leak' });
  await server.deliver(server.alertPayload());
  const escalated = await server.until('the escalation', async () => {
    const request = await findPendingApproval(server);
    if (request) await server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash: request.planHash } });
    return findEndedIncident(server);
  });
  const { page, inspect, expectAnswers } = await openConsole(server);
  await expectAnswers(escalated.id, 'escalated');

  const payload = server.alertPayload() as { alerts: object[] };
  const alert = {
    ...payload.alerts[0],
    labels: { alertname: 'CheckoutSlow', severity: 'critical', namespace: 'kube-system', deployment: 'coredns' },
    annotations: { summary: 'Lookups take over 2 s.', runbook_url: 'https://wiki.example.com/dns' },
    fingerprint: 'slow',
  };
  await server.deliver({ ...payload, commonLabels: {}, commonAnnotations: {}, alerts: [alert] });
  const unexplained = await server.until('the second escalation', async () =>
    (await server.incidents()).find(({ id, status }) => id !== escalated.id && status === 'escalated'),
  );
  const { next } = await expectAnswers(unexplained.id, 'unexplained');
  await page.getByText('No LLM is configured').waitFor();
  await page.locator('.mg-incident a[href="https://wiki.example.com/dns"]').waitFor();
  await page
    .getByRole('button', { name: /^Copy .*incidents evidence/ })
    .first()
    .click();
  // The console puts the invocation that reaches this server in place of `mendgate`.
  expect(await page.evaluate('navigator.clipboard.readText()')).toContain(next.commands[0]?.replace(/^mendgate/, ''));

  await page.goto(`${server.address}/incidents`);
  await page.getByRole('link', { name: /CheckoutSlow/ }).waitFor();
  await inspect('list', () =>
    page
      .getByRole('cell', { name: /kube-system\/coredns/ })
      .last()
      .waitFor(),
  );
});
