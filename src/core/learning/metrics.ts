import { chunk, errorFunction, sum } from 'simple-statistics';
import type { CalibrationBucket, MetricsReport, PeriodMetrics } from '../../contracts/api/analytics.ts';
import { addSeconds, type Instant } from '../../contracts/common/time.ts';
import type { DailyTotals, Problem } from '../../contracts/learning/episode.ts';
import type { Store } from '../platform/ports/storage.ts';
import { keys, prefixes } from '../platform/store/keys.ts';
import { listItems } from '../platform/store/read.ts';
import { schemas } from '../platform/store/schemas.ts';
import { addSums, bucketCount, type Sums } from './totals.ts';

/** Selects one tenant's dataset. */
export type History = Pick<Problem, 'tenant' | 'dataset'>;

const maxCauses = 20;
/** Longer periods are reported by week. */
const maxDailyPoints = 31;

/** Returns the UTC date `age` days before `now`. */
export const getPastDate = (now: Instant, age: number): string => addSeconds(now, -age * 86_400).slice(0, 10);

/** Reads the metrics of the last `dayCount` UTC days. It reads one item per day, however many episodes there are. */
export async function readMetrics(
  store: Store,
  { tenant, dataset }: History,
  now: Instant,
  dayCount = 30,
): Promise<MetricsReport> {
  const { pk, sk } = keys.dailyTotals(tenant, dataset, getPastDate(now, dayCount));
  const stored = await listItems(store, schemas.dailyTotals, pk, prefixes.dailyTotals, sk);
  const byDay = new Map(stored.map(({ value }) => [value.day, value]));
  const newestFirst = Array.from({ length: dayCount }, (_, age): DailyTotals => {
    const day = getPastDate(now, age);
    return byDay.get(day) ?? { day, sums: {}, causes: [] };
  });
  const intervalDays = dayCount > maxDailyPoints ? 7 : 1;
  const intervals = chunk(newestFirst, intervalDays).map((days) => ({
    day: days.at(-1)?.day ?? '',
    sums: mergeSums(days),
  }));
  const total = mergeSums(intervals);
  return {
    dataset,
    ...computeMetrics(total),
    ...computeTrend(newestFirst),
    calibration: listBuckets(total),
    causes: rankCauses(newestFirst),
    intervalDays,
    series: intervals.map(({ day, sums }) => ({ day, ...computeMetrics(sums) })).reverse(),
  };
}

function mergeSums(periods: readonly { sums: Sums }[]): Sums {
  const total: Sums = {};
  for (const { sums } of periods) addSums(total, sums);
  return total;
}

const divide = (total: number, count: number): number | null => (count === 0 ? null : total / count);

function computeMetrics(sums: Sums): PeriodMetrics {
  const get = (name: string) => sums[name] ?? 0;
  const meanSeconds = (phase: string) => divide(get(`seconds.${phase}`), get('recoveries'));
  const gaps = listBuckets(sums).map(
    (bucket) => bucket.attempts * Math.abs(bucket.meanConfidence - bucket.successRate),
  );
  const calibrationError = divide(sum(gaps), get('predictions'));
  const quality = divide(get('quality'), get('reflections'));
  return {
    episodes: get('episodes'),
    successes: get('successes'),
    looksHealthy: get('looksHealthy'),
    mitigations: get('mitigations'),
    failures: get('failures'),
    unknown: get('unknown'),
    notRun: get('notRun'),
    fixedAnotherWay: get('fixedAnotherWay'),
    autoApproved: get('autoApproved'),
    recurrences: get('recurrences'),
    strategiesLearned: get('strategiesLearned'),
    reflections: get('reflections'),
    successRate: divide(get('successes'), get('successes') + get('mitigations') + get('failures')),
    mttrSeconds: meanSeconds('total'),
    phaseSeconds: {
      diagnosis: meanSeconds('diagnosis'),
      approval: meanSeconds('approval'),
      execution: meanSeconds('execution'),
      verification: meanSeconds('verification'),
      other: meanSeconds('other'),
    },
    meanConfidence: divide(get('confidence'), get('predictions')),
    calibrationError,
    brierScore: divide(get('squaredError'), get('predictions')),
    reflectionQuality: quality,
    metaLearningGain: divide(get('qualityGain'), get('metaReflections')),
    selfAwareness: quality === null || calibrationError === null ? null : (quality + 1 - calibrationError) / 2,
  };
}

function listBuckets(sums: Sums): CalibrationBucket[] {
  const buckets: CalibrationBucket[] = [];
  for (let index = 0; index < bucketCount; index++) {
    const attempts = sums[`predictions.${index}`];
    if (!attempts) continue;
    buckets.push({
      from: index / bucketCount,
      to: (index + 1) / bucketCount,
      attempts,
      meanConfidence: (sums[`confidence.${index}`] ?? 0) / attempts,
      successRate: (sums[`successes.${index}`] ?? 0) / attempts,
    });
  }
  return buckets;
}

/** Fits outcomes (0 or 1) to time by least squares, and tests the slope with the Cochran-Armitage test. */
function computeTrend(
  newestFirst: readonly DailyTotals[],
): Pick<MetricsReport, 'learningVelocity' | 'learningVelocityPValue'> {
  const days = newestFirst
    .map(({ sums: { successes = 0, mitigations = 0, failures = 0 } }, age) => ({
      week: -age / 7,
      successes,
      attempts: successes + mitigations + failures,
    }))
    .filter(({ attempts }) => attempts > 0);
  if (days.length < 2) return { learningVelocity: null, learningVelocityPValue: null };
  const count = sum(days.map(({ attempts }) => attempts));
  const rate = sum(days.map(({ successes }) => successes)) / count;
  if (rate === 0 || rate === 1) return { learningVelocity: 0, learningVelocityPValue: 1 };
  const meanWeek = sum(days.map(({ week, attempts }) => week * attempts)) / count;
  const spread = sum(days.map(({ week, attempts }) => attempts * (week - meanWeek) ** 2));
  const covariance = sum(days.map(({ week, successes }) => successes * (week - meanWeek)));
  const score = Math.abs(covariance) / Math.sqrt(rate * (1 - rate) * spread);
  return {
    learningVelocity: covariance / spread,
    learningVelocityPValue: Math.min(1, 1 - errorFunction(score / Math.SQRT2)),
  };
}

function rankCauses(days: readonly DailyTotals[]): MetricsReport['causes'] {
  const counts = days.flatMap(({ causes }) => causes);
  return [...Map.groupBy(counts, ({ cause }) => cause)]
    .map(([cause, items]) => ({
      cause,
      episodes: sum(items.map(({ episodes }) => episodes)),
      recurrences: sum(items.map(({ recurrences }) => recurrences)),
    }))
    .sort((a, b) => b.episodes - a.episodes || (a.cause < b.cause ? -1 : 1))
    .slice(0, maxCauses);
}
