import { useInfiniteQuery, useQuery } from '@tanstack/react-query';
import type { DocumentType, KnowledgeDocument } from '../../src/contracts/knowledge/document.ts';
import type { KnowledgeFile } from '../../src/contracts/knowledge/file.ts';
import { isJobFinished } from '../../src/contracts/knowledge/ingestion.ts';
import type { SearchRequest } from '../../src/contracts/knowledge/search.ts';
import { mergeFiles } from '../../src/shared/knowledge/files.ts';
import { api } from './client.ts';
import { buildPagedQuery, listItems, queryKeys } from './queries.ts';

const progressIntervalMs = 1000;

/** Lists documents. Polls while one whose removal is queued is still listed. */
export const useDocuments = (type: DocumentType | undefined, isRemoving: (document: KnowledgeDocument) => boolean) =>
  useInfiniteQuery({
    ...buildPagedQuery('list-knowledge-documents', { query: { limit: '100', ...(type && { type }) } }),
    queryKey: queryKeys.knowledge('documents', type),
    staleTime: 0,
    refetchInterval: ({ state }) => listItems(state.data).some(isRemoving) && progressIntervalMs,
  });

/** Lists all uploaded files. Polls while one whose removal is queued is still listed. */
export const useKnowledgeFiles = (isRemoving?: (file: KnowledgeFile) => boolean) =>
  useQuery({
    queryKey: queryKeys.knowledge('files'),
    queryFn: async ({ signal }) => mergeFiles(await api.listAll('list-knowledge-files', { signal })),
    staleTime: 0,
    // The server reads every document for this list.
    ...withoutBackgroundRefetch,
    refetchInterval: ({ state }) => isRemoving !== undefined && !!state.data?.some(isRemoving) && progressIntervalMs,
  });

/** Queries a document without its text. */
export const useDocument = (id: string) =>
  useQuery({
    queryKey: queryKeys.knowledge('document', id),
    queryFn: ({ signal }) => api.call('get-knowledge-document', { params: { document: id }, signal }),
  });

/** Lists a document's chunks in order. */
export const useChunks = ({ id, hash }: KnowledgeDocument) =>
  useInfiniteQuery({
    ...buildPagedQuery('list-knowledge-chunks', { params: { document: id }, query: { limit: '100' } }),
    queryKey: queryKeys.knowledge('chunks', id, hash),
    ...withoutBackgroundRefetch,
  });

/** Reading the search index can wake an OpenSearch collection, which costs money. */
const withoutBackgroundRefetch = { refetchOnWindowFocus: false, refetchOnReconnect: false } as const;

/** Searches the knowledge base, unless the text is empty. */
export const useKnowledgeSearch = (body: SearchRequest) =>
  useQuery({
    queryKey: queryKeys.knowledge('search', body),
    queryFn: ({ signal }) => api.call('search-knowledge', { body, signal }),
    enabled: body.text !== '',
    ...withoutBackgroundRefetch,
  });

/** Lists ingestion jobs, newest first. Polls until the expected jobs are listed and all jobs have finished. */
export const useKnowledgeJobs = (expected: readonly string[]) =>
  useInfiniteQuery({
    ...buildPagedQuery('list-knowledge-jobs', { query: { limit: '10' } }),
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
    queryFn: ({ signal }) => api.call('get-knowledge-embeddings', { signal }),
    refetchInterval: 5000,
  });
