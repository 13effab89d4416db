// Retrievers always return their best matches, however poor. BM25 scores cannot tell, because their scale depends on
// the corpus and the store. The measures here use only the query and the passages.
import { stemmer } from 'stemmer';
import type { Chunk } from '../../../contracts/knowledge/document.ts';
import type { KnowledgeSettings } from '../../../contracts/knowledge/settings.ts';
import { getHeading, getQueryTerms, splitWords } from '../../../contracts/knowledge/text.ts';

/** How closely a chunk matches the query. */
export interface Relevance {
  /** Cosine similarity, if both have a vector of the same model. */
  similarity: number | undefined;
  /** See {@link measureTermOverlap}. */
  termOverlap: number;
}

/** Longer queries need no more shared terms than one of this length. Most of a long alert is labels and values. */
const maxCountedTerms = 16;
/** A long document would otherwise share terms with any query. */
const maxCountedChunks = 3;
const headingTermWeight = 1.5;
/** Once something is relevant, the other candidates need only this fraction of a threshold. */
const runnerUpFactor = 0.7;
/** Below this fraction of `minSimilarity`, shared words are probably a coincidence and count half. */
const unrelatedFactor = 0.6;
/** A candidate that misses both thresholds is relevant if its fractions of them add up to this. */
const minCombinedFraction = 1.5;
/** CamelCase names, and codes such as `ORA-00060`, `E4012`, `ENOSPC` or `ERR_POOL_FULL`. */
const identifierPattern =
  /\b(?:(?:[A-Z]{1,8}[a-z]+){3,}|[A-Z]{3,}[a-z]{3,}|[A-Z]+[-_]?\d{3,}|E(?!RROR)[A-Z]{5,}|[A-Z]+(?:_[A-Z\d]+)+)\b/g;

/**
 * Counts the query terms in each document's best chunks, divided by the square root of the number of query terms.
 *
 * @param chunks - Best match first.
 * @param hasVectors - If true, a single shared word gets no heading weight, because vectors judge such matches better.
 * @returns The overlap by document ID. It is infinite if they contain every term, or an identifier from the query.
 */
export function measureTermOverlap(query: string, chunks: readonly Chunk[], hasVectors = false): Map<string, number> {
  const stems = new Map<string, string>();
  const stem = (word: string): string => {
    const value = stems.get(word) ?? stemmer(word.slice(0, 64).normalize('NFD').replace(/\p{M}/gu, ''));
    stems.set(word, value);
    return value;
  };
  // Short numbers, such as the parts of an IP address, match by coincidence.
  const terms = [...new Set(getQueryTerms(query).map(stem))].filter((term) => !/^\d{1,2}$/.test(term));
  const identifiers = [...new Set(query.match(identifierPattern))];
  const measure = (best: Chunk[]): number => {
    const heading = best.map(getHeading).join('\n');
    const text = [heading, ...best.map((chunk) => chunk.text)].join('\n');
    const words = new Set(splitWords(text).map(stem));
    const shared = terms.filter((term) => words.has(term));
    if (shared.length === 0) return 0;
    if (shared.length === terms.length || identifiers.some((name) => text.includes(name)))
      return Number.POSITIVE_INFINITY;
    const headingWords = new Set(splitWords(heading).map(stem));
    const weight = hasVectors && shared.length === 1 ? 1 : headingTermWeight;
    const count = shared.reduce((sum, term) => sum + (headingWords.has(term) ? weight : 1), 0);
    return count / Math.sqrt(Math.min(terms.length, maxCountedTerms));
  };
  const documents = Map.groupBy(chunks, (chunk) => chunk.document.id);
  return new Map([...documents].map(([id, group]) => [id, measure(group.slice(0, maxCountedChunks))]));
}

/** Keeps the candidates that are close to the query in meaning, in wording or partly in both. The result may be empty. */
export function filterRelevant<T extends Relevance>(
  candidates: readonly T[],
  { minSimilarity, minTermOverlap }: KnowledgeSettings['relevance'],
): T[] {
  const isRelevant = ({ similarity, termOverlap }: Relevance, factor: number): boolean => {
    if (similarity === undefined) return termOverlap >= minTermOverlap * factor;
    if (similarity < minSimilarity * unrelatedFactor) return termOverlap / 2 >= minTermOverlap * factor;
    if (similarity >= minSimilarity * factor || termOverlap >= minTermOverlap * factor) return true;
    return similarity / minSimilarity + termOverlap / minTermOverlap >= minCombinedFraction;
  };
  if (!candidates.some((candidate) => isRelevant(candidate, 1))) return [];
  return candidates.filter((candidate) => isRelevant(candidate, runnerUpFactor));
}
