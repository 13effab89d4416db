import { onTestFinished } from 'vitest';
import { type OidcIssuer, serveOidcIssuer } from '../../../tools/stack/oidc-issuer.ts';

export type { OidcIssuer };

/** Starts an OIDC provider for one test. */
export async function startOidcIssuer(): Promise<OidcIssuer> {
  const issuer = await serveOidcIssuer();
  onTestFinished(issuer.close);
  return issuer;
}
