import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { expect, onTestFinished, test } from 'vitest';
import autonomy from '../../../layers/default-config/autonomy.json' with { type: 'json' };
import policy from '../../../layers/default-config/policy.json' with { type: 'json' };
import { openSettings, signInToConsole, startDemoServer } from '../../support/browser/demo-server.ts';
import { pickTimeZone, pickWeekly } from '../../support/browser/times.ts';
import { serve } from '../../support/connectors/helpers.ts';
import { startFakePrometheus } from '../../support/fakes/fake-prometheus.ts';
import { readToken, startGitHost, token } from '../../support/fakes/git-host.ts';
import { startReceiver } from '../../support/server/channels.ts';
import {
  allowPageErrors,
  failedRequest,
  findAccessibilityViolations,
  getScreenshotDir,
  setUpBrowser,
  submitDialog,
} from './browser.ts';
import { startDemoServerWithLlm } from './scripted-model.ts';

const browser = setUpBrowser();

const drive = (page: Page) => ({
  click: (name: string) => page.getByRole('button', { name, exact: true }).last().click(),
  see: (text: string) => page.getByText(text).first().waitFor(),
  fill: (label: string, value: string) => page.getByLabel(label, { exact: true }).fill(value),
  async choose(label: string, option: string) {
    await page
      .getByRole('dialog')
      .getByRole('button', { name: new RegExp(`^${label}`) })
      .click();
    await page.getByRole('option', { name: option }).click();
  },
  async inspect(name: string) {
    await page.screenshot({ path: join(getScreenshotDir(), `${name}.png`), animations: 'disabled' });
    expect(await findAccessibilityViolations(page)).toEqual([]);
  },
});

test('forms change only their part of a setting', async () => {
  const server = await startDemoServerWithLlm(() => ({ calls: [{ tool: 'ready', ready: true }] }));
  const { page } = await browser.open();
  allowPageErrors(page, failedRequest(400), failedRequest(412));
  const { click, see, fill, inspect } = drive(page);
  const read = async (name: string) => (await server.get<{ document: object }>(`/api/v1/settings/${name}`)).document;
  const overwrite = async (name: string, document: object) =>
    expect((await server.send('PUT', `/api/v1/settings/${name}`, document, { 'if-match': '"0"' })).status).toBe(200);
  await signInToConsole(page, server);
  expect(await page.getByRole('navigation', { name: 'Main navigation' }).getByRole('link').count()).toBe(7);

  await page.keyboard.press('Control+k');
  await page.getByRole('combobox').pressSequentially('approval rules');
  await page.keyboard.press('Enter');
  await click('More options');
  const addException = async () => {
    await click('Add exception');
    await fill('Namespace', 'staging');
    await page.getByRole('radio', { name: 'Autonomous' }).check();
  };
  await addException();
  await overwrite('autonomy', { ...autonomy, minSuccesses: 3 });
  await click('Add exception');
  await see('This was changed in the meantime');
  await submitDialog(page, 'Add exception');
  await page.getByRole('row', { name: 'namespace staging Autonomous' }).waitFor();
  const overrides = [{ namespace: 'staging', mode: 'autonomous' }];
  expect(await read('autonomy')).toEqual({ ...autonomy, minSuccesses: 3, overrides });

  await click('Add freeze');
  await pickWeekly(page, ['Sun', 'Sat'], '00:00', '00:00');
  await fill('Name', 'Weekend');
  await pickTimeZone(page, 'Europe/Berlin');
  await fill('Until', '2099-01-01T00:00');
  await fill('From', '2099-02-01T00:00');
  await see('Choose a time after the start.');
  await fill('From', '');
  await see('Effect on past incidents');
  await submitDialog(page, 'Add freeze');
  await see('until 2099-01-01 00:00 every Sun,Sat 00:00-00:00 Europe/Berlin');
  const weekly = { days: [0, 6], from: '00:00', to: '00:00' };
  const freezes = [{ name: 'Weekend', timeZone: 'Europe/Berlin', end: '2099-01-01T00:00', weekly }];
  expect(await read('policy')).toEqual({ ...policy, freezes });
  await inspect('freezes');
  await click('Remove Weekend');
  await submitDialog(page, 'Remove freeze');
  expect(await read('policy')).toEqual(policy);

  await click('Edit required approvals');
  await fill('Critical risk', '3');
  await click('Save required approvals');
  await see('3 approvals are required, but at most 1 can be given');
  await page.getByRole('radio', { name: 'On', exact: true }).check();
  await submitDialog(page, 'Save required approvals', { 'Critical risk': '1' });
  expect(await read('workflow')).toMatchObject({ approvals: { high: 2, critical: 1 }, singleApprover: true });

  await openSettings(page, 'Integrations');
  await click('Test strong');
  await see('large answered a test call');
  await page.getByRole('link', { name: 'Budget and usage' }).click();
  await click('Edit tasks and data');
  await page.getByRole('checkbox', { name: 'Draft runbooks' }).uncheck();
  await page.getByRole('radio', { name: 'Never sent' }).check();
  await inspect('llm-tasks');
  await submitDialog(page, 'Save tasks and data');
  const tasks = { drafting: { enabled: false, tier: 'strong' }, triage: { enabled: true } };
  expect(await read('llm')).toMatchObject({ sendLogs: false, tasks, prices: { small: { input: 1 } } });
}, 300_000);

