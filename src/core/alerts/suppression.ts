import { type Alert, sendsResolveEvent } from '../../contracts/alerts/alert.ts';
import type { Selection, Silence, SuppressedAlert, SuppressionSettings } from '../../contracts/alerts/suppression.ts';
import { addSeconds, type Instant } from '../../contracts/common/time.ts';
import { tenantLogId } from '../../contracts/incidents/audit-log.ts';
import type { Ports } from '../platform/ports/ports.ts';
import type { Store, Write } from '../platform/ports/storage.ts';
import { commit } from '../platform/store/commit.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { deleteItem, schemas, upsertItem } from '../platform/store/schemas.ts';
import { findOtherAccount } from './accounts.ts';
import { getRecheckTime } from './alarms/suppression.ts';
import { type AlertDelivery, type IncomingAlert, takeAlertBatch } from './incoming.ts';
import { isSelected, type ReceivedAlert, toReceived } from './matching.ts';
import { isInEffect, listSilences } from './silences.ts';

/** How long a suppressed alert stays listed after it was last seen. */
const retentionSeconds = 7 * 86_400;
/** A heartbeat resolves when Prometheus stops sending it. This allows for a restart. */
const resolvedHeartbeatSeconds = 300;

/** Everything that can suppress a tenant's alerts. */
export type SuppressionRules = Pick<SuppressionSettings, 'heartbeats' | 'filters'> &
  Pick<AlertDelivery, 'coverage'> & { silences: Silence[] };

/** Why an alert is suppressed. */
export type Suppression = Pick<SuppressedAlert, 'kind' | 'reason' | 'until' | 'wasFound'> & { timeoutSeconds?: number };

/** Loads the suppression settings and the silences. */
export async function loadSuppressionRules(
  { store, settings }: Pick<Ports, 'store' | 'settings'>,
  tenant: string,
  now: Instant,
): Promise<SuppressionRules> {
  const { value } = await settings.read(tenant, 'suppression');
  return { ...value, silences: await listSilences(store, tenant, now) };
}

/** Returns the first reason to suppress an alert. */
export function findSuppression(
  rules: SuppressionRules,
  candidate: ReceivedAlert,
  now: Instant,
): Suppression | undefined {
  const applies = (selection: Selection) => isSelected(selection, candidate);

  const heartbeat = rules.heartbeats.find(applies);
  if (heartbeat) return { kind: 'heartbeat', reason: heartbeat.name, timeoutSeconds: heartbeat.timeoutSeconds };
  const account = rules.coverage && findOtherAccount(candidate.alert, rules.coverage);
  if (account) return { kind: 'account', reason: `About AWS account ${account}, which this deployment does not cover` };
  const filter = rules.filters.find(applies);
  if (filter) return { kind: 'filter', reason: filter.name };
  const silence = rules.silences.find((item) => applies(item) && isInEffect(item, now));
  return silence && { kind: 'silence', reason: `Silenced by ${silence.createdBy}: ${silence.comment}` };
}

/** Whether the alert opens an incident when its suppression ends. */
export const isReleasable = ({ kind, alert }: { kind: Suppression['kind']; alert: Alert }): boolean =>
  (kind === 'silence' || kind === 'alarm') && alert.status === 'firing' && sendsResolveEvent(alert);

type Classified = IncomingAlert & { suppression: Suppression | undefined };

/**
 * Records the suppressed alerts of a delivery and returns the others. Resolutions always pass, so that an incident from
 * before a silence still closes. Alerts that a user submits are never suppressed.
 */
export async function suppressAlerts(
  ports: Pick<Ports, 'store' | 'settings'>,
  input: AlertDelivery,
  incoming: IncomingAlert[],
): Promise<IncomingAlert[]> {
  if (input.user !== undefined) return incoming;
  const { tenant, webhook, receivedAt } = input.delivery;
  const rules = { ...(await loadSuppressionRules(ports, tenant, receivedAt)), coverage: input.coverage };
  const classified = incoming.map(
    (item): Classified => ({
      ...item,
      suppression: findSuppression(rules, toReceived(item.alert, webhook), receivedAt),
    }),
  );
  for (const item of classified)
    if (item.alert.alarm && item.alert.status === 'firing')
      item.suppression ??= await input.findAlarmSuppression?.(item.alert.alarm);
  // An alarm that asks for attention again is taken off the list.
  const tracked = classified.filter(
    ({ suppression, alert }) =>
      suppression || alert.status === 'resolved' || (alert.alarm && input.findAlarmSuppression),
  );
  const pending = [...new Map(tracked.map((item) => [item.hash, item])).values()];
  while (pending.length > 0) {
    const batch = pending.splice(0, takeAlertBatch(pending).length);
    await commit(ports.store, { tenant, incident: tenantLogId }, async () => {
      const writes = await Promise.all(batch.map((item) => buildRecordWrites(ports.store, input, item)));
      return { output: null, writes: writes.flat() };
    });
  }
  return classified.filter(({ suppression, alert }) => !suppression || alert.status === 'resolved');
}

async function buildRecordWrites(
  store: Store,
  { delivery, now }: AlertDelivery,
  { alert, hash, suppression }: Classified,
): Promise<Write[]> {
  const { id, tenant, webhook, receivedAt } = delivery;
  const key = keys.suppressedAlert(tenant, hash);
  const stored = await loadItem(store, schemas.suppressedAlert, key);
  const known = stored?.value;
  const cause: Suppression | undefined = suppression ?? known;
  // The queue is unordered and can repeat a delivery.
  if (cause === undefined || (known && (known.delivery === id || isNewer(known, alert, receivedAt)))) return [];
  if (stored && suppression === undefined && alert.status === 'firing') return [deleteItem(stored)];
  const record: SuppressedAlert = {
    ...known,
    tenant,
    fingerprint: hash,
    alert,
    kind: cause.kind,
    reason: cause.reason,
    until: cause.until,
    wasFound: cause.wasFound,
    webhook,
    cluster: alert.cluster ?? alert.unknownCluster,
    delivery: id,
    count: (known?.count ?? 0) + (alert.status === 'firing' ? 1 : 0),
    lastSeenAt: receivedAt,
    dueAt: known?.incident ? receivedAt : getDueTime(cause, alert, cause.until ? now : receivedAt),
  };
  return [upsertItem(schemas.suppressedAlert, key, stored, record)];
}

/** CloudWatch never repeats a state, so the time of its change decides. */
function isNewer(known: SuppressedAlert, { alarm, changedAt }: Alert, receivedAt: Instant): boolean {
  const knownAt = known.alert.changedAt;
  return alarm && changedAt && knownAt && changedAt !== knownAt ? knownAt > changedAt : known.lastSeenAt > receivedAt;
}

/** Returns `SuppressedAlert.dueAt`. A silence can be ended early, so the alerts that it holds are always due. */
export function getDueTime({ kind, timeoutSeconds, until }: Suppression, alert: Alert, seenAt: Instant): Instant {
  if (until && alert.alarm && alert.status === 'firing') return getRecheckTime(alert.alarm, until, seenAt, seenAt);
  if (timeoutSeconds === undefined)
    return isReleasable({ kind, alert }) ? seenAt : addSeconds(seenAt, retentionSeconds);
  return addSeconds(
    seenAt,
    alert.status === 'firing' ? timeoutSeconds : Math.min(timeoutSeconds, resolvedHeartbeatSeconds),
  );
}
