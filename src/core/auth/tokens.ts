import { utf8ToBytes } from '@noble/hashes/utils.js';
import type {
  CreateTokenRequest,
  CreateTokenResponse,
  RevokeTokenResponse,
  TokenView,
} from '../../contracts/api/auth.ts';
import type { Token } from '../../contracts/auth/token.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { addSeconds, type Instant } from '../../contracts/common/time.ts';
import { type Actor, tenantLogId } from '../../contracts/incidents/audit-log.ts';
import type { Ports } from '../ports.ts';
import { commit } from '../store/commit.ts';
import { sha256Hex } from '../store/hash.ts';
import { keys } from '../store/keys.ts';
import { loadItem, requireItem } from '../store/read.ts';
import { checkUnchanged, createItem, deleteItem, schemas } from '../store/schemas.ts';

/** Lifetime of a code that users request for themselves. */
export const ownSignInCodeTtlSeconds = 600;
/** Lifetime of a code that is created for another user and must be sent to them. */
export const sharedSignInCodeTtlSeconds = 24 * 3600;

/** Hashes a code, token or session for storage, so that read access to the store does not reveal credentials. */
export const hashSecret = (secret: string): string => sha256Hex(utf8ToBytes(secret));

/**
 * Creates the single-use, 256-bit code for a sign-in link.
 *
 * @throws MendgateError `Unprocessable` if the user was removed.
 */
export async function createSignInCode(
  { store, clock, ids }: Pick<Ports, 'store' | 'clock' | 'ids'>,
  { tenant, user, seconds, by }: { tenant: string; user: string; seconds: number; by: Actor },
): Promise<{ code: string; expiresAt: Instant }> {
  const code = ids.secret();
  const sha256 = hashSecret(code);
  const { expiresAt } = await commit<{ expiresAt: Instant }>(store, { tenant, incident: tenantLogId }, async () => {
    const at = clock.now();
    const stored = await requireItem(store, schemas.user, keys.user(tenant, user), `user ${user}`);
    if (stored.value.roles.length === 0)
      throw new MendgateError('Unprocessable', `${user} was removed`, 'Assign a role to the user first.');
    const expiresAt = addSeconds(at, seconds);
    return {
      output: { expiresAt },
      writes: [
        checkUnchanged(stored),
        createItem(schemas.ticket, keys.ticket(sha256), { sha256, purpose: 'sign-in', tenant, user, at, expiresAt }),
      ],
      log: [{ at, actor: by, event: 'sign_in_link_created', subject: user, detail: { expiresAt } }],
    };
  });
  return { code, expiresAt };
}

/** Converts a token to its API representation. The hash of a random 256-bit value is safe to expose as the ID. */
export const toTokenView = ({ sha256: id, ...token }: Token): TokenView => ({ id, ...token });

/**
 * Creates an API token for a user.
 *
 * @throws MendgateError `Unprocessable` if the user was removed.
 */
export async function createToken(
  { store, clock, ids }: Pick<Ports, 'store' | 'clock' | 'ids'>,
  { tenant, by, input }: { tenant: string; by: Actor; input: CreateTokenRequest },
): Promise<CreateTokenResponse> {
  const token = ids.secret();
  const id = hashSecret(token);
  const { user, name, days } = input;
  const { expiresAt } = await commit<{ expiresAt: Instant }>(store, { tenant, incident: tenantLogId }, async () => {
    const at = clock.now();
    const stored = await requireItem(store, schemas.user, keys.user(tenant, user), `user ${user}`);
    if (stored.value.roles.length === 0)
      throw new MendgateError('Unprocessable', `${user} was removed`, 'Assign a role to the user first.');
    const expiresAt = addSeconds(at, days * 24 * 3600);
    const record: Token = { sha256: id, tenant, user, origin: 'user', name, at, expiresAt };
    return {
      output: { expiresAt },
      writes: [checkUnchanged(stored), createItem(schemas.token, keys.token(id), record)],
      log: [
        { at, actor: by, event: 'token_created', subject: user, detail: { token: id.slice(0, 12), name, expiresAt } },
      ],
    };
  });
  return { id, user, token, expiresAt };
}

/**
 * Revokes a token or session immediately.
 *
 * @throws MendgateError `NotFound` if the tenant has no such token, or `Unprocessable` for the startup token.
 */
export async function revokeToken(
  { store, clock }: Pick<Ports, 'store' | 'clock'>,
  { tenant, by, id }: { tenant: string; by: Actor; id: string },
): Promise<RevokeTokenResponse> {
  return commit<{ id: string; user: string }>(store, { tenant, incident: tenantLogId }, async () => {
    const stored = await loadItem(store, schemas.token, keys.token(id));
    if (stored === undefined || stored.value.tenant !== tenant)
      throw new MendgateError(
        'NotFound',
        'token not found',
        'It may already be revoked. Run `mendgate tokens list` to see active tokens.',
      );
    const { user, origin, name = '' } = stored.value;
    if (origin === 'start')
      throw new MendgateError(
        'Unprocessable',
        'the startup token of the server cannot be revoked',
        'Restart the server to replace it.',
      );
    const event = origin === 'sign-in' ? 'signed_out' : 'token_revoked';
    return {
      output: { id, user },
      writes: [deleteItem(stored)],
      log: [{ at: clock.now(), actor: by, event, subject: user, detail: { token: id.slice(0, 12), name } }],
    };
  });
}
