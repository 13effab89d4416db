import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import pLimit from 'p-limit';
import type { Browser, Page } from 'playwright-core';
import * as z from 'zod';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { ProbeOf } from '../../contracts/probes/manifest.ts';
import type { PageObservation } from '../../contracts/probes/observations.ts';
import type { Prober } from '../../core/platform/ports/probes.ts';
import { createTargetError, withTimeout } from './network.ts';

/** `browser` is an executable or the URL of a remote DevTools endpoint. By default, an installed browser is used. */
export interface BrowserOptions {
  browser?: string | undefined;
  sandbox: boolean;
  /** Starts a proxy for all requests of an installed browser. */
  startProxy?: () => Promise<{ url: string; close(): Promise<void> }>;
  /** Runs once a remote browser is connected, before it opens a page. */
  onConnect?: (browser: Browser) => Promise<void>;
  /** Runs before a page loads. The function that it returns throws if the page's content must be discarded. */
  watchPage?: (page: Page) => () => Promise<void>;
}

/** Whether `browser` is a DevTools URL instead of an executable. */
export const isRemoteBrowser = (browser: string): boolean => /^(?:ws|http)s?:/.test(browser);

const maxPages = 6;
const maxErrors = 20;
const maxTextLength = 500_000;
const launchTimeoutMs = 60_000;
/** How long a loaded page may take to show its content. */
const maxRenderWaitMs = 5000;
/** The browser did not send the request, so these say nothing about the service. */
const refusalCodes = ['ERR_UNSAFE_PORT', 'ERR_BLOCKED_BY_CLIENT'];
const programs = ['chromium-headless-shell', 'google-chrome', 'google-chrome-stable', 'chromium', 'chromium-browser'];
const macPaths = ['Google Chrome', 'Chromium'].map((name) => `/Applications/${name}.app/Contents/MacOS/${name}`);

// These expressions run in the page.
const visibleText = `(document.body?.innerText ?? '')`;
const hasContent = `(function hasContent(root) {
  return [...root.querySelectorAll('*')].some((element) => {
    if (element.shadowRoot && hasContent(element.shadowRoot)) return true;
    const { width, height } = element.getBoundingClientRect();
    if (width < 2 || height < 2 || !element.checkVisibility({ opacityProperty: true, visibilityProperty: true })) return false;
    if (element.matches('img, svg, canvas, video, iframe, frame, embed, object, input, button')) return true;
    return [...element.childNodes].some((node) => node.nodeType === Node.TEXT_NODE && node.data.trim() !== '');
  });
})(document)`;
const readContent = `({
  isBlank: !${hasContent},
  text: ${visibleText}.slice(0, ${maxTextLength}),
  dom: (document.documentElement?.outerHTML ?? '').slice(0, ${maxTextLength}),
})`;
const Content = z.object({
  isBlank: z.boolean(),
  text: z.string().max(maxTextLength),
  dom: z.string().max(maxTextLength),
});

/** Creates the browser probe. Concurrent probes share one browser, which is closed after the last of them. */
export function createPageRenderer(options: BrowserOptions): Prober['render'] {
  const limit = pLimit(maxPages);
  let shared: Promise<Browser> | undefined;
  let users = 0;
  return async (probe, seconds) => {
    shared ??= openBrowser(options);
    users += 1;
    let browser: Browser | undefined;
    try {
      browser = await shared;
      return await limit(render, browser, probe, seconds, options);
    } finally {
      users -= 1;
      if (users === 0) {
        shared = undefined;
        await browser?.close();
      }
    }
  };
}

/** Returns the path of an installed Chrome or Chromium. */
export function findBrowser(): string | undefined {
  const directories = (process.env.PATH ?? '').split(delimiter).filter(Boolean);
  return [...programs.flatMap((name) => directories.map((directory) => join(directory, name))), ...macPaths].find(
    existsSync,
  );
}

