// A storm is several incidents that open within one group wait, and that may have a cause in common which the rules do not know.
import type { Instant } from '../../contracts/common/time.ts';
import type { ClusterStateRecord } from '../../contracts/diagnosis/cluster-state.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { loadSharedState } from '../diagnosis/collect/load.ts';
import type { Ports } from '../platform/ports/ports.ts';
import type { Store, Write } from '../platform/ports/storage.ts';
import { hashJson } from '../platform/store/hash.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas, upsertItem } from '../platform/store/schemas.ts';
import { getGroupWaitSeconds } from './status.ts';
import { listStormGroups } from './storm-groups.ts';

/**
 * This many incidents of one group, cluster and project are a storm. Each holds a slot until its group wait ends, so
 * further incidents write nothing, and do not compete for a record.
 */
const stormSize = 3;

/** Loads the slots of each group that an incident belongs to. */
function loadGroups(store: Store, incident: Incident, evidence: ClusterStateRecord, now: Instant) {
  const { tenant, cluster = '', project = '' } = incident;
  const loadSlot = async (group: string, index: number) => {
    const hash = hashJson([cluster, project, 'storm', group, index]);
    const key = keys.correlationKey(tenant, hash);
    const stored = await loadItem(store, schemas.correlationKey, key);
    return { hash, key, stored, holder: stored && stored.value.until > now ? stored.value.incident : undefined };
  };
  const loadSlots = (group: string) =>
    Promise.all(Array.from({ length: stormSize }, (_, index) => loadSlot(group, index)));
  return Promise.all(listStormGroups(incident, evidence).map(loadSlots));
}

/**
 * Counts a diagnosed incident that was not merged toward a storm. Commit the writes with the diagnosis.
 *
 * @returns `waitSeconds` is what `findStormWaitSeconds` returns after that.
 */
export async function joinStorm(
  store: Store,
  incident: Incident,
  evidence: ClusterStateRecord,
  now: Instant,
): Promise<{ waitSeconds: number; writes: Write[] }> {
  const { tenant, id, groupWaitEndsAt: until } = incident;
  const seconds = getGroupWaitSeconds(incident, now);
  if (until === undefined || seconds === 0) return { waitSeconds: 0, writes: [] };
  const groups = (await loadGroups(store, incident, evidence, now)).map((slots) => {
    const free = slots.filter(({ holder }) => holder === undefined);
    const claimed = slots.some(({ holder }) => holder === id) ? [] : free.slice(0, 1);
    return { claimed, isFull: free.length === claimed.length };
  });
  return {
    waitSeconds: groups.some(({ isFull }) => isFull) ? seconds : 0,
    writes: groups
      .flatMap(({ claimed }) => claimed)
      .map(({ hash, key, stored }) =>
        upsertItem(schemas.correlationKey, key, stored, { hash, tenant, incident: id, until }),
      ),
  };
}

/**
 * Returns how long an incident must wait before the model is asked: the rest of its group wait in a storm, or 0.
 *
 * @param clusterState - The digest of the evidence that it was diagnosed from.
 */
export async function findStormWaitSeconds(
  { store, objects }: Pick<Ports, 'store' | 'objects'>,
  incident: Incident,
  clusterState: string,
  now: Instant,
): Promise<number> {
  const seconds = getGroupWaitSeconds(incident, now);
  if (seconds === 0) return 0;
  const groups = await loadGroups(store, incident, await loadSharedState(objects, clusterState), now);
  return groups.some((slots) => slots.every(({ holder }) => holder !== undefined)) ? seconds : 0;
}
