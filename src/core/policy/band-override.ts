import type { BandOverride } from '../../contracts/incidents/incident.ts';
import type { Policy, PolicyDecision } from '../../contracts/remediation/policy.ts';
import { evaluateBand } from './evaluate.ts';
import type { PolicyFacts } from './facts.ts';

/**
 * Evaluates a plan in the band that a user selected. An override never lifts a refusal, and it replaces an approval only
 * if one approval is all that the plan needs. The user did not select it for a runbook that a caller requests.
 *
 * @param decision - The decision without the override.
 */
export function applyBandOverride(
  decision: PolicyDecision,
  { band, by, canSkipApproval }: BandOverride,
  { policy, facts, requiredApprovals }: { policy: Policy; facts: PolicyFacts; requiredApprovals: number },
): PolicyDecision {
  if (decision.verdict === 'refuse') return decision;
  const { flags, verdict, explanation } = evaluateBand(policy, facts, band);
  const reason = `${explanation}: ${by} selected band "${band}" instead of "${decision.band}".`;
  const overridden = { ...decision, band, flags, verdict, matched: 'override', overriddenBy: by, reason };
  return verdict !== 'allow' || (canSkipApproval && requiredApprovals === 1 && !facts.chosen?.isRequested)
    ? overridden
    : decision;
}