async function openBrowser({
  browser = findBrowser(),
  sandbox,
  startProxy,
  onConnect,
}: BrowserOptions): Promise<Browser> {
  const hint = 'Install Chrome or Chromium, or set MENDGATE_BROWSER to its path or DevTools URL.';
  if (browser === undefined) throw new MendgateError('Unavailable', 'no browser found', hint);
  const { chromium } = await import('playwright-core');
  const proxy = await startProxy?.();
  try {
    if (isRemoteBrowser(browser)) {
      const connected = await chromium.connectOverCDP(browser, { timeout: launchTimeoutMs });
      await onConnect?.(connected).catch((error) => connected.close().then(() => Promise.reject(error)));
      return connected;
    }
    // The process has its own signal handlers. The browser exits when its pipe closes.
    const signals = { handleSIGINT: false, handleSIGTERM: false, handleSIGHUP: false };
    const launched = await chromium.launch({
      // By default, Chromium bypasses a proxy for loopback and link-local addresses.
      ...(proxy && { proxy: { server: proxy.url, bypass: '<-loopback>' } }),
      executablePath: browser,
      chromiumSandbox: sandbox,
      timeout: launchTimeoutMs,
      ...signals,
    });
    return launched.once('disconnected', () => proxy?.close());
  } catch (error) {
    await proxy?.close();
    // The error can quote the URL, which may contain a token.
    if (isRemoteBrowser(browser))
      throw new MendgateError(
        'Unavailable',
        'cannot connect to the remote browser',
        'Check its DevTools URL and that it is running.',
      );
    const needsSandbox = /sandboxing failed|No usable sandbox/i.test(String(error));
    throw new MendgateError(
      'Unavailable',
      `cannot open the browser: ${getFirstLine(error)}`,
      needsSandbox ? 'Enable user namespaces, or set MENDGATE_BROWSER_SANDBOX=off if you trust the pages.' : hint,
    );
  }
}

const getFirstLine = (error: unknown): string => (error as Error).message.split('\n', 1).join('');

async function render(
  browser: Browser,
  probe: ProbeOf<'browser'>,
  seconds: number,
  { watchPage }: BrowserOptions,
): Promise<PageObservation> {
  let opened: Page | undefined;
  try {
    const page = await browser.newPage({ ignoreHTTPSErrors: probe.insecure ?? false, acceptDownloads: false });
    opened = page;
    page.setDefaultTimeout(0);
    const check = watchPage?.(page);
    const waitMs = Math.min(maxRenderWaitMs, (seconds * 1000) / 4);
    return await withTimeout(seconds, () => capture(page, probe, waitMs).finally(check));
  } catch (error) {
    if (error instanceof MendgateError) throw error;
    const message = getFirstLine(error);
    const code = /net::(\w+)/.exec(message)?.[1];
    if (code !== undefined && !refusalCodes.includes(code)) throw createTargetError(code, code);
    if ((error as NodeJS.ErrnoException).code === 'ETIMEDOUT') throw error;
    throw new MendgateError('Unavailable', `cannot read the page: ${message}`, 'Probe again, or use an http probe.');
  } finally {
    await opened?.close().catch(() => undefined);
  }
}

async function capture(page: Page, { url, contains }: ProbeOf<'browser'>, waitMs: number): Promise<PageObservation> {
  const errors: string[] = [];
  const record = (text: string) => {
    if (errors.length < maxErrors) errors.push(text.slice(0, 2000));
  };
  page.on('pageerror', ({ name, message }) => record(`Uncaught ${name}: ${message}`));
  page.on('console', (entry) => {
    if (entry.type() === 'error') record(`${entry.text()} ${entry.location().url}`);
  });
  // A script can redirect to an error page, so the status is that of the last document.
  let status = 200;
  page.on('response', (response) => {
    if (response.request().isNavigationRequest() && response.frame() === page.mainFrame()) status = response.status();
  });
  const startedAt = performance.now();
  await page.goto(url, { waitUntil: 'domcontentloaded' });
  // One slow image must not fail the probe.
  await page.waitForLoadState('load', { timeout: waitMs }).catch(() => undefined);
  const latencyMs = performance.now() - startedAt;
  const isReady = contains === undefined ? hasContent : `${visibleText}.includes(${JSON.stringify(contains)})`;
  // `waitForFunction` uses eval, which a Content Security Policy can forbid.
  const deadline = performance.now() + waitMs;
  while (!(await page.evaluate(isReady).catch(() => false)) && performance.now() < deadline)
    await page.waitForTimeout(100);
  const content = Content.parse(await page.evaluate(readContent));
  return { ...content, latencyMs, status, errors, screenshot: await page.screenshot() };
}
