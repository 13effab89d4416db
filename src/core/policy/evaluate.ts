import { Severity } from '../../contracts/alerts/alert.ts';
import { isRevertAction, undoActionId } from '../../contracts/changes/revert.ts';
import { toMendgateError } from '../../contracts/common/errors.ts';
import type {
  BandFlags,
  Policy,
  PolicyCondition,
  PolicyDecision,
  SettingRef,
} from '../../contracts/remediation/policy.ts';
import { listByNamespace, matchesCondition, matchesWithoutChosenFacts, singlesOut } from './conditions.ts';
import { defaultSeverity, type PolicyFacts } from './facts.ts';
import { findExceededLimit } from './limits.ts';

/**
 * Evaluates a policy. The first matching condition selects a band, and the band's flags determine the verdict. A
 * plan with effects in several namespaces, or of several actions, gets the strictest of their decisions. A plan is refused if it exceeds a limit on
 * blast radius, or if a condition cannot be evaluated. Facts that a caller selected can only make the decision stricter.
 *
 * @param by - The policy document and version, recorded in the decision.
 */
export function evaluatePolicy(policy: Policy, facts: PolicyFacts, by: SettingRef): PolicyDecision {
  const decision = listByNamespace(facts)
    .map((item) => evaluateInNamespace(policy, item, by))
    .reduce(pickStricterDecision);
  const excess = findExceededLimit(policy, facts);
  return excess === undefined ? decision : refuse(decision, excess);
}

/** Whether the policy auto-approves a plan at its incident's severity, but not at every severity. */
export function isAllowedBySeverity(policy: Policy, facts: PolicyFacts, by: SettingRef): boolean {
  const isAllowed = (severity: Severity) => evaluatePolicy(policy, { ...facts, severity }, by).verdict === 'allow';
  return isAllowed(facts.severity) && !Severity.options.every(isAllowed);
}

const refuse = (decision: PolicyDecision, why: string): PolicyDecision => ({
  ...decision,
  verdict: 'refuse',
  reason: `Refused because ${why} (${decision.by.document} version ${decision.by.version}).`,
});

function evaluateInNamespace(policy: Policy, facts: PolicyFacts, by: SettingRef): PolicyDecision {
  const asGiven = evaluateConditions(policy, facts, by);
  const { chosen } = facts;
  if (chosen === undefined) return asGiven;
  // The caller could have avoided a strict condition, so the plan is also evaluated as if it had no incident.
  const target = chosen.hasChosenTarget && { cluster: '', namespace: '' };
  const withoutIncident = (chosen.severity === 'replaced' ? Severity.options : [defaultSeverity]).map((severity) =>
    evaluateConditions(policy, { ...facts, ...target, severity }, by),
  );
  // The caller could have matched a lenient condition, so it is also evaluated without those that depend on the choice.
  const independent = listConditions(policy).find(({ when }) => matchesWithoutChosenFacts(when, facts));
  const strictest = [applyBand(policy, facts, by, independent), ...withoutIncident].reduce(
    pickStricterDecision,
    asGiven,
  );
  if (strictest === asGiven) return asGiven;
  return {
    ...strictest,
    reason: `${strictest.reason} Band "${asGiven.band}" does not apply, because ${chosen.reason}.`,
  };
}

const listConditions = ({ order, conditions }: Policy): PolicyCondition[] =>
  order.flatMap((id) => conditions.find((condition) => condition.id === id) ?? []);

/** A condition that names another action of the plan can make the decision stricter, but never more lenient. */
const evaluateConditions = (policy: Policy, facts: PolicyFacts, by: SettingRef): PolicyDecision =>
  (facts.otherActions ?? [])
    .map((action) => applyFirstMatch(policy, facts, by, action))
    .reduce(pickStricterDecision, applyFirstMatch(policy, facts, by));

function applyFirstMatch(policy: Policy, facts: PolicyFacts, by: SettingRef, otherAction?: string): PolicyDecision {
  for (const condition of listConditions(policy)) {
    try {
      const { when } = condition;
      if (matchesCondition(when, facts) || (otherAction && singlesOut(when, facts, otherAction)))
        return applyBand(policy, facts, by, condition);
    } catch (error) {
      // Skipping the condition could select a more lenient band.
      return refuse(
        applyBand(policy, facts, by, condition),
        `condition "${condition.id}" failed: ${toMendgateError(error).message}`,
      );
    }
  }
  return applyBand(policy, facts, by);
}

