import type { Severity } from '../../contracts/alerts/alert.ts';
import type { Origin, Risk } from '../../contracts/remediation/plan.ts';
import type {
  BandFlags,
  Policy,
  PolicyCondition,
  PolicyDecision,
  SettingRef,
} from '../../contracts/remediation/policy.ts';

/** The facts about a plan that policy conditions can test. */
export interface PolicyFacts {
  /** Defaults to `rules`. */
  origin?: Origin;
  severity: Severity;
  risk: Risk;
  action: string;
  cause: string;
  namespace?: string;
  demo: boolean;
  confidence: number;
  workloads: number;
  hasRollback: boolean;
  dryRunPassed: boolean;
}

/**
 * Evaluates a policy. The first matching condition selects a band, and the band's flags determine the verdict.
 *
 * @param by - The policy document and version, recorded in the decision.
 */
export function evaluatePolicy(policy: Policy, facts: PolicyFacts, by: SettingRef): PolicyDecision {
  const condition = policy.order
    .map((id) => policy.conditions.find((candidate) => candidate.id === id))
    .find((candidate) => candidate !== undefined && matches(candidate.when, facts));
  const band = condition?.band ?? policy.defaultBand;
  const flags = (Object.hasOwn(policy.bands, band) ? policy.bands[band] : undefined) ?? strictestFlags;
  const { verdict, explanation } = getVerdict(policy, flags, facts);
  const matched = condition?.id ?? 'defaultBand';
  const matchDescription = condition === undefined ? 'no condition matched' : `condition "${matched}" matched`;
  return {
    band,
    flags,
    matched,
    verdict,
    reason: `${explanation}: ${matchDescription}, so band "${band}" applies (${by.document} version ${by.version}).`,
    by,
  };
}

const strictness = { refuse: 2, needs_approval: 1, allow: 0 } as const;

/** Returns the more restrictive decision, comparing verdicts and then flags. Returns `a` on a tie. */
export function pickStricterDecision(a: PolicyDecision, b: PolicyDecision): PolicyDecision {
  if (strictness[a.verdict] !== strictness[b.verdict]) return strictness[a.verdict] > strictness[b.verdict] ? a : b;
  return countRestrictions(b.flags) > countRestrictions(a.flags) ? b : a;
}

function getVerdict(
  policy: Policy,
  flags: BandFlags,
  facts: PolicyFacts,
): { verdict: PolicyDecision['verdict']; explanation: string } {
  // Report the most serious reason first.
  if (!facts.dryRunPassed) return { verdict: 'refuse', explanation: 'Refused because the dry run did not succeed' };
  if (!facts.hasRollback && flags.rollback_required)
    return { verdict: 'refuse', explanation: 'Refused because the band requires a rollback and the plan has none' };
  if (!facts.hasRollback && policy.rollback_required_for.includes(facts.risk))
    return {
      verdict: 'refuse',
      explanation: `Refused because a ${facts.risk}-risk plan requires a rollback and this one has none`,
    };
  if (facts.origin === 'llm')
    return { verdict: 'needs_approval', explanation: 'Approval is required for every LLM-generated plan' };
  if (policy.resolution_requires_approval)
    return { verdict: 'needs_approval', explanation: 'Approval is required for every plan' };
  if (flags.requires_approval)
    return { verdict: 'needs_approval', explanation: 'Approval is required by the matching policy rule' };
  if (!flags.can_auto_apply)
    return {
      verdict: 'needs_approval',
      explanation: 'Approval is required because the band does not allow auto-apply',
    };
  return { verdict: 'allow', explanation: 'Auto-approved because the band allows auto-apply' };
}

/** Every criterion that is set must match. An unknown fact never matches. */
function matches(when: PolicyCondition['when'], facts: PolicyFacts): boolean {
  const isListed = (list: readonly string[] | undefined, value: string | undefined): boolean =>
    list === undefined || (value !== undefined && list.includes(value));
  return (
    isListed(when.severity, facts.severity) &&
    isListed(when.risk, facts.risk) &&
    isListed(when.action, facts.action) &&
    isListed(when.cause, facts.cause) &&
    isListed(when.namespace, facts.namespace) &&
    (when.demo === undefined || when.demo === facts.demo) &&
    (when.minConfidence === undefined || facts.confidence >= when.minConfidence) &&
    (when.maxWorkloads === undefined || facts.workloads <= when.maxWorkloads)
  );
}

/** Fails closed if an unvalidated policy refers to an unknown band. */
const strictestFlags: BandFlags = {
  can_auto_apply: false,
  requires_approval: true,
  notification_required: true,
  rollback_required: true,
};
const countRestrictions = (flags: BandFlags): number =>
  [!flags.can_auto_apply, flags.requires_approval, flags.notification_required, flags.rollback_required].filter(Boolean)
    .length;
