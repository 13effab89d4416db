// An entry is applied when it changes, and not at every start. Otherwise a restart would bring back a user whom an owner
// has removed, or a secret that an owner has revoked.
import { alertSources } from '../../../contracts/alerts/sources.ts';
import { channelCredentialPrefix, getCredentialType } from '../../../contracts/channels/channel.ts';
import { toMendgateError } from '../../../contracts/common/errors.ts';
import { copyAsJson } from '../../../contracts/common/json.ts';
import type { Provisioned } from '../../../contracts/store/items.ts';
import { deleteChannel, putChannel } from '../../../core/notifications/channels/channels.ts';
import { addUser, updateUser } from '../../../core/platform/access/auth/users.ts';
import {
  addWebhook,
  rotateWebhookSecret,
  setWebhookStatus,
  updateWebhook,
} from '../../../core/platform/access/auth/webhooks.ts';
import { deleteCredential, putCredential } from '../../../core/platform/access/connections/connections.ts';
import type { Ports } from '../../../core/platform/ports/ports.ts';
import { hashJson } from '../../../core/platform/store/hash.ts';
import { keys } from '../../../core/platform/store/keys.ts';
import { loadItem } from '../../../core/platform/store/read.ts';
import { schemas, upsertItem } from '../../../core/platform/store/schemas.ts';
import { ownerUserId, defaultTenant as tenant } from '../bootstrap.ts';
import type { Provisioning } from './file.ts';

type Section = keyof Provisioned;
type OnError = (operation: string, error: unknown) => void;

/** How the entries of one section are put in force and withdrawn. Both can be repeated. */
interface Provisioner<Entry> {
  put(ports: Ports, name: string, entry: Entry): Promise<unknown>;
  remove(ports: Ports, name: string): Promise<unknown>;
}

const by = { kind: 'system', id: 'start' } as const;

function ignoreNotFound(error: unknown): void {
  if (toMendgateError(error).code !== 'NotFound') throw error;
}

const users: Provisioner<Provisioning['users'][string]> = {
  async put(ports, id, { role, email }) {
    if (await ports.store.get(keys.user(tenant, id)))
      return updateUser(ports, { tenant, id, edit: { roles: [role], email: email ?? null } });
    return addUser(ports, { tenant, by, input: { id, name: id, roles: [role], email } });
  },
  remove: (ports, id) =>
    updateUser(ports, { tenant, id, edit: { email: null, ...(id !== ownerUserId && { roles: [] }) } }),
};

const webhooks: Provisioner<Provisioning['webhooks'][string]> = {
  async put(ports, id, { source, cluster = ports.inventory.clusters[0]?.id }) {
    const stored = (await loadItem(ports.store, schemas.webhook, keys.webhook(id)))?.value;
    if (stored?.source === source && stored.status !== 'removed') {
      const { clusters, mapping } = stored;
      await updateWebhook(ports, { tenant, by, id, input: { cluster, clusters, mapping } });
    } else {
      // The source of a webhook cannot be changed.
      await webhooks.remove(ports, id);
      await addWebhook(ports, { tenant, by, input: { id, source, cluster, auth: alertSources[source].auth } });
    }
  },
  remove: (ports, id) => setWebhookStatus(ports, { tenant, by, id, status: 'removed' }).catch(ignoreNotFound),
};

/** These are entries of their own, so that a change of a webhook's cluster does not bring back a revoked secret. */
const webhookSecrets: Provisioner<{ secret: string }> = {
  put: (ports, id, { secret }) => rotateWebhookSecret(ports, { tenant, by, id, revoke: true, secret }),
  // The secret is deleted with its webhook.
  remove: async () => undefined,
};

/** A webhook whose source changes is created again, and so needs its secret again. */
const listWebhookSecrets = (file: Provisioning) =>
  Object.fromEntries(
    Object.entries(file.webhooks).map(([id, { source, secretEnv }]) => [id, { source, secret: secretEnv }]),
  );

function splitSecret(entry: Provisioning['channels'][string]) {
  if (entry.type === 'slack') {
    const { botTokenEnv: botToken, appTokenEnv: appToken, ...spec } = entry;
    return { spec, value: JSON.stringify({ botToken, appToken }) };
  }
  const { tokenEnv: value, ...spec } = entry;
  return { spec, value };
}

const channels: Provisioner<Provisioning['channels'][string]> = {
  async put(ports, name, entry) {
    const { spec, value } = splitSecret(entry);
    const credential = channelCredentialPrefix + name;
    const type = getCredentialType(spec.type);
    await putCredential(ports, { tenant, by, name: credential }, { type, store: 'mendgate', value });
    await putChannel(ports, { tenant, by, name }, { ...spec, credential });
  },
  async remove(ports, name) {
    await deleteChannel(ports, { tenant, by, name }).catch(ignoreNotFound);
    await deleteCredential(ports, { tenant, by, name: channelCredentialPrefix + name }).catch(ignoreNotFound);
  },
};

/**
 * Applies the entries that were added or changed since the last start, and removes those that are gone. An entry that
 * conflicts with the stored data is reported to `onError`, and is tried again at the next start.
 */
export async function applyProvisioning(ports: Ports, file: Provisioning, onError: OnError): Promise<void> {
  const key = keys.provisioned(tenant);
  const stored = await loadItem(ports.store, schemas.provisioned, key);
  const apply = <Entry>(section: Section, provisioner: Provisioner<Entry>, entries: Record<string, Entry>) =>
    applySection(ports, provisioner, entries, stored?.value[section] ?? {}, (name, error) =>
      onError(`provisioning of ${section}.${name}`, error),
    );
  const applied: Provisioned = {
    users: await apply('users', users, file.users),
    webhooks: await apply('webhooks', webhooks, file.webhooks),
    webhookSecrets: await apply('webhookSecrets', webhookSecrets, listWebhookSecrets(file)),
    channels: await apply('channels', channels, file.channels),
  };
  if (stored === undefined || hashJson(applied) !== hashJson(stored.value))
    await ports.store.write([upsertItem(schemas.provisioned, key, stored, applied)]);
}

/** Takes and returns the digest of each entry that is in force. */
async function applySection<Entry>(
  ports: Ports,
  { put, remove }: Provisioner<Entry>,
  entries: Record<string, Entry>,
  before: Record<string, string>,
  onError: OnError,
): Promise<Record<string, string>> {
  const digests = new Map(Object.entries(before));
  // Removals come first, so that a renamed user can keep their email address.
  for (const name of Object.keys(before).filter((known) => !Object.hasOwn(entries, known)))
    await remove(ports, name).then(
      () => digests.delete(name),
      (error) => onError(name, error),
    );
  for (const [name, entry] of Object.entries(entries)) {
    const digest = hashJson(copyAsJson(entry));
    if (digests.get(name) === digest) continue;
    await put(ports, name, entry).then(
      () => digests.set(name, digest),
      (error) => onError(name, error),
    );
  }
  return Object.fromEntries(digests);
}
