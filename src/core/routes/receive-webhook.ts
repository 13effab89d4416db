import { AlertSource } from '../../contracts/alerts/alert.ts';
import type { SnsMessage } from '../../contracts/alerts/sns.ts';
import type { DeliveryResponse } from '../../contracts/api/webhooks.ts';
import { MendgateError, toMendgateError } from '../../contracts/common/errors.ts';
import { truncateText } from '../../text/text.ts';
import { parseSnsMessage, verifyWebhookSecret } from '../alerts/authenticate.ts';
import { decompressBody } from '../alerts/decompress.ts';
import { deliveryTasks } from '../alerts/delivery-tasks.ts';
import type { QueuedDelivery } from '../alerts/incoming.ts';
import { estimateFootprint, type Footprint } from '../alerts/quota.ts';
import { isSubscriptionChangeRecorded } from '../incidents/subscription-change.ts';
import { isSuspended } from '../platform/access/tenancy/tenants.ts';
import { runTask } from '../platform/common/parser-task.ts';
import type { Ports } from '../platform/ports/ports.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import { defineHandlers } from './handler.ts';

const describeUnsubscribe = (topic: string) =>
  `the subscription to topic ${topic} was removed, so its alerts are no longer received. If this was not intended, subscribe the webhook again.`;

/**
 * Handles an SNS subscription message once. A subscription is confirmed. An unsubscribe becomes a dead letter and an
 * incident, because missing alerts would otherwise look like a healthy system.
 */
async function handleSubscriptionChange(
  ports: Pick<Ports, 'store' | 'alerts' | 'sns'>,
  message: SnsMessage,
  delivery: QueuedDelivery,
): Promise<DeliveryResponse> {
  const { Type, TopicArn, MessageId } = message;
  const isSubscribing = Type === 'SubscriptionConfirmation';
  const acknowledge = (reason: string): DeliveryResponse => ({
    delivery: MessageId,
    alerts: 0,
    ignored: [{ item: Type, reason }],
  });
  const subscription = { topic: TopicArn, messageId: MessageId, active: isSubscribing };
  if (await isSubscriptionChangeRecorded(ports.store, delivery, subscription))
    return acknowledge('the message was already processed');

  if (isSubscribing) await ports.sns.confirm(message);
  // The queue consumer writes the audit entry, so that the webhook receiver needs no write access to the store.
  await ports.alerts.send(
    JSON.stringify({ ...delivery, subscription, ...(!isSubscribing && { unreadable: describeUnsubscribe(TopicArn) }) }),
  );
  return acknowledge(isSubscribing ? 'the subscription is confirmed' : 'the unsubscribe is reported as an incident');
}

/**
 * Receives webhook deliveries. Only a signed body is read before its sender is authenticated. 202 is returned only after the delivery is
 * queued. An authenticated delivery that is rejected is queued as a dead letter before the error is returned. Both
 * count against the webhook's quota, and neither is stored beyond it.
 */
export const receiveWebhookHandlers = defineHandlers('receive-webhook', {
  'receive-webhook': async (ports, request) => {
    const source = AlertSource.safeParse(request.params.source);
    const webhookId = request.params.webhook;
    const stored = await loadItem(ports.store, schemas.webhook, keys.webhook(webhookId));
    if (stored === undefined) throw unauthorizedError();
    const webhook = stored.value;
    if (!source.success || webhook.source !== source.data || webhook.status !== undefined) throw unauthorizedError();
    const { auth, tenant } = webhook;
    const { headers, query } = request;
    const isSigned = auth.kind === 'sns' || auth.kind === 'signature';
    const sent = { headers, query, body: isSigned ? await request.readBody(undefined) : new Uint8Array() };
    const receivedAt = ports.clock.now();
    const message = auth.kind === 'sns' ? parseSnsMessage(sent, auth.topics, receivedAt) : undefined;
    const isAuthenticated =
      auth.kind === 'sns'
        ? message !== undefined && (await ports.sns.verify(message)) === 'valid'
        : await verifyWebhookSecret(ports, webhook, sent);
    if (!isAuthenticated || (await isSuspended(ports.store, tenant))) throw unauthorizedError();

    const contentType = request.headers['content-type'] ?? '';
    const delivery: QueuedDelivery = {
      id: ports.ids.next(),
      tenant: webhook.tenant,
      webhook: webhook.id,
      source: webhook.source,
      cluster: webhook.cluster,
      ...(webhook.mapping && { mapping: webhook.mapping }),
      receivedAt,
      contentType,
      bytes: '',
    };
    let bytes = sent.body;
    // Encoded last, so that a delivery that waits for the parser is held only once.
    const encode = (): QueuedDelivery => ({
      ...delivery,
      bytes: Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('base64'),
    });
    const chargeQuota = async (footprint: Footprint): Promise<void> => {
      const refusal = await request.chargeQuota?.({ id: webhook.id, revision: stored.rev }, footprint);
      if (refusal === undefined) return;
      const { error, shouldReport } = refusal;
      const report: QueuedDelivery = { ...delivery, isOverQuota: true, unreadable: `${error.message}. ${error.hint}` };
      if (shouldReport) await ports.alerts.send(JSON.stringify(report));
      throw error;
    };
    if (message !== undefined && message.Type !== 'Notification')
      return { status: 202, body: await handleSubscriptionChange(ports, message, encode()) };
    // A delivery that the sender did not finish is not reported, but one that is too large is.
    const tooLarge = await request.readBody(tenant).then(
      (body) => {
        bytes = body;
      },
      (error: unknown) => (toMendgateError(error).code === 'TooLarge' ? error : Promise.reject(error)),
    );
    try {
      await request.limitRate?.('webhook', webhook);
      if (tooLarge) throw tooLarge;
      bytes = await decompressBody(bytes, headers['content-encoding'], request.reserveMemory);
      const { footprint, ...parsed } = await runTask(ports.parser, tenant, deliveryTasks.validate, {
        ...delivery,
        bytes,
      });
      await chargeQuota(footprint);
      await ports.alerts.send(JSON.stringify(encode()));
      return { status: 202, body: { delivery: delivery.id, ...parsed } };
    } catch (thrown) {
      const error = toMendgateError(thrown);
      if (!isReported(error)) throw error;
      await chargeQuota(estimateFootprint(bytes));
      await ports.alerts.send(JSON.stringify({ ...encode(), unreadable: truncateText(error.message, 1000) }));
      throw error;
    }
  },
});

/** Senders retry server errors, but not these. A rate limit is reported once per window, or it would save nothing. */
const isReported = ({ code, extra }: MendgateError): boolean =>
  ['InvalidInput', 'TooLarge', 'Unsupported'].includes(code) || extra.rejectedRequests === 1;

/** An unknown or disabled webhook, wrong source and wrong secret get the same error, to prevent enumeration. */
const unauthorizedError = (): MendgateError =>
  new MendgateError(
    'Unauthorized',
    'webhook authentication failed',
    'Check the URL and secret. Run `mendgate webhooks list` to see the expected settings, and whether it is disabled.',
  );
