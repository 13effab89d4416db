// Limits what one webhook can make Mendgate store in a day.
import type { Alert } from '../../contracts/alerts/alert.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { toMillis } from '../../contracts/common/time.ts';
import type { Ports } from '../platform/ports/ports.ts';
import type { SharedCounter } from '../platform/ports/storage.ts';
import { deriveId } from '../platform/store/hash.ts';
import { getAlertLocation } from './clusters.ts';
import { getCorrelationKey } from './fingerprint.ts';

const kib = 1024;
const mib = 1024 * kib;
const maxQuotaBytes = 1024 * mib;
/** This much of a disk is left for the work on accepted alerts, or half of the free space if that is less. */
const reservedBytes = 64 * mib;
/** A webhook gets only a share of the free space, because charges are estimates and other webhooks need room too. */
const freeSpaceShare = 1 / 5;
/** The estimated size of the records and audit entries for one delivery or alert. */
const recordBytes = 2 * kib;
/** The estimated size of an incident with its evidence and its workflow. */
const incidentBytes = 128 * kib;
/** The quota can return before the day ends, when an owner resets it or frees space. */
const retryAfterSeconds = 300;
const hourMs = 3_600_000;
const dayMs = 24 * hourMs;

/** What a delivery makes Mendgate store. */
export interface Footprint {
  bytes: number;
  /** Identifies each incident that the delivery can open. A subject is charged once a day. */
  subjects: readonly string[];
}

/** The answer to a sender that is over its quota. `shouldReport` is true for the first refusal in each hour. */
interface Refusal {
  error: MendgateError;
  shouldReport: boolean;
}

/**
 * Charges a delivery to its webhook's quota for the UTC day. Each revision of a webhook has a new quota, so that
 * revoking a leaked secret lets the real sender in again.
 *
 * @returns A refusal if the delivery does not fit. Nothing is charged then.
 * @throws MendgateError `Unavailable` instead of a refusal if the disk cannot be written, which is no sender's fault.
 */
export type WebhookQuota = (
  webhook: { id: string; revision: number },
  footprint: Footprint,
) => Promise<Refusal | undefined>;

/** Estimates the footprint of a decompressed body and its alerts, which a mapping can make much larger than the body. */
export function estimateFootprint(body: Uint8Array, alerts: readonly Alert[] = []): Footprint {
  let bytes = body.length + recordBytes;
  const subjects = new Set<string>();
  for (const alert of alerts) {
    bytes += Buffer.byteLength(JSON.stringify(alert)) + recordBytes;
    if (alert.status === 'firing') subjects.add(getSubject(alert));
  }
  return { bytes, subjects: [...subjects].map((subject) => deriveId(subject)) };
}

/** The receiver does not resolve clusters, so the subject has everything by which an alert can name its cluster. */
function getSubject(alert: Alert): string {
  return getCorrelationKey(JSON.stringify([alert.cluster, getAlertLocation(alert)]), alert);
}

function getQuotaBytes(freeBytes: number): number {
  return Math.min(maxQuotaBytes, Math.max(freeBytes / 2, freeBytes - reservedBytes) * freeSpaceShare);
}

/** Creates the quota of all webhooks. Without `countShared`, or while it fails, the process uses its own counts. */
export function createWebhookQuota(
  { clock, site }: Pick<Ports, 'clock'> & { site?: Pick<Ports['site'], 'getFreeBytes' | 'getDiskProblem'> },
  countShared?: SharedCounter,
): WebhookQuota {
  const counts = new Map<string, number>();
  const chargedSubjects = new Set<string>();
  let currentDay = 0;

  async function add(key: string, amount: number): Promise<number> {
    const ownCount = (counts.get(key) ?? 0) + amount;
    counts.set(key, ownCount);
    return (await countShared?.(key, (currentDay + 1) * dayMs, amount)) ?? ownCount;
  }

  return async ({ id, revision }, { bytes, subjects }) => {
    const now = toMillis(clock.now());
    const day = Math.floor(now / dayMs);
    if (day !== currentDay) {
      counts.clear();
      chargedSubjects.clear();
      currentDay = day;
    }
    const key = `quota/${day}/${id}/${revision}`;
    const newSubjects = subjects
      .map((subject) => `${key}/${subject}`)
      .filter((subject) => !chargedSubjects.has(subject));
    const charge = bytes + newSubjects.length * incidentBytes;
    const freeBytes = site?.getFreeBytes?.() ?? Number.POSITIVE_INFINITY;
    const quotaBytes = getQuotaBytes(freeBytes);
    // The charge is added before it is checked, so that concurrent deliveries cannot exceed the quota together.
    if ((await add(key, charge)) <= quotaBytes) {
      for (const subject of newSubjects) chargedSubjects.add(subject);
      return undefined;
    }
    await add(key, -charge);
    const diskProblem = site?.getDiskProblem?.();
    if (diskProblem !== undefined)
      throw new MendgateError('Unavailable', diskProblem, 'Nothing was stored. Retry later.');
    const refusals = await add(`${key}/refusals/${Math.floor(now / hourMs)}`, 1);
    return { error: buildQuotaError(id, freeBytes), shouldReport: refusals === 1 };
  };
}

const formatMib = (bytes: number): string => `${Math.round((10 * bytes) / mib) / 10} MiB`;

function buildQuotaError(webhook: string, freeBytes: number): MendgateError {
  const quotaBytes = getQuotaBytes(freeBytes);
  const message = `webhook ${webhook} is over its daily storage quota of ${formatMib(quotaBytes)}`;
  const reset = 'The quota is reset at 00:00 UTC, or when an owner changes the webhook or revokes its secret.';
  if (quotaBytes === maxQuotaBytes)
    return new MendgateError('Throttled', message, `Check the sender. ${reset}`, { retryAfterSeconds });
  return new MendgateError(
    'Throttled',
    `${message}, which is that low because the disk has only ${formatMib(freeBytes)} free`,
    `Free disk space or enlarge the volume to raise the quota. ${reset}`,
    { retryAfterSeconds },
  );
}
