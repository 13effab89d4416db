// Text analysis that all search indexes share, so that a query matches the same passages in each of them.
import type { Chunk } from '../../contracts/knowledge/document.ts';

/** English function words. Published lists also drop words that matter in alerts, such as `down`, `full` and `out`. */
const stopWords = new Set(
  `a about after all also am an and any are as at be because been before being but by can could did do does doing for
  from had has have he her here his how i if in into is it its just may me might more most my no not of on or our s she
  should so some such t than that the their them then there these they this those to us very was we were what when where
  which while who why will with would you your`.split(/\s+/),
);

/** Bounds the cost of a keyword query. */
const maxQueryTerms = 128;
/** Values such as `93%` or `15 minutes` differ with every alert and match by coincidence. */
const measurement = /\b\d{1,9}(?:\.\d+)? ?(?:%|(?:ms|[smh]|(?:second|minute|hour|day)s?)\b)/g;
const wordPattern = /[\p{L}\p{N}][\p{L}\p{N}\p{M}]*/gu;
const caseBoundary = /(?<=[a-z0-9])(?=[A-Z][A-Za-z])|(?<=[A-Z])(?=[A-Z][a-z]{2})/;
/** Chinese and Japanese are written without spaces, so each character is a word. */
const unspacedCharacter = /[\u3040-\u30ff\u3400-\u9fff]/g;

/** Splits text into lowercase words. A CamelCase word yields itself and its parts. The index does the stemming. */
export function splitWords(text: string): string[] {
  const words: string[] = [];
  for (const word of text.normalize('NFKC').replace(unspacedCharacter, ' $& ').match(wordPattern) ?? []) {
    const lowercase = word.toLowerCase();
    words.push(lowercase);
    if (lowercase !== word && caseBoundary.test(word))
      for (const part of word.split(caseBoundary)) words.push(part.toLowerCase());
  }
  return words;
}

/** Returns the distinct words to search for. They contain no punctuation, and thus no query syntax. */
export function getQueryTerms(text: string): string[] {
  const words = splitWords(text.replace(measurement, ' '));
  return [...new Set(words)].filter((word) => !stopWords.has(word)).slice(0, maxQueryTerms);
}

/** How much more a word counts in a heading than in the text. */
export const headingWeight = 3;

/** Returns the document title and the section heading of a chunk. */
export function getHeading({ document, title }: Chunk): string {
  return title.includes(document.title) ? title : `${document.title} ${title}`.trim();
}

/** Puts spaces into CamelCase names, which a model would otherwise read as meaningless fragments. */
export const splitCamelCase = (text: string): string => text.split(caseBoundary).join(' ');

/** Returns the text that represents a chunk to an embedding model or a reranker. */
export const getPassageText = (chunk: Chunk): string => splitCamelCase(`${getHeading(chunk)}\n${chunk.text}`);
