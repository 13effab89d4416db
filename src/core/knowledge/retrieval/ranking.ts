import type { Chunk } from '../../../contracts/knowledge/document.ts';
import type { KnowledgeSettings, RetrievalProfile } from '../../../contracts/knowledge/settings.ts';
import { splitWords } from '../../../shared/knowledge/text.ts';
import type { Embedding, SearchCandidates, SimilarityScale } from '../../platform/ports/knowledge.ts';
import { matchIdentifiers } from './identifiers.ts';
import type { Relevance } from './relevance.ts';
import { createWordingScorer, type WeightedQuery } from './wording.ts';

/** A chunk that at least one retriever found. */
export interface RetrievedChunk extends Relevance {
  chunk: Chunk;
  /** From 0 to 1, where 1 is the best candidate of this search. */
  score: number;
}

/** A chunk and its relevance, from 0 to 1. */
export type ScoredChunk = Chunk & { score: number };

/** A query, prepared for scoring. */
export interface AnalyzedQuery extends WeightedQuery {
  text: string;
  embedding: Embedding | undefined;
  scale: SimilarityScale | undefined;
}

/** The scale of the default model, on which the weights and thresholds were chosen. */
const defaultScale: SimilarityScale = { unrelated: 0.11, related: 0.41 };
/** With these factors, wording and similarity have about the same spread. */
const wordingFactors = { queryShare: 0.55, titleShare: 0.15 };
/** The share of a chunk's own score. The rest is its document's, because the best wording and meaning may be in different chunks. */
const chunkShare = 0.1;
/** Multiplies the score of types that a profile does not prefer. */
const otherTypeFactor = 0.6;
/** The minimum redundancy of two passages of the same document. */
const sameDocumentRedundancy = 0.6;
/** How strongly near-duplicates are demoted. Zero would rank by relevance alone. */
const diversity = 0.9;

/**
 * Scores the candidates of both retrievers by wording, meaning and exact identifiers, best first. It ignores the
 * retrievers' own order, so every index ranks the same candidates alike.
 */
export function rankCandidates(
  { keyword, vector }: SearchCandidates,
  weights: KnowledgeSettings['weights'],
  query: AnalyzedQuery,
): RetrievedChunk[] {
  const found = [...new Map([...keyword, ...vector].map((item) => [item.chunk.id, item])).values()];
  const scoreWording = createWordingScorer(query);
  const identifiers = matchIdentifiers(query.text, weights.keyword > 0 ? found.map(({ chunk }) => chunk) : []);
  const measured = found.map(({ chunk, embedding }) => {
    const { queryShare, titleShare, termOverlap } = scoreWording(chunk);
    const wording = wordingFactors.queryShare * queryShare + wordingFactors.titleShare * titleShare;
    return {
      chunk,
      termOverlap,
      wording,
      similarity: getSimilarity(query, embedding),
      exact: identifiers.get(chunk.id) ?? 0,
    };
  });
  // A chunk that is still waiting for its vector is assumed to be as near the best in meaning as it is in wording.
  const meaningPerWording =
    Math.max(0, ...measured.map(({ similarity = 0 }) => similarity)) /
    (Math.max(0, ...measured.map(({ wording }) => wording)) || 1);
  const candidates = measured.map((item) => ({
    ...item,
    meaning: Math.max(0, item.similarity ?? item.wording * meaningPerWording),
  }));
  const share = weights.vector / (weights.keyword + weights.vector);
  const scored = [...Map.groupBy(candidates, ({ chunk }) => chunk.document.id).values()].flatMap((group) => {
    const getBest = (field: 'wording' | 'meaning' | 'termOverlap') => Math.max(...group.map((item) => item[field]));
    const documentScore = (1 - share) * getBest('wording') + share * getBest('meaning');
    return group.map(({ chunk, similarity, wording, meaning, exact }) => ({
      chunk,
      similarity,
      termOverlap: exact > 0 ? Number.POSITIVE_INFINITY : getBest('termOverlap'),
      score: exact + (1 - chunkShare) * documentScore + chunkShare * ((1 - share) * wording + share * meaning),
    }));
  });
  scored.sort((a, b) => b.score - a.score || (a.chunk.id < b.chunk.id ? -1 : 1));
  const best = scored[0]?.score || 1;
  // Even a poor candidate has half the best score. Squaring keeps a profile's preferences from outweighing relevance.
  return scored.map((candidate) => ({ ...candidate, score: (candidate.score / best) ** 2 }));
}

/** Returns the cosine similarity, converted to the scale of the default model. */
function getSimilarity({ embedding, scale = defaultScale }: AnalyzedQuery, other?: Embedding): number | undefined {
  if (embedding === undefined || embedding.model !== other?.model) return undefined;
  const cosine = embedding.vector.reduce((sum, value, index) => sum + value * (other.vector[index] ?? 0), 0);
  const position = (cosine - scale.unrelated) / (scale.related - scale.unrelated);
  return Math.min(1, defaultScale.unrelated + position * (defaultScale.related - defaultScale.unrelated));
}

/**
 * Picks results by maximal marginal relevance, within the limits of a profile. Each pick discounts the candidates that
 * repeat it. Redundancy is measured on words, so it works without vectors.
 *
 * @returns Hits with their discounted scores, highest first.
 * @see Carbonell and Goldstein, SIGIR 1998.
 */
export function selectResults(
  candidates: readonly RetrievedChunk[],
  profile: RetrievalProfile & { maxPerDocument: number },
): ScoredChunk[] {
  const { preferredTypes } = profile;
  let remaining = candidates.map(({ chunk, score }) => {
    const isPreferred = preferredTypes.length === 0 || preferredTypes.includes(chunk.document.type);
    const relevance = isPreferred ? score : score * otherTypeFactor;
    return { chunk, relevance, score: relevance, words: new Set(splitWords(chunk.text)) };
  });
  const hits: ScoredChunk[] = [];
  const count = (field: 'id' | 'type', chunk: Chunk) =>
    hits.filter((hit) => hit.document[field] === chunk.document[field]).length;
  while (hits.length < profile.limit) {
    const best = remaining.sort((a, b) => b.score - a.score).shift();
    if (best === undefined) break;
    hits.push({ ...best.chunk, score: best.score });
    remaining = remaining.filter(
      ({ chunk }) => count('id', chunk) < profile.maxPerDocument && count('type', chunk) < profile.maxPerType,
    );
    for (const other of remaining) {
      const floor = other.chunk.document.id === best.chunk.document.id ? sameDocumentRedundancy : 0;
      // Squaring spares passages that only share a topic or a template.
      const redundancy = Math.max(floor, getWordOverlap(best.words, other.words) ** 2);
      other.score = Math.min(other.score, other.relevance * (1 - diversity * redundancy));
    }
  }
  return hits;
}

/** Returns the Dice coefficient, from 0 to 1. */
function getWordOverlap(a: ReadonlySet<string>, b: ReadonlySet<string>): number {
  return (2 * a.intersection(b).size) / (a.size + b.size || 1);
}
