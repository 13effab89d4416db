import { binomialDistribution, sum } from 'simple-statistics';
import { type Instant, secondsBetween } from '../../contracts/common/time.ts';
import type { LearningSettings } from '../../contracts/learning/settings.ts';
import type { Strategy, Weights } from '../../contracts/learning/strategy.ts';

type Decay = Pick<LearningSettings, 'halfLifeDays'>;

/** How many outcomes the prior is worth. */
const priorStrength = 2;
/** The most outcomes that a wider scope is worth in a narrower one, so that local evidence can overrule it. */
const maxInheritedStrength = 4;

/** Rates drift, so old successes must not outweigh a failure among this many latest results. */
const requiredStreak = 10;

/** Returns what weights are worth at a later time. */
function decay({ good, unearned = 0, bad, at }: Weights, now: Instant, { halfLifeDays }: Decay) {
  const factor = 0.5 ** (Math.max(0, secondsBetween(at, now)) / (halfLifeDays * 86_400));
  return { good: good * factor, unearned: unearned * factor, bad: bad * factor, at: now };
}

/** Adds weights from different times. The result is never negative. */
export function addWeights(a: Weights, b: Weights, settings: Decay): Weights {
  const at = secondsBetween(b.at, a.at) > 0 ? a.at : b.at;
  const [left, right] = [decay(a, at, settings), decay(b, at, settings)];
  const [good, bad] = [Math.max(0, left.good + right.good), Math.max(0, left.bad + right.bad)];
  const unearned = Math.min(good, left.unearned + right.unearned);
  return { good, ...(unearned > 0 && { unearned }), bad, at };
}

/** Returns the weights that cancel these. */
export const negate = ({ good, unearned, bad, at }: Weights): Weights => ({
  good: -good,
  ...(unearned && { unearned: -unearned }),
  bad: -bad,
  at,
});

/** Leaves out the successes that earn no autonomy. All failures still count. */
export const omitUnearned = ({ good, unearned = 0, bad, at }: Weights): Weights => ({
  good: good - unearned,
  bad,
  at,
});

/**
 * Estimates the probability of success as the mean of a Beta posterior. Each scope's posterior is the next one's prior.
 *
 * @param levels - Disjoint evidence, widest scope first.
 */
export function estimateSuccess(prior: number, levels: readonly Weights[], now: Instant, settings: Decay): number {
  let mean = prior;
  let strength = priorStrength;
  for (const level of levels) {
    const { good, bad } = decay(level, now, settings);
    mean = (mean * strength + good) / (strength + good + bad);
    strength = Math.min(strength + good + bad, maxInheritedStrength);
  }
  return mean;
}

/**
 * Refines an estimate with the results of the same change on the same resource. Everything else counts as one outcome
 * against them, so a fix that has only worked here is above 50%, and one that has only failed here is below.
 */
export function refineEstimate(estimate: number, weights: Weights, now: Instant, settings: Decay): number {
  const { good, bad } = decay(weights, now, settings);
  return (estimate + good) / (1 + good + bad);
}

/** Returns a strategy's success rate in its own scope, starting from a uniform prior. */
export const getConfidence = ({ weights }: Strategy, now: Instant, settings: Decay): number =>
  estimateSuccess(0.5, [weights], now, settings);

/**
 * Whether the one-sided Clopper-Pearson lower bound of a success rate reaches `successRate`. That is the case exactly
 * if so few failures would be improbable at that rate.
 */
export function isProvenReliable(
  results: readonly boolean[],
  { successRate, confidenceLevel }: LearningSettings['suggestAutonomy'],
): boolean {
  if (results.length === 0 || results.slice(-requiredStreak).includes(false)) return false;
  const failures = results.filter((worked) => !worked).length;
  const probabilities = binomialDistribution(results.length, 1 - successRate) ?? [1];
  return sum(probabilities.slice(0, failures + 1)) <= 1 - confidenceLevel;
}
