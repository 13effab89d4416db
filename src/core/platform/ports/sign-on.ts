import type { Role } from '../../../contracts/auth/user.ts';

/** An account that the OIDC provider has authenticated. */
export interface SsoProfile {
  subject: string;
  name: string | undefined;
  username: string | undefined;
  email: string | undefined;
  isEmailVerified: boolean;
  groups: string[];
}

/**
 * The OIDC provider of a local server. `secret` is a random value that only the signing-in browser holds.
 *
 * @throws MendgateError `Unavailable` if the provider is unreachable, or `Unauthorized` for an invalid response.
 */
export interface SingleSignOn {
  readonly issuer: string;
  /** The tenant that `groupRoles` applies to. */
  readonly tenant: string;
  readonly groupRoles: readonly { group: string; role: Role }[];
  buildAuthorizationUrl(secret: string, redirectUri: string): Promise<string>;
  exchangeCode(secret: string, callbackUrl: string): Promise<SsoProfile>;
}
