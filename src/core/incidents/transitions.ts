import { isMoreSevere, type Severity, sendsResolveEvent } from '../../contracts/alerts/alert.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { Json } from '../../contracts/common/json.ts';
import { addSeconds, type Instant } from '../../contracts/common/time.ts';
import type { StepId } from '../../contracts/deployment/wiring.ts';
import type { Actor, AuditEntryDraft, EventName } from '../../contracts/incidents/audit-log.ts';
import { getAlertState, type Incident } from '../../contracts/incidents/incident.ts';
import { hasEnded } from '../../contracts/incidents/lifecycle.ts';
import type { StatusReason } from '../../contracts/incidents/status-reason.ts';
import { isHealthyAgain } from '../../contracts/remediation/remediation.ts';
import { getStatusName } from '../../views/incidents/lifecycle.ts';
import { describeReasons } from '../../views/incidents/status-reason.ts';
import { cancelApprovalRequest } from '../approvals/outbox.ts';
import { buildVeto } from '../approvals/vetoes.ts';
import type { Store, Write } from '../platform/ports/storage.ts';
import { deriveId } from '../platform/store/hash.ts';
import { incidentPartition, keys, prefixes } from '../platform/store/keys.ts';
import { queueAnnouncement, queueStart } from '../platform/store/outbox.ts';
import { listItems, loadItem, loadItems, requireItem } from '../platform/store/read.ts';
import { deleteItem, type Stored, schemas, updateItem, upsertItem } from '../platform/store/schemas.ts';
import { buildEscalation, buildNoActionNotice, type Escalation, updateEscalationMarker } from './escalation.ts';
import { queueFinalSteps } from './final-steps.ts';
import { buildFollowUpRow } from './past-incidents.ts';
import { isExecuting } from './status.ts';
import type { StepInput } from './workflow-state.ts';

/** The writes and audit entries of a change to an incident, to be committed together. */
export interface Transition {
  writes: Write[];
  log: AuditEntryDraft[];
}

/** Who makes a change, and when. */
export interface Origin {
  at: Instant;
  actor: Actor;
}

/** Returns the origin of a change that a step makes. */
export const fromStep = (id: StepId, at: Instant): Origin => ({ at, actor: { kind: 'system', id } });

/** Builds an audit entry. */
export const buildEntry = (
  origin: Origin,
  event: EventName,
  subject: string,
  detail: Record<string, Json> = {},
): AuditEntryDraft => ({ ...origin, event, subject, detail });

/** Joins transitions that write different items. */
export const combine = (...parts: Partial<Transition>[]): Transition => ({
  writes: parts.flatMap(({ writes = [] }) => writes),
  log: parts.flatMap(({ log = [] }) => log),
});

/** Returns a stored incident with changes that a transition will write along with its own. */
export const withChanges = (stored: Stored<Incident>, changes: Partial<Incident>): Stored<Incident> => ({
  ...stored,
  value: { ...stored.value, ...changes },
});

/** Loads an incident, or throws `NotFound`. */
export async function requireIncident(store: Store, { tenant, incident }: { tenant: string; incident: string }) {
  const stored = await requireItem(store, schemas.incident, keys.incident(tenant, incident), `incident ${incident}`);
  // A forged ID in the record must not direct a veto at another incident.
  return withChanges(stored, { tenant, id: incident });
}

/** @throws MendgateError `Conflict` if the incident was erased. */
export function refuseIfErased({ id, erasedAt }: Incident): void {
  if (erasedAt !== undefined)
    throw new MendgateError('Conflict', `incident ${id} was erased`, 'Open a new incident instead.');
}

/** Loads the remediations of all investigations of an incident. */
export const loadRemediations = (store: Store, { tenant, id }: Incident) =>
  loadItems(store, schemas.remediation, incidentPartition(tenant, id), prefixes.remediation);

