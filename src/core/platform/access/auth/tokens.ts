import type {
  ConfirmLoginRequest,
  CreateTokenRequest,
  CreateTokenResponse,
  RevokeTokenResponse,
  TokenList,
  TokenView,
} from '../../../../contracts/api/auth.ts';
import type { AuthMethod, Principal } from '../../../../contracts/auth/principal.ts';
import { SessionMethod, type Token, tokenPrefix } from '../../../../contracts/auth/token.ts';
import { getSignInDeadline, isRevoked, type User } from '../../../../contracts/auth/user.ts';
import { MendgateError } from '../../../../contracts/common/errors.ts';
import { addSeconds, type Instant } from '../../../../contracts/common/time.ts';
import { type Actor, tenantLogId } from '../../../../contracts/incidents/audit-log.ts';
import { formatLoginCode } from '../../../../views/auth/principal.ts';
import type { Ports } from '../../ports/ports.ts';
import type { Store } from '../../ports/storage.ts';
import { commit } from '../../store/commit.ts';
import { sha256Hex } from '../../store/hash.ts';
import { indexes, keys } from '../../store/keys.ts';
import { loadItem, parseList, requireItem, skipUnreadable } from '../../store/read.ts';
import { readRetentionTime } from '../../store/retention-time.ts';
import { checkUnchanged, createItem, deleteItem, schemas, updateItem } from '../../store/schemas.ts';
import { assertProjects } from '../tenancy/projects.ts';

type TokenPorts = Pick<Ports, 'store' | 'clock' | 'ids'>;

const hourSeconds = 3600;
const daySeconds = 24 * hourSeconds;
/** Longer than an approved plan can wait and run. */
const revokedRecordSeconds = 90 * daySeconds;
const idleTimeoutSeconds = 12 * hourSeconds;

/** Lifetime of a code that users request for themselves. */
export const ownSignInCodeTtlSeconds = 600;
/** Lifetime of a code that is created for another user and must be sent to them. */
export const sharedSignInCodeTtlSeconds = daySeconds;

/** Returns the lifetime of a session or CLI login. It is short for OIDC, so that changes at the provider take effect. */
export const getSessionTtlSeconds = (method: AuthMethod): number =>
  method === 'oidc' ? 12 * hourSeconds : 7 * daySeconds;

/** Hashes a code, token or session for storage, so that read access to the store does not reveal credentials. */
export const hashSecret = (secret: string): string => sha256Hex(secret);

/** Returns the reason why a token or session is no longer valid, if there is one. */
export function findTokenProblem(token: Token, user: User, now: Instant): string | undefined {
  const { origin, at, lastUsedAt = at, expiresAt } = token;
  const isIdle = lastUsedAt === undefined || addSeconds(lastUsedAt, idleTimeoutSeconds) <= now;
  if (token.wasRevoked) return 'this token was revoked';
  if (origin === 'sign-in' && isIdle) return 'this session has ended';
  if (expiresAt !== undefined && expiresAt <= now) return 'this token has expired';
  if (isRevoked(user, token)) return 'this token was revoked';
  return undefined;
}

/**
 * Creates the single-use, 256-bit code for a sign-in link.
 *
 * @param options - `holders` are the users who could see the link.
 * @throws MendgateError `Unprocessable` if the user was removed.
 */
