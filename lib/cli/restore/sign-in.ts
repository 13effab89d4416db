import { CognitoIdentityProviderClient, paginateListUsers } from '@aws-sdk/client-cognito-identity-provider';
import type { User } from '../../../src/contracts/auth/user.ts';
import { MendgateError } from '../../../src/contracts/common/errors.ts';
import { tenantLogId } from '../../../src/contracts/incidents/audit-log.ts';
import { loadLink } from '../../../src/core/platform/access/auth/identities.ts';
import { buildInvitationWrites } from '../../../src/core/platform/access/auth/invitations.ts';
import { isPrimaryTenant } from '../../../src/core/platform/access/tenancy/tenants.ts';
import type { Ports } from '../../../src/core/platform/ports/ports.ts';
import type { Key } from '../../../src/core/platform/ports/storage.ts';
import { commit } from '../../../src/core/platform/store/commit.ts';
import { keys } from '../../../src/core/platform/store/keys.ts';
import { loadItem, requireItem, skipUnreadable } from '../../../src/core/platform/store/read.ts';
import { createItem, deleteItem, schemas, updateItem, upsertItem } from '../../../src/core/platform/store/schemas.ts';
import { createCognitoUser } from '../owner.ts';
import type { Target } from '../target.ts';

type SignInPorts = Pick<Ports, 'store' | 'clock'>;

/** The deployment's identity provider. Only the accounts of the stack's own user pool can be listed and created. */
export interface Accounts {
  issuer: string;
  hasSubject(subject: string): boolean;
  create(email: string): Promise<void>;
}

/** Reads the accounts of the stack's user pool, if it has one. */
export async function openAccounts(target: Pick<Target, 'aws' | 'context'>, issuer: string): Promise<Accounts> {
  if (target.context.issuer !== undefined) return { issuer, hasSubject: () => true, create: async () => {} };
  const subjects = new Set<string | undefined>();
  const client = new CognitoIdentityProviderClient(target.aws);
  for await (const { Users = [] } of paginateListUsers({ client }, { UserPoolId: issuer.split('/').at(-1) }))
    for (const { Attributes = [] } of Users) subjects.add(Attributes.find(({ Name }) => Name === 'sub')?.Value);
  return {
    issuer,
    hasSubject: (subject) => subjects.has(subject),
    create: (email) => createCognitoUser(target, issuer, email),
  };
}

/**
 * Lets the restored users sign in. Cognito has no backup, so a user whose account was in another pool is invited again,
 * and is linked by their verified address. An account that is missing from the same pool may have been deleted to revoke
 * access, so it is replaced only with `invitesDeleted`.
 *
 * @returns The users who were invited, and those who have roles but cannot sign in.
 */
export async function restoreSignIn(
  ports: SignInPorts,
  accounts: Accounts,
  userKeys: Iterable<Key>,
  invitesDeleted: boolean,
): Promise<Record<'invited' | 'lockedOut', User[]>> {
  const { store } = ports;
  const result: Record<'invited' | 'lockedOut', User[]> = { invited: [], lockedOut: [] };
  const linked: User[] = [];
  const tenants = new Set<string>();
  for (const key of userKeys) {
    const user = (await loadItem(store, schemas.user, key).catch(skipUnreadable))?.value;
    if (user === undefined) continue;
    tenants.add(user.tenant);
    const { identity, invitedUntil = '' } = user;
    const isSameIssuer = identity?.issuer === accounts.issuer;
    if (identity && isSameIssuer && accounts.hasSubject(identity.subject)) {
      if (await link(ports, user, identity)) linked.push(user);
      else if (user.roles.length > 0) result.lockedOut.push(user);
    } else if (user.roles.length > 0) {
      const mayInvite = invitesDeleted || (identity ? !isSameIssuer : invitedUntil > ports.clock.now());
      result[mayInvite && (await invite(ports, accounts, user)) ? 'invited' : 'lockedOut'].push(user);
    }
  }
  for (const tenant of tenants) {
    const owners = linked.filter((user) => user.tenant === tenant && user.roles.includes('owner'));
    const [key, users] = [keys.owners(tenant), owners.map(({ id }) => id).toSorted()];
    await commit(store, { tenant, incident: tenantLogId }, async () => ({
      output: null,
      writes: [upsertItem(schemas.owners, key, await loadItem(store, schemas.owners, key), { tenant, users })],
    }));
  }
  return result;
}

/** Returns false if the subject now belongs to another user. */
async function link({ store, clock }: SignInPorts, { tenant, id }: User, identity: NonNullable<User['identity']>) {
  const record = { ...identity, tenant, user: id, at: clock.now() };
  await store.write([createItem(schemas.identity, keys.identity(identity.issuer, identity.subject), record)]);
  const current = (await loadLink(store, identity))?.value;
  return current?.tenant === tenant && current.user === id;
}

/** Returns false if the user has no address that can be invited. */
async function invite(
  { store, clock }: SignInPorts,
  accounts: Accounts,
  { tenant, id, email }: User,
): Promise<boolean> {
  if (email === undefined) return false;
  // This comes first because it is safe to repeat.
  await accounts.create(email);
  return commit<boolean>(store, { tenant, incident: tenantLogId }, async () => {
    const stored = await requireItem(store, schemas.user, keys.user(tenant, id), `user ${id}`);
    const { identity, ...unlinked } = stored.value;
    const now = clock.now();
    const options = { renew: true, now, isPrimary: await isPrimaryTenant(store, tenant) };
    const { user, writes } = await buildInvitationWrites(store, stored.value, unlinked, options);
    const oldLink = identity && (await loadLink(store, identity));
    if (oldLink?.value.tenant === tenant && oldLink.value.user === id) writes.push(deleteItem(oldLink));
    const detail = { fields: ['identity'], roles: user.roles, previousRoles: user.roles, email, previousEmail: email };
    return {
      output: true,
      writes: [updateItem(schemas.user, stored, user), ...writes],
      log: [{ at: now, actor: { kind: 'system', id: 'restore' }, event: 'user_updated', subject: id, detail }],
    };
  }).catch((error) => {
    if (error instanceof MendgateError && ['Conflict', 'InvalidInput'].includes(error.code)) return false;
    throw error;
  });
}
