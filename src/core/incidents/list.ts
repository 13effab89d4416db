import pMap from 'p-map';
import type { IncidentList } from '../../contracts/api/incidents.ts';
import type { IncidentQuery } from '../../contracts/api/lifecycle.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { hasEnded } from '../../contracts/incidents/lifecycle.ts';
import { matchesQuery } from '../../views/incidents/filter.ts';
import { toIncidentView } from '../../views/incidents/status-reason.ts';
import { getUrgencyKey } from '../../views/incidents/urgency.ts';
import type { Store } from '../platform/ports/storage.ts';
import { indexes, keys } from '../platform/store/keys.ts';
import { iterateList, loadItem, readFilteredPage, skipUnreadable } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';

/** Bounds the work of one request, for each kind of marker. Older incidents are listed among the ended ones. */
const maxRanked = 1000;
/** Starts a cursor that holds the urgency key of the last incident. The store's own cursors have no colon. */
const urgentCursor = 'urgent:';

/** Reads a page of a tenant's incidents. With filters, a page can be short or empty. */
export async function listIncidents(store: Store, tenant: string, query: IncidentQuery): Promise<IncidentList> {
  const { items, cursor } = await (query.sort === 'urgent' ? listUrgentFirst : listNewestFirst)(store, tenant, query);
  return { items: items.map(toIncidentView), cursor };
}

const listNewestFirst = (store: Store, tenant: string, query: IncidentQuery, isListed = (_: Incident) => false) =>
  readFilteredPage(schemas.incident, query, {
    read: (limit, cursor) =>
      store.queryIndex({
        list: indexes.incidents(tenant),
        newestFirst: true,
        limit,
        ...(cursor !== undefined && { cursor }),
      }),
    matches: (incident) => matchesQuery(incident, query) && !isListed(incident),
  });

/** Lists the incidents that have not ended by urgency, and then the others, newest first. */
async function listUrgentFirst(store: Store, tenant: string, query: IncidentQuery) {
  const { limit, cursor = urgentCursor } = query;
  const marked = await listMarkedIds(store, tenant);
  const isRanked = ({ id, status }: Incident) => marked.has(id) && !hasEnded(status);
  if (!cursor.startsWith(urgentCursor)) return listNewestFirst(store, tenant, query, isRanked);

  const toCursor = (incident: Incident) => `${urgentCursor}${getUrgencyKey(incident, incident.triage?.severity)}`;
  const urgent = (await loadUnended(store, tenant, marked))
    .filter((incident) => matchesQuery(incident, query) && toCursor(incident) > cursor)
    .sort((a, b) => (toCursor(a) < toCursor(b) ? -1 : 1));
  const last = urgent[limit - 1];
  if (last !== undefined) return { items: urgent.slice(0, limit), cursor: toCursor(last) };
  const remainder = { ...query, cursor: undefined, limit: limit - urgent.length };
  const rest = await listNewestFirst(store, tenant, remainder, isRanked);
  return { items: [...urgent, ...rest.items], cursor: rest.cursor };
}

/** Lists a tenant's incidents that have not ended, however old they are. */
export const listUnendedIncidents = async (store: Store, tenant: string): Promise<Incident[]> =>
  loadUnended(store, tenant, await listMarkedIds(store, tenant));

async function loadUnended(store: Store, tenant: string, ids: Iterable<string>): Promise<Incident[]> {
  const load = (id: string) => loadItem(store, schemas.incident, keys.incident(tenant, id)).catch(skipUnreadable);
  const stored = await pMap(ids, load, { concurrency: 32 });
  return stored.flatMap((item) => item?.value ?? []).filter(({ status }) => !hasEnded(status));
}

/** The index of incidents is ordered by age, so only their markers find old incidents that have not ended. */
async function listMarkedIds(store: Store, tenant: string): Promise<Set<string>> {
  const ids = new Set<string>();
  for (const kind of ['active', 'escalated'] as const) {
    let count = 0;
    for await (const { value } of iterateList(store, schemas[kind], {
      list: indexes[kind](tenant),
      newestFirst: true,
    })) {
      ids.add(value.incident);
      if (++count === maxRanked) break;
    }
  }
  return ids;
}
