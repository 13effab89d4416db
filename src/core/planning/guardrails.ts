import type { PatchOp } from '../../contracts/common/json.ts';
import type { Guardrails } from '../../contracts/config/settings.ts';
import { parseQuantity } from '../../contracts/kubernetes/quantity.ts';
import type { FieldChange, Operation, Plan } from '../../contracts/remediation/plan.ts';
import { formatPointer, isJsonEqual } from './actions/json.ts';
import { findAction } from './actions/registry.ts';

/**
 * Checks that the patch and its inverse test the uid first and write exactly the `changes` that approvers see.
 *
 * @returns The first mismatch, or undefined if there is none.
 */
export function findPatchMismatch(operation: Operation): { field: string; found: string; allowed: string } | undefined {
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

function isDeclaredWrite(op: PatchOp, operation: Operation, ops: readonly PatchOp[], side: Side): boolean {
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
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return false;
  const entries = Object.entries(value);
  return (
    entries.length > 0 &&
    entries.every(([key, inner]) => containsOnlyChanges(inner, path + formatPointer([key]), changes, side))
  );
}

/** Success, or the first violation with the field, its value and what is allowed. */
export type GuardrailResult =
  | { ok: true }
  | { ok: false; field: string; found: string; allowed: string; message: string };

/**
 * Checks a plan against the guardrails. Inspects the operations rather than the action's parameters, so edited and
 * LLM-generated plans get the same checks.
 */
export function checkGuardrails(plan: Plan, guardrails: Guardrails): GuardrailResult {
  const action = findAction(plan.action.id);
  if (action === undefined) return toViolation('action.id', plan.action.id, 'only actions in the catalog');
  if (plan.action.risk !== action.risk) return toViolation('action.risk', plan.action.risk, action.risk);
  if (plan.operations.length > guardrails.maxOperations)
    return toViolation('operations', String(plan.operations.length), `${guardrails.maxOperations} at most`);
  for (const [index, operation] of plan.operations.entries()) {
    const prefix = `operations.${index}`;
    const { kind, namespace, name } = operation.ref;
    if (!action.writes.includes(kind)) return toViolation(`${prefix}.ref.kind`, kind, action.writes.join(' or '));
    if (kind !== plan.target.kind || namespace !== plan.target.namespace || name !== plan.target.name)
      return toViolation(`${prefix}.ref`, `${kind} ${namespace}/${name}`, 'the target of the plan');
    if (namespace === undefined || guardrails.protectedNamespaces.includes(namespace))
      return toViolation(`${prefix}.ref.namespace`, namespace ?? '(none)', 'only unprotected namespaces');
    for (const change of operation.changes) {
      if (!change.path.startsWith('/spec/template/'))
        return toViolation(`${prefix}.changes`, change.path, 'the pod template');
      const memory = findMemoryViolation(change.path, change.before, change.after, guardrails);
      if (memory !== undefined)
        return toViolation(`${prefix}.changes${memory.path}`, memory.found, `${guardrails.maxMemoryLimit} at most`);
    }
    const mismatch = findPatchMismatch(operation);
    if (mismatch !== undefined) return toViolation(`${prefix}.${mismatch.field}`, mismatch.found, mismatch.allowed);
  }
  return { ok: true };
}

const toViolation = (field: string, found: string, allowed: string): GuardrailResult => ({
  ok: false,
  field,
  found,
  allowed,
  message: `${field} is ${found}; the guardrail allows ${allowed}. Change the plan, or ask an owner to change the guardrail.`,
});

/**
 * Finds a memory limit anywhere in a change that exceeds the maximum. Limits that the change does not raise are
 * allowed.
 */
function findMemoryViolation(
  path: string,
  before: unknown,
  after: unknown,
  guardrails: Guardrails,
): { path: string; found: string } | undefined {
  const maxLimit = parseQuantity(guardrails.maxMemoryLimit);
  const old = new Map(listMemoryLimits(path, before));
  for (const [limitPath, value] of listMemoryLimits(path, after)) {
    const limit = parseQuantity(value);
    const previous = parseQuantity(old.get(limitPath));
    if (limit !== undefined && previous !== undefined && limit <= previous) continue;
    if (limit === undefined || maxLimit === undefined || limit > maxLimit)
      return { path: limitPath, found: String(value) };
  }
  return undefined;
}

function listMemoryLimits(path: string, value: unknown): [path: string, limit: unknown][] {
  if (path.endsWith('/limits/memory')) return value === undefined ? [] : [[path, value]];
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([key, inner]) => listMemoryLimits(`${path}/${key}`, inner));
}
