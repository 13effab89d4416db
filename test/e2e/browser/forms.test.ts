import { globSync, readFileSync } from 'node:fs';
import type { Page } from 'playwright-core';
import { expect, onTestFinished, test } from 'vitest';
import { type RouteId, routes } from '../../../src/contracts/api/routes/registry.ts';
import { type DemoServer, signInToConsole, startDemoServer } from '../../support/browser/demo-server.ts';
import { serve } from '../../support/connectors/helpers.ts';
import { startFakePrometheus } from '../../support/fakes/fake-prometheus.ts';
import { readToken, startGitHost, token } from '../../support/fakes/git-host.ts';
import { repoPath } from '../../support/process/run-cli.ts';
import { allowPageErrors, failedRequest, type MonitoredPage, setUpBrowser, submitDialog } from './browser.ts';
import { listSavingForms, type SavingForm, type Use } from './saving-forms.ts';

const browser = setUpBrowser();

const button = (page: Page, name: string) =>
  page
    .getByRole('button', { name, exact: true })
    .or(page.getByRole('menuitem', { name, exact: true }))
    .last();
const see = (page: Page, text: string | RegExp) => page.getByText(text).first().waitFor();

async function type(page: Page, label: string, text: string): Promise<void> {
  const field = page.getByLabel(label, { exact: true }).and(page.locator('input, textarea, [contenteditable]')).last();
  if ((await field.getAttribute('contenteditable')) === null) return field.fill(text);
  // The editor renders only the visible lines, so `fill` would not replace all of them.
  await field.press('ControlOrMeta+a');
  await page.keyboard.insertText(text);
}

async function fillIn(page: Page, { open, input }: Omit<Use, 'submit'>): Promise<void> {
  for (const name of open) await button(page, name).click();
  for (const [label, value] of Object.entries(input)) {
    if (typeof value === 'string') await type(page, label, value);
    else if (typeof value === 'boolean') await page.getByRole('dialog').getByLabel(label).setChecked(value);
    else {
      await page
        .getByRole('dialog')
        .getByRole('button', { name: new RegExp(`^${label}`) })
        .click();
      await page.getByRole('option', { name: value.option, exact: true }).click();
    }
  }
}

/** Double-clicks a submit button, checks that one request to the route was sent, and returns its status. */
async function submitTwice({ page, writeRequests }: MonitoredPage, name: string, id: RouteId): Promise<number> {
  const route = routes.find((other) => other.id === id);
  const pattern = new RegExp(`^${route?.path.replaceAll(/:\w+/g, '[^/]+')}$`);
  const isSave = (method: string, path: string) => method === route?.method && pattern.test(path);
  writeRequests.length = 0;
  const response = page.waitForResponse((other) => isSave(other.request().method(), new URL(other.url()).pathname));
  await button(page, name).dblclick();
  const status = (await response).status();
  expect(writeRequests.filter(({ method, path }) => isSave(method, path))).toHaveLength(1);
  return status;
}

type Tabs = [mine: MonitoredPage, theirs: MonitoredPage];

/** Signs in two owners. */
async function openTabs(server: DemoServer): Promise<Tabs> {
  await server.send('POST', '/api/v1/users', { id: 'ada', name: 'Ada', roles: ['owner'] });
  const tabs: Tabs = [await browser.open(), await browser.open()];
  for (const [index, { page }] of tabs.entries()) {
    allowPageErrors(page, ...[400, 404, 409, 412].map(failedRequest));
    await signInToConsole(page, server, ['owner', 'ada'][index]);
  }
  return tabs;
}

/** Tries to leave a form, and declines to discard its input. */
async function declineToLeave({ page, prompts }: MonitoredPage): Promise<void> {
  Object.assign(prompts, { types: [], answer: 'dismiss' });
  if (await page.getByRole('dialog').isVisible())
    await page.getByRole('button', { name: 'Close', exact: true }).press('Escape');
  else await page.getByRole('link', { name: 'Incidents', exact: true }).first().click();
  await expect.poll(() => prompts.types).toEqual(['confirm']);
  prompts.answer = 'accept';
}

async function checkForm(server: DemoServer, [mine, theirs]: Tabs, form: SavingForm): Promise<void> {
  const other = { ...form, ...form.theirs };
  await Promise.all([mine.page.goto(server.address + form.page), theirs.page.goto(server.address + other.page)]);
  await Promise.all([fillIn(mine.page, form), fillIn(theirs.page, other)]);

  if (Object.keys(form.input).length > 0) await declineToLeave(mine);
  else await button(mine.page, form.submit).click({ trial: true });

  expect(await submitTwice(theirs, other.submit, other.route)).toBeLessThan(300);
  if (form.route === 'edit-plan') await see(mine.page, 'ada edited the plan');
  const status = await submitTwice(mine, form.submit, form.route);
  if (form.refusal) await see(mine.page, form.refusal);
  else if (form.theirs) {
    await see(mine.page, 'This was changed in the meantime');
    await see(mine.page, 'The last recorded change is by ada.');
    expect(await submitTwice(mine, form.submit, form.route)).toBeLessThan(300);
  } else expect(status).toBeLessThan(300);
  const [path, expected] = form.stored;
  await expect.poll(() => server.get(`/api/v1/${path}`), { timeout: 60_000 }).toMatchObject(expected);
}

