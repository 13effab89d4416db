import { createHmac } from 'node:crypto';
import * as oidc from 'openid-client';
import * as z from 'zod';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { SingleSignOn, SsoProfile } from '../../core/platform/ports/sign-on.ts';
import { sanitizeLine } from '../../text/text.ts';
import { fetchWithSizeLimit } from '../shared/http.ts';

/** The registration of Mendgate at an OIDC provider. */
export interface OidcClientOptions {
  issuer: string;
  clientId: string;
  /** Omitted for a public client. */
  clientSecret?: string | undefined;
  scope: string;
  groupsClaim: string;
}

const timeoutSeconds = 10;
const OptionalText = z.string().max(1000).optional().catch(undefined);
const Claims = z.looseObject({
  sub: z.string().min(1).max(256),
  name: OptionalText,
  email: OptionalText,
  preferred_username: OptionalText,
});

/** Creates a client for the authorization code flow with PKCE. The provider is first contacted at the first sign-in. */
export function createOidcClient(
  options: OidcClientOptions,
): Pick<SingleSignOn, 'buildAuthorizationUrl' | 'exchangeCode'> {
  let discovery: Promise<oidc.Configuration> | undefined;
  const getConfig = () => {
    discovery ??= discover(options).catch((error: unknown) => {
      discovery = undefined;
      throw unavailableError(options, error);
    });
    return discovery;
  };
  return {
    async buildAuthorizationUrl(secret, redirectUri) {
      const { expectedState, expectedNonce, pkceCodeVerifier } = deriveChecks(secret);
      return oidc.buildAuthorizationUrl(await getConfig(), {
        redirect_uri: redirectUri,
        scope: options.scope,
        state: expectedState,
        nonce: expectedNonce,
        code_challenge: await oidc.calculatePKCECodeChallenge(pkceCodeVerifier),
        code_challenge_method: 'S256',
      }).href;
    },
    async exchangeCode(secret, callbackUrl) {
      const config = await getConfig();
      try {
        const tokens = await oidc.authorizationCodeGrant(config, new URL(callbackUrl), deriveChecks(secret));
        const claims = Claims.parse(tokens.claims());
        // Some providers put the address and the groups only in the UserInfo response.
        const isComplete = claims.email_verified !== undefined && claims[options.groupsClaim] !== undefined;
        if (isComplete || config.serverMetadata().userinfo_endpoint === undefined) return toProfile(claims, options);
        const userInfo = await oidc.fetchUserInfo(config, tokens.access_token, claims.sub);
        return toProfile(Claims.parse({ ...claims, ...userInfo }), options);
      } catch (error) {
        throw toSignInError(options, error);
      }
    },
  };
}

function discover({ issuer, clientId, clientSecret }: OidcClientOptions): Promise<oidc.Configuration> {
  const authenticate: oidc.ClientAuth = (server, ...request) => {
    if (clientSecret === undefined) return oidc.None()(server, ...request);
    // Providers disagree about the encoding of basic authentication, so it is the fallback.
    const supportsPost = server.token_endpoint_auth_methods_supported?.includes('client_secret_post');
    const method = supportsPost ? oidc.ClientSecretPost : oidc.ClientSecretBasic;
    return method(clientSecret)(server, ...request);
  };
  const url = new URL(issuer);
  return oidc.discovery(url, clientId, undefined, authenticate, {
    timeout: timeoutSeconds,
    [oidc.customFetch]: fetchWithSizeLimit,
    execute: [oidc.enableNonRepudiationChecks, ...(url.protocol === 'http:' ? [oidc.allowInsecureRequests] : [])],
  });
}

function deriveChecks(secret: string) {
  const derive = (purpose: string) => createHmac('sha256', secret).update(purpose).digest('base64url');
  return { expectedState: derive('state'), expectedNonce: derive('nonce'), pkceCodeVerifier: derive('verifier') };
}

const toProfile = (claims: z.infer<typeof Claims>, { groupsClaim }: OidcClientOptions): SsoProfile => ({
  subject: claims.sub,
  name: claims.name,
  username: claims.preferred_username ?? claims.email,
  email: claims.email,
  isEmailVerified: claims.email_verified === true || claims.email_verified === 'true',
  groups: [claims[groupsClaim]].flat().filter((group) => typeof group === 'string'),
});

function describeError(error: unknown): string {
  if (error instanceof oidc.AuthorizationResponseError || error instanceof oidc.ResponseBodyError)
    return sanitizeLine(error.error_description ?? error.error).slice(0, 300);
  if (!(error instanceof Error)) return String(error);
  return sanitizeLine(error.cause instanceof Error ? error.cause.message : error.message).slice(0, 300);
}

const unavailableError = ({ issuer }: OidcClientOptions, error: unknown) =>
  new MendgateError(
    'Unavailable',
    `the identity provider ${issuer} is not available: ${describeError(error)}`,
    'Try again, or check --oidc-issuer. The CLI on the server host works without the provider.',
  );

function toSignInError(options: OidcClientOptions, error: unknown): MendgateError {
  const isTimeout = error instanceof oidc.ClientError && error.code === 'OAUTH_TIMEOUT';
  // fetch reports network failures as TypeError.
  if (isTimeout || error instanceof TypeError) return unavailableError(options, error);
  const hint = 'Sign in again. If it keeps failing, check the client ID, secret and redirect URI at the provider.';
  return new MendgateError('Unauthorized', `single sign-on failed: ${describeError(error)}`, hint);
}
