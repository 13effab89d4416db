import type { Instant } from '../../contracts/common/time.ts';
import { tenantLogId } from '../../contracts/incidents/audit-log.ts';
import type { QueuedDelivery } from '../alerts/incoming.ts';
import type { Store } from '../platform/ports/storage.ts';
import { commit } from '../platform/store/commit.ts';
import { deriveId } from '../platform/store/hash.ts';
import { keys } from '../platform/store/keys.ts';

type SubscriptionChange = NonNullable<QueuedDelivery['subscription']>;

const receiptId = (delivery: QueuedDelivery, change: SubscriptionChange): string =>
  deriveId('topic', delivery.webhook, change.messageId);

/** Returns whether this SNS subscription message is already in the tenant's audit log. */
export async function isSubscriptionChangeRecorded(
  store: Store,
  delivery: QueuedDelivery,
  change: SubscriptionChange,
): Promise<boolean> {
  return (await store.get(keys.receipt(delivery.tenant, tenantLogId, receiptId(delivery, change)))) !== undefined;
}

/** Appends an SNS subscription change to the tenant's audit log, at most once per SNS message. */
export async function recordSubscriptionChange(
  store: Store,
  delivery: QueuedDelivery,
  change: SubscriptionChange,
  now: Instant,
): Promise<void> {
  await commit(
    store,
    { tenant: delivery.tenant, incident: tenantLogId, receipt: receiptId(delivery, change) },
    async () => ({
      output: null,
      log: [
        {
          at: now,
          actor: { kind: 'webhook', id: delivery.webhook },
          event: change.active ? 'webhook_subscribed' : 'webhook_unsubscribed',
          subject: delivery.webhook,
          detail: { topic: change.topic },
        },
      ],
    }),
  );
}
