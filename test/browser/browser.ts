import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import axe from 'axe-core';
import type { Browser, BrowserContextOptions, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, onTestFinished } from 'vitest';
import type { IncidentOverview } from '../../src/contracts/incidents/overview.ts';
import { launchBrowser } from './launch.ts';

/** Runs axe and returns serious and critical accessibility violations. */
export async function findAccessibilityViolations(page: Page): Promise<string[]> {
  const options: axe.RunOptions = {
    resultTypes: ['violations'],
  };
  if (await page.evaluate('typeof axe === "undefined"')) await page.evaluate(axe.source);
  const results = (await page.evaluate(`axe.run(document, ${JSON.stringify(options)})`)) as axe.AxeResults;
  return results.violations
    .filter(({ impact }) => impact === 'serious' || impact === 'critical')
    .flatMap(({ id, help, nodes }) => nodes.map((node) => `${id}: ${help}: ${node.html.slice(0, 200)}`));
}

/** Returns `$SCREENSHOTS` or a new temporary directory. */
export const getScreenshotDir = (): string =>
  process.env.SCREENSHOTS ?? mkdtempSync(join(tmpdir(), 'mendgate-screens-'));

/** Launches one browser per test file. Each page gets its own context, so cookies are not shared. */
export function setUpBrowser(): { open(options?: BrowserContextOptions): Promise<MonitoredPage> } {
  let browser: Browser;
  beforeAll(async () => {
    browser = await launchBrowser();
  });
  afterAll(() => browser.close());
  return {
    async open(options = {}) {
      const context = await browser.newContext({
        viewport: { width: 1440, height: 900 },
        reducedMotion: 'reduce',
        ...options,
      });
      const view = monitorPage(await context.newPage());
      onTestFinished(async ({ task }) => {
        // On failure, save a screenshot and print the page's errors.
        if (task.result?.state === 'fail' && !view.page.isClosed()) {
          const path = join(mkdtempSync(join(tmpdir(), 'mendgate-failed-')), 'page.png');
          await view.page.screenshot({ path });
          console.info(`${task.name}: ${view.page.url().split('#')[0]}, see ${path}`, view.errors);
        }
        // Ignore errors from route handlers that are still running when the page closes.
        if (!view.page.isClosed()) await view.page.unrouteAll({ behavior: 'ignoreErrors' });
        await context.close();
      });
      return view;
    },
  };
}

export interface MonitoredPage {
  readonly page: Page;
  /** Uncaught exceptions and console errors or warnings, including CSP violations and failed requests. */
  readonly errors: string[];
  /** Non-GET requests sent by the page. */
  readonly writeRequests: { method: string; path: string }[];
}

function monitorPage(page: Page): MonitoredPage {
  // The timeout only detects hangs. These tests do not measure speed.
  page.setDefaultTimeout(60_000);
  const errors: string[] = [];
  const writeRequests: MonitoredPage['writeRequests'] = [];
  page.on('pageerror', (error) => errors.push(`crash: ${error.message}`));
  page.on('console', (message) => {
    if (message.type() === 'error' || message.type() === 'warning') errors.push(message.text());
  });
  page.on('request', (request) => {
    if (request.method() !== 'GET')
      writeRequests.push({ method: request.method(), path: new URL(request.url()).pathname });
  });
  return { page, errors, writeRequests };
}

export const phone: BrowserContextOptions = { viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true };

/** Waits until the incident page shows a state. */
export const waitForIncidentState = (page: Page, state: IncidentOverview['state']): Promise<void> =>
  page.locator(`.mg-incident[data-state="${state}"]`).waitFor();

/** Simulates a proxy without WebSocket support, which forces polling. Call before navigating. */
export const blockWebSocket = (page: Page): Promise<void> =>
  page.routeWebSocket(/\/live/, (socket) => void socket.close());

/** Asserts that the page logged no errors other than the expected ones. */
export function expectNoPageErrors({ errors }: MonitoredPage, ...expected: RegExp[]): void {
  expect(errors.filter((text) => !expected.some((pattern) => pattern.test(text)))).toEqual([]);
}

/** Runs an operation with "Try it out" on the API docs page and returns the HTTP status shown. */
export async function tryOperation(page: Page, method: 'get' | 'post', path: string): Promise<number> {
  const operation = page.locator(`.opblock-${method}:has([data-path="${path}"])`);
  await operation.locator('.opblock-summary-method').click();
  await operation.getByRole('button', { name: 'Try it out' }).click();
  await operation.getByRole('button', { name: 'Execute' }).click();
  const status = await operation.locator('.live-responses-table tbody .response-col_status').textContent();
  return Number.parseInt(status ?? '', 10);
}

/** Drops files, given by name, on the upload page. */
export async function dropFiles(page: Page, files: Record<string, string | Buffer>): Promise<void> {
  const encoded = Object.entries(files).map(([name, content]) => [name, Buffer.from(content).toString('base64')]);
  const dataTransfer = await page.evaluateHandle(`{
    const transfer = new DataTransfer();
    for (const [name, data] of ${JSON.stringify(encoded)})
      transfer.items.add(new File([Uint8Array.from(atob(data), (char) => char.charCodeAt(0))], name));
    transfer;
  }`);
  await page.getByText('Drop files here').dispatchEvent('drop', { dataTransfer });
}
