import { MendgateError } from '../../contracts/common/errors.ts';
import type { NotificationRecord } from '../../contracts/store/items.ts';
import type { AnyRequest } from '../../shared/remediation/request.ts';
import type { Store, Write } from '../platform/ports/storage.ts';
import { hashJson } from '../platform/store/hash.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { type Stored, schemas, upsertItem } from '../platform/store/schemas.ts';

type ApprovalRef = Pick<AnyRequest, 'tenant' | 'incident' | 'id' | 'planHash'>;

/** Derives a link's nonce deterministically, so that a resent email contains the same single-use link. */
export const deriveLinkNonce = (approvalRequest: ApprovalRef, user: string): string =>
  hashJson([approvalRequest.id, approvalRequest.planHash, user]).slice(0, 32);

/** Returns the key of a user's notification record for an approval request. */
export const getNotificationKey = (approvalRequest: ApprovalRef, user: string) =>
  keys.notification(approvalRequest.tenant, approvalRequest.incident, approvalRequest.id, user);

/** Builds a write that adds timestamps to a user's notification record, creating it if necessary. */
export function buildNotificationUpdate(
  approvalRequest: ApprovalRef,
  user: string,
  existing: Stored<NotificationRecord> | undefined,
  timestamps: Pick<Partial<NotificationRecord>, 'requestSentAt' | 'failedAt' | 'usedAt' | 'outcomeSentAt'>,
): Write {
  const { tenant, incident, id, planHash } = approvalRequest;
  const initial: NotificationRecord = {
    tenant,
    incident,
    approvalRequest: id,
    user,
    planHash,
    nonce: deriveLinkNonce(approvalRequest, user),
  };
  return upsertItem(schemas.notification, getNotificationKey(approvalRequest, user), existing, {
    ...(existing?.value ?? initial),
    ...timestamps,
  });
}

const maxAttempts = 5;

/**
 * Updates a notification record in its own transaction. Retries on conflict, because a decision by link writes the same
 * item.
 *
 * @throws MendgateError `Contended` if every attempt conflicts.
 */
export async function recordNotification(
  store: Store,
  approvalRequest: ApprovalRef,
  user: string,
  timestamps: Parameters<typeof buildNotificationUpdate>[3],
) {
  for (let attempt = 0; attempt < maxAttempts; attempt++) {
    const existing = await loadItem(store, schemas.notification, getNotificationKey(approvalRequest, user));
    if ((await store.write([buildNotificationUpdate(approvalRequest, user, existing, timestamps)])).ok) return;
  }
  throw new MendgateError(
    'Contended',
    `too many concurrent updates to the notification record of ${user}`,
    'Try again.',
  );
}
