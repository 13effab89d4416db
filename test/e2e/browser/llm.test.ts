import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { expect, test } from 'vitest';
import { openSettings, signInToConsole } from '../../support/browser/demo-server.ts';
import { answerWith, buildFinding, patchStep, scriptAgent } from '../../support/llm/agent-script.ts';
import { getScreenshotDir, setUpBrowser } from './browser.ts';
import { answering, markup, raiseLimit, startDemoServerWithLlm } from './scripted-model.ts';

const browser = setUpBrowser();

async function expectLabeledPlainText(page: Page, text: string): Promise<void> {
  await page.getByText(`${text} ${markup}`).waitFor();
  await page.getByRole('tabpanel').getByText("LLM's opinion").first().waitFor();
  expect(await page.locator('[src*="evil"], [href*="evil"]').count()).toBe(0);
}

test('model output is labeled and shown as plain text, with its prompts and cost', async () => {
  const server = await startDemoServerWithLlm();
  const { incident } = await server.waitForApprovalRequest();
  const { page } = await browser.open();
  await signInToConsole(page, server);
  await page.goto(`${server.address}/incidents/${incident}/timeline`);
  // The steps load last, and must not repeat the summary.
  await page.getByText(/1\. Read .*cart/).waitFor();
  await expectLabeledPlainText(page, 'The cart pods keep restarting.');
  await page.getByRole('tab', { name: 'Overview' }).click();
  await expectLabeledPlainText(page, 'Reduce the cache size.');

  await page.getByLabel('Your question').fill('Why does it restart? password=hunter2hunter2');
  const answered = Promise.withResolvers<void>();
  answering.wait = answered.promise;
  await page.getByRole('button', { name: 'Ask', exact: true }).click();
  const question = page.getByRole('listitem').filter({ hasText: 'Why does it restart?' }).first();
  await question.getByText(/1\. Read .*cart/).waitFor();
  await question.getByText('Waiting for the answer').waitFor();
  answered.resolve();
  await expectLabeledPlainText(page, 'The container ran out of memory.');
  await question.getByRole('button', { name: 'Show in context' }).click();
  expect(await page.getByRole('dialog').locator('mark').textContent()).toContain('memory":"64Mi');
  await page.getByRole('dialog').getByRole('button', { name: 'Close' }).click();
  await page.getByRole('tab', { name: 'Timeline' }).click();
  const call = page
    .getByRole('listitem')
    .filter({ hasText: /^\d+\. question/ })
    .first();
  await call.getByText('large (strong) · 100 input and 20 output tokens · $0.002').waitFor();
  await call.getByText('Prompt and reply').click();
  await call.getByRole('button', { name: 'Show more' }).last().click();
  await call.getByText('Why does it restart?').waitFor();
  expect(await page.content()).not.toContain('hunter2');

  await openSettings(page, 'Integrations');
  await page.getByRole('link', { name: 'Budget and usage' }).click();
  await page.getByRole('row', { name: 'strong 4 400 80 $0.008' }).waitFor();
  await page.getByRole('link', { name: incident }).click();

  await page.getByRole('tab', { name: 'Overview' }).click();
  await page.getByRole('button', { name: 'Approve' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Approve' }).click();
  await page.getByRole('heading', { name: 'Summary' }).waitFor();
  await page.getByText(`The cart pods keep restarting. ${markup}`).waitFor();
  expect(await page.locator('[src*="evil"], [href*="evil"]').count()).toBe(0);
  await page.goto(`${server.address}/analytics/fixes`);
  await page.getByRole('row', { name: /memory limit exceeded.*1 of 1 \(100%\)/ }).waitFor();
}, 300_000);

test('a question ends in a plan that its asker cannot approve, and whose claims link to their evidence', async () => {
  const server = await startDemoServerWithLlm();
  const { incident } = await server.waitForApprovalRequest();
  const { page } = await browser.open();
  await signInToConsole(page, server);
  await page.goto(`${server.address}/incidents/${incident}`);
  await page.getByLabel('Your question').fill('Fix it with more memory');
  await page.getByLabel('replace the plan that is waiting').check();
  await page.getByRole('button', { name: 'Ask', exact: true }).click();
  await page.getByText('owner asked for it and cannot approve it').first().waitFor();
  expect(await page.getByRole('button', { name: 'Approve', exact: true }).count()).toBe(0);
  await page.getByText('Details', { exact: true }).click();
  await page
    .getByRole('region', { name: 'Pending approval' })
    .getByRole('button', { name: 'Show in context' })
    .first()
    .click();
  expect(await page.getByRole('dialog').locator('mark').textContent()).toContain('64Mi');
}, 300_000);

test('a model that replies with prose leaves the rule-based plan and a note', async () => {
  const server = await startDemoServerWithLlm([{ text: 'Have you tried restarting it?' }]);
  const { incident } = await server.waitForApprovalRequest();
  await server.addUser('vera', 'viewer');
  const { page } = await browser.open();
  await signInToConsole(page, server, 'vera');
  await page.goto(`${server.address}/incidents/${incident}/timeline`);
  await page.getByText('The LLM investigation failed, so the result is rule-based').first().waitFor();
  expect(await page.getByRole('region', { name: 'Pending approval' }).textContent()).not.toContain('LLM-generated');
  await page.getByText('Prompt and reply').first().click();
  await page.getByText('Have you tried restarting it?').waitFor();
  await page.getByRole('tab', { name: 'Overview' }).click();
  await page.getByRole('heading', { name: 'Fixes' }).waitFor();
  expect(await page.getByLabel('Your question').count()).toBe(0);
});

test("a model's plan is labeled, and its new text must be confirmed in the dialog", async () => {
  const plan = [raiseLimit, patchStep('Deployment/cart', { path: 'containers[app].env[CACHE].value', value: 'small' })];
  const server = await startDemoServerWithLlm(
    scriptAgent([], ({ observations }) => {
      const live = observations.filter(({ type }) => type === 'cluster');
      return answerWith(buildFinding({ observations: live }, { plan }, 'OOMKilled'));
    }),
  );
  const { name } = await server.waitForApprovalRequest();
  const { page } = await browser.open();
  await signInToConsole(page, server);
  await page.goto(`${server.address}/approvals`);
  await page.getByRole('article').getByText("LLM's opinion").waitFor();
  await page.getByRole('button', { name: 'Approve' }).click();
  const dialog = page.getByRole('dialog');
  await dialog.getByText('chosen by the LLM').first().waitFor();
  await dialog.getByRole('button', { name: 'Approve' }).click();
  await dialog.getByText('Confirm each change, or reject the plan.').first().waitFor();
  const getRequest = () => server.get(`/api/v1/approvals/${name}`);
  expect(await getRequest()).toMatchObject({ status: 'pending' });

  await page.screenshot({ path: join(getScreenshotDir(), 'confirm-text.png'), animations: 'disabled' });
  await dialog.getByRole('checkbox', { name: /CACHE/ }).check();
  await dialog.getByRole('button', { name: 'Approve' }).click();
  await expect.poll(getRequest, { timeout: 60_000 }).toMatchObject({ status: 'approved' });
});
