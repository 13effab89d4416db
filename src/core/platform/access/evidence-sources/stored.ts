import { MendgateError } from '../../../../contracts/common/errors.ts';
import type { PutEvidenceSourceRequest, StoredSource } from '../../../../contracts/diagnosis/evidence-sources.ts';
import { formatSourceOptions } from '../../../../views/diagnosis/evidence-sources.ts';
import { redactText } from '../../common/redaction.ts';
import type { InventoryCluster } from '../../ports/cluster.ts';
import type { EvidenceLookup } from '../../ports/evidence-sources.ts';
import type { Ports } from '../../ports/ports.ts';
import type { Store } from '../../ports/storage.ts';
import { keys, prefixes, targetPartition } from '../../store/keys.ts';
import { listItems, loadItem, requireItem } from '../../store/read.ts';
import { deleteItem, schemas, upsertItem } from '../../store/schemas.ts';
import { assertVersion, toEtag } from '../../store/versions.ts';
import { type Change, commitChange } from '../connections/connections.ts';
import { recordSecret } from '../revoked-secrets.ts';
import { assertClusterOwner, listConnectedClusters } from '../tenancy/clusters.ts';
import { listProjects } from '../tenancy/projects.ts';
import { assertPrimaryTenant } from '../tenancy/tenants.ts';

type SetupPorts = Pick<Ports, 'store' | 'clock' | 'evidenceSetup' | 'secretHasher'>;

/** An investigation reads all sources that apply to it at once. */
const maxSources = 100;

/** Lists a tenant's stored sources by name. */
export async function listStoredSources(store: Store, tenant: string): Promise<StoredSource[]> {
  const items = await listItems(store, schemas.evidenceSource, targetPartition(tenant), prefixes.evidenceSource);
  return items.map(({ value }) => value);
}

/** Loads a stored source, or throws `NotFound`. */
export const requireStoredSource = (store: Store, tenant: string, name: string) =>
  requireItem(store, schemas.evidenceSource, keys.evidenceSource(tenant, name), `evidence source ${name}`);

const assertAwsAccess = (store: Store, tenant: string) =>
  assertPrimaryTenant(store, tenant, "use the server's AWS credentials");

/** Finds the stored sources that apply. Nothing is cached, so a change applies to the next read. */
export const createEvidenceLookup = (store: Store, clusters: readonly InventoryCluster[]): EvidenceLookup => ({
  listSources: async ({ tenant, project, cluster = '' }) =>
    (await listStoredSources(store, tenant)).filter(
      (source) => (source.project ?? project) === project && (source.clusters?.includes(cluster) ?? true),
    ),
  listClusters: (tenant) => listConnectedClusters({ store, inventory: { clusters } }, tenant),
  assertAwsAccess: (tenant) => assertAwsAccess(store, tenant),
});

/**
 * Creates or replaces a source. The audit entry is written before the credential, so that no change goes unrecorded.
 *
 * @throws MendgateError `InvalidInput` for invalid options, `NotFound` for an unknown project or a foreign cluster,
 * `Forbidden` for AWS access outside the primary tenant, or `Unprocessable` if the credential must be given.
 */
export async function putStoredSource(
  ports: SetupPorts,
  change: Change,
  { credential, ...request }: PutEvidenceSourceRequest,
): Promise<StoredSource> {
  const { store, evidenceSetup } = ports;
  const { tenant, name } = change;
  const { config, type, usesAws } = evidenceSetup.parse(request.config);
  const { project, clusters } = request;
  if (usesAws) await assertAwsAccess(store, tenant);
  await assertClusterOwner(store, tenant, clusters ?? []);
  if (project !== undefined && !(await listProjects(store, tenant)).some(({ id }) => id === project))
    throw new MendgateError(
      'NotFound',
      `project ${project} not found`,
      'Run `mendgate access projects list` to see them.',
    );

  const key = keys.evidenceSource(tenant, name);
  const stored = await loadItem(store, schemas.evidenceSource, key);
  const assertCurrent = (current: object | undefined) =>
    assertVersion(store, change.precondition, { tenant, type: 'evidence source', name, etag: toEtag(current) });
  await assertCurrent(stored);
  const previous = stored?.value.hasCredential ? stored.value : undefined;
  const hasCredential = credential === undefined ? previous !== undefined : credential !== null;
  const source = { ...request, name, config, hasCredential };
  const isMoved = previous !== undefined && !evidenceSetup.hasSameAddress(previous, source);
  if (isMoved && credential === undefined)
    throw refuse('the stored credential is valid only for the previous address', 'Enter the credential again.');
  if (hasCredential && type.credential === undefined)
    throw refuse(`a source of type ${type.type} has no credential`, 'Leave it out.');
  if (!hasCredential && type.credential?.isRequired)
    throw refuse(`a source of type ${type.type} needs a credential`, `Enter it: ${type.credential.description}.`);
  if (stored === undefined && (await listStoredSources(store, tenant)).length >= maxSources)
    throw refuse(`the limit of ${maxSources} evidence sources has been reached`, 'Remove unused sources first.');

  const detail = {
    type: config.type,
    options: redactText(formatSourceOptions(source)),
    project: project ?? null,
    clusters: clusters ?? null,
    credential: typeof credential === 'string' ? 'set' : hasCredential ? 'kept' : 'none',
  };
  await commitChange(ports, change, { event: 'evidence_source_saved', detail }, async () => {
    const current = await loadItem(store, schemas.evidenceSource, key);
    await assertCurrent(current);
    const history =
      credential === undefined
        ? []
        : await recordSecret(ports, change, keys.secretHistory(key), credential ?? undefined);
    if (current?.rev === stored?.rev) return [upsertItem(schemas.evidenceSource, key, stored, source), ...history];
    throw new MendgateError('Conflict', `evidence source ${name} was changed at the same time`, 'Try again.');
  });
  if (typeof credential === 'string') await evidenceSetup.putCredential(tenant, source, credential);
  if (previous && (isMoved || !hasCredential)) await evidenceSetup.removeCredential(tenant, previous);
  return source;
}

const refuse = (message: string, hint: string) => new MendgateError('Unprocessable', message, hint);

/** Deletes a source and returns it. The record is removed last, so a deletion that fails halfway can be repeated. */
export async function deleteStoredSource(ports: SetupPorts, change: Change): Promise<StoredSource> {
  const { tenant, name, precondition } = change;
  async function load() {
    const stored = await requireStoredSource(ports.store, tenant, name);
    await assertVersion(ports.store, precondition, { tenant, type: 'evidence source', name, etag: toEtag(stored) });
    return stored;
  }
  const { key, value } = await load();
  if (value.hasCredential) await ports.evidenceSetup.removeCredential(tenant, value);
  await commitChange(ports, change, { event: 'evidence_source_deleted', detail: {} }, async () => [
    deleteItem(await load()),
    ...(await recordSecret(ports, change, keys.secretHistory(key), undefined)),
  ]);
  return value;
}
