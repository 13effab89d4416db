import { useQuery } from '@tanstack/react-query';
import { api } from './client.ts';

/** Queries the user's clusters. */
export const useClusters = () =>
  useQuery({
    queryKey: ['clusters'],
    queryFn: async ({ signal }) => (await api.call('list-clusters', { signal })).items,
  });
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
