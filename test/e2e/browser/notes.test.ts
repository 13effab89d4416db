import { join } from 'node:path';
import { expect, test } from 'vitest';
import { signInToConsole, startDemoServer } from '../../support/browser/demo-server.ts';
import { pickTimeZone, pickWeekly } from '../../support/browser/times.ts';
import { findAccessibilityViolations, getScreenshotDir, phone, setUpBrowser, submitDialog } from './browser.ts';

const browser = setUpBrowser();

test('an owner writes a note, freezes its service, sees both beside the decision, and restores the rules', async () => {
  const server = await startDemoServer();
  const { incident } = await server.waitForApprovalRequest();
  const { page } = await browser.open();
  const click = (name: string) => page.getByRole('button', { name, exact: true }).last().click();
  const see = (text: string | RegExp) => page.getByText(text).first().waitFor();
  async function inspect(name: string) {
    await page.screenshot({ path: join(getScreenshotDir(), `${name}.png`), animations: 'disabled', fullPage: true });
    expect(await findAccessibilityViolations(page)).toEqual([]);
  }
  const text = 'Never restart <b>cart</b> during settlement, 09:00 to 12:00.\nAsk Billing if it cannot wait.';
  await signInToConsole(page, server);
  await page.getByRole('link', { name: 'Knowledge', exact: true }).click();
  await page.getByRole('link', { name: 'Service notes' }).click();
  await click('Add note');
  await page.getByRole('dialog').getByLabel('Note', { exact: true }).fill(text);
  await inspect('note-form');
  await submitDialog(page, 'Add note', { Namespace: 'shop', Workload: 'cart' });
  await click('Freeze demo/shop/cart');
  await pickWeekly(page, ['Sun', 'Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat'], '00:00', '00:00');
  await pickTimeZone(page, 'Europe/Berlin');
  await page.getByRole('button', { name: 'Save weekly freeze' }).click({ trial: true });
  await inspect('note-freeze');
  await submitDialog(page, 'Save weekly freeze');
  await page.getByRole('cell', { name: /00:00-00:00 Europe\/Berlin/ }).waitFor();
  await inspect('notes');
  await page.setViewportSize(phone.viewport ?? expect.unreachable());
  await inspect('notes-phone');
  await page.setViewportSize({ width: 1440, height: 900 });

  await page.goto(`${server.address}/incidents/${incident}`);
  await see('Never restart <b>cart</b> during settlement');
  await see('freeze "demo/shop/cart" is in effect');
  await inspect('note-decision');

  await page.goto(`${server.address}/settings/approval-rules`);
  await see('Cluster is demo and Namespace is shop and Resource is cart');
  await click('History');
  await see(/freezes.*\(unset\) ->.*demo\/shop\/cart/);
  await inspect('setting-history');
  await click('View the default');
  await page.getByLabel('What restoring changes').getByText('demo/shop/cart').waitFor();
  await page.getByRole('button', { name: 'Restore', exact: true }).click({ trial: true });
  await inspect('setting-restore');
  await click('Restore');
  await see('Restored the default');
  expect(await server.get('/api/v1/settings/policy')).toMatchObject({
    version: 2,
    document: { freezes: [] },
  });
}, 300_000);
