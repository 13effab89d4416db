import { isRevertAction, undoActionId } from '../../contracts/changes/revert.ts';
import { toMendgateError } from '../../contracts/common/errors.ts';
import {
  type BandFlags,
  isAutomatic,
  type Policy,
  type PolicyCondition,
  type PolicyRecord,
  type SettingRef,
} from '../../contracts/remediation/policy.ts';
import type { PolicyGrounds } from '../../contracts/remediation/policy-grounds.ts';
import { mayBeIrreversible } from '../../shared/remediation/irreversible-actions.ts';
import { findReason, planReasons } from '../../views/remediation/approval-reasons.ts';
import { listConditions } from '../../views/remediation/policy.ts';
import { findAskingRule } from './asking-rules.ts';
import { matchesCondition, matchesWithoutChosenFacts } from './conditions.ts';
import type { PolicyFacts } from './facts.ts';
import { findExceededLimit } from './limits.ts';
import { listByTarget, listWithoutChoices } from './readings.ts';
import { conclude, type Stage } from './stage.ts';

/**
 * Evaluates a policy. The first matching condition selects a band, and the band's flags determine the verdict, unless
 * another matching condition always asks. A plan with effects in several locations, or of several actions, gets the
 * strictest of their decisions. A plan is refused if it exceeds a limit on blast radius, or if a condition cannot be
 * evaluated. Facts that a caller selected can only make the decision stricter.
 *
 * @param by - The policy document and version, recorded in the decision.
 */
export function evaluatePolicy(policy: Policy, facts: PolicyFacts, by: SettingRef): PolicyRecord {
  const decision = listByTarget(facts)
    .map((item) => evaluateInLocation(policy, item, by))
    .reduce(pickStricterDecision);
  const excess = findExceededLimit(policy, facts);
  if (excess !== undefined) return conclude(decision, 'refuse', excess);
  const asking = decision.verdict === 'allow' ? findAskingRule(policy, facts) : undefined;
  return asking ? conclude(decision, 'needs_approval', { type: 'askingRule', rule: asking.id }) : decision;
}

/**
 * Evaluates a plan in the band that a user selected. An override replaces an approval only if one approval is all that
 * the plan needs. The user did not select it for a runbook that a caller requests.
 */
export const applyBandOverride: Stage = (decision, { policy, workflow }, { facts, now }) => {
  if (facts.bandOverride === undefined) return decision;
  const { band, by, canSkipApproval, skipsUntil } = facts.bandOverride;
  const result = evaluateBand(policy, facts, band, { type: 'override', by, band, insteadOf: decision.band });
  const isRecent = skipsUntil === undefined || now < skipsUntil;
  const maySkip =
    canSkipApproval && isRecent && (workflow.approvals?.[facts.risk] ?? 1) === 1 && !facts.chosen?.isRequested;
  if (result.verdict === 'allow' && !maySkip) return decision;
  return { ...conclude(decision, result.verdict, result.grounds), ...result, matched: 'override', overriddenBy: by };
};

function evaluateInLocation(policy: Policy, facts: PolicyFacts, by: SettingRef): PolicyRecord {
  const asGiven = evaluateConditions(policy, facts, by);
  const { chosen } = facts;
  if (chosen === undefined) return asGiven;
  const withoutChoices = listWithoutChoices(facts).map((item) => evaluateConditions(policy, item, by));
  // The caller could have matched a lenient condition, so it is also evaluated without those that depend on the choice.
  const independent = listConditions(policy).find(({ when }) => matchesWithoutChosenFacts(when, facts));
  const strictest = [applyBand(policy, facts, by, independent), ...withoutChoices].reduce(
    pickStricterDecision,
    asGiven,
  );
  if (strictest === asGiven) return asGiven;
  return {
    ...strictest,
    overruled: { band: asGiven.band, because: chosen.reason },
  };
}

/** A condition that names another action of the plan can make the decision stricter, but never more lenient. */
const evaluateConditions = (policy: Policy, facts: PolicyFacts, by: SettingRef): PolicyRecord =>
  (facts.otherActions ?? [])
    .map((action) => applyFirstMatch(policy, facts, by, [action]))
    .reduce(pickStricterDecision, applyFirstMatch(policy, facts, by));

