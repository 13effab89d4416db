import { join } from 'node:path';
import type { BrowserContextOptions, Page } from 'playwright-core';
import { expect, test } from 'vitest';
import { IncidentDetails } from '../../../src/contracts/api/incidents.ts';
import type { DefaultConfig } from '../../../src/contracts/config/settings.ts';
import { buildPatchStep } from '../../../src/core/actions/kubernetes-steps.ts';
import { createSignInCode } from '../../../src/core/platform/access/auth/tokens.ts';
import { getValueAt } from '../../../src/core/platform/common/json.ts';
import type { Ports } from '../../../src/core/platform/ports/ports.ts';
import type { HttpTestServer } from '../../support/server/http.ts';
import { emptyCache, withSteps } from '../../support/server/plans.ts';
import { administer } from '../../support/server/tenancy.ts';
import { tenant } from '../../support/server/test-server.ts';
import { inAssistantMode, startUserStepServer } from '../../support/server/user-steps.ts';
import {
  findAccessibilityViolations,
  getScreenshotDir,
  phone,
  setUpBrowser,
  submitDialog,
  waitForIncidentState,
} from './browser.ts';

const browser = setUpBrowser();
const timeout = 400_000;

async function openPage(server: HttpTestServer, options: BrowserContextOptions = {}): Promise<Page> {
  const { page } = await browser.open({ ...options, permissions: ['clipboard-read', 'clipboard-write'] });
  await page.clock.setFixedTime(server.now());
  return page;
}

async function signIn(page: Page, server: HttpTestServer, user: string, path: string): Promise<void> {
  const by = { kind: 'system', id: 'test' } as const;
  const { code } = await createSignInCode(server.ports, { tenant, user, seconds: 600, by });
  await page.goto(`${server.address}/sign-in#${code}`);
  await page.getByRole('button', { name: 'Refresh the list' }).waitFor();
  await page.goto(server.address + path);
}

/** Checks the accessibility and the width of a page, and saves a screenshot. */
async function inspect(page: Page, name: string): Promise<void> {
  const { width = 0 } = page.viewportSize() ?? {};
  await page.screenshot({ path: join(getScreenshotDir(), `suggested-${name}-${width}.png`), fullPage: true });
  expect(await page.evaluate('document.documentElement.scrollWidth'), name).toBeLessThanOrEqual(width);
  expect(await findAccessibilityViolations(page), name).toEqual([]);
}

