import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { createTempDir, expectCliError, mendgate, repoPath } from '../cli/run-cli.ts';
import { startOidcProvider } from '../server/support/oidc-provider.ts';
import { findAccessibilityViolations, getScreenshotDir, setUpBrowser } from './browser.ts';
import { startDemoServer } from './demo-server.ts';

const browser = setUpBrowser();

/** Runs `mendgate access login` until it has printed its link and code. */
async function startLogin(data: string, address: string) {
  const child = spawn(process.execPath, [repoPath('bin/mendgate.js'), '--data', data, 'access', 'login', address]);
  onTestFinished(() => void child.kill());
  const exit = once(child, 'exit');
  let output = '';
  child.stderr.on('data', (text) => {
    output += text;
  });
  await expect.poll(() => output, { timeout: 90_000 }).toContain('Waiting');
  const [, link = '', code = ''] = /(http\S+)\s+Then enter the code ([\w-]+)/.exec(output) ?? [];
  return { link, code, exit };
}

test('a new owner logs in through single sign-on, then manages users, tokens and webhooks', async () => {
  const { issuer, clientId, state } = await startOidcProvider();
  state.account = { sub: 's-1', name: 'Sam Lee', email: 'sam@example.com', email_verified: true, groups: ['sre'] };
  const options = `--oidc-issuer ${issuer} --oidc-client-id ${clientId} --oidc-role sre=owner`;
  const email = '--smtp smtp://127.0.0.1:1 --email-from mendgate@example.com';
  const server = await startDemoServer({}, `${options} ${email}`.split(' '));
  const { page } = await browser.open();
  const click = (name: string) => page.getByRole('button', { name, exact: true }).click();
  const visit = (name: string) => page.getByRole('link', { name, exact: true }).click();
  const submit = async (name: string, values: Record<string, string> = {}) => {
    const dialog = page.getByRole('dialog', { name });
    for (const [label, value] of Object.entries(values)) await dialog.getByRole('textbox', { name: label }).fill(value);
    await dialog.getByRole('button', { name }).click();
    await dialog.waitFor({ state: 'hidden' });
  };
  const inspect = async (name: string, text: string) => {
    await page.getByText(text).first().waitFor();
    await page.screenshot({ path: join(getScreenshotDir(), `access-${name}.png`), animations: 'disabled' });
    expect(await findAccessibilityViolations(page)).toEqual([]);
  };

  const data = createTempDir();
  const login = await startLogin(data, server.address);
  await page.goto(login.link);
  await page.getByLabel('Email address').fill('nobody@example.com');
  await click('Email me a sign-in link');
  await inspect('sign-in', 'Check your inbox');
  await click('Sign in with SSO');
  await page.getByLabel('Code from your terminal').fill(login.code.toLowerCase());
  await inspect('login', 'Continue only if');
  await click('Confirm login');
  expect(await login.exit).toEqual([0, null]);
  expect((await mendgate('--data', data, 'access', 'whoami')).stdout).toMatch(/sam \(Sam Lee\).*owner.*CLI login/s);
  const logins = join(data, 'logins.json');
  expect(statSync(logins).mode & 0o777).toBe(0o600);
  const token = JSON.parse(readFileSync(logins, 'utf8')).tokens[server.address];
  expect((await mendgate('--data', data, 'access', 'logout')).code).toBe(0);
  expectCliError(await mendgate('--server', server.address, '--token', token, 'access', 'whoami'), 2, /invalid token/);

  await visit('Users');
  await click('Add user');
  await submit('Add user', { 'User ID': 'amy', Name: 'Amy' });
  await click('Actions for amy');
  await page.getByRole('menuitem', { name: 'Edit user' }).click();
  await submit('Edit user', { Email: 'amy@example.com' });
  await inspect('users', 'amy@example.com');

  await visit('Tokens');
  await click('Create token');
  await page.getByRole('checkbox', { name: 'propose' }).check();
  await submit('Create token', { Name: 'ci' });
  await inspect('tokens', 'read, propose');
  await click('Revoke service token "ci"');
  await submit('Revoke token');
  await page.getByText('read, propose').waitFor({ state: 'hidden' });

  await visit('Webhooks');
  await click('Add webhook');
  await submit('Add webhook', { 'Webhook ID': 'prod' });
  await click('Send test to prod');
  await submit('Send test');
  await inspect('webhooks', '1 test alert queued');
  await visit('View incidents');
  await page.getByText('Test alert for webhook prod').waitFor();
});
