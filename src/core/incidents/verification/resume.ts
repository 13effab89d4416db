import type { Json } from '../../../contracts/common/json.ts';
import type { Instant } from '../../../contracts/common/time.ts';
import type { Remediation } from '../../../contracts/remediation/remediation.ts';
import type { Write } from '../../platform/ports/storage.ts';
import { deriveId } from '../../platform/store/hash.ts';
import { queueStart } from '../../platform/store/outbox.ts';
import { type Stored, schemas, updateItem } from '../../platform/store/schemas.ts';

/**
 * Builds the writes that let a new workflow execution continue a remediation at "Verify recovery". The remediation must
 * have the status `verifying` or `ended`.
 *
 * @param input - Added to the input of the workflow.
 */
export function buildResumption(stored: Stored<Remediation>, at: Instant, input: Record<string, Json> = {}): Write[] {
  const { tenant, incident, id: remediation } = stored.value;
  const id = deriveId(remediation, 'resumption', stored.rev);
  return [
    updateItem(schemas.remediation, stored, { ...stored.value, execution: id }),
    queueStart({ id, tenant, incident, at, machine: 'remediation', input: { ...input, remediation, isResumed: true } }),
  ];
}
