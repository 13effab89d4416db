import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { addUser } from '../../../src/core/platform/access/auth/users.ts';
import { keys } from '../../../src/core/platform/store/keys.ts';
import { apiDocsPathPattern, buildConsoleHeaders, isConsolePath } from '../../../src/shared/deployment/console.ts';
import { openSettings } from '../../support/browser/demo-server.ts';
import { dynoxideSkipReason } from '../../support/fakes/dynoxide.ts';
import { startFakeGateway } from '../../support/functions/fake-gateway.ts';
import { createTestDeployment, tenant } from '../../support/functions/test-deployment.ts';
import { root } from '../../support/source-files.ts';
import { allowPageErrors, failedRequest, setUpBrowser, tryOperation } from './browser.ts';
import { startOidcIssuer } from './oidc-issuer.ts';

const browser = setUpBrowser();

/** Opens a page for the test's gateway, which has no WebSocket endpoint and refuses unknown users. */
async function openPage() {
  const { page } = await browser.open();
  allowPageErrors(page, /live/, failedRequest(403), failedRequest(404));
  return page;
}
const contentTypes = {
  html: 'text/html',
  js: 'text/javascript',
  css: 'text/css',
  svg: 'image/svg+xml',
  woff2: 'font/woff2',
};

/** Serves the console as CloudFront does, with a CSP that allows the issuer as the only external origin. */
const files =
  (issuer: string) =>
  (path: string): Response | undefined => {
    const name = isConsolePath(path) ? 'index.html' : path.replace(apiDocsPathPattern, '/docs.html').slice(1);
    const type = contentTypes[name.slice(name.lastIndexOf('.') + 1) as keyof typeof contentTypes];
    if (type === undefined || name.includes('..')) return undefined;
    const bytes = new Uint8Array(readFileSync(join(root, 'dist', 'console', name)));
    return new Response(bytes, { headers: { ...buildConsoleHeaders([issuer]), 'content-type': type } });
  };

async function startDeployment() {
  const server = await createTestDeployment();
  onTestFinished(() => server.close());
  const issuer = await startOidcIssuer();
  const signIn = { kind: 'oidc', issuer: issuer.url, client: issuer.client } as const;
  const site = () => ({ getConfig: () => ({ mode: 'aws', demo: false, signIn, webSocketPath: '/live' }) as const });
  const address = await startFakeGateway(
    { ...server.factories, site } as typeof server.factories,
    issuer.verify,
    files(issuer.url),
  );
  const invite = (id: string, email: string) =>
    addUser(
      { store: server.store, clock: server.factories.clock(), site: site() },
      { tenant, by: { kind: 'system', id: 'test' }, input: { id, name: `${id} (test user)`, roles: ['owner'], email } },
    );
  return { server, issuer, address, invite };
}

describe.skipIf(dynoxideSkipReason !== undefined)(dynoxideSkipReason ?? 'OIDC invitations', () => {
  test('an invited user can sign in, and no credentials remain in the URL', async () => {
    const { server, issuer, address, invite } = await startDeployment();
    await invite('ada', 'ada@example.com');
    issuer.claims = { sub: '5f0a', email: 'Ada@example.com', email_verified: true };
    const page = await openPage();
    await page.goto(`${address}/approvals`);
    await page.getByRole('button', { name: 'Sign in' }).click();
    await page.getByText('ada', { exact: true }).filter({ visible: true }).first().waitFor();
    const { pathname, search, hash } = new URL(page.url());
    expect({ pathname, search, hash }).toEqual({ pathname: '/approvals', search: '', hash: '' });
    expect((await server.store.get(keys.user(tenant, 'ada')))?.body.identity).toEqual({
      issuer: issuer.url,
      subject: '5f0a',
    });

    // The session survives a reload but is not shared with another browser.
    await page.reload();
    await page.getByText('ada', { exact: true }).filter({ visible: true }).first().waitFor();
    const other = await browser.open();
    await other.page.goto(`${address}/approvals`);
    await other.page.getByRole('button', { name: 'Sign in' }).waitFor();
  });

  test('the API docs page uses the OIDC session without displaying its token', async () => {
    const { issuer, address, invite } = await startDeployment();
    await invite('ada', 'ada@example.com');
    issuer.claims = { sub: '5f0a', email: 'ada@example.com', email_verified: true };
    const page = await openPage();
    await page.goto(address);
    await page.getByRole('button', { name: 'Sign in' }).click();
    await openSettings(page, 'API');
    expect(await tryOperation(page, 'get', '/api/v1/me')).toBe(200);
    expect(await page.locator('.curl-command').textContent()).not.toContain('Bearer');
  });

  test.each([
    ['an unverified email', { email: 'ada@example.com', email_verified: false }],
    ['an uninvited email', { email: 'mallory@example.com', email_verified: true }],
  ])('denies access to an account with %s', async (_, claims) => {
    const { server, issuer, address, invite } = await startDeployment();
    await invite('ada', 'ada@example.com');
    issuer.claims = { sub: 'mallory', ...claims };
    const page = await openPage();
    await page.goto(`${address}/incidents`);
    await page.getByRole('button', { name: 'Sign in' }).click();
    await page
      .getByText(/does not have access to Mendgate/)
      .first()
      .waitFor();
    expect(await page.getByText('ada', { exact: true }).count()).toBe(0);
    expect((await server.store.get(keys.user(tenant, 'ada')))?.body).not.toHaveProperty('identity');
  });
});
