// The one title of each audit entry, for the timeline and the postmortem.
import type { AuditEntry, EventName } from '../../contracts/incidents/audit-log.ts';
import { capitalize } from '../../text/text.ts';
import { findVerdictLabel } from './lifecycle.ts';

/** Event titles. Events not listed here get a title derived from their name. */
const titles: Readonly<Partial<Record<EventName, string>>> = {
  alert_correlated: 'Alert added',
  alert_stopped: 'Alert stopped firing for lack of data',
  alert_recovery_reported: 'The source seems to report a recovery',
  alert_resolved: 'Alert resolved at the source',
  incident_merged: 'Incidents merged',
  alert_refired: 'Alert fired again',
  incident_triaged: 'Triaged',
  incident_diagnosed: 'Diagnosed',
  tool_called: 'MCP tool called by the LLM',
  reasoning_applied: 'Knowledge and LLM results recorded',
  remediations_started: 'Remediation started',
  remediation_resumed: 'Remediation resumed',
  proposals_submitted: 'Plans submitted',
  approval_reminded: 'Approvers reminded',
  approval_expired: 'Approval request expired',
  approval_resolved: 'Decision processed',
  steps_taken: 'Plan taken',
  fix_reported: 'Fixed another way',
  manual_fix_recorded: 'Fixed another way',
  closing_deferred: 'Kept open after the alerts resolved',
  flapping_detected: 'Alert is flapping',
  steps_reported: 'Reported as run',
  steps_observed: 'Mendgate saw the change',
  execution_blocked: 'Plan is waiting',
  operation_pending: 'Operation in progress',
  verification_completed: 'Fix checked',
  rollback_verified: 'Rollback checked',
};

/** The titles that differ if a request asks a user to run steps, because nobody approves those. */
const userStepTitles: typeof titles = {
  approval_requested: 'A user was asked to run steps',
  approval_reminded: 'Users reminded',
  approval_escalated: 'More users were asked to run the steps',
  approval_expired: 'Nobody ran the steps in time',
};

const verdicts: Readonly<Record<string, string>> = {
  approved: 'Approved',
  rejected: 'Rejected',
  skipped: 'Chose to skip a step',
  need_more_info: 'Question asked',
};

/**
 * Names what an audit entry records, with the verdict if it has one.
 *
 * @param isAboutUserSteps - Whether its subject is a request that asks a user to run steps.
 */
export function getEventTitle({ event, detail }: AuditEntry, isAboutUserSteps = false): string {
  const result =
    event === 'verification_completed' || event === 'rollback_verified' ? findVerdictLabel(detail.verdict) : undefined;
  if (result) return `${titles[event]}: ${result.name}`;
  const vote = event === 'decision_made' ? verdicts[detail.skipStep ? 'skipped' : String(detail.verdict)] : undefined;
  const known = (isAboutUserSteps ? userStepTitles[event] : undefined) ?? titles[event];
  return vote ?? known ?? capitalize(event.replaceAll('_', ' '));
}

/** Whether an entry closes a plan or an incident because a fix has ended the symptoms. Its reason is then the fix's verdict. */
export const endsWithVerdict = ({ event, detail }: AuditEntry): boolean =>
  (event === 'remediation_closed' || event === 'incident_closed') &&
  ['recovered', 'looks_healthy', 'mitigated'].includes(String(detail.outcome ?? detail.status));
