import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import type { Page } from 'playwright-core';
import { expect, test } from 'vitest';
import { uploadPartBytes } from '../../../src/contracts/knowledge/ingestion.ts';
import { signInToConsole, startDemoServer } from '../../support/browser/demo-server.ts';
import {
  allowPageErrors,
  dropFiles,
  failedRequest,
  findAccessibilityViolations,
  getScreenshotDir,
  setUpBrowser,
} from './browser.ts';
import { markup } from './scripted-model.ts';

const browser = setUpBrowser();
const selectedPassage = '[aria-current="location"]:focus';

async function selectType(page: Page, type: string): Promise<void> {
  await page.getByRole('button', { name: /^Type/ }).click();
  await page.getByRole('option', { name: type }).click();
}

async function openDemo() {
  const server = await startDemoServer();
  const { incident } = await server.waitForApprovalRequest();
  const view = await browser.open();
  await signInToConsole(view.page, server);
  return { ...view, address: server.address, incident };
}

test('dropped files of every format are stored, and duplicates and bad files are named', async () => {
  const view = await openDemo();
  const { page, address } = view;
  const files = {
    'notes.md': '# Billing\n\nRestart the invoice worker.',
    'notes.txt': 'Page the billing team after ten minutes.',
    'two-parts.html': `<!--${' '.repeat(uploadPartBytes)}--><h1>Ledger</h1><p>The ledger has two replicas.</p>`,
    'worker.log.gz': gzipSync('2026-01-05T10:00:00Z ERROR invoice queue is full\n'),
    '2026-01-05.json': JSON.stringify([
      { type: 'message', user: 'U1', ts: '1767607200.000100', text: 'Invoices are late again today.' },
    ]),
    'jira.csv': 'Issue key,Summary,Description\nBILL-1,Late invoices,The worker was stuck\n',
    'servicenow.csv': 'number,short_description,close_notes\nINC9,Ledger down,Replaced the disk\n',
  };
  await page.goto(`${address}/knowledge/upload`);
  await dropFiles(page, {
    ...files,
    'copy.md': files['notes.md'],
    'binary.md': readFileSync(new URL('../../../docs/images/incidents.png', import.meta.url)),
    'empty.md': '',
  });
  for (const name of Object.keys(files))
    await page.getByRole('row', { name: `${name} added 1 document added` }).waitFor();
  await page.getByRole('row', { name: /copy.md duplicate .*Same content as notes.md/ }).waitFor();
  await page.getByRole('row', { name: 'binary.md error' }).waitFor();
  await page.getByText('empty.md: It is empty').waitFor();

  const namesake = { 'notes.md': '# Search\n\nRebuild the index.' };
  await dropFiles(page, namesake);
  await page.getByRole('row', { name: /notes.md error .*Rename the file/ }).waitFor();
  await page.getByRole('checkbox', { name: 'Replace earlier files' }).check();
  await dropFiles(page, namesake);
  await page.getByRole('row', { name: 'notes.md updated' }).waitFor();

  await page.getByRole('button', { name: 'Options for ticket exports' }).click();
  await page.getByLabel('Key column').fill('Ref');
  await dropFiles(page, { 'desk.csv': 'Ref,Title\nA-1,Disk full\nA-2,Pool stuck\n' });
  await page.getByRole('row', { name: 'desk.csv added 2 documents added' }).waitFor();
  await page.getByRole('tab', { name: 'Files' }).click();
  const file = page.getByRole('table', { name: 'Files', exact: true }).getByRole('row', { name: 'desk.csv' });
  await file.getByRole('button', { name: 'Delete desk.csv' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Delete' }).click();
  await file.waitFor({ state: 'detached' });
});

test('a search result opens a long document at its passage, until the document is deleted', async () => {
  const view = await openDemo();
  const { page, address } = view;
  const sections = Array.from(
    { length: 120 },
    (_, index) => `## Shard ${index}\n\n${`Check replica ${index} and wait. `.repeat(25)}`,
  );
  const text = ['# Shards', ...sections, `## Last resort\n\nRecalibrate the zeppelin.\n\n~~~\n${markup}\n~~~`].join(
    '\n\n',
  );
  await page.goto(`${address}/knowledge/upload`);
  await selectType(page, 'sop');
  await page
    .locator('input[type=file]')
    .setInputFiles({ name: 'shards.md', mimeType: 'text/markdown', buffer: Buffer.from(text) });
  await page.getByText('shards.md: completed').waitFor();

  await page.getByRole('tab', { name: 'Search' }).click();
  await page.getByLabel('Query').fill('recalibrate zeppelin');
  await selectType(page, 'ticket');
  await page.getByText('Nothing relevant').waitFor();
  await selectType(page, 'sop');
  await page.getByRole('link', { name: 'Shards' }).click();
  expect(await page.locator(selectedPassage).textContent()).toContain(markup);
  expect((await page.locator(selectedPassage).boundingBox())?.y).toBeLessThan(900);
  const link = page.url();

  await page.getByRole('link', { name: 'Documents' }).click();
  await selectType(page, 'sop');
  await page.getByRole('button', { name: 'Delete shards.md' }).click();
  expect(await page.getByText('jira.csv').count()).toBe(0);
  await page.getByRole('dialog').getByRole('button', { name: 'Delete' }).click();
  await page.getByText('shards.md').first().waitFor({ state: 'detached' });
  await page.goto(link);
  await page.getByText('Document not found').waitFor();
  allowPageErrors(page, failedRequest(404));
});

test('a page is rendered as Markdown, without HTML, images or links other than HTTP', async () => {
  const { page, address } = await openDemo();
  const text = [
    '# Gondola',
    '**Stop** the gondola with `kubectl delete pod <pod>` in <namespace>, &#x202e;then&colon;',
    '1. Open the [dashboard](https://grafana.example/d/1).\n2. Check https://status.example/now',
    '```sh {onclick="alert(1)"}\nrm /tmp/*/cache/*\n```',
    '| Queue | Limit |\n|---|--:|\n| orders | 10 |',
    '![chart](https://evil.example/a.png) [run](javascript:alert(1)) [near](//evil.example) [own](/settings)',
    'Inline <img src="/b.png"> and <a href="https://user@evil.example">HTML</a>',
  ].join('\n\n');
  await page.goto(`${address}/knowledge/upload`);
  await dropFiles(page, { 'gondola.md': text });
  await page.getByText('gondola.md: completed').waitFor();
  await page.getByRole('tab', { name: 'Documents' }).click();
  await page.getByRole('link', { name: 'Gondola' }).click();
  const passage = page.locator('.mg-markdown');
  await passage.getByRole('cell', { name: 'orders' }).waitFor();
  await page.screenshot({ path: join(getScreenshotDir(), 'markdown.png') });
  expect(await passage.locator('strong, code, pre').allTextContents()).toEqual([
    'Stop',
    'kubectl delete pod <pod>',
    'rm /tmp/*/cache/*',
  ]);
  expect(await passage.textContent()).toContain('in <namespace>, then:');
  expect(await passage.locator('a').allTextContents()).toEqual([
    'dashboard (grafana.example)',
    'https://status.example/now',
  ]);
  expect(await passage.locator('img, [onclick]').count()).toBe(0);
  expect(await findAccessibilityViolations(page)).toEqual([]);
});

test('without an LLM, the plan cites a past incident', async () => {
  const { page, address, incident } = await openDemo();
  await page.goto(`${address}/incidents/${incident}`);
  await page.getByRole('tab', { name: 'Evidence' }).click();
  await page.getByRole('listitem').filter({ hasText: 'cart-out-of-memory.md' }).getByRole('link').first().click();
  await page.locator(selectedPassage).waitFor();
});
