import { AlertSource } from '../../../../contracts/alerts/alert.ts';
import { maxIssuedSecrets, type Webhook, webhookSecretPrefix } from '../../../../contracts/alerts/webhook.ts';
import type {
  CreateWebhookRequest,
  UpdateWebhookRequest,
  WebhookCredentials,
  WebhookView,
} from '../../../../contracts/api/webhooks.ts';
import { MendgateError, toMendgateError } from '../../../../contracts/common/errors.ts';
import { type Actor, tenantLogId } from '../../../../contracts/incidents/audit-log.ts';
import { mappingNames, namedMappings } from '../../../../shared/alerts/mappings.ts';
import { compileExpression, type Expression } from '../../common/cel.ts';
import type { Ports } from '../../ports/ports.ts';
import { commit } from '../../store/commit.ts';
import { sha256Hex } from '../../store/hash.ts';
import { keys } from '../../store/keys.ts';
import { loadItem, requireItem } from '../../store/read.ts';
import { type Stored, schemas, updateItem, upsertItem } from '../../store/schemas.ts';
import { assertVersion, type Precondition } from '../../store/versions.ts';
import { assertClusterOwner, listConnectedClusters } from '../tenancy/clusters.ts';
import { assertPrimaryTenant } from '../tenancy/tenants.ts';

/** Returns the authentication headers that a sender must include. */
export function buildWebhookHeaders(webhook: Pick<Webhook, 'auth'>, secret: string): Record<string, string> {
  switch (webhook.auth.kind) {
    case 'bearer':
      return { authorization: `Bearer ${secret}` };
    case 'basic':
      return { authorization: `Basic ${Buffer.from(`${webhook.auth.user}:${secret}`).toString('base64')}` };
    case 'header':
      return { [webhook.auth.header]: secret };
    case 'query':
    case 'signature':
    case 'sns':
      return {};
  }
}

/**
 * Compiles the mapping of a webhook.
 *
 * @throws MendgateError `InvalidInput` if it is neither the name of a mapping nor a valid CEL expression over `payload`.
 */
export const compileMapping = (mapping: string): Expression =>
  compileExpression(namedMappings.get(mapping)?.expression ?? mapping, ['payload']);

/** Throws `InvalidInput` if a webhook cannot have this mapping or secret. */
export function assertWebhookSettings(
  { source, auth }: Pick<Webhook, 'source' | 'auth'>,
  { mapping, secret }: UpdateWebhookRequest,
): void {
  if (mapping && /^(?!payload$)[\w-]+$/.test(mapping) && (source !== 'generic' || !namedMappings.has(mapping)))
    throw new MendgateError(
      'InvalidInput',
      `mapping: source ${source} has no mapping named ${mapping.slice(0, 80)}`,
      `Write a CEL expression, or use the source generic with one of: ${mappingNames}.`,
    );
  if (mapping) compileMapping(mapping);
  if (secret && auth.kind === 'sns')
    throw new MendgateError('InvalidInput', 'secret: an SNS webhook has none', 'Omit it.');
}

/** Webhook IDs are unique across tenants. These name the default webhooks, and the alerts that have no webhook. */
const builtInIds: readonly string[] = [...AlertSource.options, 'api', 'probes'];

type WebhookPorts = Pick<Ports, 'store' | 'clock' | 'ids' | 'secretWriter' | 'secretHasher'>;

/** Converts a webhook to its API representation, with its path and without anything about its secrets. */
export function toWebhookView({ id, tenant, source, auth, status, cluster, clusters, mapping }: Webhook): WebhookView {
  return { id, tenant, source, auth, status, cluster, clusters, mapping, path: `/webhooks/${source}/${id}` };
}

/**
 * Creates a webhook and its secret. The record is written first, so that a duplicate ID cannot rotate the secret of an
 * existing webhook.
 *
 * @throws MendgateError `Conflict` if the ID is in use, `Forbidden` if it is reserved for the primary tenant, or
 * `Unprocessable` for a revoked secret.
 */