export async function createSignInCode(
  { store, clock, ids }: TokenPorts,
  options: { tenant: string; user: string; seconds: number; by: Actor; holders?: readonly string[] },
): Promise<{ code: string; expiresAt: Instant }> {
  const { tenant, user, seconds, by, holders = by.kind === 'user' ? [by.id] : [] } = options;
  const code = ids.secret();
  const sha256 = hashSecret(code);
  const issuedBy = holders.filter((holder) => holder !== user);
  const expiresAt = await commit<Instant>(store, { tenant, incident: tenantLogId }, async () => {
    const at = clock.now();
    const stored = await requireItem(store, schemas.user, keys.user(tenant, user), `user ${user}`);
    if (stored.value.roles.length === 0)
      throw new MendgateError('Unprocessable', `${user} was removed`, 'Assign a role to the user first.');
    const expiresAt = addSeconds(at, seconds);
    const { revocations = 0 } = stored.value;
    const ticket = { sha256, tenant, user, revocations, at, expiresAt, ...(issuedBy.length > 0 && { issuedBy }) };
    return {
      output: expiresAt,
      writes: [
        checkUnchanged(stored),
        createItem(schemas.ticket, keys.ticket(sha256), { ...ticket, purpose: 'sign-in' }),
      ],
      log: [{ at, actor: by, event: 'sign_in_link_created', subject: user, detail: { expiresAt } }],
    };
  });
  return { code, expiresAt };
}

/** The hash of a random 256-bit value is safe to expose as the ID. */
const toTokenView = ({ sha256: id, revocations: _count, wasRevoked: _flag, ...token }: Token): TokenView => ({
  id,
  ...token,
});

/** Whether a user may see and revoke a token. */
export const canManage = (caller: User, token: Token): boolean =>
  token.tenant === caller.tenant && (token.user === caller.id || caller.roles.includes('owner'));

/** Lists valid tokens and sessions: all of them for an owner, and otherwise the caller's own. A page can be short. */
export async function listTokens(
  { store, clock }: TokenPorts,
  caller: User,
  { limit, cursor }: { limit: number; cursor?: string | undefined },
): Promise<TokenList> {
  const page = await store.queryIndex({ list: indexes.tokens(caller.tenant), limit, ...(cursor && { cursor }) });
  const items: TokenView[] = [];
  for (const { value: token } of parseList(schemas.token, page.items)) {
    if (!canManage(caller, token)) continue;
    const user = await loadItem(store, schemas.user, keys.user(token.tenant, token.user)).catch(skipUnreadable);
    if (user === undefined || findTokenProblem(token, user.value, clock.now()) !== undefined) continue;
    const signInBy = token.origin === 'service' ? getSignInDeadline(user.value, token.at) : undefined;
    items.push({ ...toTokenView(token), ...(signInBy && { signInBy }) });
  }
  return { items, cursor: page.cursor ?? null };
}

/** Creates a service token. It has the caller's access at the time of each request, limited to its scopes. */
export async function createServiceToken(
  ports: TokenPorts,
  caller: Principal,
  { name, scopes, projects, days }: CreateTokenRequest,
): Promise<CreateTokenResponse> {
  await assertProjects(ports.store, caller, projects);
  const token = tokenPrefix + ports.ids.secret();
  const id = hashSecret(token);
  const expiresAt = addSeconds(ports.clock.now(), days * daySeconds);
  const { at } = await storeToken(ports, caller, { sha256: id, origin: 'service', name, scopes, projects, expiresAt });
  const signInBy = getSignInDeadline(caller, at);
  return { id, user: caller.id, token, scopes, expiresAt, ...(signInBy && { signInBy }) };
}

/**
 * Activates the token of a waiting `mendgate access login`. The CLI generates the token, and the browser sees only its hash.
 *
 * @throws MendgateError `Forbidden` unless the caller uses a browser, `InvalidInput` for a wrong code, or `Conflict` if
 * the login is already confirmed.
 */
export async function confirmLogin(
  ports: TokenPorts,
  caller: Principal,
  { id, code, name }: ConfirmLoginRequest,
): Promise<TokenView> {
  // Otherwise a stolen CLI token could renew itself forever.
  const method = SessionMethod.safeParse(caller.credential?.method).data;
  if (method === undefined)
    throw new MendgateError('Forbidden', 'a token cannot confirm a login', 'Open the link in a browser and sign in.');
  if (code.toUpperCase().replaceAll(/[\s-]/g, '') !== formatLoginCode(id).replace('-', ''))
    throw new MendgateError('InvalidInput', 'the code does not match', 'Enter the code that your terminal shows.');
  const expiresAt = addSeconds(ports.clock.now(), getSessionTtlSeconds(method));
  return toTokenView(await storeToken(ports, caller, { sha256: id, origin: 'user', name, expiresAt }));
}

