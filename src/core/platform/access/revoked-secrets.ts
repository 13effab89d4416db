// A pipeline or a colleague's shell can still have a token after an owner has removed or replaced it.
import { deploymentUserId } from '../../../contracts/auth/principal.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import type { Ports } from '../ports/ports.ts';
import type { Key, Write } from '../ports/storage.ts';
import { loadItem } from '../store/read.ts';
import { schemas, upsertItem } from '../store/schemas.ts';

const maxRevoked = 30;

/** Who stores a secret. `refuseRevoked` is set if it comes from a configuration document. */
export interface SecretAuthor {
  by: { id: string };
  refuseRevoked?: boolean | undefined;
}

/**
 * Builds the write that records the new secret of an entry. The earlier one counts as revoked, unless the deployment
 * replaces it, so that a deployment can be rolled back. Storing a secret directly ends its revocation.
 *
 * @param key - From `keys.secretHistory`.
 * @param secret - Undefined if the entry loses its secret.
 * @throws MendgateError `Unprocessable` if the secret was revoked, and the author refuses those.
 */
export async function recordSecret(
  { store, secretHasher }: Pick<Ports, 'store' | 'secretHasher'>,
  { by, refuseRevoked }: SecretAuthor,
  key: Key,
  secret: string | undefined,
): Promise<Write[]> {
  const stored = await loadItem(store, schemas.secretHistory, key);
  const { current: earlier, revoked = [] } = stored?.value ?? {};
  const current = secret && (await secretHasher.hash(secret, `${key.pk} ${key.sk}`));
  if (current === earlier) return [];
  if (refuseRevoked && current && revoked.includes(current))
    throw new MendgateError(
      'Unprocessable',
      'an owner has removed or replaced this secret, so a configuration cannot store it again',
      'Use a new secret, or delete the entry. To use this one again, store it in the console or with `mendgate integrations set`.',
    );
  const newlyRevoked = earlier === undefined || by.id === deploymentUserId ? [] : [earlier];
  const next = [...newlyRevoked, ...revoked.filter((hash) => hash !== current)].slice(0, maxRevoked);
  return [upsertItem(schemas.secretHistory, key, stored, { current, revoked: next })];
}
