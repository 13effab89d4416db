import { queryOptions, useQuery } from '@tanstack/react-query';
import { api } from './client.ts';

/** The query for the user's clusters and AWS Regions. */
export const clusterQuery = queryOptions({
  queryKey: ['clusters'],
  queryFn: ({ signal }) => api.call('list-clusters', { signal }),
});
/** Queries the user's clusters. */
export const useClusters = () => useQuery({ ...clusterQuery, select: ({ items }) => items });
/** Queries the user's projects. */
export const useProjects = () =>
  useQuery({
    queryKey: ['projects'],
    queryFn: async ({ signal }) => (await api.call('list-projects', { signal })).items,
  });
/** Queries the other tenants. Only owners of the primary tenant can. */
export const useTenants = () =>
  useQuery({
    queryKey: ['tenants'],
    queryFn: async ({ signal }) => (await api.call('list-tenants', { signal })).items,
  });
