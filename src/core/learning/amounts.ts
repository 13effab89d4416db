import { findSetting } from '../../contracts/aws/resource-types/registry.ts';
import type { Json } from '../../contracts/common/json.ts';
import { type Instant, secondsBetween } from '../../contracts/common/time.ts';
import type { Amount } from '../../contracts/learning/episode.ts';
import type { ExhaustedFix } from '../../contracts/learning/exhausted-fix.ts';
import type { LearningSettings } from '../../contracts/learning/settings.ts';
import type { FixRecord, Strategy } from '../../contracts/learning/strategy.ts';
import type { Plan } from '../../contracts/remediation/plan.ts';
import type { FieldChange } from '../../contracts/remediation/step.ts';
import { listOwnSteps, unwrapGitStep } from '../../contracts/remediation/step.ts';
import { parseQuantity } from '../../shared/kubernetes/quantity.ts';
import { formatFieldPath } from '../../views/changes/change.ts';

/** Fields whose numbers say how much. A port or a user ID is a number too, but a higher one is not a stronger fix. */
const amountField =
  /\/(?:limits|requests|hard)\/[^/]+$|(?:[rR]eplicas|Seconds|Threshold|[lL]imit|\/desired|\/max|\/size)$/;

/** Lists the fields that a plan changes, or returns undefined if it also does something else. */
function listChanges({ steps }: Plan): FieldChange[] | undefined {
  const changes: FieldChange[] = [];
  for (const step of listOwnSteps({ steps }).map(unwrapGitStep)) {
    if (step.type === 'kubernetes.patch') changes.push(...step.changes);
    else if (step.type === 'aws.change' && 'after' in step.change) {
      const { before, after } = step.change;
      if (typeof after === 'string') return undefined;
      if (typeof before !== 'object' || typeof after !== 'object') changes.push({ path: '/size', before, after });
      else
        for (const field of ['desired', 'max'] as const)
          if (before[field] !== after[field])
            changes.push({ path: `/${field}`, before: before[field], after: after[field] });
    } else if (step.type === 'aws.change' && 'fields' in step.change) {
      for (const { path, before, after } of step.change.fields) {
        if (findSetting(step.ref.kind, path).limits === undefined) return undefined;
        changes.push({ path: `/limits/${formatFieldPath(path)}`, before, after });
      }
    } else if (step.type === 'docker.change' && step.change.action === 'set-memory')
      changes.push({ path: '/limits/memory', before: step.change.before, after: step.change.after });
    else if (step.type !== 'kubernetes.delete') return undefined;
  }
  return changes;
}

const compare = (a: Json | undefined, b: Json | undefined): number =>
  Math.sign(Number((parseQuantity(a) ?? 0n) - (parseQuantity(b) ?? 0n)));

/** Returns the amounts that a plan raises or lowers, or undefined unless that is all that it changes. */
export function listAmounts(plan: Plan): Amount[] | undefined {
  const changes = listChanges(plan) ?? [];
  const isAmount = ({ path, before, after }: FieldChange) =>
    amountField.test(path) && parseQuantity(before) !== undefined && parseQuantity(after) !== undefined;
  if (changes.length === 0 || !changes.every(isAmount)) return undefined;
  return changes.map(({ path, before, after }) => ({
    path,
    value: String(after),
    isRaised: compare(after, before) > 0,
  }));
}

/** A fix that only changed amounts. */
export type AmountFix = FixRecord & { amounts: Amount[] };

/**
 * Lists the fixes of a resource that took effect and were not enough, oldest first. A later fix that worked ends that
 * outage, and old failures are about another workload in all but name, so neither counts.
 */
export function listInsufficientFixes(
  strategies: readonly Strategy[],
  { halfLifeDays }: LearningSettings,
  now: Instant,
): AmountFix[] {
  const results = strategies
    .flatMap(({ fixes }) => fixes)
    .flatMap((fix) => (fix.last ? [{ fix, ...fix.last }] : []))
    .filter(({ at }) => secondsBetween(at, now) < halfLifeDays * 86_400)
    .sort((a, b) => secondsBetween(b.at, a.at));
  return results.slice(results.findLastIndex(({ worked }) => worked) + 1).flatMap(({ fix, wasInsufficient }) =>
    // A user can take back a lesson, which removes its weight.
    wasInsufficient && fix.amounts && fix.weights.bad > 0.01 ? [{ ...fix, amounts: fix.amounts }] : [],
  );
}

/** Whether `amounts` go in the same direction as those that were `tried`, and no further. */
export const isNoStronger = (amounts: readonly Amount[], tried: readonly Amount[]): boolean =>
  amounts.every(({ path, value, isRaised }) =>
    tried.some(
      (other) =>
        other.path === path && other.isRaised === isRaised && compare(value, other.value) * (isRaised ? 1 : -1) <= 0,
    ),
  );

/** After this many values have failed, the amount is not the problem. */
const maxTriedValues = 3;

type ExhaustedField = Omit<ExhaustedFix, 'cause' | 'object'>;

/** Finds the field that the insufficient fixes have moved in one direction at least three times. */
export function findExhaustedField(fixes: readonly AmountFix[]): ExhaustedField | undefined {
  const tried = fixes.flatMap(({ amounts, call }) => amounts.map((amount) => ({ ...amount, action: call.id })));
  for (const group of Map.groupBy(tried, ({ path, isRaised }) => `${path} ${isRaised}`).values()) {
    const values = [...new Set(group.map(({ value }) => value))];
    const [first] = group;
    if (first && values.length >= maxTriedValues) return { path: first.path, action: first.action, values };
  }
  return undefined;
}

/** Says what the failures show, as a clause. */
export function describeExhaustion({ path, values }: ExhaustedField): string {
  const list = `${values.slice(0, -1).join(', ')} and ${values.at(-1)}`;
  return isMemoryLimit(path)
    ? `the memory limits ${list} all failed, which indicates a leak`
    : `the values ${list} of ${path.split('/').at(-1)} all failed, so the cause is elsewhere`;
}

/** Whether a field is a container's memory limit. */
export const isMemoryLimit = (path: string): boolean => path.endsWith('/limits/memory');
