import type { User } from '../../../../contracts/auth/user.ts';
import { MendgateError } from '../../../../contracts/common/errors.ts';
import type { Store, Write } from '../../ports/storage.ts';
import { keys } from '../../store/keys.ts';
import { loadItem } from '../../store/read.ts';
import { checkUnchanged, schemas, upsertItem } from '../../store/schemas.ts';

/** Keeps the record well below the item size limit. */
const maxOwners = 500;

/**
 * Returns the writes that update the tenant's owner list. Commit them together with the changed user.
 *
 * @param canSignIn - False for users who are only invited, since they cannot prevent a lockout.
 * @throws MendgateError `Unprocessable` if no owner would remain or the limit would be exceeded.
 */
export async function buildOwnerWrites(store: Pick<Store, 'get'>, after: User, canSignIn: boolean): Promise<Write[]> {
  const { tenant, id } = after;
  const key = keys.owners(tenant);
  const stored = await loadItem(store, schemas.owners, key);
  const before = stored?.value.users ?? [];
  const isActiveOwner = canSignIn && after.roles.includes('owner');
  if (isActiveOwner === before.includes(id)) return stored === undefined ? [] : [checkUnchanged(stored)];
  const users = isActiveOwner ? [...before, id].toSorted() : before.filter((ownerId) => ownerId !== id);
  if (users.length === 0)
    throw new MendgateError(
      'Unprocessable',
      `${id} is the last owner who can sign in`,
      'Make another user an owner and have them sign in first.',
    );
  if (users.length > maxOwners)
    throw new MendgateError(
      'Unprocessable',
      `the limit of ${maxOwners} owners has been reached`,
      'Assign the approver or viewer role instead.',
    );
  return [upsertItem(schemas.owners, key, stored, { tenant, users })];
}
