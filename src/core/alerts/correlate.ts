import { type Alert, isMoreSevere } from '../../contracts/alerts/alert.ts';
import { addSeconds, type Instant, secondsBetween } from '../../contracts/common/time.ts';
import type { AlertRecord, AlertReturn, Incident } from '../../contracts/incidents/incident.ts';
import { isHealthyAgain } from '../../contracts/remediation/remediation.ts';
import type { CorrelationKey, Fingerprint } from '../../contracts/store/items.ts';
import type { Store, Write } from '../platform/ports/storage.ts';
import { deriveId, hashJson } from '../platform/store/hash.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { createItem, type Stored, schemas, updateItem, upsertItem } from '../platform/store/schemas.ts';
import { deriveIncidentId, type IncomingAlert, type IngestContext, type IngestResult } from './incoming.ts';

/** What is stored about an alert. `record` is set only while its incident accepts alerts. */
interface AlertState extends IncomingAlert {
  fingerprint: Stored<Fingerprint> | undefined;
  record: Stored<AlertRecord> | undefined;
  /** When its incident recovered, if it did. */
  recoveredAt?: Instant | undefined;
  /** Set if its incident accepts it only because it may be flapping. */
  isLateReturn?: boolean;
}

/** The decision for one alert. `id` is the ID of its record. */
export interface AlertChange extends AlertState {
  id: string;
  incident: string;
  result: IngestResult;
}

/** Alerts that belong to one incident. `stored` is undefined if the incident does not exist yet. */
export interface RoutedAlerts {
  incident: string;
  stored: Stored<Incident> | undefined;
  key: string;
  correlation: Stored<CorrelationKey> | undefined;
  /** Set if the key's own incident has just been merged into this one. */
  isKeyMerged: boolean;
  changes: AlertChange[];
}

type IncidentLoader = (id: string) => Promise<Stored<Incident> | undefined>;

/**
 * Decides what happens to alerts that share a correlation key. A known alert stays in its incident, which can differ
 * from that of the key after a merge or split.
 *
 * @returns The alerts that can be written in one transaction with the first. Route the others afterwards.
 */
export async function routeAlerts(
  store: Store,
  context: IngestContext,
  key: string,
  batch: readonly IncomingAlert[],
): Promise<RoutedAlerts> {
  const { tenant, id: delivery } = context.delivery;
  const loadIncident = createIncidentLoader(store, tenant);
  const distinct = batch.filter((alert) => batch.find(({ hash }) => hash === alert.hash) === alert);
  const states = await Promise.all(distinct.map((alert) => loadAlertState(store, context, alert, loadIncident)));
  const correlation = await loadItem(store, schemas.correlationKey, keys.correlationKey(tenant, hashJson(key)));
  const opened = correlation && (await loadIncident(correlation.value.incident))?.value;
  // Otherwise, every further alert of an outage would open an incident that is merged at once.
  const target = opened && isInGroupWait(context, opened) ? opened.mergedInto : undefined;
  const owner = target === undefined ? opened : (await loadIncident(target))?.value;
  const isJoinable = owner !== undefined && acceptsNewAlerts(context, owner, correlation?.value.until ?? '');
  // An alert that returns together with new ones is part of their outage.
  const hasNewAlert = states.some((state) => classifyAlert(context, state) === 'joined');
  const classified = states
    .map((state) => {
      const hasOtherIncident = isJoinable ? owner.id !== state.fingerprint?.value.incident : hasNewAlert;
      return state.isLateReturn && hasOtherIncident ? { ...state, record: undefined } : state;
    })
    .map((state) => ({ ...state, result: classifyAlert(context, state) }));
  const firstNew = classified.find(({ result }) => result === 'joined');
  const destination = isJoinable ? owner.id : deriveIncidentId(delivery, firstNew?.ordinal ?? 0);
  if (firstNew !== undefined && !isJoinable) firstNew.result = 'opened';

  const all = classified.map((state): AlertChange => {
    const known = isNewAlert(state.result) ? undefined : state.fingerprint?.value;
    const id = known?.alert ?? deriveId(destination, state.hash, state.idempotencyKey);
    return { ...state, id, incident: known?.incident ?? destination };
  });
  const incident = all[0]?.incident ?? destination;
  const changes = all.filter((change) => change.incident === incident);
  return {
    incident,
    stored: await loadIncident(incident),
    key,
    correlation,
    isKeyMerged: incident === target,
    changes,
  };
}

