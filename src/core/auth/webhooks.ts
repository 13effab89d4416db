import { type Webhook, webhookSecretPrefix } from '../../contracts/alerts/webhook.ts';
import type { CreateWebhookRequest, WebhookCredentials, WebhookView } from '../../contracts/api/webhooks.ts';
import { MendgateError, toMendgateError } from '../../contracts/common/errors.ts';
import { type Actor, tenantLogId } from '../../contracts/incidents/audit-log.ts';
import type { Ports } from '../ports.ts';
import { commit } from '../store/commit.ts';
import { indexes, keys } from '../store/keys.ts';
import { iterateIndex, loadItem, requireItem } from '../store/read.ts';
import { createItem, parseItem, schemas } from '../store/schemas.ts';

/** Returns the authentication headers that a sender must include. */
export function buildWebhookHeaders(webhook: Pick<Webhook, 'auth'>, secret: string): Record<string, string> {
  switch (webhook.auth.kind) {
    case 'bearer':
      return { authorization: `Bearer ${secret}` };
    case 'basic':
      return { authorization: `Basic ${Buffer.from(`${webhook.auth.user}:${secret}`).toString('base64')}` };
    case 'header':
      return { [webhook.auth.header]: secret };
    // SNS signs its messages and does not use a shared secret.
    case 'sns':
      return {};
  }
}

type WebhookPorts = Pick<Ports, 'store' | 'clock' | 'ids' | 'secretWriter'>;

/** Converts a webhook to its API representation, with its path and without the secret name. */
export const toWebhookView = ({ secret: _, ...webhook }: Webhook): WebhookView => ({
  ...webhook,
  path: `/webhooks/${webhook.source}/${webhook.id}`,
});

/**
 * Creates a webhook and its secret. The record is written first, so that a duplicate ID cannot rotate the secret of an
 * existing webhook.
 *
 * @throws MendgateError `Conflict` if the ID is in use.
 */
export async function addWebhook(
  ports: WebhookPorts,
  { tenant, by, input }: { tenant: string; by: Actor; input: CreateWebhookRequest },
): Promise<WebhookCredentials> {
  const { store, clock } = ports;
  const webhook: Webhook = { ...input, tenant, secret: `${webhookSecretPrefix}${input.id}` };
  await commit(store, { tenant, incident: tenantLogId }, async () => {
    const key = keys.webhook(webhook.id);
    if ((await loadItem(store, schemas.webhook, key)) !== undefined)
      throw new MendgateError(
        'Conflict',
        `webhook ${webhook.id} already exists`,
        'Choose another ID, or rotate the secret of the existing webhook.',
      );
    const { id, source, auth, cluster } = webhook;
    const detail = { source, auth: auth.kind, cluster };
    return {
      output: null,
      writes: [createItem(schemas.webhook, key, webhook)],
      log: [{ at: clock.now(), actor: by, event: 'webhook_added', subject: id, detail }],
    };
  });
  return issueSecret(
    ports,
    webhook,
    `Webhook ${webhook.id} was created, but its secret could not be saved. Rotate the secret to get one.`,
  );
}

/**
 * Generates a new secret. The previous one stays valid until the next rotation.
 *
 * @throws MendgateError `NotFound` if the tenant has no such webhook, or `Unprocessable` for an SNS webhook.
 */
export async function rotateWebhookSecret(
  ports: WebhookPorts,
  { tenant, by, id }: { tenant: string; by: Actor; id: string },
): Promise<WebhookCredentials> {
  const { store, clock } = ports;
  const description = `webhook ${id}`;
  const { value: webhook } = await requireItem(store, schemas.webhook, keys.webhook(id), description);
  if (webhook.tenant !== tenant)
    throw new MendgateError('NotFound', `${description} not found`, 'Check the ID against the corresponding list.');
  if (webhook.auth.kind === 'sns')
    throw new MendgateError(
      'Unprocessable',
      `${description} has no secret`,
      'SNS webhooks are authenticated by message signature.',
    );
  // Write the audit entry first: an entry for a failed rotation is better than a rotation without an entry.
  await commit(store, { tenant, incident: tenantLogId }, async () => ({
    output: null,
    log: [
      { at: clock.now(), actor: by, event: 'webhook_secret_rotated', subject: id, detail: { source: webhook.source } },
    ],
  }));
  // Only two secrets are valid at a time, and a failed write may still have stored the new one.
  const hint =
    'The current secret is still valid. Another rotation may invalidate it, so be ready to update the sender immediately.';
  return issueSecret(ports, webhook, hint);
}

async function issueSecret(
  { ids, secretWriter }: WebhookPorts,
  webhook: Webhook,
  failureHint: string,
): Promise<WebhookCredentials> {
  if (webhook.auth.kind === 'sns') return { webhook: toWebhookView(webhook), headers: {} };
  const secret = ids.secret();
  try {
    await secretWriter.put(webhook.secret, secret);
  } catch (error) {
    const { code, message } = toMendgateError(error);
    throw new MendgateError(code, message, failureHint);
  }
  return { webhook: toWebhookView(webhook), secret, headers: buildWebhookHeaders(webhook, secret) };
}

/**
 * Checks that one of the tenant's webhooks refers to the cluster. The webhook is reloaded because the index may be
 * stale.
 *
 * @throws MendgateError `NotFound` otherwise, so that other tenants' clusters are not revealed.
 */
export async function assertTenantCluster(store: Ports['store'], tenant: string, cluster: string): Promise<void> {
  for await (const item of iterateIndex(store, { list: indexes.webhooks(tenant), limit: 100 })) {
    const { id, cluster: indexedCluster } = parseItem(schemas.webhook, item).value;
    if (indexedCluster !== cluster) continue;
    const webhook = (await loadItem(store, schemas.webhook, keys.webhook(id)))?.value;
    if (webhook?.tenant === tenant && webhook.cluster === cluster) return;
  }
  throw new MendgateError(
    'NotFound',
    `cluster ${cluster} not found`,
    'Use the cluster of one of your webhooks. Run `mendgate webhooks list` to see them.',
  );
}
