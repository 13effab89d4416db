import { createHash, createHmac } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { expect, onTestFinished, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { openDatabase } from '../../../src/adapters/store/sqlite/database.ts';
import { createSqliteStore } from '../../../src/adapters/store/sqlite/store.ts';
import { RunbookDefinition } from '../../../src/contracts/runbooks/definition.ts';
import { keys } from '../../../src/core/platform/store/keys.ts';
import { createItem, schemas } from '../../../src/core/platform/store/schemas.ts';
import { type DemoServer, signInToConsole, startDemoServer } from '../../support/browser/demo-server.ts';
import { startPostgres } from '../../support/connectors/servers.ts';
import { runCli } from '../../support/process/server-process.ts';
import {
  allowPageErrors,
  dropFiles,
  failedRequest,
  findAccessibilityViolations,
  getScreenshotDir,
  setUpBrowser,
} from './browser.ts';

const browser = setUpBrowser();
const screenshots = getScreenshotDir();
const title = 'Invoice queue stalled';
const name = 'invoice-queue-stalled';

const code = (text: string) =>
  `<ac:structured-macro ac:name="code"><ac:plain-text-body><![CDATA[${text}]]></ac:plain-text-body></ac:structured-macro>`;
const files = {
  '2026-01-05.json': JSON.stringify([
    { type: 'message', user: 'U1', ts: '1767607200.000100', text: 'The invoice queue stalled again.' },
  ]),
  'billing.csv': 'Issue key,Summary,Description\nBILL-1,Late invoices,The queue was paused\n',
  'confluence.html': `<h1>${title}</h1><p>A failed export leaves the queue paused.</p>
    <h2>Before you start</h2><p>Check that this is the primary:</p>${code('SELECT pg_is_in_recovery()')}
    <h2>Resolution</h2><ol>
    <li>List the paused queues:${code('SELECT name FROM queues WHERE paused')}</li>
    <li>Resume the queue. Tell the billing team first.${code("UPDATE queues SET paused = false WHERE name = 'invoices'")}</li></ol>
    <h2>Last resort</h2><p>Only if the queue is corrupt:</p>${code('TRUNCATE queues')}
    <h2>Rollback</h2>${code("UPDATE queues SET paused = true WHERE name = 'invoices'")}
    <h2>Verification</h2><p>No queue is paused:</p>${code('SELECT name FROM queues WHERE paused')}`,
};

async function connectDatabase(server: DemoServer) {
  const { host, port, username, password, database, sql, stop } = await startPostgres();
  onTestFinished(stop);
  await sql("CREATE TABLE queues AS SELECT 'invoices' AS name, true AS paused");
  await server.send('PUT', '/api/v1/credentials/billing', { type: 'password', value: password });
  const spec = {
    type: 'postgres',
    host,
    port,
    username,
    database,
    tls: 'disable',
    credential: 'billing',
    readOnly: false,
  };
  expect((await server.send('PUT', '/api/v1/connections/billing', spec)).status).toBeLessThan(300);
  return sql;
}

async function sendPagerDutyAlert(server: DemoServer): Promise<void> {
  const secret = 'a-pagerduty-signing-secret';
  const created = await server.send('POST', '/api/v1/webhooks', {
    id: 'pager',
    source: 'pagerduty',
    auth: { kind: 'signature' },
    cluster: 'demo',
    secret,
  });
  const body = readFileSync(new URL('../../../events/pagerduty/triggered.json', import.meta.url), 'utf8')
    .replace('Cart is restarting', `${title} on billing-2`)
    .replace('"cart"', '"billing"');
  const signature = `v1=${createHmac('sha256', secret).update(body).digest('hex')}`;
  const { path } = (created.body as { webhook: { path: string } }).webhook;
  const response = await fetch(server.address + path, {
    method: 'POST',
    body,
    headers: { 'content-type': 'application/json', 'x-pagerduty-signature': signature },
  });
  expect(response.status).toBe(202);
}

/** Local mode has no command that creates a second tenant. */
async function addOtherTenant({ data }: DemoServer): Promise<{ authorization: string }> {
  const token = 'a-token-of-an-owner-of-another-tenant';
  const sha256 = createHash('sha256').update(token).digest('hex');
  const database = openDatabase(join(data, 'mendgate.db'));
  await createSqliteStore(database, { stream: [] }).write([
    createItem(schemas.user, keys.user('other', 'eve'), { id: 'eve', tenant: 'other', roles: ['owner'], name: 'Eve' }),
    createItem(schemas.token, keys.token(sha256), { sha256, tenant: 'other', user: 'eve', origin: 'user' }),
  ]);
  database.close();
  return { authorization: `Bearer ${token}` };
}

const capture = (page: Page, step: string) =>
  page.screenshot({ path: join(screenshots, `runbook-${step}.png`), fullPage: true });

async function confirm(page: Page, label: string, role: 'button' | 'menuitem' = 'button'): Promise<void> {
  await page.getByRole(role, { name: label }).click();
  await page.getByRole('dialog').getByRole('button', { name: label }).click();
  await page.getByRole('dialog').waitFor({ state: 'hidden' });
}

/** Replaces the last step, which refers to the page, with a verification. */
async function addVerification(server: DemoServer): Promise<void> {
  const { stdout } = await runCli(['--data', server.data, 'runbooks', 'show', name, '--format', 'yaml']);
  const definition = RunbookDefinition.parse(parse(stdout));
  const check = {
    name: 'No queue is paused',
    sql: 'SELECT name FROM queues WHERE paused',
    expect: 'result.rowCount == 0',
  };
  const onEscalation = [{ name: 'Count the queues', sql: 'SELECT count(*) FROM queues' }];
  const source = stringify({
    ...definition,
    steps: definition.steps.slice(0, -1),
    verification: [check],
    onEscalation,
  });
  expect((await server.send('POST', '/api/v1/runbooks', { source })).status).toBe(200);
}

async function editAndActivate(page: Page): Promise<void> {
  await page.getByRole('button', { name: 'Edit' }).click();
  await page.locator('.cm-lintRange-error').first().waitFor();
  await capture(page, 'editor');
  await page.getByLabel('Runbook YAML').press('ControlOrMeta+End');
  await page.keyboard.insertText('connection: billing\n');
  await page.getByText('No errors').waitFor();
  await page.getByRole('button', { name: 'Save draft' }).click();
  await page.getByRole('tab', { name: 'Versions' }).click();
  await page.locator('.mg-diff-added', { hasText: 'connection: billing' }).waitFor();
  await page.getByRole('button', { name: 'Activate' }).click();
  const activate = page.getByRole('dialog').getByRole('button', { name: 'Activate' });
  expect(await activate.isDisabled()).toBe(true);
  await page
    .getByRole('dialog')
    .getByRole('checkbox', { name: /UPDATE queues.* Step 3$/ })
    .check();
  await activate.click();
  await page.getByText('active v4').waitFor();
  await capture(page, 'versions');
}

test('uploaded knowledge becomes a runbook that fixes a PagerDuty incident after review', async () => {
  const server = await startDemoServer();
  const sql = await connectDatabase(server);
  const { page } = await browser.open();
  await signInToConsole(page, server);
  await page.goto(`${server.address}/knowledge/upload`);
  await dropFiles(page, files);
  for (const file of Object.keys(files)) await page.getByRole('row', { name: `${file} added` }).waitFor();
  await page.getByRole('tab', { name: 'Search' }).click();
  await page.getByLabel('Query').fill('resume a paused invoice queue');
  await page.keyboard.press('Enter');
  await page.getByRole('link', { name: title, exact: true }).first().click();
  await page.locator('[aria-current="location"]').waitFor();

  await sendPagerDutyAlert(server);
  await page.goto(`${server.address}/incidents`);
  await page.getByRole('link', { name: title }).click();
  const incidentUrl = page.url();
  await page.getByRole('link', { name: `Review ${name}` }).waitFor();
  await capture(page, 'incident');
  await page.getByRole('link', { name: `Review ${name}` }).click();
  await page.getByRole('region', { name: 'Left out 2' }).getByText('TRUNCATE queues').waitFor();
  await capture(page, 'draft');
  expect(await findAccessibilityViolations(page)).toEqual([]);
  await page.getByRole('checkbox', { name: '1. Resolution' }).check();
  await page.getByRole('button', { name: 'Add as steps' }).click();
  await page.getByRole('listitem').filter({ hasText: '3. Resolution: UPDATE queues' }).getByRole('link').click();
  await page.locator('[aria-current="location"]', { hasText: 'SET paused = false' }).waitFor();
  await addVerification(server);
  await page.goto(`${server.address}/runbooks/${name}`);
  await page.getByRole('region', { name: 'After escalation 1' }).getByText('count(*)').waitFor();
  expect((await server.send('POST', '/api/v1/executions', { runbook: name })).status).toBeGreaterThanOrEqual(400);
  await editAndActivate(page);

  const download = page.waitForEvent('download');
  await page.getByRole('button', { name: 'Actions' }).click();
  await page.getByRole('menuitem', { name: 'Export as YAML' }).click();
  expect((await runCli(['--data', server.data, 'runbooks', 'import', await (await download).path()])).stdout).toContain(
    'v4 unchanged',
  );

  await page.goto(incidentUrl);
  await page.getByRole('button', { name: 'Actions' }).click();
  await confirm(page, 'Investigate again', 'menuitem');
  await page.getByRole('link', { name: `Execution of ${name}` }).click();
  await page.getByText('At checkpoints').waitFor();
  const request = page.getByRole('region', { name: 'Pending approval' });
  await request
    .getByRole('region', { name: 'Steps' })
    .getByText(/^psql .*SET paused = false/)
    .waitFor();
  expect(await request.textContent()).toMatch(/Host\S+@127\.0\.0\.1/);
  expect(await request.textContent()).not.toMatch(/workload|replica|confidence/);
  await confirm(page, 'Approve');
  await page.getByRole('button', { name: 'Run this step' }).waitFor();
  await page
    .getByLabel(/^Output: .*Resolution: SELECT name/)
    .getByText('invoices')
    .waitFor();
  expect(await sql('SELECT paused FROM queues')).toBe('t');
  await request
    .getByRole('region', { name: /^Output of step/ })
    .getByText('invoices')
    .waitFor();
  await request.getByRole('region', { name: 'Command' }).getByText('SET paused = false').waitFor();
  await page
    .getByText(/postgres on \S+@127\.0\.0\.1/)
    .first()
    .waitFor();
  await capture(page, 'checkpoint');
  await confirm(page, 'Run this step');
  await page.getByText('looks healthy', { exact: true }).first().waitFor();
  expect(await sql('SELECT paused FROM queues')).toBe('f');
  await page.goto(incidentUrl);
  await page.getByText('looks healthy', { exact: true }).first().waitFor();
  await capture(page, 'looks-healthy');
  await page.getByRole('link', { name: 'Runbooks', exact: true }).click();
  await page.getByRole('row', { name: 'active v4' }).waitFor();
  await page.setViewportSize({ width: 390, height: 844 });
  const status = await page.getByRole('cell', { name: 'active v4' }).boundingBox();
  expect(status && status.x + status.width).toBeLessThan(390);
  await capture(page, 'list');

  const { page: stranger } = await browser.open({ extraHTTPHeaders: await addOtherTenant(server) });
  allowPageErrors(stranger, failedRequest(404));
  const emptyPages = {
    '/runbooks': 'No runbooks found',
    '/knowledge/documents': 'No documents',
    [`/runbooks/${name}`]: 'not found',
    [incidentUrl]: 'not found',
  };
  for (const [path, text] of Object.entries(emptyPages)) {
    await stranger.goto(new URL(path, server.address).href);
    await stranger.getByText(text).first().waitFor();
  }
}, 300_000);
