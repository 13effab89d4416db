import { expect, test } from 'vitest';
import type { IncidentDetails } from '../../../src/contracts/api/incidents.ts';
import { signInToConsole, startDemoServer } from '../../support/browser/demo-server.ts';
import { allowPageErrors, blockWebSocket, failedRequest, setUpBrowser } from './browser.ts';

const browser = setUpBrowser();
const staleHash = 'f'.repeat(64);

test('rejects a decision on a stale plan and shows the new plan', async () => {
  const server = await startDemoServer();
  const approvalRequest = await server.waitForApprovalRequest();
  const { page, writeRequests } = await browser.open();
  await signInToConsole(page, server);
  // Simulate a page that learns only from its decision that the plan was replaced.
  await page.route(`**/api/v1/incidents/${approvalRequest.incident}`, async (route) => {
    const response = await route.fetch();
    const body = (await response.json()) as IncidentDetails;
    if (!writeRequests.some(({ path }) => path.endsWith('/decision'))) {
      for (const item of [...body.approvalRequests, ...body.proposals]) item.planHash = staleHash;
      for (const { plan } of body.proposals) plan.title = 'An older plan';
    }
    await route.fulfill({ response, json: body });
  });
  await page.goto(`${server.address}/incidents/${approvalRequest.incident}`);
  await page.getByText('An older plan', { exact: true }).waitFor();
  await page.getByRole('button', { name: 'Approve' }).click();
  const dialog = page.getByRole('dialog', { name: 'Approve this plan?' });
  const decisionResponse = page.waitForResponse((response) => response.url().endsWith('/decision'));
  await dialog.getByRole('button', { name: 'Approve' }).click();
  expect((await decisionResponse).status()).toBe(412);
  await dialog.getByText('The plan has changed').waitFor();
  await dialog.getByRole('button', { name: 'Review the new plan' }).waitFor();
  expect(await dialog.getByRole('button', { name: 'Approve' }).isDisabled()).toBe(true);
  await dialog.getByRole('button', { name: 'Cancel' }).click();
  await page.getByText('This is a new plan').waitFor();
  await page.getByText(approvalRequest.plan.title, { exact: true }).waitFor();
  expect(await server.waitForApprovalRequest()).toMatchObject({
    status: 'pending',
    approvals: [],
    planHash: approvalRequest.planHash,
  });
  allowPageErrors(page, failedRequest(412));
});

test('disables submission if the plan changes while the dialog is open', async () => {
  const server = await startDemoServer();
  const approvalRequest = await server.waitForApprovalRequest();
  const view = await browser.open();
  const { page } = view;
  allowPageErrors(page, failedRequest(409), failedRequest(412));
  await blockWebSocket(page);
  await signInToConsole(page, server);
  let changed = false;
  await page.route(`**/api/v1/incidents/${approvalRequest.incident}`, async (route) => {
    const response = await route.fetch();
    const body = (await response.json()) as IncidentDetails;
    if (changed) for (const item of [...body.approvalRequests, ...body.proposals]) item.planHash = staleHash;
    await route.fulfill({ response, json: body });
  });
  await page.goto(`${server.address}/incidents/${approvalRequest.incident}`);
  await page.getByRole('button', { name: 'Approve' }).click();
  const dialog = page.getByRole('dialog', { name: 'Approve this plan?' });
  await dialog.waitFor();
  changed = true;
  await dialog.getByText('The plan has changed').waitFor();
  expect(await dialog.getByRole('button', { name: 'Approve' }).isDisabled()).toBe(true);
  expect(view.writeRequests.filter(({ path }) => path.endsWith('/decision'))).toEqual([]);
});