const isNewAlert = (result: IngestResult): boolean => result === 'opened' || result === 'joined';

const isInGroupWait = ({ delivery, user }: IngestContext, { groupWaitEndsAt = '' }: Incident): boolean =>
  user === undefined && delivery.receivedAt < groupWaitEndsAt;

/** A correlation key does not expire while its incident is in progress, only after escalation. */
function acceptsNewAlerts(context: IngestContext, incident: Incident, until: string): boolean {
  // Projects own only what is in a cluster. Elsewhere, a member could collect the tenant's alerts by using their title.
  const isProjectBound = context.project !== undefined || incident.cluster === undefined;
  if (isProjectBound && context.project !== incident.project) return false;
  if (incident.status === 'escalated') return until > context.now && context.user === undefined;
  // Otherwise, each alert of an outage that the triage ignores would open and close an incident.
  if (incident.closedAs === 'false_positive' && isInGroupWait(context, incident)) return true;
  // An alert that is new to a closed incident may be a different outage, so it joins only if it was already queued.
  return acceptsAlerts({ ...incident, closedAs: undefined }, context);
}

/**
 * Whether an alert still belongs to an incident. After the incident has ended, it does if it was already queued, or if
 * the incident recovered or was closed without a fix within the correlation window. A user's report is always new.
 */
function acceptsAlerts(incident: Incident, { delivery, workflow, user }: IngestContext): boolean {
  const { status, closedAt, closedAs, mergedInto } = incident;
  if (closedAt === undefined) return true;
  const canReopen = isHealthyAgain(status) ? user === undefined : closedAs !== undefined;
  const windowSeconds = canReopen ? workflow.correlationWindowSeconds : 0;
  return mergedInto === undefined && secondsBetween(closedAt, delivery.receivedAt) < windowSeconds;
}

/** Whether an alert fires again, within the window of flapping, after its incident has closed without a fix or a user. */
function mayBeFlapping(context: IngestContext, incident: Incident, alert: Alert, { resolvedAt }: AlertRecord): boolean {
  const { status, closedAs, mergedInto } = incident;
  if (status !== 'closed' || closedAs === 'manual' || mergedInto !== undefined) return false;
  if (context.user !== undefined || alert.status !== 'firing' || resolvedAt === undefined) return false;
  return secondsBetween(resolvedAt, context.delivery.receivedAt) < context.flappingWindowSeconds;
}

function createIncidentLoader(store: Store, tenant: string): IncidentLoader {
  const loaded = new Map<string, ReturnType<IncidentLoader>>();
  return (id) => {
    const incident = loaded.get(id) ?? loadItem(store, schemas.incident, keys.incident(tenant, id));
    loaded.set(id, incident);
    return incident;
  };
}

async function loadAlertState(
  store: Store,
  context: IngestContext,
  alert: IncomingAlert,
  loadIncident: IncidentLoader,
): Promise<AlertState> {
  const { tenant } = context.delivery;
  const key = keys.fingerprint(tenant, alert.hash);
  const fingerprint = await loadItem(store, schemas.fingerprint, key);
  if (fingerprint === undefined) return { ...alert, fingerprint, record: undefined };
  const incident = (await loadIncident(fingerprint.value.incident))?.value;
  const recordKey = keys.alert(tenant, fingerprint.value.incident, fingerprint.value.alert);
  const stored = incident && (await loadItem(store, schemas.alert, recordKey));
  const isAccepted = incident !== undefined && acceptsAlerts(incident, context);
  const isLateReturn = !isAccepted && !!stored && mayBeFlapping(context, incident, alert.alert, stored.value);
  const record = isAccepted || isLateReturn ? stored : undefined;
  // A merge may have moved the alert between these reads.
  if (record === undefined && (await store.get(key))?.rev !== fingerprint.rev)
    return loadAlertState(store, context, alert, loadIncident);
  return {
    ...alert,
    fingerprint,
    record,
    isLateReturn,
    recoveredAt: isHealthyAgain(incident?.status) ? incident.closedAt : undefined,
  };
}

