import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { IncidentDetails } from '../../../src/contracts/api/incidents.ts';
import { signInToConsole, startDemoServer } from '../../support/browser/demo-server.ts';
import { pickTimeZone, pickWeekly } from '../../support/browser/times.ts';
import { runCli } from '../../support/process/server-process.ts';
import {
  allowPageErrors,
  failedRequest,
  findAccessibilityViolations,
  getScreenshotDir,
  setUpBrowser,
  submitDialog,
  waitForIncidentState,
} from './browser.ts';

const browser = setUpBrowser();

test('creates, merges, splits, corrects and closes an incident', async () => {
  const server = await startDemoServer();
  const { page } = await browser.open();
  await signInToConsole(page, server);
  const click = (name: string) => page.getByRole('button', { name, exact: true }).click();
  const capture = (name: string) =>
    page.screenshot({ path: join(getScreenshotDir(), `${name}.png`), animations: 'disabled' });
  const choose = async (name: string) => {
    await click('Actions');
    await page.getByRole('menuitem', { name }).click();
  };
  const submit = async (name: string, values: Record<string, string>) => {
    const dialog = page.getByRole('dialog', { name });
    for (const [label, value] of Object.entries(values)) await dialog.getByLabel(label).fill(value);
    await capture(name.toLowerCase().replaceAll(' ', '-'));
    await dialog.getByRole('button', { name, exact: true }).click();
    await dialog.waitFor({ state: 'hidden' });
  };

  await page.getByRole('checkbox', { name: /^Select/ }).check();
  await page.getByRole('button', { name: 'Approve all' }).waitFor();
  await capture('selection');
  await click('Acknowledge');
  await page.getByText('1 selected').waitFor({ state: 'hidden' });
  await expect
    .poll(() => server.get('/api/v1/incidents'), { timeout: 60_000 })
    .toMatchObject({ items: [{ assignee: 'owner' }] });

  await click('Create incident');
  await submit('Create incident', { Title: 'Slow invoices', Namespace: 'payments' });
  await waitForIncidentState(page, 'unexplained');
  await choose('Merge');
  await page.getByRole('button', { name: /Merge into/ }).click();
  await page.getByRole('option', { name: /shop\/cart/ }).click();
  await submit('Merge', {});
  await page.getByRole('heading', { name: /^cart: /, level: 1 }).waitFor();
  await choose('Split');
  await page.getByRole('button', { name: /Alerts to move/ }).click();
  await page.getByRole('option', { name: 'Slow invoices' }).click();
  await page.getByRole('heading', { name: 'Split' }).click();
  await submit('Split', {});
  await waitForIncidentState(page, 'unexplained');
  await click('Acknowledge');
  await page.getByText('Acknowledged by').waitFor();
  await choose('Review triage');
  await page.getByLabel('Likely cause').fill('A slow tax service');
  await click('Save triage');
  await page.getByRole('dialog', { name: 'Review triage' }).waitFor({ state: 'hidden' });
  await choose('Close incident');
  await submit('Close incident', { Reason: 'Fixed by the vendor' });
  await waitForIncidentState(page, 'closed');
});

