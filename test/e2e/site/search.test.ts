// Uses the search of the documentation site in Chromium. Run `npm run site` first.
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { serve } from '@hono/node-server';
import { serveStatic } from '@hono/node-server/serve-static';
import { Hono } from 'hono';
import type { Browser, Page } from 'playwright-core';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { launchBrowser } from '../../support/browser/launch.ts';
import { root } from '../../support/source-files.ts';

let browser: Browser;
let origin: string;

beforeAll(async () => {
  browser = await launchBrowser();
  const site = new Hono().use(serveStatic({ root: join(root, 'tools/site/dist') }));
  const server = serve({ fetch: site.fetch, hostname: '127.0.0.1', port: 0, overrideGlobalObjects: false });
  await once(server, 'listening');
  origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return async () => {
    await browser.close();
    server.close();
  };
});

/** Opens the front page, and types a query in its search dialog. */
async function search(query: string): Promise<Page> {
  const page = await browser.newPage();
  onTestFinished(() => page.close());
  await page.goto(origin);
  await page.getByRole('button', { name: 'Search' }).click();
  await page.getByRole('dialog').locator('input').fill(query);
  return page;
}

test.each([
  ['datadog webhook', 'alert-vendors'],
  ['webhook datadog', 'alert-vendors'],
  ['slack approval', 'channels'],
  ['approval slack', 'channels'],
  ['bedrock cost', 'aws-costs'],
  ['cost bedrock', 'aws-costs'],
  // These words are in different sections of the page.
  ['gunzip acknowledge', 'manage-incidents'],
])('a search for "%s" leads to the guide %s', async (query, guide) => {
  const page = await search(query);
  const path = `/docs/guides/${guide}`;
  const result = page.getByRole('dialog').locator(`a[href="${path}.html"]`).first();
  const title = String(await result.textContent()).trim();
  await result.click();
  // Rspress removes the extension from the address after the page has loaded.
  await page.waitForURL(`${origin}${path}*`);
  expect(await page.title()).toContain(title);
});
