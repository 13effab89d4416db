// The one name that users see for each status of an incident and its plans. The section on statuses in
// docs/reference/incidents.md is generated from this file.
import { type StatusFields, type StatusName, statusViews } from '../../contracts/incidents/lifecycle.ts';
import type { Episode } from '../../contracts/learning/episode.ts';
import {
  type ApprovalStatus,
  isHealthyAgain,
  type OperationRecord,
  type Remediation,
} from '../../contracts/remediation/remediation.ts';
import { isSuggested } from '../../contracts/remediation/step.ts';
import type { Assessment } from '../../contracts/remediation/verification.ts';

const label = (name: string, tone: StatusLabel['tone'], meaning: string): StatusLabel => ({ name, tone, meaning });

/** The label of each status of an incident. */
export const incidentLabels = {
  open: label('open', 'in-progress', 'Mendgate is investigating or preparing a fix'),
  waiting: label(
    'waiting',
    'pending',
    'A user has to decide or to run a fix, an approved fix has not started, or another incident must end first',
  ),
  running: label('running', 'in-progress', 'A fix is being applied or verified'),
  recovered: label('recovered', 'success', "The service's work failed before a fix, and succeeds now"),
  looks_healthy: label('looks healthy', 'success', 'Nothing fails after a fix, but no measurement confirms a recovery'),
  mitigated: label('mitigated', 'info', 'The symptoms ended, but their cause remains'),
  no_action: label('no action needed', 'info', 'An alert fires, but the evidence shows nothing to fix'),
  escalated: label('escalated', 'error', 'A user has to take over'),
  closed: label('closed', 'stopped', 'The incident ended without a fix that is known to have ended it'),
} satisfies Record<StatusName, StatusLabel>;

/** Returns the label of the status in an audit entry about an incident. */
export const findStatusLabel = (status: unknown): StatusLabel | undefined =>
  Object.entries(incidentLabels).find(([name]) => name === status)?.[1];

/** Returns the status of an incident that users see. */
export function getStatusName({ status, isMitigated, waitEndsAt, needsNoAction }: StatusFields): StatusName {
  if (isHealthyAgain(status) && isMitigated) return 'mitigated';
  if (status === 'escalated' && needsNoAction) return 'no_action';
  return status === 'escalated' && waitEndsAt ? 'waiting' : status;
}

/** Returns how the API reports an incident. One that needs no action has neither succeeded nor failed. */
export const getStatusView = (incident: StatusFields) =>
  getStatusName(incident) === 'no_action' ? { ...statusViews.closed, success: null } : statusViews[incident.status];

/** The progress or outcome of a remediation, or the status of its approval request. */
type PlanStatus =
  | Exclude<Remediation['status'], 'ended'>
  | Remediation['outcome']
  | ApprovalStatus
  | 'suggested'
  | 'mitigated'
  | 'symptoms_ended'
  | 'taken_back';

/** The label of each status of a plan. */
export const planLabels = {
  planning: label('checking', 'in-progress', 'Mendgate is checking the plan'),
  waiting: label('waiting', 'pending', 'The plan has not started yet'),
  pending: label('approval needed', 'pending', 'An approver has to decide'),
  info_needed: label('question asked', 'pending', 'An approver is waiting for an answer'),
  approved: label('approved', 'success', 'The plan starts as soon as nothing blocks it'),
  suggested: label('suggested', 'pending', 'A user has to run the plan'),
  done: label('run by a user', 'success', 'A user has run the steps, and Mendgate checks the result'),
  running: label('running', 'in-progress', 'The fix is being applied'),
  verifying: label('verifying', 'in-progress', 'The fix was applied, and Mendgate is verifying recovery'),
  recovered: incidentLabels.recovered,
  looks_healthy: incidentLabels.looks_healthy,
  mitigated: incidentLabels.mitigated,
  symptoms_ended: label('symptoms ended', 'info', 'The fix worked, and another fault delays the recovery'),
  unverified: label('not verified', 'warning', 'The fix is in effect, and nothing shows whether it helped'),
  kept: label('still failing', 'warning', 'The fix did not end the failure, and stays in effect'),
  recurred: label('recurred', 'warning', 'The problem returned while the fix was in effect'),
  read: label('read', 'info', 'The plan only read something, and the investigation continued with its output'),
  rolled_back: label('rolled back', 'warning', 'The fix was applied and then undone'),
  undone: label('fix undone', 'info', 'The plan undid an earlier fix'),
  taken_back: label('undone later', 'stopped', 'The fix is no longer in effect, because a user had it undone'),
  failed: label('failed', 'error', 'The plan could not be completed, or did not end the failure'),
  refused: label('refused', 'error', 'The plan did not pass the safety check, the dry run or the policy'),
  stopped: label('stopped', 'stopped', 'The kill switch stopped the plan'),
  rejected: label('rejected', 'stopped', 'An approver rejected the plan'),
  expired: label('expired without a decision', 'stopped', 'Nobody decided in time'),
  superseded: label('replaced by another plan', 'stopped', 'The plan was edited, or conditions changed'),
  withdrawn: label('withdrawn', 'stopped', 'The plan is no longer needed'),
} satisfies Record<PlanStatus, StatusLabel>;

