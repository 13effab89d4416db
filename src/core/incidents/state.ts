import type { AuditEntry, EventName } from '../../contracts/incidents/audit-log.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { IncidentState, type PendingAction, StateStep } from '../../contracts/incidents/state.ts';
import type { AnyRequest } from '../../shared/remediation/request.ts';
import { normalizeLine } from '../../text/text.ts';
import { getStatusView } from '../../views/incidents/lifecycle.ts';
import { describeReasons } from '../../views/incidents/status-reason.ts';
import { formatApprovalName, isOpen } from '../approvals/requests.ts';
import type { Store } from '../platform/ports/storage.ts';
import { incidentPartition, prefixes } from '../platform/store/keys.ts';
import { loadItems, parseList } from '../platform/store/read.ts';
import { anyRequest, schemas } from '../platform/store/schemas.ts';
import { getActionName } from './pending-actions.ts';
import { requireIncident } from './transitions.ts';

/** The steps that each event reaches. Most events end one step and start the next. */
const stepsByEvent: Partial<Record<EventName, StateStep[]>> = {
  incident_opened: ['initialized'],
  incident_reopened: ['initialized'],
  investigation_restarted: ['initialized'],
  incident_triaged: ['retrieving_context'],
  triage_reviewed: ['resumed_from_review'],
  incident_diagnosed: ['context_retrieved', 'planning'],
  plan_created: ['planned', 'validating'],
  dry_run_completed: ['validation_complete', 'policy_evaluating'],
  policy_evaluated: ['policy_evaluated'],
  approval_requested: ['paused_for_review'],
  approval_resolved: ['resumed_from_review'],
  execution_started: ['executing'],
  execution_finished: ['verifying'],
  outcome_observed: ['storing'],
  incident_closed: ['completed'],
  incident_needs_no_action: ['completed'],
  incident_escalated: ['error'],
};

const limits = { entriesRead: 500, history: 60, logLines: 20, messageLength: 200, errorLength: 1000 };

/**
 * Builds a snapshot of an incident's progress.
 *
 * @throws MendgateError `NotFound` if the incident does not exist.
 */
export async function loadIncidentState(store: Store, tenant: string, id: string): Promise<IncidentState> {
  const pk = incidentPartition(tenant, id);
  // Read the log first, so that no part of the snapshot is older than its sequence number.
  const page = await store.query({ pk, prefix: prefixes.log, newestFirst: true, limit: limits.entriesRead });
  const log = parseList(schemas.log, page.items)
    .map(({ value }) => value)
    .reverse();
  const incident = (await requireIncident(store, { tenant, incident: id })).value;
  const requests = (await loadItems(store, anyRequest, pk, prefixes.approvalRequest)).map(({ value }) => value);
  return buildState(incident, log, listPendingActions(incident, requests));
}

function buildState(incident: Incident, log: readonly AuditEntry[], pendingActions: PendingAction[]): IncidentState {
  const history = log.flatMap(({ event, seq, at }) => (stepsByEvent[event] ?? []).map((step) => ({ step, seq, at })));
  // The last event is not enough: one plan can end while another still waits.
  const current = pendingActions.length > 0 ? 'paused_for_review' : history.at(-1)?.step;
  const step = getStatusView(incident).step ?? current ?? 'initialized';
  const policy = log.findLast(({ event }) => event === 'policy_evaluated')?.detail;
  return {
    incident: incident.id,
    seq: log.at(-1)?.seq ?? 0,
    status: incident.status,
    workflow: incident.remediations.length > 0 ? 'remediation' : 'investigation',
    step,
    // A triage review comes before all other work.
    progress: pendingActions[0]?.name === 'review_triage' ? 0 : getProgress(step),
    history: history.slice(-limits.history),
    policy: IncidentState.shape.policy.safeParse(policy).data ?? null,
    pendingActions,
    log: log.slice(-limits.logLines).map(toLogLine),
    error: step === 'error' ? normalizeLine(describeReasons(incident), limits.errorLength) : null,
  };
}

function getProgress(step: StateStep): number {
  const fraction = StateStep.options.indexOf(step) / StateStep.options.indexOf('completed');
  return Math.min(100, Math.round(100 * fraction));
}

function listPendingActions({ status, review }: Incident, requests: readonly AnyRequest[]): PendingAction[] {
  if (status === 'waiting' && review) return [{ name: 'review_triage', expiresAt: review.expiresAt }];
  return requests.filter(isOpen).map((request) => ({
    name: getActionName(request),
    approvalRequest: formatApprovalName(request),
    expiresAt: request.expiresAt,
  }));
}

function toLogLine({ seq, at, event, detail }: AuditEntry): IncidentState['log'][number] {
  const text = detail.message || detail.reason || detail.title || detail.verdict || detail.action;
  return { seq, at, event, message: typeof text === 'string' ? normalizeLine(text, limits.messageLength) : '' };
}
