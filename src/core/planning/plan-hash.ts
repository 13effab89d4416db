import { hash } from 'node:crypto';
import canonicalize from 'canonicalize';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { Plan } from '../../contracts/remediation/plan.ts';
import { summarizeSafety } from '../../views/remediation/safety.ts';

/**
 * Computes the hash that an approval is bound to: hex SHA-256 of the canonical JSON (RFC 8785) of the fields that
 * determine execution, and of the cluster that it runs in. Descriptive text is excluded, so rewording does not
 * invalidate an approval.
 */
export function computePlanHash(plan: Plan, cluster: string | undefined): string {
  const { action, target, preconditions, inputs, steps, finalSteps, runbook, toConfirm } = plan;
  // The gap is a measurement that differs each time the same plan is built.
  const { longestGapSeconds: _gap, ...verification } = plan.verification;
  const text = canonicalize({
    cluster,
    action,
    target,
    preconditions,
    inputs,
    steps,
    verification,
    finalSteps,
    runbook,
    toConfirm,
    // Otherwise a plan could be shown as Routine, and get its true rating only while it is signed.
    level: summarizeSafety(plan).level,
  });
  if (text === undefined)
    throw new MendgateError(
      'Internal',
      'the plan cannot be serialized as JSON',
      'Validate the plan before hashing it.',
    );
  return hash('sha256', text);
}
