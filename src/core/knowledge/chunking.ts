import type { Section } from './formats/document.ts';

/** Chunk sizes in tokens, as `tokenPattern` matches them. */
export interface ChunkingOptions {
  maxTokens: number;
  overlapTokens: number;
}

/** The limit of `Chunk.text`. */
const maxChunkLength = 32_000;
/**
 * Matches an estimated token: up to eight ASCII letters, up to three digits, or any other visible character. It uses no
 * model's vocabulary, so that changing the embedding model does not change the chunks.
 */
const tokenPattern = /[A-Za-z]{1,8}|\d{1,3}|\S/gu;

/** Rates the position before a token as a place to cut: paragraph 4, line 3, sentence 2, word 1, otherwise 0. */
function rateBoundary(previousToken: string): number {
  if (previousToken.includes('\n\n')) return 4;
  if (previousToken.includes('\n')) return 3;
  if (/^([.!?]\s|。)/.test(previousToken)) return 2;
  return /\s/.test(previousToken) ? 1 : 0;
}

function* splitText(text: string, { maxTokens, overlapTokens }: ChunkingOptions): Generator<string> {
  const starts = Array.from(text.matchAll(tokenPattern), ({ index }) => index);
  const slice = (from: number, to: number): string => text.slice(starts[from], starts[to]);
  const rate = (index: number): number => rateBoundary(slice(index - 1, index));
  // Prefer a cut for which the overlap also starts at a word.
  const rateCut = (index: number): number => rate(index) && rate(index) + (rate(index - overlapTokens) > 0 ? 4 : 0);
  for (let start = 0; start < starts.length;) {
    let end = Math.min(start + maxTokens, starts.length);
    while (end > start + 1 && slice(start, end).length > maxChunkLength) end--;
    if (end < starts.length) {
      const earliest = (start + overlapTokens + end) / 2;
      for (let cut = end - 1; cut > earliest; cut--) if (rateCut(cut) > rateCut(end)) end = cut;
    }
    yield slice(start, end).trimEnd();
    if (end === starts.length) return;
    start = end - overlapTokens > start ? end - overlapTokens : end;
  }
}

/**
 * Splits sections into chunks of at most `maxTokens`, preferably between paragraphs, lines or sentences. Consecutive
 * chunks of a section share `overlapTokens`. No chunk spans sections, so an edit changes only its own section's chunks.
 */
export function chunkSections(sections: readonly Section[], options: ChunkingOptions): Section[] {
  return sections.flatMap(({ title, text }) => Array.from(splitText(text, options), (part) => ({ title, text: part })));
}