test('every form asks before it discards input, submits once and keeps what a second user has saved', {
  timeout: 900_000,
}, async () => {
  const server = await startDemoServer();
  const { incident } = await server.waitForApprovalRequest();
  const host = await startGitHost('deploy', { 'overlays/kustomization.yaml': '' });
  onTestFinished(host.stop);
  const target = (await serve((_, response) => response.end())).url;
  const prometheus = (await startFakePrometheus([])).url;
  const tabs = await openTabs(server);
  const [mine, theirs] = tabs;
  for (const form of listSavingForms({ target, prometheus, git: { url: host.url, token, readToken }, incident }))
    await checkForm(server, tabs, form).catch((error) =>
      expect.soft(error, `${form.page} ${form.submit}`).toBeUndefined(),
    );

  // A runbook starts once, also if the response is lost and the user tries again.
  await mine.page.goto(`${server.address}/runbooks/check`);
  await button(mine.page, 'Run').dblclick();
  allowPageErrors(mine.page, failedRequest(0));
  await mine.page.route('**/api/v1/executions', (route) => route.fetch().then(() => route.abort()), { times: 1 });
  await button(mine.page, 'Run runbook').dblclick();
  await see(mine.page, 'Cannot connect to Mendgate');
  expect(await submitTwice(mine, 'Run runbook', 'start-execution')).toBeLessThan(300);
  await expect
    .poll(() => server.get('/api/v1/executions?runbook=check'), { timeout: 60_000 })
    .toMatchObject({ items: [{}, {}] });

  await theirs.page.goto(`${server.address}/silences`);
  expect(await submitTwice(theirs, 'Expire', 'expire-silence')).toBe(200);
  expect(await server.get('/api/v1/silences')).toMatchObject({ items: [{}] });

  // An edit does not bring back what was removed.
  for (const [page, open, submit, route, remove] of [
    ['integrations', 'Edit ops', 'Update ops', 'put-channel', ['Remove ops', 'Remove channel']],
    ['approval-rules', 'Edit winter', 'Save freeze', 'put-setting', ['Remove winter', 'Remove freeze']],
  ] as const) {
    for (const tab of tabs) await tab.page.goto(`${server.address}/settings/${page}`);
    await button(mine.page, open).click();
    await button(mine.page, submit).click({ trial: true });
    await fillIn(theirs.page, { open: [...remove], input: {} });
    await theirs.page.getByRole('dialog').waitFor({ state: 'hidden' });
    expect(await submitTwice(mine, submit, route)).toBe(412);
    await see(mine.page, 'This was removed in the meantime');
  }
});

test('a refused value is explained at its field, in the words of the form', async () => {
  const server = await startDemoServer();
  const { page } = await browser.open();
  allowPageErrors(page, failedRequest(400));
  await signInToConsole(page, server);
  await page.goto(`${server.address}/settings/projects`);
  await fillIn(page, { open: ['Create project'], input: { Name: 'SHOP', Scopes: 'demo=shop, Pay!' } });
  await button(page, 'Create project').click();
  await see(page, 'Scopes (entry 2, namespace): must be a namespace name');
  await submitDialog(page, 'Create project', { Scopes: 'demo=shop, pay' });

  await page.goto(`${server.address}/settings/approval-rules`);
  await fillIn(page, { open: ['Edit operating mode'], input: { 'Times that a fix must have worked': '2.5' } });
  await button(page, 'Save operating mode').click({ force: true });
  await see(page, /whole number/);
  expect(await page.getByRole('dialog').innerText()).not.toContain('expected int');
});

