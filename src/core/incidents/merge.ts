import { isMoreSevere, type Severity } from '../../contracts/alerts/alert.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { Instant } from '../../contracts/common/time.ts';
import type { Actor, AuditEntryDraft } from '../../contracts/incidents/audit-log.ts';
import type { AlertRecord, Incident, Triage } from '../../contracts/incidents/incident.ts';
import { hasEnded } from '../../contracts/incidents/lifecycle.ts';
import type { StatusReason } from '../../contracts/incidents/status-reason.ts';
import { formatCount } from '../../text/text.ts';
import { getStatusName, incidentLabels } from '../../views/incidents/lifecycle.ts';
import { describeReasons } from '../../views/incidents/status-reason.ts';
import { markDirty, markGuessedAlerts, maxAlertsPerTransaction, takeAlertBatch } from '../alerts/incoming.ts';
import { carryRemarks, loadRejectedFixes, toSpentFixes } from '../learning/rejections.ts';
import { findRepeat } from '../learning/spent-fixes.ts';
import type { Store, Write } from '../platform/ports/storage.ts';
import { buildLogWrites, commit } from '../platform/store/commit.ts';
import { incidentPartition, keys, prefixes } from '../platform/store/keys.ts';
import { queueReconciliation } from '../platform/store/outbox.ts';
import { loadItem } from '../platform/store/read.ts';
import { createItem, deleteItem, parseItem, type Stored, schemas, updateItem } from '../platform/store/schemas.ts';
import { updateEscalationMarker } from './escalation.ts';
import { isExecuting } from './status.ts';
import {
  buildCancellation,
  buildReinvestigation,
  loadRemediations,
  type Origin,
  requireIncident,
  type Transition,
  withChanges,
} from './transitions.ts';

/** A request to move alerts from the incident `source` to the incident `target`. */
export interface AlertMove {
  tenant: string;
  source: string;
  target: string;
  actor: Actor;
  now: Instant;
}

/** A request to merge two incidents. */
export interface Merge extends AlertMove {
  reason: string;
  /** A new title for the target. */
  title?: string;
  /** Set if the target's diagnosis lacks a finding of the source, so that it is investigated again. */
  isIncomplete?: boolean;
}

type IncidentPair = Record<'source' | 'target', Stored<Incident>>;

/**
 * Moves all alerts to the target and closes the source. This takes several transactions, each of which leaves every
 * alert in exactly one incident. Repeating the call completes an interrupted merge.
 *
 * @throws MendgateError `Conflict` if either incident has ended or the source is running a fix, `Unprocessable` if they
 * are the same or in different clusters, or `NotFound`.
 */
export async function mergeIncidents(store: Store, merge: Merge): Promise<void> {
  const { tenant, source, target } = merge;
  const pk = incidentPartition(tenant, source);
  for (let isDone = false; !isDone;) {
    isDone = await commit<boolean>(store, { tenant, incident: source }, async () => {
      const pair = await loadPair(store, merge);
      if (pair.source.value.mergedInto === target) return { output: true };
      assertMovable(pair);
      const { items } = await store.query({ pk, prefix: prefixes.alert, limit: maxAlertsPerTransaction });
      if (items.length === 0) return { output: true, writes: await buildMergeWrites(store, merge, pair) };
      const records = takeAlertBatch(items.map((item) => parseItem(schemas.alert, item)));
      return { output: false, writes: await buildMoveWrites(store, merge, pair, records) };
    });
  }
}

async function loadPair(store: Store, { tenant, source, target }: AlertMove): Promise<IncidentPair> {
  const load = (id: string) => requireIncident(store, { tenant, incident: id });
  return { source: await load(source), target: await load(target) };
}

function assertMovable({ source: { value: source }, target: { value: target } }: IncidentPair): void {
  if (
    source.id === target.id ||
    (source.cluster ?? target.cluster) !== target.cluster ||
    source.project !== target.project
  )
    throw new MendgateError(
      'Unprocessable',
      `the alerts of incident ${source.id} cannot be moved to incident ${target.id}`,
      'Choose two different incidents of the same cluster and project.',
    );
  const ended = [source, target].find((incident) => hasEnded(incident.status));
  if (ended !== undefined)
    throw new MendgateError(
      'Conflict',
      `incident ${ended.id} is ${incidentLabels[getStatusName(ended)].name}`,
      'Reopen it first.',
    );
  if (source.status === 'running')
    throw new MendgateError('Conflict', `incident ${source.id} is running a fix`, 'Wait until verification has ended.');
}

async function buildMoveWrites(
  store: Store,
  move: AlertMove,
  { source, target }: IncidentPair,
  records: readonly Stored<AlertRecord>[],
): Promise<Write[]> {
  if (records.length === 0) return [];
  const resolved = records.filter(({ value }) => value.resolvedAt !== undefined).length;
  const adjustCounts = (stored: Stored<Incident>, sign: 1 | -1) =>
    updateItem(schemas.incident, stored, {
      ...stored.value,
      alerts: stored.value.alerts + sign * records.length,
      resolvedAlerts: (stored.value.resolvedAlerts ?? 0) + sign * resolved,
      ...(stored === target && (move.actor.kind === 'user' || source.value.hasUserAlerts) && { hasUserAlerts: true }),
      ...(stored === target && markGuessedAlerts(records.map(({ value }) => value))),
      updatedAt: move.now,
    });
  const moved = await Promise.all(records.map((record) => buildRecordMove(store, move, record)));
  const entries = await logInBoth(store, move, 'alerts_moved', {
    alerts: records.map(({ value }) => value.id),
    message: `moved ${formatCount(records.length, 'alert')} from ${move.source} to ${move.target}`,
  });
  return [adjustCounts(source, -1), adjustCounts(target, 1), ...moved.flat(), ...entries];
}

