import type { RequestListener } from 'node:http';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { expect, test, vi } from 'vitest';
import { ProbeReport } from '../../../src/contracts/probes/report.ts';
import { openSettings, signInToConsole, startDemoServer } from '../../support/browser/demo-server.ts';
import { checkoutQueries, startCheckoutPrometheus } from '../../support/connectors/checkouts.ts';
import { serve, setEnvironment } from '../../support/probes.ts';
import { runCli } from '../../support/process/server-process.ts';
import { findAccessibilityViolations, getScreenshotDir, setUpBrowser } from './browser.ts';

const browser = setUpBrowser();
const screenshots = getScreenshotDir();

async function check(page: Page, name: string): Promise<void> {
  await page.screenshot({ path: join(screenshots, `services-${name}.png`), fullPage: true });
  expect(await findAccessibilityViolations(page)).toEqual([]);
}

test('a manifest added in the console shows its status, history, screenshots and incident', async () => {
  // A server may not connect to the Lambda runtime, for which this one stands.
  const refused = vi.fn<RequestListener>((_, response) => response.end());
  const runtime = await serve(refused);
  const url = await serve((request, response) => {
    if (request.url === '/db') return response.writeHead(503).end('<b>too many connections</b>');
    if (request.url === '/redirect') return response.writeHead(302, { location: runtime }).end();
    return response.setHeader('content-type', 'text/html').end('<h1>Welcome to the shop</h1>');
  });
  const services = [
    { name: 'web', url, probes: [{ type: 'browser', url }] },
    { name: 'db', url: `${url}/db` },
    { name: 'redirect', probes: [{ type: 'browser', url: `${url}/redirect` }] },
  ];
  setEnvironment({ MENDGATE_BROWSER_SANDBOX: 'off', AWS_LAMBDA_RUNTIME_API: new URL(runtime).host });
  const server = await startDemoServer();
  const { page } = await browser.open();
  await signInToConsole(page, server);
  await openSettings(page, 'Services');
  await page.getByRole('button', { name: 'Add manifest' }).click();
  await page.getByRole('textbox', { name: 'Manifest' }).fill(JSON.stringify({ name: 'shop', services }));
  await page.getByRole('button', { name: 'Save manifest' }).click();
  await page.getByRole('navigation', { name: 'Main navigation' }).getByRole('link', { name: 'Services' }).waitFor();
  await page.getByRole('button', { name: 'Probe now' }).click();
  await page.getByRole('img', { name: 'Screenshot web-2.png' }).waitFor({ timeout: 60_000 });
  await page.getByText('<b>too many connections</b>').first().waitFor();
  await check(page, 'report');

  const { stdout } = await runCli(['--data', server.data, 'services', 'run', 'shop', '--format', 'json']);
  const files = `${server.address}/api/v1/service-manifests/shop/runs/${ProbeReport.parse(JSON.parse(stdout)).id}/files`;
  expect((await fetch(`${files}/web-2.png`)).status).toBe(401);
  const dom = await page.request.get(`${files}/redirect-1.dom.txt`, { headers: { 'x-mendgate': 'console' } });
  expect(await dom.text()).toContain('belongs to the Lambda runtime');
  expect(refused).not.toHaveBeenCalled();

  await page.goto(`${server.address}/services/shop`);
  const incident = page.getByRole('row', { name: /^db/ }).getByRole('link', { name: 'View incident' });
  await incident.waitFor();
  await check(page, 'manifest');
  await incident.click();
  await page.getByText('Mendgate has no fix').first().waitFor({ timeout: 60_000 });
  await check(page, 'incident');
});

test('request queries are previewed and saved in the console and the CLI', async () => {
  const server = await startDemoServer();
  const run = (...args: string[]) => runCli(['--data', server.data, ...args]);
  const { url } = await startCheckoutPrometheus(Math.round(Date.now() / 1000), [{ lost: [0.7, 0.7] }]);
  await run(...'integrations set evidence-source metrics --type prometheus --option'.split(' '), `url=${url}`);
  const { page } = await browser.open();
  await signInToConsole(page, server);
  await openSettings(page, 'Services');
  await page.getByRole('button', { name: 'Check a workload' }).click();
  const { totalQuery, errorQuery } = checkoutQueries;
  const values = {
    Namespace: 'shop',
    'Workload or Service': 'cart',
    'All requests': totalQuery,
    'Failed requests': errorQuery,
  };
  for (const [name, value] of Object.entries(values)) await page.getByRole('textbox', { name }).fill(value);
  await page.getByRole('button', { name: 'Preview' }).click();
  await page.getByText('Now: 168 of 240 requests failed (70 %)').waitFor();
  await check(page, 'request-preview');
  await page.getByRole('button', { name: 'Save queries' }).click();
  await page.getByRole('row', { name: /Workload shop\/cart/ }).waitFor();
  await check(page, 'request-queries');

  const tryQueries = (total: string) =>
    run(...'services requests cart -n shop --save --error-query'.split(' '), errorQuery, '--total-query', total);
  expect(await tryQueries('rate(typo[5m])')).toMatchObject({ code: 1, stdout: expect.stringContaining('not saved') });
  const { stdout } = await tryQueries('rate(checkouts_total[5m])');
  expect(stdout).toMatch(/outcome: lost, paid.*Saved the queries in version 2/s);
  expect(JSON.parse((await run('config', 'get', 'probes')).stdout).document.verify).toHaveLength(1);
});