/** Whether the execution may still change the incident: it has not ended, and no newer investigation has started. */
export const isInvestigatedBy = ({ status, investigation }: Incident, execution: string): boolean =>
  status === 'open' && (investigation === undefined || investigation.execution === execution);

/**
 * Loads the incident for a step of the investigation workflow.
 *
 * @throws MendgateError `Conflict` if the investigation is obsolete. The workflow then ends without a change.
 */
export async function requireInvestigatedIncident(store: Store, input: StepInput): Promise<Stored<Incident>> {
  const stored = await requireIncident(store, input);
  if (isInvestigatedBy(stored.value, input.execution)) return stored;
  throw new MendgateError('Conflict', 'the incident has ended or is being investigated again', 'Nothing was changed.');
}

/** Tells a user how to end a plan that has started. */
export const stopPlanHint =
  'During verification, choose "Roll back now" (`mendgate incidents rollback`) or "Keep the change" (`mendgate incidents keep`). Afterwards, choose "Undo this fix" (`mendgate incidents undo`). Only `mendgate kill-switch on` stops running steps.';

/**
 * Withdraws the plans that have not started. Starting a plan writes the same remediation, so only one of the two commits.
 * A user's withdrawal is also a veto, which covers any plan that the incident's records hide.
 *
 * @throws MendgateError `Conflict` if a plan is being executed or verified.
 */
export async function buildCancellation(
  store: Store,
  incident: Incident,
  reason: string,
  origin: Origin,
): Promise<Transition> {
  const remediations = await loadRemediations(store, incident);
  const pending = remediations.filter(({ value }) => value.status !== 'ended');
  if (pending.some(({ value }) => isExecuting(value)))
    throw new MendgateError(
      'Conflict',
      `a fix for incident ${incident.id} is being executed or verified`,
      stopPlanHint,
    );
  const { writes, log } = combine();
  if (origin.actor.kind === 'user') {
    const waiting = pending.filter(({ value }) => value.status === 'waiting').map(({ value }) => value.proposal);
    writes.push(...(await buildIncidentVeto(store, incident, origin, waiting)));
  }
  // Withdrawn plans teach nothing, but the other plans of this investigation may have run.
  if (pending.length > 0 && pending.length < incident.remediations.length)
    writes.push(buildFollowUpRow('index', incident, origin.at));
  for (const stored of pending) {
    const key = keys.proposal(incident.tenant, incident.id, stored.value.proposal);
    const proposal = await requireItem(store, schemas.proposal, key, `proposal ${stored.value.proposal}`);
    writes.push(
      updateItem(schemas.remediation, stored, {
        ...stored.value,
        status: 'ended',
        outcome: 'withdrawn',
        reason,
        endedAt: origin.at,
      }),
      updateItem(schemas.proposal, proposal, { ...proposal.value, status: 'withdrawn' }),
      ...(await cancelApprovalRequest(store, proposal.value, reason, origin.at)),
    );
    log.push(buildEntry(origin, 'plan_withdrawn', proposal.value.id, { message: reason }));
  }
  return { writes, log };
}

/** Builds the write that ends the approvals of all plans of an incident that have not started. */
export const buildIncidentVeto = (store: Store, { tenant, id }: Incident, { at }: Origin, withdrawn: string[] = []) =>
  buildVeto(store, { tenant, incident: id }, { at, withdrawn, spared: [] });

/** How automatic work on an incident ends. */
export interface Ending extends Escalation, Pick<Incident, 'closedAs' | 'closedAt'> {
  status: 'recovered' | 'looks_healthy' | 'escalated' | 'closed';
  isMitigated?: boolean;
  /** Set with `escalated` if the incident only has to stay visible. */
  needsNoAction?: boolean;
  /** The incident's `alertRevision` that a recovery was verified against. */
  verifiedRevision?: number | undefined;
}

/** Finds an alert that is firing, and whose source will report its end. */
export const findFiringAlert = async (store: Store, { tenant, id }: Incident) =>
  (await listItems(store, schemas.alert, incidentPartition(tenant, id), prefixes.alert))
    .map(({ value }) => value)
    .find((record) => sendsResolveEvent(record.alert) && getAlertState(record) === 'firing')?.alert;

