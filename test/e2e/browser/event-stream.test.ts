import { expect, test } from 'vitest';
import { signInToConsole, startDemoServer } from '../../support/browser/demo-server.ts';
import {
  allowPageErrors,
  blockWebSocket,
  failedRequest,
  type MonitoredPage,
  setUpBrowser,
  waitForIncidentState,
} from './browser.ts';

const browser = setUpBrowser();
const connectionIndicator = ({ page }: MonitoredPage, label: 'Live' | 'Polling' | 'Connecting') =>
  page.getByRole('button', { name: new RegExp(`^${label}: `) });

test('pushes a decision and the kill switch state to a second browser', async () => {
  const server = await startDemoServer();
  const approvalRequest = await server.waitForApprovalRequest();
  const [first, second] = [await browser.open(), await browser.open()];
  // Record polling timers without running them, so that an update can only come from the WebSocket.
  await second.page.addInitScript(`{
    let id = 0;
    window.intervals = new Map();
    window.setInterval = (_, ms) => { intervals.set(--id, ms); return id; };
    window.clearInterval = (id) => intervals.delete(id);
  }`);
  await signInToConsole(first.page, server);
  await signInToConsole(second.page, server);
  for (const view of [first, second]) {
    await view.page.goto(`${server.address}/incidents/${approvalRequest.incident}`);
    await connectionIndicator(view, 'Live').waitFor();
    await view.page.getByRole('button', { name: 'Approve' }).waitFor();
  }
  // While connected, the page replaces frequent polling with a refresh every 30 seconds.
  const listIntervals = () => second.page.evaluate<number[]>('[...intervals.values()]');
  await expect.poll(async () => Math.min(...(await listIntervals())), { timeout: 60_000 }).toBeGreaterThan(5000);
  expect(await listIntervals()).toContain(30_000);
  await first.page.getByRole('button', { name: 'Approve' }).click();
  await first.page.getByRole('dialog').getByRole('button', { name: 'Approve' }).click();
  await second.page.getByRole('button', { name: 'Approve' }).waitFor({ state: 'detached' });
  await waitForIncidentState(second.page, 'recovered');
  await first.page.getByRole('button', { name: 'Turn on the kill switch' }).click();
  await first.page.getByRole('dialog').getByRole('button', { name: 'Turn on', exact: true }).click();
  await second.page.getByText('The kill switch is on', { exact: true }).waitFor();
});

test('falls back to polling when the WebSocket is blocked', async () => {
  const server = await startDemoServer();
  const approvalRequest = await server.waitForApprovalRequest();
  const view = await browser.open();
  const { page } = view;
  await blockWebSocket(page);
  await signInToConsole(page, server);
  await page.goto(`${server.address}/incidents/${approvalRequest.incident}`);
  await connectionIndicator(view, 'Polling').waitFor();
  await page.getByRole('button', { name: 'Approve' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Approve' }).click();
  await page.getByText(/^Approved: /).waitFor();
  await waitForIncidentState(page, 'recovered');
});

test('reconnects and shows missed entries without duplicates', async () => {
  const server = await startDemoServer();
  const approvalRequest = await server.waitForApprovalRequest();
  const view = await browser.open();
  const { page } = view;
  let disconnect = () => {};
  let blocked = false;
  await page.routeWebSocket(/\/live/, (socket) => {
    if (blocked) return void socket.close();
    socket.connectToServer();
    disconnect = () => void socket.close({ code: 1001, reason: 'gone' });
  });
  await signInToConsole(page, server);
  await page.goto(`${server.address}/incidents/${approvalRequest.incident}/timeline`);
  await connectionIndicator(view, 'Live').waitFor();
  await page.getByLabel('All events').check();
  await page.getByText('Approval requested', { exact: true }).waitFor();

  // Block both the WebSocket and polling while the decision is made.
  blocked = true;
  allowPageErrors(page, failedRequest(0));
  await page.route('**/api/**', (route) => route.abort());
  disconnect();
  await connectionIndicator(view, 'Polling').waitFor();
  const { status } = await server.send('POST', `/api/v1/approvals/${approvalRequest.name}/decision`, {
    verdict: 'rejected',
    planHash: approvalRequest.planHash,
    reason: 'in the gap',
  });
  expect(status).toBe(200);

  blocked = false;
  await page.unroute('**/api/**');
  await connectionIndicator(view, 'Live').waitFor({ timeout: 60_000 });
  await page.getByText('in the gap', { exact: true }).waitFor();
  await page.getByText('Incident escalated', { exact: true }).waitFor();
  const { items } = await server.get<{ items: { seq: number }[] }>(
    `/api/v1/incidents/${approvalRequest.incident}/log?limit=200`,
  );
  const displayed = (await page.getByText(/· entry \d+$/).allTextContents()).map((text) =>
    Number(/entry (\d+)$/.exec(text)?.[1]),
  );
  expect(displayed).toEqual(items.map(({ seq }) => seq));
});

test('adds a new incident to the list automatically', async () => {
  const server = await startDemoServer();
  await server.waitForApprovalRequest();
  const view = await browser.open();
  await signInToConsole(view.page, server);
  await connectionIndicator(view, 'Live').waitFor();
  expect(await server.sendAlert({ version: '4', alerts: 'none' })).toBe(400);
  await view.page.getByRole('link', { name: 'Unreadable alerts from webhook alertmanager' }).waitFor();
});