const findLinks = ({ mailbox }: HttpTestServer) => mailbox.flatMap(({ text }) => /\/decide#\S+/.exec(text)?.[0] ?? []);
const getCommands = (page: Page) => page.getByText(/kubectl .*patch/).filter({ visible: true });
const getButton = (page: Page, name: string) => page.getByRole('button', { name, exact: true });

function withFreeze(config: DefaultConfig): DefaultConfig {
  const freezes = [{ name: 'launch', timeZone: 'UTC', start: '2000-01-01T00:00', end: '2099-01-01T00:00' }];
  return { ...config, policy: { ...config.policy, freezes } };
}

test('a user follows an email on a phone, acknowledges a freeze, and runs the command', { timeout }, async () => {
  const server = await startUserStepServer({
    config: (all) => inAssistantMode(withFreeze(all)),
    usersWithEmail: ['ada'],
  });
  const request = await server.openApprovalRequest();
  const link = await server.until('the email', async () => findLinks(server)[0]);
  const teammate = await openPage(server);
  await signIn(teammate, server, 'bob', `/incidents/${request.incident}`);
  await teammate.getByRole('region', { name: 'Steps to run' }).getByText('Suggested fix, not applied').waitFor();
  await inspect(teammate, 'objection');

  const page = await openPage(server, phone);
  await page.goto(server.address + link);
  await page.getByText('Sign in to see the command.').waitFor();
  await inspect(page, 'signed-out');
  await signIn(page, server, 'ada', link);
  await getButton(page, 'Acknowledge and show the command').waitFor();
  expect([await getCommands(page).count(), await getButton(page, 'Approve').count()]).toEqual([0, 0]);
  await inspect(page, 'objection');
  await getButton(page, 'Acknowledge and show the command').tap();
  await getButton(page, 'Copy the command of step 1').tap();
  await expect.poll(() => page.evaluate('navigator.clipboard.readText()')).toBe(await getCommands(page).textContent());
  await inspect(page, 'email');

  // One user's acknowledgment shows the command to nobody else.
  await server.drain();
  await teammate.getByText(/^ada, at /).waitFor();
  expect(await getCommands(teammate).count()).toBe(0);

  await getButton(page, 'I ran it').tap();
  await submitDialog(page, 'I ran it', { 'Output (optional)': 'deployment.apps/cart patched' });
  // The command stays until the change arrives, but only for the user who has acknowledged the objection.
  await server.drain();
  for (const reader of [page, teammate]) await reader.getByText(/Mendgate is looking for it/).waitFor();
  expect([await getCommands(page).count(), await getCommands(teammate).count()]).toEqual([1, 0]);
  await inspect(teammate, 'unseen');

  await server.runSteps(request);
  await server.until('the change to be seen', async () => server.listEvents('execution_finished')[0]);
  await page.getByText('Run by ada.').waitFor();
  expect(await getCommands(page).count()).toBe(0);
  await inspect(page, 'done');

  await server.untilEnded();
  await waitForIncidentState(teammate, 'recovered');
  await teammate.getByText('Plan details', { exact: true }).first().click();
  await teammate.getByRole('region', { name: 'Pasted output' }).getByText('cart patched').waitFor();
  await inspect(teammate, 'recovered');
  await teammate.getByRole('tab', { name: 'Timeline' }).click();
  await teammate.getByText(/^Acknowledged what the policy objects to: .*launch/).waitFor();
  await inspect(teammate, 'timeline');
});

test('a plan that was copied and became stale is withdrawn, also on the page of its email', { timeout }, async () => {
  const server = await startUserStepServer({ config: inAssistantMode, usersWithEmail: ['ada'] });
  const request = await server.openApprovalRequest();
  const link = await server.until('the email', async () => findLinks(server)[0]);
  const page = await openPage(server);
  await signIn(page, server, 'ada', `/incidents/${request.incident}`);
  await getButton(page, 'Copy the command of step 1').waitFor();
  await inspect(page, 'incident');
  await getButton(page, 'Copy the command of step 1').click();
  await page.getByText(/^ada, at /).waitFor();
  expect(await page.getByRole('heading', { name: 'What was measured' }).count()).toBe(0);

  const cart = { kind: 'Deployment', namespace: 'shop', name: 'cart' } as const;
  const path = '/spec/template/spec/containers/0/resources/limits/memory';
  const edit = { op: 'replace', path, value: '70Mi' } as const;
  await server.demo.cluster('executor').patch(cart, [edit], { dryRun: false, manager: 'kubectl-edit' });
  await server.untilNextRequest(request);
  const reason = /edited in another way.*Do not run a command that you copied/;
  await page.getByText(reason).waitFor();
  await inspect(page, 'withdrawn');

  await page.setViewportSize({ width: 390, height: 844 });
  await page.goto(server.address + link);
  await page.getByText(reason).waitFor();
  expect(await page.getByRole('main').textContent()).not.toMatch(/kubectl .*patch|I ran it/);
  await inspect(page, 'old-email');

  await page.goto(`${server.address}/approvals`);
  await getButton(page, 'I fixed it another way').click();
  await submitDialog(page, 'I fixed it another way', { 'What did you do?': 'I turned the cache off.' });
  await page.getByText('No pending approvals').waitFor();
  await server.until('the plan of the fix', async () => {
    const { proposals } = IncidentDetails.parse(await administer(server, 'GET', `/incidents/${request.incident}`));
    return proposals.find(({ plan }) => JSON.stringify(plan).includes('I turned the cache off'));
  });
});

test('a command is reported with its exit status, which pasted output fills in', { timeout }, async () => {
  const server = await startUserStepServer({ wrapPorts: (ports) => withSteps(ports, emptyCache) });
  const request = await server.openApprovalRequest();
  const page = await openPage(server, phone);
  await signIn(page, server, 'ada', `/incidents/${request.incident}`);
  await getButton(page, 'I ran it').tap();
  const dialog = page.getByRole('dialog', { name: 'I ran it' });
  expect(await dialog.getByRole('button', { name: 'I ran it' }).isDisabled()).toBe(true);
  await dialog.getByLabel('Output (optional)').fill('file not found\n[mendgate: step 1 exit status 127]');
  await expect.poll(() => dialog.getByLabel('Exit status', { exact: true }).inputValue()).toBe('127');
  await inspect(page, 'report');
  await submitDialog(page, 'I ran it');

  await server.untilNextRequest(request);
  await page
    .getByText(/failed at step 1.*status 127/)
    .first()
    .waitFor();
  await inspect(page, 'failed');
});

/** Replaces the fix with a step that gives the healthy workload `web` an image that does not exist. */
const withHarmfulStep = (ports: Ports) =>
  withSteps(ports, async (_, cluster) => {
    const path = '/spec/template/spec/containers/0/image';
    const web = await cluster.get({ kind: 'Deployment', namespace: 'shop', name: 'web' });
    const image = web && getValueAt(web, path.split('/').slice(1));
    if (!web || !image?.found) throw new Error('The demo shop has no image for web.');
    const change = { path, before: String(image.value), after: 'registry.example.com/web:missing' };
    return [buildPatchStep(web, [change], { source: 'state' })];
  });

test('the page of an email notices the change, and shows the undo if it is worse', { timeout }, async () => {
  const server = await startUserStepServer({
    config: inAssistantMode,
    wrapPorts: withHarmfulStep,
    usersWithEmail: ['ada'],
  });
  const request = await server.openApprovalRequest();
  const page = await openPage(server, phone);
  await signIn(page, server, 'ada', `/incidents/${request.incident}`);
  await getButton(page, 'Copy the command of step 1').waitFor();
  await inspect(page, 'incident');
  await page.goto(server.address + (await server.until('the email', async () => findLinks(server)[0])));
  await getButton(page, 'I ran it').waitFor();

  await server.runSteps(request);
  await server.untilNextRequest(request);
  await page.getByText('Mendgate saw the change.').waitFor();
  await getButton(page, 'Keep the change').waitFor();
  const panel = page.getByRole('region', { name: 'Steps to run' });
  await panel.getByText(/The fix made things worse/).waitFor();
  await getButton(page, 'Copy the undo of step 1').tap();
  await expect.poll(() => page.evaluate('navigator.clipboard.readText()')).toBe(await getCommands(page).textContent());
  await panel.getByRole('button', { name: 'I ran it' }).waitFor();
  await inspect(page, 'undo');
});
