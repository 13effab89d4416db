import { useQuery, useQueryClient } from '@tanstack/react-query';
import { api } from './client.ts';
import { queryKeys } from './queries.ts';

/** Loads all runbooks. */
export const useRunbooks = (refetchInterval: number | false) =>
  useQuery({
    queryKey: queryKeys.runbooks,
    queryFn: async ({ signal }) => (await api.call('list-runbooks', { signal })).items,
    refetchInterval,
  });

/** Loads one version of a runbook, or the latest. */
export const useRunbook = (runbook: string, version: string | null) =>
  useQuery({
    queryKey: [...queryKeys.runbooks, 'version', runbook, version],
    queryFn: ({ signal }) =>
      api.call('get-runbook', { params: { runbook }, query: { version: version ?? undefined }, signal }),
    gcTime: 0,
  });

/** Returns a function that reloads the runbooks on screen. */
export function useRefreshRunbooks(): () => Promise<void> {
  const client = useQueryClient();
  return () => client.invalidateQueries({ queryKey: queryKeys.runbooks });
}
