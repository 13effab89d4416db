import * as z from 'zod';
import { maxDeliveryBytes, ParsedDelivery } from '../alerts/alert.ts';
import { alertSources } from '../alerts/sources.ts';
import { Webhook } from '../alerts/webhook.ts';
import { nameSchema } from '../common/schema-names.ts';
import { DeadLetter } from '../store/items.ts';
import { PageQuery, pageSchema } from './common.ts';
import { defineRoutes } from './routes/route.ts';

/** A queued delivery: its ID, the number of alerts in it and the parts that were ignored. */
export const DeliveryResponse = z.strictObject({
  delivery: z.string(),
  alerts: z.int().min(0),
  ignored: ParsedDelivery.shape.ignored,
});
export type DeliveryResponse = z.infer<typeof DeliveryResponse>;
nameSchema({ DeliveryResponse }, 'A queued webhook delivery.');

export const DeadLetterList = pageSchema(DeadLetter);
export type DeadLetterList = z.infer<typeof DeadLetterList>;
nameSchema({ DeadLetterList }, 'A page of dead letters, newest first.');

/** A dead letter with its redacted payload as text. `text` is null if the payload is no longer stored. */
const DeadLetterDetails = DeadLetter.extend({
  text: z.string().nullable(),
  /** Set if `text` is only the start of the payload. A replay without a body uses all of it. */
  truncated: z.literal(true).optional(),
});
nameSchema({ DeadLetterDetails }, 'A dead letter with its payload as text.');

/** The new delivery created by replaying a dead letter. */
const ReplayResponse = DeliveryResponse.pick({ delivery: true, alerts: true });
nameSchema({ ReplayResponse }, 'The delivery created by replaying a dead letter.');

const WebhookSettings = Webhook.pick({ clusters: true, mapping: true }).extend({
  cluster: z.string().min(1).max(200).optional(),
  /** A secret that the sender already has, such as PagerDuty's signing secret. */
  secret: z
    .string()
    .regex(/^[!-~]{16,512}$/, 'must be 16 to 512 printable ASCII characters')
    .optional(),
});

function checkAuth({ auth, source }: Pick<Webhook, 'source' | 'auth'>, context: z.RefinementCtx): void {
  const addIssue = (field: string, message: string) =>
    context.addIssue({ code: 'custom', path: ['auth', field], message });
  if (auth.kind === 'sns' && source !== 'cloudwatch')
    addIssue('kind', 'SNS authentication is only supported for CloudWatch');
  if (auth.kind === 'signature' && !alertSources[source].canSign)
    addIssue('kind', `${source} does not sign its requests`);
  if (auth.kind === 'header' && !/^[a-z0-9][a-z0-9-]{0,63}$/.test(auth.header))
    addIssue('header', 'must be at most 64 lowercase letters, digits or hyphens');
  if (auth.kind === 'basic' && !/^[\x21-\x39\x3b-\x7e]{1,64}$/.test(auth.user))
    addIssue('user', 'must be at most 64 printable ASCII characters, without spaces or colons');
}

/** Replaces the settings of a webhook. The secret and the endpoint change only if they are given. */
export const UpdateWebhookRequest = WebhookSettings.extend({
  endpoint: Webhook.pick({ source: true, auth: true })
    .superRefine(checkAuth)
    .optional()
    .describe('A new source, which changes the path, or a new way to authenticate.'),
});
export type UpdateWebhookRequest = z.infer<typeof UpdateWebhookRequest>;
nameSchema({ UpdateWebhookRequest }, 'The new settings of a webhook.');

/** A request to create a webhook. The server generates the secret unless one is given. */
export const CreateWebhookRequest = Webhook.pick({ id: true, source: true, auth: true })
  .extend(WebhookSettings.shape)
  .superRefine(checkAuth);
export type CreateWebhookRequest = z.infer<typeof CreateWebhookRequest>;
nameSchema({ CreateWebhookRequest }, 'A request to create a webhook.');

/** A webhook's path and authentication method, without its secret. */
export const WebhookView = Webhook.omit({
  secret: true,
  secretHashes: true,
  issuedHashes: true,
  replacedCluster: true,
}).extend({
  path: z.string(),
  /** Returned when the webhook is saved with a cluster that is not connected. */
  warning: z.string().optional(),
});
export type WebhookView = z.infer<typeof WebhookView>;
nameSchema({ WebhookView }, 'A webhook, without its secret.');
const WebhookList = pageSchema(WebhookView);
nameSchema({ WebhookList }, 'A page of webhooks.');

/**
 * A new secret and the headers to send it in, returned only once. SNS webhooks have none.
 */
export const WebhookCredentials = z.strictObject({
  webhook: WebhookView,
  secret: z.string().optional(),
  headers: z.record(z.string(), z.string()),
});
export type WebhookCredentials = z.infer<typeof WebhookCredentials>;
nameSchema({ WebhookCredentials }, 'A webhook and its new secret, which is returned only once.');

const RotateSecretQuery = z.strictObject({
  revoke: z.enum(['true', 'false']).optional().describe('Whether all earlier secrets stop working at once.'),
});

const WebhookStatusRequest = z.strictObject({ disabled: z.boolean() });
nameSchema({ WebhookStatusRequest }, 'Whether a webhook rejects all requests.');

