import { LRUCache } from 'lru-cache';
import { simulationFlag, toSimulationFlag } from '../../contracts/deployment/simulation.ts';
import type { Policy } from '../../contracts/remediation/policy.ts';
import type { Location } from '../../contracts/tenancy/project.ts';
import { compilePredicate, estimateCompiledBytes, type Predicate } from '../platform/common/cel.ts';
import type { PolicyFacts } from './facts.ts';
import { listByTarget, listOwnActions } from './readings.ts';

/** The fields that conditions can read, with their CEL types. */
export const conditionVariables = {
  incident: { severity: 'string' },
  plan: {
    action: 'string',
    cause: 'string',
    risk: 'string',
    origin: 'string',
    confidence: 'double',
    workloads: 'int',
    replicas: 'int',
    steps: 'int',
    irreversible: 'bool',
  },
  target: { cluster: 'string', namespace: 'string', name: 'string', [simulationFlag]: 'bool' },
};

const compiled = new LRUCache<string, Predicate>({
  // The largest policy must fit, or every evaluation would compile it again.
  maxSize: 82_000_000,
  sizeCalculation: (_, source) => estimateCompiledBytes(source),
  memoMethod: (source) => compilePredicate(source, conditionVariables),
});

/** @throws MendgateError `InvalidInput` if the condition does not pass the type check. */
export const compileCondition = (source: string): Predicate => compiled.memo(source);

/** The most that all conditions of a policy may cost together. Evaluating them takes about 10 milliseconds. */
export const maxPolicyCost = 2_000_000;

/** Estimates the cost of evaluating each condition of a policy once. One that does not compile counts as the limit. */
export function estimatePolicyCost({ conditions, freezes = [], limits = [] }: Policy): number {
  try {
    return [...conditions, ...freezes, ...limits].reduce(
      (sum, { when = 'true' }) => sum + compileCondition(when).cost,
      0,
    );
  } catch {
    return maxPolicyCost;
  }
}

/** Whether a condition holds if `plan.action` has this value. */
type ActionTest = (action: string) => boolean;

/**
 * Whether a condition that holds for an action is about that action. `== 'a'` and `startsWith('a')` are about `a`.
 * `!= 'b'` is not, because it does not name `a` and even holds without an action.
 */
const isAboutAction = (source: string, action: string, holdsFor: ActionTest): boolean =>
  source.includes(action) || !holdsFor('');

/**
 * Applies a condition about one action to a plan with several. It must hold for all of the plan's own actions, or be about
 * one action for which it holds. So `plan.action != 'a'` exempts action `a` together with its effects.
 */
function matchesActions(
  source: string,
  facts: PolicyFacts,
  otherActions: readonly string[],
  holdsFor: ActionTest,
): boolean {
  const ownActions = listOwnActions(facts);
  const matching = [...ownActions, ...otherActions].filter(holdsFor);
  return (
    ownActions.every((action) => matching.includes(action)) ||
    matching.some((action) => isAboutAction(source, action, holdsFor))
  );
}

/**
 * Evaluates a condition in the plan's own location.
 *
 * @param otherActions - Further actions that the condition may select. Pass them only where a match restricts the plan.
 * @throws MendgateError `InvalidInput` if it cannot be evaluated.
 */
export const matchesCondition = (source: string, facts: PolicyFacts, otherActions: readonly string[] = []): boolean =>
  matchesActions(source, facts, otherActions, (action) =>
    compileCondition(source).test(toVariables({ ...facts, action })),
  );

function toVariables(facts: PolicyFacts) {
  const { severity, action, cause, risk, origin = 'rules', confidence, irreversible = false } = facts;
  const { workloads, replicas = 0, steps = 1, cluster = '', namespace = '', name = '', isSimulated } = facts;
  const size = { workloads: BigInt(workloads), replicas: BigInt(replicas), steps: BigInt(steps) };
  return {
    incident: { severity },
    plan: { action, cause, risk, origin, confidence, irreversible, ...size },
    target: { cluster, namespace, name, ...toSimulationFlag(isSimulated) },
  };
}

/**
 * Evaluates a condition for one action, without the facts that a caller selected. In CEL, a missing field is an error,
 * which `&&` and `||` ignore if their other side decides the result.
 *
 * @returns Undefined if the result depends on those facts, or the condition fails.
 */
function testWithoutChosenFacts(source: string, facts: PolicyFacts, action: string): boolean | undefined {
  const { chosen, isSimulated } = facts;
  try {
    const condition = compileCondition(source);
    if (chosen && condition.testsPresence) return undefined;
    return condition.test({
      ...toVariables({ ...facts, action }),
      ...(chosen && { incident: {} }),
      ...(chosen?.hasChosenTarget && { target: toSimulationFlag(isSimulated) }),
    });
  } catch {
    return undefined;
  }
}

/** Whether a condition matches a plan whatever a caller selected. */
export function matchesWithoutChosenFacts(source: string, facts: PolicyFacts): boolean {
  const test = (action: string) => testWithoutChosenFacts(source, facts, action);
  const isDecided = listOwnActions(facts).every((action) => test(action) !== undefined);
  return isDecided && matchesActions(source, facts, [], (action) => test(action) ?? true);
}

/**
 * Whether a freeze or limit applies to any effect of a plan. It does if its condition fails or depends on a fact that a
 * caller selected.
 */
export function appliesTo({ when }: { when?: string | undefined }, facts: PolicyFacts): boolean {
  if (when === undefined) return true;
  return listByTarget(facts).some((reading) => {
    const mayHoldFor: ActionTest = (action) => testWithoutChosenFacts(when, reading, action) ?? true;
    return matchesActions(when, reading, facts.otherActions ?? [], mayHoldFor);
  });
}

/** Whether a condition can hold for some plan in a cluster or namespace. It can if it fails, or depends on other facts. */
export function mayHoldIn(source: string, target: Location): boolean {
  try {
    return compileCondition(source).test({ incident: {}, plan: {}, target });
  } catch {
    return true;
  }
}

/** Lists what a condition compares. A saved one that no longer compiles has nothing, so that it can be read and repaired. */
export function listComparisons(condition: string) {
  try {
    return compileCondition(condition).comparisons;
  } catch {
    return [];
  }
}
