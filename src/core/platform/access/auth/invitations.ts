import * as z from 'zod';
import type { User } from '../../../../contracts/auth/user.ts';
import { MendgateError } from '../../../../contracts/common/errors.ts';
import { addSeconds, type Instant } from '../../../../contracts/common/time.ts';
import { tenantLogId } from '../../../../contracts/incidents/audit-log.ts';
import type { Store, Write } from '../../ports/storage.ts';
import { commit } from '../../store/commit.ts';
import { keys } from '../../store/keys.ts';
import { loadItem } from '../../store/read.ts';
import { createItem, deleteItem, type Stored, schemas, updateItem, upsertItem } from '../../store/schemas.ts';
import { isPrimaryTenant } from '../tenancy/tenants.ts';
import { buildOwnerWrites } from './owners.ts';

/**
 * Lowercases an email address for invitation lookup.
 *
 * @returns Undefined unless it is a valid ASCII address, because Unicode case folding could merge different addresses.
 */
export function normalizeEmail(email: unknown): string | undefined {
  const parsed = z.email().max(254).safeParse(email);
  return parsed.success ? parsed.data.toLowerCase() : undefined;
}

/**
 * Links an OIDC subject to the user who was invited with its verified email address. One transaction deletes the
 * invitation and stores the identity, so only one subject can accept it. `claims` must come from a verified token.
 *
 * @returns The user, or undefined if there is no matching invitation.
 */
export async function acceptInvitation(
  store: Store,
  { issuer, subject, claims }: { issuer: string; subject: string; claims: Readonly<Record<string, unknown>> },
  now: Instant,
): Promise<User | undefined> {
  const email = getVerifiedEmail(claims);
  if (email === undefined) return undefined;
  const pending = (await loadItem(store, schemas.invitation, keys.invitation(email)))?.value;
  // A concurrent request from the same subject may have accepted the invitation.
  if (pending === undefined || pending.expiresAt <= now) return findUserByIdentity(store, issuer, subject);
  const { tenant } = pending;
  const { user: id } = await commit<{ user: string }>(store, { tenant, incident: tenantLogId }, async () => {
    const noMatch = { output: { user: '' } };
    const key = keys.identity(issuer, subject);
    const identity = await loadItem(store, schemas.identity, key);
    // A concurrent request has already linked this subject.
    if (identity !== undefined)
      return { output: { user: identity.value.tenant === tenant ? identity.value.user : '' } };
    const invitation = await loadItem(store, schemas.invitation, keys.invitation(email));
    if (invitation === undefined || invitation.value.tenant !== tenant || invitation.value.expiresAt <= now)
      return noMatch;
    const stored = await loadItem(store, schemas.user, keys.user(tenant, invitation.value.user));
    if (stored === undefined) return noMatch;
    const { invitedUntil: _, ...user } = stored.value;
    if (user.identity !== undefined || user.roles.length === 0 || normalizeEmail(user.email) !== email) return noMatch;
    const linked: User = { ...user, identity: { issuer, subject } };
    return {
      output: { user: user.id },
      writes: [
        createItem(schemas.identity, key, { issuer, subject, tenant, user: user.id, at: now }),
        updateItem(schemas.user, stored, linked),
        deleteItem(invitation),
        ...(await buildOwnerWrites(store, linked, true)),
      ],
      log: [
        {
          at: now,
          actor: { kind: 'user', id: user.id },
          event: 'invitation_accepted',
          subject: user.id,
          detail: { issuer, subject, email },
        },
      ],
    };
  });
  // Without writes, no conditions were checked, so a concurrent request may have completed between the reads above.
  if (id === '') return findUserByIdentity(store, issuer, subject);
  return (await loadItem(store, schemas.user, keys.user(tenant, id)))?.value;
}

/** Whether the primary tenant has invited the verified email address in `claims`. */
export async function isInvitedByPrimary(
  store: Store,
  claims: Readonly<Record<string, unknown>>,
  now: Instant,
): Promise<boolean> {
  const email = getVerifiedEmail(claims);
  if (email === undefined) return false;
  const pending = (await loadItem(store, schemas.invitation, keys.invitation(email)))?.value;
  return pending !== undefined && pending.expiresAt > now && isPrimaryTenant(store, pending.tenant);
}

async function findUserByIdentity(store: Store, issuer: string, subject: string): Promise<User | undefined> {
  const identity = (await loadItem(store, schemas.identity, keys.identity(issuer, subject)))?.value;
  return identity && (await loadItem(store, schemas.user, keys.user(identity.tenant, identity.user)))?.value;
}

/** Returns the email claim if the issuer has verified it. API Gateway passes all claims as strings. */
function getVerifiedEmail({ email, email_verified: verified }: Readonly<Record<string, unknown>>): string | undefined {
  return verified === true || verified === 'true' ? normalizeEmail(email) : undefined;
}

/** Invitations expire, so that a later owner of the address cannot use a forgotten one. */
const invitationTtlSeconds = 7 * 24 * 3600;

/**
 * Returns the updated user and the invitation writes for a user change. Linked and removed users have no invitation.
 * `renew` starts a new one for the current address. One of the primary tenant replaces that of another tenant.
 *
 * @throws MendgateError `Conflict` if the address has a pending invitation for another user.
 */
export async function buildInvitationWrites(
  store: Pick<Store, 'get'>,
  before: User | undefined,
  after: User,
  options: { renew: boolean; now: Instant; isPrimary: boolean },
): Promise<{ user: User; writes: Write[] }> {
  const { now } = options;
  const needsInvitation = after.identity === undefined && after.roles.length > 0 && after.email !== undefined;
  const { invitedUntil: _, ...uninvited } = after;
  const previous = await findInvitation(store, before);
  if (!needsInvitation) return { user: uninvited, writes: previous === undefined ? [] : [deleteItem(previous)] };
  if (!options.renew) return { user: after, writes: [] };

  const email = normalizeEmail(after.email);
  if (email === undefined)
    throw new MendgateError(
      'InvalidInput',
      'email: not a valid address for an invitation',
      'Use an ASCII email address.',
    );
  const key = keys.invitation(email);
  const existing = await loadItem(store, schemas.invitation, key);
  const { tenant, id } = after;
  const isSameUser = existing?.value.tenant === tenant && existing.value.user === id;
  const hasPrecedence = options.isPrimary && existing?.value.tenant !== tenant;
  if (existing !== undefined && !isSameUser && !hasPrecedence && existing.value.expiresAt > now)
    throw new MendgateError(
      'Conflict',
      'this email address is already invited as another user',
      'Change the address of the other user, or wait until their invitation expires.',
    );
  const expiresAt = addSeconds(now, invitationTtlSeconds);
  const deletes = previous !== undefined && previous.value.email !== email ? [deleteItem(previous)] : [];
  const writes = [...deletes, upsertItem(schemas.invitation, key, existing, { email, tenant, user: id, expiresAt })];
  return { user: { ...uninvited, invitedUntil: expiresAt }, writes };
}

/** Returns the user's invitation, even if it has expired. */
async function findInvitation(store: Pick<Store, 'get'>, user: User | undefined) {
  const email = normalizeEmail(user?.email);
  if (email === undefined || user === undefined) return undefined;
  const stored: Stored<{ email: string; tenant: string; user: string; expiresAt: string }> | undefined = await loadItem(
    store,
    schemas.invitation,
    keys.invitation(email),
  );
  return stored?.value.tenant === user.tenant && stored.value.user === user.id ? stored : undefined;
}
