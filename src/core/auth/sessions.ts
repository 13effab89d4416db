import type { Ticket, Token } from '../../contracts/auth/token.ts';
import type { User } from '../../contracts/auth/user.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { addSeconds, type Instant } from '../../contracts/common/time.ts';
import { tenantLogId } from '../../contracts/incidents/audit-log.ts';
import type { Ports, Store } from '../ports.ts';
import { commit } from '../store/commit.ts';
import { keys } from '../store/keys.ts';
import { loadItem } from '../store/read.ts';
import { checkUnchanged, createItem, deleteItem, type Stored, schemas, updateItem } from '../store/schemas.ts';
import { hashSecret } from './tokens.ts';

/** The maximum lifetime of a session, regardless of activity. */
export const sessionTtlSeconds = 7 * 24 * 3600;
const idleTimeoutSeconds = 12 * 3600;
/** Limits updates of `lastUsedAt`, so that polling does not cause a write per request. */
const touchIntervalSeconds = 600;

/**
 * Exchanges a sign-in code for a session. The code is consumed atomically.
 *
 * @throws MendgateError `Unauthorized`, with the same message for unknown, used, expired and revoked codes.
 */
export async function createSession(
  { store, clock, ids }: Pick<Ports, 'store' | 'clock' | 'ids'>,
  code: string,
): Promise<{ session: string; user: User; expiresAt: Instant }> {
  const invalidLinkError = () =>
    new MendgateError(
      'Unauthorized',
      'this sign-in link is invalid or has expired',
      'Run `mendgate users sign-in-link` or ask an owner for a new link.',
    );
  const ticketKey = keys.ticket(hashSecret(code));
  const { tenant, user: id } = (await loadItem(store, schemas.ticket, ticketKey))?.value ?? {};
  if (tenant === undefined || id === undefined) throw invalidLinkError();
  const session = ids.secret();
  const sha256 = hashSecret(session);
  const { expiresAt } = await commit<{ expiresAt: Instant }>(store, { tenant, incident: tenantLogId }, async () => {
    const now = clock.now();
    const ticket = await loadItem(store, schemas.ticket, ticketKey);
    if (ticket === undefined || ticket.value.purpose !== 'sign-in' || ticket.value.expiresAt <= now)
      throw invalidLinkError();
    const user = await loadItem(store, schemas.user, keys.user(tenant, id));
    if (user === undefined || user.value.roles.length === 0 || isTicketRevoked(ticket.value, user.value))
      throw invalidLinkError();
    const expiresAt = addSeconds(now, sessionTtlSeconds);
    const token: Token = { sha256, tenant, user: id, origin: 'sign-in', at: now, lastUsedAt: now, expiresAt };
    return {
      output: { expiresAt },
      writes: [deleteItem(ticket), createItem(schemas.token, keys.token(sha256), token), checkUnchanged(user)],
      log: [
        {
          at: now,
          actor: { kind: 'user', id },
          event: 'signed_in',
          subject: id,
          detail: { session: sha256.slice(0, 12), expiresAt },
        },
      ],
    };
  });
  const user = await loadItem(store, schemas.user, keys.user(tenant, id));
  if (user === undefined) throw invalidLinkError();
  return { session, user: user.value, expiresAt };
}

/** Revoking a user's tokens also revokes their unused sign-in links. */
const isTicketRevoked = ({ at }: Ticket, { tokensValidAfter }: User): boolean =>
  tokensValidAfter !== undefined && (at === undefined || at <= tokensValidAfter);

/** Whether a session has exceeded the idle timeout. */
export const isSessionIdle = ({ lastUsedAt, at }: Token, now: Instant): boolean => {
  const last = lastUsedAt ?? at;
  return last === undefined || addSeconds(last, idleTimeoutSeconds) <= now;
};

/** Resets a session's idle timeout. A write conflict is ignored: the session was used or ended concurrently. */
export async function touchSession(store: Pick<Store, 'write'>, session: Stored<Token>, now: Instant): Promise<void> {
  const { lastUsedAt } = session.value;
  if (lastUsedAt !== undefined && addSeconds(lastUsedAt, touchIntervalSeconds) > now) return;
  await store.write([updateItem(schemas.token, session, { ...session.value, lastUsedAt: now })]);
}
