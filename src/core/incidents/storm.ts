// A storm is several incidents that open within one group wait, and for which the rules know no common cause.
import type { Instant } from '../../contracts/common/time.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { Ports } from '../platform/ports/ports.ts';
import type { Store, Write } from '../platform/ports/storage.ts';
import { hashJson } from '../platform/store/hash.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas, upsertItem } from '../platform/store/schemas.ts';
import { getGroupWaitSeconds } from './status.ts';

/**
 * This many incidents of one cluster and project are a storm. Each holds a slot until its group wait ends, so further
 * incidents write nothing, and do not compete for a record.
 */
const stormSize = 3;

const loadSlots = (store: Store, { tenant, cluster = '', project = '' }: Incident, now: Instant) =>
  Promise.all(
    Array.from({ length: stormSize }, async (_, index) => {
      const hash = hashJson([cluster, project, 'storm', index]);
      const key = keys.correlationKey(tenant, hash);
      const stored = await loadItem(store, schemas.correlationKey, key);
      return { hash, key, stored, holder: stored && stored.value.until > now ? stored.value.incident : undefined };
    }),
  );

/**
 * Counts a diagnosed incident that was not merged toward a storm. Commit the writes with the diagnosis.
 *
 * @returns `waitSeconds` is what `findStormWaitSeconds` returns after that.
 */
export async function joinStorm(
  store: Store,
  incident: Incident,
  now: Instant,
): Promise<{ waitSeconds: number; writes: Write[] }> {
  const { tenant, id, groupWaitEndsAt: until } = incident;
  const seconds = getGroupWaitSeconds(incident, now);
  if (until === undefined || seconds === 0) return { waitSeconds: 0, writes: [] };
  const slots = await loadSlots(store, incident, now);
  const free = slots.filter(({ holder }) => holder === undefined);
  const claimed = slots.some(({ holder }) => holder === id) ? [] : free.slice(0, 1);
  return {
    waitSeconds: free.length === claimed.length ? seconds : 0,
    writes: claimed.map(({ hash, key, stored }) =>
      upsertItem(schemas.correlationKey, key, stored, { hash, tenant, incident: id, until }),
    ),
  };
}

/** Returns how long an incident must wait before the model is asked: the rest of its group wait in a storm, or 0. */
export async function findStormWaitSeconds(
  { store }: Pick<Ports, 'store'>,
  incident: Incident,
  now: Instant,
): Promise<number> {
  const seconds = getGroupWaitSeconds(incident, now);
  if (seconds === 0) return 0;
  return (await loadSlots(store, incident, now)).every(({ holder }) => holder !== undefined) ? seconds : 0;
}
