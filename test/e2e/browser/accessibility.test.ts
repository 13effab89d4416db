import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { describe, expect, test } from 'vitest';
import { addHistory, type DemoServer, signInToConsole } from '../../support/browser/demo-server.ts';
import { allowPageErrors, failedRequest, findAccessibilityViolations, setUpBrowser } from './browser.ts';
import { startDemoServerWithLlm } from './scripted-model.ts';

const browser = setUpBrowser();
const folder = process.env.SCREENSHOTS;
const widths = [390, 1024, 1440] as const;
const themes = ['light', 'dark'] as const;
/** The themes share their markup and the widths share their colors, so two combinations cover both. */
const audited = ['1440-light', '390-dark'];

interface Screen {
  name: string;
  path: string;
  /** Text that appears when the screen has loaded. */
  ready: RegExp;
  after?: (page: Page) => Promise<void>;
}

function listScreens(incident: string): Screen[] {
  const tabPath = (tab: string) => `/incidents/${incident}/${tab}`;
  return [
    { name: 'no-matches', path: '/incidents?q=nothing-like-this', ready: /No matching incidents/ },
    { name: 'questions', path: tabPath('overview'), ready: /cited by/ },
    {
      name: 'llm-and-postmortem',
      path: tabPath('timeline'),
      ready: /Approval requested/,
      after: async (page) => {
        await page.getByText('Prompt and reply').first().click();
        await page.getByRole('button', { name: 'Postmortem draft' }).click();
        await page.getByText('Action items').waitFor();
      },
    },
    { name: 'analytics', path: '/analytics', ready: /Best fix/ },
    { name: 'llm-usage', path: '/settings/llm', ready: /By model tier/ },
    { name: 'search', path: '/knowledge/search?q=OOMKilled', ready: /best match first/ },
    {
      name: 'document',
      path: '/knowledge/search?q=OOMKilled',
      ready: /best match first/,
      after: async (page) => {
        await page.getByRole('tabpanel').getByRole('link').first().click();
        await page.locator('[aria-current="location"]').waitFor();
      },
    },
    { name: 'documents', path: '/knowledge/documents?type=incident', ready: /postmortems/ },
    {
      name: 'upload',
      path: '/knowledge/upload',
      ready: /Drop files here/,
      after: (page) =>
        page
          .getByText(/: completed/)
          .first()
          .click(),
    },
    { name: 'fixes', path: '/analytics/fixes', ready: /By cause/ },
    { name: 'unknown', path: '/incidents/01KNOTHING', ready: /Incident not found/ },
    { name: 'approvals', path: '/approvals', ready: /^Why$/ },
    {
      name: 'dialog',
      path: '/approvals',
      ready: /^Why$/,
      after: async (page) => {
        await page.getByRole('button', { name: 'Approve' }).click();
        await page.getByRole('dialog').getByText('Plan hash').waitFor();
      },
    },
    { name: 'runbooks', path: '/runbooks', ready: /No runbooks found/ },
    { name: 'runbook-editor', path: '/runbooks/_new', ready: /No errors/ },
    {
      name: 'palette',
      path: '/approvals',
      ready: /^Why$/,
      after: (page) => page.keyboard.press('Control+k'),
    },
    { name: 'integrations', path: '/settings/integrations', ready: /^1 dead letter$/ },
    { name: 'projects', path: '/settings/projects', ready: /No projects/ },
    { name: 'users', path: '/settings/users', ready: /^owner$/ },
    { name: 'tokens', path: '/settings/tokens', ready: /this session/ },
    { name: 'ask', path: '/ask', ready: /only you see the answer/ },
    { name: 'silences', path: '/silences', ready: /No suppressed alerts/ },
    { name: 'notes', path: '/notes', ready: /No notes/ },
    { name: 'temporary-changes', path: '/temporary-changes', ready: /Recently ended/ },
    { name: 'executions', path: '/executions', ready: /No executions/ },
    {
      name: 'dead-letter',
      path: '/settings/dead-letters',
      ready: /not replayed/,
      after: async (page) => {
        await page.getByRole('button', { name: /^Open / }).click();
        await page.getByLabel('Payload').waitFor();
      },
    },
    { name: 'settings', path: '/settings', ready: /^Integrations$/ },
    { name: 'approval-rules', path: '/settings/approval-rules', ready: /More options/ },
    {
      name: 'freeze',
      path: '/settings/approval-rules',
      ready: /Change freezes/,
      after: (page) => page.getByRole('button', { name: 'Add freeze' }).click(),
    },
    { name: 'settings-json', path: '/settings/advanced/policy', ready: /can_auto_apply/ },
    {
      name: 'settings-edit',
      path: '/settings/advanced/guardrails',
      ready: /memoryFactor/,
      after: async (page) => {
        await page.getByRole('button', { name: 'Edit' }).click();
        await page.getByLabel('Document (JSON)').fill('{"memoryFactor": 2}');
        await page.getByText(/maxMemoryLimit: /).waitFor();
      },
    },
  ];
}

