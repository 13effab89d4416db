import { describe, expect, test } from 'vitest';
import type { IncidentDetails } from '../../../src/contracts/api/incidents.ts';
import { openSettings, shareDemoServer, signInToConsole, startDemoServer } from '../../support/browser/demo-server.ts';
import { allowPageErrors, blockWebSocket, failedRequest, setUpBrowser } from './browser.ts';

const browser = setUpBrowser();
const getServer = shareDemoServer();
const rightToLeft = String.fromCharCode(0x202e);

describe('error handling', () => {
  test('shows an error only in the section that failed to load or to render', async () => {
    const server = getServer();
    const approvalRequest = await server.waitForApprovalRequest();
    const { page } = await browser.open();
    await signInToConsole(page, server);
    allowPageErrors(page, failedRequest(500));
    let broken = true;
    await page.route('**/log?**', (route) =>
      broken
        ? route.fulfill({
            status: 500,
            json: { type: 'x', title: 'Internal', status: 500, detail: 'the disk is full', hint: 'Make room.' },
          })
        : route.continue(),
    );
    await page.goto(`${server.address}/incidents/${approvalRequest.incident.slice(0, 12)}`);
    await page.waitForURL(`**/incidents/${approvalRequest.incident}/overview`);
    await page.getByRole('heading', { name: 'Other fixes' }).waitFor();
    await page.getByRole('tab', { name: 'Timeline' }).click();
    await page.getByText('The timeline could not be loaded').waitFor();
    await page.getByText('the disk is full. Make room.').waitFor();
    await page.getByRole('button', { name: 'Approve' }).waitFor();
    broken = false;
    await page.getByRole('button', { name: 'Try again' }).click();
    await page.getByText('Incident opened').waitFor();
    expect(await page.getByText('The timeline could not be loaded').count()).toBe(0);

    allowPageErrors(page, /render_failed|RangeError/);
    await page.route('**/log?**', async (route) => {
      const response = await route.fetch();
      const body = (await response.json()) as { items: { at: string }[] };
      // This timestamp passes schema validation but throws when formatted.
      for (const entry of body.items) entry.at = '9999-99-99T99:99:99.999Z';
      await route.fulfill({ response, json: body });
    });
    await page.reload();
    await page.getByText('Timeline could not be displayed').waitFor();
    await page.getByRole('button', { name: 'Approve' }).waitFor();
  });

  test('marks cached data as stale during an outage and recovers automatically', async () => {
    const server = getServer();
    const approvalRequest = await server.waitForApprovalRequest();
    const { page } = await browser.open();
    await blockWebSocket(page);
    await signInToConsole(page, server);
    await page.goto(`${server.address}/incidents/${approvalRequest.incident}`);
    await page.getByRole('button', { name: 'Approve' }).waitFor();
    allowPageErrors(page, failedRequest(0));
    await page.route('**/api/**', (route) => route.abort());
    await page.getByText('may be out of date').first().waitFor({ timeout: 120_000 });
    await page.getByRole('heading', { name: 'cart: OOMKilled', level: 1 }).waitFor();
    await page.unroute('**/api/**');
    await expect.poll(() => page.getByText('may be out of date').count(), { timeout: 120_000 }).toBe(0);
  });

  test('submits decisions even when the browser reports being offline', async () => {
    const server = await startDemoServer();
    const approvalRequest = await server.waitForApprovalRequest();
    const { page } = await browser.open();
    await signInToConsole(page, server);
    await page.evaluate('dispatchEvent(new Event("offline"))');
    await page.getByRole('link', { name: 'Approvals' }).first().click();
    await page.getByRole('button', { name: 'Approve' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Approve' }).click();
    const fetchIncident = () => server.get<{ decisions: unknown[] }>(`/api/v1/incidents/${approvalRequest.incident}`);
    await expect.poll(async () => (await fetchIncident()).decisions.length, { timeout: 120_000 }).toBe(1);
  });

  test('retries a sign-in link after a network error', async () => {
    const server = getServer();
    const { page } = await browser.open();
    allowPageErrors(page, failedRequest(0));
    await page.route('**/api/v1/session', (route) => route.abort());
    await page.goto(await server.createSignInLink());
    await page.getByText(/^Sign-in failed/).waitFor();
    await page.unroute('**/api/v1/session');
    await page.getByRole('button', { name: 'Try again' }).click();
    await page.getByRole('button', { name: 'Refresh the list' }).waitFor();
  });

  test('rejects a used link, accepts a new one in the same tab and redirects once signed in', async () => {
    const server = getServer();
    const { page } = await browser.open();
    const [used, fresh] = [await server.createSignInLink(), await server.createSignInLink()];
    const code = new URL(used).hash.slice(1);
    await fetch(`${server.address}/api/v1/session`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', 'x-mendgate': 'console', origin: server.address },
      body: JSON.stringify({ code }),
    });
    await page.goto(used);
    await page.getByText(/^Sign-in failed/).waitFor();
    await page.goto(fresh);
    await page.getByRole('button', { name: 'Refresh the list' }).waitFor();
    await page.goto(`${server.address}/sign-in`);
    await page.getByRole('button', { name: 'Refresh the list' }).waitFor();
  });

  test('lets an approver reject while a second approval is pending', async () => {
    const server = await startDemoServer({ workflow: { approvals: { low: 1, medium: 2, high: 2, critical: 2 } } });
    const approvalRequest = await server.waitForApprovalRequest();
    const { page } = await browser.open();
    await signInToConsole(page, server);
    await page.goto(`${server.address}/incidents/${approvalRequest.incident}`);
    await page.getByRole('button', { name: 'Approve' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Approve' }).click();
    await page.getByText('You have already approved this plan').waitFor();
    expect(await page.getByRole('button', { name: 'Approve' }).count()).toBe(0);
    await page.getByRole('button', { name: 'Reject' }).click();
    await page.getByRole('dialog').getByRole('textbox').fill('the limit belongs in the chart');
    await page.getByRole('dialog').getByRole('button', { name: 'Reject' }).click();
    const verdicts = async () => {
      const { decisions } = await server.get<{ decisions: { verdict: string }[] }>(
        `/api/v1/incidents/${approvalRequest.incident}`,
      );
      return decisions.map(({ verdict }) => verdict).sort();
    };
    await expect.poll(verdicts, { timeout: 120_000 }).toEqual(['approved', 'rejected']);
  });

  test('lists an alternative and shows an error if it is no longer available', async () => {
    const server = getServer();
    const approvalRequest = await server.waitForApprovalRequest();
    const { page } = await browser.open();
    await signInToConsole(page, server);
    const alternative = {
      id: 'workload.roll-back',
      action: { id: 'workload.roll-back', params: { revision: 1, replicaSet: 'cart-1' }, risk: 'medium' },
      title: 'Roll cart back to revision 1',
      solution: 'Restore the pod template of revision 1.',
      confidence: 0.9,
    };
    // Inject an alternative that the server does not offer.
    await page.route(`**/api/v1/incidents/${approvalRequest.incident}`, async (route) => {
      const response = await route.fetch();
      const body = (await response.json()) as { proposals: { alternatives?: unknown[] }[] };
      for (const proposal of body.proposals) proposal.alternatives = [alternative];
      await route.fulfill({ response, json: body });
    });
    await page.goto(`${server.address}/incidents/${approvalRequest.incident}`);
    await page.getByText(alternative.solution).waitFor();
    allowPageErrors(page, failedRequest(400));
    await page.getByRole('button', { name: `Plan this: ${alternative.title}` }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Plan this' }).click();
    await page
      .getByText(/workload.roll-back is not an alternative to this plan. This plan has no alternatives/)
      .waitFor();
    expect((await server.waitForApprovalRequest()).id).toBe(approvalRequest.id);
  });
});

test('escapes markup, strips bidirectional overrides and truncates long cluster data', async () => {
  const server = getServer();
  const approvalRequest = await server.waitForApprovalRequest();
  const { page } = await browser.open();
  await signInToConsole(page, server);
  const message = `<img src=x onerror="document.title='owned'">${rightToLeft}txet denrut ${'x'.repeat(1_000_000)}`;
  await page.route(`**/api/v1/incidents/${approvalRequest.incident}`, async (route) => {
    const response = await route.fetch();
    const body = (await response.json()) as IncidentDetails;
    Object.assign(body.overview, { title: message, what: message, why: message, done: [message] });
    for (const finding of body.incident.diagnosis?.findings ?? [])
      for (const line of finding.evidence) line.message = message;
    for (const { plan } of body.proposals) {
      plan.title = message;
      plan.diff = `${plan.diff}+${message}\n`;
      for (const line of plan.evidence) line.message = message;
    }
    await route.fulfill({ response, json: body });
  });
  for (const tab of ['overview', 'evidence']) {
    await page.goto(`${server.address}/incidents/${approvalRequest.incident}/${tab}`);
    await page.getByText('<img src=x onerror=').first().waitFor();
    expect(await page.locator('main img[src=x]').count()).toBe(0);
    const text = (await page.locator('main').textContent()) ?? '';
    expect(text).not.toContain(rightToLeft);
    expect(await page.evaluate('document.documentElement.scrollWidth <= innerWidth')).toBe(true);
  }
  expect(await page.title()).toMatch(/ · Mendgate$|^New pending plan$/);
});

describe('keyboard access and permissions', () => {
  test('opens and closes the approval dialog without a mouse', async () => {
    const server = getServer();
    await server.waitForApprovalRequest();
    const { page } = await browser.open();
    await signInToConsole(page, server);
    await page.keyboard.press('Tab');
    expect(await page.evaluate('document.activeElement.textContent')).toContain('Skip to content');
    await page.getByRole('table', { name: 'Incidents' }).focus();
    await page.keyboard.press('ArrowDown');
    await page.keyboard.press('Enter');
    await page.getByRole('heading', { name: 'cart: OOMKilled', level: 1 }).waitFor();
    await page.getByRole('button', { name: 'Approve' }).focus();
    await page.keyboard.press('Enter');
    const dialog = page.getByRole('dialog', { name: 'Approve this plan?' });
    await dialog.waitFor();
    await page.keyboard.press('Escape');
    await dialog.waitFor({ state: 'hidden' });
    expect(await server.waitForApprovalRequest()).toMatchObject({ status: 'pending' });
  });

  test('has shortcuts to search, refresh, create and navigate, and preserves those of the browser', async () => {
    const server = getServer();
    const { page } = await browser.open();
    await signInToConsole(page, server);
    const focused = () => page.evaluate('document.activeElement.getAttribute("aria-label")');
    await page.keyboard.press('/');
    expect(await focused()).toBe('Find incidents');
    await page.keyboard.type('r/');
    expect(await page.getByLabel('Find incidents').inputValue()).toBe('r/');
    await page.getByLabel('Find incidents').fill('');
    await page.getByRole('button', { name: 'Refresh the list' }).focus();
    const refetch = page.waitForRequest((request) => request.url().includes('/api/v1/incidents?'));
    await page.keyboard.press('r');
    await refetch;
    await page.getByRole('link', { name: 'cart: OOMKilled' }).click();
    await page.getByRole('tab', { name: 'Timeline' }).waitFor();
    for (const [key, name] of Object.entries({ n: 'Create incident', '?': 'Keyboard shortcuts' })) {
      await page.keyboard.press(key);
      await page.getByRole('dialog', { name }).getByRole('button').first().press('Escape');
      await page.getByRole('dialog').waitFor({ state: 'hidden' });
      expect(page.url()).toContain('/incidents/');
    }
    await page.keyboard.press('Escape');
    await page.waitForURL('**/incidents');
    await page.keyboard.type('ga');
    await page.waitForURL('**/approvals');
    // Ctrl+R and Ctrl+N must keep their default behavior.
    const notPrevented = `["r", "n"].every((key) =>
      dispatchEvent(new KeyboardEvent("keydown", { key, ctrlKey: true, cancelable: true })))`;
    expect(await page.evaluate(notPrevented)).toBe(true);
  });

  test('hides actions that a viewer cannot perform', async () => {
    const server = getServer();
    const approvalRequest = await server.waitForApprovalRequest();
    await server.addUser('vera', 'viewer');
    const { page } = await browser.open();
    await signInToConsole(page, server, 'vera');
    await page.goto(`${server.address}/incidents/${approvalRequest.incident}`);
    await page.getByText('Only approvers and owners can act on a plan.').waitFor();
    for (const name of ['Approve', 'Reject', 'Turn on the kill switch'])
      expect(await page.getByRole('button', { name }).count()).toBe(0);
    await page.getByRole('link', { name: 'Settings' }).click();
    await page.getByRole('link', { name: 'Tokens' }).waitFor();
    expect(await page.getByRole('link', { name: 'Users' }).count()).toBe(0);
    await openSettings(page, 'Integrations');
    await page.getByRole('cell', { name: 'demo', exact: true }).waitFor();
    const sections = await page.getByRole('main').getByRole('heading', { level: 2 }).allInnerTexts();
    expect(sections.map((heading) => heading.replace(/\s*\(\d+\)$/, ''))).toEqual(['Clusters', 'LLM', 'Connections']);
    expect(await page.getByRole('button', { name: /^(Add|Set up|Test)/ }).count()).toBe(0);
    for (const path of ['approval-rules', 'advanced/policy']) {
      await page.goto(`${server.address}/settings/${path}`);
      await page
        .getByText(/Supervised|can_auto_apply/)
        .first()
        .waitFor();
      await page.getByText('Only owners can edit settings.').waitFor();
      expect(await page.getByRole('button', { name: /^(Edit|Add)/ }).count()).toBe(0);
    }
  });
});

test('the theme follows the system until the user selects one, then persists', async () => {
  const server = getServer();
  const { page } = await browser.open({ colorScheme: 'dark' });
  await signInToConsole(page, server);
  const dark = () => page.evaluate('document.body.classList.contains("awsui-dark-mode")');
  expect(await dark()).toBe(true);
  await page.emulateMedia({ colorScheme: 'light' });
  await expect.poll(dark, { timeout: 120_000 }).toBe(false);
  await page.getByRole('button', { name: 'Theme' }).click();
  await page.getByRole('menuitem', { name: 'Dark' }).click();
  await expect.poll(dark, { timeout: 120_000 }).toBe(true);
  await page.reload();
  await page.getByRole('button', { name: 'Refresh the list' }).waitFor();
  expect(await dark()).toBe(true);
});

test('the kill switch asks for confirmation, shows on every page and can be turned off', async () => {
  const server = getServer();
  const approvalRequest = await server.waitForApprovalRequest();
  const { page } = await browser.open();
  await signInToConsole(page, server);
  await page.getByRole('button', { name: 'Turn on the kill switch' }).click();
  await page
    .getByRole('dialog', { name: 'Turn on the kill switch?' })
    .getByRole('button', { name: 'Turn on', exact: true })
    .click();
  for (const path of [
    '/incidents',
    `/incidents/${approvalRequest.incident}`,
    '/approvals',
    '/settings/dead-letters',
    '/settings',
  ]) {
    await page.goto(server.address + path);
    await page.getByText('The kill switch is on', { exact: true }).waitFor();
  }
  expect(await server.get('/api/v1/kill-switch')).toMatchObject({ stopped: true, by: 'owner' });
  await page.getByRole('button', { name: 'Turn off the kill switch' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Turn off', exact: true }).click();
  await page.getByText('The kill switch is on', { exact: true }).waitFor({ state: 'detached' });
  expect(await server.get('/api/v1/kill-switch')).toMatchObject({ stopped: false });
});

test('a dead letter can be edited and replayed', async () => {
  const server = getServer();
  const approvalRequest = await server.waitForApprovalRequest();
  const { page } = await browser.open();
  expect(await server.sendAlert({ version: '4', alerts: 'none' })).toBe(400);
  await signInToConsole(page, server);
  await openSettings(page, 'Integrations');
  await page.getByRole('link', { name: '1 dead letter' }).click();
  await page.getByRole('button', { name: /^Open / }).click();
  await page.getByLabel('Payload').waitFor();
  allowPageErrors(page, failedRequest(400), failedRequest(422));
  await page.getByRole('button', { name: 'Replay', exact: true }).click();
  await page.getByText('The request failed').waitFor();
  const raw = await server.get<IncidentDetails>(`/api/v1/incidents/${approvalRequest.incident}`);
  const labels = { ...raw.alerts[0]?.alert.labels, alertname: 'Corrected' };
  await page.getByLabel('Payload').fill(
    JSON.stringify({
      version: '4',
      groupKey: 'g',
      status: 'firing',
      receiver: 'mendgate',
      groupLabels: {},
      commonLabels: labels,
      commonAnnotations: {},
      externalURL: 'http://x.example',
      alerts: [
        {
          status: 'firing',
          labels,
          annotations: {},
          startsAt: '2026-01-01T00:00:00Z',
          endsAt: '0001-01-01T00:00:00Z',
          generatorURL: '',
          fingerprint: 'f1',
        },
      ],
    }),
  );
  await page.getByRole('button', { name: 'Replay', exact: true }).click();
  await page.getByText('Replayed 1 alert').waitFor();
});