/**
 * Turns an ending that would hide a firing or lapsed alert into an escalation. Only two things outweigh such an alert: a
 * user's decision, which includes the alerts that the triage settings ignore, and a verification that knew of the alert.
 */
async function keepVisible(store: Store, incident: Incident, ending: Ending): Promise<Ending> {
  const { alertRevision = 0 } = incident;
  const { status, closedAs, verifiedRevision = alertRevision } = ending;
  const isDismissed = closedAs === 'manual' || closedAs === 'false_positive';
  const isVerified = isHealthyAgain(status) && verifiedRevision === alertRevision;
  if (status === 'escalated' || isDismissed || isVerified) return ending;
  const alert = await findFiringAlert(store, incident);
  const escalate = (first: StatusReason): Ending => ({
    ...ending,
    status: 'escalated',
    reasons: [first, ...ending.reasons],
  });
  if (alert !== undefined) return escalate({ type: 'alert_firing', alert: alert.title });
  const objection = incident.resolution?.objection;
  return objection === undefined ? ending : escalate({ type: 'still_observed', objection });
}

/**
 * Sets the final status of an incident that has no remediation in progress, and notifies users. An incident with a
 * firing alert is escalated instead of ended, and closes when its alerts resolve.
 */
export async function buildEnding(
  store: Store,
  stored: Stored<Incident>,
  proposed: Ending,
  origin: Origin,
): Promise<Transition> {
  const ending = await keepVisible(store, stored.value, proposed);
  const { status, reasons, closedAs } = ending;
  const { tenant, id, notified, triage } = stored.value;
  const { at, actor } = origin;
  const active = await loadItem(store, schemas.active, keys.active(tenant, id));
  const markers = [
    ...(active ? [deleteItem(active)] : []),
    ...(await updateEscalationMarker(store, stored.value, status, at)),
  ];
  if (ending.needsNoAction) return combine(buildNoActionNotice(stored, origin), { writes: markers });
  const finalSteps = ending.waitEndsAt ? [] : await queueFinalSteps(store, stored, status, at);
  const writes = [...markers, ...finalSteps];
  if (status === 'escalated') {
    // A workflow can fail before the triage, and channels are selected by severity.
    const severity = triage ? undefined : await loadAlertSeverity(store, stored.value);
    return combine(buildEscalation(stored, { severity, ...ending }, origin), { writes });
  }
  const next: Incident = {
    ...stored.value,
    status,
    reasons,
    closedAs,
    isMitigated: ending.isMitigated || undefined,
    review: undefined,
    updatedAt: at,
    notified: undefined,
    closedAt: ending.closedAt ?? at,
    dirty: false,
    hasGroupedAlerts: undefined,
    flapping: undefined,
    refiredAt: undefined,
    waitEndsAt: undefined,
    needsNoAction: undefined,
    resolution: undefined,
  };
  writes.push(updateItem(schemas.incident, stored, next));
  if (status === 'closed' && notified && stored.value.diagnosis) writes.push(queueFixSearch(next, stored.rev));
  writes.push(
    queueAnnouncement(next, stored.rev, {
      at,
      event: status,
      audience: notified ? 'approvers' : 'participants',
      ...(actor.kind === 'user' && { except: actor.id }),
    }),
  );
  const detail = { status: getStatusName(next), reason: describeReasons(next) };
  return { writes, log: [buildEntry(origin, 'incident_closed', id, detail)] };
}

/** Returns the highest severity of an incident's alerts, and at least `medium`. */
async function loadAlertSeverity(store: Store, { tenant, id }: Incident): Promise<Severity> {
  return (await listItems(store, schemas.alert, incidentPartition(tenant, id), prefixes.alert))
    .flatMap(({ value }) => value.alert.severity ?? [])
    .reduce((highest, severity) => (isMoreSevere(severity, highest) ? severity : highest), 'medium');
}

