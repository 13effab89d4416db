import type { Instant } from '../../contracts/common/time.ts';
import { type Episode, hasFailed } from '../../contracts/learning/episode.ts';
import type { LearningSettings } from '../../contracts/learning/settings.ts';
import type { FixRecord, Strategy, StrategyCounts, Weights } from '../../contracts/learning/strategy.ts';
import type { Plan, StrategyChoice } from '../../contracts/remediation/plan.ts';
import { addWeights, estimateSuccess, negate } from './estimate.ts';
import { getStrategyName, hashFix } from './fixes.ts';

/** What is known about a problem when a plan is selected. */
export interface History {
  /** The strategies in the problem's scopes. */
  strategies: readonly Strategy[];
  /** The earlier attempts of this remediation, oldest first. */
  attempts: readonly Episode[];
  thread?: string | undefined;
  settings: LearningSettings;
  now: Instant;
}

/** A plan to choose from. A remembered one comes from an earlier incident instead of the current evidence. */
export interface UnrankedPlan {
  plan: Plan;
  isRemembered?: boolean;
}

/** Rules list their best fix first, so the others start from a lower prior until they have worked on the resource. */
const alternativeDiscount = 0.8;

/**
 * Orders plans by the last reflection's advice, then by their estimated probability of success, and states the basis of
 * each. Fixes that have failed in this remediation or thread are left out. Without a history, the order is unchanged.
 */
export function rankPlans(candidates: readonly UnrankedPlan[], history: History): Plan[] {
  const failed = listFailedFixes(history);
  return candidates
    .map((candidate) => ({ ...candidate, hash: hashFix(candidate.plan) }))
    .filter(({ hash }) => !failed.includes(hash))
    .map((candidate, index) => assess(candidate, index === 0, history))
    .sort(
      (a, b) =>
        Number(needsInputs(a.plan)) - Number(needsInputs(b.plan)) || b.advice - a.advice || b.estimate - a.estimate,
    )
    .map(({ plan }) => plan);
}

const needsInputs = ({ inputs }: Plan): boolean => inputs !== undefined;

function listFailedFixes({ attempts, strategies, thread }: History): string[] {
  const inThread = strategies
    .flatMap(({ fixes }) => fixes)
    .filter(({ last }) => thread !== undefined && last?.thread === thread && !last.worked);
  return [...attempts.filter(hasFailed).map(({ fix }) => fix), ...inThread].map(({ hash }) => hash);
}

/** The records of one plan, from the widest to the narrowest. */
interface Records {
  cause: Strategy | undefined;
  namespace: Strategy | undefined;
  resource: Strategy | undefined;
  fix: FixRecord | undefined;
}

function findRecords(strategies: readonly Strategy[], name: string, hash: string): Records {
  const [cause, namespace, resource] = ['cause', 'namespace', 'resource'].map((level) =>
    strategies.find((strategy) => strategy.name === name && strategy.scope.level === level),
  );
  return { cause, namespace, resource, fix: resource?.fixes.find((fix) => fix.hash === hash && hasHistory(fix)) };
}

const hasHistory = (record: { counts: StrategyCounts } | undefined): boolean =>
  record !== undefined &&
  record.counts.successes + record.counts.failures + record.counts.rejections + record.counts.edits > 0;

/** Splits nested records so that no outcome counts twice. A fix's own record replaces that of other values. */
function listEvidence({ cause, namespace, resource, fix }: Records, settings: LearningSettings): Weights[] {
  const subtract = (outer: Strategy | undefined, inner: Strategy | undefined) =>
    outer && inner ? addWeights(outer.weights, negate(inner.weights), settings) : outer?.weights;
  return [subtract(cause, namespace), subtract(namespace, resource), (fix ?? resource)?.weights].filter(
    (item) => item !== undefined,
  );
}

function assess({ plan, hash, isRemembered }: UnrankedPlan & { hash: string }, isFirst: boolean, history: History) {
  const { strategies, attempts, settings, now } = history;
  const name = getStrategyName(plan);
  const records = findRecords(strategies, name, hash);
  const hasWorkedHere = (records.fix?.weights.good ?? 0) > 0.01;
  const prior = plan.confidence * (isFirst || hasWorkedHere ? 1 : alternativeDiscount);
  const estimate = estimateSuccess(prior, listEvidence(records, settings), now, settings);
  const lastFailure = attempts.findLast(hasFailed);
  const suggestion = lastFailure?.reflection?.suggestions.find(({ strategy }) => strategy === name);
  const record = describeRecord(records);
  const strategy: StrategyChoice = { name, reason: record ? 'highest_confidence_learned' : 'default' };
  if (suggestion?.kind === 'prefer') strategy.reason = 'reflection';
  if (isRemembered) strategy.reason = 'remembered';
  const basis = [
    record ?? 'default strategy, no outcomes yet',
    ...(lastFailure ? [`retry after "${lastFailure.fix.title}" failed`] : []),
    plan.basis,
  ].join('; ');
  // Rounding down keeps an estimate from reaching a threshold that it is below.
  const confidence = strategies.some(hasHistory) ? Math.floor(estimate * 100 + 1e-6) / 100 : plan.confidence;
  const advice = suggestion === undefined ? 0 : { prefer: 1, avoid: -1 }[suggestion.kind];
  return { plan: { ...plan, strategy, basis, confidence }, estimate, advice };
}

/** Describes the narrowest record that has any evidence. */
function describeRecord({ cause, namespace, resource, fix }: Records): string | undefined {
  const places = [
    { record: fix, place: 'here' },
    { record: resource, place: 'here with other values' },
    { record: namespace, place: 'in this namespace' },
    { record: cause, place: 'elsewhere' },
  ];
  const { record, place } = places.find((item) => hasHistory(item.record)) ?? {};
  if (record === undefined) return undefined;
  const { successes, failures, rejections, edits } = record.counts;
  const parts = [
    ...(successes + failures > 0 ? [`worked ${successes} of ${formatTimes(successes + failures)}`] : []),
    ...(rejections + edits > 0 ? [`declined ${formatTimes(rejections + edits)}`] : []),
  ];
  return `${parts.join(' and ')} ${place}`;
}

const formatTimes = (count: number): string => (count === 1 ? '1 time' : `${count} times`);
