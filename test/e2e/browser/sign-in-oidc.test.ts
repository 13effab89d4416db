import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Readable } from 'node:stream';
import type { BrowserContextOptions, Page } from 'playwright-core';
import { describe, expect, onTestFinished, test } from 'vitest';
import type { SiteConfig } from '../../../src/contracts/api/system.ts';
import { loadConsoleFiles } from '../../../src/runtime/local/http/console-files.ts';
import { type DemoServer, startDemoServer } from '../../support/browser/demo-server.ts';
import { sendApprovalEmail } from './approval-email.ts';
import { allowPageErrors, failedRequest, isOnScreen, phone, setUpBrowser } from './browser.ts';
import { type OidcIssuer, startOidcIssuer } from './oidc-issuer.ts';

const browser = setUpBrowser();

/** Opens a page for the test's gateway, which has no WebSocket endpoint. */
async function openPage(options?: BrowserContextOptions) {
  const { page } = await browser.open(options);
  allowPageErrors(page, /live/);
  return page;
}

const startIssuer = async (): Promise<OidcIssuer> => {
  const issuer = await startOidcIssuer();
  issuer.claims = { sub: 'ada' };
  return issuer;
};

/**
 * Simulates CloudFront and API Gateway in front of a local server. Serves the console with the issuer in its CSP and
 * forwards only the requests that carry the latest ID token or open an approval link.
 */
async function startGateway(server: DemoServer, issuer: OidcIssuer, issuerUrl = issuer.url): Promise<string> {
  const files = loadConsoleFiles(undefined, [issuer.url, new URL(issuerUrl).origin]);
  const siteConfig: SiteConfig = {
    mode: 'aws',
    demo: true,
    signIn: { kind: 'oidc', issuer: issuerUrl, client: issuer.client },
    webSocketPath: '/live',
  };
  const gateway = createServer(async (request, response) => {
    const path = new URL(request.url ?? '/', 'http://front').pathname;
    const respond = async (): Promise<Response> => {
      const file = files.serve(request.method ?? '', path);
      if (file !== undefined) return file;
      if (path === '/config.json') return Response.json(siteConfig);
      const token = /^Bearer (.+)$/.exec(request.headers.authorization ?? '')?.[1];
      if (path !== '/api/v1/links/open' && (token === undefined || token !== issuer.tokens.at(-1)))
        return Response.json({ message: 'Unauthorized' }, { status: 401 });
      return server.fetch(request.method ?? 'GET', request.url ?? '/', request.headers, request);
    };
    // The upstream server may already be stopped during teardown.
    const { status, headers, body } = await respond().catch(() => Response.json({}, { status: 502 }));
    response.writeHead(status, Object.fromEntries(headers));
    if (body === null) response.end();
    else Readable.fromWeb(body as never).pipe(response);
  });
  await new Promise<void>((resolve) => gateway.listen(0, '127.0.0.1', () => resolve()));
  onTestFinished(
    () =>
      new Promise<void>((resolve) => {
        gateway.closeAllConnections();
        gateway.close(() => resolve());
      }),
  );
  return `http://127.0.0.1:${(gateway.address() as AddressInfo).port}`;
}

const pool = 'https://cognito-idp.eu-west-1.amazonaws.com/eu-west-1_a1B2c3';

/** Makes the test's issuer answer for a Cognito user pool. */
async function servePool(page: Page, issuer: OidcIssuer): Promise<void> {
  const discovery = await (await fetch(`${issuer.url}/.well-known/openid-configuration`)).json();
  await page.route(`${pool}/.well-known/openid-configuration`, (route) =>
    route.fulfill({ json: discovery, headers: { 'access-control-allow-origin': '*' } }),
  );
}

