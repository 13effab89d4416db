import { isRevertAction } from '../../contracts/changes/revert.ts';
import { type AppliedFix, hasFailed } from '../../contracts/learning/episode.ts';
import type { LearningSettings } from '../../contracts/learning/settings.ts';
import type { FixRecord, Strategy, StrategyCounts, Weights } from '../../contracts/learning/strategy.ts';
import { commandActionId } from '../../contracts/remediation/command.ts';
import type { Plan, StrategyChoice } from '../../contracts/remediation/plan.ts';
import { formatCount } from '../../text/text.ts';
import { describeSuccesses } from '../../views/learning/format.ts';
import type { BuiltPlans } from '../planning/select-plan.ts';
import { isJsonEqual } from '../platform/common/json.ts';
import { describeExhaustion, findExhaustedField, isNoStronger, listAmounts, listInsufficientFixes } from './amounts.ts';
import { addWeights, estimateSuccess, negate, omitUnearned, refineEstimate } from './estimate.ts';
import { getStrategyName, hashFix } from './fixes.ts';
import type { History } from './history.ts';
import { countRecoveries } from './strategies.ts';

/** A plan to choose from. A remembered one comes from an earlier incident instead of the current evidence. */
export interface UnrankedPlan {
  plan: Plan;
  isRemembered?: boolean;
  /** Whether the plan reverses the change that the diagnosis blames. */
  removesBlamedChange?: boolean;
}

/** A viable plan with what is known about it. */
type Candidate = UnrankedPlan & { records: Records; advice: number; balance: number };

/** Rules list their best fix first, so the others start from a lower prior until they have worked on the resource. */
const alternativeDiscount = 0.8;

/**
 * Orders plans by the last reflection's advice, then by whether they have mostly worked on the resource, then by their
 * estimated probability of success, and states the basis of each. A mitigation that is only a fallback comes after the
 * other plans, whatever its record. Apart from that, the order is unchanged without a history.
 *
 * @returns The plans, and why the others are left out.
 */
export function rankPlans(candidates: readonly UnrankedPlan[], history: History): BuiltPlans {
  const checked = candidates.map((candidate) => ({ ...candidate, exclusion: findExclusion(candidate.plan, history) }));
  const assessed = checked
    .filter(({ exclusion }) => exclusion === undefined)
    .map((candidate) => addRecords(candidate, history))
    .map((candidate, _, all) => ({ ...candidate, isFallback: isFallback(candidate, all) }))
    .sort((a, b) => Number(a.isFallback) - Number(b.isFallback))
    .map((candidate, _, [first = candidate]) => ({ ...candidate, ...assess(candidate, first.plan, history) }));
  // Actions that make the same change rank as the first of them does. `selectPlan` merges them.
  const plans = [...Map.groupBy(assessed, ({ plan }) => hashFix(plan)).values()]
    .flatMap(([first, ...same]) => (first ? { ...first, same: same.map(({ plan }) => plan) } : []))
    .sort(
      (a, b) =>
        Number(needsInputs(a.plan)) - Number(needsInputs(b.plan)) ||
        Number(a.isFallback) - Number(b.isFallback) ||
        b.advice - a.advice ||
        b.balance - a.balance ||
        b.estimate - a.estimate,
    )
    .flatMap(({ plan, same }) => [plan, ...same]);
  return { plans, refusals: checked.flatMap(({ exclusion }) => exclusion ?? []) };
}

const needsInputs = ({ inputs }: Plan): boolean => inputs !== undefined;

/**
 * Whether a plan is a mitigation although the cause can be removed: by reversing the blamed change, or by a fix that the
 * diagnosis lists earlier and that has not proved useless on the resource.
 */
const isFallback = (candidate: Candidate, all: readonly Candidate[]): boolean =>
  candidate.plan.remainingCause !== undefined &&
  all.some(
    ({ plan, removesBlamedChange, advice, balance }, index) =>
      plan.remainingCause === undefined &&
      !needsInputs(plan) &&
      (removesBlamedChange || (index < all.indexOf(candidate) && advice >= 0 && balance >= 0)),
  );

