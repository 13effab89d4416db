import { useQuery } from '@tanstack/react-query';
import type { RouteRequest } from '../../src/shared/api/client.ts';
import { api } from './client.ts';

/** Queries every page of a list that is small enough to filter in the browser. */
export const useFullList = <Id extends 'list-users' | 'list-tokens'>(id: Id) =>
  useQuery({ queryKey: ['full-list', id], queryFn: ({ signal }) => api.listAll(id, { signal } as RouteRequest<Id>) });