describe('OIDC sign-in', () => {
  test('returns from Cognito to the plan in an approval email, on a phone', async () => {
    const { server, address } = await sendApprovalEmail();
    const issuer = await startIssuer();
    const link = `${await startGateway(server, issuer, pool)}/decide${new URL(address).hash}`;
    const page = await openPage(phone);
    await servePool(page, issuer);
    const requested: string[] = [];
    page.on('request', (request) => requested.push(request.url()));
    await page.goto(link);
    const signIn = page.getByRole('button', { name: 'Sign in to decide' });
    expect(await isOnScreen(signIn)).toBe(true);
    await signIn.tap();
    // The gateway forwards every request as the owner.
    await page.getByText('This link was sent to ada').waitFor();
    expect(page.url()).toBe(link);
    expect(requested.join()).not.toContain(new URL(address).hash.slice(1));
  });

  test('returns to the original page, keeps tokens out of URLs and authenticates decisions', async () => {
    const server = await startDemoServer();
    const approvalRequest = await server.waitForApprovalRequest();
    const issuer = await startIssuer();
    const gatewayUrl = await startGateway(server, issuer);
    const page = await openPage();
    const addresses: string[] = [];
    page.on('framenavigated', (frame) => addresses.push(frame.url()));
    await page.goto(`${gatewayUrl}/incidents/${approvalRequest.incident}/evidence`);
    await page.getByRole('button', { name: 'Sign in' }).click();
    await page.getByRole('tab', { name: 'Evidence', selected: true }).waitFor();
    expect(new URL(page.url()).pathname).toBe(`/incidents/${approvalRequest.incident}/evidence`);
    expect(new URL(page.url()).search).toBe('');
    for (const token of issuer.tokens) for (const address of addresses) expect(address).not.toContain(token);
    expect(await page.evaluate('Object.keys(localStorage).filter((key) => key.includes("oidc"))')).toEqual([]);
    await page.getByRole('button', { name: 'Approve' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Approve' }).click();
    await page.getByText(/^Approved: /).waitFor();
  });

  test('renews an expiring token once for concurrent requests without navigating', async () => {
    const server = await startDemoServer();
    await server.waitForApprovalRequest();
    const issuer = await startIssuer();
    // Shorter than the 60-second renewal margin, so that every request triggers a renewal.
    issuer.lifetime = 30;
    const gatewayUrl = await startGateway(server, issuer);
    const page = await openPage();
    await page.goto(gatewayUrl);
    await page.getByRole('button', { name: 'Sign in' }).click();
    await page.getByRole('table', { name: 'Incidents' }).waitFor();
    issuer.lifetime = 3600;
    await page
      .getByRole('link', { name: /^Approvals/ })
      .first()
      .click();
    await page.getByRole('button', { name: 'Approve' }).waitFor();
    const issuedCount = issuer.tokens.length;
    await page.getByRole('button', { name: 'Approve' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Approve' }).click();
    await page.getByText(/^Approved: /).waitFor();
    expect(issuedCount).toBeGreaterThan(1);
    expect(issuer.tokens.length - issuedCount).toBeLessThanOrEqual(1);
  });

  test('prompts for sign-in on the current page when the session is revoked', async () => {
    const server = await startDemoServer();
    const issuer = await startIssuer();
    const gatewayUrl = await startGateway(server, issuer);
    const page = await openPage();
    await page.goto(`${gatewayUrl}/approvals`);
    await page.getByRole('button', { name: 'Sign in' }).click();
    await page.getByRole('heading', { name: 'Approvals' }).waitFor();
    issuer.tokens.push('superseding-token');
    await page.getByText('Sign in to Mendgate').waitFor();
    issuer.tokens.pop();
    await page.getByRole('button', { name: 'Sign in' }).click();
    await page.getByRole('heading', { name: 'Approvals' }).waitFor();
    expect(new URL(page.url()).pathname).toBe('/approvals');
  });

  test('ends the Cognito session on sign-out', async () => {
    const issuer = await startIssuer();
    const gatewayUrl = await startGateway(await startDemoServer(), issuer, pool);
    const page = await openPage();
    await servePool(page, issuer);
    await page.goto(gatewayUrl);
    await page.getByRole('button', { name: 'Sign in' }).click();
    await page.getByRole('table', { name: 'Incidents' }).waitFor();
    await page.getByRole('banner').getByRole('button').last().click();
    // The test's issuer has no logout page.
    allowPageErrors(page, failedRequest(404));
    await page.getByRole('menuitem', { name: 'Sign out' }).click();
    await page.waitForURL(`${issuer.url}/logout?*`);
    const parameters = Object.fromEntries(new URL(page.url()).searchParams);
    expect(parameters).toEqual({ client_id: issuer.client, logout_uri: gatewayUrl });
    await page.goto(gatewayUrl);
    await page.getByText('Sign in to Mendgate').waitFor();
  });

  test.each([
    ['access is denied by the issuer', true, undefined],
    ['the authorization code is unsolicited', false, '/sign-in?code=stolen&state=unknown'],
  ])('shows an error when %s', async (_, deniesAccess, path) => {
    const server = await startDemoServer();
    const issuer = await startIssuer();
    issuer.deniesAccess = deniesAccess;
    const gatewayUrl = await startGateway(server, issuer);
    const page = await openPage();
    await page.goto(`${gatewayUrl}${path ?? '/'}`);
    if (path === undefined) await page.getByRole('button', { name: 'Sign in' }).click();
    await page.getByText(/^Sign-in failed/).waitFor();
    expect(new URL(page.url()).search).toBe('');
    expect(issuer.tokens).toEqual([]);
  });
});
