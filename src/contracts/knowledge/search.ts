import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';
import { Chunk, DocumentMetadata, DocumentType } from './document.ts';

/** Restricts a search to documents that match every given field. */
export const SearchFilter = z.strictObject({
  types: z.array(DocumentType).min(1).max(10).optional(),
  source: z.string().max(100).optional(),
  metadata: DocumentMetadata.optional(),
});
export type SearchFilter = z.infer<typeof SearchFilter>;

/** A filter that can also limit a search to shared documents and those of some projects. */
export type IndexFilter = SearchFilter & { projects?: readonly string[] };

export const SearchRequest = z.strictObject({
  text: z.string().trim().min(1).max(8000),
  /** Selects the retrieval settings. Defaults to `search`. */
  profile: z.enum(['search', 'triage', 'planning']).optional(),
  limit: z.int().min(1).max(100).optional(),
  filter: SearchFilter.optional(),
});
export type SearchRequest = z.infer<typeof SearchRequest>;
nameSchema({ SearchRequest }, 'A query of the knowledge base.');

/** A chunk and its relevance, from 0 to 1. */
export const SearchHit = z.strictObject({
  ...Chunk.shape,
  score: z.number(),
  /** The words of the text that match the query, in lowercase. A passage that matches in meaning may have none. */
  matches: z.array(z.string()),
  /** The part of the text that matches best, in at most 400 characters. */
  excerpt: z.string(),
});
export type SearchHit = z.infer<typeof SearchHit>;

/** The result of a search, best match first. */
export const SearchResult = z.strictObject({
  /** `empty`: the knowledge base has no documents. `no_match`: none of them is relevant. */
  status: z.enum(['found', 'no_match', 'empty']),
  items: z.array(SearchHit),
  /** Reasons why the result may be incomplete, such as an embedding model that is unavailable. */
  warnings: z.array(z.string()),
});
export type SearchResult = z.infer<typeof SearchResult>;
nameSchema({ SearchResult }, 'The relevant chunks, best match first.');
