/** The whitespace, quotation marks and escapes that change when text is copied through JSON. */
const ignored = /\\+[nt]|[\s"'\\]/g;

/** Removes what a comparison of quotes ignores. */
export const normalizeQuote = (text: string): string => text.replace(ignored, '');

/** Splits a text around the first occurrence of a quote. Returns undefined if it does not occur. */
export function splitAtQuote(
  text: string,
  quote: string,
): { before: string; match: string; after: string } | undefined {
  const wanted = normalizeQuote(quote);
  let start = normalizeQuote(text).indexOf(wanted);
  if (wanted === '' || start === -1) return undefined;
  let end = start + wanted.length;
  for (const { index, 0: skipped } of text.matchAll(ignored)) {
    if (index >= end) break;
    if (index <= start) start += skipped.length;
    end += skipped.length;
  }
  return { before: text.slice(0, start), match: text.slice(start, end), after: text.slice(end) };
}
