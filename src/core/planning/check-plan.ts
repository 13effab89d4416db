import type { Guardrails } from '../../contracts/config/settings.ts';
import type { Plan } from '../../contracts/remediation/plan.ts';
import type { SafetyWarning } from '../../contracts/remediation/safety.ts';
import type { PlanStep } from '../../contracts/remediation/step.ts';
import { isRestored, isTrusted } from '../../contracts/remediation/value-source.ts';
import type { ActionRefusal } from '../actions/action.ts';
import { checkSafety } from '../actions/safety/check-safety.ts';
import type { KnownFault } from '../actions/safety/effect.ts';
import { listEffects } from '../actions/safety/effects/effects.ts';
import type { SafetyRule } from '../actions/safety/rule.ts';
import { toTargetKey } from '../evidence/format.ts';
import type { ClusterState } from '../evidence/types.ts';
import { checkGuardrails, findProtectedNamespace } from './guardrails.ts';

/** What a plan is checked against. */
export interface CheckContext {
  cluster: ClusterState;
  guardrails: Guardrails;
  /** All findings of the incident, including those that the plan is not for. */
  findings?: readonly KnownFault[] | undefined;
}

/** A plan with what its approver must know and confirm. With `advice`, a clause, the rules do not recommend it. */
export interface CheckedPlan {
  plan: Plan;
  advice?: string | undefined;
}

/** Why a plan must not run. */
export interface CheckRefusal extends ActionRefusal {
  /** `misplaced` means that the change is sound, but must be made in the resource of the object's operator. */
  is: 'misplaced' | 'restricted' | 'unsafe';
}

/**
 * Checks a plan's effects against the safety rules and the guardrails. Every plan passes this when it is made, and again
 * before it runs, whoever proposed it. A new value that is known to lose data or open access makes its risk high.
 *
 * @param rules - By default, all safety rules.
 */
export function checkPlan(
  plan: Plan,
  { cluster, guardrails, findings }: CheckContext,
  rules?: readonly SafetyRule[],
): CheckedPlan | CheckRefusal {
  const { refusals, warnings: found, advice, notes, lossy } = checkSafety({ plan, cluster, findings }, rules);
  const [refusal] = refusals;
  if (refusal !== undefined) {
    // The change is then described as advice, which nobody confirms.
    const isSound = refusals.length === 1 && !found.some(({ needsConfirmation }) => needsConfirmation);
    return { refused: refusal.message, is: refusal.rule === 'operator' && isSound ? 'misplaced' : 'unsafe' };
  }
  const check = checkGuardrails(plan, guardrails, cluster.ownNamespace);
  if (!check.ok) return { refused: check.message, is: 'restricted' };

  const warnings = [...found, ...(rules ? [] : warnOfProtectedNamespaces(plan, guardrails, cluster))];
  const toConfirm = warnings.filter(({ needsConfirmation }) => needsConfirmation).map(({ message }) => message);
  const isLossy = ({ effect, ref }: PlanStep) =>
    effect === 'reversible' && lossy.some((resource) => toTargetKey(resource) === toTargetKey(ref));
  const { warnings: _warnings, toConfirm: _toConfirm, notes: _notes, ...rest } = plan;
  const hasNewValue = listEffects(plan).some(({ field, source }) => field && !isTrusted(source) && !isRestored(source));
  // A rollback ends an outage, but it does not bring back data or undo a disclosure.
  const isLasting = lossy.length > 0 || warnings.some(({ rule, isDanger }) => rule === 'access' && isDanger);
  const raisesRisk = hasNewValue && isLasting && plan.action.risk !== 'critical';
  const checked: Plan = {
    ...rest,
    ...(raisesRisk && { action: { ...plan.action, risk: 'high' } }),
    steps: plan.steps.map((step) => (isLossy(step) ? { ...step, effect: 'lossy' } : step)),
    ...(warnings.length > 0 && { warnings }),
    ...(toConfirm.length > 0 && { toConfirm }),
    ...(notes.length > 0 && { notes }),
  };
  return { plan: checked, advice };
}

/** No change in a protected namespace is routine, even though a user makes it. */
function warnOfProtectedNamespaces(
  plan: Plan,
  guardrails: Guardrails,
  { ownNamespace }: ClusterState,
): SafetyWarning[] {
  const rule = 'protected-namespace';
  const isOwn = ownNamespace && listEffects(plan).some(({ resource }) => resource.namespace === ownNamespace);
  const message = `Namespace ${ownNamespace} is Mendgate's own, so the change can stop Mendgate or alter what it may do.`;
  const namespaces = new Set(plan.steps.flatMap((step) => findProtectedNamespace(step, plan, guardrails) ?? []));
  const warnings = [...namespaces].map((namespace) => ({
    rule,
    message: `Other workloads may depend on what runs in the protected namespace ${namespace}.`,
  }));
  return isOwn ? [{ rule, message, isDanger: true }, ...warnings] : warnings;
}

/**
 * Says why an approved plan must be planned again: a refusal, or a kind of warning or confirmation that its approver has
 * not seen. They are compared by rule, because they name pods and counts that change all the time.
 */
export function findNewObjection(
  result: CheckedPlan | CheckRefusal,
  approved: Pick<Plan, 'warnings'>,
): string | undefined {
  if ('refused' in result) return `the safety check now refuses the plan: ${result.refused}`;
  const isSeen = ({ rule, needsConfirmation, isDanger, isReviewed }: SafetyWarning) =>
    approved.warnings?.some(
      (other) =>
        other.rule === rule &&
        (other.needsConfirmation || !needsConfirmation) &&
        (other.isDanger || !isDanger) &&
        (isReviewed || !other.isReviewed),
    );
  const warning = result.plan.warnings?.find((item) => !isSeen(item));
  return warning && `the safety check has a new warning, so the plan needs a new approval: ${warning.message}`;
}
