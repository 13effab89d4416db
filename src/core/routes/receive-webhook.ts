import { AlertSource } from '../../contracts/alerts/alert.ts';
import type { SnsMessage } from '../../contracts/alerts/sns.ts';
import type { DeliveryResponse } from '../../contracts/api/webhooks.ts';
import { MendgateError, toMendgateError } from '../../contracts/common/errors.ts';
import { truncateText } from '../../contracts/common/text.ts';
import { parseSnsMessage, verifyWebhookSecret } from '../alerts/authenticate.ts';
import { decompressBody } from '../alerts/decompress.ts';
import type { QueuedDelivery } from '../alerts/incoming.ts';
import { validateDelivery } from '../alerts/parse-delivery.ts';
import { isSubscriptionChangeRecorded } from '../incidents/subscription-change.ts';
import type { Ports } from '../ports.ts';
import { keys } from '../store/keys.ts';
import { loadItem } from '../store/read.ts';
import { schemas } from '../store/schemas.ts';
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
 * Receives webhook deliveries. Unauthenticated requests are discarded, and 202 is returned only after the delivery is
 * queued. An authenticated delivery that is rejected is queued as a dead letter before the error is returned.
 */
export const receiveWebhookHandlers = defineHandlers('receive-webhook', {
  'receive-webhook': async (ports, request) => {
    const source = AlertSource.safeParse(request.params.source);
    const webhookId = request.params.webhook;
    const webhook = (await loadItem(ports.store, schemas.webhook, keys.webhook(webhookId)))?.value;
    if (!source.success || webhook === undefined || webhook.source !== source.data)
      throw request.tooLarge ?? unauthorizedError();
    const receivedAt = ports.clock.now();
    const sent = { headers: request.headers, query: request.query, body: request.bytes };
    const message = webhook.auth.kind === 'sns' ? parseSnsMessage(sent, webhook.auth.topics, receivedAt) : undefined;
    const isAuthenticated =
      webhook.auth.kind === 'sns'
        ? message !== undefined && (await ports.sns.verify(message)) === 'valid'
        : await verifyWebhookSecret(ports, webhook, sent);
    if (!isAuthenticated) throw request.tooLarge ?? unauthorizedError();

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
      bytes: Buffer.from(request.bytes).toString('base64'),
    };
    if (message !== undefined && message.Type !== 'Notification')
      return { status: 202, body: await handleSubscriptionChange(ports, message, delivery) };
    try {
      await request.limitRate?.('webhook', webhook);
      if (request.tooLarge) throw request.tooLarge;
      const bytes = await decompressBody(request.bytes, request.headers['content-encoding']);
      if (bytes !== request.bytes) delivery.bytes = Buffer.from(bytes).toString('base64');
      const parsed = validateDelivery({ ...delivery, bytes });
      await ports.alerts.send(JSON.stringify(delivery));
      return { status: 202, body: { delivery: delivery.id, alerts: parsed.alerts.length, ignored: parsed.ignored } };
    } catch (thrown) {
      const error = toMendgateError(thrown);
      if (isReported(error))
        await ports.alerts.send(JSON.stringify({ ...delivery, unreadable: truncateText(error.message, 1000) }));
      throw error;
    }
  },
});

/** Senders retry server errors, but not these. A rate limit is reported once per window, or it would save nothing. */
const isReported = ({ code, extra }: MendgateError): boolean =>
  ['InvalidInput', 'TooLarge', 'Unsupported'].includes(code) || extra.rejectedRequests === 1;

/** An unknown webhook, wrong source and wrong secret get the same error, to prevent enumeration. */
const unauthorizedError = (): MendgateError =>
  new MendgateError(
    'Unauthorized',
    'webhook authentication failed',
    'Check the URL and secret. Run `mendgate webhooks list` to see the expected settings.',
  );
