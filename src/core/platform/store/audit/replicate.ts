import { errorCodes, toMendgateError } from '../../../../contracts/common/errors.ts';
import type { Instant } from '../../../../contracts/common/time.ts';
import type { AuditEntry } from '../../../../contracts/incidents/audit-log.ts';
import type { OutboxRow } from '../../../../contracts/store/items.ts';
import type { Ports } from '../../ports/ports.ts';
import { keys } from '../keys.ts';
import { createItem, schemas } from '../schemas.ts';

/**
 * Copies an entry to the append-only audit trail. After a transient failure, the copy is queued in the outbox and the
 * sweep retries it every minute.
 *
 * @throws MendgateError for failures that are not retryable, such as `Conflict`.
 */
export async function copyToAuditTrail(
  { store, audit }: Pick<Ports, 'store' | 'audit'>,
  entry: AuditEntry,
  now: Instant,
): Promise<'copied' | 'queued'> {
  try {
    await audit.append(entry);
    return 'copied';
  } catch (error) {
    if (!errorCodes[toMendgateError(error).code].retryable) throw error;
    const { tenant, incident, seq } = entry;
    const row: OutboxRow = { kind: 'copy', id: `copy-${seq}`, tenant, incident, at: now, seq };
    // A write conflict means that the copy is already queued.
    await store.write([createItem(schemas.outbox, keys.outbox(tenant, incident, row.id), row)]);
    return 'queued';
  }
}
