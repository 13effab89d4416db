import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { exportJWK, generateKeyPair, importJWK, type JWK, SignJWT } from 'jose';

export interface Issuer {
  readonly url: string;
  readonly audience: string;
  /** A published key and an unpublished key with the same key ID. */
  readonly keys: { readonly own: JWK; readonly forged: JWK };
}

const kid = 'first';
const alg = 'RS256';

/** Starts a minimal OIDC issuer that serves discovery and JWKS documents. */
export async function startIssuer(): Promise<{ issuer: Issuer; close(): Promise<void> }> {
  const own = await generateKeyPair(alg, { extractable: true });
  const forged = await generateKeyPair(alg, { extractable: true });
  const jwks = { keys: [{ ...(await exportJWK(own.publicKey)), kid, alg, use: 'sig' }] };
  let url = '';
  const server = createServer((request, response) => {
    const documents: Record<string, unknown> = {
      '/.well-known/openid-configuration': { issuer: url, jwks_uri: `${url}/keys` },
      '/keys': jwks,
    };
    const found = documents[request.url ?? ''];
    response.writeHead(found === undefined ? 404 : 200, { 'content-type': 'application/json' });
    response.end(JSON.stringify(found ?? {}));
  });
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done));
  url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return {
    issuer: {
      url,
      audience: 'mendgate-tests',
      keys: { own: await exportJWK(own.privateKey), forged: await exportJWK(forged.privateKey) },
    },
    close: async () => {
      server.closeAllConnections();
      await new Promise((done) => server.close(done));
    },
  };
}

/** Signs a JWT that is valid for five minutes, optionally with different claims or the forged key. */
export async function signToken(
  issuer: Issuer,
  subject: string,
  { overrides = {}, key = 'own' }: { overrides?: Record<string, unknown>; key?: keyof Issuer['keys'] } = {},
): Promise<string> {
  const now = Math.floor(Date.now() / 1000);
  const claims = { iss: issuer.url, aud: issuer.audience, sub: subject, iat: now, exp: now + 300, ...overrides };
  return new SignJWT(claims).setProtectedHeader({ alg, kid, typ: 'JWT' }).sign(await importJWK(issuer.keys[key], alg));
}
