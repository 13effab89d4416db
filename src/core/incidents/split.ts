import { MendgateError } from '../../contracts/common/errors.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { hasEnded } from '../../contracts/incidents/lifecycle.ts';
import { toTargetKey } from '../evidence/format.ts';
import { carryRemarks } from '../learning/rejections.ts';
import type { Store } from '../platform/ports/storage.ts';
import { commit } from '../platform/store/commit.ts';
import { incidentPartition, keys, prefixes } from '../platform/store/keys.ts';
import { queueReconciliation } from '../platform/store/outbox.ts';
import { loadItems, requireItem } from '../platform/store/read.ts';
import { createItem, schemas, updateItem } from '../platform/store/schemas.ts';
import { describeIncident } from './ingest.ts';
import { type AlertMove, buildRecordMove, logInBoth } from './merge.ts';
import { queueInvestigation, requireIncident } from './transitions.ts';

/**
 * Creates the incident `move.target` from some of the source's alerts and investigates it, in one transaction.
 *
 * @throws MendgateError `NotFound` for an unknown alert, or `Conflict` if the source has ended, is running a fix or
 * would have no alerts left.
 */
export async function splitIncident(store: Store, move: AlertMove, alertIds: readonly string[]): Promise<void> {
  const { tenant, source, target, now } = move;
  const ids = [...new Set(alertIds)];
  await commit(store, { tenant, incident: source }, async () => {
    const stored = await requireIncident(store, { tenant, incident: source });
    const { status, webhook, cluster, alerts, resolvedAlerts = 0 } = stored.value;
    if (hasEnded(status) || status === 'running')
      throw new MendgateError(
        'Conflict',
        `incident ${source} is ${status}`,
        'Only open, waiting and escalated incidents can be split.',
      );
    const records = await Promise.all(
      ids.map((id) => requireItem(store, schemas.alert, keys.alert(tenant, source, id), `alert ${id}`)),
    );
    const [first] = records;
    if (first === undefined || records.length >= alerts)
      throw new MendgateError('Conflict', 'both incidents need at least one alert', 'Select only some of the alerts.');

    const resolved = records.filter(({ value }) => value.resolvedAt !== undefined).length;
    const created: Incident = {
      ...describeIncident(first.value.alert),
      id: target,
      tenant,
      status: 'open',
      reasons: [{ type: 'investigating' }],
      webhook,
      cluster,
      project: stored.value.project,
      openedAt: now,
      updatedAt: now,
      alerts: records.length,
      resolvedAlerts: resolved,
      dirty: false,
      remediations: [],
      splitFrom: source,
      ...(await carryRemarks(store, stored.value, { id: target })),
    };
    const remaining = alerts - records.length;
    const moves = await Promise.all(records.map((record) => buildRecordMove(store, move, record)));
    const writes = [
      updateItem(schemas.incident, stored, {
        ...stored.value,
        ...(await describeRemainder(store, stored.value, ids)),
        splitInto: target,
        alerts: remaining,
        triagedAlerts: remaining,
        resolvedAlerts: resolvedAlerts - resolved,
        updatedAt: now,
      }),
      await queueReconciliation(store, { tenant, incident: source, now }),
      createItem(schemas.incident, keys.incident(tenant, target), created),
      createItem(schemas.active, keys.active(tenant, target), { tenant, incident: target, since: now }),
      queueInvestigation(created, 0),
      ...moves.flat(),
      ...(await logInBoth(store, move, 'incident_split', {
        alerts: ids,
        message: `${target} was split from ${source}`,
      })),
    ];
    return { output: null, writes };
  });
}

/** Evidence is collected for the incident's resource, so that must remain the resource of one of its alerts. */
async function describeRemainder(store: Store, { tenant, id, resource }: Incident, moved: readonly string[]) {
  const records = await loadItems(store, schemas.alert, incidentPartition(tenant, id), prefixes.alert);
  const alerts = records.filter(({ value }) => !moved.includes(value.id)).map(({ value }) => value.alert);
  const keepsResource = alerts.some(
    (alert) => alert.resource && resource && toTargetKey(alert.resource) === toTargetKey(resource),
  );
  return keepsResource || alerts[0] === undefined ? {} : describeIncident(alerts[0]);
}
