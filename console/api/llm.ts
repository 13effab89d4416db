import { useInfiniteQuery, useQuery } from '@tanstack/react-query';
import { api } from './client.ts';
import { buildPagedQuery, queryKeys } from './queries.ts';

/** Polls an incident's questions. Answers send no event, so it polls every second while one is pending. */
export const useQuestions = (incident: string, pollIntervalMs: number) =>
  useQuery({
    queryKey: queryKeys.questions(incident),
    queryFn: async ({ signal }) => (await api.call('list-questions', { params: { incident }, signal })).items,
    refetchInterval: ({ state }) => (state.data?.some(({ status }) => status === 'pending') ? 1000 : pollIntervalMs),
  });

/** Polls an incident's LLM calls, oldest first. */
export const useLlmCalls = (incident: string, pollIntervalMs: number) =>
  useInfiniteQuery({
    ...buildPagedQuery('list-llm-calls', { params: { incident } }),
    queryKey: queryKeys.llmCalls(incident),
    refetchInterval: pollIntervalMs,
  });

/** Queries the LLM usage of the last days. */
export const useLlmUsage = (days: string) =>
  useQuery({
    queryKey: queryKeys.llmUsage(days),
    queryFn: ({ signal }) => api.call('get-llm-usage', { query: { days }, signal }),
  });
