import { LRUCache } from 'lru-cache';
import { compilePredicate, estimateCompiledBytes, type Predicate } from '../platform/common/cel.ts';
import type { PolicyFacts } from './facts.ts';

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
  target: { cluster: 'string', namespace: 'string', demo: 'bool' },
};

const compiled = new LRUCache<string, Predicate>({
  // The largest policy must fit, or every evaluation would compile it again.
  maxSize: 82_000_000,
  sizeCalculation: (_, source) => estimateCompiledBytes(source),
  memoMethod: (source) => compilePredicate(source, conditionVariables),
});

/** @throws MendgateError `InvalidInput` if the condition does not pass the type check. */
export const compileCondition = (source: string): Predicate => compiled.memo(source);

/**
 * Evaluates a condition in the plan's own namespace.
 *
 * @throws MendgateError `InvalidInput` if it cannot be evaluated.
 */
export const matchesCondition = (source: string, facts: PolicyFacts): boolean =>
  compileCondition(source).test(toVariables(facts));

function toVariables(facts: PolicyFacts) {
  const { severity, action, cause, risk, origin = 'rules', confidence, irreversible = false } = facts;
  const { workloads, replicas = 0, steps = 1, cluster = '', namespace = '', demo } = facts;
  const size = { workloads: BigInt(workloads), replicas: BigInt(replicas), steps: BigInt(steps) };
  return {
    incident: { severity },
    plan: { action, cause, risk, origin, confidence, irreversible, ...size },
    target: { cluster, namespace, demo },
  };
}

/**
 * Evaluates a condition without the facts that a caller selected. In CEL, a missing field is an error, which `&&` and
 * `||` ignore if their other side decides the result.
 *
 * @returns Undefined if the result depends on those facts, or the condition fails.
 */
export function matchesWithoutChosenFacts(source: string, facts: PolicyFacts): boolean | undefined {
  const variables = toVariables(facts);
  const { chosen, demo } = facts;
  try {
    const condition = compileCondition(source);
    if (chosen && condition.testsPresence) return undefined;
    return condition.test({
      ...variables,
      ...(chosen && { incident: {} }),
      ...(chosen?.hasChosenTarget && { target: { demo } }),
    });
  } catch {
    return undefined;
  }
}

/**
 * Whether a freeze or limit applies in any namespace that the plan changes. It does if its condition fails or depends on
 * a fact that a caller selected.
 */
export function appliesTo({ when }: { when?: string | undefined }, facts: PolicyFacts): boolean {
  if (when === undefined) return true;
  const others = (facts.otherNamespaces ?? []).map((namespace) => ({ ...facts, namespace }));
  return [facts, ...others].some((item) => matchesWithoutChosenFacts(when, item) ?? true);
}
