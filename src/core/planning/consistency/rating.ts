// The mildest rating that the safety check can have given to some steps, whatever the state of the cluster was.

import type { Plan } from '../../../contracts/remediation/plan.ts';
import { listOpenWarnings, SafetyLevel, type SafetyRuleId } from '../../../contracts/remediation/safety.ts';
import { isTrusted } from '../../../contracts/remediation/value-source.ts';
import { safetyLevelLabels, summarizeSafety } from '../../../views/remediation/safety.ts';
import { checkSafety, safetyRules } from '../../actions/safety/check-safety.ts';
import type { PlanEffect } from '../../actions/safety/effect.ts';
import { isIncrease } from '../../actions/safety/effects/amounts.ts';
import { type Effect, isFieldEdit } from '../../actions/safety/effects/effects.ts';
import { isRoutineEdit } from '../../actions/safety/effects/routine.ts';
import type { SafetyRule } from '../../actions/safety/rule.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import { toViolation, type Violation } from './violation.ts';

/** The rules whose objections follow from the plan and the team's declarations. The others need the objects in the cluster. */
const ruleIds: readonly SafetyRuleId[] = [
  'unknown-effect',
  'command',
  'intent',
  'weak-link',
  'unlinked',
  'rendered-effects',
  'setting',
  'older-code',
];

const rules = safetyRules
  .filter(({ id }) => ruleIds.includes(id))
  .map(
    ({ id, check }): SafetyRule => ({
      id,
      check: (plan) => check({ ...plan, effects: plan.effects.flatMap((effect) => assumeBestCase(plan, effect)) }),
    }),
  );

/** Only the cluster shows whether a probe's total time stays within its bound, or whether a value is an earlier one. */
function assumeBestCase(plan: PlanEffect, effect: Effect): Effect[] {
  if (!isFieldEdit(effect)) return [effect];
  if (/Probe\.\w+$/.test(effect.field.schema) && isIncrease(effect.field)) return [];
  const restored = { ...effect, source: 'history' } as const;
  return [isTrusted(effect.source) && isRoutineEdit(plan, restored) ? restored : effect];
}

/** Runs the rules whose objections hold whatever the state of the cluster is. */
export const checkWithoutObjects = (plan: Plan, cluster: ClusterState) => checkSafety({ plan, cluster }, rules);

/**
 * Checks that a plan's rating, its warnings and what it has confirmed are no milder than its steps.
 *
 * @param cluster - A state with the declarations, and without any objects.
 */
export function findRatingViolation(plan: Plan, cluster: ClusterState): Violation | undefined {
  const { warnings = [], toConfirm = [], runbook, steps } = plan;
  const found = checkWithoutObjects(plan, cluster);
  const [level, mildest] = [summarizeSafety(plan).level, summarizeSafety(found).level];
  if (SafetyLevel.options.indexOf(level) < SafetyLevel.options.indexOf(mildest))
    return toViolation('rating', safetyLevelLabels[level], `no less than ${safetyLevelLabels[mildest]}`);
  const confirmed = warnings.filter(({ needsConfirmation }) => needsConfirmation).map(({ message }) => message);
  if (!isJsonEqual(confirmed.toSorted(), toConfirm.toSorted()))
    return toViolation('toConfirm', 'another list', 'only the warnings that need a confirmation');
  // A rule can refuse a value only because it lacks the object that the value is masked with.
  const needsConfirmation = found.refusals.length > 0 || found.warnings.some((item) => item.needsConfirmation);
  if (needsConfirmation && toConfirm.length === 0)
    return toViolation('toConfirm', 'empty', 'these steps only with a confirmation');
  const isUnproven = steps.some((step) => step.type === 'git.change' && step.pullRequest?.unprovenReason !== undefined);
  // Only an owner who activates a runbook reviews an effect in advance.
  const needsReview = isUnproven || (runbook ? listOpenWarnings(found) : warnings).length > 0;
  return needsReview && listOpenWarnings(plan).length === 0
    ? toViolation('warnings', 'without one that asks for a review', 'these steps only with a review')
    : undefined;
}
