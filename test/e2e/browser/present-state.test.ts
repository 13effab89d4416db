// The screen of a decision follows the present state. The tests share one server, and each goes on from the one before.

import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { ApprovalDetails } from '../../../src/contracts/api/approvals.ts';
import type { Setting } from '../../../src/contracts/api/settings.ts';
import { shareDemoServer, signInToConsole } from '../../support/browser/demo-server.ts';
import { allowPageErrors, failedRequest, getScreenshotDir, setUpBrowser } from './browser.ts';

const browser = setUpBrowser();
const server = shareDemoServer();
const freeze = { name: 'Sale', timeZone: 'UTC', start: '2000-01-01T00:00', end: '2099-01-01T00:00' };

async function post<T>(path: string, body: object): Promise<T> {
  const response = await server().send('POST', `/api/v1/${path}`, body);
  expect(response.status, JSON.stringify(response.body)).toBeLessThan(300);
  return response.body as T;
}

async function save(name: string, changes: object): Promise<void> {
  const path = `/api/v1/settings/${name}`;
  const { document, version } = await server().get<Setting>(path);
  const { status, body } = await server().send(
    'PUT',
    path,
    { ...document, ...changes },
    { 'if-match': `"${version}"` },
  );
  expect(status, JSON.stringify(body)).toBe(200);
}

async function open(incident: string, user?: string) {
  const { page } = await browser.open();
  await signInToConsole(page, server(), user);
  await page.goto(`${server().address}/incidents/${incident}`);
  return page;
}

const decide = ({ name, planHash }: ApprovalDetails, fields: object) =>
  post(`approvals/${name}/decision`, { planHash, ...fields });

test('Approve does not start a plan at once after it has said that a freeze holds it', async () => {
  const { incident } = await server().waitForApprovalRequest();
  await save('policy', { freezes: [freeze] });
  const page = await open(incident);
  await page.getByText('because freeze "Sale" is in effect').waitFor();
  await page.screenshot({ path: join(getScreenshotDir(), 'freeze.png'), fullPage: true });
  await page.getByRole('button', { name: 'Approve' }).click();

  // The page has not yet learned that the freeze is gone.
  const path = `/api/v1/incidents/${incident}`;
  const json = await server().get(path);
  await page.route(`**${path}`, (route) => route.fulfill({ json }));
  await save('policy', { freezes: [] });
  allowPageErrors(page, failedRequest(412));
  await page.getByRole('dialog').getByRole('button', { name: 'Approve' }).click();
  await page
    .getByRole('dialog')
    .getByText(/start at once|another time/)
    .waitFor();
  expect(await server().waitForApprovalRequest()).toMatchObject({ status: 'pending', approvals: [] });

  await page.unrouteAll({ behavior: 'ignoreErrors' });
  await page.reload();
  await page.getByRole('button', { name: 'Approve' }).waitFor();
  expect(await page.getByText('freeze "Sale"').count()).toBe(0);
});

test('an earlier attempt follows the fix, and does not repeat its title', async () => {
  const first = await server().waitForApprovalRequest();
  await decide(first, { verdict: 'approved', runAt: new Date(Date.now() + 3_600_000).toISOString() });
  await post(`approvals/${first.name}/cancel`, { reason: 'Wrong time' });
  await post(`incidents/${first.incident}/commands`, { command: 'investigate' });
  const { plan } = await server().waitForApprovalRequest();
  const page = await open(first.incident);
  const text = await page.getByRole('region', { name: 'Pending approval' }).innerText();
  expect(text.split(plan.title)).toEqual([
    expect.not.stringContaining('Earlier'),
    expect.stringMatching(/Earlier\s+This fix did not run.*Wrong time/),
  ]);
});

test('a raised quorum shows on an open request, and a user whose approval cannot count is told why', async () => {
  await server().addUser('bob', 'approver');
  const request = await server().waitForApprovalRequest();
  await save('workflow', { approvals: { low: 2, medium: 2, high: 2, critical: 2 } });
  const page = await open(request.incident, 'bob');
  // The request was opened for one approval, so lowering the number again is enough.
  await page.locator('code', { hasText: 'config set workflow' }).waitFor();
  expect(await page.getByRole('region', { name: 'Pending approval' }).innerText()).not.toMatch(/`|investigate/);
  await decide(request, { verdict: 'approved' });
  await page.getByText('investigate the incident again').waitFor();
  await page.getByText('1 of 2 approvals').waitFor();
  await page.getByText('so your approval counts as theirs').waitFor();
  await page.getByRole('button', { name: 'Reject' }).waitFor();
  expect(await page.getByRole('button', { name: 'Approve' }).count()).toBe(0);
  await page.screenshot({ path: join(getScreenshotDir(), 'cannot-approve.png'), fullPage: true });
  await page.goto(`${server().address}/settings/approval-rules`);
  await page.getByText('Raising a number also applies to open requests').waitFor();
});

test('a merge keeps a rejection and its reason', async () => {
  const { incident: target } = await server().waitForApprovalRequest();
  await post('demo/outages', { scenario: 'revision' });
  const list = async () => (await server().get<{ items: ApprovalDetails[] }>('/api/v1/approvals')).items;
  const findOther = async () => (await list()).find(({ incident }) => incident !== target);
  await expect.poll(findOther, { timeout: 100_000 }).toBeDefined();
  const revert = (await findOther()) as ApprovalDetails;
  await decide(revert, { verdict: 'rejected', reason: 'Release has a migration; fixing forward' });
  await post(`incidents/${revert.incident}/commands`, { command: 'merge', into: target });

  const page = await open(target);
  const approval = page.getByRole('region', { name: 'Pending approval' }).first();
  await approval.getByText(`owner rejected "${revert.plan.title}" on incident`).waitFor();
  await approval.getByText('Release has a migration; fixing forward').waitFor();
  expect((await list()).map(({ plan }) => plan.title)).not.toContain(revert.plan.title);
  await page.screenshot({ path: join(getScreenshotDir(), 'rejection.png'), fullPage: true });
});
