// Several actions can make the same change. To an approver and to a rule, they are one plan.
import { copyAsJson } from '../../contracts/common/json.ts';
import { listAllSteps, type Plan } from '../../contracts/remediation/plan.ts';
import { type PlanStep, unwrapGitStep } from '../../contracts/remediation/step.ts';
import { toTargetKey } from '../evidence/format.ts';
import { hashJson } from '../platform/store/hash.ts';

/** Returns what a step writes, without the source of its values and the order of its fields. */
function toWrite(step: PlanStep): unknown {
  if (step.type !== 'kubernetes.patch') return { ...step, source: undefined, fieldSources: undefined };
  return [toTargetKey(step.ref), Object.fromEntries(step.changes.map(({ path, after }) => [path, { after }]))];
}

/** Identifies everything that a plan writes. It is undefined for a plan that still needs a value. */
export function hashWrites(plan: Plan): string | undefined {
  const writes = listAllSteps(plan)
    .filter(({ type }) => type !== 'git.keep')
    .map(unwrapGitStep)
    .map(toWrite);
  return writes.length === 0 ? undefined : hashJson(copyAsJson({ writes })).slice(0, 20);
}

/** Of several findings whose plans make the same writes, keeps only the first. One without a complete plan is kept. */
export function omitRepeatedWrites<T>(findings: readonly T[], getPlan: (finding: T) => Plan | undefined): T[] {
  const hashes = findings.map(getPlan).map((plan) => plan && hashWrites(plan));
  return findings.filter((_, index) => hashes[index] === undefined || hashes.indexOf(hashes[index]) === index);
}

const toParts = ({ action, pattern: cause, confidence, parts = [] }: Plan) =>
  [{ action: action.id, risk: action.risk }, ...parts].map((part) => ({ cause, confidence, ...part }));

/**
 * Keeps the first of the plans with identical writes, with its own origin, risk and warnings. It also gets the names of
 * the others, what rules can test of them, and what an LLM said about any of them.
 */
export function mergeIdenticalPlans(plans: readonly Plan[]): Plan[] {
  return [...Map.groupBy(plans, (plan) => hashWrites(plan) ?? plan).values()].flatMap((group) => {
    const [first, ...others] = group;
    if (first === undefined) return [];
    const opinions = group.flatMap(({ opinion }) => opinion ?? []);
    const opinion = opinions.find(({ verdict }) => verdict === 'recommended') ?? opinions[0];
    // A remembered fix never runs by itself, so its name must not let another plan do so.
    const derived = group.filter(({ strategy }) => strategy?.reason !== 'remembered');
    const sameAs = [...new Set(derived.map(({ action }) => action.id))].filter((id) => id !== first.action.id);
    const parts = [...(first.parts ?? []), ...others.flatMap(toParts)];
    return {
      ...first,
      ...(parts.length > 0 && { parts }),
      ...(opinion && { opinion }),
      ...(sameAs.length > 0 && { sameAs }),
    };
  });
}
