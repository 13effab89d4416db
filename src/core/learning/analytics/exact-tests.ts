// simple-statistics has no hypergeometric distribution, and its binomial one omits the tail that these tests need.
import { gammaln } from 'simple-statistics';

/** Fisher's one-sided exact test: the probability of at least `count` marked items among those drawn. */
export function testOverlap(count: number, population: number, marked: number, drawn: number): number {
  const logTotal = logChoose(population, drawn);
  const getLog = (hits: number) => logChoose(marked, hits) + logChoose(population - marked, drawn - hits) - logTotal;
  return sumTail(count, Math.max(0, marked + drawn - population), Math.min(marked, drawn), getLog);
}

/** The one-sided binomial test: the probability of at least `count` hits, if each trial has a `chance` in (0, 1). */
export function testFrequency(count: number, trials: number, chance: number): number {
  const getLog = (hits: number) =>
    logChoose(trials, hits) + hits * Math.log(chance) + (trials - hits) * Math.log1p(-chance);
  return sumTail(count, 0, trials, getLog);
}

/** Sums a distribution over `min` to `max` from `count` on. Its terms are logarithms, because their factors overflow. */
function sumTail(count: number, min: number, max: number, getLog: (hits: number) => number): number {
  if (count <= min) return 1;
  let p = 0;
  for (let hits = count; hits <= max; hits++) p += Math.exp(getLog(hits));
  return Math.min(1, p);
}

const logChoose = (n: number, k: number): number => gammaln(n + 1) - gammaln(k + 1) - gammaln(n - k + 1);
