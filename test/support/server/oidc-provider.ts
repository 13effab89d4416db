import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import Provider, { type AccountClaims } from 'oidc-provider';
import { onTestFinished } from 'vitest';
import { createSingleSignOn, type OidcOptions } from '../../../src/runtime/local/sign-in.ts';
import type { HttpTestServer } from './http.ts';

const clientId = 'mendgate';
const key = generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export({ format: 'jwk' });

/** Runs `oidc-provider` until the test ends. Whoever visits it is signed in as `state.account`. */
export async function startOidcProvider(clientSecret?: string) {
  const http = createServer().listen(0, '127.0.0.1');
  await once(http, 'listening');
  onTestFinished(() => void http.close().closeAllConnections());
  const issuer = `http://127.0.0.1:${(http.address() as AddressInfo).port}`;
  const state = { account: { sub: 'nobody' } as AccountClaims, isDown: false };
  const provider = new Provider(issuer, {
    clients: [
      {
        client_id: clientId,
        ...(clientSecret ? { client_secret: clientSecret } : { token_endpoint_auth_method: 'none' }),
        // A native client can use any loopback port.
        application_type: 'native',
        redirect_uris: ['http://127.0.0.1/sign-in'],
        id_token_signed_response_alg: 'ES256',
      },
    ],
    jwks: { keys: [key] },
    pkce: { required: () => true },
    features: { devInteractions: { enabled: false } },
    claims: { email: ['email', 'email_verified'], profile: ['name', 'groups', 'preferred_username'] },
    ttl: { Interaction: 600, Session: 600, Grant: 600, AccessToken: 600, IdToken: 600 },
    findAccount: (_context, accountId) => ({ accountId, claims: () => state.account }),
  });
  const logIn = async (request: IncomingMessage, response: ServerResponse) => {
    const accountId = state.account.sub;
    const grant = new provider.Grant({ accountId, clientId });
    grant.addOIDCScope('openid email profile');
    await provider.interactionFinished(request, response, {
      login: { accountId },
      consent: { grantId: await grant.save() },
    });
  };
  const serve = provider.callback();
  http.on('request', (request, response) => {
    if (state.isDown) response.destroy();
    else void (request.url?.startsWith('/interaction/') ? logIn : serve)(request, response);
  });
  /** Follows the redirects as a browser would, and returns the query string of the callback. */
  const authorize = async (start: string, account: AccountClaims): Promise<string> => {
    state.account = account;
    const cookies: string[] = [];
    let url = new URL(start);
    while (url.origin === issuer) {
      const response = await fetch(url, { redirect: 'manual', headers: { cookie: cookies.join('; ') } });
      const location = response.headers.get('location');
      if (location === null) throw new Error(`the provider did not redirect: ${await response.text()}`);
      cookies.unshift(...response.headers.getSetCookie().map((cookie) => cookie.replace(/;.*/, '')));
      url = new URL(location, url);
    }
    return url.search;
  };
  return { issuer, clientId, state, authorize };
}

/** Connects a test server to a new provider, as a confidential client. */
export async function enableSso(server: HttpTestServer, options: OidcOptions = {}) {
  const clientSecret = 'a secret: with+symbols';
  const provider = await startOidcProvider(clientSecret);
  const sso = await createSingleSignOn({ issuer: provider.issuer, clientId, clientSecret, ...options });
  Object.assign(server.ports.site, { sso });
  return provider;
}
