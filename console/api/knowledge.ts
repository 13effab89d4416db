import { useInfiniteQuery, useQuery } from '@tanstack/react-query';
import { ChunkList, DocumentList, KnowledgeJobList } from '../../src/contracts/api/knowledge.ts';
import { type DocumentType, KnowledgeDocument } from '../../src/contracts/knowledge/document.ts';
import { KnowledgeGraph } from '../../src/contracts/knowledge/graph.ts';
import { EmbeddingStatus, isJobFinished } from '../../src/contracts/knowledge/ingestion.ts';
import { type SearchRequest, SearchResult } from '../../src/contracts/knowledge/search.ts';
import { fetchJson } from './client.ts';
import { buildPagedQuery, listItems, queryKeys } from './queries.ts';

const base = '/api/v1/knowledge';
const progressIntervalMs = 1000;

/** Returns the API path of a document. */
export const getDocumentPath = (id: string): string => `${base}/documents/${encodeURIComponent(id)}`;

/** Lists documents. Polls while one whose removal is queued is still listed. */
export const useDocuments = (type: DocumentType | undefined, isRemoving: (document: KnowledgeDocument) => boolean) =>
  useInfiniteQuery({
    ...buildPagedQuery(DocumentList, `${base}/documents`, { limit: '100', ...(type && { type }) }),
    queryKey: queryKeys.knowledge('documents', type),
    staleTime: 0,
    refetchInterval: ({ state }) => listItems(state.data).some(isRemoving) && progressIntervalMs,
  });

/** Queries a document without its text. */
export const useDocument = (id: string) =>
  useQuery({
    queryKey: queryKeys.knowledge('document', id),
    queryFn: async ({ signal }) => (await fetchJson(KnowledgeDocument, getDocumentPath(id), { signal })).value,
  });

/** Lists a document's chunks in order. */
export const useChunks = ({ id, hash }: KnowledgeDocument) =>
  useInfiniteQuery({
    ...buildPagedQuery(ChunkList, `${getDocumentPath(id)}/chunks`, { limit: '100' }),
    queryKey: queryKeys.knowledge('chunks', id, hash),
    ...withoutBackgroundRefetch,
  });

/** Reading the search index can wake an OpenSearch collection, which costs money. */
const withoutBackgroundRefetch = { refetchOnWindowFocus: false, refetchOnReconnect: false } as const;

/** Searches the knowledge base, unless the text is empty. */
export const useKnowledgeSearch = (body: SearchRequest) =>
  useQuery({
    queryKey: queryKeys.knowledge('search', body),
    queryFn: async ({ signal }) =>
      (await fetchJson(SearchResult, `${base}/search`, { method: 'POST', body, signal })).value,
    enabled: body.text !== '',
    ...withoutBackgroundRefetch,
  });

/** Lists ingestion jobs, newest first. Polls until the expected jobs are listed and all jobs have finished. */
export const useKnowledgeJobs = (expected: readonly string[]) =>
  useInfiniteQuery({
    ...buildPagedQuery(KnowledgeJobList, `${base}/jobs`, { limit: '10' }),
    queryKey: queryKeys.knowledge('jobs'),
    refetchInterval: ({ state }) => {
      const jobs = listItems(state.data);
      // The list is eventually consistent on AWS.
      const isBehind = expected.length > 0 && !jobs.some(({ id }) => id === expected.at(-1));
      return (isBehind || !jobs.every(isJobFinished)) && progressIntervalMs;
    },
  });

/** Polls the progress of embedding. */
export const useEmbeddingStatus = () =>
  useQuery({
    queryKey: queryKeys.knowledge('embeddings'),
    queryFn: async ({ signal }) => (await fetchJson(EmbeddingStatus, `${base}/embeddings`, { signal })).value,
    refetchInterval: 5000,
  });

/** Queries the outcomes of past fixes. */
export const useKnowledgeGraph = () =>
  useQuery({
    queryKey: queryKeys.knowledge('graph'),
    queryFn: async ({ signal }) => (await fetchJson(KnowledgeGraph, `${base}/graph`, { signal })).value,
  });