test('an owner sets up and tests a connection, repository, evidence source, channel, project and cluster', async () => {
  const server = await startDemoServer();
  const { page } = await browser.open();
  const { click, see, fill, choose, inspect } = drive(page);
  const waitForRemoval = (name: string) => page.getByRole('cell', { name, exact: true }).waitFor({ state: 'detached' });
  await signInToConsole(page, server);

  const target = await serve(({ url }, response) => response.writeHead(url === '/health' ? 200 : 404).end());
  await openSettings(page, 'Integrations');
  await click('Add credential');
  await choose('Type', 'token');
  await submitDialog(page, 'Add credential', { Name: 'flags-token', Value: 'planted' });
  await click('Add connection');
  await choose('Type', 'http');
  await choose('Credential', 'flags-token');
  await submitDialog(page, 'Add connection', { Name: 'flags', 'Base URL': target.url });
  await click('Test flags');
  await see('HTTP 404');
  await click('Edit flags');
  await submitDialog(page, 'Update flags', { 'Test path': '/health' });
  await page.getByText('HTTP 404').waitFor({ state: 'hidden' });
  await click('Test flags');
  await see(`Connected to ${target.url}`);
  expect(target.requests.at(-1)?.headers.authorization).toBe('Bearer planted');
  await inspect('connections');
  await click('Remove flags');
  await submitDialog(page, 'Remove connection');
  await waitForRemoval('flags');

  const host = await startGitHost('deploy', { 'overlays/prod/kustomization.yaml': '' });
  onTestFinished(host.stop);
  const mapping = 'cluster=prod,namespace=shop,path=overlays/';
  await click('Add repository');
  await submitDialog(page, 'Add repository', {
    Name: 'deploy',
    URL: host.url,
    Token: token,
    Mappings: `${mapping}live`,
  });
  await click('Test deploy');
  await see('The mapped directory overlays/live does not exist on main.');
  await click('Edit deploy');
  await submitDialog(page, 'Update deploy', { Mappings: `${mapping}prod` });
  await see('prod/shop is defined in overlays/prod');
  await click('Test deploy');
  await see(`Connected to ${host.url}`);
  await click('Edit deploy');
  await page.getByRole('checkbox', { name: 'Read code' }).check();
  await submitDialog(page, 'Update deploy', { 'Read-only token': readToken, 'Paths that may be read': 'overlays' });
  await see('pull requests · incidents without a project can read overlays');
  await inspect('repositories');
  await click('Remove deploy');
  await submitDialog(page, 'Remove repository');
  await waitForRemoval('deploy');

  // An evidence source is tested at once, and its credential is not sent to a new address.
  const prometheus = await startFakePrometheus([]);
  await click('Add evidence source');
  await submitDialog(page, 'Add evidence source', { Name: 'metrics', URL: prometheus.url, Credential: 'planted' });
  await see('can read metrics');
  expect(prometheus.requests.at(-1)?.token).toBe('Bearer planted');
  await click('Edit metrics');
  await fill('URL', 'http://127.0.0.1:1');
  allowPageErrors(page, failedRequest(422));
  await click('Update metrics');
  await see('Enter the credential again');
  await submitDialog(page, 'Update metrics', { Credential: 'another' });
  await see('no response from 127.0.0.1:1');
  await inspect('evidence-sources');
  await click('Remove metrics');
  await submitDialog(page, 'Remove evidence source');
  await waitForRemoval('metrics');

  const receiver = await startReceiver();
  await click('Add channel');
  await choose('Type', 'teams');
  await submitDialog(page, 'Add channel', { Name: 'ops', 'Workflows webhook URL': receiver.url });
  await click('Test ops');
  await see('Last delivered');
  await click('Edit ops');
  const events = page.getByRole('dialog').getByRole('checkbox');
  // The dialog reads the channel first, and `all` does not wait.
  await events.first().waitFor();
  for (const box of await events.all()) await box.uncheck();
  await submitDialog(page, 'Update ops');
  await see('escalation chains only');
  receiver.reply.status = 404;
  await click('Test ops');
  await see('returned HTTP 404');
  await inspect('channels');

  await openSettings(page, 'Projects');
  await click('Create project');
  await submitDialog(page, 'Create project', { Name: 'FINANCE' });
  await click('Edit FINANCE');
  await submitDialog(page, 'Update FINANCE', { Scopes: 'demo=shop' });
  await click('Create tenant');
  await submitDialog(page, 'Create tenant', { Name: 'acme', 'User ID of the first owner': 'ana' });
  await see('/sign-in#');
  await inspect('projects');
  await openSettings(page, 'Integrations');
  await page.getByRole('row', { name: 'FINANCE' }).getByRole('button', { name: 'Test demo' }).click();
  await see('executor: can read workloads');
}, 300_000);
