import { type Instant, secondsBetween } from '../../contracts/common/time.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { IncidentStatus } from '../../contracts/incidents/lifecycle.ts';
import type { StatusReason } from '../../contracts/incidents/status-reason.ts';
import {
  awaitsOtherFault,
  hasLostRecovery,
  isHealthyAgain,
  type Remediation,
} from '../../contracts/remediation/remediation.ts';

/**
 * Derives an incident's final status from its remediations. If all have ended their symptoms, it is `recovered` if one
 * was confirmed, and `looks_healthy` if none was. It is `closed` if the rest were withdrawn, and `escalated` otherwise.
 * A rejection is about the plan, so it closes only an incident without an outage.
 *
 * @returns Undefined if there are no remediations or one is still in progress.
 */
export function deriveFinalStatus(
  remediations: readonly Remediation[],
  hasOutage: boolean,
):
  | { status: Extract<IncidentStatus, 'recovered' | 'looks_healthy' | 'escalated' | 'closed'>; reasons: StatusReason[] }
  | undefined {
  if (remediations.length === 0 || remediations.some((remediation) => remediation.status !== 'ended')) return undefined;
  const healthy = remediations.filter(({ outcome }) => isHealthyAgain(outcome));
  // A fix that was kept is completed by a later one that ends the symptoms.
  const isComplete = ({ outcome, endedAt = '' }: Remediation) =>
    isHealthyAgain(outcome) || (outcome === 'kept' && healthy.some((other) => (other.endedAt ?? '') >= endedAt));
  if (remediations.every(isComplete)) {
    const confirmed = healthy.filter(({ outcome }) => outcome === 'recovered');
    return confirmed.length > 0
      ? { status: 'recovered', reasons: toReasons(confirmed) }
      : { status: 'looks_healthy', reasons: toReasons(healthy) };
  }
  const hasWithdrawal = remediations.some(({ outcome }) => outcome === 'withdrawn');
  const canClose = remediations.every(
    ({ outcome, recovery }) =>
      isHealthyAgain(outcome) ||
      (hasWithdrawal && awaitsOtherFault({ outcome, recovery })) ||
      outcome === 'withdrawn' ||
      (!hasOutage && outcome === 'rejected'),
  );
  return { status: canClose ? 'closed' : 'escalated', reasons: toReasons(remediations) };
}

/** Whether any of an incident's current remediations has ended its symptom and left the cause in place. */
export const hasMitigation = (remediations: readonly Remediation[]): boolean =>
  remediations.some(({ outcome, recovery }) => recovery === 'mitigated' && !hasLostRecovery({ outcome, recovery }));

/** Returns the endings of remediations as the reasons for their incident's status. */
export const toReasons = (remediations: readonly Pick<Remediation, 'id' | 'reason'>[]): StatusReason[] =>
  remediations.map(({ id, reason }) => ({ type: 'plan_ended', remediation: id, result: reason }));

/** Whether a remediation is changing its target or verifying the change. */
export const isExecuting = ({ status }: Remediation): boolean => status === 'running' || status === 'verifying';

/** Derives the status of an incident with remediations in progress. `running` takes precedence over `waiting`. */
export function deriveActiveStatus(
  remediations: readonly Remediation[],
  current: Incident['status'],
): Incident['status'] {
  if (remediations.some(isExecuting)) return 'running';
  return remediations.some((remediation) => remediation.status === 'waiting') ? 'waiting' : current;
}

/** Whether an incident needs a human, and none has acknowledged it. No timer may end such an escalation. */
export const isUnseenEscalation = ({ status, acknowledged }: Incident): boolean =>
  status === 'escalated' && acknowledged === undefined;

/** Whether a user asked for an undo that could not be completed. */
export const isFailedUndo = ({ source, outcome }: Remediation): boolean =>
  source.type === 'undo' && ['refused', 'failed', 'rolled_back'].includes(outcome);

/** A rollback restarts the pods, which can hide a leak or a similar fault for this long. */
const maxHiddenSeconds = 1800;

/** Whether an alert that resolved at this time is likely to fire again: it flaps, or the problem had just returned. */
export const isLikelyToRefire = ({ flapping, recurredAt }: Incident, resolvedAt: Instant): boolean =>
  flapping === true || (recurredAt !== undefined && secondsBetween(recurredAt, resolvedAt) < maxHiddenSeconds);

/** The clocks of two functions can differ by this much. */
const maxSkewSeconds = 5;

/** Returns the rest of an incident's group wait, in whole seconds. It is over if the clock has been set back. */
export function getGroupWaitSeconds({ openedAt, groupWaitEndsAt }: Incident, now: Instant): number {
  if (groupWaitEndsAt === undefined || secondsBetween(now, openedAt) > maxSkewSeconds) return 0;
  return Math.max(0, Math.ceil(secondsBetween(now, groupWaitEndsAt)));
}

/** Evidence is not refreshed for older incidents, so that a continuous alert storm cannot delay planning forever. */
const maxRefreshAgeSeconds = 300;

/** Whether evidence must be collected again because new alerts joined the incident. */
export const hasStaleEvidence = ({ dirty, openedAt, investigation }: Incident, now: Instant): boolean =>
  dirty && secondsBetween(investigation?.startedAt ?? openedAt, now) < maxRefreshAgeSeconds;

/** An investigation that starts within this time of a measured failure was started because of it. */
const measuredFailureSeconds = 300;

/** Whether verification has just measured that the problem goes on. A diagnosis that finds nothing does not refute that. */
export const hasMeasuredFailure = ({ recurredAt }: Incident, now: Instant): boolean =>
  recurredAt !== undefined && secondsBetween(recurredAt, now) < measuredFailureSeconds;
