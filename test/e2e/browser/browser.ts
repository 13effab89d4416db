import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import axe from 'axe-core';
import type { Browser, BrowserContextOptions, Locator, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, onTestFinished } from 'vitest';
import type { IncidentOverview } from '../../../src/contracts/incidents/overview.ts';
import { launchBrowser } from '../../support/browser/launch.ts';
import { getRunDirectory } from '../../support/run-directory.ts';

const allowedErrors = new WeakMap<Page, RegExp[]>();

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

/** Returns `$SCREENSHOTS`, or else a directory that is removed at the end of the run. */
export const getScreenshotDir = (): string => process.env.SCREENSHOTS ?? getRunDirectory();

/**
 * Launches one browser per test file. Each page gets its own context, so cookies are not shared. A test fails if one of
 * its pages has an error that it has not passed to {@link allowPageErrors}.
 */
export function setUpBrowser(): { open(options?: BrowserContextOptions): Promise<MonitoredPage> } {
  let browser: Browser;
  beforeAll(async () => {
    browser = await launchBrowser();
  });
  afterAll(() => browser.close());
  const views: MonitoredPage[] = [];
  // This hook runs before the servers stop, which would cause errors.
  afterEach(() => {
    const listUnexpected = ({ page, errors }: MonitoredPage) =>
      errors.filter((text) => !allowedErrors.get(page)?.some((pattern) => pattern.test(text)));
    expect(views.splice(0).flatMap(listUnexpected), 'page errors').toEqual([]);
  });
  return {
    async open(options = {}) {
      const context = await browser.newContext({
        viewport: { width: 1440, height: 900 },
        reducedMotion: 'reduce',
        ...options,
      });
      const view = monitorPage(await context.newPage());
      views.push(view);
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
  /** The types of the browser's own dialogs that the page has opened. They are accepted unless `answer` says otherwise. */
  readonly prompts: { types: string[]; answer: 'accept' | 'dismiss' };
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
  const prompts: MonitoredPage['prompts'] = { types: [], answer: 'accept' };
  page.on('dialog', (dialog) => {
    prompts.types.push(dialog.type());
    return dialog[prompts.answer]();
  });
  // A page learns from a 401 that nobody is signed in.
  allowPageErrors(page, failedRequest(401));
  return { page, errors, writeRequests, prompts };
}

export const phone: BrowserContextOptions = { viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true };

/** Whether an element is entirely visible without scrolling. */
export async function isOnScreen(element: Locator): Promise<boolean> {
  const box = await element.boundingBox();
  return box !== null && box.y >= 0 && box.y + box.height <= (element.page().viewportSize()?.height ?? 0);
}

/** Waits until the incident page shows a state. */
export const waitForIncidentState = (page: Page, state: IncidentOverview['state']): Promise<void> =>
  page.locator(`.mg-incident[data-state="${state}"]`).waitFor();

/** Simulates a proxy without WebSocket support, which forces polling. Call before navigating. */
export const blockWebSocket = (page: Page): Promise<void> =>
  page.routeWebSocket(/\/live/, (socket) => void socket.close());

/** Matches what the browser and the console log about a request that failed with a status, or with 0 for no response. */
export const failedRequest = (status: number): RegExp =>
  new RegExp(
    `"event":"request_failed".*"status":${status}\\b|^Failed to load resource: .*${status === 0 ? 'net::ERR_' : `status of ${status}`}`,
  );

/** Declares the errors that a test causes on purpose. */
export function allowPageErrors(page: Page, ...patterns: RegExp[]): void {
  allowedErrors.set(page, [...(allowedErrors.get(page) ?? []), ...patterns]);
}

/** Fills in the open dialog, submits it with the button `name`, and waits until it closes. */
export async function submitDialog(page: Page, name: string, values: Record<string, string> = {}): Promise<void> {
  const dialog = page.getByRole('dialog', { name });
  for (const [label, value] of Object.entries(values)) await dialog.getByLabel(label, { exact: true }).fill(value);
  await dialog.getByRole('button', { name }).click();
  await dialog.waitFor({ state: 'hidden' });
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