async function openScreen(page: Page, screen: Screen): Promise<void> {
  // The router is several times faster than loading the console again. Leaving the page first discards its state.
  await page.keyboard.press('Escape');
  await page.evaluate('history.pushState(null, "", "/none")');
  await page.getByText('Page not found').waitFor();
  await page.evaluate(`history.pushState(null, "", ${JSON.stringify(screen.path)})`);
  await page.getByRole('main').getByText(screen.ready).first().waitFor();
  await screen.after?.(page);
  await page.evaluate('document.fonts.ready.then(() => undefined)');
}

const isDark = (page: Page) => page.evaluate('document.body.classList.contains("awsui-dark-mode")');

/** Changes the system color scheme, which the page follows when no theme is saved. */
async function switchTheme(page: Page, theme: (typeof themes)[number]): Promise<void> {
  await page.emulateMedia({ colorScheme: theme });
  await expect.poll(() => isDark(page), { timeout: 120_000 }).toBe(theme === 'dark');
}

/** Returns a screen's accessibility and layout problems. With `$SCREENSHOTS`, saves every width in both themes. */
async function inspectScreen(page: Page, name: string): Promise<string[]> {
  const found: string[] = [];
  for (const width of widths) {
    await page.setViewportSize({ width, height: 900 });
    for (const theme of themes) {
      const variant = `${width}-${theme}`;
      if (!folder && !audited.includes(variant)) continue;
      await switchTheme(page, theme);
      if (folder) await page.screenshot({ path: join(folder, `${name}-${variant}.png`), fullPage: true });
      if (audited.includes(variant))
        found.push(...(await findAccessibilityViolations(page)).map((problem) => `${name} ${variant}: ${problem}`));
    }
    await expect
      .poll(() => page.evaluate('document.documentElement.scrollWidth'), { timeout: 20_000 })
      .toBeLessThanOrEqual(width)
      .catch(() => found.push(`${name} ${width}: the page scrolls sideways`));
  }
  return found;
}

/** Sends an invalid payload and waits for its dead letter. */
async function createDeadLetter(server: DemoServer): Promise<void> {
  expect(await server.sendAlert({ version: '4', alerts: 'none' })).toBe(400);
  const listDeadLetters = () => server.get<{ items: { id: string }[] }>('/api/v1/dead-letters');
  await expect.poll(async () => (await listDeadLetters()).items.length, { timeout: 120_000 }).toBe(1);
}

describe('every screen', () => {
  test('has no serious accessibility violations in either theme on desktop or mobile', async () => {
    const server = await startDemoServerWithLlm();
    const { incident } = await server.waitForApprovalRequest();
    await server.send('POST', `/api/v1/incidents/${incident}/questions`, { text: 'Why does it restart?' });
    await addHistory(server);
    await createDeadLetter(server);
    const screens = listScreens(incident);
    const { page } = await browser.open();
    // One screen is for an unknown incident.
    allowPageErrors(page, failedRequest(404));
    await signInToConsole(page, server);
    const found: string[] = [];
    for (const screen of screens) {
      await openScreen(page, screen);
      found.push(...(await inspectScreen(page, screen.name)));
    }
    expect(found).toEqual([]);
  }, 900_000);
});

test('the check detects low contrast and an unlabeled button (positive control)', async () => {
  const { page } = await browser.open();
  await page.setContent(
    '<html lang="en"><title>x</title><main><p style="color:#ccc;background:#fff">hardly</p><button></button></main></html>',
  );
  const found = (await findAccessibilityViolations(page)).map((violation) => violation.split(':')[0]);
  expect(found).toEqual(expect.arrayContaining(['color-contrast', 'button-name']));
});
