import { createHash, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { exportJWK, generateKeyPair, type JWK, jwtVerify, SignJWT } from 'jose';

const [kid, alg, client] = ['first', 'RS256', 'console'];
const minute = 60;

/** A running OIDC provider. */
export interface OidcIssuer {
  readonly url: string;
  readonly client: string;
  /** Claims to include in subsequent ID tokens. */
  claims: Record<string, unknown>;
  /** All issued ID tokens, oldest first. */
  readonly tokens: string[];
  /** Lifetime of subsequent tokens, in seconds. */
  lifetime: number;
  /** Whether sign-in attempts fail with `access_denied`. */
  deniesAccess: boolean;
  /** Verifies a token's signature, issuer, audience and expiry, and returns its claims as strings like API Gateway. */
  verify(token: string): Promise<Record<string, string> | undefined>;
  /** The signing key, for other processes. */
  readonly privateKey: JWK;
  sign(claims: Record<string, unknown>): Promise<string>;
  close(): Promise<void>;
}

/**
 * Starts a minimal OIDC provider. It supports the authorization code flow with PKCE and single-use refresh
 * tokens, and signs users in without a login page.
 */
export async function serveOidcIssuer(port = 0): Promise<OidcIssuer> {
  const { publicKey, privateKey } = await generateKeyPair(alg, { extractable: true });
  const keys = [{ ...(await exportJWK(publicKey)), kid, alg, use: 'sig' }];
  const codes = new Map<string, { challenge: string; redirect: string; nonce: string | null }>();
  const refreshTokens = new Set<string>();
  const sign = (claims: Record<string, unknown>) => {
    const now = Math.floor(Date.now() / 1000);
    const payload = { iss: issuer.url, aud: client, iat: now, exp: now + issuer.lifetime, ...claims };
    return new SignJWT(payload).setProtectedHeader({ alg, kid, typ: 'JWT' }).sign(privateKey);
  };
  const authorize = (params: URLSearchParams): string => {
    const redirect = params.get('redirect_uri') ?? '';
    if (params.get('client_id') !== client || params.get('response_type') !== 'code')
      throw new Error('invalid client or response type');
    if (params.get('code_challenge_method') !== 'S256') throw new Error('PKCE with S256 is required');
    if (issuer.deniesAccess)
      return `${redirect}?${new URLSearchParams({ error: 'access_denied', state: params.get('state') ?? '' })}`;
    const code = randomUUID();
    codes.set(code, { challenge: params.get('code_challenge') ?? '', redirect, nonce: params.get('nonce') });
    return `${redirect}?${new URLSearchParams({ code, state: params.get('state') ?? '' })}`;
  };
  const issueTokens = async (nonce: object): Promise<object> => {
    const { sub } = issuer.claims;
    const id = await sign({ ...issuer.claims, ...nonce, jti: randomUUID() });
    issuer.tokens.push(id);
    const refresh = randomUUID();
    refreshTokens.add(refresh);
    return {
      token_type: 'Bearer',
      expires_in: issuer.lifetime,
      // Like Cognito's access token, this has no audience or email claim.
      access_token: await sign({ sub, aud: undefined, client_id: client }),
      id_token: id,
      refresh_token: refresh,
    };
  };
  const exchange = async (params: URLSearchParams): Promise<object> => {
    if (params.get('grant_type') === 'refresh_token') {
      if (!refreshTokens.delete(params.get('refresh_token') ?? ''))
        throw new Error('refresh token is unknown or already used');
      return issueTokens({});
    }
    const grant = codes.get(params.get('code') ?? '');
    codes.delete(params.get('code') ?? '');
    const challenge = createHash('sha256')
      .update(params.get('code_verifier') ?? '')
      .digest('base64url');
    if (grant === undefined || grant.challenge !== challenge || grant.redirect !== params.get('redirect_uri'))
      throw new Error('invalid authorization code');
    return issueTokens(grant.nonce === null ? {} : { nonce: grant.nonce });
  };

  const server = createServer((request, response) => {
    const { pathname, searchParams } = new URL(request.url ?? '/', issuer.url);
    const json = (status: number, body: object) =>
      response
        .writeHead(status, { 'content-type': 'application/json', 'access-control-allow-origin': '*' })
        .end(JSON.stringify(body));
    const respond = async () => {
      if (pathname === '/keys') return json(200, { keys });
      if (pathname === '/authorize') return response.writeHead(302, { location: authorize(searchParams) }).end();
      if (pathname === '/token') return json(200, await exchange(await readForm(request)));
      if (pathname !== '/.well-known/openid-configuration') return json(404, {});
      const { url } = issuer;
      const endpoints = {
        authorization_endpoint: `${url}/authorize`,
        token_endpoint: `${url}/token`,
        jwks_uri: `${url}/keys`,
      };
      return json(200, { issuer: url, ...endpoints });
    };
    respond().catch((error: Error) => json(400, { error: 'invalid_grant', error_description: error.message }));
  });
  await once(server.listen(port, '127.0.0.1'), 'listening');
  const issuer: OidcIssuer = {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    client,
    claims: {},
    tokens: [],
    lifetime: 10 * minute,
    deniesAccess: false,
    privateKey: await exportJWK(privateKey),
    sign,
    async close() {
      server.closeAllConnections();
      await new Promise((done) => server.close(done));
    },
    async verify(token) {
      try {
        const { payload } = await jwtVerify(token, publicKey, { issuer: issuer.url, audience: client });
        return Object.fromEntries(Object.entries(payload).map(([name, value]) => [name, String(value)]));
      } catch {
        return undefined;
      }
    },
  };
  return issuer;
}

async function readForm(request: IncomingMessage): Promise<URLSearchParams> {
  let text = '';
  for await (const part of request) text += String(part);
  return new URLSearchParams(text);
}
