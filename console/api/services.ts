import { useInfiniteQuery, useQuery, useQueryClient } from '@tanstack/react-query';
import { api } from './client.ts';
import { buildPagedQuery } from './queries.ts';

const key = 'services';
// Runs are not audit events, so the event stream does not announce them.
const pollIntervalMs = { idle: 15_000, running: 1000 };

/** Loads the manifests with their latest results. */
export const useManifests = () =>
  useQuery({
    queryKey: [key],
    queryFn: async ({ signal }) => (await api.call('list-manifests', { signal })).items,
    refetchInterval: ({ state }) => pollIntervalMs[state.data?.some(({ isRunning }) => isRunning) ? 'running' : 'idle'],
  });

/** Loads the runs of a manifest, newest first. */
export const useRuns = (manifest: string) =>
  useInfiniteQuery({
    queryKey: [key, manifest],
    ...buildPagedQuery('list-probe-runs', { params: { manifest } }),
    select: ({ pages }) => pages.flatMap(({ items }) => items),
    staleTime: 0,
    refetchInterval: pollIntervalMs.idle,
  });

/** Loads a run and its report, and polls until it has finished. */
export const useRun = (manifest: string, run: string) =>
  useQuery({
    queryKey: [key, manifest, run],
    queryFn: ({ signal }) => api.call('get-probe-run', { params: { manifest, run }, signal }),
    refetchInterval: ({ state }) => state.data?.run.status === 'pending' && pollIntervalMs.running,
  });

/** Returns a function that reloads the list of manifests. */
export function useRefreshManifests(): () => Promise<void> {
  const client = useQueryClient();
  return () => client.invalidateQueries({ queryKey: [key], exact: true });
}
