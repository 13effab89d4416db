import { exportJWK, generateKeyPair, importJWK, type JWK, SignJWT } from 'jose';
import { serveOidcIssuer } from '../../../../tools/stack/oidc-issuer.ts';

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
  const { url, client, privateKey, close } = await serveOidcIssuer();
  const forged = await generateKeyPair(alg, { extractable: true });
  const keys = { own: privateKey, forged: await exportJWK(forged.privateKey) };
  return { issuer: { url, audience: client, keys }, close };
}

/** Signs a JWT that is valid for an hour, optionally with different claims or the forged key. */
export async function signToken(
  issuer: Issuer,
  subject: string,
  { overrides = {}, key = 'own' }: { overrides?: Record<string, unknown>; key?: keyof Issuer['keys'] } = {},
): Promise<string> {
  const now = Math.floor(Date.now() / 1000);
  const claims = { iss: issuer.url, aud: issuer.audience, sub: subject, iat: now, exp: now + 3600, ...overrides };
  return new SignJWT(claims).setProtectedHeader({ alg, kid, typ: 'JWT' }).sign(await importJWK(issuer.keys[key], alg));
}
