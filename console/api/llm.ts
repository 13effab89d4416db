import { useInfiniteQuery, useQuery } from '@tanstack/react-query';
import { LlmCallList, LlmUsageReport } from '../../src/contracts/api/llm.ts';
import { QuestionList } from '../../src/contracts/llm/reasoning.ts';
import { fetchJson } from './client.ts';
import { buildPagedQuery, queryKeys } from './queries.ts';

/** Returns the API path of an incident's follow-up questions. */
export const getQuestionsPath = (incident: string): string =>
  `/api/v1/incidents/${encodeURIComponent(incident)}/questions`;

/** Polls an incident's questions. Answers send no event, so it polls every second while one is pending. */
export const useQuestions = (incident: string, pollIntervalMs: number) =>
  useQuery({
    queryKey: queryKeys.questions(incident),
    queryFn: async ({ signal }) => (await fetchJson(QuestionList, getQuestionsPath(incident), { signal })).value.items,
    refetchInterval: ({ state }) => (state.data?.some(({ status }) => status === 'pending') ? 1000 : pollIntervalMs),
  });

/** Polls an incident's LLM calls, oldest first. */
export const useLlmCalls = (incident: string, pollIntervalMs: number) =>
  useInfiniteQuery({
    ...buildPagedQuery(LlmCallList, `/api/v1/incidents/${encodeURIComponent(incident)}/llm-calls`),
    queryKey: queryKeys.llmCalls(incident),
    refetchInterval: pollIntervalMs,
  });

/** Queries the LLM usage of the last days. */
export const useLlmUsage = (days: string) =>
  useQuery({
    queryKey: queryKeys.llmUsage(days),
    queryFn: async ({ signal }) =>
      (await fetchJson(LlmUsageReport, `/api/v1/llm/usage?days=${days}`, { signal })).value,
  });
