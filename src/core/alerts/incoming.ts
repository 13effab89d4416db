import * as z from 'zod';
import { type Alert, type CloudWatchAlarm, Delivery, type ParsedDelivery } from '../../contracts/alerts/alert.ts';
import type { SuppressedAlert } from '../../contracts/alerts/suppression.ts';
import type { Instant } from '../../contracts/common/time.ts';
import type { WorkflowSettings } from '../../contracts/config/settings.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import { hasFiringAlerts } from '../../contracts/incidents/incident.ts';
import type { AccountCoverage } from '../platform/ports/cluster.ts';
import type { Queue } from '../platform/ports/workflows.ts';
import { deriveId } from '../platform/store/hash.ts';

/** The webhook that alarms from the stack's EventBridge rule are attributed to. It need not exist. */
export const cloudWatchWebhookId = 'cloudwatch';

/** A webhook delivery as queued: its id, the webhook's default cluster and the parse error, if any. */
export const QueuedDelivery = Delivery.extend({
  id: z.string(),
  cluster: z.string().optional(),
  /** The webhook's mapping when the delivery was accepted. */
  mapping: z.string().optional(),
  unreadable: z.string().optional(),
  /** Set with `unreadable` when the delivery reports that its webhook is over its quota. It then has no body. */
  isOverQuota: z.literal(true).optional(),
  /** Set when the delivery reports that an SNS subscription started or ended. It then contains no alerts. */
  subscription: z.strictObject({ topic: z.string(), messageId: z.string(), active: z.boolean() }).optional(),
});
export type QueuedDelivery = z.infer<typeof QueuedDelivery>;

/** Queues alerts that Mendgate raises itself like a webhook delivery. `deliveryId` is the same only for a retry. */
export async function queueAlerts(
  queue: Queue,
  origin: Pick<QueuedDelivery, 'id' | 'tenant' | 'webhook' | 'source' | 'cluster' | 'receivedAt'>,
  deliveryId: string,
  alerts: Alert[],
): Promise<void> {
  const body: ParsedDelivery = { deliveryId, alerts, ignored: [] };
  const bytes = Buffer.from(JSON.stringify(body)).toString('base64');
  await queue.send(JSON.stringify({ ...origin, contentType: 'application/json', bytes } satisfies QueuedDelivery));
}

/** Why a CloudWatch alarm does not ask for attention. See `SuppressedAlert`. */
export type AlarmSuppression = Pick<SuppressedAlert, 'reason' | 'wasFound'> & { kind: 'alarm'; until: Instant };

/** The parsed alerts of a webhook delivery or API request. Their clusters are already resolved. */
export interface AlertDelivery {
  delivery: Omit<QueuedDelivery, 'source' | 'bytes' | 'cluster'>;
  /** The same when the sender retries, unlike `delivery.id`. */
  deliveryId: string;
  /** Returns the redacted request body. It is called only if the body has to be stored. */
  redactBody(): Promise<Uint8Array>;
  alerts: readonly Alert[];
  now: string;
  /** Without it, no alert counts as one about another AWS account. */
  coverage?: AccountCoverage | undefined;
  /** Decides about each firing alarm that no rule suppresses. Without it, they all ask for attention. */
  findAlarmSuppression?(alarm: CloudWatchAlarm): Promise<AlarmSuppression | undefined>;
  /** The user who submitted the alerts, if they did not come from a webhook. */
  user?: string;
  /** Whether a new incident waits for a review of its triage. */
  triageOnly?: boolean | undefined;
  /** The project that the user submitted them for. */
  project?: string | undefined;
}

/** What the transactions of one delivery share. */
export interface IngestContext extends AlertDelivery {
  workflow: WorkflowSettings;
  /** For how long a resolved alert still belongs to its incident. */
  flappingWindowSeconds: number;
  /** Stores the redacted body on first use and returns its digest. */
  storePayload(): Promise<string>;
}

/** One alert of a delivery. `hash` is its fingerprint. `idempotencyKey` is the same when the delivery is retried. */
export interface IncomingAlert {
  alert: Alert;
  hash: string;
  idempotencyKey: string;
  ordinal: number;
}

/** A transaction has at most 100 writes and 4 MB. An alert takes up to three writes, and is counted twice when moved. */
export const maxAlertsPerTransaction = 30;
const maxBatchLength = 400_000;

/** Returns as many leading alerts as fit in one transaction, and at least one. */
export function takeAlertBatch<T>(alerts: readonly T[]): T[] {
  let batch = alerts.slice(0, maxAlertsPerTransaction);
  while (batch.length > 1 && JSON.stringify(batch).length > maxBatchLength) batch = batch.slice(0, batch.length / 2);
  return batch;
}

/** Whether an alert fires, or the problem has outlasted the alerts or has returned since they resolved. */
export const hasOutage = (incident: Incident): boolean =>
  hasFiringAlerts(incident) || incident.recurredAt !== undefined || incident.resolution?.objection !== undefined;

/**
 * The possible results of ingesting an alert. `stopped` means that it no longer fires, for lack of data. `noted` is a
 * recovery message of unknown format, which is shown but resolves nothing.
 */
export const IngestResult = [
  'opened',
  'joined',
  'refired',
  'counted',
  'repeated',
  'resolved',
  'stopped',
  'noted',
  'ignored',
] as const;
export type IngestResult = (typeof IngestResult)[number];

/** Marks the incident's diagnosis as out of date, so that it is repeated before approval is requested. */
export const markDirty = (incident: Incident): Incident => ({
  ...incident,
  dirty: true,
  alertRevision: (incident.alertRevision ?? 0) + 1,
});

/** Returns the field that an incident gains with these alerts if any of them was guessed. */
export const markGuessedAlerts = (added: readonly { alert: Alert }[]): Pick<Incident, 'hasGuessedAlerts'> =>
  added.some(({ alert }) => alert.guess) ? { hasGuessedAlerts: true } : {};

/** Derives an incident id that is stable across redeliveries and sorts by time like the delivery's ULID. */
export const deriveIncidentId = (deliveryId: string, ordinal: number): string =>
  `${deliveryId.slice(0, 10)}${deriveId(deliveryId, ordinal).slice(0, 16).toUpperCase()}`;