/** The fingerprint follows the record, so that repeats and resolutions reach the new incident. */
export async function buildRecordMove(store: Store, { tenant, target }: AlertMove, record: Stored<AlertRecord>) {
  const { id } = record.value;
  const writes = [deleteItem(record), createItem(schemas.alert, keys.alert(tenant, target, id), record.value)];
  const fingerprint = await loadItem(store, schemas.fingerprint, keys.fingerprint(tenant, record.value.fingerprint));
  if (fingerprint?.value.alert === id)
    writes.push(updateItem(schemas.fingerprint, fingerprint, { ...fingerprint.value, incident: target }));
  return writes;
}

async function buildMergeWrites(store: Store, merge: Merge, { source, target }: IncidentPair): Promise<Write[]> {
  const { tenant, now } = merge;
  const reasons: StatusReason[] = [{ type: 'merged', into: merge.target, basis: merge.reason }];
  const reason = describeReasons({ ...source.value, reasons });
  const origin = { at: now, actor: merge.actor };
  const cancelled = await buildCancellation(store, source.value, reason, origin);
  const active = await loadItem(store, schemas.active, keys.active(tenant, merge.source));
  // A user can merge incidents with different causes, so the moved alerts count as new.
  const isManual = merge.actor.kind === 'user';
  // That nothing needs doing was concluded without the moved alerts, so they are new to such an incident too.
  const isNew = isManual || merge.isIncomplete || getStatusName(target.value) === 'no_action';
  const merged = withChanges(target, {
    ...(isNew && { ...markDirty(target.value), lastAlertAt: now }),
    ...(isManual && { hasUserAlerts: true }),
    ...(source.value.hasGuessedAlerts && { hasGuessedAlerts: true }),
    ...(await carryRemarks(store, source.value, target.value)),
    title: merge.title ?? target.value.title,
    triage: raiseSeverity(target.value.triage, source.value.triage?.severity),
    updatedAt: now,
  });
  const updated = await buildTargetUpdate(store, source.value, merged, origin);
  const detail = { message: `${merge.source} was ${reason}` };
  return [
    updateItem(schemas.incident, source, {
      ...source.value,
      status: 'closed',
      reasons,
      review: undefined,
      dirty: false,
      mergedInto: merge.target,
      closedAt: now,
      updatedAt: now,
    }),
    ...(active ? [deleteItem(active)] : []),
    ...(await updateEscalationMarker(store, source.value, 'closed', now)),
    ...cancelled.writes,
    ...(isNew ? [await queueReconciliation(store, { tenant, incident: merge.target, now })] : []),
    ...updated.writes,
    ...(await logInBoth(store, merge, 'incident_merged', detail, { source: cancelled.log, target: updated.log })),
  ];
}

/** Stores the target, and keeps it from running a fix that an approver has rejected on the source. */
async function buildTargetUpdate(
  store: Store,
  source: Incident,
  target: Stored<Incident>,
  origin: Origin,
): Promise<Transition> {
  const { tenant, id } = target.value;
  const rejected = (await loadRejectedFixes(store, source))
    .filter(({ rejection }) => rejection.incident !== id)
    .flatMap(toSpentFixes);
  const remediations = (await loadRemediations(store, target.value)).map(({ value }) => value);
  const marks: Write[] = [];
  for (const { proposal } of remediations.filter(({ status }) => status !== 'ended')) {
    const stored = await loadItem(store, schemas.proposal, keys.proposal(tenant, id, proposal));
    if (stored && findRepeat(stored.value.plan, rejected) !== undefined)
      marks.push(updateItem(schemas.proposal, stored, { ...stored.value, rejectedOn: source.id }));
  }
  // Only the executor knows whether a plan that has started has written anything.
  return marks.length > 0 && !remediations.some(isExecuting)
    ? buildReinvestigation(store, target, { reason: 'its fix was rejected on a merged incident' }, origin)
    : { writes: [updateItem(schemas.incident, target, target.value), ...marks], log: [] };
}

/** Returns the triage with at least the given severity. */
export const raiseSeverity = (triage: Triage | undefined, severity: Severity | undefined): Triage | undefined =>
  triage && severity && isMoreSevere(severity, triage.severity) ? { ...triage, severity } : triage;

/** Builds the writes that append the same entry to the audit logs of both incidents. */
export async function logInBoth(
  store: Store,
  { tenant, source, target, actor, now }: AlertMove,
  event: AuditEntryDraft['event'],
  detail: AuditEntryDraft['detail'],
  others: { source?: readonly AuditEntryDraft[]; target?: readonly AuditEntryDraft[] } = {},
): Promise<Write[]> {
  const entry = { at: now, actor, event, subject: source, detail: { source, target, ...detail } };
  return [
    ...(await buildLogWrites(store, { tenant, incident: source }, [...(others.source ?? []), entry])),
    ...(await buildLogWrites(store, { tenant, incident: target }, [entry, ...(others.target ?? [])])),
  ];
}
