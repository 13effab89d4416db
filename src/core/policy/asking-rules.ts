// A rule that asks always asks. Like an explicit deny in IAM, it holds wherever it is in the order.
import { alwaysAsks, isAutomatic, type Policy, type PolicyCondition } from '../../contracts/remediation/policy.ts';
import { listConditions } from '../../views/remediation/policy.ts';
import { matchesCondition } from './conditions.ts';
import type { PolicyFacts } from './facts.ts';
import { listReadings } from './readings.ts';

/** Finds the first rule that always asks and matches any reading of a plan. One that cannot be evaluated counts as a match. */
export function findAskingRule(policy: Policy, facts: PolicyFacts): PolicyCondition | undefined {
  const readings = listReadings(facts);
  return listConditions(policy).find(
    (rule) => alwaysAsks(policy, rule) && readings.some((reading) => mayMatch(rule, reading)),
  );
}

/** Finds the first rule that a user could expect to approve a plan, so that a preview can say what overrules it. */
export const findApprovingRule = (policy: Policy, facts: PolicyFacts): PolicyCondition | undefined =>
  listConditions(policy).find((rule) => isAutomatic(policy.bands[rule.band]) && mayMatch(rule, facts));

function mayMatch({ when }: PolicyCondition, facts: PolicyFacts): boolean {
  try {
    return matchesCondition(when, facts, facts.otherActions);
  } catch {
    return true;
  }
}
