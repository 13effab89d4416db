import { MendgateError } from '../../../../contracts/common/errors.ts';
import type { Json } from '../../../../contracts/common/json.ts';
import {
  allowsModelSql,
  credentialTypes,
  getTargetRolePrefix,
  type NamedConnection,
} from '../../../../contracts/connectors/connection.ts';
import {
  type Credential,
  type CredentialType,
  type PutCredentialRequest,
  parseSecret,
} from '../../../../contracts/connectors/credential.ts';
import { type Actor, type EventName, tenantLogId } from '../../../../contracts/incidents/audit-log.ts';
import { formatAddress } from '../../../../views/connectors/connection.ts';
import type { Ports } from '../../ports/ports.ts';
import type { Store, Write } from '../../ports/storage.ts';
import { commit } from '../../store/commit.ts';
import { toCanonicalJson } from '../../store/hash.ts';
import { channelPartition, keys, prefixes, targetPartition } from '../../store/keys.ts';
import { listItems, loadItem, requireItem } from '../../store/read.ts';
import { deleteItem, schemas, updateItem, upsertItem } from '../../store/schemas.ts';
import { assertVersion, type Precondition, toEtag } from '../../store/versions.ts';
import { recordSecret, type SecretAuthor } from '../revoked-secrets.ts';
import { assertPrimaryTenant } from '../tenancy/tenants.ts';

type ConnectionPorts = Pick<Ports, 'store' | 'clock' | 'credentialWriter' | 'secretHasher'>;

/** Who changes which connection, channel or credential. */
export interface Change extends SecretAuthor {
  tenant: string;
  by: Actor;
  name: string;
  precondition?: Precondition;
}

/** Lists are not paginated. */
const maxItems = 1000;

/** Lists a tenant's connections by name. */
export async function listConnections(store: Store, tenant: string): Promise<NamedConnection[]> {
  const items = await listItems(store, schemas.namedConnection, targetPartition(tenant), prefixes.namedConnection);
  return items.map(({ value }) => value);
}

/** Lists a tenant's credentials by name. */
export async function listCredentials(store: Store, tenant: string): Promise<Credential[]> {
  const items = await listItems(store, schemas.credential, targetPartition(tenant), prefixes.credential);
  return items.map(({ value }) => value);
}

/** Loads a connection, or throws `NotFound`. */
export const requireConnection = (store: Store, tenant: string, name: string) =>
  requireItem(store, schemas.namedConnection, keys.namedConnection(tenant, name), `connection ${name}`);

/** Loads a credential, or throws `NotFound`. */
export const requireCredential = (store: Store, tenant: string, name: string) =>
  requireItem(store, schemas.credential, keys.credential(tenant, name), `credential ${name}`);

/** Commits writes together with an entry in the tenant's audit log. */
export async function commitChange(
  { store, clock }: Pick<Ports, 'store' | 'clock'>,
  { tenant, by, name }: Change,
  entry: { event: EventName; detail: Record<string, Json> },
  prepare: () => Promise<Write[]>,
): Promise<void> {
  await commit(store, { tenant, incident: tenantLogId }, async () => ({
    output: null,
    writes: await prepare(),
    log: [{ at: clock.now(), actor: by, subject: name, ...entry }],
  }));
}

function assertRoom(items: readonly unknown[]): void {
  if (items.length >= maxItems)
    throw new MendgateError(
      'Unprocessable',
      `the limit of ${maxItems} has been reached`,
      'Remove unused entries first.',
    );
}

/** Checks a connection's credential. The returned write makes a concurrent deletion of the credential fail. */
async function claimCredential(store: Store, tenant: string, spec: NamedConnection['spec']): Promise<Write[]> {
  if (spec.credential === undefined) return [];
  const stored = await requireCredentialOfType(store, tenant, spec.credential, credentialTypes[spec.type]);
  return [updateItem(schemas.credential, stored, stored.value)];
}

/** Loads a credential, or throws `Unprocessable` if it is missing or of another type. */
export async function requireCredentialOfType(
  store: Store,
  tenant: string,
  name: string,
  accepted: readonly CredentialType[],
) {
  const stored = await loadItem(store, schemas.credential, keys.credential(tenant, name));
  if (stored?.value.deleting)
    throw new MendgateError('Unprocessable', `credential ${name} is being deleted`, 'Set the credential again first.');
  if (stored && accepted.includes(stored.value.type)) return stored;
  const problem = stored ? `has type ${stored.value.type}` : 'does not exist';
  throw new MendgateError(
    'Unprocessable',
    `credential ${name} ${problem}`,
    `Add a credential of type ${accepted.join(' or ')} first.`,
  );
}

/** Throws `Unprocessable` if a connection names an IAM role that the tenant may not use. */
export function assertOwnRole(tenant: string, spec: NamedConnection['spec']): void {
  const prefix = getTargetRolePrefix(tenant);
  if (spec.type === 'aws' && spec.roleArn !== undefined && !spec.roleArn.includes(`:role/${prefix}`))
    throw new MendgateError(
      'Unprocessable',
      `the name of the role must start with "${prefix}"`,
      `Create a role such as ${prefix}runbooks.`,
    );
}

/**
 * Creates or replaces a connection.
 *
 * @throws MendgateError `Unprocessable` if the tenant cannot use its credential or IAM role, or `Forbidden` for ODBC
 * outside the primary tenant.
 */
