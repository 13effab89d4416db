import { type QueryClient, useQuery, useQueryClient } from '@tanstack/react-query';
import type { IncidentDetails } from '../../src/contracts/api/incidents.ts';
import type { AuditEntry } from '../../src/contracts/incidents/audit-log.ts';
import { isSettled } from '../../src/contracts/incidents/lifecycle.ts';
import type { Page, PagedRouteId, RequestQuery, RouteRequest } from '../../src/shared/api/client.ts';
import { api } from './client.ts';

/** React Query cache keys. */
export const queryKeys = {
  site: ['site'],
  me: ['me'],
  incidents: ['incidents'],
  /** Matches the details of every incident. */
  allIncidents: ['incident'],
  incident: (id: string) => ['incident', id],
  log: (id: string) => ['log', id],
  evidence: (request: object) => ['evidence', request],
  activeIncidents: ['active-incidents'],
  incidentSearch: (filters: object) => ['incident-search', filters],
  runbooks: ['runbooks'],
  silences: ['silences'],
  suppressedAlerts: (search: string) => ['suppressed-alerts', search],
  temporaryChanges: ['temporary-changes'],
  approvals: ['approvals'],
  features: ['features'],
  killSwitch: ['kill-switch'],
  backlog: ['backlog'],
  setting: (name: string) => ['setting', name],
  privateThreads: ['private-threads'],
  // It extends the setting's key, so that saving refreshes it.
  settingHistory: (name: string) => ['setting', name, 'history'],
  notes: ['notes'],
  deadLetters: ['dead-letters'],
  link: (link: string) => ['link', link],
  knowledge: (...parts: unknown[]) => ['knowledge', ...parts],
  // These extend the incident's key, so that its events refresh them.
  conversations: (id: string) => ['incident', id, 'conversations'],
  observation: (id: string, digest: string) => ['observation', id, digest],
  llmCalls: (id: string) => ['incident', id, 'llm-calls'],
  questions: (id: string) => ['incident', id, 'questions'],
} as const;

/** Returns the `useInfiniteQuery` options for a paginated list. Empty pages, which a filter can cause, are skipped. */
export const buildPagedQuery = <Id extends PagedRouteId>(id: Id, request: RouteRequest<Id>) => ({
  initialPageParam: '',
  getNextPageParam: (page: Page<Id>) => page.cursor,
  async queryFn({ pageParam, signal }: { pageParam: string; signal: AbortSignal }): Promise<Page<Id>> {
    const query: unknown = { ...request.query, cursor: pageParam || undefined };
    const pages = api.iteratePages(id, { ...request, query: query as RequestQuery<Id>, signal });
    for (;;) {
      const page = (await pages.next()).value as Page<Id>;
      if (page.items.length > 0 || !page.cursor) return page;
    }
  },
});

/** Returns the items of all loaded pages. */
export const listItems = <T>(data: { pages: { items: T[] }[] } | undefined): T[] =>
  data?.pages.flatMap(({ items }) => items) ?? [];

/** Polls all open temporary changes, or the latest page of those that have ended. */
export const useTemporaryChanges = (status: 'open' | 'ended', pollIntervalMs: number) =>
  useQuery({
    queryKey: [...queryKeys.temporaryChanges, status],
    queryFn: async ({ signal }) =>
      status === 'open'
        ? api.listAll('list-temporary-changes', { signal })
        : (await api.call('list-temporary-changes', { query: { status }, signal })).items,
    refetchInterval: pollIntervalMs,
  });

/** Polls an incident and its related records. */
export const useIncident = (id: string, pollIntervalMs: number) =>
  useQuery({
    queryKey: queryKeys.incident(id),
    queryFn: ({ signal }) => api.call('get-incident', { params: { incident: id }, signal }),
    refetchInterval: ({ state }) => (isSummaryExpected(state.data) ? 3000 : pollIntervalMs),
  });

/** Without an investigation, the summary needs a triage that can arrive after the incident ends. No event announces it. */
const isSummaryExpected = (details: IncidentDetails | undefined): boolean =>
  details !== undefined &&
  details.summary === undefined &&
  isSettled(details.incident.status) &&
  Date.now() - Date.parse(details.incident.updatedAt) < 60_000;

/** Polls an incident's audit log. The log is append-only, so only new entries are fetched. */
export function useIncidentLog(id: string, pollIntervalMs: number) {
  const client = useQueryClient();
  return useQuery({
    queryKey: queryKeys.log(id),
    queryFn: ({ signal }) => fetchLog(client, id, signal),
    refetchInterval: pollIntervalMs,
  });
}

async function fetchLog(client: QueryClient, id: string, signal: AbortSignal): Promise<AuditEntry[]> {
  const entries = [...(client.getQueryData<AuditEntry[]>(queryKeys.log(id)) ?? [])];
  for (;;) {
    const lastSeq = entries.at(-1)?.seq ?? 0;
    const page = await api.call('get-incident-log', {
      params: { incident: id },
      query: { after: lastSeq, limit: 200 },
      signal,
    });
    const newEntries = page.items.filter((entry) => entry.seq > lastSeq);
    entries.push(...newEntries);
    if (page.cursor === null || newEntries.length === 0) return entries;
  }
}

/** The most requests that `useApprovalRequests` returns. */
export const maxPolledApprovals = 200;

/** Polls the most urgent pending approval requests. It also runs in a hidden tab, whose title shows them. */
export const useApprovalRequests = (pollIntervalMs: number) =>
  useQuery({
    queryKey: queryKeys.approvals,
    queryFn: async ({ signal }) =>
      (await api.call('list-approvals', { query: { limit: maxPolledApprovals }, signal })).items,
    refetchIntervalInBackground: true,
    refetchInterval: pollIntervalMs,
  });

/** Polls the kill switch state. */
export const useKillSwitch = (pollIntervalMs: number) =>
  useQuery({
    queryKey: queryKeys.killSwitch,
    queryFn: ({ signal }) => api.call('get-kill-switch', { signal }),
    refetchInterval: pollIntervalMs,
  });

/** Polls the open circuits and delayed investigations. No event announces them. */
export const useBacklog = () =>
  useQuery({
    queryKey: queryKeys.backlog,
    queryFn: ({ signal }) => api.call('get-backlog', { signal }),
    refetchInterval: 30_000,
  });

/** Queries a configuration document and its version. */
export const useSetting = (name: string) =>
  useQuery({
    queryKey: queryKeys.setting(name),
    queryFn: ({ signal }) => api.call('get-setting', { params: { name }, signal }),
    // Do not replace the document while it is being edited.
    refetchOnWindowFocus: false,
  });

/** Polls the first 200 dead letters. */
export const useDeadLetters = (pollIntervalMs: number) =>
  useQuery({
    queryKey: queryKeys.deadLetters,
    queryFn: ({ signal }) => api.call('list-dead-letters', { query: { limit: 200 }, signal }),
    refetchInterval: pollIntervalMs,
  });
