import { MendgateError } from '../../../contracts/common/errors.ts';
import { addSeconds } from '../../../contracts/common/time.ts';
import type { UploadCharge } from '../../../contracts/knowledge/ingestion.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import type { Store, Write } from '../../platform/ports/storage.ts';
import { keys } from '../../platform/store/keys.ts';
import { loadItem } from '../../platform/store/read.ts';
import { createItem, deleteItem, parseItem, schemas, upsertItem } from '../../platform/store/schemas.ts';

const gib = 1024 ** 3;
/** A user can upload the largest job again after an interrupted attempt. Service tokens count as their user. */
const quotas = { user: gib, tenant: 2 * gib };
/** An empty part still takes a file, and may take a job. */
const minPartBytes = 256 * 1024;
/** The upload store deletes parts after this time. */
const lifetimeSeconds = 3 * 24 * 3600;
const maxAttempts = 20;
/** A transaction allows 100 writes. */
const partsPerTransaction = 90;

/**
 * Counts a part against the quotas of its user and tenant, and then calls `upload`. If that fails, it is not counted.
 *
 * @throws MendgateError `Unprocessable` if a quota is used up.
 */
export async function withUploadQuota<T>(
  { store, clock }: Pick<Ports, 'store' | 'clock'>,
  { tenant, id: user }: { tenant: string; id: string },
  part: { id: string; bytes: number },
  upload: () => Promise<T>,
): Promise<T> {
  const now = clock.now();
  const firstDay = addSeconds(now, -lifetimeSeconds).slice(0, 10);
  const charge: UploadCharge = { user, day: now.slice(0, 10), bytes: Math.max(part.bytes, minPartBytes) };
  await updateUsage(store, tenant, async (stored) => {
    const charges = addCharge(
      stored.filter(({ day }) => day >= firstDay),
      charge,
    );
    assertWithinQuota(
      'user',
      charges.filter((other) => other.user === user),
    );
    assertWithinQuota('tenant', charges);
    // Part IDs sort by time. Each upload deletes more expired records than it adds, so they cannot accumulate.
    const { pk, sk: prefix } = keys.uploadCharge(tenant, '');
    const oldest = (await store.query({ pk, prefix, limit: 2 })).items.map((item) =>
      parseItem(schemas.uploadCharge, item),
    );
    const expired = oldest.filter(({ value }) => value.day < firstDay).map(deleteItem);
    return {
      charges,
      writes: [createItem(schemas.uploadCharge, keys.uploadCharge(tenant, part.id), charge), ...expired],
    };
  });
  try {
    return await upload();
  } catch (error) {
    await releaseUploadQuota(store, tenant, [part.id]);
    throw error;
  }
}

/** Stops counting parts that were deleted. Parts that are not counted are ignored. */
export async function releaseUploadQuota(store: Store, tenant: string, parts: readonly string[]): Promise<void> {
  const unique = [...new Set(parts)];
  for (let start = 0; start < unique.length; start += partsPerTransaction)
    await updateUsage(store, tenant, async (stored) => {
      const change: UsageChange = { charges: stored, writes: [] };
      for (const part of unique.slice(start, start + partsPerTransaction)) {
        const record = await loadItem(store, schemas.uploadCharge, keys.uploadCharge(tenant, part));
        if (record === undefined) continue;
        change.charges = addCharge(change.charges, { ...record.value, bytes: -record.value.bytes });
        change.writes.push(deleteItem(record));
      }
      return change;
    });
}

interface UsageChange {
  charges: UploadCharge[];
  writes: Write[];
}

async function updateUsage(store: Store, tenant: string, decide: (charges: UploadCharge[]) => Promise<UsageChange>) {
  const key = keys.uploadUsage(tenant);
  for (let attempt = 0; attempt < maxAttempts; attempt++) {
    const usage = await loadItem(store, schemas.uploadUsage, key);
    const { charges, writes } = await decide(usage?.value.charges ?? []);
    if (writes.length === 0) return;
    if ((await store.write([upsertItem(schemas.uploadUsage, key, usage, { charges }), ...writes])).ok) return;
  }
  throw new MendgateError('Contended', 'too many uploads are in progress', 'Retry in a moment.');
}

function addCharge(charges: readonly UploadCharge[], charge: UploadCharge): UploadCharge[] {
  const same = charges.find(({ user, day }) => user === charge.user && day === charge.day);
  const bytes = (same?.bytes ?? 0) + charge.bytes;
  return [...charges.filter((other) => other !== same), ...(bytes > 0 ? [{ ...charge, bytes }] : [])];
}

function assertWithinQuota(owner: keyof typeof quotas, charges: readonly UploadCharge[]): void {
  if (charges.reduce((sum, { bytes }) => sum + bytes, 0) <= quotas[owner]) return;
  throw new MendgateError(
    'Unprocessable',
    `this ${owner}'s upload quota of ${quotas[owner] / gib} GiB is used up`,
    'An upload counts until a job has parsed it, or for up to four days. Create a job for the uploaded parts, or wait.',
  );
}
