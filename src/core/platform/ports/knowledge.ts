import type { Chunk } from '../../../contracts/knowledge/document.ts';
import type { IndexFilter } from '../../../contracts/knowledge/search.ts';

/** A vector and the model that produced it. Vectors of different models are never compared. */
export interface Embedding {
  model: string;
  vector: Float32Array;
}

/** A chunk in the search index. It has no embedding until the ingestion job has computed one. */
export interface IndexedChunk {
  chunk: Chunk;
  embedding?: Embedding;
}

/** The candidates of each retriever, best first. Scores are BM25 for `keyword` and cosine similarity for `vector`. */
export type SearchCandidates = Record<'keyword' | 'vector', (IndexedChunk & { score: number })[]>;

/** How many chunks a tenant has, and how many of them contain each term. */
export interface TermCounts {
  total: number;
  counts: ReadonlyMap<string, number>;
}

/**
 * The keyword and vector index of the knowledge base. A write may take several seconds to become visible.
 *
 * @throws MendgateError `Unavailable` if the index is unreachable or still starting, and `Unprocessable` for a vector of
 * the wrong size.
 */
export interface KnowledgeIndex {
  /** Adds or updates chunks by ID. A chunk that is given without an embedding keeps the one that it has. */
  upsert(tenant: string, chunks: readonly IndexedChunk[]): Promise<void>;
  /** Removes chunks. Unknown IDs are ignored. */
  remove(tenant: string, chunkIds: readonly string[]): Promise<void>;
  /** Lists chunks by document and position. `notEmbeddedWith` selects those without a vector of that model. */
  list(
    tenant: string,
    query: { document?: string; notEmbeddedWith?: string; limit: number; cursor?: string },
  ): Promise<{ items: IndexedChunk[]; cursor?: string }>;
  /** Runs the retrievers whose input is given. `limit` applies to each. */
  search(
    tenant: string,
    query: { text?: string; embedding?: Embedding; filter?: IndexFilter; limit: number; timeoutSeconds: number },
  ): Promise<SearchCandidates>;
  /** Counts the chunks that contain each term of `getQueryTerms`, in any inflection. */
  countTerms(tenant: string, query: { terms: readonly string[]; timeoutSeconds: number }): Promise<TermCounts>;
}

/**
 * Computes text embeddings.
 *
 * @throws MendgateError `Unavailable` or `Throttled` if the call may succeed later.
 */
export interface Embedder {
  /** Identifies the model. Undefined if embeddings are disabled; search then uses keywords only. */
  readonly model: string | undefined;
  /** Returns one unit-length vector per text, for at most 50 texts. Text beyond the model's limit is ignored. */
  embed(
    texts: readonly string[],
    options: { purpose: 'query' | 'passage'; timeoutSeconds: number },
  ): Promise<Float32Array[]>;
  /** Absent, or returns undefined, if similarities are used as they are. */
  measureScale?(options: { timeoutSeconds: number }): Promise<SimilarityScale | undefined>;
}

/** The typical cosine similarity that a model gives a query and an unrelated passage, and a query and its answer. */
export interface SimilarityScale {
  unrelated: number;
  related: number;
}

/**
 * Scores passages against a query with a cross-encoder.
 *
 * @throws MendgateError `Unavailable` if the model is not ready in time.
 */
export interface Reranker {
  /** Undefined if reranking is disabled. */
  readonly model: string | undefined;
  /** Returns one score per passage. Higher is more relevant. */
  score(query: string, passages: readonly string[], options: { timeoutSeconds: number }): Promise<number[]>;
}
