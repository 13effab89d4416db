import { join } from 'node:path';
import { expect, test } from 'vitest';
import { signInToConsole } from '../../support/browser/demo-server.ts';
import { getScreenshotDir, setUpBrowser } from './browser.ts';
import { markup, startDemoServerWithLlm } from './scripted-model.ts';

const browser = setUpBrowser();

test('a question is answered with its evidence, followed up, and turned into an incident', async () => {
  const server = await startDemoServerWithLlm();
  await server.waitForApprovalRequest();
  const { page } = await browser.open();
  await signInToConsole(page, server);
  await page.getByRole('link', { name: 'Ask', exact: true }).click();
  await page.getByRole('textbox', { name: 'Your question' }).fill('Why does cart restart?');
  await page.getByRole('button', { name: 'Ask', exact: true }).click();
  await page.getByText(`The container ran out of memory. ${markup}`).waitFor();
  await page.getByText(/"memory":"64Mi"/).waitFor();
  expect(await page.locator('[src*="evil"], [href*="evil"]').count()).toBe(0);
  await page.getByText('Health and recent changes').click();
  await page.getByText(/Deployment shop\/cart has \d of \d replicas ready/).waitFor();

  await page.getByLabel('Follow-up question').fill('Does that affect search?');
  await page.getByRole('button', { name: 'Ask', exact: true }).click();
  await page.getByText(/Deployment shop\/search in cluster/).waitFor();
  await page.screenshot({ path: join(getScreenshotDir(), 'ask.png'), fullPage: true });

  await page.getByRole('button', { name: 'Open an incident' }).click();
  const dialog = page.getByRole('dialog');
  expect(await dialog.getByLabel('Workload').inputValue()).toBe('search');
  await dialog.getByRole('button', { name: 'Create incident' }).click();
  await page.waitForURL(/\/incidents\/\w+/);
  await page.getByRole('link', { name: 'Ask', exact: true }).click();
  await page.getByRole('link', { name: 'Why does cart restart?' }).waitFor();
});
