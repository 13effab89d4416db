import { LRUCache } from 'lru-cache';
import { simulationFlag, toSimulationFlag } from '../../contracts/deployment/simulation.ts';
import type { Policy } from '../../contracts/remediation/policy.ts';
import { compilePredicate, estimateCompiledBytes, type Predicate } from '../platform/common/cel.ts';
import type { PolicyFacts } from './facts.ts';
import { listByLocation } from './readings.ts';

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
  target: { cluster: 'string', namespace: 'string', [simulationFlag]: 'bool' },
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

/** Evaluates a condition for one reading of a plan. */
type Test = (reading: PolicyFacts) => boolean;

/** Stands for all the actions that a condition does not name. */
const unnamedAction = '';

/**
 * Applies a condition about one action to a plan with several. It matches in two cases:
 *
 * - It holds under all of the plan's own names. So `plan.action != 'a'` exempts action `a` together with its effects.
 * - It selects one of the actions, as `plan.action == 'a'` and `plan.action.startsWith('a')` do.
 */
function matchesActions(source: string, facts: PolicyFacts, otherActions: readonly string[], test: Test): boolean {
  const ownActions = [facts.action, ...(facts.sameActions ?? [])];
  const holdsFor = (action: string) => test({ ...facts, action });
  const matching = [...ownActions, ...otherActions].filter(holdsFor);
  if (ownActions.every((action) => matching.includes(action))) return true;
  return matching.some((action) => source.includes(action) || !holdsFor(unnamedAction));
}

/**
 * Evaluates a condition in the plan's own location.
 *
 * @param otherActions - Further actions that the condition may select. Pass them only where a match restricts the plan.
 * @throws MendgateError `InvalidInput` if it cannot be evaluated.
 */
export const matchesCondition = (source: string, facts: PolicyFacts, otherActions: readonly string[] = []): boolean =>
  matchesActions(source, facts, otherActions, (reading) => compileCondition(source).test(toVariables(reading)));

function toVariables(facts: PolicyFacts) {
  const { severity, action, cause, risk, origin = 'rules', confidence, irreversible = false } = facts;
  const { workloads, replicas = 0, steps = 1, cluster = '', namespace = '', isSimulated } = facts;
  const size = { workloads: BigInt(workloads), replicas: BigInt(replicas), steps: BigInt(steps) };
  return {
    incident: { severity },
    plan: { action, cause, risk, origin, confidence, irreversible, ...size },
    target: { cluster, namespace, ...toSimulationFlag(isSimulated) },
  };
}

/**
 * Evaluates a condition without the facts that a caller selected. In CEL, a missing field is an error, which `&&` and
 * `||` ignore if their other side decides the result.
 *
 * @returns Undefined if the result depends on those facts, or the condition fails.
 */
export function matchesWithoutChosenFacts(source: string, facts: PolicyFacts): boolean | undefined {
  const { chosen, isSimulated } = facts;
  try {
    const condition = compileCondition(source);
    if (chosen && condition.testsPresence) return undefined;
    return matchesActions(source, facts, [], (reading) =>
      condition.test({
        ...toVariables(reading),
        ...(chosen && { incident: {} }),
        ...(chosen?.hasChosenTarget && { target: toSimulationFlag(isSimulated) }),
      }),
    );
  } catch {
    return undefined;
  }
}

/**
 * Whether a freeze or limit applies to any effect of a plan. It does if its condition fails or depends on a fact that a
 * caller selected.
 */
export function appliesTo({ when }: { when?: string | undefined }, facts: PolicyFacts): boolean {
  if (when === undefined) return true;
  const mayHold: Test = (reading) => matchesWithoutChosenFacts(when, { ...reading, sameActions: [] }) ?? true;
  return listByLocation(facts).some((reading) => matchesActions(when, reading, facts.otherActions ?? [], mayHold));
}
