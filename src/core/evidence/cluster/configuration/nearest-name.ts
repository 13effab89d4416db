import editDistance from 'damerau-levenshtein';

/**
 * Finds a similar name, for a diagnosis or a question. A value in a plan needs `correctTypo` instead. Prefers a difference in case or separators, then up to two
 * edits, then a different version suffix.
 *
 * @returns Undefined if no name is similar or several are equally similar.
 */
export function findSimilarName(input: string, existing: readonly string[]): string | undefined {
  const scored = existing
    .filter((name) => name !== input)
    .map((name) => ({ name, distance: getNameDistance(input, name) }))
    .filter(({ distance }) => distance < noMatchDistance)
    .sort((a, b) => a.distance - b.distance);
  const [first, second] = scored;
  return first !== undefined && first.distance !== second?.distance ? first.name : undefined;
}

const noMatchDistance = 4;
/** The Kubernetes limit. Longer input is not compared, because edit distance takes quadratic time. */
const maxNameLength = 253;
const normalize = (name: string): string => name.toLowerCase().replaceAll(/[^a-z0-9]/g, '');
/** Turns `cart-config-v2` into `cart-config`. */
const stripVersionSuffix = (name: string): string =>
  name.toLowerCase().replace(/[-_.]?(?:v?\d{1,10}|old|new|copy|bak|final)$/, '');

function getNameDistance(a: string, b: string): number {
  if (normalize(a) === normalize(b)) return 0;
  const maxEdits = Math.min(2, Math.floor(Math.min(a.length, b.length) / 4));
  if (a.length <= maxNameLength && Math.abs(a.length - b.length) <= maxEdits) {
    const { steps } = editDistance(a, b);
    if (steps <= maxEdits) return steps;
  }
  return stripVersionSuffix(a) === stripVersionSuffix(b) ? 3 : noMatchDistance;
}