function classifyAlert({ delivery, now }: IngestContext, state: AlertState): IngestResult {
  const known = state.fingerprint?.value;
  const record = state.record?.value;
  if (known?.deliveries.includes(state.idempotencyKey)) return 'repeated';
  if (isLateResolution(state)) return 'resolved';
  // The queue is unordered. An older notification must not undo a newer one.
  if (known !== undefined && isOlder(state.alert, delivery.receivedAt, known)) return 'repeated';
  if (hasLostData(state)) return record?.noData || record?.resolvedAt ? 'counted' : 'stopped';
  if (state.alert.status === 'resolved') {
    if (record === undefined) return 'ignored';
    // It is only a guess that both messages are about one problem.
    if (state.alert.guess) return 'noted';
    return record.resolvedAt === undefined ? 'resolved' : 'repeated';
  }
  if (known === undefined || record === undefined) return 'joined';
  if (hasWorsened(state.alert, record.alert) || isNewFiring(state)) return 'refired';
  // Some senders never resolve an alert, so their recurrence looks like a duplicate.
  if (state.recoveredAt !== undefined && delivery.receivedAt >= state.recoveredAt) return 'refired';
  return record.resolvedAt !== undefined || known.until <= now ? 'refired' : 'counted';
}

/** Whether a known alert reports missing data. If the source alerts on that, it is a new problem after the last ended. */
function hasLostData({ alert, record, recoveredAt }: AlertState): boolean {
  if (alert.condition !== 'no-data' || record === undefined) return false;
  if (alert.status === 'resolved') return true;
  return record.value.alert.condition !== 'no-data' && (record.value.resolvedAt ?? recoveredAt) === undefined;
}

/** Whether the alert resolved and then lost its data, and the two notifications arrived in the other order. */
function isLateResolution({ alert: { status, condition, changedAt = '' }, record }: AlertState): boolean {
  const firedAt = record?.value.noData?.firedAt;
  return status === 'resolved' && condition === undefined && firedAt !== undefined && changedAt > firedAt;
}

/**
 * Whether a firing alert had stopped since its last notification. CloudWatch reports only changes of state, so a later
 * entry into ALARM shows that even if the state in between was never delivered.
 */
export function isNewFiring({ alert, record, fingerprint }: AlertState): boolean {
  if (record?.value.noData) return alert.condition === undefined;
  const last = fingerprint?.value.changedAt;
  return alert.source === 'cloudwatch' && last !== undefined && (alert.startedAt ?? last) > last;
}

/** Many sources keep an alert's ID when it goes from warning to critical, or from no data to a breach. */
const hasWorsened = (alert: Alert, before: Alert): boolean =>
  isMoreSevere(alert.severity, before.severity) || (before.condition === 'no-data' && alert.condition === undefined);

/** CloudWatch never repeats a state, so the time of its change decides, however late a retry delivered the known one. */
function isOlder(alert: Alert, receivedAt: Instant, known: Fingerprint): boolean {
  const isNewerState = alert.source === 'cloudwatch' && known.changedAt && (alert.changedAt ?? '') > known.changedAt;
  return !isNewerState && (receivedAt < known.receivedAt || isReplayed(alert, known));
}

/** Some sources are exempt: an alert that timed out or is reopened fires again with its original start time. */
function isReplayed({ source, status, changedAt }: Alert, known: Fingerprint): boolean {
  if (status === 'firing' && ['alertmanager', 'grafana', 'robusta', 'dynatrace'].includes(source)) return false;
  return changedAt !== undefined && known.changedAt !== undefined && changedAt < known.changedAt;
}

