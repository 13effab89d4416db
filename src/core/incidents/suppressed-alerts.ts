import type { SuppressedAlert } from '../../contracts/alerts/suppression.ts';
import type { Instant } from '../../contracts/common/time.ts';
import { hasEnded } from '../../contracts/incidents/lifecycle.ts';
import type { StatusReason } from '../../contracts/incidents/status-reason.ts';
import { type AlarmLookup, createAlarmLookup } from '../alerts/alarms/lookup.ts';
import { getRecheckTime, recheckAlarm } from '../alerts/alarms/suppression.ts';
import { pruneSilences } from '../alerts/silences.ts';
import { isAlarmAlert } from '../alerts/sources/cloudwatch/contributors.ts';
import {
  findSuppression,
  getDueTime,
  isReleasable,
  loadSuppressionRules,
  type SuppressionRules,
} from '../alerts/suppression.ts';
import type { Ports } from '../platform/ports/ports.ts';
import type { Store } from '../platform/ports/storage.ts';
import { commit } from '../platform/store/commit.ts';
import { indexes } from '../platform/store/keys.ts';
import { iterateList, loadItem } from '../platform/store/read.ts';
import { readRetentionTime } from '../platform/store/retention-time.ts';
import { deleteItem, type Stored, schemas, updateItem } from '../platform/store/schemas.ts';
import type { SweepShare } from '../platform/store/visit-in-turn.ts';
import { buildEscalation } from './escalation.ts';
import { ingestAlerts } from './ingest.ts';
import { buildClosing, buildEntry, combine, fromStep, requireIncident, type Transition } from './transitions.ts';

type SweepPorts = Pick<Ports, 'store' | 'settings' | 'objects' | 'ids' | 'aws'>;

/** Releases alerts whose suppression has ended, reports missing heartbeats and deletes old records. */
export async function sweepSuppressedAlerts(ports: SweepPorts, { tenant, now, isSpent }: SweepShare): Promise<void> {
  const { store } = ports;
  const retentionTime = await readRetentionTime(store, tenant, now);
  const lookup = createAlarmLookup(ports, tenant, now);
  let rules: SuppressionRules | undefined;
  for await (const listed of iterateList(store, schemas.suppressedAlert, {
    list: indexes.suppressedAlerts(tenant),
    limit: 200,
  })) {
    if (listed.value.dueAt > now || isSpent()) break;
    rules ??= await loadSuppressionRules(ports, tenant, now);
    if (listed.value.kind === 'heartbeat') await checkHeartbeat(ports, rules, listed, now);
    else if (!isReleasable(listed.value)) {
      if (listed.value.dueAt <= retentionTime) await store.write([deleteItem(listed)]);
    } else if (!findSuppression(rules, listed.value, now)) await releaseUnlessQuiet(ports, lookup, listed, now);
  }
  await pruneSilences(store, tenant, retentionTime);
}

/** Releases an alert that no rule suppresses, unless it is an alarm that does not ask for attention now. */
async function releaseUnlessQuiet(
  ports: SweepPorts,
  lookup: AlarmLookup,
  listed: Stored<SuppressedAlert>,
  now: Instant,
): Promise<void> {
  const { store } = ports;
  const { alert, lastSeenAt } = listed.value;
  if (!isAlarmAlert(alert)) return release(ports, listed, now);
  const result = await recheckAlarm({ store, lookup }, { ...listed.value, alert }, now);
  if (result === 'release') return release(ports, listed, now);
  if (result === 'replaced') return void (await store.write([deleteItem(listed)]));
  const resolved = { ...alert, status: 'resolved' as const };
  const change =
    result === 'resolved'
      ? { alert: resolved, dueAt: getDueTime(listed.value, resolved, now) }
      : { ...result, dueAt: getRecheckTime(alert.alarm, result.until, lastSeenAt, now) };
  // If an event has changed the record meanwhile, this write fails and the event stands.
  await store.write([updateItem(schemas.suppressedAlert, listed, { ...listed.value, ...change })]);
}

