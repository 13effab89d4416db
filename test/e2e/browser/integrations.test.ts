import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { UserList } from '../../../src/contracts/api/users.ts';
import { openSettings, signInToConsole } from '../../support/browser/demo-server.ts';
import { startReceiver } from '../../support/server/channels.ts';
import { sendApprovalEmail } from './approval-email.ts';
import { findAccessibilityViolations, getScreenshotDir, setUpBrowser, submitDialog } from './browser.ts';

const browser = setUpBrowser();

test('an owner follows the guide "Set up a team" in the console', async () => {
  const slack = await startReceiver();
  vi.stubEnv('MENDGATE_SLACK_API_URL', slack.url);
  onTestFinished(() => void vi.unstubAllEnvs());
  const { server, smtp } = await sendApprovalEmail();
  const { page } = await browser.open();
  const click = (name: string) => page.getByRole('button', { name, exact: true }).click();
  const see = (text: string) => page.getByText(text).first().waitFor();
  const folder = getScreenshotDir();
  async function inspect(name: string): Promise<void> {
    for (const [width, colorScheme] of [
      [390, 'dark'],
      [1440, 'light'],
    ] as const) {
      await page.setViewportSize({ width, height: 900 });
      await page.emulateMedia({ colorScheme });
      const path = join(folder, `${name}-${width}-${colorScheme}.png`);
      await page.screenshot({ path, fullPage: (await page.getByRole('dialog').count()) === 0, animations: 'disabled' });
      expect(await page.evaluate('document.documentElement.scrollWidth')).toBeLessThanOrEqual(width);
    }
    expect(await findAccessibilityViolations(page)).toEqual([]);
  }
  await signInToConsole(page, server);

  await openSettings(page, 'Users');
  await click('Add users');
  for (const [text, problem] of [
    ['bo@example.com, ada@example.com', 'ada@example.com is already a user.'],
    ['bo@example', 'bo@example is not a valid email address or user name.'],
  ] as const) {
    await page.getByLabel('Email addresses').fill(text);
    await see(problem);
  }
  await page.getByRole('dialog').getByRole('button', { name: /^Role/ }).click();
  await page.getByRole('option', { name: 'approver' }).click();
  await submitDialog(page, 'Add users', {
    'Email addresses': 'Bo@example.com, cy+ops@example.com\ndee@example.com bo@example.com',
  });
  await click('Edit owner');
  await submitDialog(page, 'Edit user', { Email: 'owner@example.com' });
  const { items: users } = await server.get<UserList>('/api/v1/users');
  const approvers = users.filter(({ roles }) => roles.join() === 'approver').map(({ email }) => email);
  expect(approvers.sort()).toEqual(['ada@example.com', 'bo@example.com', 'cy+ops@example.com', 'dee@example.com']);

  await openSettings(page, 'Integrations');
  await see('Mendgate reads only the simulated cluster. None of your own systems is connected yet.');
  await inspect('checklist');
  await click('Test demo');
  await see('reader: can read workloads');
  await click('Test SMTP');
  await expect.poll(() => smtp.delivered.flatMap(({ to }) => to), { timeout: 60_000 }).toContain('owner@example.com');
  await click('Set up cluster');
  await page.getByRole('dialog').getByText(`mendgate --data ${server.data} clusters connect NAME`).waitFor();
  await inspect('set-up-cluster');
  await page.keyboard.press('Escape');

  await click('Add alert source');
  await submitDialog(page, 'Add alert source', { Name: 'alerts' });
  await see('Secret of alert source alerts');
  const [url = '', secret] = await page
    .locator('.mg-copyable code')
    .filter({ hasNotText: 'mendgate ' })
    .filter({ visible: true })
    .allInnerTexts();
  const delivery = await fetch(url, {
    method: 'POST',
    headers: { authorization: `Bearer ${secret}`, 'content-type': 'application/json' },
    body: '{"alerts": 1}',
  });
  expect(delivery.status, 'the secret is accepted, and the payload is not').toBe(400);

  await click('Add channel');
  const link = await page.getByRole('link', { name: 'Create the Slack app' }).getAttribute('href');
  const manifest = JSON.parse(new URL(link ?? '').searchParams.get('manifest_json') ?? '');
  expect(manifest).toMatchObject({ settings: { socket_mode_enabled: true } });
  await page.getByRole('checkbox', { name: 'A fix was rolled back' }).uncheck();
  await inspect('add-channel');
  const tokens = { 'Bot token': 'xoxb-test', 'App-level token': 'xapp-test' };
  await submitDialog(page, 'Add channel', { Name: 'ops', 'Slack channel ID': 'C100', ...tokens });
  await click('Test ops');
  await expect.poll(() => slack.received.map(({ body }) => body.channel), { timeout: 60_000 }).toContain('C100');
  expect(await server.get('/api/v1/channels/ops')).toMatchObject({
    spec: {
      events: [
        'approval_requested',
        'review',
        'auto_approved',
        'policy_overridden',
        'action_required',
        'no_action',
        'escalated',
      ],
    },
  });
  await see('1 dead letter');
  await inspect('integrations');
}, 300_000);
