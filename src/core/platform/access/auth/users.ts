import type {
  CreateUserRequest,
  CurrentUser,
  SignInState,
  UpdateUserRequest,
  UserView,
} from '../../../../contracts/api/users.ts';
import { listCredentialHolders, type Principal } from '../../../../contracts/auth/principal.ts';
import { revokeCredentials, type User } from '../../../../contracts/auth/user.ts';
import { MendgateError } from '../../../../contracts/common/errors.ts';
import { type Instant, toMillis } from '../../../../contracts/common/time.ts';
import { type Actor, tenantLogId } from '../../../../contracts/incidents/audit-log.ts';
import type { Site } from '../../ports/configuration.ts';
import type { Ports } from '../../ports/ports.ts';
import type { Write } from '../../ports/storage.ts';
import { commit } from '../../store/commit.ts';
import { keys } from '../../store/keys.ts';
import { loadItem, requireItem } from '../../store/read.ts';
import { createItem, type Stored, schemas, updateItem } from '../../store/schemas.ts';
import { assertVersion, type Precondition } from '../../store/versions.ts';
import { isPrimaryTenant } from '../tenancy/tenants.ts';
import { buildEmailWrites, requiresSso } from './email-sign-in.ts';
import { buildLinkWrites } from './identities.ts';
import { buildInvitationWrites, normalizeEmail } from './invitations.ts';
import { buildOwnerWrites } from './owners.ts';
import { recordRedirect, sendRedirectNotice } from './redirects.ts';

type SignInKind = ReturnType<Site['getConfig']>['signIn']['kind'];

/** Converts a stored user to its API representation, with sign-in state and version. */
export function toUserView(
  { value, rev }: Pick<Stored<User>, 'value' | 'rev'>,
  kind: SignInKind,
  now: Instant,
): UserView {
  const { revocations: _count, tokensValidAfter: _at, accessChanges: _changes, ...user } = value;
  return { ...user, signIn: getSignInState(value, kind, now), version: rev };
}

/** Returns what callers may know about themselves. */
export function toCurrentUser({ id, name, roles, tenant, email, projects, credential }: Principal): CurrentUser {
  return { id, name, roles, tenant, email, projects, credential };
}

/** Records that the caller gave a user access. The caller's own record is inherited, so that a chain of users hides nobody. */
function recordAccessChange(user: User, caller: Principal | undefined, at: Instant): User {
  if (caller?.tenant !== user.tenant) return user;
  const direct = listCredentialHolders(caller).map((by) => ({ by, at }));
  const changes = [...(user.accessChanges ?? []), ...(caller.accessChanges ?? []), ...direct]
    .filter(({ by }) => by !== user.id)
    .toSorted((a, b) => toMillis(a.at) - toMillis(b.at));
  return { ...user, accessChanges: [...new Map(changes.map((change) => [change.by, change])).values()] };
}

const describeAccess = ({ email, roles, projects }: User): string => JSON.stringify([email, roles, projects]);

function getSignInState(user: User, kind: SignInKind, now: Instant): SignInState {
  if (user.roles.length === 0) return 'removed';
  if (user.identity !== undefined) return 'active';
  if (kind === 'link') return 'link';
  return user.invitedUntil !== undefined && user.invitedUntil > now ? 'invited' : 'expired';
}

/**
 * Creates a user. With OIDC, the user is linked to a subject or invited by email address.
 *
 * @param prepareRelated - Builds other writes for the same transaction.
 * @throws MendgateError `Conflict` if the ID, subject or address is in use, or `InvalidInput` if the user would have no
 * way to sign in.
 */
export async function addUser(
  { store, clock, site }: Pick<Ports, 'store' | 'clock' | 'site'>,
  { tenant, by, caller, input }: { tenant: string; by: Actor; caller?: Principal; input: CreateUserRequest },
  prepareRelated: () => Promise<Write[]> = async () => [],
): Promise<UserView> {
  const { signIn } = site.getConfig();
  const identity = resolveIdentity(input, site);
  const key = keys.user(tenant, input.id);
  await commit(store, { tenant, incident: tenantLogId }, async () => {
    const related = await prepareRelated();
    const now = clock.now();
    const { id, name, roles, email, projects } = input;
    if ((await loadItem(store, schemas.user, key)) !== undefined)
      throw new MendgateError(
        'Conflict',
        `user ${id} already exists`,
        'Choose another ID, or update the existing user.',
      );
    // `related` creates a tenant, which is not listed until this transaction ends.
    const isPrimary = related.length === 0 && (await isPrimaryTenant(store, tenant));
    const draft: User = {
      id,
      tenant,
      roles,
      name,
      ...(email !== undefined && { email }),
      ...(identity && { identity }),
      ...(projects && { projects }),
    };
    const invited = signIn.kind === 'oidc' && identity === undefined;
    const { user, writes } = invited
      ? await buildInvitationWrites(store, undefined, draft, { renew: true, now, isPrimary })
      : { user: draft, writes: signIn.kind === 'link' ? await buildEmailWrites(store, undefined, draft) : [] };
    if (identity !== undefined)
      writes.push(...(await buildLinkWrites(store, { ...identity, tenant, user: id, at: now }, isPrimary)));
    return {
      output: null,
      writes: [
        ...related,
        createItem(schemas.user, key, recordAccessChange(user, caller, now)),
        ...writes,
        ...(await buildOwnerWrites(store, user, !invited)),
      ],
      log: [
        {
          at: now,
          actor: by,
          event: 'user_added',
          subject: id,
          detail: {
            name,
            roles,
            email: email ?? '',
            issuer: identity?.issuer ?? '',
            subject: identity?.subject ?? '',
            ...(projects && { projects }),
          },
        },
      ],
    };
  });
  return toUserView(await requireItem(store, schemas.user, key, `user ${input.id}`), signIn.kind, clock.now());
}

