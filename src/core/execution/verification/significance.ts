// The two statistical tests that verdicts rest on. A source's counts are estimates, so both round them.
import { gammaln } from 'simple-statistics';

/** A number of requests, and how many of them failed. */
export interface Count {
  total: number;
  failed: number;
}

/** Further terms of a tail change no decision. */
const negligibleTerm = 1e-7;

/** Returns the chance of at least this many failures if each request fails with the chance `share` (a binomial test). */
export function getChanceOfFailures(count: Count, share: number): number {
  const { total, failed } = round(count);
  if (failed <= share * total) return 1;
  return sumTail(failed, total, (k) => logChoose(total, k) + k * Math.log(share) + (total - k) * Math.log1p(-share));
}

/** Returns the chance of at least this many later failures if nothing has changed (Fisher's exact test, one-sided). */
export function getChanceOfRise(earlier: Count, later: Count): number {
  const [before, after] = [round(earlier), round(later)];
  if (after.failed * before.total <= before.failed * after.total) return 1;
  const failed = before.failed + after.failed;
  const logAll = logChoose(before.total + after.total, failed);
  return sumTail(
    after.failed,
    Math.min(after.total, failed),
    (k) => logChoose(after.total, k) + logChoose(before.total, failed - k) - logAll,
  );
}

/** A fraction of a failure is a failure that a source has spread over several periods. */
function round(count: Count): Count {
  const failed = count.failed > 0 ? Math.max(1, Math.round(count.failed)) : 0;
  return { total: Math.max(failed, Math.round(count.total)), failed };
}

/** Adds up chances, which shrink because `first` is above the mean. */
function sumTail(first: number, last: number, getLogChance: (k: number) => number): number {
  let chance = 0;
  for (let k = first; k <= last; k++) {
    const term = Math.exp(getLogChance(k));
    chance += term;
    if (!(term > negligibleTerm)) break;
  }
  return chance;
}

const logChoose = (n: number, k: number): number => gammaln(n + 1) - gammaln(k + 1) - gammaln(n - k + 1);
