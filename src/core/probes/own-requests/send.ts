// Sends at most one request a second to an address, however many plans, incidents and processes ask for them.
import { MendgateError, PostponedError } from '../../../contracts/common/errors.ts';
import { addSeconds, type Instant, secondsBetween } from '../../../contracts/common/time.ts';
import {
  type RequestAddress,
  type RequestBatch,
  type RequestResult,
  requestTimeoutMs,
  type SentRequests,
} from '../../../contracts/probes/own-requests.ts';
import { toServiceName } from '../../platform/common/service-names.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import { sendInTurn } from '../../platform/ports/probes.ts';
import type { Key, Store } from '../../platform/ports/storage.ts';
import { deriveId } from '../../platform/store/hash.ts';
import { keys } from '../../platform/store/keys.ts';
import { loadItem } from '../../platform/store/read.ts';
import { type Stored, schemas, updateItem, upsertItem } from '../../platform/store/schemas.ts';
import { isKillSwitchOn } from '../../policy/kill-switch.ts';

/** A batch has one request for each second since the one before, up to this many. Earlier seconds were not observed. */
export const maxBatchSeconds = 15;
/** For how long batches are kept. */
export const keptSeconds = 1200;
const maxLagSeconds = 60;
const maxWriteAttempts = 3;

type SenderPorts = Pick<Ports, 'store' | 'settings' | 'prober'>;

const getHost = ({ url }: RequestAddress): string => new URL(url).hostname.replace(/\.$/, '');

/** An alert can name any number of paths and ports, so all that alerts name on one host share its limit. */
const getKey = (tenant: string, address: RequestAddress): Key =>
  keys.sentRequests(tenant, deriveId(address.source === 'alert' ? getHost(address) : address.url));

/**
 * Sends the requests that are due, unless the service is busy or has to rest, and stores their results.
 *
 * @param now - The time of the caller's step, to which its measurements refer.
 * @returns Why Mendgate may not send any, if it may not.
 */
export async function sendDueRequests(
  { store, settings, prober }: SenderPorts,
  tenant: string,
  address: RequestAddress,
  now: Instant,
  maxWaitSeconds = 0,
): Promise<string | undefined> {
  if ((await settings.read(tenant, 'recovery')).value.sendRequests === false) return 'they are turned off';
  if (await isKillSwitchOn(store, tenant)) return 'the kill switch is on';
  const key = getKey(tenant, address);
  if (getDueSeconds(await loadItem(store, schemas.sentRequests, key), now) === 0) return undefined;
  const turn = {
    names: [toServiceName(address.url), ...(address.service === undefined ? [] : [address.service])],
    purpose: 'incident',
    maxWaitSeconds,
    timeoutSeconds: requestTimeoutMs / 1000,
    listDurations: (results: RequestResult[]) => results.map(([, ms]) => ms / 1000),
  } as const;
  await sendInTurn(prober, turn, () => sendBatch({ store, prober }, key, address, now)).catch((error: unknown) => {
    if (!(error instanceof PostponedError)) throw error;
  });
  return undefined;
}

/** Returns the results of all requests that it has sent. */
async function sendBatch(
  { store, prober }: Pick<Ports, 'store' | 'prober'>,
  key: Key,
  address: RequestAddress,
  now: Instant,
): Promise<RequestResult[]> {
  const seconds = await reserveBatch(store, key, now);
  if (seconds === 0) return [];
  const batch: RequestBatch = { address: deriveId(address.url), at: now, seconds, results: [] };
  let results: RequestResult[] = [];
  try {
    results = await prober.sendRequests(address, Math.floor(seconds));
    // These requests may be what exceeds a rate limit, so that is no failure of the service.
    batch.results = results.filter(([status]) => status !== 429);
    if (batch.results.length === 0) batch.problem = 'they exceed a rate limit';
  } catch (error) {
    if (!(error instanceof MendgateError)) throw error;
    batch.problem = error.message;
  }
  await addBatch(store, key, batch);
  return results;
}

/** Returns the time since the last batch, or 0 if that is too short. */
function getDueSeconds(stored: Stored<SentRequests> | undefined, now: Instant): number {
  const passed = stored ? secondsBetween(stored.value.sentAt, now) : Infinity;
  // A caller's time can be behind by the duration of its step. More than that means that the clock was set back.
  const seconds = passed < -maxLagSeconds ? 1 : Math.min(passed, maxBatchSeconds);
  return seconds < 1 ? 0 : seconds;
}

/** Takes the time since the last batch, so that no other caller sends its requests too. */
async function reserveBatch(store: Store, key: Key, now: Instant): Promise<number> {
  const stored = await loadItem(store, schemas.sentRequests, key);
  const seconds = getDueSeconds(stored, now);
  if (seconds === 0) return 0;
  const batches = (stored?.value.batches ?? []).filter(({ at }) => at < now && at > addSeconds(now, -keptSeconds));
  const { ok } = await store.write([upsertItem(schemas.sentRequests, key, stored, { sentAt: now, batches })]);
  return ok ? seconds : 0;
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