/** Many sources report only state changes, so the alert would otherwise never be seen again. */
async function release(ports: SweepPorts, listed: Stored<SuppressedAlert>, now: Instant): Promise<void> {
  if ((await ports.store.get(listed.key))?.rev !== listed.rev) return;
  const { tenant, webhook, alert, delivery } = listed.value;
  await ingestAlerts(ports, {
    delivery: { id: ports.ids.next(), tenant, webhook, receivedAt: now, contentType: 'application/json' },
    deliveryId: delivery,
    redactBody: async () => new TextEncoder().encode(JSON.stringify(alert)),
    alerts: [alert],
    now,
  });
  await ports.store.write([deleteItem(listed)]);
}

async function checkHeartbeat(
  { store, ids }: SweepPorts,
  rules: SuppressionRules,
  listed: Stored<SuppressedAlert>,
  now: Instant,
): Promise<void> {
  const { tenant, alert, lastSeenAt, incident: reported } = listed.value;
  const incident = reported ?? ids.next();
  const rule = findSuppression(rules, listed.value, now);
  await commit(store, { tenant, incident }, async () => {
    const stored = await loadItem(store, schemas.suppressedAlert, listed.key);
    if (stored?.rev !== listed.rev) return { output: null };
    if (rule?.kind !== 'heartbeat') return { output: null, writes: [deleteItem(stored)] };
    const dueAt = getDueTime(rule, alert, lastSeenAt);
    if (alert.status === 'firing' && dueAt > now)
      return { output: null, ...(await buildResumed(store, stored, dueAt, now)) };
    if (reported === undefined) {
      const isSilenced = findSuppression({ ...rules, heartbeats: [], filters: [] }, stored.value, now) !== undefined;
      return { output: null, ...(!isSilenced && buildMissing(stored, incident, now)) };
    }
    // Closing the incident says that the heartbeat is no longer expected.
    const { status } = (await requireIncident(store, { tenant, incident })).value;
    return { output: null, writes: hasEnded(status) ? [deleteItem(stored)] : [] };
  });
}

async function buildResumed(
  store: Store,
  stored: Stored<SuppressedAlert>,
  dueAt: Instant,
  now: Instant,
): Promise<Transition> {
  const { incident, ...heartbeat } = stored.value;
  const update = combine({ writes: [updateItem(schemas.suppressedAlert, stored, { ...heartbeat, dueAt })] });
  if (incident === undefined) return update;
  const reported = await requireIncident(store, { tenant: heartbeat.tenant, incident });
  // A user may have merged alerts into the incident. They then decide when it ends.
  if (hasEnded(reported.value.status) || reported.value.alerts > 0) return update;
  return combine(
    update,
    await buildClosing(store, reported, { reasons: [{ type: 'heartbeat_resumed' }] }, fromStep('sweep', now)),
  );
}

function buildMissing(stored: Stored<SuppressedAlert>, id: string, now: Instant): Transition {
  const { tenant, alert, webhook, lastSeenAt } = stored.value;
  const title = `Heartbeat ${alert.title} has stopped`;
  const reasons: StatusReason[] = [{ type: 'heartbeat_missing', webhook, since: lastSeenAt }];
  const incident = {
    id,
    tenant,
    title,
    source: alert.source,
    webhook,
    cluster: alert.cluster,
    openedAt: now,
    updatedAt: now,
    alerts: 0,
    dirty: false,
    remediations: [],
  };
  const origin = fromStep('sweep', now);
  const opening = {
    writes: [updateItem(schemas.suppressedAlert, stored, { ...stored.value, incident: id })],
    log: [buildEntry(origin, 'incident_opened', id, { title })],
  };
  return combine(opening, buildEscalation(incident, { reasons, severity: 'high' }, origin));
}
