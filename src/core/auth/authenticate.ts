import type { Route } from '../../contracts/api/routes/route.ts';
import type { Token } from '../../contracts/auth/token.ts';
import type { User } from '../../contracts/auth/user.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { Instant } from '../../contracts/common/time.ts';
import type { Store } from '../ports.ts';
import { keys } from '../store/keys.ts';
import { loadItem } from '../store/read.ts';
import { type Stored, schemas } from '../store/schemas.ts';
import { isSessionIdle, touchSession } from './sessions.ts';
import { hashSecret } from './tokens.ts';

/**
 * Authenticates a bearer token and checks the user's roles. Tokens are looked up by hash, so timing reveals nothing
 * about them.
 *
 * @throws MendgateError `Unauthorized` for a missing, unknown or expired token, or `Forbidden` for a missing role.
 */
export async function authenticateBearer(
  store: Pick<Store, 'get'>,
  route: Route,
  authorization: string | undefined,
  now: Instant,
): Promise<User> {
  const hint = 'Send `Authorization: Bearer TOKEN`. On the server host, the CLI finds the token automatically.';
  const token = /^Bearer ([\x21-\x7e]{16,512})$/i.exec(authorization ?? '')?.[1];
  if (token === undefined) throw new MendgateError('Unauthorized', 'authentication required', hint);
  const stored = await loadItem(store, schemas.token, keys.token(hashSecret(token)));
  // A session used as a bearer token would bypass the CSRF checks.
  if (stored === undefined || stored.value.origin === 'sign-in')
    throw new MendgateError('Unauthorized', 'invalid token', hint);
  return authorizeToken(store, route, stored.value, now);
}

/** Like `authenticateBearer`, for a browser session. Also enforces and resets the idle timeout. */
export async function authenticateSession(
  store: Pick<Store, 'get' | 'write'>,
  route: Route,
  session: string,
  now: Instant,
): Promise<User> {
  const stored: Stored<Token> | undefined = await loadItem(store, schemas.token, keys.token(hashSecret(session)));
  if (stored === undefined || stored.value.origin !== 'sign-in' || isSessionIdle(stored.value, now))
    throw new MendgateError('Unauthorized', 'this session has ended', 'Sign in again.');
  const user = await authorizeToken(store, route, stored.value, now);
  await touchSession(store, stored, now);
  return user;
}

async function authorizeToken(store: Pick<Store, 'get'>, route: Route, token: Token, now: Instant): Promise<User> {
  const hint = 'Sign in again or create a new token.';
  if (token.expiresAt !== undefined && token.expiresAt <= now)
    throw new MendgateError('Unauthorized', 'this token has expired', hint);
  const user = (await loadItem(store, schemas.user, keys.user(token.tenant, token.user)))?.value;
  if (user === undefined || user.roles.length === 0)
    throw new MendgateError('Unauthorized', 'the user of this token was removed', 'Contact an owner.');
  if (user.tokensValidAfter !== undefined && token.at !== undefined && token.at <= user.tokensValidAfter)
    throw new MendgateError('Unauthorized', 'this token was revoked', hint);
  if (!user.roles.some((role) => route.roles.includes(role)))
    throw new MendgateError(
      'Forbidden',
      `user ${user.id} does not have permission for this request`,
      `One of these roles is required: ${route.roles.join(', ')}.`,
    );
  return user;
}
