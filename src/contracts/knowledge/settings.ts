import * as z from 'zod';
import { DocumentType } from './document.ts';

const Fraction = z.number().min(0).max(1);

/** Selects the results for one use of the knowledge base. */
export const RetrievalProfile = z.strictObject({
  /** The most results. */
  limit: z.int().min(1).max(100),
  /** These types rank above others of similar relevance. */
  preferredTypes: z.array(DocumentType).max(10),
  /** The most results of one document type. */
  maxPerType: z.int().min(1).max(100),
  /** The deadline for a request to the index. Embedding the query and reranking each get half as long in addition. */
  timeoutSeconds: z.number().min(1).max(60),
});
export type RetrievalProfile = z.infer<typeof RetrievalProfile>;

/** Settings for chunking and retrieval. See docs/concepts/retrieval.md. */
export const KnowledgeSettings = z.strictObject({
  chunking: z
    .strictObject({
      /** The size of the passages into which documents are split. */
      maxTokens: z.int().min(32).max(4000),
      /** How much a passage repeats of the previous one. At most half of its size. */
      overlapTokens: z.int().min(0).max(1000),
    })
    .refine((size) => size.overlapTokens * 2 <= size.maxTokens, 'overlapTokens must be at most half of maxTokens'),
  weights: z
    .strictObject({
      /** The weight of wording in a score. Zero disables the keyword search. */
      keyword: Fraction,
      /** The weight of meaning in a score. Zero disables the vector search. */
      vector: Fraction,
    })
    .refine(({ keyword, vector }) => keyword + vector > 0, 'at least one weight must be above 0'),
  /** A passage is returned only if it is close enough to the query in meaning and wording together. */
  relevance: z.strictObject({
    /** Cosine similarity, on the scale of the default local model. Other models' scales are converted to it. */
    minSimilarity: Fraction,
    /** Shared terms divided by the square root of the number of query terms. Both are weighted by rarity. */
    minTermOverlap: z.number().min(0).max(10),
  }),
  profiles: z.strictObject({ search: RetrievalProfile, triage: RetrievalProfile, planning: RetrievalProfile }),
});
export type KnowledgeSettings = z.infer<typeof KnowledgeSettings>;
