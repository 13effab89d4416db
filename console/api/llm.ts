import { useInfiniteQuery, useQuery } from '@tanstack/react-query';
import { isInProgress } from '../../src/contracts/llm/question.ts';
import { api } from './client.ts';
import { buildPagedQuery, queryKeys } from './queries.ts';

/** Polls an incident's questions. Answers send no event, so it polls every second while one is pending. */
export const useQuestions = (incident: string, pollIntervalMs: number) =>
  useQuery({
    queryKey: queryKeys.questions(incident),
    queryFn: async ({ signal }) => (await api.call('list-questions', { params: { incident }, signal })).items,
    refetchInterval: ({ state }) => (state.data?.some(isInProgress) ? 1000 : pollIntervalMs),
  });

/** Queries the user's threads of questions outside incidents. */
export const usePrivateThreads = () =>
  useQuery({
    queryKey: queryKeys.privateThreads,
    queryFn: async ({ signal }) => (await api.call('list-private-threads', { signal })).items,
  });

/** Queries one of those threads, every second while it waits for an answer. */
export const usePrivateThread = (thread: string) =>
  useQuery({
    queryKey: [...queryKeys.privateThreads, thread],
    queryFn: ({ signal }) => api.call('get-private-thread', { params: { thread }, signal }),
    refetchInterval: ({ state }) => state.data?.questions.some(({ status }) => status === 'pending') === true && 1000,
  });

/** Polls the agent's steps. They send no event, so it polls often while a conversation is expected or running. */
export const useConversations = (incident: string, isExpected: boolean, pollIntervalMs: number) =>
  useQuery({
    queryKey: queryKeys.conversations(incident),
    queryFn: async ({ signal }) => (await api.call('list-conversations', { params: { incident }, signal })).items,
    refetchInterval: ({ state }) =>
      isExpected || state.data?.some(({ status }) => status === 'running') ? 1500 : pollIntervalMs,
  });

/** Queries text that the agent was shown. It never changes. */
export const useObservation = (incident: string, observation: string) =>
  useQuery({
    queryKey: queryKeys.observation(incident, observation),
    queryFn: ({ signal }) => api.call('get-observation', { params: { incident, observation }, signal }),
    staleTime: Number.POSITIVE_INFINITY,
  });

/** Polls an incident's LLM calls, oldest first. */
export const useLlmCalls = (incident: string, pollIntervalMs: number) =>
  useInfiniteQuery({
    ...buildPagedQuery('list-llm-calls', { params: { incident } }),
    queryKey: queryKeys.llmCalls(incident),
    refetchInterval: pollIntervalMs,
  });