/** Returns a band's flags and its verdict on a plan. `explanation` is the start of a sentence that says why. */
export function evaluateBand(policy: Policy, facts: PolicyFacts, band: string) {
  const flags = (Object.hasOwn(policy.bands, band) ? policy.bands[band] : undefined) ?? strictestFlags;
  return { flags, ...getVerdict(policy, flags, facts) };
}

function applyBand(policy: Policy, facts: PolicyFacts, by: SettingRef, condition?: PolicyCondition): PolicyDecision {
  const band = condition?.band ?? policy.defaultBand;
  const { flags, verdict, explanation } = evaluateBand(policy, facts, band);
  const matched = condition?.id ?? 'defaultBand';
  const matchDescription = condition === undefined ? 'no condition matched' : `condition "${matched}" matched`;
  return {
    band,
    flags,
    matched,
    verdict,
    reason: `${explanation}: ${matchDescription}, so band "${band}" applies.`,
    by,
    ...(facts.warnings && { warning: facts.warnings.join(' ') }),
  };
}

const strictness = { refuse: 2, needs_approval: 1, allow: 0 } as const;

/** Returns the more restrictive decision, comparing verdicts and then flags. Returns `a` on a tie. */
export function pickStricterDecision(a: PolicyDecision, b: PolicyDecision): PolicyDecision {
  if (strictness[a.verdict] !== strictness[b.verdict]) return strictness[a.verdict] > strictness[b.verdict] ? a : b;
  return countRestrictions(b.flags) > countRestrictions(a.flags) ? b : a;
}

function getVerdict(
  policy: Policy,
  flags: BandFlags,
  facts: PolicyFacts,
): { verdict: PolicyDecision['verdict']; explanation: string } {
  // Such a plan cannot be approved. The completed plan is evaluated again.
  if (facts.inputs === 'missing') return { verdict: 'needs_approval', explanation: 'An approver must supply a value' };
  // Report the most serious reason first.
  if (!facts.dryRunPassed) return { verdict: 'refuse', explanation: 'Refused because the dry run did not succeed' };
  const isExempt = (action: string) =>
    policy.irreversible_actions?.some((id) => id === action || (id === 'runbook.*' && action.startsWith('runbook.')));
  const mayBeIrreversible = isExempt(facts.action) || facts.irreversibleActions?.every(isExempt);
  const lacksRollback = !facts.hasRollback || (facts.irreversible && !mayBeIrreversible);
  if (lacksRollback && flags.rollback_required)
    return { verdict: 'refuse', explanation: 'Refused because the band requires a rollback and the plan has none' };
  if (lacksRollback && policy.rollback_required_for.includes(facts.risk))
    return {
      verdict: 'refuse',
      explanation: `Refused because a ${facts.risk}-risk plan requires a rollback and this one has none`,
    };
  if (facts.irreversible)
    return {
      verdict: 'needs_approval',
      explanation: 'Approval is required because a step cannot be undone or may lose data',
    };
  if (facts.inputs === 'supplied')
    return { verdict: 'needs_approval', explanation: 'Approval is required because a value was entered by hand' };
  if (facts.origin === 'external')
    return { verdict: 'needs_approval', explanation: 'Approval is required for every submitted plan' };
  if (facts.origin === 'llm')
    return { verdict: 'needs_approval', explanation: 'Approval is required for every LLM-generated plan' };
  if (facts.hasOpinion)
    return { verdict: 'needs_approval', explanation: 'Approval is required because an LLM took part in the choice' };
  if (facts.isFromUserRule)
    return { verdict: 'needs_approval', explanation: 'Approval is required for every plan from a user-defined rule' };
  if (facts.action === undoActionId)
    return { verdict: 'needs_approval', explanation: 'Approval is required for every undo of a fix' };
  if (isRevertAction(facts.action) || facts.overridesReason)
    return {
      verdict: 'needs_approval',
      explanation: 'Approval is required because the change may have been deliberate',
    };
  if (facts.warnings || facts.needsConfirmation)
    return { verdict: 'needs_approval', explanation: 'Approval is required because the safety check has a warning' };
  if (policy.resolution_requires_approval)
    return { verdict: 'needs_approval', explanation: 'Approval is required for every plan' };
  if (flags.requires_approval)
    return { verdict: 'needs_approval', explanation: 'Approval is required by the matching policy rule' };
  if (!flags.can_auto_apply)
    return {
      verdict: 'needs_approval',
      explanation: 'Approval is required because the band does not allow auto-apply',
    };
  return { verdict: 'allow', explanation: 'Auto-approved because the band allows auto-apply' };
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
