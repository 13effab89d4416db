import type { ManifestStatus, SaveManifestRequest } from '../../../contracts/api/services.ts';
import type { User } from '../../../contracts/auth/user.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { tenantLogId } from '../../../contracts/incidents/audit-log.ts';
import { listProbes, type ServiceManifest } from '../../../contracts/probes/manifest.ts';
import type { StoredManifest } from '../../../contracts/probes/schedule.ts';
import { findLiteralCredential } from '../../platform/common/redaction.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { Store } from '../../platform/ports/storage.ts';
import { commit } from '../../platform/store/commit.ts';
import { hashJson } from '../../platform/store/hash.ts';
import { keys, prefixes } from '../../platform/store/keys.ts';
import { listItems, loadItem, requireItem } from '../../platform/store/read.ts';
import { deleteItem, type Stored, schemas, upsertItem } from '../../platform/store/schemas.ts';
import { assertVersion, type Precondition, toEtag } from '../../platform/store/versions.ts';
import { parseManifest } from '../manifest.ts';
import { listIncidents } from './alerts.ts';
import { loadRun, loadState, type ManifestRef } from './reports.ts';

type ManifestPorts = Pick<Ports, 'store' | 'clock'>;

/** How often a manifest runs if it names no interval. */
export const defaultIntervalMinutes = 5;
const maxManifests = 50;
/** These keep a manifest within one item, and a run within the timeout of its function. */
const limits = { services: 200, browserProbes: 20, timeoutSeconds: 30, bytes: 150_000 };

/** Lists a tenant's manifests by name. */
export async function listManifests(store: Store, tenant: string): Promise<StoredManifest[]> {
  const items = await listItems(store, schemas.manifest, keys.manifest(tenant, '').pk, prefixes.manifest);
  return items.map(({ value }) => value);
}

/** Loads a manifest, or throws `NotFound`. */
export const requireManifest = (store: Store, { tenant, manifest }: ManifestRef): Promise<Stored<StoredManifest>> =>
  requireItem(store, schemas.manifest, keys.manifest(tenant, manifest), `service manifest ${manifest}`);

/** Adds the latest results and the open incidents to a manifest. */
export async function describeManifest(store: Store, tenant: string, stored: StoredManifest): Promise<ManifestStatus> {
  const { manifest, intervalMinutes, updatedAt, updatedBy } = stored;
  const ref = { tenant, manifest: manifest.name };
  const state = (await loadState(store, ref))?.value;
  return {
    name: manifest.name,
    intervalMinutes,
    updatedAt,
    updatedBy,
    isRunning: state?.running !== undefined,
    latest: state?.latest && (await loadRun(store, { ...ref, run: state.latest.id }))?.value,
    incidents: await listIncidents(store, ref, state?.failures ?? []),
  };
}

/**
 * Validates and stores a manifest. The server's environment provides no variables.
 *
 * @throws MendgateError `InvalidInput`, or `Conflict` if the tenant has too many manifests.
 */
export async function saveManifest(
  { store, clock }: ManifestPorts,
  { tenant, id }: User,
  request: SaveManifestRequest,
  precondition?: Precondition,
): Promise<Stored<StoredManifest>> {
  const manifest = parseStorableManifest(request.source);
  const key = keys.manifest(tenant, manifest.name);
  await commit(store, { tenant, incident: tenantLogId }, async () => {
    const stored = await loadItem(store, schemas.manifest, key);
    await assertVersion(store, precondition, {
      tenant,
      type: 'service manifest',
      name: manifest.name,
      etag: toEtag(stored),
    });
    if (stored === undefined && (await listManifests(store, tenant)).length >= maxManifests)
      throw new MendgateError('Conflict', `there are already ${maxManifests} manifests`, 'Delete or combine some.');
    const { source, intervalMinutes = stored ? stored.value.intervalMinutes : defaultIntervalMinutes } = request;
    const at = clock.now();
    const detail = { intervalMinutes, services: manifest.services.length, hash: hashJson(source) };
    return {
      output: null,
      writes: [
        upsertItem(schemas.manifest, key, stored, { source, manifest, intervalMinutes, updatedAt: at, updatedBy: id }),
      ],
      log: [{ at, actor: { kind: 'user', id }, event: 'manifest_saved', subject: manifest.name, detail }],
    };
  });
  return requireManifest(store, { tenant, manifest: manifest.name });
}

/** Parses a manifest, or throws `InvalidInput` if it is invalid or cannot be stored. */
export function parseStorableManifest(source: string): ServiceManifest {
  const manifest = parseManifest(source, 'manifest', {});
  const probes = manifest.services.flatMap(listProbes);
  const reject = (problem: string, hint = 'Split it into several manifests.') =>
    new MendgateError('InvalidInput', `a stored manifest cannot have ${problem}`, hint);
  if (manifest.services.length > limits.services) throw reject(`more than ${limits.services} services`);
  if (Buffer.byteLength(JSON.stringify(manifest)) > limits.bytes) throw reject(`more than ${limits.bytes} bytes`);
  if (probes.filter(({ type }) => type === 'browser').length > limits.browserProbes)
    throw reject(`more than ${limits.browserProbes} browser probes`);
  if ([manifest, ...probes].some(({ timeoutSeconds = 0 }) => timeoutSeconds > limits.timeoutSeconds))
    throw reject(`a timeout above ${limits.timeoutSeconds} seconds`, 'Lower timeoutSeconds.');
  const exposed = manifest.services.find((service) => findLiteralCredential(listProbes(service)));
  if (exposed) throw reject(`a credential, and ${exposed.name} has one`, `Replace it with \${secret:NAME}.`);
  return manifest;
}

/** Deletes a manifest and returns it. The next sweep has its alerts resolved and its reports deleted. */
export async function deleteManifest(
  { store, clock }: ManifestPorts,
  { tenant, id }: User,
  name: string,
  precondition?: Precondition,
): Promise<StoredManifest> {
  const load = () => requireManifest(store, { tenant, manifest: name });
  const { value } = await load();
  await commit(store, { tenant, incident: tenantLogId }, async () => {
    const stored = await load();
    await assertVersion(store, precondition, { tenant, type: 'service manifest', name, etag: toEtag(stored) });
    return {
      output: null,
      writes: [deleteItem(stored)],
      log: [{ at: clock.now(), actor: { kind: 'user', id }, event: 'manifest_deleted', subject: name, detail: {} }],
    };
  });
  return value;
}
