import type { ApprovalRequestView, IncidentDetails } from '../../src/contracts/api/incidents.ts';
import type { AuditEntry, EventName } from '../../src/contracts/incidents/audit-log.ts';
import type { Episode } from '../../src/contracts/learning/episode.ts';
import { isHealthyAgain } from '../../src/contracts/remediation/remediation.ts';
import { isSuggested } from '../../src/contracts/remediation/step.ts';
import { isAsking } from '../../src/views/decision/steps.ts';
import { endsWithVerdict, getEventTitle } from '../../src/views/incidents/events.ts';
import type { StatusLabel } from '../../src/views/incidents/lifecycle.ts';
import { attemptLabels, findStatusLabel } from '../../src/views/incidents/lifecycle.ts';
import { toDisplayLine } from './text.ts';

/** An audit log entry prepared for display. */
export interface TimelineEntry {
  raw: AuditEntry;
  title: string;
  tone: StatusLabel['tone'];
  /** Untrusted text. */
  details: string[];
  /** What was concluded from an attempt. */
  lessons?: string[];
}

/** The events that change what is known about an incident or what happens to it. */
const milestones: ReadonlySet<EventName> = new Set([
  'incident_opened',
  'incident_diagnosed',
  'plan_created',
  'approval_requested',
  'approval_expired',
  'approval_escalated',
  'notification_delayed',
  'notification_failed',
  'plan_invalidated',
  'plan_withdrawn',
  'steps_observed',
  'execution_started',
  'execution_stopped',
  'authorization_refused',
  'rolled_back',
  'rollback_verified',
  'problem_recurred',
  'temporary_change_ended',
  'alert_refired',
  'flapping_detected',
  'closing_deferred',
  'incident_merged',
  'incident_reopened',
  'incident_escalated',
  'incident_needs_no_action',
  'incident_closed',
]);

const isMilestone = ({ event, actor, detail }: AuditEntry): boolean =>
  milestones.has(event) ||
  actor.kind === 'user' ||
  (event === 'verification_completed' && !isHealthyAgain(String(detail.verdict)));

/**
 * Describes audit log entries in words, in the same order. IDs, hashes and other fields appear only in the raw entry.
 *
 * @param isFull - If false, only the milestones, the result of each attempt and what users did are listed.
 */
export function buildTimeline(log: readonly AuditEntry[], details: IncidentDetails, isFull: boolean): TimelineEntry[] {
  const { incident, proposals, episodes = [] } = details;
  const lastDiagnosis = log.findLast(({ event }) => event === 'incident_diagnosed');
  const attempts = episodes.filter(({ outcome }) => outcome !== 'not_run');
  return log.flatMap((raw) => {
    const { event, subject, detail } = raw;
    const attempt = attempts.find(({ id }) => event === 'outcome_observed' && id === subject);
    if (attempt) return { raw, ...describeAttempt(attempt, attempts.indexOf(attempt) + 1) };
    if (!isFull && !isMilestone(raw)) return [];
    // Mendgate executes nothing of a plan that a user has run.
    const plan = proposals.find(({ id }) => id === subject)?.plan;
    if (!isFull && event === 'execution_started' && plan && isSuggested(plan)) return [];
    const isRepeated = !isFull && attempts.length > 0 && endsWithVerdict(raw);
    const texts = [
      // The log has only the IDs of causes and plans.
      raw === lastDiagnosis && incident.diagnosis?.findings[0]?.cause.title,
      event === 'plan_created' && plan?.title,
      event === 'steps_taken' && describeAcknowledged(detail.acknowledged),
      detail.title,
      detail.message,
      !isRepeated && detail.reason,
    ]
      .map((value) => [value || []].flat(2).join(' · '))
      .filter(Boolean);
    const request = details.approvalRequests.find(({ id }) => id === subject);
    return {
      raw,
      title: getTitle(raw, request),
      tone: getTone(raw),
      details: isFull ? [...new Set(texts)] : texts.slice(0, 1),
    };
  });
}

const describeAcknowledged = (objections: unknown) =>
  Array.isArray(objections) &&
  objections.length > 0 &&
  `Acknowledged what the policy objects to: ${objections.join(' ')}`;

function describeAttempt({ outcome, fix, observation, reflection }: Episode, number: number) {
  const { tone, name } = attemptLabels[outcome];
  const { insights = [], suggestions = [], note = [] } = reflection ?? {};
  return {
    tone,
    title: `Attempt ${number}, ${name}: ${toDisplayLine(fix.title)}`,
    details: [...new Set([observation.message, ...observation.anomalies])],
    lessons: [...new Set([insights, suggestions.map(({ reason }) => reason), note].flat())],
  };
}

const stages = ['Diagnosis', 'Approval', 'Execution', 'Verification'];
const states: readonly IncidentDetails['overview']['state'][] = ['investigating', 'pending', 'running', 'verifying'];

/** Lists the step that an incident is at, and those that follow it. It is empty once Mendgate has stopped working. */
export function listNextSteps({ incident, approvalRequests, overview: { state, label } }: IncidentDetails) {
  // A triage review waits for a user before the diagnosis.
  const current = incident.review ? -1 : states.indexOf(state);
  if (!states.includes(state)) return [];
  // Running a suggested plan is its execution.
  const awaitsUser =
    state === 'pending' && approvalRequests.some((item) => item.kind === 'suggestion' && isAsking(item));
  return [
    { header: label, status: state === 'pending' ? ('pending' as const) : ('in-progress' as const) },
    ...stages.slice(awaitsUser ? -1 : current + 1).map((header) => ({ header, status: 'not-started' as const })),
  ];
}

function getTitle(entry: AuditEntry, request?: Pick<ApprovalRequestView, 'userSteps'>): string {
  const { actor } = entry;
  const title = getEventTitle(entry, request?.userSteps !== undefined);
  const user = toDisplayLine([actor.id, actor.via].filter(Boolean).join(' via '), 160);
  return actor.kind === 'user' ? `${title} by ${user}` : title;
}

function getTone({ event, detail }: AuditEntry): TimelineEntry['tone'] {
  switch (event) {
    case 'decision_made':
      return detail.verdict === 'approved' ? 'success' : detail.verdict === 'rejected' ? 'error' : 'info';
    case 'dry_run_completed':
      return detail.ok === true ? 'success' : 'error';
    case 'verification_completed':
    case 'rollback_verified':
      if (isHealthyAgain(String(detail.verdict))) return 'success';
      return detail.verdict === 'worse' || detail.verdict === 'still_failing' ? 'error' : 'info';
    case 'incident_closed':
      return findStatusLabel(detail.status)?.tone ?? 'info';
    case 'execution_finished':
    case 'alert_resolved':
      return 'success';
    case 'incident_escalated':
    case 'approval_expired':
    case 'execution_stopped':
    case 'authorization_refused':
    case 'notification_failed':
      return 'error';
    case 'approval_escalated':
    case 'notification_delayed':
    case 'execution_canceled':
    case 'rollback_requested':
    case 'keep_requested':
    case 'plan_withdrawn':
    case 'plan_invalidated':
    case 'rolled_back':
    case 'alert_refired':
      return 'warning';
    default:
      return 'info';
  }
}
