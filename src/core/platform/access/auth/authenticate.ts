import type { Route } from '../../../../contracts/api/routes/registry.ts';
import type { Principal } from '../../../../contracts/auth/principal.ts';
import { configurationReads, type TokenScope } from '../../../../contracts/auth/scopes.ts';
import { type Token, toCallerCredential } from '../../../../contracts/auth/token.ts';
import { isSignInOverdue, signInIntervalDays, type User } from '../../../../contracts/auth/user.ts';
import { MendgateError } from '../../../../contracts/common/errors.ts';
import type { Instant } from '../../../../contracts/common/time.ts';
import { canAccessProject } from '../../../../contracts/tenancy/project.ts';
import type { Store } from '../../ports/storage.ts';
import { keys } from '../../store/keys.ts';
import { loadItem } from '../../store/read.ts';
import { schemas } from '../../store/schemas.ts';
import { touchSession } from './sessions.ts';
import { findTokenProblem, hashSecret } from './tokens.ts';

/**
 * Authenticates a bearer token and checks its roles and scopes. Tokens are looked up by hash, so timing reveals nothing
 * about them.
 *
 * @throws MendgateError `Unauthorized` for a missing, unknown or expired token, or `Forbidden`.
 */
export async function authenticateBearer(
  store: Pick<Store, 'get'>,
  route: Route,
  authorization: string | undefined,
  now: Instant,
): Promise<Principal> {
  const hint = 'Run `mendgate access login`, or send a service token as `Authorization: Bearer TOKEN`.';
  const token = /^Bearer ([\x21-\x7e]{16,512})$/i.exec(authorization ?? '')?.[1];
  if (token === undefined) throw new MendgateError('Unauthorized', 'authentication required', hint);
  const stored = await loadItem(store, schemas.token, keys.token(hashSecret(token)));
  // A session used as a bearer token would bypass the CSRF checks.
  if (stored === undefined || stored.value.origin === 'sign-in')
    throw new MendgateError('Unauthorized', 'invalid token', hint);
  return authorizeRoute(await resolvePrincipal(store, stored.value, now), route);
}

/** Like `authenticateBearer`, for a browser session. Also resets the idle timeout. */
export async function authenticateSession(
  store: Pick<Store, 'get' | 'write'>,
  route: Route,
  session: string,
  now: Instant,
): Promise<Principal> {
  const stored = await loadItem(store, schemas.token, keys.token(hashSecret(session)));
  if (stored === undefined || stored.value.origin !== 'sign-in')
    throw new MendgateError('Unauthorized', 'this session has ended', 'Sign in again.');
  const principal = authorizeRoute(await resolvePrincipal(store, stored.value, now), route);
  await touchSession(store, stored, now);
  return principal;
}

const renewalHints: Readonly<Record<Token['origin'], string>> = {
  start: 'Restart the server.',
  user: 'Run `mendgate access login` again.',
  'sign-in': 'Sign in again.',
  service: 'Create a new token with `mendgate access tokens add`.',
};

/** Returns who a token stands for now. Throws `Unauthorized` if it is no longer valid. */
export async function resolvePrincipal(store: Pick<Store, 'get'>, token: Token, now: Instant): Promise<Principal> {
  const user = (await loadItem(store, schemas.user, keys.user(token.tenant, token.user)))?.value;
  if (user === undefined || user.roles.length === 0)
    throw new MendgateError('Unauthorized', 'the user of this token was removed', 'Contact an owner.');
  const problem = findTokenProblem(token, user, now);
  if (problem !== undefined) throw new MendgateError('Unauthorized', problem, renewalHints[token.origin]);
  if (token.origin === 'service' && isSignInOverdue(user, token.at, now))
    throw new MendgateError(
      'Unauthorized',
      `this token is suspended, because ${user.id} has not signed in through the identity provider for ${signInIntervalDays} days`,
      `It works again once ${user.id} signs in to the console. If they have left, have another user create a token.`,
    );
  return { ...limitToProjects(user, token), credential: toCallerCredential({ ...token, id: token.sha256 }) };
}

/** The owner role covers the whole tenant, so a token for some projects has the approver role instead. */
function limitToProjects(user: User, { projects }: Token): User {
  if (projects === undefined) return user;
  const roles: User['roles'] = user.roles.includes('owner') ? ['approver'] : user.roles;
  return { ...user, roles, projects: projects.filter((project) => canAccessProject(user, project)) };
}

/**
 * Returns the principal if it may call the route. A service token needs the scope, and its creator needs the role.
 *
 * @throws MendgateError `Forbidden` otherwise.
 */
export function authorizeRoute(principal: Principal, route: Route): Principal {
  const { id, roles, credential } = principal;
  if (credential?.method === 'service-token') assertScope(credential.scopes ?? [], route);
  if (roles.some((role) => route.roles.includes(role))) return principal;
  throw new MendgateError(
    'Forbidden',
    `user ${id} does not have permission for this request`,
    `One of these roles is required: ${route.roles.join(', ')}.`,
  );
}

function assertScope(scopes: readonly TokenScope[], { id, scope }: Route): void {
  if (scopes.includes('configuration') && configurationReads.includes(id)) return;
  if (scope === undefined)
    throw new MendgateError(
      'Forbidden',
      'service tokens cannot make this request',
      'Only users can vote or administer Mendgate. Use the console, or run `mendgate access login`.',
    );
  if (scope !== 'read' && !scopes.includes(scope))
    throw new MendgateError(
      'Forbidden',
      `this service token does not have the ${scope} scope`,
      `Create one that does: mendgate access tokens add NAME --scope ${scope}`,
    );
}
