import * as z from 'zod';
import { Instant } from '../../contracts/common/time.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { Fingerprint } from '../../contracts/store/items.ts';
import { correlateAlert } from '../alerts/correlate.ts';
import { recordDeadLetter } from '../alerts/dead-letters.ts';
import { computeFingerprint } from '../alerts/fingerprint.ts';
import { type IncomingAlert, type IngestResult, isUnresolved, markDirty, QueuedDelivery } from '../alerts/incoming.ts';
import { parseDelivery, redactPayload } from '../alerts/parse-delivery.ts';
import { queueRecheckCallbacks } from '../approvals/outbox.ts';
import { isSubscriptionChangeRecorded, recordSubscriptionChange } from '../incidents/subscription-change.ts';
import { buildSystemEntry, type ChangeSet, commit } from '../store/commit.ts';
import { keys } from '../store/keys.ts';
import { loadItem } from '../store/read.ts';
import { type Stored, schemas, updateItem } from '../store/schemas.ts';
import { defineStep, type StepPorts } from './step.ts';

/**
 * Processes a queued webhook delivery. Each alert opens an incident, joins one or is counted as a duplicate. Ids are
 * derived from the delivery, so redelivery has no effect.
 */
export const openIncident = defineStep({
  id: 'open-incident',
  name: 'Open incident',
  input: z.strictObject({ delivery: QueuedDelivery, now: Instant }),
  async run(ports, { delivery, now }) {
    const bytes = new Uint8Array(Buffer.from(delivery.bytes, 'base64'));
    const { subscription, unreadable } = delivery;
    const results: IngestResult[] = [];
    if (subscription !== undefined && (await isSubscriptionChangeRecorded(ports.store, delivery, subscription)))
      return { results };
    if (unreadable !== undefined) results.push(await recordDeadLetter(ports, delivery, bytes, unreadable, now));
    if (subscription !== undefined) await recordSubscriptionChange(ports.store, delivery, subscription, now);
    if (subscription !== undefined || unreadable !== undefined) return { results };
    const { source, contentType, receivedAt } = delivery;
    const parsed = parseDelivery({ source, bytes, contentType, receivedAt });
    const redacted = redactPayload(bytes);
    for (const [ordinal, alert] of parsed.alerts.entries()) {
      const hash = computeFingerprint(delivery.tenant, delivery.webhook, alert);
      results.push(
        await ingestAlert(ports, {
          delivery,
          bytes: redacted,
          alert,
          hash,
          idempotencyKey: `${parsed.deliveryId}#${ordinal}`,
          ordinal,
          now,
        }),
      );
    }
    return { results };
  },
});

async function ingestAlert(ports: StepPorts<'open-incident'>, incoming: IncomingAlert): Promise<IngestResult> {
  const { delivery, alert, hash, idempotencyKey, now } = incoming;
  const { tenant } = delivery;
  for (;;) {
    const storedFingerprint = await loadItem(ports.store, schemas.fingerprint, keys.fingerprint(tenant, hash));
    if (storedFingerprint === undefined)
      return alert.status === 'resolved' ? 'ignored' : correlateAlert(ports, incoming);
    const storedIncident = await loadItem(
      ports.store,
      schemas.incident,
      keys.incident(tenant, storedFingerprint.value.incident),
    );
    const unresolved = storedIncident !== undefined && isUnresolved(storedIncident.value);
    // Check this first: a redelivered resolution must not resolve an alert that has fired again.
    if (storedFingerprint.value.deliveries.includes(idempotencyKey)) return 'repeated';
    if (alert.status === 'resolved')
      return unresolved ? resolveAlert(ports, storedFingerprint, storedIncident.value, idempotencyKey, now) : 'ignored';
    if (!unresolved || storedFingerprint.value.until <= now) return correlateAlert(ports, incoming);
    if (await handleRefiredAlert(ports, storedFingerprint, idempotencyKey, now)) return 'joined';
    // Alert storms are mostly duplicates, so a duplicate costs one write and its payload is not stored.
    const deliveries = [...storedFingerprint.value.deliveries, idempotencyKey].slice(-64);
    const counted = updateItem(schemas.fingerprint, storedFingerprint, {
      ...storedFingerprint.value,
      count: storedFingerprint.value.count + 1,
      deliveries,
    });
    if ((await ports.store.write([counted])).ok) return 'counted';
  }
}

/**
 * Reopens a resolved alert and marks its incident dirty so that it is not closed. Returns false if the alert was not
 * resolved.
 */
async function handleRefiredAlert(
  ports: StepPorts<'open-incident'>,
  storedFingerprint: Stored<Fingerprint>,
  idempotencyKey: string,
  now: string,
): Promise<boolean> {
  const { tenant, incident, alert } = storedFingerprint.value;
  const key = keys.alert(tenant, incident, alert);
  if ((await loadItem(ports.store, schemas.alert, key))?.value.resolvedAt === undefined) return false;
  return commit<boolean>(ports.store, { tenant, incident }, async () => {
    const [record, storedIncident, fingerprint] = await Promise.all([
      loadItem(ports.store, schemas.alert, key),
      loadItem(ports.store, schemas.incident, keys.incident(tenant, incident)),
      loadItem(ports.store, schemas.fingerprint, keys.fingerprint(tenant, storedFingerprint.value.hash)),
    ]);
    if (record?.value.resolvedAt === undefined || storedIncident === undefined || fingerprint === undefined)
      return { output: false };
    const { resolvedAt, ...firing } = record.value;
    const deliveries = [...fingerprint.value.deliveries, idempotencyKey].slice(-64);
    return {
      output: true,
      writes: [
        updateItem(schemas.alert, record, firing),
        updateItem(schemas.incident, storedIncident, { ...markDirty(storedIncident.value), updatedAt: now }),
        updateItem(schemas.fingerprint, fingerprint, {
          ...fingerprint.value,
          count: fingerprint.value.count + 1,
          deliveries,
        }),
      ],
      log: [
        buildSystemEntry('open-incident', now, 'alert_refired', alert, {
          title: storedIncident.value.title,
          resolvedAt,
        }),
      ],
    };
  });
}

async function resolveAlert(
  ports: StepPorts<'open-incident'>,
  storedFingerprint: Stored<Fingerprint>,
  storedIncident: Incident,
  idempotencyKey: string,
  now: string,
): Promise<IngestResult> {
  const { tenant, incident, alert } = storedFingerprint.value;
  return commit<IngestResult>(ports.store, { tenant, incident }, async (): Promise<ChangeSet<IngestResult>> => {
    const [record, fingerprint] = await Promise.all([
      loadItem(ports.store, schemas.alert, keys.alert(tenant, incident, alert)),
      loadItem(ports.store, schemas.fingerprint, keys.fingerprint(tenant, storedFingerprint.value.hash)),
    ]);
    if (record === undefined || record.value.resolvedAt !== undefined || fingerprint === undefined)
      return { output: 'repeated' };
    const deliveries = [...fingerprint.value.deliveries, idempotencyKey].slice(-64);
    return {
      output: 'resolved',
      writes: [
        updateItem(schemas.alert, record, { ...record.value, resolvedAt: now }),
        updateItem(schemas.fingerprint, fingerprint, { ...fingerprint.value, deliveries }),
        ...(await queueRecheckCallbacks(ports.store, { tenant, incident, except: alert, now })),
      ],
      log: [buildSystemEntry('open-incident', now, 'alert_resolved', alert, { title: storedIncident.title })],
    };
  });
}
