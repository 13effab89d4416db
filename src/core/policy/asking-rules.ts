// A rule that asks always asks. Like an explicit deny in IAM, it holds wherever it is in the order.
import {
  alwaysAsks,
  isAutomatic,
  listConditions,
  type Policy,
  type PolicyCondition,
} from '../../contracts/remediation/policy.ts';
import { listByNamespace, listWithoutIncident, matchesCondition, singlesOut } from './conditions.ts';
import type { PolicyFacts } from './facts.ts';

/** Finds the first rule that always asks and matches any effect of a plan. One that cannot be evaluated counts as a match. */
export function findAskingRule(policy: Policy, facts: PolicyFacts): PolicyCondition | undefined {
  const variants = listByNamespace(facts).flatMap((item) => [item, ...listWithoutIncident(item)]);
  return listConditions(policy).find(
    (rule) => alwaysAsks(policy, rule) && variants.some((variant) => mayMatch(rule, variant)),
  );
}

/** Finds the first rule that a user could expect to approve a plan, so that a preview can say what overrules it. */
export const findApprovingRule = (policy: Policy, facts: PolicyFacts): PolicyCondition | undefined =>
  listConditions(policy).find((rule) => isAutomatic(policy.bands[rule.band]) && mayMatch(rule, facts));

/** Completes "Approval is required because". */
export const describeAskingRule = ({ id }: PolicyCondition): string =>
  `the plan matches the rule "${id}", which always asks`;

function mayMatch({ when }: PolicyCondition, facts: PolicyFacts): boolean {
  try {
    return (
      matchesCondition(when, facts) || (facts.otherActions ?? []).some((action) => singlesOut(when, facts, action))
    );
  } catch {
    return true;
  }
}
