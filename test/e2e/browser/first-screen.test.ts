import { join } from 'node:path';
import type { BrowserContextOptions, Locator, Page } from 'playwright-core';
import { expect, test } from 'vitest';
import { DemoScenario } from '../../../src/contracts/api/demo.ts';
import type { IncidentDetails } from '../../../src/contracts/api/incidents.ts';
import { createSignInCode } from '../../../src/core/platform/access/auth/tokens.ts';
import { safetyLevelLabels } from '../../../src/views/remediation/safety.ts';
import { startDemoServer, startOutage } from '../../support/server/demo.ts';
import { type HttpTestServer, startTestServer } from '../../support/server/http.ts';
import { listPendingApprovals } from '../../support/server/pending-approvals.ts';
import { tenant } from '../../support/server/test-server.ts';
import { inAssistantMode } from '../../support/server/user-steps.ts';
import { propose } from '../../support/submitted-plans.ts';
import { getScreenshotDir, isOnScreen, phone, setUpBrowser } from './browser.ts';

const browser = setUpBrowser();

async function signIn(server: HttpTestServer, options: BrowserContextOptions = {}): Promise<Page> {
  const { page } = await browser.open({ ...phone, ...options });
  const by = { kind: 'system', id: 'test' } as const;
  const { code } = await createSignInCode(server.ports, { tenant, user: 'ada', seconds: 600, by });
  await page.clock.setFixedTime(server.now());
  await page.goto(`${server.address}/sign-in#${code}`);
  await page.getByRole('button', { name: 'Refresh the list' }).waitFor();
  return page;
}

/** Starts an outage, and signs in on a phone as the approver who got its email. */
async function openOutage(
  scenario: DemoScenario,
  options: BrowserContextOptions = {},
  config?: typeof inAssistantMode,
) {
  const server = await startDemoServer({ ...(config && { config }), usersWithEmail: ['ada'], outage: scenario });
  await startOutage(server, scenario);
  const link = await server.until('the email', async () => /\/decide#\S+/.exec(server.mailbox[0]?.text ?? '')?.[0]);
  const { id } = await server.incident();
  const page = await signIn(server, options);
  return { page, id, urls: { incident: `${server.address}/incidents/${id}`, link: server.address + link } };
}

const getButton = (page: Page, name: string) => page.getByRole('button', { name, exact: true });

async function expectOnFirstScreen(element: Locator, name: string): Promise<void> {
  const page = element.page();
  await element.waitFor();
  await page.evaluate('document.fonts.ready');
  await page.screenshot({ path: join(getScreenshotDir(), `first-screen-${name}.png`) });
  expect.soft(await isOnScreen(element), `${element} is on the first screen of ${name}`).toBe(true);
  expect.soft(await page.evaluate('[scrollY, document.documentElement.scrollWidth]'), name).toEqual([0, 390]);
}

const rating = new RegExp(`^(${Object.values(safetyLevelLabels).join('|')})$`);

for (const scenario of DemoScenario.options)
  test(`a phone shows the decision about the ${scenario} outage without scrolling`, {
    tags: scenario === 'config' ? ['smoke'] : [],
  }, async () => {
    const { page, urls } = await openOutage(scenario);
    for (const [name, url] of Object.entries(urls)) {
      await page.goto(url);
      const decision = getButton(page, scenario === 'input' ? 'Build the plan' : 'Approve');
      await expectOnFirstScreen(decision, `${scenario}-${name}`);
      const panel = page.locator('.mg-panel');
      for (const text of ['Now', 'Why', 'Fix', 'Details', rating])
        expect.soft(await panel.getByText(text, { exact: true }).count(), `${text} on ${name}`).toBe(1);
      const text = (await panel.textContent()) ?? '';
      expect.soft(text).not.toMatch(/\brisk\b|confidence|dry run/i);
      expect.soft(text.match(/LLM|the model/g)?.length ?? 0, 'marks of the model').toBe(scenario === 'feed' ? 1 : 0);
      if (name === 'incident') expect.soft(await isOnScreen(getButton(page, 'Acknowledge'))).toBe(true);
    }
  });

test.for([
  ['memory', ['Copy the command of step 1', 'I ran it']],
  // A warning must come before the command, and leaves no room for the answers.
  ['image', ['Copy the command of step 1']],
] as const)('a phone shows the command that a user runs for the %s outage', async ([scenario, buttons]) => {
  const { page, urls } = await openOutage(scenario, {}, inAssistantMode);
  for (const [name, url] of Object.entries(urls)) {
    await page.goto(url);
    for (const button of buttons) await expectOnFirstScreen(getButton(page, button), `${scenario}-by-user-${name}`);
  }
});

test('long texts and a long diff are cut so that Approve stays on the first screen', async () => {
  const { page, id, urls } = await openOutage('memory');
  const long = 'x'.repeat(900);
  const lines = Array.from({ length: 60 }, (_, index) => `+setting${index}: ${long}`);
  await page.route(`**/api/v1/incidents/${id}`, async (route) => {
    const details = (await (await route.fetch()).json()) as IncidentDetails;
    details.overview.title = long.slice(0, 80);
    details.overview.evidence = [{ type: 'log', caption: 'From the log', lines: [long] }];
    for (const { plan } of details.proposals)
      Object.assign(plan, { title: long, diff: lines.join('\n'), diffParts: [{ step: 0, lines }] });
    await route.fulfill({ json: details });
  });
  await page.goto(urls.incident);
  await expectOnFirstScreen(getButton(page, 'Approve'), 'long');

  const diff = page.getByRole('region', { name: 'Change to approve' });
  expect(await diff.textContent()).not.toContain('setting59');
  await getButton(page, 'Show the whole diff').tap();
  await diff.getByText(`setting59: ${long}`).waitFor();
  expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(390);
});

test("the times in a sentence are in the browser's time zone", async () => {
  const { page, urls } = await openOutage('config', { timezoneId: 'Asia/Tokyo' });
  for (const url of Object.values(urls)) {
    await page.goto(url);
    await getButton(page, 'Approve').waitFor();
    const text = await page.locator('.mg-panel').textContent();
    expect(text).toMatch(/ 1[67]:\d\d GMT\+9/);
    expect(text).not.toContain('UTC');
  }
  await page.getByText('Details', { exact: true }).tap();
  await page.getByText(/^2026-03-01 17:\d\d:\d\d GMT\+9$/).waitFor();
});

test('of several plans, one that has another reason shows its own Why', async () => {
  const server = await startTestServer();
  const proposals = [
    propose('workload.restart', 'web'),
    { ...propose('workload.restart', 'search'), reason: 'Its cache is stale' },
  ];
  await server.send('POST', '/api/v1/proposals', {
    as: 'bob',
    body: { cluster: 'demo', namespace: 'shop', proposals },
  });
  await server.until('two plans', async () => (await listPendingApprovals(server.ports.store, tenant))[1]);
  const page = await signIn(server);
  await page.goto(`${server.address}/incidents/${(await server.incident()).id}`);
  await getButton(page, 'Approve').nth(1).waitFor();
  await page.screenshot({ path: join(getScreenshotDir(), 'first-screen-two-plans.png'), fullPage: true });
  const answers = page.locator('.mg-answer');
  expect(await answers.getByRole('term').allTextContents()).toEqual(['Why', 'Fix', 'Why', 'Fix']);
  expect((await answers.allTextContents()).join()).toMatch(/Its cache is stale[^,]*,Fix[^,]*search/);
});
