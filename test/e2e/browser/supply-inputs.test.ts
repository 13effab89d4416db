import { expect, test } from 'vitest';
import type { ApprovalDetails } from '../../../src/contracts/api/approvals.ts';
import type { IncidentDetails } from '../../../src/contracts/api/incidents.ts';
import { signInToConsole, startDemoServer } from '../../support/browser/demo-server.ts';
import { runCli } from '../../support/process/server-process.ts';
import { allowPageErrors, failedRequest, setUpBrowser } from './browser.ts';

const browser = setUpBrowser();

test('an approver enters a missing value, then reviews and approves the completed plan', async () => {
  const server = await startDemoServer();
  expect(await runCli(['--data', server.data, 'demo', 'start', 'input'])).toMatchObject({ code: 0 });
  const findRequest = async () =>
    (await server.get<{ items: ApprovalDetails[] }>('/api/v1/approvals')).items.find(({ plan }) => plan.inputs);
  await expect.poll(findRequest, { timeout: 100_000, interval: 500 }).toBeDefined();
  const { page } = await browser.open();
  await signInToConsole(page, server);
  await page.goto(`${server.address}/incidents/${(await findRequest())?.incident}`);
  const field = page.getByRole('textbox', { name: /^The value of [A-Z_]+/ });
  await field.fill('postgres://app:Zx81kQp2vB@db/orders');
  await page.getByRole('button', { name: 'Build the plan' }).click();
  await page.getByText('The values were not accepted').waitFor();

  await field.fill('eu-west-1');
  await page.getByRole('button', { name: 'Build the plan' }).click();
  await page.getByRole('button', { name: 'Approve' }).click();
  const dialog = page.getByRole('dialog', { name: 'Approve this plan?' });
  await dialog.getByRole('checkbox', { name: /eu-west-1/ }).check();
  await dialog.getByRole('button', { name: 'Approve' }).click();
  await page.getByRole('tab', { name: 'Timeline' }).click();
  await page.getByLabel('All events').check();
  await page.getByText('patched Deployment checkout').first().waitFor();

  // The demo has no Git repository, so the link of a pull request is added to the response.
  const pullRequest = 'https://github.com/example/shop/pull/7';
  await page.route(/\/api\/v1\/incidents\/\w+$/, async (route) => {
    const json = (await (await route.fetch()).json()) as IncidentDetails;
    json.overview.links = [{ label: 'Pull request', url: pullRequest }];
    await route.fulfill({ json });
  });
  await page.reload();
  expect(await page.getByRole('link', { name: 'Pull request (github.com)' }).getAttribute('href')).toBe(pullRequest);
  await page.unrouteAll({ behavior: 'ignoreErrors' });
  allowPageErrors(page, failedRequest(400));
});
