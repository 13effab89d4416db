import type { Policy } from '../../contracts/remediation/policy.ts';

const firstDefault = [
  'fix.undo',
  'job.delete',
  'job.recreate',
  'node.drain',
  'pod.delete',
  'pod.evict',
  'pvc.expand',
  'pvc.set-class',
  'rds.grow-storage',
  'runbook.*',
  'sqs.redrive',
];
const earlierDefaults = [firstDefault, [...firstDefault, 'command.run', 'object.delete']];

/** Whether a list is one with which the default policy of an earlier release named all of its irreversible actions. */
export const isEarlierDefaultList = (listed: readonly string[]): boolean =>
  earlierDefaults.some((all) => new Set(all).symmetricDifference(new Set(listed)).size === 0);

const matchesAction = (pattern: string, action: string): boolean =>
  pattern === action || pattern === '*' || (pattern === 'runbook.*' && action.startsWith('runbook.'));

/**
 * Whether a policy exempts the irreversible steps of an action from its rollback requirements. A copy of an earlier default
 * list means all actions, as it did then, unless the policy has `irreversible_actions_except`.
 */
export function mayBeIrreversible(policy: Policy, action: string): boolean {
  const { irreversible_actions: listed = [], irreversible_actions_except: excepted } = policy;
  if (excepted === undefined && isEarlierDefaultList(listed)) return true;
  const isNamed = (patterns: readonly string[] = []) => patterns.some((pattern) => matchesAction(pattern, action));
  return isNamed(listed) && !isNamed(excepted);
}
