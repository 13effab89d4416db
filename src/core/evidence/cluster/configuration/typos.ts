import editDistance from 'damerau-levenshtein';

/** The Kubernetes limit. Longer input is not compared, because edit distance takes quadratic time. */
const maxNameLength = 253;
/** One different letter in a shorter word often makes another word: `host` and `post`, `mysql` and `mssql`. */
const minSubstitutionLength = 7;

/** Words whose last letter marks a variant, such as `https` or `shardb`. */
const variant = /^(?:(?:http|grpc|amqp|ldap|mqtt|redis|mongo)s|.*[ab])$/;

const splitWords = (name: string): string[] =>
  name
    .replace(/([a-z])([A-Z])/g, '$1 $2')
    .toLowerCase()
    .match(/\p{L}+|\d+/gu) ?? [];

/**
 * Whether one name is evidently a misspelling of another: they differ only in case and separators, or by one slip in one
 * word. Names with different numbers, short words such as `eu` and `us`, or an extra word are different names.
 */
export function isEvidentTypo(written: string, intended: string): boolean {
  if (written === intended || Math.max(written.length, intended.length) > maxNameLength) return false;
  const [a, b] = [splitWords(written), splitWords(intended)];
  const listNumbers = (words: string[]) => words.filter((word) => /\d/.test(word)).join();
  if (a.length === 0 || listNumbers(a) !== listNumbers(b)) return false;
  if (a.join('') === b.join('')) return true;
  const [first, second] = a.flatMap((word, index) => (word === b[index] ? [] : [[word, b[index] ?? ''] as const]));
  return a.length === b.length && first !== undefined && second === undefined && isSlip(...first);
}

/** Swapped or doubled letters, a missing or extra letter, or a wrong letter inside a long word. */
function isSlip(a: string, b: string): boolean {
  const [shorter, longer] = a.length <= b.length ? [a, b] : [b, a];
  const hasSameEnds = a[0] === b[0] && a.at(-1) === b.at(-1);
  if (longer.length < 4 || editDistance(a, b).steps !== 1) return false;
  if (shorter.length < 4) return hasSameEnds;
  if (shorter.length < longer.length) return !(longer.startsWith(shorter) && variant.test(longer));
  const hasSameLetters = [...a, ...b].every((letter) => a.includes(letter) && b.includes(letter));
  return hasSameLetters || (a.length >= minSubstitutionLength && hasSameEnds);
}

/** Returns the one existing name that `written` is evidently a misspelling of. */
export function correctTypo(written: string, existing: readonly string[]): string | undefined {
  const [match, other] = [...new Set(existing)].filter((name) => isEvidentTypo(written, name));
  return other === undefined ? match : undefined;
}