/** An incident that closes after an escalation was probably fixed by a user. The remediation workflow finds out how. */
function queueFixSearch({ tenant, id: incident, updatedAt: at, closedAt = at }: Incident, revision: number): Write {
  const id = deriveId(incident, 'unreported fix', revision);
  return queueStart({ id, tenant, incident, at, machine: 'remediation', input: { remediation: id, closedAt } });
}

/** Withdraws pending plans and closes the incident. Throws like `buildCancellation`. */
export async function buildClosing(
  store: Store,
  stored: Stored<Incident>,
  closing: Pick<Ending, 'reasons' | 'closedAs'>,
  origin: Origin,
): Promise<Transition> {
  return combine(
    await buildCancellation(store, stored.value, describeReasons({ ...stored.value, ...closing }), origin),
    await buildEnding(store, stored, { status: 'closed', ...closing }, origin),
  );
}

type Restart = {
  reason: string;
  waitSeconds?: number;
  isForGroup?: true | undefined;
  input?: Record<string, Json>;
  bandOverride?: Incident['bandOverride'];
};

/** Withdraws pending plans, reopens the incident if needed and starts an investigation. Throws like `buildCancellation`. */
export async function buildReinvestigation(
  store: Store,
  stored: Stored<Incident>,
  restart: Restart,
  origin: Origin,
): Promise<Transition> {
  return combine(
    await buildCancellation(store, stored.value, `being investigated again: ${restart.reason}`, origin),
    await buildNextInvestigation(store, stored, restart, origin),
  );
}

/** Starts another investigation. The same transaction must end any remediation that is still open. */
export async function buildNextInvestigation(
  store: Store,
  stored: Stored<Incident>,
  { reason, waitSeconds = 0, isForGroup, input = {}, bandOverride }: Restart,
  origin: Origin,
): Promise<Transition> {
  refuseIfErased(stored.value);
  const { tenant, id, status, investigation, bandOverride: previous } = stored.value;
  const { at } = origin;
  const number = (investigation?.number ?? 1) + 1;
  const execution = `${id}-${number}`;
  const next: Incident = {
    ...stored.value,
    status: 'open',
    reasons: [{ type: 'investigating', trigger: reason }],
    investigation: { number, execution, startedAt: addSeconds(at, waitSeconds), isForGroup },
    remediations: [],
    ...(origin.actor.kind === 'user' && { restartedAt: at }),
    // Rules out a shared cluster read from before this moment.
    lastAlertAt: at,
    updatedAt: at,
    review: undefined,
    // An override lasts for one investigation. A stricter band is kept for as long as the incident is open.
    bandOverride: bandOverride ?? (hasEnded(status) || previous?.canSkipApproval ? undefined : previous),
    ...(hasEnded(status) && { closedAt: undefined, closedAs: undefined, acknowledged: undefined }),
  };
  const activeKey = keys.active(tenant, id);
  return {
    writes: [
      updateItem(schemas.incident, stored, next),
      upsertItem(schemas.active, activeKey, await loadItem(store, schemas.active, activeKey), {
        tenant,
        incident: id,
        since: at,
      }),
      queueInvestigation(next, waitSeconds, input),
    ],
    log: [buildEntry(origin, hasEnded(status) ? 'incident_reopened' : 'investigation_restarted', id, { reason })],
  };
}

/** Builds the outbox row that starts the incident's current investigation. */
export function queueInvestigation(
  { tenant, id: incident, investigation, updatedAt: at }: Incident,
  groupWaitSeconds = 0,
  input: Record<string, Json> = {},
): Write {
  const name = investigation?.execution ?? incident;
  const id = deriveId(name, 'investigation');
  return queueStart({
    id,
    tenant,
    incident,
    at,
    machine: 'investigation',
    name,
    input: { ...input, groupWaitSeconds },
  });
}
