// The indexes only find candidates. Their BM25 scores differ between stores and grow with the corpus, so wording is
// scored here, from term counts that every index reports alike.
import { stemmer } from 'stemmer';
import type { Chunk } from '../../../contracts/knowledge/document.ts';
import {
  getHeading,
  getQueryTerms,
  headingWeight,
  splitCamelCase,
  splitWords,
} from '../../../shared/knowledge/text.ts';
import type { TermCounts } from '../../platform/ports/knowledge.ts';

/** The terms of a query that say what it is about. */
export interface WeightedQuery {
  /** The weight of each stem: near 1 for a rare word, near 0 for a common one, and double if the query repeats it. */
  weights: ReadonlyMap<string, number>;
  /** How many of them no document contains. */
  unknownTerms: number;
  /** The number of chunks in the knowledge base. */
  corpusSize: number;
}

/** How well the words of a chunk match a query. */
export interface Wording {
  /** The BM25 score as a share of the highest possible one, from 0 to 1. */
  queryShare: number;
  /** The share of the title's words that are in the query. It tells apart pages with almost the same text. */
  titleShare: number;
  /** The BM25 score divided by the square root of the query's weight. Infinite if the chunk has every term. */
  termOverlap: number;
}

/** BM25's k1. */
const saturation = 1.2;
const typicalChunkWords = 60;
/** Added to the size of the corpus. Among three documents, a word that two of them use is not yet common. */
const priorChunks = 20;
/** Longer queries need no more shared terms than one of this weight. */
const maxCountedWeight = 10;
/** A citation stores its matches. */
const maxMatches = 30;
const headingTermWeight = 1.5;
/** Short numbers, such as the parts of an IP address, match by coincidence. */
const isShortNumber = (term: string): boolean => /^\d{1,2}$/.test(term);
/** Host names, pod names, paths and labels. */
const isValue = (token: string): boolean => /\w[-/=.:@]["\w]/.test(token) || /^[^A-Z_]*\d[^A-Z_]*$/.test(token);

/** Creates a stemmer that remembers its results, because candidates share most of their words. */
function createStemmer(): (word: string) => string {
  const stems = new Map<string, string>();
  return (word) => {
    const value = stems.get(word) ?? stemmer(word.slice(0, 64).normalize('NFD').replace(/\p{M}/gu, ''));
    stems.set(word, value);
    return value;
  };
}

/** Weights the terms of a query by their inverse document frequency. */
export function weighQuery(text: string, { total, counts }: TermCounts): WeightedQuery {
  const stem = createStemmer();
  // No document is expected to contain a value, or a long name whose parts are terms of their own.
  const optional = new Set([
    ...text.split(/\s+/).filter(isValue).flatMap(splitWords),
    ...(text.match(/[A-Za-z\d]+/g) ?? [])
      .filter((word) => splitWords(word).length > 3)
      .map((word) => word.toLowerCase()),
  ]);
  const mentions = Map.groupBy(splitWords(text), stem);
  const getRarity = (count: number) => Math.log((total + priorChunks) / (Math.min(count, total) + 0.5));
  const weights = new Map<string, number>();
  const unknown = new Set<string>();
  for (const [term, count] of counts) {
    if (isShortNumber(term) || (count === 0 && optional.has(term))) continue;
    const repeats = Math.min(2, mentions.get(stem(term))?.length ?? 1);
    weights.set(stem(term), (repeats * getRarity(count)) / getRarity(0));
    if (count === 0) unknown.add(stem(term));
  }
  return { weights, unknownTerms: unknown.size, corpusSize: total };
}

/** Returns a function that lists the words of a text that are forms of a query's terms. */
export function createMatchFinder(query: string): (text: string) => string[] {
  const stem = createStemmer();
  const terms = new Set(
    getQueryTerms(query)
      .filter((term) => !isShortNumber(term))
      .map(stem),
  );
  return (text) => [...new Set(splitWords(text))].filter((word) => terms.has(stem(word))).slice(0, maxMatches);
}

/** Returns a function that scores the wording of chunks against a query. */
export function createWordingScorer({ weights }: WeightedQuery): (chunk: Chunk) => Wording {
  const stem = createStemmer();
  const queryWeight = [...weights.values()].reduce((sum, weight) => sum + weight, 0);
  return (chunk) => {
    const words = splitWords(chunk.text);
    const mentions = Map.groupBy(words, stem);
    const heading = new Set(splitWords(getHeading(chunk)).map(stem));
    const lengthFactor = 0.5 + (0.5 * words.length) / typicalChunkWords;
    let [score, shared] = [0, 0];
    for (const [term, weight] of weights) {
      const frequency = (mentions.get(term)?.length ?? 0) / lengthFactor + (heading.has(term) ? headingWeight : 0);
      score += (weight * frequency) / (frequency + saturation);
      if (frequency > 0) shared += 1;
    }
    if (shared === 0) return { queryShare: 0, titleShare: 0, termOverlap: 0 };
    // A document without a title has its file name as one.
    const title = getQueryTerms(splitCamelCase(chunk.document.title.replace(/\.[a-z]{2,4}$/, ''))).map(stem);
    const overlap = (score * (1 + saturation)) / Math.sqrt(Math.min(queryWeight, maxCountedWeight));
    return {
      queryShare: score / queryWeight,
      titleShare: title.filter((term) => weights.has(term)).length / (title.length || 1),
      termOverlap: shared === weights.size ? Number.POSITIVE_INFINITY : overlap,
    };
  };
}

/**
 * Counts the words of a phrase in each document's chunks, divided by the square root of the number of words. It needs
 * no index, so every word has the same weight.
 *
 * @returns The overlap by document ID. It is infinite if the chunks contain every word.
 */
export function measurePhraseOverlap(phrase: string, chunks: readonly Chunk[]): Map<string, number> {
  const stem = createStemmer();
  const terms = [...new Set(getQueryTerms(phrase).map(stem))].filter((term) => !isShortNumber(term));
  const measure = (group: Chunk[]): number => {
    const heading = new Set(group.map(getHeading).flatMap(splitWords).map(stem));
    const words = new Set(group.flatMap(({ text }) => splitWords(text)).map(stem));
    const shared = terms.filter((term) => heading.has(term) || words.has(term));
    if (shared.length === 0) return 0;
    if (shared.length === terms.length) return Number.POSITIVE_INFINITY;
    return shared.reduce((sum, term) => sum + (heading.has(term) ? headingTermWeight : 1), 0) / Math.sqrt(terms.length);
  };
  const documents = Map.groupBy(chunks, (chunk) => chunk.document.id);
  return new Map([...documents].map(([id, group]) => [id, measure(group)]));
}
