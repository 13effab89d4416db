// Words why an incident has its status. What can change while the status lasts is read from the incident as it is now.
import type { Incident, IncidentView } from '../../contracts/incidents/incident.ts';
import { hasFiringAlerts } from '../../contracts/incidents/incident.ts';
import type { StatusReason } from '../../contracts/incidents/status-reason.ts';
import { formatDuration, formatUtcMinute } from '../common/time.ts';
import { describeGap } from '../diagnosis/gaps.ts';

type Explained = Pick<Incident, 'reasons' | 'source' | 'cluster' | 'alerts' | 'resolvedAlerts'>;
type Reason<Type> = Extract<StatusReason, { type: Type }>;

/** Says in a clause why an incident has its status. It can quote alerts and logs, so it is untrusted. */
export function describeReasons(incident: Explained): string {
  const clauses = new Set(incident.reasons.flatMap((reason) => describeReason(reason, incident) ?? []));
  const isFollowUp = incident.reasons.some(({ type }) => type === 'follow_up');
  return `${isFollowUp ? 'after another investigation: ' : ''}${[...clauses].join('; ')}`;
}

/** Returns an incident as the API shows it. */
export const toIncidentView = (incident: Incident): IncidentView => ({
  ...incident,
  reason: describeReasons(incident),
});

function describeReason(reason: StatusReason, incident: Explained): string | undefined {
  switch (reason.type) {
    case 'investigating':
      return reason.trigger === undefined ? 'being investigated' : `being investigated again: ${reason.trigger}`;
    case 'requested':
      return reason.request;
    case 'waiting_for_cluster':
      return `cluster ${incident.cluster} is not responding; the investigation continues when it does`;
    case 'waiting_for_quota':
      return 'it waits for other incidents, so that Mendgate stays within the API quotas of AWS';
    case 'review_pending':
      return 'waiting for a user to review the triage';
    case 'review_expired':
      return 'the triage was not reviewed in time';
    case 'not_actionable':
      return reason.triage.join('; ');
    case 'test_alert':
      return 'this is a test alert, and nothing needs to be fixed';
    case 'cause_found':
      return `${reason.isFromLlm ? 'LLM finding: ' : ''}${reason.cause}`;
    case 'no_problem':
      return 'no problems were found and the alert has resolved';
    case 'no_cause':
      if (incident.source === 'manual' || !hasFiringAlerts(incident)) return 'no cause was found';
      return `the alert ${reason.hasNoData ? 'has no data, and' : 'is still firing, but'} no cause was found`;
    case 'failure_remains':
      return 'the problem was not over after the last fix, but no cause was found';
    case 'too_early':
      return `too early to tell: ${reason.observation}`;
    case 'evidence_gap':
      return describeEvidenceGap(reason);
    case 'plans_refused':
      return `no plan: ${[...new Set(reason.refusals.map(formatRefusal))].join('; ')}`;
    case 'runbook_skipped':
      return reason.refusal;
    case 'findings_unrelated':
      return 'no plan: the findings do not explain this alert';
    case 'llm_objects':
      return `no plan: the LLM objects to "${reason.fix}": ${reason.objection}`;
    case 'llm_has_no_plan':
      return `no plan: the LLM found "${reason.cause}", but ${reason.hasFixOnRequest ? 'its fix is planned only on request' : 'has no fix that Mendgate can run'}`;
    case 'no_action':
      return 'nothing needs doing';
    case 'plan_ended':
      return reason.result;
    case 'follow_up':
      return undefined;
    case 'failure_ended':
      return 'the failure ended after the last fix, and no further fix was needed';
    case 'alert_firing':
      return hasFiringAlerts(incident) ? `the alert "${reason.alert}" is firing` : undefined;
    case 'still_observed':
      return reason.objection;
    case 'flapping':
      return 'the alerts are flapping';
    case 'alerts_resolved':
      return reason.despite === undefined
        ? 'all alerts have resolved'
        : `all alerts have been resolved for ${formatDuration(reason.despite.seconds)}, although ${reason.despite.objection}`;
    case 'closed':
      return `closed by ${reason.by}${reason.note ? `: ${reason.note}` : ''}`;
    case 'reopened':
      return `reopened by ${reason.by}`;
    case 'false_positive':
      return `marked as a false positive by ${reason.by}`;
    case 'erased':
      return `its content was erased by ${reason.by}`;
    case 'merged':
      return `merged into ${reason.into}: ${reason.basis}`;
    case 'duplicate':
      return `incident ${reason.of} was already open for this cause`;
    case 'delivery_rejected':
      return `a delivery was rejected: ${reason.problem}`;
    case 'heartbeat_missing':
      return `no heartbeat from webhook ${reason.webhook} since ${formatUtcMinute(reason.since)}; check the monitoring system, because alerts may be lost`;
    case 'heartbeat_resumed':
      return 'the heartbeat has resumed';
    case 'workflow_failed':
      return reason.isFromStep ? reason.error : `the workflow failed: ${reason.error}`;
    case 'workflow_lost':
      return 'the workflow ended without a result; investigate manually';
    case 'upgraded':
      return 'Mendgate was upgraded during the investigation';
    case 'recorded':
      return reason.text;
  }
}

/** Formats why a finding got no plan. */
export const formatRefusal = ({ object, refusal }: Reason<'plans_refused'>['refusals'][number]): string =>
  object === undefined ? refusal : `${object}: ${refusal}`;

function describeEvidenceGap({ kind, source, problem }: Reason<'evidence_gap'>): string {
  if (kind === 'not_examined') return `nothing was examined: ${problem}`;
  if (kind === 'missing_log')
    return `no cause was found, but evidence is missing from ${describeGap({ source, reason: problem })}`;
  return kind === 'unreadable' ? `could not collect evidence: ${problem}` : problem;
}