export async function putConnection(
  ports: ConnectionPorts,
  change: Change,
  spec: NamedConnection['spec'],
): Promise<NamedConnection> {
  const { store } = ports;
  const { tenant, name } = change;
  assertOwnRole(tenant, spec);
  // A data source is a file on the server, and can name a local database or sign in as the server's user.
  if (spec.type === 'odbc') await assertPrimaryTenant(store, tenant, "use the server's ODBC data sources");
  const { type, readOnly, shared, credential = null } = spec;
  const detail = {
    type,
    readOnly,
    ...(shared && { shared }),
    ...(allowsModelSql(spec) && { allowModelSql: true }),
    uses: credential,
    address: formatAddress(spec),
    ...('hostKey' in spec && { hostKey: spec.hostKey }),
  };
  await commitChange(ports, change, { event: 'connection_saved', detail }, async () => {
    const key = keys.namedConnection(tenant, name);
    const stored = await loadItem(store, schemas.namedConnection, key);
    await assertVersion(store, change.precondition, { tenant, type: 'connection', name, etag: toEtag(stored) });
    if (stored === undefined) assertRoom(await listConnections(store, tenant));
    return [
      upsertItem(schemas.namedConnection, key, stored, { name, spec }),
      ...(await claimCredential(store, tenant, spec)),
    ];
  });
  return { name, spec };
}

/** Deletes a connection and returns it. Plans that use it stop at their next step. */
export async function deleteConnection(ports: ConnectionPorts, change: Change): Promise<NamedConnection> {
  const { tenant, name, precondition } = change;
  async function load() {
    const stored = await requireConnection(ports.store, tenant, name);
    await assertVersion(ports.store, precondition, { tenant, type: 'connection', name, etag: toEtag(stored) });
    return stored;
  }
  const { value } = await load();
  await commitChange(ports, change, { event: 'connection_deleted', detail: {} }, async () => [
    deleteItem(await load()),
  ]);
  return value;
}

/**
 * Creates or replaces a credential. The audit entry is written before the value, so that no change goes unrecorded.
 *
 * @throws MendgateError `InvalidInput` for a malformed value, or `Unprocessable` for a change of type or a refused secret.
 */
export async function putCredential(
  ports: ConnectionPorts,
  change: Change,
  { value, ...settings }: PutCredentialRequest,
): Promise<Credential> {
  const { store, credentialWriter } = ports;
  const { tenant, name } = change;
  const credential = { name, ...settings };
  // The same secret can be written as JSON in several ways.
  const secret = value === undefined ? undefined : toCanonicalJson(parseSecret(credential, value) as Json);
  const detail = { type: settings.type, store: settings.store, path: settings.path ?? null };
  await commitChange(ports, change, { event: 'credential_saved', detail }, async () => {
    const key = keys.credential(tenant, name);
    const stored = await loadItem(store, schemas.credential, key);
    await assertVersion(store, change.precondition, { tenant, type: 'credential', name, etag: toEtag(stored) });
    if (stored === undefined) assertRoom(await listCredentials(store, tenant));
    else if (stored.value.type !== settings.type)
      throw new MendgateError(
        'Unprocessable',
        `credential ${name} has type ${stored.value.type}`,
        'Use another name for a credential of another type.',
      );
    const history = await recordSecret(ports, change, keys.secretHistory(key), secret);
    return [upsertItem(schemas.credential, key, stored, credential), ...history];
  });
  await (value === undefined ? credentialWriter.remove(tenant, name) : credentialWriter.put(tenant, name, value));
  return credential;
}

/**
 * Deletes a credential and returns it. A secret in an external store is kept. The record is removed after the value, so
 * a deletion that fails halfway stays in the list and can be repeated.
 *
 * @throws MendgateError `Conflict` if a connection or channel uses it.
 */
export async function deleteCredential(ports: ConnectionPorts, change: Change): Promise<Credential> {
  const { store } = ports;
  const { tenant, name } = change;
  const { value } = await requireCredential(store, tenant, name);
  if (!value.deleting) await markDeleting(ports, change);
  await ports.credentialWriter.remove(tenant, name);
  await commit(store, { tenant, incident: tenantLogId }, async () => {
    const stored = await loadItem(store, schemas.credential, keys.credential(tenant, name));
    return { output: null, writes: stored?.value.deleting ? [deleteItem(stored)] : [] };
  });
  return value;
}

/** Audits the deletion of an unused credential, and keeps connections and channels from starting to use it. */
async function markDeleting(ports: ConnectionPorts, change: Change): Promise<void> {
  const { store } = ports;
  const { tenant, name } = change;
  await commitChange(ports, change, { event: 'credential_deleted', detail: {} }, async () => {
    const stored = await requireCredential(store, tenant, name);
    await assertVersion(store, change.precondition, { tenant, type: 'credential', name, etag: toEtag(stored) });
    const channels = await listItems(store, schemas.channel, channelPartition(tenant), prefixes.channel);
    const channel = channels.find(({ value }) => value.spec.credential === name)?.value;
    const user = channel ?? (await listConnections(store, tenant)).find(({ spec }) => spec.credential === name);
    const kind = channel ? 'channel' : 'connection';
    const history = await recordSecret(ports, change, keys.secretHistory(stored.key), undefined);
    if (user === undefined)
      return [updateItem(schemas.credential, stored, { ...stored.value, deleting: true }), ...history];
    throw new MendgateError(
      'Conflict',
      `${kind} ${user.name} uses credential ${name}`,
      `Change or remove the ${kind} first.`,
    );
  });
}
