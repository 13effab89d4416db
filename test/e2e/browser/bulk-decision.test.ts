import { expect, test } from 'vitest';
import type { ApprovalList } from '../../../src/contracts/api/approvals.ts';
import { signInToConsole, startDemoServer } from '../../support/browser/demo-server.ts';
import { runCli } from '../../support/process/server-process.ts';
import { allowPageErrors, failedRequest, findAccessibilityViolations, setUpBrowser } from './browser.ts';

const browser = setUpBrowser();

test('one user approves all plans in single-approver mode, and a changed plan is reported as skipped', async () => {
  const server = await startDemoServer();
  const approvalRequest = await server.waitForApprovalRequest();
  const view = await browser.open();
  const { page } = view;
  await signInToConsole(page, server);
  await runCli(['--data', server.data, 'approvals', 'submit', 'examples/proposals.yaml']);
  await page.goto(`${server.address}/approvals`);
  const own = page.getByRole('region', { name: 'Pending approval' }).filter({ hasText: 'submitted by owner' });
  await own.getByText('Nobody can approve this plan').waitFor();
  expect(await own.getByRole('button', { name: 'Approve' }).count()).toBe(0);
  await runCli(['--data', server.data, 'config', 'set', 'workflow', 'singleApprover=true']);

  // Add a plan whose hash does not match the server's, and one with an open question.
  const asked = {
    ...approvalRequest,
    id: 'asked',
    status: 'info_needed',
    question: 'Is it a leak?',
    questionsAndAnswers: 1,
  };
  const changed = {
    ...approvalRequest,
    id: 'changed',
    name: approvalRequest.id,
    planHash: 'f'.repeat(64),
    plan: { ...approvalRequest.plan, title: 'Outdated plan' },
  };
  await page.route('**/api/v1/approvals?*', async (route) => {
    const response = await route.fetch();
    const body = (await response.json()) as ApprovalList;
    await route.fulfill({ response, json: { ...body, items: [changed, asked, ...body.items] } });
  });
  await page.reload();
  await own.getByText('Single-approver mode').waitFor();
  await page.getByRole('button', { name: 'Approve all' }).click();
  const dialog = page.getByRole('dialog', { name: 'Approve these 3 plans?' });
  const text = await dialog.getByRole('listitem').filter({ hasText: approvalRequest.plan.title }).textContent();
  for (const part of ['Wheredemo', 'Severitycritical', 'memory: 128Mi', 'Single-approver mode'])
    expect(text).toContain(part);
  expect(await findAccessibilityViolations(page)).toEqual([]);

  // If nothing is recorded, the dialog stays open with its reason.
  allowPageErrors(page, failedRequest(0));
  await page.route('**/decisions', (route) => route.abort(), { times: 2 });
  await dialog.getByLabel('Reason').fill('Reviewed together');
  await dialog.getByRole('button', { name: 'Approve 3 plans' }).click();
  await dialog.getByText('Cannot connect to Mendgate').waitFor();
  view.writeRequests.length = 0;
  await dialog.getByRole('button', { name: 'Approve 3 plans' }).click();
  await page.getByText('Approved: 2 of 3').waitFor();
  await page.getByText('Skipped: Outdated plan (the plan has changed since you reviewed it)').waitFor();
  expect(view.writeRequests.filter(({ path }) => path.endsWith('/decisions'))).toHaveLength(2);
  const { decisions } = await server.get<{ decisions: unknown[] }>(`/api/v1/incidents/${approvalRequest.incident}`);
  expect(decisions).toEqual([
    expect.objectContaining({ verdict: 'approved', planHash: approvalRequest.planHash, reason: 'Reviewed together' }),
  ]);
});

test('a long list of requests loads the header of each only when the user scrolls to it', async () => {
  const server = await startDemoServer();
  const approvalRequest = await server.waitForApprovalRequest();
  const { page } = await browser.open();
  await signInToConsole(page, server);
  const items = Array.from({ length: 40 }, (_, index) => ({ ...approvalRequest, id: `r${index}`, name: `r${index}` }));
  await page.route('**/api/v1/approvals?*', (route) => route.fulfill({ json: { items, cursor: null } }));
  const loaded: string[] = [];
  await page.route('**/api/v1/approvals/r*', async (route) => {
    const url = route.request().url();
    loaded.push(url.slice(url.lastIndexOf('/') + 1));
    await route.fulfill({ response: await route.fetch({ url: url.replace(/r\d+$/, approvalRequest.name) }) });
  });
  await page.goto(`${server.address}/approvals`);
  const cards = page.getByRole('article');
  await cards.first().getByText('Why', { exact: true }).waitFor();
  await cards.last().scrollIntoViewIfNeeded();
  await cards.last().getByText('Why', { exact: true }).waitFor();
  expect(loaded).not.toContain('r20');
});
