import type { Chunk } from '../../../contracts/knowledge/document.ts';
import { getHeading, splitCamelCase, splitWords } from '../../../shared/knowledge/text.ts';
import { getFileName } from '../formats/document.ts';

/** Words that may be joined by `_`, `-`, `.` or `:`. */
const tokenPattern = /[A-Za-z\d]+(?:[-_.:][A-Za-z\d]+)*/g;
/** Codes such as `ORA-00060`, `E4012`, `40P01`, `ENOSPC`, `OOMKilled` or `POOL_FULL`. */
const codePattern = /^(?:[A-Z]+[-_]?\d{3,}|\d\d[A-Z]\d\d|E(?!RROR)[A-Z]{5,}|[A-Z]{4,}[a-z]{3,}|[A-Z]+(?:_[A-Z\d]+)+)$/;
/** Bounds the work for a pasted log. */
const maxIdentifiers = 32;
/** The strength of a match in a heading and in the text, where a page that has the name has 1. */
const strengths = { heading: 0.8, text: 0.5 };

const splitName = (name: string): string[] => splitWords(splitCamelCase(name));
/** `DiskFull`, `disk_full`, `disk-full` and `Disk full` are the same name. */
const normalizeName = (name: string): string => splitName(name).join('');
/** Shorter names are often those of products, such as `PostgreSQL`, and hyphens also join ordinary words. */
const isIdentifier = (token: string): boolean =>
  codePattern.test(token) || (!/[-.]/.test(token) && /[A-Za-z]/.test(token) && splitName(token).length > 2);

/**
 * Finds the chunks that are named after an alert, error code or metric of the query, or that quote one. A document is
 * named by its title and its file name, and a section by its heading.
 *
 * @returns The strength of each match by chunk ID, up to 1. A match is weaker the more documents share it.
 */
export function matchIdentifiers(query: string, chunks: readonly Chunk[]): Map<string, number> {
  const [firstLine = ''] = query.split('\n', 1);
  // The name of a label says nothing about the problem.
  const tokens = [...new Set(query.replace(/\b\w{1,100}=/g, ' ').match(tokenPattern))]
    .filter((token) => isIdentifier(token) || splitName(token).length > 1)
    .slice(0, maxIdentifiers);
  const listTokens = (text: string) => new Set(text.toLowerCase().match(tokenPattern)?.flatMap(withParts));
  const candidates = chunks.map((chunk) => ({
    chunk,
    names: [
      chunk.document.title,
      getFileName(chunk.document.path).replace(/\.\w+$/, ''),
      ...chunk.title.split(' > '),
    ].map(normalizeName),
    heading: listTokens(getHeading(chunk)),
    text: listTokens(chunk.text),
  }));
  const matches = new Map<string, number>();
  const add = (found: typeof candidates, strength: number) => {
    for (const { chunk } of found) matches.set(chunk.id, Math.max(strength, matches.get(chunk.id) ?? 0));
  };
  const countDocuments = (found: typeof candidates) => new Set(found.map(({ chunk }) => chunk.document.id)).size;
  const findNamed = (name: string) => candidates.filter(({ names }) => name !== '' && names.includes(name));

  // An incident's query starts with the name of its alert, which may contain spaces.
  add(findNamed(normalizeName(firstLine)), 1);
  for (const token of tokens) {
    const inHeading = candidates.filter(({ heading }) => heading.has(token.toLowerCase()));
    const quoting = [...inHeading, ...candidates.filter(({ text }) => text.has(token.toLowerCase()))];
    const named = findNamed(normalizeName(token));
    if (isIdentifier(token)) {
      add(named, 1);
      add(inHeading, strengths.heading / countDocuments(inHeading));
      add(quoting, strengths.text / countDocuments(quoting));
    } else if (!/[-.]/.test(token) || query.startsWith(token)) {
      // Many pages mention a product, and few mention another page's alert.
      add(named, 1 / countDocuments([...named, ...quoting]) ** 2);
    }
  }
  return matches;
}

/** `errors.PoolFull` also quotes `PoolFull`. */
const withParts = (token: string): string[] => [token, ...token.split(/[.:]/)];