function applyFirstMatch(
  policy: Policy,
  facts: PolicyFacts,
  by: SettingRef,
  otherActions: string[] = [],
): PolicyRecord {
  let first: PolicyCondition | undefined;
  // Later conditions are evaluated too, so that adding a rule cannot hide one that fails.
  for (const condition of listConditions(policy)) {
    try {
      if (matchesCondition(condition.when, facts, otherActions)) first ??= condition;
    } catch (error) {
      // Skipping the condition could select a more lenient band.
      const grounds = { type: 'ruleFailed', rule: condition.id, error: toMendgateError(error).message } as const;
      return conclude(applyBand(policy, facts, by, condition), 'refuse', grounds);
    }
  }
  return applyBand(policy, facts, by, first);
}

/** Returns a band's flags and its verdict on a plan. `selection` says why the band applies. */
function evaluateBand(
  policy: Policy,
  facts: PolicyFacts,
  band: string,
  selection: PolicyGrounds,
): Pick<PolicyRecord, 'band' | 'flags' | 'verdict' | 'grounds'> {
  const flags = (Object.hasOwn(policy.bands, band) ? policy.bands[band] : undefined) ?? strictestFlags;
  // A plan that lacks a value cannot be approved. The completed plan is evaluated again.
  const refusal = facts.inputs === 'missing' ? undefined : findRefusal(policy, flags, facts);
  if (refusal !== undefined) return { band, flags, verdict: 'refuse', grounds: refusal };
  const need = findNeedForApproval(policy, facts);
  const verdict = need === undefined && isAutomatic(flags) ? 'allow' : 'needs_approval';
  return { band, flags, verdict, grounds: need ?? selection };
}

function applyBand(policy: Policy, facts: PolicyFacts, by: SettingRef, condition?: PolicyCondition): PolicyRecord {
  const selection: PolicyGrounds = condition ? { type: 'rule', rule: condition.id } : { type: 'noMatch' };
  return {
    ...evaluateBand(policy, facts, condition?.band ?? policy.defaultBand, selection),
    matched: condition?.id ?? 'defaultBand',
    by,
  };
}

const strictness = { refuse: 3, suggest: 2, needs_approval: 1, allow: 0 } as const;

/** Returns the more restrictive decision, comparing verdicts and then flags. Returns `a` on a tie. */
export function pickStricterDecision(a: PolicyRecord, b: PolicyRecord): PolicyRecord {
  if (strictness[a.verdict] !== strictness[b.verdict]) return strictness[a.verdict] > strictness[b.verdict] ? a : b;
  return countRestrictions(b.flags) > countRestrictions(a.flags) ? b : a;
}

function findRefusal(policy: Policy, flags: BandFlags, facts: PolicyFacts): PolicyGrounds | undefined {
  if (!facts.dryRunPassed) return { type: 'dryRunFailed' };
  const isExempt = (action: string) => mayBeIrreversible(policy, action);
  if (
    facts.hasRollback &&
    (!facts.irreversible || isExempt(facts.action) || facts.irreversibleActions?.every(isExempt))
  )
    return undefined;
  if (flags.rollback_required) return { type: 'noRollback' };
  return policy.rollback_required_for.includes(facts.risk) ? { type: 'noRollback', risk: facts.risk } : undefined;
}

/** Finds a reason why a plan needs approval in any band. */
export function findNeedForApproval(policy: Policy, facts: PolicyFacts): PolicyGrounds | undefined {
  const always = findReason(planReasons, {
    irreversible: facts.irreversible,
    enteredValue: facts.inputs,
    submitted: facts.origin === 'external',
    llm: facts.origin === 'llm',
    opinion: facts.hasOpinion,
    undo: [facts.action, ...(facts.otherActions ?? [])].includes(undoActionId),
    revert: isRevertAction(facts.action) && !facts.isSafeToRollBack,
    statedReason: facts.overridesReason,
    warning: facts.warnings || facts.needsConfirmation || facts.hasUndeclaredCode,
  });
  if (always !== undefined) return always;
  return policy.resolution_requires_approval ? { type: 'everyPlan' } : undefined;
}

/** Fails closed if an unvalidated policy refers to an unknown band. */
const strictestFlags: BandFlags = {
  can_auto_apply: false,
  requires_approval: true,
  notification_required: true,
  rollback_required: true,
};
const countRestrictions = (flags: BandFlags): number =>
  [!flags.can_auto_apply, flags.requires_approval, flags.notification_required, flags.rollback_required].filter(Boolean)
    .length;
