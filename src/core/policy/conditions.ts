import { LRUCache } from 'lru-cache';
import { Severity } from '../../contracts/alerts/alert.ts';
import { simulationFlag, toSimulationFlag } from '../../contracts/deployment/simulation.ts';
import type { Policy } from '../../contracts/remediation/policy.ts';
import { compilePredicate, estimateCompiledBytes, type Predicate } from '../platform/common/cel.ts';
import { defaultSeverity, type PolicyFacts } from './facts.ts';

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

/**
 * Evaluates a condition in the plan's own namespace.
 *
 * @throws MendgateError `InvalidInput` if it cannot be evaluated.
 */
export const matchesCondition = (source: string, facts: PolicyFacts): boolean =>
  testOwnActions(facts, (item) => compileCondition(source).test(toVariables(item)));

/**
 * Tests a plan that may have several action names. A condition that selects any of them holds, and one that makes an
 * exception for any of them does not, so the result is the same whichever name the plan shows.
 */
function testOwnActions(facts: PolicyFacts, test: (facts: PolicyFacts) => boolean): boolean {
  if (facts.sameActions === undefined) return test(facts);
  const results = [facts.action, ...facts.sameActions].map((action) => test({ ...facts, action }));
  const holdsForOthers = test({ ...facts, action: '' });
  return holdsForOthers ? results.every(Boolean) : results.some(Boolean);
}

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
    return testOwnActions(facts, (item) =>
      condition.test({
        ...toVariables(item),
        ...(chosen && { incident: {} }),
        ...(chosen?.hasChosenTarget && { target: toSimulationFlag(isSimulated) }),
      }),
    );
  } catch {
    return undefined;
  }
}

/**
 * Whether a condition singles out one of the other actions that a plan amounts to. One that holds for any action, such
 * as `plan.action != 'change.revert'`, does not: it is about the plan's own action, and its exception must keep working.
 */
export function singlesOut(source: string, facts: PolicyFacts, action: string, test = matchesCondition): boolean {
  const { sameActions: _, ...alone } = facts;
  return test(source, { ...alone, action }) && (source.includes(action) || !test(source, { ...alone, action: '' }));
}

/** Lists the facts of a plan once for each namespace that it changes, beginning with its own. */
export const listByNamespace = (facts: PolicyFacts): PolicyFacts[] => [
  facts,
  ...(facts.otherNamespaces ?? []).map((namespace) => ({ ...facts, namespace })),
];

/** Lists the facts that a plan could have had without those that a caller selected, perhaps to avoid a strict rule. */
export function listWithoutIncident(facts: PolicyFacts): PolicyFacts[] {
  const { chosen } = facts;
  if (chosen === undefined) return [];
  const target = chosen.hasChosenTarget && { cluster: '', namespace: '' };
  const severities = chosen.severity === 'replaced' ? Severity.options : [defaultSeverity];
  return severities.map((severity) => ({ ...facts, ...target, severity }));
}

/**
 * Whether a freeze or limit applies to any effect of a plan. It does if its condition fails or depends on a fact that a
 * caller selected.
 */
export function appliesTo({ when }: { when?: string | undefined }, facts: PolicyFacts): boolean {
  if (when === undefined) return true;
  const mayMatch = (source: string, item: PolicyFacts) => matchesWithoutChosenFacts(source, item) ?? true;
  return listByNamespace(facts).some(
    (item) => mayMatch(when, item) || facts.otherActions?.some((action) => singlesOut(when, item, action, mayMatch)),
  );
}
