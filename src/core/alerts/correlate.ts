import { utf8ToBytes } from '@noble/hashes/utils.js';
import { addSeconds } from '../../contracts/common/time.ts';
import type { AlertRecord, Incident } from '../../contracts/incidents/incident.ts';
import type { CorrelationKey, Fingerprint, OutboxRow } from '../../contracts/store/items.ts';
import type { Ports, Write } from '../ports.ts';
import { buildSystemEntry, commitWithDynamicScope } from '../store/commit.ts';
import { deriveId, sha256Hex } from '../store/hash.ts';
import { keys } from '../store/keys.ts';
import { loadItem } from '../store/read.ts';
import { checkUnchanged, createItem, schemas, updateItem, upsertItem } from '../store/schemas.ts';
import { getCorrelationKey } from './fingerprint.ts';
import { deriveIncidentId, type IncomingAlert, type IngestResult, isUnresolved, markDirty } from './incoming.ts';

/**
 * Adds a new alert to the incident with the same correlation key, or opens an incident. If two alerts race for a key,
 * one transaction wins and the other retries and joins its incident.
 */
export async function correlateAlert(
  ports: Pick<Ports, 'store' | 'objects' | 'settings'>,
  incoming: IncomingAlert,
): Promise<IngestResult> {
  const { delivery, alert, hash, idempotencyKey, now, user } = incoming;
  const submitter = user !== undefined && { actor: { kind: 'user' as const, id: user } };
  const { tenant } = delivery;
  const { store } = ports;
  const raw = await ports.objects.put(incoming.bytes);
  const workflow = (await ports.settings.read(tenant, 'workflow')).value;
  const key = getCorrelationKey(alert.cluster ?? delivery.cluster, alert);
  const keyHash = sha256Hex(utf8ToBytes(key));

  return commitWithDynamicScope<IngestResult>(store, async () => {
    const storedFingerprint = await loadItem(store, schemas.fingerprint, keys.fingerprint(tenant, hash));
    const correlation = await loadItem(store, schemas.correlationKey, keys.correlationKey(tenant, keyHash));
    const existing = correlation
      ? await loadItem(store, schemas.incident, keys.incident(tenant, correlation.value.incident))
      : undefined;
    // A correlation key does not expire while its incident is in progress, only after escalation. A user's
    // alert never joins an escalated incident, which would not be investigated again.
    const isKeyActive =
      correlation &&
      existing &&
      ((correlation.value.until > now && !submitter) || existing.value.status !== 'escalated');
    const joined = isKeyActive && isUnresolved(existing.value) ? existing : undefined;
    const incident = joined?.value.id ?? deriveIncidentId(delivery.id, incoming.ordinal);
    const place = { tenant, incident };
    if (storedFingerprint?.value.deliveries.includes(idempotencyKey))
      return { scope: place, change: { output: 'repeated' } };

    const id = deriveId(tenant, incident, hash, idempotencyKey);
    const record: AlertRecord = {
      id,
      alert,
      fingerprint: hash,
      receivedAt: delivery.receivedAt,
      raw,
      contentType: delivery.contentType,
    };
    const until = addSeconds(now, workflow.dedupeSeconds);
    const fingerprint: Fingerprint = {
      hash,
      tenant,
      incident,
      alert: id,
      until,
      count: 1,
      deliveries: [idempotencyKey],
    };
    const writes = [
      upsertItem(schemas.fingerprint, keys.fingerprint(tenant, hash), storedFingerprint, fingerprint),
      createItem(schemas.alert, keys.alert(tenant, incident, id), record),
    ];
    const detail = { title: alert.title, source: alert.source, correlationKey: key };
    if (joined && correlation) {
      // The diagnosis must be repeated before approval is requested.
      const nextIncident = { ...markDirty(joined.value), alerts: joined.value.alerts + 1, updatedAt: now };
      writes.push(checkUnchanged(correlation), updateItem(schemas.incident, joined, nextIncident));
      return {
        scope: place,
        change: {
          output: 'joined',
          writes,
          log: [{ ...buildSystemEntry('open-incident', now, 'alert_correlated', id, detail), ...submitter }],
        },
      };
    }
    const newCorrelation: CorrelationKey = {
      hash: keyHash,
      tenant,
      key,
      incident,
      until: addSeconds(now, workflow.correlationWindowSeconds),
    };
    writes.push(
      upsertItem(schemas.correlationKey, keys.correlationKey(tenant, keyHash), correlation, newCorrelation),
      ...buildIncidentWrites(incoming, incident, submitter ? 0 : workflow.groupWaitSeconds),
    );
    return {
      scope: place,
      change: {
        output: 'opened',
        writes,
        log: [{ ...buildSystemEntry('open-incident', now, 'incident_opened', id, detail), ...submitter }],
      },
    };
  });
}

/** Builds the incident record, its active marker and the outbox row that starts the investigation. */
function buildIncidentWrites({ delivery, alert, now }: IncomingAlert, id: string, groupWaitSeconds: number): Write[] {
  const { tenant } = delivery;
  const workload = alert.workload ?? alert.service;
  const nextIncident: Incident = {
    id,
    tenant,
    status: 'open',
    reason: 'being investigated',
    title: alert.title,
    source: alert.source,
    webhook: delivery.webhook,
    cluster: alert.cluster ?? delivery.cluster,
    ...(alert.namespace !== undefined && { namespace: alert.namespace }),
    ...(workload !== undefined && { workload }),
    openedAt: now,
    updatedAt: now,
    alerts: 1,
    dirty: false,
    remediations: [],
  };
  const start: OutboxRow = {
    kind: 'start',
    id: deriveId(id, 'investigation'),
    tenant,
    incident: id,
    at: now,
    machine: 'investigation',
    name: id,
    input: { tenant, incident: id, groupWaitSeconds },
  };
  return [
    createItem(schemas.incident, keys.incident(tenant, id), nextIncident),
    createItem(schemas.active, keys.active(tenant, id), { tenant, incident: id, since: now }),
    createItem(schemas.outbox, keys.outbox(tenant, id, start.id), start),
  ];
}
