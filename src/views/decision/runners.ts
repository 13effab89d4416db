import type { Plan } from '../../contracts/remediation/plan.ts';
import type { OperationRecord } from '../../contracts/remediation/remediation.ts';
import { isSuggested, isUserStep } from '../../contracts/remediation/step.ts';

/**
 * Says which users ran the steps of a plan, as in "run by ada". A change that nobody reported was made by "a user".
 *
 * @param operations - The operations of this plan.
 * @returns Undefined if no user has run a step.
 */
export function describeRunners(plan: Plan, operations: readonly OperationRecord[]): string | undefined {
  const own = operations.filter(
    ({ step, direction, outcome }) => direction === 'forward' && outcome === 'done' && isUserStep(plan.steps[step]),
  );
  if (own.length === 0) return undefined;
  const users = new Set(own.flatMap(({ output: { ranBy } }) => (typeof ranBy === 'string' ? ranBy : [])));
  return `${isSuggested(plan) ? 'run' : 'partly run'} by ${[...users].join(' and ') || 'a user'}`;
}
