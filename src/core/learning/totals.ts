import { Phase } from '../../contracts/api/analytics.ts';
import {
  type DailyTotals,
  type Episode,
  hasEndedSymptom,
  hasFailed,
  hasWorked,
} from '../../contracts/learning/episode.ts';
import type { Store, Write } from '../platform/ports/storage.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { schemas, upsertItem } from '../platform/store/schemas.ts';

/** Named sums. A missing name is zero. */
export type Sums = DailyTotals['sums'];

/** The number of equal confidence ranges in the calibration report. */
export const bucketCount = 10;
/** An API caller can name any cause. This bounds the item's size: further causes count only in the sums. */
const maxCausesPerDay = 500;

/** Whether an attempt is a plan, and not a fix that a user made another way. */
export const isFromPlan = ({ decision }: Episode): boolean => decision !== 'fixed_another_way';

/** Whether a plan ran, and its result is known. The rates are about Mendgate's plans, so a user's own fix is left out. */
export const hasVerdict = (episode: Episode): boolean =>
  isFromPlan(episode) && (hasEndedSymptom(episode) || hasFailed(episode));

/** Adds `terms` to `sums` in place, or subtracts them if `sign` is -1. */
export function addSums(sums: Sums, terms: Sums, sign = 1): void {
  for (const name in terms) sums[name] = (sums[name] ?? 0) + sign * (terms[name] ?? 0);
}

const getTerms = (episode: Episode): Sums => ({
  episodes: 1,
  successes: Number(hasVerdict(episode) && hasWorked(episode)),
  looksHealthy: Number(hasVerdict(episode) && episode.outcome === 'looks_healthy'),
  mitigations: Number(episode.outcome === 'mitigated'),
  failures: Number(hasVerdict(episode) && hasFailed(episode)),
  unknown: Number(isFromPlan(episode) && episode.outcome === 'unknown'),
  notRun: Number(episode.outcome === 'not_run'),
  fixedAnotherWay: Number(!isFromPlan(episode)),
  autoApproved: Number(episode.decision === 'auto_approved'),
  recurrences: Number(episode.recurrence !== undefined),
  strategiesLearned: Number(episode.learned?.isNewStrategy === true),
  ...getRecoveryTerms(episode),
  ...getCalibrationTerms(episode),
  ...getReflectionTerms(episode),
});

function getRecoveryTerms({ outcome, observation: { seconds } }: Episode): Sums {
  if ((!hasEndedSymptom({ outcome }) && outcome !== 'recurred') || seconds.total === null) return {};
  const terms: Sums = { recoveries: 1, 'seconds.total': seconds.total };
  let remaining = seconds.total;
  for (const phase of Phase.options) {
    const spent = phase === 'other' ? remaining : Math.min(remaining, seconds[phase] ?? 0);
    terms[`seconds.${phase}`] = spent;
    remaining -= spent;
  }
  return terms;
}

function getCalibrationTerms(episode: Episode): Sums {
  const { confidence } = episode;
  if (confidence === null || !hasVerdict(episode)) return {};
  const worked = Number(hasEndedSymptom(episode));
  const bucket = Math.min(bucketCount - 1, Math.floor(confidence * bucketCount));
  return {
    predictions: 1,
    confidence,
    squaredError: (confidence - worked) ** 2,
    [`predictions.${bucket}`]: 1,
    [`confidence.${bucket}`]: confidence,
    [`successes.${bucket}`]: worked,
  };
}

function getReflectionTerms({ reflection }: Episode): Sums {
  if (reflection === undefined) return {};
  const { quality, cycles } = reflection;
  const [first = quality] = cycles;
  return { reflections: 1, quality, ...(cycles.length > 1 && { metaReflections: 1, qualityGain: quality - first }) };
}

function countCause(
  causes: DailyTotals['causes'],
  episode: Episode,
  previous: Episode | undefined,
): DailyTotals['causes'] {
  const known = causes.find(({ cause }) => cause === episode.cause);
  if (known === undefined && causes.length >= maxCausesPerDay) return causes;
  const counted = {
    cause: episode.cause,
    episodes: (known?.episodes ?? 0) + Number(previous === undefined),
    recurrences:
      (known?.recurrences ?? 0) + Number(episode.recurrence !== undefined && previous?.recurrence === undefined),
  };
  return [...causes.filter((item) => item !== known), counted];
}

/** Builds the writes that add an episode to the running totals, in place of its `previous` revision if there is one. */
export async function buildTotalsWrites(store: Store, episode: Episode, previous?: Episode): Promise<Write[]> {
  const day = episode.at.slice(0, 10);
  const key = keys.dailyTotals(episode.tenant, episode.dataset, day);
  const stored = await loadItem(store, schemas.dailyTotals, key);
  const sums = { ...stored?.value.sums };
  addSums(sums, getTerms(episode));
  if (previous) addSums(sums, getTerms(previous), -1);
  const causes = countCause(stored?.value.causes ?? [], episode, previous);
  return [upsertItem(schemas.dailyTotals, key, stored, { day, sums, causes })];
}