export async function addWebhook(
  ports: WebhookPorts,
  { tenant, by, input }: { tenant: string; by: Actor; input: CreateWebhookRequest },
): Promise<WebhookCredentials> {
  const { store, clock } = ports;
  assertWebhookSettings(input, input);
  if (builtInIds.includes(input.id)) await assertPrimaryTenant(store, tenant, `use the webhook ID ${input.id}`);
  await assertClusterOwner(store, tenant, listClusters(input));
  const webhook: Webhook = { ...input, tenant, secret: `${webhookSecretPrefix}${input.id}` };
  const secret = input.secret ?? ports.ids.secret();
  const hash = input.secret ? await ports.secretHasher.hash(secret, webhook.secret) : sha256Hex(secret);
  await commit(store, { tenant, incident: tenantLogId }, async () => {
    const key = keys.webhook(webhook.id);
    const stored = await loadItem(store, schemas.webhook, key);
    if (stored !== undefined && (stored.value.status !== 'removed' || stored.value.tenant !== tenant))
      throw new MendgateError(
        'Conflict',
        `webhook ${webhook.id} already exists`,
        'Choose another ID, or rotate the secret of the existing webhook.',
      );
    const earlier = { secretHashes: stored?.value.secretHashes, issuedHashes: stored?.value.issuedHashes };
    assertNotRevoked(earlier, secret, hash);
    const next = admitSecret({ ...webhook, ...earlier }, hash, stored !== undefined);
    const { id, source, auth, cluster } = webhook;
    const detail = { source, auth: auth.kind, cluster: cluster ?? null };
    return {
      output: null,
      writes: [upsertItem(schemas.webhook, key, stored, next)],
      log: [{ at: clock.now(), actor: by, event: 'webhook_added', subject: id, detail }],
    };
  });
  return issueSecret(
    ports,
    webhook,
    `Webhook ${webhook.id} was created, but its secret could not be saved. Rotate the secret to get one.`,
    secret,
  );
}

/**
 * Loads a webhook.
 *
 * @throws MendgateError `NotFound` if the tenant has no such webhook, with the `reason` `removed` if it had one.
 */
export async function requireWebhook(store: Ports['store'], tenant: string, id: string): Promise<Stored<Webhook>> {
  const stored = await requireItem(store, schemas.webhook, keys.webhook(id), `webhook ${id}`);
  if (stored.value.tenant === tenant && stored.value.status !== 'removed') return stored;
  const extra = stored.value.tenant === tenant ? { reason: 'removed' } : {};
  throw new MendgateError('NotFound', `webhook ${id} not found`, 'Check the ID against the corresponding list.', extra);
}

/** Returns the ETag of a webhook's settings. */
export const getWebhookEtag = ({ rev }: Stored<Webhook>): string => `"${rev}"`;

interface WebhookUpdate {
  tenant: string;
  by: Actor;
  id: string;
  input: UpdateWebhookRequest;
  /** Whether a new secret makes the earlier ones stop working at once. */
  revoke?: boolean;
  precondition?: Precondition;
}

/**
 * Replaces the settings of a webhook. A new secret takes effect like a rotation.
 *
 * @throws MendgateError `NotFound` if the tenant has no such webhook, `InvalidInput` for an invalid mapping, or
 * `Unprocessable` for a revoked secret.
 */
