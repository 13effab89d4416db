// An investigation starts with its first alert, and the alerts that follow within the group wait join it. A storm is
// several incidents that open within one group wait and do not share a cause that the rules know.
import { type Instant, secondsBetween } from '../../contracts/common/time.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { Ports } from '../platform/ports/ports.ts';
import type { Store } from '../platform/ports/storage.ts';
import { hashJson } from '../platform/store/hash.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';

/** This many incidents of one cluster and project are a storm. Each holds a slot until its group wait ends. */
const stormSize = 3;

/** Returns the rest of an incident's group wait, in whole seconds. */
const getGroupWaitSeconds = ({ groupWaitEndsAt }: Incident, now: Instant): number =>
  Math.max(0, Math.ceil(secondsBetween(now, groupWaitEndsAt ?? now)));

const loadSlots = (store: Store, { tenant, cluster = '', project = '' }: Incident) =>
  Promise.all(
    Array.from({ length: stormSize }, async (_, index) => {
      const hash = hashJson([cluster, project, 'storm', index]);
      const key = keys.correlationKey(tenant, hash);
      return { hash, key, stored: await loadItem(store, schemas.correlationKey, key) };
    }),
  );

/** Returns how long an incident must wait before the model is asked: the rest of its group wait in a storm, or 0. */
export async function findStormWaitSeconds(
  { store }: Pick<Ports, 'store'>,
  incident: Incident,
  now: Instant,
): Promise<number> {
  const seconds = getGroupWaitSeconds(incident, now);
  if (seconds === 0) return 0;
  const slots = await loadSlots(store, incident);
  return slots.every(({ stored }) => (stored?.value.until ?? now) > now) ? seconds : 0;
}
