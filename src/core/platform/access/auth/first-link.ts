import { revokeCredentials } from '../../../../contracts/auth/user.ts';
import { MendgateError } from '../../../../contracts/common/errors.ts';
import { tenantLogId } from '../../../../contracts/incidents/audit-log.ts';
import type { Ports } from '../../ports/ports.ts';
import { commit } from '../../store/commit.ts';
import { incidentPartition, keys, prefixes } from '../../store/keys.ts';
import { requireItem } from '../../store/read.ts';
import { parseItem, schemas, updateItem } from '../../store/schemas.ts';

/**
 * Revokes the earlier sign-in links of a new tenant, and returns the ID of its owner.
 *
 * @throws MendgateError `Conflict` once the tenant is in use, because a new link would let its host in.
 */
export function revokeFirstLink({ store, clock }: Pick<Ports, 'store' | 'clock'>, tenant: string): Promise<string> {
  return commit<string>(store, { tenant, incident: tenantLogId }, async () => {
    const page = await store.query({ pk: incidentPartition(tenant, tenantLogId), prefix: prefixes.log, limit: 100 });
    const entries = page.items.map((item) => parseItem(schemas.log, item).value);
    const [first] = entries;
    if (first?.seq !== 1 || page.cursor !== undefined || entries.some(({ actor }) => actor.kind === 'user'))
      throw new MendgateError(
        'Conflict',
        `someone has already signed in to tenant ${tenant}`,
        'Its users can sign in by email or single sign-on, or get a link from one of its owners.',
      );
    const owner = await requireItem(store, schemas.user, keys.user(tenant, first.subject), `user ${first.subject}`);
    const revoked = revokeCredentials(owner.value, clock.now());
    return { output: owner.value.id, writes: [updateItem(schemas.user, owner, revoked)] };
  });
}
