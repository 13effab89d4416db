import { isMoreSevere, type Severity } from '../../contracts/alerts/alert.ts';
import type { AuditEntryDraft } from '../../contracts/incidents/audit-log.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { StatusReason } from '../../contracts/incidents/status-reason.ts';
import type { RemediationOutcome } from '../../contracts/remediation/remediation.ts';
import { formatResource } from '../../views/common/resource.ts';
import { describeReasons } from '../../views/incidents/status-reason.ts';
import type { Store, Write } from '../platform/ports/storage.ts';
import { deriveId } from '../platform/store/hash.ts';
import { keys } from '../platform/store/keys.ts';
import { queueAnnouncement } from '../platform/store/outbox.ts';
import { loadItem } from '../platform/store/read.ts';
import { createItem, deleteItem, type Stored, schemas, updateItem, upsertItem } from '../platform/store/schemas.ts';

/** Why an incident needs a human. */
export interface Escalation {
  reasons: StatusReason[];
  /** How the last plan ended, if that is the reason. */
  outcome?: RemediationOutcome;
  /** Used if the incident has no triage. The default is `medium`. */
  severity?: Severity | undefined;
  /** Notifies nobody, because another incident has reported the same problem. */
  isSilent?: boolean;
  /** Set if the incident may soon end by itself. Until then, users see the status `waiting`, and no escalation. */
  waitEndsAt?: Incident['waitEndsAt'];
}

type NewIncident = Omit<Incident, 'status' | 'reasons'>;
type Notified = NonNullable<Incident['notified']>;

/**
 * Writes a stored or new incident as `escalated`, together with the notification and the audit entry. Only this
 * file sets that status. Email leaves out an escalation that only repeats the last, and channels do not. But the alerts of one
 * group wait are announced once, so that their second investigation only updates what was sent.
 */
export function buildEscalation(
  target: Stored<Incident> | NewIncident,
  { reasons, outcome, severity = 'medium', isSilent, waitEndsAt }: Escalation,
  { at, actor }: Pick<AuditEntryDraft, 'at' | 'actor'>,
): { writes: Write[]; log: AuditEntryDraft[] } {
  const [stored, incident] = 'value' in target ? [target, target.value] : [undefined, target];
  const { tenant, id, triage } = incident;
  const status = 'escalated';
  const notified = { topic: getTopic(reasons, incident), severity: triage?.severity ?? severity };
  const hadPlan = outcome !== undefined && outcome !== 'refused';
  const isChanged = hadPlan || !isRepeat(incident.notified, notified);
  const isUpdate = isSecondForGroup(incident);
  const isNew = isChanged && !isUpdate;
  const next: Incident = {
    ...incident,
    status,
    reasons,
    updatedAt: at,
    closedAt: undefined,
    closedAs: undefined,
    waitEndsAt,
    needsNoAction: undefined,
    ...(!isSilent && { notified }),
    // An earlier acknowledgement would also acknowledge a page that nobody has seen.
    ...(isNew && !isSilent && { acknowledged: undefined }),
  };
  const announcement = queueAnnouncement(next, stored?.rev ?? 0, {
    at,
    event: status,
    audience: 'approvers',
    ...(!isNew && { users: [] }),
    ...(isUpdate && { isUpdate }),
    ...(incident.flapping && { news: { type: 'flapping' } }),
    ...(actor.kind === 'user' && { except: actor.id }),
  });
  const detail = { status, reason: describeReasons(next) };
  return {
    writes: [
      upsertItem(schemas.incident, keys.incident(tenant, id), stored, next),
      ...(stored ? [] : [createMarker(next, at)]),
      ...(isSilent || (isUpdate && !isChanged) ? [] : [announcement]),
    ],
    log: waitEndsAt ? [] : [{ at, actor, event: 'incident_escalated', subject: id, detail }],
  };
}

/** Whether the second investigation of a group of alerts ends without a plan, after the first one was escalated. */
function isSecondForGroup(incident: Incident | NewIncident): boolean {
  const { investigation, notified, remediations } = incident;
  const isEnding = 'status' in incident && incident.status === 'open' && remediations.length === 0;
  return isEnding && investigation?.isForGroup === true && notified !== undefined && notified.topic !== noActionTopic;
}

const createMarker = ({ tenant, id }: Incident, since: string): Write =>
  createItem(schemas.escalated, keys.escalated(tenant, id), { tenant, incident: id, since });

/** Builds the writes that mark a stored incident as escalated, or remove the mark, for the status that it is given. */
export async function updateEscalationMarker(
  store: Store,
  incident: Incident,
  status: Incident['status'],
  at: string,
): Promise<Write[]> {
  const marker = await loadItem(store, schemas.escalated, keys.escalated(incident.tenant, incident.id));
  if (status === 'escalated') return marker ? [] : [createMarker(incident, at)];
  return marker ? [deleteItem(marker)] : [];
}

const noActionTopic = 'no_action';

/**
 * Leaves an incident as it is, because nothing needs doing. It has the stored status of an escalated one, so that it stays
 * visible, is checked again and closes with its alerts. Users are told once. Untrusted text can mislead a model, so the
 * subscribers of `escalated` are told too if the incident is critical.
 */
export function buildNoActionNotice(
  stored: Stored<Incident>,
  { at, actor }: Pick<AuditEntryDraft, 'at' | 'actor'>,
): { writes: Write[]; log: AuditEntryDraft[] } {
  const { id, triage, notified: earlier } = stored.value;
  const notified = { topic: noActionTopic, severity: triage?.severity ?? 'medium' };
  const isNew = !isRepeat(earlier, notified);
  const next: Incident = {
    ...stored.value,
    status: 'escalated',
    needsNoAction: true,
    reasons: [{ type: 'no_action' }],
    updatedAt: at,
    waitEndsAt: undefined,
    ...(isNew && { notified, acknowledged: undefined }),
  };
  const announcement = queueAnnouncement(next, stored.rev, {
    at,
    event: 'no_action',
    audience: 'approvers',
    ...(notified.severity === 'critical' && {
      alsoFor: 'escalated',
      news: { type: 'critical_no_action' },
    }),
  });
  return {
    writes: [updateItem(schemas.incident, stored, next), ...(isNew ? [announcement] : [])],
    log: [{ at, actor, event: 'incident_needs_no_action', subject: id, detail: {} }],
  };
}

/**
 * Identifies what an escalation is about: the types of its reasons, what they concern, and the causes that were found.
 * Messages are left out, because their counts and durations change from one investigation to the next.
 */
function getTopic(reasons: readonly StatusReason[], { diagnosis }: NewIncident): string {
  const getSubject = (reason: StatusReason) => {
    if (reason.type === 'evidence_gap') return reason.kind;
    if (reason.type === 'alert_firing') return reason.alert;
    return 'by' in reason ? reason.by : '';
  };
  const causes = (diagnosis?.findings ?? []).map(({ cause, object }) => `${cause.id} ${formatResource(object)}`);
  return deriveId(...new Set(reasons.map((reason) => `${reason.type} ${getSubject(reason)}`)), ...causes.sort());
}

const isRepeat = (previous: Notified | undefined, next: Notified): boolean =>
  previous !== undefined && previous.topic === next.topic && !isMoreSevere(next.severity, previous.severity);

/** Returns the field that makes the next escalation count as new, whatever its reason. */
export const forgetEscalationReason = ({ notified }: Incident): Pick<Incident, 'notified'> => ({
  notified: notified && { severity: notified.severity },
});
