import { median, medianAbsoluteDeviation } from 'simple-statistics';
import { type Instant, secondsBetween } from '../../contracts/common/time.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { type Episode, hasEndedSymptom, type Observation, type UsageChange } from '../../contracts/learning/episode.ts';
import {
  type Decision,
  isFailedCommand,
  type OperationRecord,
  type Proposal,
  type Recovery,
  type Remediation,
} from '../../contracts/remediation/remediation.ts';
import { findRunner, isSuggested, isUserStep } from '../../contracts/remediation/step.ts';
import {
  getFailureMode,
  hasFixFailed,
  haveSymptomsEnded,
  mayHaveHelped,
  type Verification,
} from '../../contracts/remediation/verification.ts';
import type { AnyRequest } from '../../shared/remediation/request.ts';
import { shortenAround } from '../../text/excerpt.ts';
import { truncateText } from '../../text/text.ts';
import { isReportedFix } from '../../views/incidents/fix-report.ts';
import { formatBytes, formatMillicores } from '../evidence/format.ts';
import { mayHaveChanged } from '../execution/operations.ts';
import { redactText } from '../platform/common/redaction.ts';
import { listAmounts } from './amounts.ts';
import {
  canEarnAutonomy,
  getCall,
  getProblem,
  getStrategyName,
  hashFix,
  listConnections,
  toStoredFix,
} from './fixes.ts';
import { getDuration } from './strategies.ts';

/** The records of an attempt that has ended. */
export interface Attempt {
  incident: Incident;
  remediation: Remediation;
  proposal: Proposal;
  request: AnyRequest | undefined;
  /** The last decision on the request. */
  decision: Decision | undefined;
  /** Forward operations only. */
  operations: readonly OperationRecord[];
  verification: Verification | undefined;
  /** The durations of the strategy's earlier successes. */
  durations: readonly number[];
  /** Whether the plan was interrupted, as by the kill switch. Rolling it back then fails a pending step. */
  isStopped: boolean;
  /** Whether the plan came from a recording of a model's replies. */
  isReplayed?: boolean;
  now: Instant;
}

/**
 * Describes an attempt as an episode. Returns undefined if the plan was neither decided nor run. A user's failed command
 * says nothing about the fix either, because it can be due to their shell or their credentials.
 */
export function observeAttempt(attempt: Attempt): Episode | undefined {
  const { incident, remediation, proposal, now } = attempt;
  const { plan } = proposal;
  const decision = getDecision(attempt);
  if (decision === undefined || attempt.operations.some(isFailedCommand)) return undefined;
  const outcome = getOutcome(attempt);
  const byUser = listUserOperations(attempt);
  const comment = attempt.request?.replacedBy ? attempt.request.replacedBy.notes : attempt.decision?.reason;
  return {
    ...getProblem(proposal),
    id: proposal.id,
    incident: incident.id,
    remediation: remediation.id,
    thread: incident.thread,
    attempt: proposal.attempt,
    openedAt: incident.openedAt,
    at: now,
    strategy: getStrategyName(plan),
    fix: toStoredFix({
      title: plan.title,
      hash: hashFix(plan),
      call: getCall(plan),
      amounts: listAmounts(plan),
    }),
    connections: listConnections(plan),
    confidence: isReportedFix(plan) ? null : plan.confidence,
    canEarnAutonomy: canEarnAutonomy(proposal),
    ...(attempt.isReplayed && { isReplayed: true }),
    decision,
    ...(byUser.length > 0 && { isByUser: true, ranBy: findRunner(byUser) }),
    comment: comment && truncateText(redactText(comment), 400),
    outcome,
    ...(hasEndedSymptom({ outcome }) && attempt.verification?.verdict !== 'recovered' && { isUnconfirmed: true }),
    observation: buildObservation(attempt, outcome),
  };
}

/** Lists the operations of the steps that a user has run. */
const listUserOperations = ({ proposal, operations }: Attempt): OperationRecord[] =>
  operations.filter((record) => isUserStep(proposal.plan.steps[record.step]) && mayHaveChanged(record));

/** The baseline of a plan with steps for a user is measured before anybody has run them, so it shows nothing. */
const hasRun = ({ proposal, operations, verification }: Attempt): boolean =>
  verification !== undefined && (!proposal.plan.steps.some(isUserStep) || operations.some(mayHaveChanged));

function getDecision(attempt: Attempt): Episode['decision'] | undefined {
  const { request, proposal } = attempt;
  if (isReportedFix(proposal.plan)) return hasRun(attempt) ? 'fixed_another_way' : undefined;
  if (request === undefined) return hasRun(attempt) ? 'auto_approved' : undefined;
  const { kind, status, selectedAlternative } = request;
  if (kind === 'user_steps' && hasRun(attempt)) return 'run_by_user';
  if (status === 'approved' || status === 'rejected' || status === 'expired') return status;
  if (request.replacedBy !== undefined) return 'edited';
  // Entering the values that a plan asked for is not a vote against it.
  const { action = proposal.plan.action.id, finding } = selectedAlternative ?? {};
  return finding !== undefined || action !== proposal.plan.action.id ? 'replaced' : undefined;
}