async function storeToken(
  { store, clock }: TokenPorts,
  { tenant, id: user, credential, revocations = 0 }: Principal,
  draft: Pick<Token, 'sha256' | 'origin' | 'scopes' | 'projects'> & { name: string; expiresAt: Instant },
): Promise<Token> {
  const { sha256, name, scopes, projects = null, expiresAt } = draft;
  const at = clock.now();
  const token: Token = { ...draft, tenant, user, revocations, at, issuedBy: credential?.issuedBy };
  const detail = {
    token: sha256.slice(0, 12),
    name,
    expiresAt,
    ...(scopes ? { scopes, projects } : { method: 'cli' }),
  };
  await deleteExpiredTokens(store, tenant, at);
  await commit(store, { tenant, incident: tenantLogId }, async () => {
    if ((await store.get(keys.token(sha256))) !== undefined)
      throw new MendgateError('Conflict', 'this login is already confirmed', 'Run `mendgate access login` again.');
    return {
      output: null,
      writes: [createItem(schemas.token, keys.token(sha256), token)],
      log: [
        { at, actor: { kind: 'user', id: user }, event: scopes ? 'token_created' : 'signed_in', subject: user, detail },
      ],
    };
  });
  return token;
}

/** Deletes a few expired tokens. It runs whenever one is issued, so that the sweep needs no write access to tokens. */
export async function deleteExpiredTokens(store: Store, tenant: string, now: Instant): Promise<void> {
  const { items } = await store.queryIndex({ list: indexes.tokens(tenant), limit: 10 });
  const retentionTime = await readRetentionTime(store, tenant, now);
  for (const token of parseList(schemas.token, items)) {
    if (token.value.expiresAt !== undefined && token.value.expiresAt <= retentionTime)
      await store.write([deleteItem(token)]);
  }
}

/**
 * Revokes a token or session immediately. Only owners can revoke those of other users. The approvals that were given
 * with it no longer count, unless it ends itself, as in an ordinary sign-out.
 *
 * @throws MendgateError `NotFound` if the caller cannot see the token, or `Unprocessable` for the startup token.
 */
export async function revokeToken(
  { store, clock }: TokenPorts,
  caller: Principal,
  id: string,
): Promise<RevokeTokenResponse> {
  return commit<RevokeTokenResponse>(store, { tenant: caller.tenant, incident: tenantLogId }, async () => {
    const stored = await loadItem(store, schemas.token, keys.token(id));
    if (stored === undefined || stored.value.wasRevoked || !canManage(caller, stored.value))
      throw new MendgateError(
        'NotFound',
        'token not found',
        'It may already be revoked. Run `mendgate access tokens list` to see active tokens.',
      );
    const { user, origin, name = '' } = stored.value;
    if (origin === 'start')
      throw new MendgateError(
        'Unprocessable',
        'the startup token of the server cannot be revoked',
        'Restart the server to replace it.',
      );
    const event = origin === 'service' ? 'token_revoked' : 'signed_out';
    const actor: Actor = { kind: 'user', id: caller.id };
    const expiresAt = addSeconds(clock.now(), revokedRecordSeconds);
    const hasVotes = origin !== 'service' && id !== caller.credential?.id;
    return {
      output: { id, user },
      writes: [
        hasVotes
          ? updateItem(schemas.token, stored, { ...stored.value, wasRevoked: true, expiresAt })
          : deleteItem(stored),
      ],
      log: [{ at: clock.now(), actor, event, subject: user, detail: { token: id.slice(0, 12), name } }],
    };
  });
}
