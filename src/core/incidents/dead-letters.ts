import type { CorrelationKey, DeadLetter } from '../../contracts/store/items.ts';
import { deriveIncidentId, type IngestResult, type QueuedDelivery } from '../alerts/incoming.ts';
import { redactText } from '../platform/common/redaction.ts';
import type { Ports } from '../platform/ports/ports.ts';
import { buildSystemEntry, commitWithDynamicScope } from '../platform/store/commit.ts';
import { sha256Hex } from '../platform/store/hash.ts';
import { keys } from '../platform/store/keys.ts';
import { loadItem } from '../platform/store/read.ts';
import { createItem, schemas, updateItem, upsertItem } from '../platform/store/schemas.ts';
import { buildEscalation } from './escalation.ts';
import { combine, fromStep } from './transitions.ts';

/**
 * Stores an authenticated but rejected delivery as a dead letter and adds it to one escalated incident per webhook.
 * Most senders drop rejected deliveries, so a vendor's format change would otherwise lose alerts silently.
 */
export async function recordDeadLetter(
  ports: Pick<Ports, 'store' | 'objects'>,
  delivery: QueuedDelivery,
  bytes: Uint8Array,
  problem: string,
  now: string,
): Promise<IngestResult> {
  const { tenant, webhook, source, isOverQuota } = delivery;
  const { store } = ports;
  const reason = redactText(problem);
  const raw = await ports.objects.put(bytes);
  // A quota has its own incident, because nobody is notified of a delivery that joins an incident.
  const hash = sha256Hex(`${isOverQuota ? 'quota' : 'unreadable'}/${webhook}`);
  const deadLetter: DeadLetter = {
    id: delivery.id,
    tenant,
    webhook,
    source,
    at: delivery.receivedAt,
    contentType: delivery.contentType,
    reason,
    raw,
  };

  return commitWithDynamicScope<IngestResult>(store, async () => {
    const correlation = await loadItem(store, schemas.correlationKey, keys.correlationKey(tenant, hash));
    const existing =
      correlation && (await loadItem(store, schemas.incident, keys.incident(tenant, correlation.value.incident)));
    const joined = existing && existing.value.status === 'escalated' ? existing : undefined;
    const incident = joined?.value.id ?? deriveIncidentId(delivery.id, 0);
    const place = { tenant, incident };
    if ((await loadItem(store, schemas.deadLetter, keys.deadLetter(tenant, delivery.id))) !== undefined)
      return { scope: place, change: { output: 'repeated' } };
    const deadLetterWrite = createItem(schemas.deadLetter, keys.deadLetter(tenant, delivery.id), deadLetter);
    const detail = { reason, webhook };
    if (joined) {
      const nextIncident = { ...joined.value, alerts: joined.value.alerts + 1, updatedAt: now };
      const writes = [deadLetterWrite, updateItem(schemas.incident, joined, nextIncident)];
      return {
        scope: place,
        change: {
          output: 'joined',
          writes,
          log: [buildSystemEntry('open-incident', now, 'alert_correlated', delivery.id, detail)],
        },
      };
    }
    const opened = {
      id: incident,
      tenant,
      title: isOverQuota ? `Webhook ${webhook} is over its quota` : `Unreadable alerts from webhook ${webhook}`,
      source,
      webhook,
      cluster: delivery.cluster,
      openedAt: now,
      updatedAt: now,
      alerts: 1,
      dirty: false,
      remediations: [],
    };
    const newCorrelation: CorrelationKey = { hash, tenant, incident, until: now };
    const writes = [
      deadLetterWrite,
      upsertItem(schemas.correlationKey, keys.correlationKey(tenant, hash), correlation, newCorrelation),
    ];
    const log = [buildSystemEntry('open-incident', now, 'incident_opened', delivery.id, detail)];
    const origin = fromStep('open-incident', now);
    const escalation = buildEscalation(opened, { reasons: [{ type: 'delivery_rejected', problem: reason }] }, origin);
    return { scope: place, change: { output: 'opened', ...combine({ writes, log }, escalation) } };
  });
}
