// The time by which stored data ages. It follows the clock, but leaves out jumps, because a deletion cannot be undone.
import { addSeconds, type Instant, secondsBetween } from '../../../contracts/common/time.ts';
import type { RetentionClock } from '../../../contracts/store/items.ts';
import type { Store } from '../ports/storage.ts';
import { keys } from './keys.ts';
import { loadItem } from './read.ts';
import { schemas, upsertItem } from './schemas.ts';

const saveIntervalSeconds = 600;
/** A longer step between two readings is a jump of the clock or a downtime. Nothing tells the two apart. */
const maxStepSeconds = 3600;
/** A clock that has run this long without a jump is taken to be right. */
const trustSeconds = 30 * 86_400;

/** Applies a reading of the clock. The retention time of the result is never later than `now`. */
export function advanceRetentionClock(previous: RetentionClock | undefined, now: Instant): RetentionClock {
  if (previous === undefined) return { readAt: now, steadySince: now, lagSeconds: 0 };
  const stepSeconds = secondsBetween(previous.readAt, now);
  if (Math.abs(stepSeconds) > maxStepSeconds)
    return { readAt: now, steadySince: now, lagSeconds: Math.max(0, previous.lagSeconds + Math.round(stepSeconds)) };
  const isTrusted = secondsBetween(previous.steadySince, now) >= trustSeconds;
  return { ...previous, readAt: now, lagSeconds: isTrusted ? 0 : previous.lagSeconds };
}

/** Returns the time to use in place of `now` when deciding whether a tenant's data is old enough to be deleted. */
export async function readRetentionTime(store: Store, tenant: string, now: Instant): Promise<Instant> {
  const stored = await loadItem(store, schemas.retentionClock, keys.retentionClock(tenant));
  return addSeconds(now, -advanceRetentionClock(stored?.value, now).lagSeconds);
}

/** Saves a reading of the clock, unless the last one is recent. Data ages only while the sweep keeps calling this. */
export async function saveClockReading(store: Store, tenant: string, now: Instant): Promise<void> {
  const key = keys.retentionClock(tenant);
  const stored = await loadItem(store, schemas.retentionClock, key);
  if (stored !== undefined && Math.abs(secondsBetween(stored.value.readAt, now)) < saveIntervalSeconds) return;
  // A conflict means that a concurrent sweep has saved its reading.
  await store.write([upsertItem(schemas.retentionClock, key, stored, advanceRetentionClock(stored?.value, now))]);
}