test('a dialog keeps its intent and its text while the data under it changes', { timeout: 300_000 }, async () => {
  const server = await startDemoServer();
  const { incident } = await server.waitForApprovalRequest();
  const [mine, theirs] = await openTabs(server);
  const { page } = mine;
  const setSwitch = (stopped: boolean) => server.send('PUT', '/api/v1/kill-switch', { stopped });
  const isStopped = async () => (await server.get<{ stopped: boolean }>('/api/v1/kill-switch')).stopped;
  for (const tab of [mine, theirs]) await tab.page.goto(`${server.address}/incidents/${incident}`);

  await button(page, 'Turn on the kill switch').click();
  await setSwitch(true);
  await see(page, 'The kill switch is on');
  await submitTwice(mine, 'Turn on', 'put-kill-switch');
  expect(await isStopped()).toBe(true);

  await button(page, 'Turn off the kill switch').click();
  await button(page, 'Turn off').click({ trial: true });
  for (const stopped of [false, true]) await setSwitch(stopped);
  await submitTwice(mine, 'Turn off', 'put-kill-switch');
  await see(page, 'This was changed in the meantime');
  expect(await isStopped()).toBe(true);
  await page.keyboard.press('Escape');

  await setSwitch(false);
  await fillIn(page, { open: ['Approve'], input: { 'Reason (optional)': 'The cache grew' } });
  await setSwitch(true);
  expect(await submitTwice(mine, 'Approve', 'submit-decision')).toBe(409);
  await page.getByText('The kill switch is on, so plans cannot be approved', { exact: true }).waitFor();
  await setSwitch(false);

  await fillIn(theirs.page, { open: ['Edit'], input: { memoryLimit: '500Mi' } });
  await button(theirs.page, 'Save and dry-run').click();
  await see(page, 'ada has replaced it. Your decision was not recorded.');
  expect(await button(page, 'Approve').isDisabled()).toBe(true);
  await button(page, 'Review the new plan').click();
  await page.getByRole('dialog').getByText('500Mi').first().waitFor();
  expect(await page.getByLabel('Reason (optional)').inputValue()).toBe('The cache grew');

  Object.assign(mine.prompts, { types: [], answer: 'dismiss' });
  await page.mouse.click(5, 450);
  await page.evaluate('location.reload()');
  await expect.poll(() => mine.prompts.types).toEqual(['confirm', 'beforeunload']);
  expect(await page.getByLabel('Reason (optional)').inputValue()).toBe('The cache grew');
});

test('a channel whose new secret is refused can be saved again', async () => {
  const server = await startDemoServer();
  await server.send('PUT', '/api/v1/credentials/channel-ops', { type: 'token', value: 'a-long-signing-secret' });
  const { page } = await browser.open();
  allowPageErrors(page, failedRequest(400));
  await signInToConsole(page, server);
  await page.goto(`${server.address}/settings/integrations`);
  const URL = (await serve((_, response) => response.end())).url;
  const uses: Use[] = [
    { open: ['Add channel'], input: { Name: 'ops', Type: { option: 'webhook' }, URL }, submit: 'Add channel' },
    { open: ['Edit ops'], input: { 'An incident was closed': false }, submit: 'Update ops' },
  ];
  for (const { open, input, submit } of uses) {
    await fillIn(page, { open, input: { ...input, 'Signing secret': '{}' } });
    await button(page, submit).click();
    await see(page, 'The channel was saved, but its new secret was not');
    await submitDialog(page, submit, { 'Signing secret': 'another-long-signing-secret' });
  }
});

/** What the console sends besides the forms of the table. None replaces values that a form has read. */
const otherRoutes: readonly RouteId[] = [
  'set-autonomy',
  'test-channel',
  'replay-dead-letter',
  'submit-decision',
  'submit-batch-decision',
  'start-demo',
  'answer-question',
  'select-alternative',
  'put-kill-switch',
  'create-knowledge-job',
  'erase-incident',
  'open-link',
  'stop-verification',
  'ask-question',
  'ask-private-question',
  'roll-back-strategy',
  'restore-setting',
  'cancel-execution',
  'draft-runbook',
  'start-probe-run',
  'enhance-probe-run',
  'create-session',
  'request-sign-in-email',
  'start-sso',
  'complete-sso',
  'link-slack',
  'request-plan',
  'run-temporary-change-command',
  'confirm-login',
  'create-sign-in-link',
  'rotate-webhook-secret',
  'test-webhook',
];

test('the table of forms covers every route with which the console saves a record', () => {
  const source = globSync(repoPath('console/**/*.{ts,tsx}'))
    .map((path) => readFileSync(path, 'utf8'))
    .join('\n');
  const forms = listSavingForms({ target: '', prometheus: '', git: { url: '', token, readToken }, incident: '' });
  const uncovered = routes.filter(
    ({ id, method, idempotency, ifMatch }) =>
      (method === 'PUT' || ifMatch !== undefined || (method === 'POST' && idempotency !== 'inherent')) &&
      source.includes(`'${id}'`) &&
      !otherRoutes.includes(id) &&
      !forms.some(({ route, theirs }) => route === id && (theirs || ifMatch === undefined)),
  );
  expect(uncovered.map(({ id }) => id)).toEqual([]);
});