/** A payload in the format of the webhook's source. Without one, Mendgate sends its own test alert. */
const TestWebhookRequest = z.strictObject({ payload: z.string().min(1).max(50_000).optional() });
nameSchema({ TestWebhookRequest }, 'An optional payload to test a webhook with.');

/** The route that monitoring systems send alerts to. */
export const receiveWebhookRoutes = defineRoutes(
  'receive-webhook',
  ['clock', 'ids', 'store', 'alerts', 'secrets', 'secretHasher', 'sns', 'parser'],
  {
    'receive-webhook': {
      endpoint: 'POST /webhooks/:source/:webhook',
      summary: 'Receive alerts from a monitoring system',
      description:
        'Send the native payload of the source; it is stored unmodified. 202 means that the delivery is queued. An `sns` webhook verifies message signatures instead of a secret, and confirms subscriptions automatically.',
      access: 'webhook',
      maxBodyBytes: maxDeliveryBytes,
      tooLargeHint: 'Send fewer alerts per request (Alertmanager: max_alerts).',
      response: DeliveryResponse,
      statuses: [202],
      errors: ['InvalidInput', 'Unsupported'],
    },
  },
);

/** Routes for reading and replaying dead letters. */
export const deadLetterRoutes = defineRoutes('dead-letters', ['clock', 'ids', 'store', 'objects', 'alerts', 'parser'], {
  'list-dead-letters': {
    endpoint: 'GET /api/v1/dead-letters',
    summary: 'List dead letters',
    access: { role: 'viewer', scope: 'read' },
    query: PageQuery,
    response: DeadLetterList,
  },
  'get-dead-letter': {
    endpoint: 'GET /api/v1/dead-letters/:deadLetter',
    summary: 'Get a dead letter and its payload',
    access: { role: 'viewer', scope: 'read' },
    response: DeadLetterDetails,
    errors: ['NotFound'],
  },
  'replay-dead-letter': {
    endpoint: 'POST /api/v1/dead-letters/:deadLetter/replay',
    summary: 'Replay a dead letter',
    description: 'Send a body to replace the original payload, or no body to replay it unchanged.',
    access: { role: 'owner' },
    maxBodyBytes: maxDeliveryBytes,
    idempotency: 'response',
    response: ReplayResponse,
    statuses: [202],
    errors: ['InvalidInput', 'NotFound', 'Unsupported', 'Unprocessable'],
  },
});

/** Routes for managing webhooks. */
export const webhookRoutes = defineRoutes(
  'webhooks',
  ['clock', 'ids', 'store', 'inventory', 'alerts', 'secretWriter', 'secretHasher', 'parser'],
  {
    'list-webhooks': {
      endpoint: 'GET /api/v1/webhooks',
      summary: 'List webhooks',
      access: { role: 'owner' },
      query: PageQuery,
      response: WebhookList,
    },
    'get-webhook': {
      endpoint: 'GET /api/v1/webhooks/:webhook',
      summary: 'Get a webhook',
      access: { role: 'owner' },
      etag: true,
      response: WebhookView,
      errors: ['NotFound'],
    },
    'add-webhook': {
      endpoint: 'POST /api/v1/webhooks',
      summary: 'Add a webhook (the secret is returned only once)',
      access: { role: 'owner' },
      body: CreateWebhookRequest,
      idempotency: 'marker',
      response: WebhookCredentials,
      statuses: [201],
      errors: ['Conflict', 'Unprocessable'],
    },
    'update-webhook': {
      endpoint: 'PUT /api/v1/webhooks/:webhook',
      summary: 'Replace the clusters and mapping of a webhook, and optionally its secret or endpoint',
      access: { role: 'owner' },
      query: RotateSecretQuery,
      body: UpdateWebhookRequest,
      ifMatch: 'optional',
      etag: true,
      response: WebhookView,
      errors: ['NotFound', 'Unprocessable'],
    },
    'set-webhook-status': {
      endpoint: 'POST /api/v1/webhooks/:webhook/status',
      summary: 'Disable or enable a webhook',
      access: { role: 'owner' },
      isUrgent: true,
      body: WebhookStatusRequest,
      idempotency: 'inherent',
      response: WebhookView,
      errors: ['NotFound'],
    },
    'remove-webhook': {
      endpoint: 'DELETE /api/v1/webhooks/:webhook',
      summary: 'Remove a webhook and delete its secret',
      access: { role: 'owner' },
      isUrgent: true,
      ifMatch: 'optional',
      response: WebhookView,
      errors: ['NotFound'],
    },
    'rotate-webhook-secret': {
      endpoint: 'POST /api/v1/webhooks/:webhook/secret',
      summary: 'Rotate a webhook secret (the previous secret stays valid unless it is revoked)',
      access: { role: 'owner' },
      query: RotateSecretQuery,
      idempotency: 'marker',
      response: WebhookCredentials,
      errors: ['NotFound'],
    },
    'test-webhook': {
      endpoint: 'POST /api/v1/webhooks/:webhook/test',
      summary: 'Send a test alert through a webhook',
      access: { role: 'owner' },
      body: TestWebhookRequest,
      idempotency: 'response',
      response: DeliveryResponse,
      statuses: [202],
      errors: ['NotFound'],
    },
  },
);