/**
 * Returns the label of a remediation's outcome or, until it has one, of its progress.
 *
 * @param plan - Its current plan, without which a suggestion is only called waiting.
 * @param others - The remediations of its incident. If one has undone the fix, the verdict on the fix no longer holds.
 */
export function getPlanLabel(
  { status, outcome, recovery, proposal }: Pick<Remediation, 'status' | 'outcome' | 'recovery'> & { proposal?: string },
  plan?: Parameters<typeof isSuggested>[0],
  others: readonly Remediation[] = [],
) {
  if (others.some((other) => hasUndone(other, proposal))) return planLabels.taken_back;
  if (outcome === 'pending' && status === 'waiting' && plan && isSuggested(plan)) return planLabels.suggested;
  if (outcome === 'pending' && status !== 'ended') return planLabels[status];
  if (outcome === 'kept' && recovery !== undefined) return planLabels.symptoms_ended;
  return planLabels[isHealthyAgain(outcome) && recovery === 'mitigated' ? recovery : outcome];
}

const hasUndone = ({ source, status, outcome }: Remediation, fix: string | undefined): boolean =>
  source.type === 'undo' &&
  source.proposal === fix &&
  (outcome === 'undone' || (outcome === 'pending' && status === 'verifying'));

/** The label of each verdict on a fix. */
export const verdictLabels = {
  pending: label('pending', 'in-progress', 'The measurements do not tell yet'),
  unverified: planLabels.unverified,
  worse: label('worse', 'error', 'More fails than before the fix'),
  still_failing: planLabels.kept,
  recovered: planLabels.recovered,
  looks_healthy: planLabels.looks_healthy,
  stopped: label('stopped', 'stopped', 'An approver ended the verification'),
} satisfies Record<Assessment['verdict'], StatusLabel>;

/** Returns the label of the verdict in an audit entry about a verification. */
export const findVerdictLabel = (verdict: unknown): StatusLabel | undefined =>
  Object.entries(verdictLabels).find(([name]) => name === verdict)?.[1];

/** The label of each outcome that an attempt is counted as in the history of fixes. */
export const attemptLabels = {
  success: planLabels.recovered,
  looks_healthy: planLabels.looks_healthy,
  mitigated: planLabels.mitigated,
  failure: planLabels.failed,
  recurred: planLabels.recurred,
  unknown: label('result unknown', 'warning', 'Nothing shows that the attempt helped or failed'),
  not_run: label('not run', 'stopped', 'The plan was not approved'),
} satisfies Record<Episode['outcome'], StatusLabel>;

/** The label of each status of a plan's step. */
export const stepLabels = {
  not_started: label('not started', 'stopped', 'The plan has not reached the step'),
  started: label('running', 'in-progress', 'The step has started'),
  pending: label('waiting', 'in-progress', 'The step is waiting for something else, such as a merge'),
  done: label('succeeded', 'success', 'The step was completed'),
  already_done: label('already applied', 'success', 'The change was already in effect'),
  not_needed: label('skipped', 'stopped', 'Its condition was false, or a user skipped it'),
  skipped: label('canceled', 'stopped', 'The step was called off, and changed nothing'),
  refused: label('failed, nothing changed', 'error', 'The target refused the step'),
  failed: label('failed', 'error', 'The step failed, and may have changed something'),
  unknown: label('result unknown', 'warning', 'The step may or may not have taken effect'),
} satisfies Record<OperationRecord['outcome'] | 'not_started', StatusLabel>;

/** How a status is shown. The tone selects its color and icon. */
export interface StatusLabel {
  name: string;
  tone: 'in-progress' | 'pending' | 'success' | 'info' | 'warning' | 'error' | 'stopped';
  meaning: string;
}
