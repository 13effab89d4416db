import { isRevertAction } from '../../contracts/changes/revert.ts';
import { type AppliedFix, hasFailed } from '../../contracts/learning/episode.ts';
import type { Plan } from '../../contracts/remediation/plan.ts';
import { isJsonEqual } from '../common/json.ts';
import { describeExhaustion, findExhaustedField, isNoStronger, listAmounts, listInsufficientFixes } from './amounts.ts';
import { getStrategyName, hashFix } from './fixes.ts';
import type { History } from './history.ts';

/** Returns why earlier outcomes and decisions rule a plan out, as a clause, or undefined if they do not. */
export function findExclusion(plan: Plan, history: History): string | undefined {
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