export async function updateWebhook(
  ports: WebhookPorts,
  { tenant, by, id, input, revoke = false, precondition }: WebhookUpdate,
): Promise<Stored<Webhook>> {
  const { store, clock } = ports;
  const { secret: givenSecret, endpoint, cluster, clusters, mapping } = input;
  await commit(store, { tenant, incident: tenantLogId }, async () => {
    const stored = await requireWebhook(store, tenant, id);
    await assertVersion(store, precondition, { tenant, type: 'webhook', name: id, etag: getWebhookEtag(stored) });
    const replacedCluster = findReplacedCluster(stored.value, cluster);
    const next = { ...stored.value, ...endpoint, cluster, replacedCluster, clusters, mapping };
    assertWebhookSettings(next, input);
    if (stored.value.auth.kind === 'sns' && next.auth.kind !== 'sns' && givenSecret === undefined)
      throw new MendgateError(
        'InvalidInput',
        'secret: is required',
        'An SNS webhook has no secret that it could keep.',
      );
    const hash = givenSecret && (await ports.secretHasher.hash(givenSecret, next.secret));
    if (givenSecret && hash) assertNotRevoked(next, givenSecret, hash);
    await assertClusterOwner(store, tenant, listClusters(input));
    const detail = {
      ...(endpoint && { source: endpoint.source, auth: endpoint.auth.kind }),
      cluster: cluster ?? null,
      clusters: clusters ?? null,
      mapping: mapping ?? null,
      rotated: givenSecret !== undefined,
    };
    return {
      output: null,
      writes: [updateItem(schemas.webhook, stored, hash ? admitSecret(next, hash, revoke) : next)],
      log: [{ at: clock.now(), actor: by, event: 'webhook_updated', subject: id, detail }],
    };
  });
  const updated = await requireWebhook(store, tenant, id);
  if (endpoint?.auth.kind === 'sns') await ports.secretWriter.remove(updated.value.secret);
  if (givenSecret)
    await issueSecret(ports, updated.value, 'The settings were saved. Set the secret again.', givenSecret);
  return updated;
}

/** A built-in webhook follows the server's first cluster, unless an owner has chosen another one. */
function findReplacedCluster(webhook: Webhook, chosen: string | undefined): Webhook['replacedCluster'] {
  const { id, source, cluster = null, replacedCluster = cluster } = webhook;
  return id === source && replacedCluster !== (chosen ?? null) ? replacedCluster : undefined;
}

interface SecretRotation {
  tenant: string;
  by: Actor;
  id: string;
  revoke: boolean;
}

/** Returns the webhook as it is once it has the secret with this hash. */
function admitSecret(webhook: Webhook, hash: string, revokesOthers: boolean): Webhook {
  const kept = revokesOthers ? [] : webhook.secretHashes?.slice(0, 1);
  const issued = new Set([hash, ...(webhook.issuedHashes ?? webhook.secretHashes ?? [])]);
  return { ...webhook, secretHashes: kept && [hash, ...kept], issuedHashes: [...issued].slice(0, maxIssuedSecrets) };
}

/** A pipeline or a colleague's shell can still have a secret after an owner has revoked it. */
function assertNotRevoked(webhook: Pick<Webhook, 'secretHashes' | 'issuedHashes'>, secret: string, hash: string): void {
  const isOwn = (other: string) => other === hash || other === sha256Hex(secret);
  if (webhook.issuedHashes?.some(isOwn) && webhook.secretHashes?.some(isOwn) === false)
    throw new MendgateError(
      'Unprocessable',
      'this secret was revoked or replaced, and cannot be used again',
      'Use the current secret or a new one, as from `openssl rand -hex 24`.',
    );
}

/**
 * Generates a new secret. The previous one stays valid until the next rotation, or with `revoke` stops working at once.
 *
 * @throws MendgateError `NotFound` if the tenant has no such webhook, or `Unprocessable` for an SNS webhook.
 */