/** Builds the writes of an alert's fingerprint and record. A duplicate costs one write and stores no payload. */
export async function buildAlertWrites(context: IngestContext, change: AlertChange): Promise<Write[]> {
  const { tenant, receivedAt, contentType } = context.delivery;
  const { id, incident, alert, hash, result, record } = change;
  if (result === 'repeated' || (result === 'ignored' && !isAlarmEnd(alert))) return [];
  const key = keys.fingerprint(tenant, hash);
  const writes = [upsertItem(schemas.fingerprint, key, change.fingerprint, buildFingerprint(context, change))];
  if (result === 'ignored') return writes;
  if (record === undefined) {
    const created = { id, alert, fingerprint: hash, receivedAt, contentType, raw: await context.storePayload() };
    writes.push(createItem(schemas.alert, keys.alert(tenant, incident, id), created));
  } else if (result !== 'counted' && result !== 'noted') {
    const resolvedAt = result === 'resolved' ? context.now : undefined;
    const firedAt = getLatest(alert.startedAt, change.fingerprint?.value.changedAt);
    const noData = result === 'stopped' ? { since: context.now, firedAt } : undefined;
    const isWorse = result === 'refired' && hasWorsened(alert, record.value.alert);
    const latest = isWorse ? { alert, contentType, raw: await context.storePayload() } : {};
    const state = { resolvedAt, resolvedWithoutData: resolvedAt ? alert.alarm?.lacksData : undefined, noData };
    const hasReturned = result === 'refired' && (record.value.resolvedAt !== undefined || isNewFiring(change));
    const current = result === 'refired' ? withLatestText(record.value, alert) : record.value;
    const returned = hasReturned && describeReturn(context, current, alert);
    writes.push(updateItem(schemas.alert, record, { ...current, ...returned, ...latest, ...state }));
  }
  return writes;
}

/** An alert that fires again says what is wrong now, which need not be what was wrong when it first fired. */
const withLatestText = (record: AlertRecord, { title, description }: Alert): AlertRecord => ({
  ...record,
  alert: { ...record.alert, title, description },
});

/** As many as the highest threshold of flapping needs. */
const maxReturns = 20;

/** Returns the fields that record how an alert fired again. After a long gap, its earlier start no longer dates the failure. */
function describeReturn({ now, workflow }: IngestContext, record: AlertRecord, { startedAt = now }: Alert) {
  const { returns = [], receivedAt, noData, resolvedAt = noData?.since ?? now } = record;
  const latest: AlertReturn = {
    at: now,
    firedSeconds: secondsBetween(returns.at(-1)?.at ?? receivedAt, resolvedAt),
    resolvedSeconds: secondsBetween(resolvedAt, now),
  };
  const isNewStart = latest.resolvedSeconds >= workflow.correlationWindowSeconds;
  return {
    returns: [...returns, latest].slice(-maxReturns),
    ...(isNewStart && { alert: { ...record.alert, startedAt } }),
  };
}

/**
 * The end of an alarm is stored even without an incident, because its firing may be delivered later and CloudWatch
 * never repeats a state. Retention does not delete such a fingerprint, so other sources, which have many, are left out.
 */
const isAlarmEnd = ({ source, condition }: Alert): boolean => source === 'cloudwatch' && condition === undefined;

const getLatest = (...times: (string | undefined)[]) => times.filter(Boolean).sort().at(-1);

function buildFingerprint({ delivery, now, workflow }: IngestContext, change: AlertChange): Fingerprint {
  const { id, incident, alert, hash, result, fingerprint } = change;
  const known = isNewAlert(result) ? undefined : fingerprint?.value;
  // A late resolution must not make the notifications since then look new.
  const lostDataAt = change.record?.value.noData && known?.changedAt;
  return {
    hash,
    tenant: delivery.tenant,
    incident,
    alert: id,
    receivedAt: delivery.receivedAt,
    // A time far in the future would make every later notification look like a replay.
    changedAt:
      alert.changedAt !== undefined && alert.changedAt <= addSeconds(now, 300)
        ? getLatest(alert.changedAt, lostDataAt)
        : undefined,
    until: known === undefined || result === 'refired' ? addSeconds(now, workflow.dedupeSeconds) : known.until,
    count: (known?.count ?? 0) + (alert.status === 'resolved' ? 0 : 1),
    deliveries: [...(fingerprint?.value.deliveries ?? []), change.idempotencyKey].slice(-64),
  };
}

/** Builds the write that points a correlation key at a new incident. */
export function buildCorrelationWrite(context: IngestContext, { key, correlation, incident }: RoutedAlerts): Write {
  const { tenant } = context.delivery;
  const hash = hashJson(key);
  const value = {
    hash,
    tenant,
    incident,
    until: addSeconds(context.now, context.workflow.correlationWindowSeconds),
  };
  return upsertItem(schemas.correlationKey, keys.correlationKey(tenant, hash), correlation, value);
}