function addRecords(candidate: UnrankedPlan, { strategies, attempts }: History): Candidate {
  const name = getStrategyName(candidate.plan);
  const found = findRecords(strategies, name, hashFix(candidate.plan));
  // How other commands went says nothing about this one.
  const isCommand = candidate.plan.action.id === commandActionId;
  const records = isCommand ? { cause: undefined, namespace: undefined, resource: undefined, fix: found.fix } : found;
  const suggestion = attempts.findLast(hasFailed)?.reflection?.suggestions.find(({ strategy }) => strategy === name);
  const advice = suggestion === undefined ? 0 : { prefer: 1, avoid: -1 }[suggestion.kind];
  return { ...candidate, records, advice, balance: getBalance(records.fix) };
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
  countRecoveries(record.counts) + record.counts.failures + record.counts.rejections + record.counts.edits > 0;

/** Splits the nested records of a strategy so that no outcome counts twice, and leaves out the fix's own. */
function listEvidence({ cause, namespace, resource, fix }: Records, settings: LearningSettings): Weights[] {
  const subtract = (outer: { weights: Weights } | undefined, inner: typeof outer) =>
    outer && inner ? addWeights(outer.weights, negate(inner.weights), settings) : outer?.weights;
  return [subtract(cause, namespace), subtract(namespace, resource), subtract(resource, fix)].filter(
    (item) => item !== undefined,
  );
}

type RankedCandidate = Candidate & { isFallback: boolean };

/** Estimates a plan's probability of success from the part of its records that `select` returns. */
function estimatePlan(
  { plan, records, isFallback }: RankedCandidate,
  first: Plan,
  { settings, now }: History,
  select: (weights: Weights) => Weights,
): number {
  const here = records.fix && select(records.fix.weights);
  const hasWorkedHere = (here?.good ?? 0) > 0.01;
  const prior =
    plan === first || hasWorkedHere
      ? plan.confidence
      : Math.min(plan.confidence, first.confidence) * alternativeDiscount;
  // How reverts of other changes went says nothing about whether this one is the cause.
  const evidence = isRevertAction(plan.action.id) ? [] : listEvidence(records, settings).map(select);
  const inherited = estimateSuccess(prior, evidence, now, settings);
  const learned = here ? refineEstimate(inherited, here, now, settings) : inherited;
  // Approvers compare these numbers, so a record must not make a fallback look better than the fix.
  return isFallback ? Math.min(learned, plan.confidence) : learned;
}

function assess(candidate: RankedCandidate, first: Plan, history: History) {
  const { plan, records } = candidate;
  const { strategies, attempts } = history;
  const estimate = estimatePlan(candidate, first, history, (weights) => weights);
  // The confidence can decide an auto-approval, which only Mendgate's own confirmed recoveries may earn.
  const earned = estimatePlan(candidate, first, history, omitUnearned);
  const lastFailure = attempts.findLast(hasFailed);
  const record = describeRecord(records);
  const strategy: StrategyChoice = {
    name: getStrategyName(plan),
    reason: record ? 'highest_confidence_learned' : 'default',
  };
  if (candidate.advice > 0) strategy.reason = 'reflection';
  if (candidate.isFallback) strategy.reason = 'fallback';
  if (candidate.isRemembered) strategy.reason = 'remembered';
  const basis = [
    record ?? 'no outcomes yet',
    ...(lastFailure ? [`retry after "${lastFailure.fix.title}" failed`] : []),
    plan.basis,
  ].join('; ');
  // Rounding down keeps an estimate from reaching a threshold that it is below.
  const confidence = strategies.some(hasHistory) ? Math.floor(earned * 100 + 1e-6) / 100 : plan.confidence;
  return { plan: { ...plan, strategy, basis, confidence }, estimate };
}

/**
 * 1 if the fix has mostly worked on the resource, -1 if it has mostly failed, and otherwise 0. Recent outcomes weigh
 * more. Once it has run, rejections and edits count against it too.
 */
function getBalance(fix: FixRecord | undefined): number {
  if (fix?.last === undefined) return 0;
  const { good, bad } = fix.weights;
  // A user can take back a lesson, which removes its weight.
  return good + bad > 0.01 ? Math.sign(good - bad) : 0;
}

/** Describes the narrowest record that has any evidence. Failures of other values on the resource are never left out. */
function describeRecord({ cause, namespace, resource, fix }: Records): string | undefined {
  const places = [
    { record: fix, place: 'here' },
    { record: resource, place: 'here with other values' },
    { record: namespace, place: 'in this namespace' },
    { record: cause, place: 'elsewhere' },
  ];
  const { record, place } = places.find((item) => hasHistory(item.record)) ?? {};
  if (record === undefined) return undefined;
  const { successes, mitigations, failures, rejections, edits } = record.counts;
  const runs = successes + mitigations + failures;
  const parts = [
    ...(successes > 0 || (failures > 0 && mitigations === 0) ? [describeSuccesses(record.counts, runs)] : []),
    ...(mitigations > 0 ? [`mitigated ${mitigations} of ${formatTimes(runs)}`] : []),
    ...(rejections + edits > 0 ? [`declined ${formatTimes(rejections + edits)}`] : []),
  ];
  const others = record === fix ? (resource?.counts.failures ?? 0) - failures : 0;
  return `${parts.join(' and ')} ${place}${others > 0 ? `, where other values failed ${formatTimes(others)}` : ''}`;
}

const formatTimes = (count: number): string => formatCount(count, 'time');

/** Returns why earlier outcomes and decisions rule a plan out, as a clause, or undefined if they do not. */
function findExclusion(plan: Plan, history: History): string | undefined {
  const { thread, settings, now } = history;
  // The hash of a runbook's plan leaves out its steps, so it is the same for all versions.
  const isComparable = (strategy: string) => plan.runbook === undefined || strategy === getStrategyName(plan);
  const strategies = history.strategies.filter(({ name }) => isComparable(name));
  const earlier = history.earlier.filter(({ strategy }) => isComparable(strategy));
  const hash = hashFix(plan);
  const hasValues = Object.keys(plan.action.params).length > 0;
  const amounts = listAmounts(plan) ?? [];
  const insufficient = listInsufficientFixes(strategies, settings, now);
  const exhausted = findExhaustedField(insufficient);
  if (exhausted && amounts.some(({ path }) => path === exhausted.path)) return describeExhaustion(exhausted);

  // An approver who wants other values edits the plan, so a rejection covers the action as well as the change.
  const rejected = earlier.filter(({ decision }) => decision === 'rejected');
  // That one change was deliberate says nothing about the next suspect. An LLM has read the reason for the rejection.
  const coversAction = !isRevertAction(plan.action.id) && plan.origin !== 'llm';
  if (rejected.some(({ strategy, fix }) => (coversAction && strategy === getStrategyName(plan)) || fix.hash === hash))
    return 'every available fix has been rejected or has failed';

  const inThread = strategies
    .flatMap(({ fixes }) => fixes)
    .filter(({ last }) => thread !== undefined && last?.thread === thread && !last.worked);
  // The hash includes the values that a fix replaces, which someone may have edited since.
  const isSame = (fix: AppliedFix) =>
    fix.hash === hash || (hasValues && isJsonEqual(fix.call, { ...plan.action, target: plan.target }));
  if ([...earlier.filter(hasFailed).map(({ fix }) => fix), ...inThread].some(isSame))
    return 'every available fix has already failed';

  const stronger = amounts.length > 0 && insufficient.findLast((fix) => isNoStronger(amounts, fix.amounts));
  return stronger
    ? `"${stronger.title}" was not enough in incident ${stronger.last?.incident}, and no stronger fix is available`
    : undefined;
}
