import type { Citation } from '../../contracts/knowledge/citation.ts';
import { shortenAround } from '../../text/excerpt.ts';
import { truncateText } from '../../text/text.ts';

/** A search result or a citation. */
type Passage = Pick<Citation, 'title' | 'text' | 'matches'> & { document: { title: string } };

/** The length of a passage in a list of results. */
const excerptLength = 400;

/** Shortens a passage to the part that matched. One that no search has found, such as a whole page, keeps its start. */
export function shortenPassage({ document, text, matches }: Passage, maxLength = excerptLength): string {
  if (matches === undefined || text.length <= maxLength) return truncateText(text, maxLength);
  // A ticket starts with its summary, which the reader already sees as its title.
  const [line = '', summary] = /^[^:\n]+: (.{10,})\n/.exec(text) ?? [];
  const isRepeated = summary !== undefined && document.title.endsWith(summary);
  return shortenAround(isRepeated ? text.slice(line.length) : text, maxLength, matches);
}

/** Formats a passage for a model, under its heading, because a heading such as "Never do this" changes its meaning. */
export function formatPassage(passage: Passage, maxLength = Number.POSITIVE_INFINITY): string {
  const { document, title, text } = passage;
  if (title === '' || title === document.title) return shortenPassage(passage, maxLength);
  const heading = `## ${title}`;
  // A heading without a body is stored as its own text.
  if (` > ${title}`.endsWith(` > ${text}`)) return heading;
  return `${heading}\n\n${shortenPassage(passage, Math.max(maxLength - heading.length - 2, Math.floor(maxLength / 2)))}`;
}
