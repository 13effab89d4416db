import { useInfiniteQuery, useQuery, useQueryClient } from '@tanstack/react-query';
import type { RouteId } from '../../src/contracts/api/routes/registry.ts';
import type { PagedRouteId, RouteRequest } from '../../src/shared/api/client.ts';
import { api } from './client.ts';
import { buildPagedQuery } from './queries.ts';

const rootKey = 'analytics';
/** Reports change with every outcome and have no events of their own, so they are fetched whenever they are opened. */
const getOptions = (id: RouteId, request: object) => ({ queryKey: [rootKey, id, request], staleTime: 0 });

/** Queries a report. */
export const useReport = <Id extends RouteId>(id: Id, request: RouteRequest<Id>) =>
  useQuery({ ...getOptions(id, request), queryFn: ({ signal }) => api.call(id, { ...request, signal }) });

/** Queries a paginated list. */
export const usePagedReport = <Id extends PagedRouteId>(id: Id, request: RouteRequest<Id>) =>
  useInfiniteQuery({ ...getOptions(id, request), ...buildPagedQuery(id, request) });

/** Returns a function that fetches all reports again. */
export function useRefreshReports(): () => Promise<void> {
  const client = useQueryClient();
  return () => client.invalidateQueries({ queryKey: [rootKey] });
}
