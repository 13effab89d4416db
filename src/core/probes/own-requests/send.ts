// Sends at most one request a second to a target, however many plans, incidents and processes ask for them. A service
// that has just failed is at its weakest, so its host never has two of them at once, and gets fewer if it is slow.
import { MendgateError } from '../../../contracts/common/errors.ts';
import { addSeconds, type Instant, secondsBetween } from '../../../contracts/common/time.ts';
import { type RequestAddress, type RequestBatch, requestTimeoutMs } from '../../../contracts/probes/own-requests.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { Key, Store } from '../../platform/ports/storage.ts';
import { deriveId } from '../../platform/store/hash.ts';
import { keys } from '../../platform/store/keys.ts';
import { loadItem } from '../../platform/store/read.ts';
import { schemas, updateItem, upsertItem } from '../../platform/store/schemas.ts';
import { isKillSwitchOn } from '../../policy/kill-switch.ts';

/** A batch has one request for each second since the one before, up to this many. Earlier seconds were not observed. */
export const maxBatchSeconds = 15;
/** For how long batches are kept. */
export const keptSeconds = 1200;
const maxLagSeconds = 60;
const maxWriteAttempts = 3;
/** The requests take at most this share of the time of one of the service's workers. */
const workerShare = 0.2;
/** A request that was given up is assumed to keep its worker for this long. */
const abandonedMs = 2 * requestTimeoutMs;
/** Holds a host for longer than a batch can take, in case its process ends without a result. */
const leaseSeconds = 30;
/** A longer pause than any batch causes means that the clock was set back. */
const maxPauseSeconds = 120;

type SenderPorts = Pick<Ports, 'store' | 'settings' | 'prober' | 'clock'>;

const getHost = ({ url }: RequestAddress): string => new URL(url).hostname.replace(/\.$/, '');

/** An alert can name any number of paths and ports, so all that alerts name on one host share its limit. */
const getKey = (tenant: string, address: RequestAddress): Key =>
  keys.sentRequests(tenant, deriveId(address.source === 'alert' ? getHost(address) : address.url));

/** The paths and ports of a host can be served by the same workers. */
const getHostKey = (tenant: string, address: RequestAddress): Key =>
  keys.sentRequests(tenant, deriveId('host', getHost(address)));

/** Sends the requests that are due, and stores their results. Returns why Mendgate may not send any, if it may not. */
export async function sendDueRequests(
  { store, settings, prober, clock }: SenderPorts,
  tenant: string,
  address: RequestAddress,
  now: Instant,
): Promise<string | undefined> {
  if ((await settings.read(tenant, 'recovery')).value.sendRequests === false) return 'they are turned off';
  if (await isKillSwitchOn(store, tenant)) return 'the kill switch is on';
  const [key, hostKey, startedAt] = [getKey(tenant, address), getHostKey(tenant, address), clock.now()];
  const seconds = await reserveBatch(store, { key, hostKey }, now, startedAt);
  if (seconds === 0) return undefined;
  const batch: RequestBatch = { address: deriveId(address.url), at: now, seconds, results: [] };
  let busySeconds = 0;
  try {
    const results = await prober.sendRequests(address, Math.floor(seconds));
    busySeconds = results.reduce((sum, [, ms]) => sum + (ms >= requestTimeoutMs ? abandonedMs : ms), 0) / 1000;
    // These requests may be what exceeds a rate limit, so that is no failure of the service.
    batch.results = results.filter(([status]) => status !== 429);
    if (batch.results.length === 0) batch.problem = 'they exceed a rate limit';
  } catch (error) {
    if (!(error instanceof MendgateError)) throw error;
    batch.problem = error.message;
  }
  await addBatch(store, key, batch);
  await pauseHost(store, hostKey, startedAt, busySeconds / workerShare);
  return undefined;
}

/**
 * Takes the host and the time since the last batch. Returns 0 if that is too short, or if the host is busy or has to rest.
 *
 * @param now - The time of the caller's step, to which its measurements refer.
 * @param startedAt - The present time.
 */
async function reserveBatch(
  store: Store,
  { key, hostKey }: Record<'key' | 'hostKey', Key>,
  now: Instant,
  startedAt: Instant,
) {
  const host = await loadItem(store, schemas.sentRequests, hostKey);
  const pause = secondsBetween(startedAt, host?.value.pausedUntil ?? startedAt);
  if (pause > 0 && pause <= maxPauseSeconds) return 0;
  const stored = await loadItem(store, schemas.sentRequests, key);
  const passed = stored ? secondsBetween(stored.value.sentAt, now) : Infinity;
  // A caller's time can be behind by the duration of its step. More than that means that the clock was set back.
  const seconds = passed < -maxLagSeconds ? 1 : Math.min(passed, maxBatchSeconds);
  if (seconds < 1) return 0;
  const batches = (stored?.value.batches ?? []).filter(({ at }) => at < now && at > addSeconds(now, -keptSeconds));
  const lease = { sentAt: startedAt, batches: [], pausedUntil: addSeconds(startedAt, leaseSeconds) };
  const { ok } = await store.write([
    upsertItem(schemas.sentRequests, key, stored, { sentAt: now, batches }),
    upsertItem(schemas.sentRequests, hostKey, host, lease),
  ]);
  return ok ? seconds : 0;
}

/** Replaces the lease of a batch with its pause, unless the lease has run out and another batch has the host. */
async function pauseHost(store: Store, hostKey: Key, startedAt: Instant, seconds: number): Promise<void> {
  const host = await loadItem(store, schemas.sentRequests, hostKey);
  if (host?.value.sentAt !== startedAt) return;
  const pausedUntil = addSeconds(startedAt, Math.min(seconds, maxPauseSeconds));
  await store.write([updateItem(schemas.sentRequests, host, { ...host.value, pausedUntil })]);
}

/** A batch that cannot be stored leaves its time unobserved. */
async function addBatch(store: Store, key: Key, batch: RequestBatch): Promise<void> {
  for (let attempt = 0; attempt < maxWriteAttempts; attempt++) {
    const stored = await loadItem(store, schemas.sentRequests, key);
    if (stored === undefined) return;
    const batches = [...stored.value.batches, batch].sort((a, b) => secondsBetween(b.at, a.at));
    if ((await store.write([updateItem(schemas.sentRequests, stored, { ...stored.value, batches })])).ok) return;
  }
}

/** Loads the recent requests to an address, oldest first. */
export async function loadBatches(store: Store, tenant: string, address: RequestAddress): Promise<RequestBatch[]> {
  const stored = await loadItem(store, schemas.sentRequests, getKey(tenant, address));
  const id = deriveId(address.url);
  return (stored?.value.batches ?? []).filter((batch) => batch.address === id);
}