export async function rotateWebhookSecret(
  ports: WebhookPorts,
  { tenant, by, id, revoke }: SecretRotation,
): Promise<WebhookCredentials> {
  const { store, clock } = ports;
  const secret = ports.ids.secret();
  const { value: webhook } = await requireWebhook(store, tenant, id);
  if (webhook.auth.kind === 'sns')
    throw new MendgateError(
      'Unprocessable',
      `webhook ${id} has no secret`,
      'SNS webhooks are authenticated by message signature.',
    );
  // Write the audit entry first: an entry for a failed rotation is better than a rotation without an entry.
  await commit(store, { tenant, incident: tenantLogId }, async () => {
    const stored = await requireWebhook(store, tenant, id);
    const detail = { source: webhook.source, revoked: revoke };
    return {
      output: null,
      writes: [updateItem(schemas.webhook, stored, admitSecret(stored.value, sha256Hex(secret), revoke))],
      log: [{ at: clock.now(), actor: by, event: 'webhook_secret_rotated', subject: id, detail }],
    };
  });
  // Only two secrets are valid at a time, and a failed write may still have stored the new one.
  const hint = revoke
    ? 'The earlier secrets are revoked. Rotate again to get a new one.'
    : 'The current secret is still valid. Another rotation may invalidate it, so be ready to update the sender immediately.';
  return issueSecret(ports, webhook, hint, secret);
}

/**
 * Disables, removes or, without a status, enables a webhook. Removing also deletes its secret.
 *
 * @throws MendgateError `NotFound` if the tenant has no such webhook.
 */
export async function setWebhookStatus(
  { store, clock, secretWriter }: Omit<WebhookPorts, 'ids' | 'secretHasher'>,
  { tenant, by, id, status, precondition = {} }: Omit<WebhookUpdate, 'input'> & { status: Webhook['status'] },
): Promise<WebhookView> {
  const webhook = { ...(await requireWebhook(store, tenant, id)).value, status };
  // If deleting the secret fails, the webhook is disabled and the removal can be repeated.
  if (status === 'removed') {
    await setWebhookStatus({ store, clock, secretWriter }, { tenant, by, id, status: 'disabled', precondition });
    await secretWriter.remove(webhook.secret);
  }
  await commit(store, { tenant, incident: tenantLogId }, async () => {
    const stored = await requireWebhook(store, tenant, id);
    // A removal has checked the version when it disabled the webhook.
    if (status !== 'removed')
      await assertVersion(store, precondition, { tenant, type: 'webhook', name: id, etag: getWebhookEtag(stored) });
    if (stored.value.status === status) return { output: null };
    return {
      output: null,
      writes: [updateItem(schemas.webhook, stored, { ...stored.value, status })],
      log: [{ at: clock.now(), actor: by, event: `webhook_${status ?? 'enabled'}`, subject: id, detail: {} }],
    };
  });
  return toWebhookView(webhook);
}

async function issueSecret(
  { secretWriter }: WebhookPorts,
  webhook: Webhook,
  failureHint: string,
  secret: string,
): Promise<WebhookCredentials> {
  if (webhook.auth.kind === 'sns') return { webhook: toWebhookView(webhook), headers: {} };
  try {
    await secretWriter.put(webhook.secret, secret);
  } catch (error) {
    const { code, message } = toMendgateError(error);
    throw new MendgateError(code, message, failureHint);
  }
  return { webhook: toWebhookView(webhook), secret, headers: buildWebhookHeaders(webhook, secret) };
}

const listClusters = ({ cluster, clusters = [] }: Pick<Webhook, 'cluster' | 'clusters'>): string[] =>
  clusters.concat(cluster ?? []);

/** Adds a warning if the webhook names a cluster that is not connected. That is allowed, because it may be added later. */
export async function warnOfUnknownClusters(
  ports: Pick<Ports, 'store' | 'inventory'>,
  webhook: WebhookView,
): Promise<WebhookView> {
  const connected = (await listConnectedClusters(ports, webhook.tenant)).map(({ id }) => id);
  const unknown = listClusters(webhook).filter((cluster) => !connected.includes(cluster));
  if (unknown.length === 0) return webhook;
  const warning = `No cluster named ${unknown.join(' or ')} is connected, so its alerts cannot be investigated. Connected clusters: ${connected.join(', ') || '(none)'}. Alerts that are not about Kubernetes need no cluster.`;
  return { ...webhook, warning };
}
