import { Role, revokeCredentials, type User } from '../../../../contracts/auth/user.ts';
import { MendgateError } from '../../../../contracts/common/errors.ts';
import type { Instant } from '../../../../contracts/common/time.ts';
import { type AuditEntryDraft, tenantLogId } from '../../../../contracts/incidents/audit-log.ts';
import { sanitizeLine } from '../../../../text/text.ts';
import type { Ports } from '../../ports/ports.ts';
import type { SingleSignOn, SsoProfile } from '../../ports/sign-on.ts';
import type { Store, Write } from '../../ports/storage.ts';
import { commitWithDynamicScope } from '../../store/commit.ts';
import { hashJson } from '../../store/hash.ts';
import { keys } from '../../store/keys.ts';
import { loadItem, requireItem } from '../../store/read.ts';
import { createItem, type Stored, schemas, upsertItem } from '../../store/schemas.ts';
import { buildEmailWrites, findUsersByEmail } from './email-sign-in.ts';
import { loadLink, settleLink } from './identities.ts';
import { normalizeEmail } from './invitations.ts';
import { buildOwnerWrites } from './owners.ts';

const noAccessError = (hint: string) =>
  new MendgateError('Forbidden', 'your account does not have access to Mendgate', hint);

/**
 * Resolves an account of the OIDC provider to a user. The first sign-in links it to the user with its verified address,
 * or creates a user if one of its groups has a role. With a group mapping, every sign-in updates the roles.
 *
 * @throws MendgateError `Forbidden` if the account ends up without a role.
 */
export async function resolveSsoUser(
  { store, clock }: Pick<Ports, 'store' | 'clock'>,
  sso: SingleSignOn,
  profile: SsoProfile,
): Promise<User> {
  const identity = { issuer: sso.issuer, subject: profile.subject };
  const claimed = await loadLink(store, identity);
  if (claimed?.value.isUnused)
    await settleLink(store, claimed, await hasPrimaryAccess(store, sso, profile), clock.now());
  const { tenant, id } = await commitWithDynamicScope<{ tenant: string; id: string }>(store, async () => {
    const now = clock.now();
    const stored = await findUser(store, sso, profile);
    const known = stored?.value ?? (await draftUser(store, sso, profile));
    const user = { ...applyGroups(known, sso, profile, now), identity };
    const isLinked = stored?.value.identity?.issuer === identity.issuer;
    const scope = { tenant: user.tenant, incident: tenantLogId };
    const output = { tenant: user.tenant, id: user.id };
    if (isLinked && user.roles.join() === known.roles.join()) return { scope, change: { output } };
    const link = { ...identity, tenant: user.tenant, user: user.id, at: now };
    const writes: Write[] = [
      upsertItem(schemas.user, keys.user(user.tenant, user.id), stored, user),
      ...(isLinked ? [] : [createItem(schemas.identity, keys.identity(link.issuer, link.subject), link)]),
      ...(await buildEmailWrites(store, stored?.value, user)),
      ...(await buildOwnerWrites(store, user, true)),
    ];
    return { scope, change: { output, writes, log: [buildEntry(stored?.value, user, now)] } };
  });
  const { value: user } = await requireItem(store, schemas.user, keys.user(tenant, id), `user ${id}`);
  if (user.roles.length > 0) return user;
  throw noAccessError(user.removedByGroups ? groupHint(profile) : `The user ${id} was removed. Contact an owner.`);
}

async function hasPrimaryAccess(store: Store, sso: SingleSignOn, profile: SsoProfile): Promise<boolean> {
  if (mapGroups(sso, profile).length > 0) return true;
  const email = profile.isEmailVerified ? normalizeEmail(profile.email) : undefined;
  const users = email === undefined ? [] : await findUsersByEmail(store, email);
  return users.some(({ user: { value } }) => value.tenant === sso.tenant && value.identity?.issuer !== sso.issuer);
}

const groupHint = ({ groups }: SsoProfile): string =>
  groups.length === 0
    ? 'The identity provider sent no groups. Ask the operator to check your groups, --oidc-groups-claim and --oidc-scope.'
    : 'None of your groups has a Mendgate role. Ask to be added to one that does.';

function mapGroups({ groupRoles }: SingleSignOn, { groups }: SsoProfile): Role[] {
  const granted = groupRoles.filter(({ group }) => groups.includes(group));
  return Role.options.filter((role) => granted.some((mapping) => mapping.role === role));
}

/** Groups decide the roles in the provider's tenant, but do not restore a user whom an owner removed. */
function applyGroups(user: User, sso: SingleSignOn, profile: SsoProfile, now: Instant): User {
  const { removedByGroups, ...rest } = user;
  const isRemovedByOwner = user.roles.length === 0 && !removedByGroups;
  if (sso.groupRoles.length === 0 || user.tenant !== sso.tenant || isRemovedByOwner) return user;
  const roles = mapGroups(sso, profile);
  return roles.length > 0 ? { ...rest, roles } : revokeCredentials({ ...rest, roles, removedByGroups: true }, now);
}

async function findUser(store: Store, sso: SingleSignOn, profile: SsoProfile): Promise<Stored<User> | undefined> {
  const linked = (await loadItem(store, schemas.identity, keys.identity(sso.issuer, profile.subject)))?.value;
  if (linked !== undefined) return loadItem(store, schemas.user, keys.user(linked.tenant, linked.user));
  const email = normalizeEmail(profile.email);
  if (email === undefined || !profile.isEmailVerified) return undefined;
  const unlinked = (await findUsersByEmail(store, email))
    .map(({ user }) => user)
    .filter(({ value }) => value.identity?.issuer !== sso.issuer);
  // The owner of another tenant must not be able to capture an account by adding its address.
  const own = unlinked.filter(({ value }) => value.tenant === sso.tenant);
  const matches = own.length > 0 || mapGroups(sso, profile).length > 0 ? own : unlinked;
  if (matches.length > 1) throw noAccessError(`Several users have the address ${email}. Ask an owner to correct this.`);
  return matches[0];
}

async function draftUser(store: Store, sso: SingleSignOn, profile: SsoProfile): Promise<User> {
  const { tenant, issuer, groupRoles } = sso;
  const roles = mapGroups(sso, profile);
  if (roles.length === 0) {
    const inviteHint = `Ask an owner to add your verified email address, or your OIDC subject: ${profile.subject}`;
    throw noAccessError(groupRoles.length > 0 ? groupHint(profile) : inviteHint);
  }
  const email = profile.isEmailVerified ? normalizeEmail(profile.email) : undefined;
  const preferred = /[a-z0-9][a-z0-9._-]{0,49}/.exec((email ?? profile.username ?? '').toLowerCase())?.[0] ?? 'user';
  const isTaken = (await store.get(keys.user(tenant, preferred))) !== undefined;
  const id = isTaken ? `${preferred}-${hashJson([issuer, profile.subject]).slice(0, 8)}` : preferred;
  return { id, tenant, roles, name: sanitizeLine(profile.name || id).slice(0, 100), email };
}

const buildEntry = (before: User | undefined, { id, roles, identity, email }: User, at: Instant): AuditEntryDraft => ({
  at,
  actor: { kind: 'system', id: 'oidc' },
  event: before === undefined ? 'user_added' : 'user_updated',
  subject: id,
  detail: { ...identity, email: email ?? '', roles, previousRoles: before?.roles ?? [] },
});
