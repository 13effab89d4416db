import * as z from 'zod';
import { type Alert, Delivery } from '../../contracts/alerts/alert.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { deriveId } from '../store/hash.ts';

/** A webhook delivery as queued: its id, the webhook's default cluster and the parse error, if any. */
export const QueuedDelivery = Delivery.extend({
  id: z.string(),
  cluster: z.string(),
  unreadable: z.string().optional(),
  /** Set when the delivery reports that an SNS subscription started or ended. It then contains no alerts. */
  subscription: z.strictObject({ topic: z.string(), messageId: z.string(), active: z.boolean() }).optional(),
});
export type QueuedDelivery = z.infer<typeof QueuedDelivery>;

/** One alert of a delivery. `idempotencyKey` is the same when the delivery is retried. */
export interface IncomingAlert {
  delivery: Omit<QueuedDelivery, 'source' | 'bytes'>;
  bytes: Uint8Array;
  alert: Alert;
  hash: string;
  idempotencyKey: string;
  ordinal: number;
  now: string;
  /** The user who submitted the alert, if it did not come from a webhook. */
  user?: string;
}

/** The possible results of ingesting an alert. */
export const IngestResult = ['opened', 'joined', 'counted', 'repeated', 'resolved', 'ignored'] as const;
export type IngestResult = (typeof IngestResult)[number];

/** Whether new alerts can still join the incident. This includes escalated incidents. */
export const isUnresolved = (incident: Incident): boolean =>
  incident.status !== 'closed' && incident.status !== 'recovered';

/** Marks the incident's diagnosis as out of date, so that it is repeated before approval is requested. */
export const markDirty = (incident: Incident): Incident => ({
  ...incident,
  dirty: true,
  alertRevision: (incident.alertRevision ?? 0) + 1,
});

/** Derives an incident id that is stable across redeliveries and sorts by time like the delivery's ULID. */
export const deriveIncidentId = (deliveryId: string, ordinal: number): string =>
  `${deliveryId.slice(0, 10)}${deriveId(deliveryId, ordinal).slice(0, 16).toUpperCase()}`;
