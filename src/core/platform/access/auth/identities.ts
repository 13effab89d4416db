// An OIDC subject belongs to one user of the whole deployment, and any tenant's owner can enter any subject. So the
// link of another tenant yields to the primary tenant until the person has used it.
import type { OidcIdentity } from '../../../../contracts/auth/user.ts';
import { MendgateError } from '../../../../contracts/common/errors.ts';
import type { Instant } from '../../../../contracts/common/time.ts';
import { type Actor, tenantLogId } from '../../../../contracts/incidents/audit-log.ts';
import type { Store, Write } from '../../ports/storage.ts';
import { buildLogWrites, commit } from '../../store/commit.ts';
import { keys } from '../../store/keys.ts';
import { loadItem } from '../../store/read.ts';
import { deleteItem, type Stored, schemas, updateItem, upsertItem } from '../../store/schemas.ts';

type Identity = Pick<OidcIdentity, 'issuer' | 'subject'>;

/** Loads the link of a subject, in any tenant. */
export const loadLink = (store: Store, { issuer, subject }: Identity) =>
  loadItem(store, schemas.identity, keys.identity(issuer, subject));

/**
 * Builds the writes that link a subject to a user whom an owner adds.
 *
 * @throws MendgateError `Conflict` if it is linked, unless the primary tenant replaces an unused link.
 */
export async function buildLinkWrites(store: Store, link: OidcIdentity, isPrimary: boolean): Promise<Write[]> {
  const existing = await loadLink(store, link);
  if (existing !== undefined && !(isPrimary && existing.value.isUnused))
    throw new MendgateError(
      'Conflict',
      'this subject is already linked to another user',
      'Find that user with `mendgate access users list`. If another tenant has it, the primary tenant can run `mendgate access tenants release`.',
    );
  const next: OidcIdentity = isPrimary ? link : { ...link, isUnused: true };
  return [
    ...(existing ? await buildUnlinkWrites(store, existing.value, link.at) : []),
    upsertItem(schemas.identity, keys.identity(link.issuer, link.subject), existing, next),
  ];
}

/** The list of owners stays as it is, so that a tenant cannot keep a subject by making it the last owner. */
async function buildUnlinkWrites(store: Store, link: OidcIdentity, at: Instant): Promise<Write[]> {
  const { tenant, user, issuer, subject } = link;
  const stored = await loadItem(store, schemas.user, keys.user(tenant, user));
  const actor = { kind: 'system', id: 'oidc' } as const;
  return [
    ...(stored ? [updateItem(schemas.user, stored, { ...stored.value, identity: undefined })] : []),
    ...(await buildLogWrites(store, { tenant, incident: tenantLogId }, [
      { at, actor, event: 'subject_released', subject: user, detail: { issuer, subject } },
    ])),
  ];
}

/**
 * Settles an unused link when the person first signs in. It is released if the primary tenant has given them access,
 * and otherwise counts as used from now on.
 */
export async function settleLink(store: Store, link: Stored<OidcIdentity>, hasPrimaryAccess: boolean, at: Instant) {
  const writes = hasPrimaryAccess
    ? [deleteItem(link), ...(await buildUnlinkWrites(store, link.value, at))]
    : [updateItem(schemas.identity, link, { ...link.value, isUnused: undefined })];
  if (!(await store.write(writes)).ok && (await loadLink(store, link.value))?.value.isUnused)
    throw new MendgateError('Contended', 'your account was changed during the sign-in', 'Sign in again.');
}

/**
 * Removes a subject from a user of another tenant, so that it can be linked again.
 *
 * @throws MendgateError `NotFound` if no user of `tenant` has it.
 */
export function releaseLink(
  store: Store,
  { tenant, ...identity }: Identity & { tenant: string },
  { primary, actor, at }: { primary: string; actor: Actor; at: Instant },
): Promise<string> {
  return commit<string>(store, { tenant: primary, incident: tenantLogId }, async () => {
    const link = await loadLink(store, identity);
    if (link?.value.tenant !== tenant)
      throw new MendgateError('NotFound', `no user of tenant ${tenant} has this subject`, 'Check both for typos.');
    const { user } = link.value;
    return {
      output: user,
      writes: [deleteItem(link), ...(await buildUnlinkWrites(store, link.value, at))],
      log: [{ at, actor, event: 'subject_released', subject: `${tenant}/${user}`, detail: identity }],
    };
  });
}
