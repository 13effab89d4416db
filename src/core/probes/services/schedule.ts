import pMap from 'p-map';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { addSeconds, type Instant, secondsBetween } from '../../../contracts/common/time.ts';
import type { ProbeRunRecord, ScheduleState, StoredManifest } from '../../../contracts/probes/schedule.ts';
import { isSuspended } from '../../platform/access/tenancy/tenants.ts';
import { isJobOverdue } from '../../platform/common/job-timeout.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import { keys, prefixes } from '../../platform/store/keys.ts';
import { listItems } from '../../platform/store/read.ts';
import { readRetentionTime } from '../../platform/store/retention-time.ts';
import { createItem, schemas, updateItem, upsertItem } from '../../platform/store/schemas.ts';
import { listManifests } from './manifests.ts';
import { listRuns, loadRun, loadState, type ManifestRef, toRunFailure } from './reports.ts';

type RequestPorts = Pick<Ports, 'clock' | 'ids' | 'store' | 'probeJobs'>;

/** Half the time between sweeps. Without it, a sweep that is slightly early would delay a run by a minute. */
const toleranceSeconds = 30;

/**
 * Queues the runs that are due, unless the tenant is suspended, and the deletion of expired reports. One failing
 * manifest does not block the rest.
 */
export async function queueDueProbes(ports: RequestPorts & Pick<Ports, 'settings'>, tenant: string): Promise<void> {
  const { store } = ports;
  const manifests = new Map((await listManifests(store, tenant)).map((stored) => [stored.manifest.name, stored]));
  const items = await listItems(store, schemas.scheduleState, keys.scheduleState(tenant, '').pk, prefixes.manifest);
  const states = new Map(items.map(({ value }) => [value.manifest, value]));
  const queue = async (manifest: string) => {
    const [ref, stored, state] = [{ tenant, manifest }, manifests.get(manifest), states.get(manifest)];
    const isRunDue = stored && isDue(stored, state, ports.clock.now());
    if (isRunDue && !(await isSuspended(store, tenant))) await requestRun(ports, ref);
    else if (!stored || (await hasExpiredRuns(ports, ref))) await ports.probeJobs.send(JSON.stringify(ref));
  };
  await pMap(new Set([...manifests.keys(), ...states.keys()]), queue, { concurrency: 4, stopOnError: false });
}

function isDue(
  { intervalMinutes, updatedAt }: StoredManifest,
  state: ScheduleState | undefined,
  now: Instant,
): boolean {
  // One last run resolves the alerts of a schedule that was turned off.
  if (intervalMinutes === null) return state !== undefined && state.failures.length > 0;
  if (state === undefined || updatedAt > state.requestedAt) return true;
  // Confirm an outage and notice its end quickly, because the verification of a fix waits for the alert to resolve.
  const minutes = state.failures.some(({ level }) => level !== 'warning') ? 1 : intervalMinutes;
  return secondsBetween(state.requestedAt, now) >= minutes * 60 - toleranceSeconds;
}

/** Returns the time before which runs have expired. */
export async function getRetentionCutoff(
  { store, settings, clock }: Pick<Ports, 'store' | 'settings' | 'clock'>,
  tenant: string,
): Promise<Instant> {
  const { retentionDays } = (await settings.read(tenant, 'probes')).value;
  return addSeconds(await readRetentionTime(store, tenant, clock.now()), -retentionDays * 86_400);
}

async function hasExpiredRuns(ports: Pick<Ports, 'store' | 'settings' | 'clock'>, ref: ManifestRef): Promise<boolean> {
  const [oldest] = (await listRuns(ports.store, ref, { limit: 1 })).runs;
  return oldest !== undefined && oldest.value.at < (await getRetentionCutoff(ports, ref.tenant));
}

/** Queues a basic run. Runs of one manifest never overlap: if one is in progress, it is returned instead. */
export async function requestRun(ports: RequestPorts, ref: ManifestRef, requestedBy?: string): Promise<ProbeRunRecord> {
  const { store } = ports;
  const { tenant, manifest } = ref;
  const at = ports.clock.now();
  const stored = await loadState(store, ref);
  const running = stored?.value.running && (await loadRun(store, { ...ref, run: stored.value.running }));
  if (running && !isJobOverdue(running.value.at, at)) return running.value;

  const run: ProbeRunRecord = {
    id: ports.ids.next(),
    manifest,
    at,
    requestedBy,
    status: 'pending',
    services: [],
    files: [],
  };
  const state: ScheduleState = {
    manifest,
    failures: [],
    repeats: [],
    ...stored?.value,
    requestedAt: at,
    running: run.id,
  };
  const [runKey, stateKey] = [keys.probeRun(tenant, manifest, run.id), keys.scheduleState(tenant, manifest)];
  const { ok } = await store.write([
    createItem(schemas.probeRun, runKey, run),
    upsertItem(schemas.scheduleState, stateKey, stored, state),
  ]);
  if (!ok) return requestRun(ports, ref, requestedBy);
  try {
    await ports.probeJobs.send(JSON.stringify({ ...ref, run: run.id }));
  } catch (error) {
    // Otherwise the manifest would not be probed until this run is overdue.
    await store.write([
      updateItem(schemas.probeRun, { key: runKey, rev: 1, value: run }, { ...run, ...toRunFailure(error) }),
      updateItem(
        schemas.scheduleState,
        { key: stateKey, rev: (stored?.rev ?? 0) + 1, value: state },
        { ...state, running: undefined },
      ),
    ]);
    throw error;
  }
  return run;
}

/**
 * Queues an enhanced run.
 *
 * @throws MendgateError `Conflict` unless `base` is a basic run that has a report.
 */
export async function requestEnhancement(
  ports: Pick<Ports, 'clock' | 'ids' | 'store' | 'llmJobs'>,
  tenant: string,
  { manifest, id: baseId }: ProbeRunRecord,
  requestedBy: string,
): Promise<ProbeRunRecord> {
  const base = await loadRun(ports.store, { tenant, manifest, run: baseId });
  if (base?.value.status !== 'completed' || base.value.files.length === 0)
    throw new MendgateError(
      'Conflict',
      `run ${baseId} has no basic report`,
      'Start a run and wait until it completes.',
    );
  const id = ports.ids.next();
  const run: ProbeRunRecord = {
    id,
    manifest,
    at: ports.clock.now(),
    requestedBy,
    baseReport: baseId,
    status: 'pending',
    services: [],
    files: [],
  };
  const { ok } = await ports.store.write([
    createItem(schemas.probeRun, keys.probeRun(tenant, manifest, id), run),
    updateItem(schemas.probeRun, base, { ...base.value, isShared: true }),
  ]);
  if (!ok) return requestEnhancement(ports, tenant, base.value, requestedBy);
  await ports.llmJobs.send(JSON.stringify({ kind: 'probe-report', tenant, manifest, run: id }));
  return run;
}
