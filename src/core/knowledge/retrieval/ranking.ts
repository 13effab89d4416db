import type { Chunk } from '../../../contracts/knowledge/document.ts';
import type { SearchHit } from '../../../contracts/knowledge/search.ts';
import type { KnowledgeSettings, RetrievalProfile } from '../../../contracts/knowledge/settings.ts';
import { splitWords } from '../../../contracts/knowledge/text.ts';
import type { Embedding, SearchCandidates } from '../../ports.ts';
import { measureTermOverlap, type Relevance } from './relevance.ts';

/** A chunk that at least one retriever found. */
export interface RetrievedChunk extends Relevance {
  chunk: Chunk;
  /** From 0 to 1, where 1 means that every retriever ranked it first. */
  score: number;
}

/** The usual 60 suits deep result lists. With it, two mediocre ranks would beat one retriever's exact match. */
const rankOffset = 3;
/** The keyword retriever has its full weight if its best match has this term overlap. */
const strongTermOverlap = 1.5;
/** Multiplies the score of types that a profile does not prefer. */
const otherTypeFactor = 0.6;
/** The minimum redundancy of two passages of the same document. */
const sameDocumentRedundancy = 0.6;

/**
 * Merges the retrievers' results with weighted reciprocal rank fusion, best first. Ranks count documents, so a long
 * document does not push the others down, and retrievers that pick different passages of a document still agree on it.
 *
 * @see Cormack, Clarke and Büttcher, SIGIR 2009.
 */
export function fuseRankings(
  rankings: SearchCandidates,
  weights: KnowledgeSettings['weights'],
  query: { text: string; embedding: Embedding | undefined },
): RetrievedChunk[] {
  const candidates = new Map<string, Pick<RetrievedChunk, 'chunk' | 'similarity'>>();
  for (const { chunk, embedding } of rankings.keyword)
    candidates.set(chunk.id, { chunk, similarity: getSimilarity(query.embedding, embedding) });
  for (const { chunk, score } of rankings.vector) candidates.set(chunk.id, { chunk, similarity: score });
  const overlaps = measureTermOverlap(
    query.text,
    rankings.keyword.map(({ chunk }) => chunk),
    rankings.vector.length > 0,
  );
  // First place among poor keyword matches is weak evidence, so vectors decide if the query is a paraphrase.
  const [topOverlap = 0] = overlaps.values();
  const strength = Math.min(1, Math.max(0.1, topOverlap / strongTermOverlap));
  const byKeyword = createRankScorer(rankings.keyword);
  const byVector = createRankScorer(rankings.vector);
  return [...candidates.values()]
    .map(({ chunk, similarity }) => {
      // A chunk that is still waiting for its vector is not penalized for it.
      const share = similarity === undefined ? 0 : weights.vector / (weights.keyword + weights.vector);
      const termOverlap = overlaps.get(chunk.document.id) ?? 0;
      return {
        chunk,
        similarity,
        termOverlap,
        score: (1 - share) * strength * byKeyword(chunk) + share * byVector(chunk),
      };
    })
    .sort((a, b) => b.score - a.score);
}

/** Scores a chunk by the rank of its document. Its own rank orders the chunks within the document. */
function createRankScorer(ranking: readonly { chunk: Chunk }[]): (chunk: Chunk) => number {
  const chunks = ranking.map(({ chunk }) => chunk.id);
  const documents = [...new Set(ranking.map(({ chunk }) => chunk.document.id))];
  const reciprocal = (rank: number) => (rank < 0 ? 0 : rankOffset / (rankOffset + rank));
  return (chunk) => 0.9 * reciprocal(documents.indexOf(chunk.document.id)) + 0.1 * reciprocal(chunks.indexOf(chunk.id));
}

function getSimilarity(a: Embedding | undefined, b: Embedding | undefined): number | undefined {
  if (a === undefined || b === undefined || a.model !== b.model) return undefined;
  return a.vector.reduce((sum, value, index) => sum + value * (b.vector[index] ?? 0), 0);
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
  profile: RetrievalProfile,
  diversity: number,
): SearchHit[] {
  const { preferredTypes } = profile;
  let remaining = candidates.map(({ chunk, score }) => {
    const isPreferred = preferredTypes.length === 0 || preferredTypes.includes(chunk.document.type);
    const relevance = isPreferred ? score : score * otherTypeFactor;
    return { chunk, relevance, score: relevance, words: new Set(splitWords(chunk.text)) };
  });
  const hits: SearchHit[] = [];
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
  return (2 * [...a].filter((word) => b.has(word)).length) / (a.size + b.size || 1);
}