function resolveIdentity({ issuer, subject, email }: CreateUserRequest, site: Site): User['identity'] {
  const { signIn } = site.getConfig();
  const expected = signIn.kind === 'oidc' ? signIn.issuer : site.sso?.issuer;
  if (subject !== undefined) {
    if (expected === undefined) {
      const hint = 'Omit issuer and subject. The response includes a sign-in link.';
      throw new MendgateError('InvalidInput', 'subject: this server uses sign-in links and has no OIDC issuer', hint);
    }
    if (issuer === undefined || issuer === expected) return { issuer: expected, subject };
    throw new MendgateError('InvalidInput', `issuer: must be ${expected}`, 'A deployment has only one issuer.');
  }
  if (email !== undefined || signIn.kind === 'link') return undefined;
  const hint = 'Provide the OIDC subject of the user, or an email address that the issuer has verified.';
  throw new MendgateError('InvalidInput', 'either subject or email is required', hint);
}

/** Returns the ETag that an update must send in `If-Match`. */
export const getUserEtag = ({ rev }: Pick<Stored<User>, 'rev'>): string => `"${rev}"`;

/**
 * Updates a user. There is no `caller` if a deployment's configuration document makes the change.
 *
 * @throws MendgateError `Unprocessable` if the update would remove the last owner.
 */
export async function updateUser(
  { store, clock, site, ids }: Pick<Ports, 'store' | 'clock' | 'site' | 'ids'>,
  {
    tenant,
    caller,
    id,
    edit,
    precondition,
  }: { tenant: string; caller?: Principal; id: string; edit: UpdateUserRequest; precondition?: Precondition },
): Promise<UserView> {
  const { kind } = site.getConfig().signIn;
  const lookup = [keys.user(tenant, id), `user ${id}`] as const;
  const replacedEmail = await commit<string | null>(store, { tenant, incident: tenantLogId }, async () => {
    const now = clock.now();
    const stored = await requireItem(store, schemas.user, ...lookup);
    const before = stored.value;
    await assertVersion(store, precondition, { tenant, type: 'user', name: id, etag: getUserEtag(stored) });
    // Whoever controls the previous address must not stay signed in.
    const replaced = kind === 'link' ? getReplacedEmail(before, edit) : null;
    const updated = applyUpdate(before, replaced ? { ...edit, signOut: true } : edit, now);
    const edited = replaced && caller && !requiresSso(site, before) ? recordRedirect(updated, caller, now) : updated;
    const draft = describeAccess(edited) === describeAccess(before) ? edited : recordAccessChange(edited, caller, now);
    const isRestored = before.roles.length === 0 && draft.roles.length > 0;
    const renew = (edit.email !== undefined && edit.email !== null) || isRestored;
    const { user, writes } =
      kind === 'oidc'
        ? await buildInvitationWrites(store, before, draft, {
            renew,
            now,
            isPrimary: await isPrimaryTenant(store, tenant),
          })
        : { user: draft, writes: await buildEmailWrites(store, before, draft) };
    const canSignIn = kind === 'link' || user.identity !== undefined;
    return {
      output: replaced,
      writes: [updateItem(schemas.user, stored, user), ...writes, ...(await buildOwnerWrites(store, user, canSignIn))],
      log: [
        {
          at: now,
          actor: caller ? { kind: 'user', id: caller.id } : { kind: 'system', id: 'deployment' },
          event: 'user_updated',
          subject: id,
          detail: {
            fields: Object.keys(edit),
            roles: user.roles,
            previousRoles: before.roles,
            email: user.email ?? '',
            previousEmail: before.email ?? '',
            ...(edit.projects !== undefined && { projects: edit.projects, previousProjects: before.projects ?? null }),
          },
        },
      ],
    };
  });
  if (replacedEmail && caller) sendRedirectNotice({ site, ids }, caller, { user: id, to: replacedEmail });
  return toUserView(await requireItem(store, schemas.user, ...lookup), kind, clock.now());
}

/** Returns the address that an update replaces or removes, if any. */
function getReplacedEmail({ email }: User, edit: UpdateUserRequest): string | null {
  if (email === undefined || edit.email === undefined) return null;
  return normalizeEmail(edit.email ?? undefined) === normalizeEmail(email) ? null : email;
}

function applyUpdate(before: User, { name, email, roles, projects, signOut }: UpdateUserRequest, now: string): User {
  const { email: _, ...rest } = before;
  const nextEmail = email === null ? undefined : (email ?? before.email);
  const removed = roles?.length === 0 && before.roles.length > 0;
  const user = {
    ...rest,
    ...(nextEmail !== undefined && { email: nextEmail }),
    ...(name !== undefined && { name }),
    ...(roles !== undefined && { roles, removedByGroups: undefined }),
    ...(projects !== undefined && { projects: projects ?? undefined }),
  };
  // Revoke tokens on removal, so that they do not become valid again if the user is restored.
  return signOut === true || removed ? revokeCredentials(user, now) : user;
}
