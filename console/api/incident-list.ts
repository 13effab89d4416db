import { type QueryClient, useInfiniteQuery, useQuery, useQueryClient } from '@tanstack/react-query';
import { useCallback, useRef } from 'react';
import type { IncidentDetails, IncidentList } from '../../src/contracts/api/incidents.ts';
import { hasEnded } from '../../src/contracts/incidents/lifecycle.ts';
import { emptyIncidentList, type LoadedIncidents, mergePage, toIncidentRow } from '../view-models/incident-rows.ts';
import { api } from './client.ts';
import { buildPagedQuery, queryKeys } from './queries.ts';

const pageSize = 100;
const searchDelayMs = 250;
/** Finding the active incidents reads all of them on the server. Events keep the rows current in between. */
const activeRefreshMs = 600_000;

const getCachedList = (client: QueryClient): LoadedIncidents =>
  client.getQueryData<LoadedIncidents>(queryKeys.incidents) ?? emptyIncidentList;

async function fetchPage(cursor: string | undefined, signal?: AbortSignal) {
  const page = await api.call('list-incidents', { query: { limit: pageSize, cursor }, signal });
  return { rows: page.items.map(toIncidentRow), cursor: page.cursor };
}

/** Fetches the newest incidents and merges them into the cache, keeping previously loaded rows. */
export async function refreshFirstPage(client: QueryClient, signal?: AbortSignal): Promise<LoadedIncidents> {
  const page = await fetchPage(undefined, signal);
  const before = getCachedList(client);
  const after = mergePage(before, page.rows, before.cursor === undefined ? page.cursor : undefined);
  client.setQueryData(queryKeys.incidents, after);
  return after;
}

/** Fetches one incident and updates its cached row. */
export async function refreshIncident(client: QueryClient, id: string): Promise<void> {
  const { incident } = await api.call('get-incident', { params: { incident: id } });
  cacheIncident(client, incident);
}

/** Updates the cached row of an incident. */
export function cacheIncident(client: QueryClient, incident: IncidentDetails['incident']): void {
  client.setQueryData(queryKeys.incidents, mergePage(getCachedList(client), [toIncidentRow(incident)]));
}

/** Adds every active incident to the loaded rows, however old it is, and updates the rows that are no longer active. */
async function loadActiveIncidents(client: QueryClient, signal: AbortSignal): Promise<true> {
  const missing = new Set(
    [...getCachedList(client).rows.values()].flatMap((row) => (hasEnded(row.status) ? [] : row.id)),
  );
  for await (const { items } of api.iteratePages('list-incidents', {
    query: { status: 'active', limit: 200 },
    signal,
  })) {
    for (const { id } of items) missing.delete(id);
    client.setQueryData(queryKeys.incidents, mergePage(getCachedList(client), items.map(toIncidentRow)));
  }
  for (const id of missing) if (!signal.aborted) await refreshIncident(client, id).catch(() => undefined);
  return true;
}

/** Loads the active incidents that are not on the first page. It succeeds once all of them are among the rows. */
export function useActiveIncidents({ cursor }: LoadedIncidents) {
  const client = useQueryClient();
  return useQuery({
    queryKey: queryKeys.activeIncidents,
    queryFn: ({ signal }) => loadActiveIncidents(client, signal),
    enabled: cursor !== undefined,
    staleTime: activeRefreshMs,
    refetchInterval: activeRefreshMs,
  });
}

/** State and controls of the paginated incident list. */
export interface IncidentListQuery {
  loaded: LoadedIncidents;
  error: Error | null;
  isLoading: boolean;
  /** Loads the next page. Returns false if there is none or a load is in progress. */
  loadMore(): Promise<boolean>;
  retry(): void;
}

/** Polls the first page of incidents and loads further pages on demand. */
export function useIncidentList(pollIntervalMs: number): IncidentListQuery {
  const client = useQueryClient();
  const isFetching = useRef(false);
  const query = useQuery({
    queryKey: queryKeys.incidents,
    queryFn: ({ signal }) => refreshFirstPage(client, signal),
    refetchInterval: pollIntervalMs,
    // Deep-comparing 10,000 rows on each poll costs more than rendering the visible ones.
    structuralSharing: false,
  });
  const loadMore = useCallback(async () => {
    const { cursor } = getCachedList(client);
    if (isFetching.current || typeof cursor !== 'string') return false;
    isFetching.current = true;
    try {
      const page = await fetchPage(cursor);
      client.setQueryData(queryKeys.incidents, mergePage(getCachedList(client), page.rows, page.cursor));
      return true;
    } finally {
      isFetching.current = false;
    }
  }, [client]);
  return {
    loaded: query.data ?? emptyIncidentList,
    error: query.error,
    isLoading: query.isPending,
    loadMore,
    retry: () => void query.refetch(),
  };
}

/** Searches on the server and adds the matches to the loaded rows, where events keep them current. */
export function useIncidentSearch(filters: Record<string, string>) {
  const client = useQueryClient();
  const paged = buildPagedQuery('list-incidents', { query: { ...filters, limit: '200' } });
  return useInfiniteQuery({
    ...paged,
    queryKey: queryKeys.incidentSearch(filters),
    enabled: Object.keys(filters).length > 0,
    async queryFn(context): Promise<IncidentList> {
      // The next keystroke aborts the signal, so a search that is still being typed is never sent.
      const { signal, pageParam } = context;
      if (pageParam === '') await new Promise((resolve) => setTimeout(resolve, searchDelayMs));
      const { items, cursor } = await paged.queryFn({ signal, pageParam });
      client.setQueryData(queryKeys.incidents, mergePage(getCachedList(client), items.map(toIncidentRow)));
      return { items: [], cursor };
    },
  });
}