test('a silence does what its form and its preview say', async () => {
  const server = await startDemoServer();
  const { page } = await browser.open();
  await signInToConsole(page, server);
  const { incident } = await server.waitForApprovalRequest();
  await page.getByRole('link', { name: 'Silences' }).click();
  await page.getByRole('button', { name: 'Create silence' }).click();
  const dialog = page.getByRole('dialog');
  const fill = (label: string, text: string) => dialog.getByLabel(label, { exact: true }).fill(text);
  const see = (text: string) => page.getByText(text).first().waitFor();

  await fill('Matchers', 'namespace=shop,web');
  await see('otherwise namespace=~"shop|web"');
  await fill('Matchers', 'namespace=shop title=Kube*');
  await see('It silences 2 of 2 firing alerts.');
  await fill('Except', 'severity=critical, team=db\nworkload=cart');
  await see('Its exceptions let 2 through.');

  await dialog.getByLabel('Start', { exact: true }).press('1');
  await fill('Comment', 'Patching');
  await see('Enter both the date and the time.');
  // That day is a Monday.
  await fill('Start', '2099-01-05T14:00');
  await fill('End', '2099-01-06T14:00');
  await pickWeekly(page, ['Sat', 'Sun'], '22:00', '04:00');
  await pickTimeZone(page, 'Europe/Berlin');
  allowPageErrors(page, failedRequest(400));
  await dialog.getByRole('button', { name: 'Create silence' }).click();
  await see('would have no effect');
  await page.screenshot({ path: join(getScreenshotDir(), 'create-silence.png'), animations: 'disabled' });
  expect(await findAccessibilityViolations(page)).toEqual([]);
  await submitDialog(page, 'Create silence', { End: '2099-02-01T00:00' });

  await see('Every Sat,Sun 22:00-04:00 Europe/Berlin');
  expect(await server.get('/api/v1/silences')).toMatchObject({
    items: [
      {
        match: { namespace: 'shop', title: 'Kube*' },
        except: [{ severity: 'critical', team: 'db' }, { workload: 'cart' }],
        startsAt: '2099-01-05T13:00:00.000Z',
      },
    ],
  });
  await page.getByRole('button', { name: 'Expire' }).click();
  await see('No silences');

  // Choosing another alert replaces matchers that were edited. The demo's alerts have one title, so one is renamed.
  await page.route(`**/api/v1/incidents/${incident}`, async (route) => {
    const json = (await (await route.fetch()).json()) as IncidentDetails;
    for (const { alert } of json.alerts.slice(1)) alert.title = 'CartSlow';
    await route.fulfill({ json });
  });
  await page.goto(`${server.address}/incidents/${incident}`);
  await page.getByRole('button', { name: 'Actions' }).click();
  await page.getByRole('menuitem', { name: 'Silence alert' }).click();
  await fill('Matchers', 'namespace=pay');
  await dialog.getByRole('button', { name: /^Alert/ }).click();
  await page.getByRole('option', { name: 'CartSlow' }).click();
  expect(await dialog.getByLabel('Matchers', { exact: true }).inputValue()).toContain('CartSlow');
});

test('keeps a plan that is being verified, and then undoes it', async () => {
  const server = await startDemoServer({ recovery: { stabilityWindowSeconds: 600 } });
  const { page } = await browser.open();
  await signInToConsole(page, server);
  const capture = (name: string) =>
    page.screenshot({ path: join(getScreenshotDir(), `${name}.png`), animations: 'disabled' });
  const approve = async (fields = {}) => {
    const { name, planHash, incident } = await server.waitForApprovalRequest();
    await server.send('POST', `/api/v1/approvals/${name}/decision`, { verdict: 'approved', planHash, ...fields });
    return incident;
  };
  const choose = async (name: string) => {
    await page.getByRole('button', { name }).click();
    await capture(name.toLowerCase().replaceAll(' ', '-'));
    await submitDialog(page, name, { Reason: 'Checked by hand' });
  };
  const incident = await approve();
  const run = (command: string) => runCli(['--data', server.data, 'incidents', command, incident]);
  await page.goto(new URL(`/incidents/${incident}`, page.url()).href);
  await page.getByRole('button', { name: 'Roll back now' }).waitFor();
  await capture('verifying');
  expect(await findAccessibilityViolations(page)).toEqual([]);
  expect((await run('controls')).stdout).toMatch(/rollback.*\n.*keep/);

  await choose('Keep the change');
  await choose('Undo this fix');
  await page.getByText('Undoes a fix').first().waitFor();
  await capture('undo-pending');
  // The undo returns to the limit at which the pods were killed.
  await approve({ confirm: true });
  await page.getByText('Fix undone').first().waitFor();
  await page.setViewportSize({ width: 390, height: 844 });
  await capture('undone');
  expect((await run('undo')).stderr).toContain('no finished fix');
});
