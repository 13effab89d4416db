import { undoActionId } from '../../contracts/changes/revert.ts';
import type { Guardrails } from '../../contracts/config/settings.ts';
import type { Plan, Target } from '../../contracts/remediation/plan.ts';
import { isUserStep, leaveToUser, type PlanStep, targetsCluster } from '../../contracts/remediation/step.ts';
import { findCeiling } from '../../shared/config/ceilings.ts';
import { findProtection, type Protection } from '../../shared/kubernetes/protection.ts';
import { parseQuantity } from '../../shared/kubernetes/quantity.ts';
import { formatResource } from '../../views/common/resource.ts';
import { actions, findAction } from '../actions/registry.ts';
import { assessRisk } from '../actions/risk.ts';
import type { Effect } from '../actions/safety/effects/effects.ts';
import { listEffects, listRemovedPods } from '../actions/safety/effects/effects.ts';
import { listEquivalentActions, listPlanActions } from '../actions/safety/effects/equivalent-actions.ts';
import { findContentViolation } from './consistency/content.ts';
import { findScopeViolation } from './consistency/scope.ts';
import { toViolation, type Violation } from './consistency/violation.ts';

/** Success, or the first violation. */
export type GuardrailResult = { ok: true } | { ok: false; field: string; found: string; message: string };

/**
 * Checks the effects of any plan against an owner's limits. Disabled actions and the largest values apply to every step.
 * Only a user's step may change a protected namespace, or what Mendgate is never permitted to write.
 *
 * @param ownNamespace - That of Mendgate's ServiceAccounts in the plan's cluster.
 */
export function checkGuardrails(plan: Plan, guardrails: Guardrails, ownNamespace?: string): GuardrailResult {
  const own = [...plan.steps, ...(plan.finalSteps ?? [])].filter((step) => !isUserStep(step));
  for (const step of own) {
    const protection = findStepProtection(step, ownNamespace);
    if (protection === undefined) continue;
    const message = `Mendgate never changes ${protection.name}, and no setting allows it. A user must run "${step.title}".`;
    return { ok: false, field: 'ref', found: formatResource(step.ref), message };
  }
  const [namespace] = own.flatMap((step) => findProtectedNamespace(step, plan, guardrails) ?? []);
  if (namespace !== undefined) return toResult(toViolation('namespace', namespace, 'only unprotected namespaces'));
  const ungranted = own.filter(targetsCluster).find(({ ref }) => !isGrantable(ref));
  if (ungranted !== undefined)
    return toResult(toViolation('ref.kind', ungranted.ref.kind, 'only a user to change this kind'));
  const disabled = listPlanActions(plan).find((id) => guardrails.disabledActions.includes(id));
  if (disabled !== undefined) return refuseDisabledAction(disabled, plan);
  const effects = listEffects(plan);
  const evictions = effects.filter(({ type }) => type === 'evict').length;
  if (evictions > guardrails.maxEvictions)
    return toResult(toViolation('evictions', evictions, `${guardrails.maxEvictions} at most`));
  return toResult(effects.flatMap((effect) => findExcessiveValue(effect, guardrails) ?? [])[0]);
}

/** Checks that the steps which an action has drafted leave to Mendgate only the writes that it declares, and are not too many. */
export const checkDraftedSteps = (plan: Plan, guardrails: Guardrails): GuardrailResult =>
  toResult(findDraftViolation(plan, guardrails));

/** Leaves to a user each step that writes a protected object, or has an effect in a protected namespace. */
export const leaveProtectedSteps = (plan: Plan, guardrails: Guardrails, ownNamespace?: string): Plan => ({
  ...plan,
  steps: plan.steps.map((step) => {
    const protection = findStepProtection(step, ownNamespace);
    // No grant would help, so this reason replaces any other.
    if (protection !== undefined) return { ...step, byUser: { reason: `it never changes ${protection.name}` } };
    const namespace = findProtectedNamespace(step, plan, guardrails);
    return namespace === undefined ? step : leaveToUser(step, `namespace ${namespace} is protected`);
  }),
});

/** A kind is granted by name only in namespaces, so a cluster-scoped one needs an action group. */
const isGrantable = ({ kind, namespace }: Target): boolean =>
  namespace !== undefined || actions.some(({ rules }) => rules.some((rule) => rule.kind === kind));

function findStepProtection(step: PlanStep, ownNamespace: string | undefined): Protection | undefined {
  const written = targetsCluster(step) ? [step.ref, ...listRemovedPods({ steps: [step] })] : [];
  return written.flatMap((ref) => findProtection(ref, ownNamespace) ?? [])[0];
}

function refuseDisabledAction(id: string, { action }: Plan): GuardrailResult {
  const subject = id === action.id ? `the action ${id}` : `the plan has the effect of the action ${id}, which`;
  const message = `${subject} is disabled by disabledActions in the guardrails setting. Choose another fix, or ask an owner to enable the action.`;
  return { ok: false, field: 'action', found: id, message };
}

function toResult(violation: Violation | undefined): GuardrailResult {
  if (violation === undefined) return { ok: true };
  const { field, label = field, found, allowed } = violation;
  const message = `${label} is ${found}; the guardrail allows ${allowed}. Change the plan, or ask an owner to change the guardrail.`;
  return { ok: false, field, found, message };
}

/** Finds a protected namespace in which a step of a plan has an effect that no exception covers. */
export function findProtectedNamespace(step: PlanStep, plan: Plan, guardrails: Guardrails): string | undefined {
  // An undo is allowed wherever its fix was.
  const own = [plan.action.id, ...(plan.action.id === undoActionId ? [plan.action.params.action] : [])];
  const effects = listEffects({ steps: [step] }).map((effect) => ({
    ...effect.resource,
    ids: listEquivalentActions(effect),
  }));
  const isCovered = (namespace: string, ids: readonly string[]) =>
    guardrails.protectedNamespaceExceptions.some(
      (item) => item.namespace === namespace && item.actions.some((id) => own.includes(id) || ids.includes(id)),
    );
  return effects.find(
    ({ namespace = '', ids }) => guardrails.protectedNamespaces.includes(namespace) && !isCovered(namespace, ids),
  )?.namespace;
}

function findDraftViolation({ action: { id, risk, params }, steps, target }: Plan, guardrails: Guardrails) {
  const action = findAction(id);
  if (action === undefined) return toViolation('action.id', id, 'only actions in the catalog');
  if (risk !== assessRisk(action, steps)) return toViolation('action.risk', risk, assessRisk(action, steps));
  if (steps.length > guardrails.maxOperations)
    return toViolation('operations', steps.length, `${guardrails.maxOperations} at most`);
  for (const [index, step] of steps.entries()) {
    const violation = findScopeViolation(step, { id, params, target }) ?? findContentViolation(step);
    if (violation !== undefined) return { ...violation, field: `operations.${index}.${violation.field}` };
  }
  return undefined;
}

/** A value that an effect does not raise is allowed. */
function findExcessiveValue({ field }: Effect, guardrails: Guardrails): Violation | undefined {
  const ceiling = field && findCeiling(field.schema, guardrails);
  if (field?.after === undefined || ceiling === undefined) return undefined;
  const { label, limit, unit = '' } = ceiling;
  const amount = parseQuantity(field.after + unit);
  const isWithin = (bound: unknown) => amount !== undefined && amount <= (parseQuantity(bound) ?? -1n);
  if (isWithin(`${field.before}${unit}`) || isWithin(limit)) return undefined;
  return { ...toViolation(field.id, field.after + unit, `${limit} at most`), label };
}
