import { expect, test } from 'vitest';
import { routes } from '../../../src/contracts/api/routes/registry.ts';
import { buildConsoleHeaders } from '../../../src/shared/deployment/console.ts';
import { openSettings, signInToConsole, startDemoServer } from '../../support/browser/demo-server.ts';
import { setUpBrowser, tryOperation } from './browser.ts';

const browser = setUpBrowser();

test('lists every route under the console security policy without contacting another origin', async () => {
  const server = await startDemoServer();
  const { page } = await browser.open();
  const origins = new Set<string>();
  page.on('request', (request) => origins.add(new URL(request.url()).origin));

  const response = await page.goto(`${server.address}/api/docs?url=https://example.com/openapi.json`);
  await page.getByRole('heading', { name: 'Live events' }).waitFor();

  expect(response?.headers()).toMatchObject(buildConsoleHeaders());
  expect(await page.locator('.opblock').count()).toBe(routes.length);
  expect(await tryOperation(page, 'get', '/api/v1/me')).toBe(401);
  // These come from the schemas that the route refers to.
  expect(await page.locator('.opblock.is-open .responses-table:not(.live-responses-table)').innerText()).toContain(
    '"roles"',
  );
  expect(await page.locator('.errors-wrapper').count()).toBe(0);
  expect([...origins]).toEqual([server.address]);
});

test('opens from the console and sends requests as the signed-in user', async () => {
  const server = await startDemoServer();
  const { page } = await browser.open({ colorScheme: 'dark' });
  await signInToConsole(page, server);
  await openSettings(page, 'API');

  expect(await tryOperation(page, 'get', '/api/v1/me')).toBe(200);
  expect(await tryOperation(page, 'post', '/api/v1/live/tickets')).toBeLessThan(300);
  await page.getByRole('button', { name: 'Authorize', exact: true }).click();
  await page.getByText('Available authorizations').waitFor();
});
