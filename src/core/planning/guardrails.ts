import { undoActionId } from '../../contracts/changes/revert.ts';
import { isRecord, type PatchOp } from '../../contracts/common/json.ts';
import { formatResource } from '../../contracts/common/resource.ts';
import { findCeiling } from '../../contracts/config/ceilings.ts';
import type { Guardrails } from '../../contracts/config/settings.ts';
import { KubeObject } from '../../contracts/kubernetes/core.ts';
import { findProtection, type Protection } from '../../contracts/kubernetes/protection.ts';
import { parseQuantity } from '../../contracts/kubernetes/quantity.ts';
import type { Plan, Target } from '../../contracts/remediation/plan.ts';
import {
  type FieldChange,
  isUserStep,
  type KubernetesStep,
  leaveToUser,
  type PatchStep,
  type PlanStep,
  targetsCluster,
} from '../../contracts/remediation/step.ts';
import { type Action, listRules } from '../actions/action.ts';
import { actions, findAction, listCallParts } from '../actions/registry.ts';
import { assessRisk } from '../actions/risk.ts';
import type { Effect } from '../actions/safety/effects/effects.ts';
import { listEffects, listRemovedPods } from '../actions/safety/effects/effects.ts';
import { listEquivalentActions, listPlanActions } from '../actions/safety/effects/equivalent-actions.ts';
import { toObjectKey, toTargetKey } from '../evidence/format.ts';
import { formatPointer, isJsonEqual } from '../platform/common/json.ts';

/**
 * Checks that the patch and its inverse test the uid first and write exactly the `changes` that approvers see.
 *
 * @returns The first mismatch, or undefined if there is none.
 */
export function findPatchMismatch(operation: PatchStep): Violation | undefined {
  for (const field of ['patch', 'inverse'] as const) {
    const ops = operation[field];
    const guard = ops[0];
    if (guard?.op !== 'test' || guard.path !== '/metadata/uid' || guard.value !== operation.uid)
      return { field, found: 'missing the uid test', allowed: 'a patch that tests the uid first' };
    const side = field === 'patch' ? 'after' : 'before';
    const writes = ops.filter((op) => op.op !== 'test');
    for (const op of writes)
      if (!isDeclaredWrite(op, operation, ops, side))
        return { field, found: op.path, allowed: 'the fields of `changes`' };
    for (const change of operation.changes)
      if (!writes.some((op) => covers(op.path, change.path)))
        return { field, found: `missing ${change.path}`, allowed: 'every field of `changes`' };
  }
  return undefined;
}

type Side = 'before' | 'after';
const covers = (path: string, field: string): boolean => `${field}/`.startsWith(`${path}/`);

function isDeclaredWrite(op: PatchOp, operation: PatchStep, ops: readonly PatchOp[], side: Side): boolean {
  if (op.op === 'test') return true;
  if (op.op !== 'remove') return containsOnlyChanges(op.value, op.path, operation.changes, side);
  if (operation.changes.some((change) => change.path === op.path && change[side] === undefined)) return true;
  // A parent can be removed only if a test proves that it contains nothing but the changed fields.
  const tested = ops.find((other) => other.op === 'test' && other.path === op.path);
  const other = side === 'before' ? 'after' : 'before';
  return tested?.op === 'test' && containsOnlyChanges(tested.value, op.path, operation.changes, other);
}

/** Whether a value consists only of the changed fields' values. */
function containsOnlyChanges(value: unknown, path: string, changes: readonly FieldChange[], side: Side): boolean {
  const change = changes.find((candidate) => candidate.path === path);
  if (change !== undefined) return change[side] !== undefined && isJsonEqual(value, change[side]);
  if (!isRecord(value)) return false;
  const entries = Object.entries(value);
  return (
    entries.length > 0 &&
    entries.every(([key, inner]) => containsOnlyChanges(inner, path + formatPointer([key]), changes, side))
  );
}

/** A field of a plan, its value and what is allowed. */
interface Violation {
  field: string;
  /** Its name in a sentence, if it is a field of the target. */
  label?: string | undefined;
  found: string;
  allowed: string;
}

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

const toViolation = (field: string, found: unknown, allowed: string): Violation => ({
  field,
  found: String(found),
  allowed,
});
const changesCluster = (step: PlanStep): step is KubernetesStep => step.type.startsWith('kubernetes.');

function findDraftViolation({ action: { id, risk, params }, steps, target }: Plan, guardrails: Guardrails) {
  const action = findAction(id);
  if (action === undefined) return toViolation('action.id', id, 'only actions in the catalog');
  if (risk !== assessRisk(action, steps)) return toViolation('action.risk', risk, assessRisk(action, steps));
  if (steps.length > guardrails.maxOperations)
    return toViolation('operations', steps.length, `${guardrails.maxOperations} at most`);
  const editsAnyField = listCallParts({ id, params }, target).some((part) => part.action.verbForAnyKind !== undefined);
  for (const [index, step] of steps.entries()) {
    if (!changesCluster(step)) continue;
    const violation = findScopeViolation(step, action, params, target) ?? findContentViolation(step, editsAnyField);
    if (violation !== undefined) return { ...violation, field: `operations.${index}.${violation.field}` };
  }
  return undefined;
}

function findScopeViolation(
  { type, ref, byUser }: KubernetesStep,
  action: Action,
  params: Plan['action']['params'],
  target: Target,
): Violation | undefined {
  const kind = type === 'kubernetes.evict' ? 'Pod' : ref.kind;
  const verbs = listCallParts({ id: action.id, params }, target).flatMap((part) => [
    ...listRules(part.action, part.target.kind).flatMap((rule) => (rule.kind === kind ? rule.verbs : [])),
    ...(part.target.kind === kind && part.action.verbForAnyKind ? [part.action.verbForAnyKind] : []),
  ]);
  // The declared writes are those that Mendgate can be granted.
  if (byUser === undefined && !verbs.some((verb) => type === `kubernetes.${verb}`))
    return toViolation('ref.kind', ref.kind, `only the writes that ${action.id} declares`);
  const isRun = type === 'kubernetes.delete' && ref.kind === 'Job' && target.kind === 'CronJob';
  const isChild = (ref.kind === 'Pod' || isRun) && ref.namespace === target.namespace;
  if (action.changesRelatedObjects || isChild || toTargetKey(ref) === toTargetKey(target)) return undefined;
  return toViolation('ref', formatResource(ref), 'the target of the plan');
}

/** What an action for particular kinds may change. */
const editableField = /^\/(?:spec|data|metadata\/annotations)(?:\/|$)/;
/** Many kinds have their content at the top level. No patch may change identity, ownership, finalizers or status. */
const contentField = /^\/(?!(?:apiVersion|kind|status|metadata(?!\/(?:labels|annotations)(?:\/|$)))(?:\/|$))/;

function findContentViolation(step: KubernetesStep, editsAnyField: boolean): Violation | undefined {
  if (step.type === 'kubernetes.create') {
    const manifest = KubeObject.safeParse(step.manifest).data;
    const key = manifest && toObjectKey(manifest);
    return key === toTargetKey(step.ref) ? undefined : toViolation('manifest', key, 'the object that the step names');
  }
  if (step.type !== 'kubernetes.patch') return undefined;
  const forbidden = step.changes.find(({ path }) => !(editsAnyField ? contentField : editableField).test(path));
  const allowed = editsAnyField ? 'only content, labels and annotations' : 'only spec, data and annotations';
  if (forbidden !== undefined) return toViolation('changes', forbidden.path, allowed);
  return findPatchMismatch(step);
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
