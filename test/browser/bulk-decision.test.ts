import { expect, test } from 'vitest';
import type { ApprovalList } from '../../src/contracts/api/approvals.ts';
import { allowPageErrors, failedRequest, setUpBrowser } from './browser.ts';
import { signInToConsole, startDemoServer } from './demo-server.ts';

const browser = setUpBrowser();

test('Approve all submits the displayed hash of each plan and reports a changed plan as skipped', async () => {
  const server = await startDemoServer();
  const approvalRequest = await server.waitForApprovalRequest();
  const view = await browser.open();
  const { page } = view;
  await signInToConsole(page, server);
  allowPageErrors(page, failedRequest(412));
  // Add a second plan whose hash does not match the server's.
  const changed = {
    ...approvalRequest,
    id: 'changed',
    planHash: 'f'.repeat(64),
    plan: { ...approvalRequest.plan, title: 'Outdated plan' },
  };
  await page.route('**/api/v1/approvals?*', async (route) => {
    const response = await route.fetch();
    const body = (await response.json()) as ApprovalList;
    await route.fulfill({ response, json: { ...body, items: [changed, ...body.items] } });
  });
  await page.goto(`${server.address}/approvals`);
  await page.getByRole('button', { name: 'Approve all' }).click();
  const dialog = page.getByRole('dialog', { name: 'Approve these 2 plans?' });
  await dialog.getByText('Outdated plan').waitFor();
  await dialog.getByRole('button', { name: 'Approve 2 plans' }).click();
  await page.getByText('Approved: 1 of 2').waitFor();
  await page.getByText('Skipped: Outdated plan (the plan has changed since you reviewed it)').waitFor();
  expect(view.writeRequests.filter(({ path }) => path.endsWith('/decision'))).toHaveLength(2);
  const { decisions } = await server.get<{ decisions: unknown[] }>(`/api/v1/incidents/${approvalRequest.incident}`);
  expect(decisions).toEqual([expect.objectContaining({ verdict: 'approved', planHash: approvalRequest.planHash })]);
});