const hasFailedStep = ({ operations, isStopped }: Attempt): boolean =>
  !isStopped && operations.some(({ outcome }) => outcome === 'failed');

/** Returns how a fix is counted after which the symptoms have ended. */
export function getHealthyOutcome(recovery: Recovery, isConfirmed: boolean): Episode['outcome'] {
  if (recovery === 'fixed') return isConfirmed ? 'success' : 'looks_healthy';
  return recovery === 'mitigated' ? 'mitigated' : 'unknown';
}

/** Only evidence counts. A timeout, a lost response or the kill switch says nothing about the fix. */
function getOutcome(attempt: Attempt): Episode['outcome'] {
  const { verification, remediation } = attempt;
  if (verification === undefined || !hasRun(attempt)) return 'not_run';
  if (haveSymptomsEnded(verification))
    return getHealthyOutcome(remediation.recovery ?? 'fixed', verification.verdict === 'recovered');
  if (remediation.outcome === 'kept' && mayHaveHelped(verification)) return 'unknown';
  return hasFixFailed(verification) || hasFailedStep(attempt) ? 'failure' : 'unknown';
}

const elapsed = (from: Instant | undefined, to: Instant | undefined): number | null =>
  from === undefined || to === undefined ? null : Math.max(0, secondsBetween(from, to));

function buildObservation(attempt: Attempt, outcome: Episode['outcome']): Observation {
  const { incident, remediation, proposal, request, decision, verification, now } = attempt;
  const { workloads, replicas } = proposal.plan.blastRadius;
  const usage = verification?.usage ?? null;
  // The wait for a user to run a suggested plan takes the place of the wait for an approval.
  const ranAt = isSuggested(proposal.plan) ? listUserOperations(attempt)[0]?.startedAt : undefined;
  const observation: Observation = {
    message: shortenAround(redactText(remediation.reason), 1000),
    seconds: {
      diagnosis: elapsed(incident.openedAt, remediation.openedAt),
      approval: request === undefined ? 0 : elapsed(request.openedAt, ranAt ?? decision?.at),
      execution: elapsed(ranAt ?? verification?.startedAt, verification?.firstCheckAt),
      verification: elapsed(verification?.firstCheckAt, now),
      total: elapsed(incident.openedAt, now),
    },
    resources: outcome === 'not_run' || workloads === 0 ? null : { workloads, replicas, usage },
    anomalies: [],
  };
  if (outcome === 'failure')
    observation.failureMode =
      (verification && getFailureMode(verification)) ?? (hasFailedStep(attempt) ? 'step_failed' : 'unhealthy');
  if (hasEndedSymptom({ outcome }))
    observation.anomalies = findAnomalies(getDuration({ observation }), attempt.durations);
  if (usage) observation.anomalies.push(...findUsageAnomalies(usage));
  if (verification?.reason === 'overdue')
    observation.anomalies.push('The target is healthy, but a symptom is not known to have ended.');
  return observation;
}

/** Flags a duration that is twice the median and has a modified z-score above 3.5 (Iglewicz and Hoaglin, 1993). */
export function findAnomalies(seconds: number | undefined, earlier: readonly number[]): string[] {
  if (seconds === undefined || earlier.length < 5) return [];
  const typical = median([...earlier]);
  const isOutlier = seconds > 2 * typical && 0.6745 * (seconds - typical) > 3.5 * medianAbsoluteDeviation([...earlier]);
  return isOutlier ? [`Recovery took ${Math.round(seconds)} seconds. It usually takes ${Math.round(typical)}.`] : [];
}

const maxUsageFactor = 3;
const maxMemoryShare = 0.9;
/** `minIncrease` keeps a nearly idle container from being flagged. */
const usageMeasures = [
  { field: 'cpuCores', name: 'CPU', minIncrease: 0.25, format: formatMillicores },
  { field: 'memoryBytes', name: 'Memory', minIncrease: 256 * 2 ** 20, format: formatBytes },
] as const;

/** Flags usage that is far higher than before the fix, or close to the memory limit. */
export function findUsageAnomalies({ before, after }: UsageChange): string[] {
  if (after === null) return [];
  const anomalies: string[] = [];
  for (const { field, name, minIncrease, format } of usageMeasures)
    if (before && after[field] > Math.max(maxUsageFactor * before[field], before[field] + minIncrease))
      anomalies.push(`${name} usage rose from ${format(before[field])} to ${format(after[field])} after the fix.`);
  if (after.memoryShare !== null && after.memoryShare >= maxMemoryShare)
    anomalies.push(`A container uses ${Math.round(after.memoryShare * 100)}% of its memory limit after the fix.`);
  return anomalies;
}
