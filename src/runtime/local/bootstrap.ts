import { createHash, randomBytes } from 'node:crypto';
import { AlertSource } from '../../contracts/alerts/alert.ts';
import { alertSources } from '../../contracts/alerts/sources.ts';
import { type Webhook, webhookSecretPrefix } from '../../contracts/alerts/webhook.ts';
import type { Instant } from '../../contracts/common/time.ts';
import { tenantLogId } from '../../contracts/incidents/audit-log.ts';
import { defaultTenant, ownerUserId } from '../../contracts/tenancy/tenant.ts';
import { buildOwnerWrites } from '../../core/platform/access/auth/owners.ts';
import type { Ports } from '../../core/platform/ports/ports.ts';
import type { Store } from '../../core/platform/ports/storage.ts';
import { commit } from '../../core/platform/store/commit.ts';
import { indexes, keys } from '../../core/platform/store/keys.ts';
import { loadItem, parseList } from '../../core/platform/store/read.ts';
import { createItem, deleteItem, parseItem, schemas, upsertItem } from '../../core/platform/store/schemas.ts';

export { defaultTenant, ownerUserId };

/** Creates the owner and replaces the startup token. */
export async function bootstrapOwner(store: Store, token: string, now: Instant): Promise<void> {
  await ensureOwnerRole(store, now);
  let cursor: string | undefined;
  do {
    const page = await store.queryIndex({
      list: indexes.tokens(defaultTenant),
      ...(cursor !== undefined && { cursor }),
    });
    for (const stored of parseList(schemas.token, page.items))
      if (stored.value.origin === 'start') await store.write([deleteItem(stored)]);
    cursor = page.cursor;
  } while (cursor !== undefined);
  const sha256 = createHash('sha256').update(token).digest('hex');
  await store.write([
    createItem(schemas.token, keys.token(sha256), {
      sha256,
      tenant: defaultTenant,
      user: ownerUserId,
      origin: 'start',
    }),
  ]);
}

/**
 * Creates the owner or restores their role, so that a restart recovers from a lockout. This grants no new access: the
 * operator who starts the server already controls the data directory.
 */
async function ensureOwnerRole(store: Store, at: Instant): Promise<void> {
  await commit(store, { tenant: defaultTenant, incident: tenantLogId }, async () => {
    const key = keys.user(defaultTenant, ownerUserId);
    const stored = await loadItem(store, schemas.user, key);
    const isListedOwner = (await loadItem(store, schemas.owners, keys.owners(defaultTenant)))?.value.users.includes(
      ownerUserId,
    );
    if (stored?.value.roles.includes('owner') && isListedOwner) return { output: null };
    const user = stored?.value ?? { id: ownerUserId, tenant: defaultTenant, roles: [], name: ownerUserId };
    const updated = { ...user, roles: [...user.roles.filter((role) => role !== 'owner'), 'owner' as const] };
    return {
      output: null,
      writes: [upsertItem(schemas.user, key, stored, updated), ...(await buildOwnerWrites(store, updated, true))],
      log: [
        {
          at,
          actor: { kind: 'system', id: 'start' },
          event: stored === undefined ? 'user_added' : 'user_updated',
          subject: ownerUserId,
          detail: { name: updated.name, roles: updated.roles },
        },
      ],
    };
  });
}

/** Creates a webhook, or updates it if its definition changed. Its status and the settings that a user added are kept. */
export async function upsertWebhook(store: Store, webhook: Webhook): Promise<void> {
  const key = keys.webhook(webhook.id);
  const item = await store.get(key);
  const existing = item && parseItem(schemas.webhook, item);
  // A user removed the built-in webhook and added another with its ID.
  if (existing && (existing.value.source !== webhook.source || existing.value.auth.kind !== webhook.auth.kind)) return;
  const { cluster } = existing?.value.replacedCluster === undefined ? webhook : existing.value;
  const updated = { ...existing?.value, ...webhook, cluster };
  if (JSON.stringify(existing?.value) === JSON.stringify(updated)) return;
  await store.write([upsertItem(schemas.webhook, key, existing, updated)]);
}

/** Sets up a built-in webhook with a secret. A disabled or removed one gets none, which a full disk could not store. */
export async function setUpWebhook(
  { store, secrets, secretWriter }: Pick<Ports, 'store' | 'secrets' | 'secretWriter'>,
  webhook: Webhook,
): Promise<void> {
  const stored = await loadItem(store, schemas.webhook, keys.webhook(webhook.id));
  if (stored?.value.status === undefined && (await secrets.read(webhook.secret)).length === 0)
    await secretWriter.put(webhook.secret, generateSecret());
  await upsertWebhook(store, webhook);
}

/** Returns the built-in webhooks, one per alert source. Their secrets are generated on first start. */
export function getDefaultWebhooks(cluster: string | undefined): Webhook[] {
  return AlertSource.options.map((source) => ({
    id: source,
    tenant: defaultTenant,
    source,
    auth: alertSources[source].auth,
    secret: webhookSecretPrefix + source,
    cluster,
  }));
}

/** Generates a random 192-bit secret, base64url encoded. */
export const generateSecret = (): string => randomBytes(24).toString('base64url');
