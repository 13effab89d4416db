import * as z from 'zod';
import { Instant } from '../common/time.ts';

/** Alert and incident severity, from lowest to highest. */
export const Severity = z.enum(['low', 'medium', 'high', 'critical']);
export type Severity = z.infer<typeof Severity>;

/** The supported monitoring systems. */
export const AlertSource = z.enum(['alertmanager', 'cloudwatch']);
export type AlertSource = z.infer<typeof AlertSource>;

/** An alert in source-independent form. Fields that the source did not provide are omitted. */
export const Alert = z.strictObject({
  /** `manual` if a user submitted the alert. */
  source: z.enum([...AlertSource.options, 'manual']),
  /** The source's ID for the alert (fingerprint or ARN). It stays the same when the alert fires again. */
  senderId: z.string().min(1).max(2048),
  status: z.enum(['firing', 'resolved']),
  title: z.string().min(1).max(512),
  description: z.string().max(8192).optional(),
  severity: Severity.optional(),
  environment: z.string().max(256).optional(),
  cluster: z.string().max(256).optional(),
  namespace: z.string().max(256).optional(),
  workload: z.string().max(256).optional(),
  service: z.string().max(256).optional(),
  startedAt: Instant.optional(),
  labels: z.record(z.string(), z.string()),
  link: z.string().max(2048).optional(),
});
export type Alert = z.infer<typeof Alert>;

/** The alerts in a webhook request. `ignored` lists the parts that were skipped, with reasons. */
export const ParsedDelivery = z.strictObject({
  /** Identifies the delivery, so that retries are deduplicated. */
  deliveryId: z.string().max(512),
  alerts: z.array(Alert),
  ignored: z.array(z.strictObject({ item: z.string(), reason: z.string() })),
});
export type ParsedDelivery = z.infer<typeof ParsedDelivery>;

/**
 * A message on the alerts queue. It includes the base64 request body, so accepting a delivery takes one durable write.
 */
export const Delivery = z.strictObject({
  tenant: z.string(),
  webhook: z.string(),
  source: AlertSource,
  receivedAt: Instant,
  contentType: z.string(),
  bytes: z.string(),
});
export type Delivery = z.infer<typeof Delivery>;
