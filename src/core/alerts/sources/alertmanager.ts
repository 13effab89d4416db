import * as z from 'zod';
import { normalizeLine } from '../../../text/text.ts';
import { toValidationError } from '../../platform/common/parse-json.ts';
import { deriveIdFromLabels } from '../fingerprint.ts';
import { alertLimits, parseAlertTime, StringMap } from '../normalize.ts';
import { type AlertDraft, buildDelivery, type SourceEvent } from './draft.ts';
import type { SourceParser } from './types.ts';

const AlertmanagerAlert = z.object({
  status: z.enum(['firing', 'resolved']),
  labels: StringMap.refine((labels) => Object.keys(labels).length > 0, 'must have at least one label'),
  annotations: StringMap.nullish(),
  startsAt: z.string().nullish(),
  endsAt: z.string().nullish(),
  fingerprint: z.string().nullish(),
  generatorURL: z.string().nullish(),
});
type AlertmanagerAlert = z.infer<typeof AlertmanagerAlert>;

/**
 * The Alertmanager webhook payload, version 4. The version field is not checked, because compatible senders use other
 * numbers.
 *
 * @see https://prometheus.io/docs/alerting/latest/configuration/#webhook_config
 */
const Body = z.object({
  alerts: z.array(AlertmanagerAlert),
  truncatedAlerts: z
    .union([
      z.int().min(0),
      z
        .string()
        .regex(/^\d{1,9}$/)
        .transform(Number),
    ])
    .nullish(),
});

const hint =
  'Send an Alertmanager webhook payload (version 4): alerts[] with status, labels and annotations. Correct the listed fields and retry.';

/** Parses Prometheus Alertmanager webhooks. */
export const alertmanager: SourceParser = {
  contentTypes: [/^application\/json$/],
  parse: (payload, fallbackId) => buildDelivery('alertmanager', readAlertGroup(payload), fallbackId),
};

/**
 * Reads a payload in the Alertmanager format.
 *
 * @throws MendgateError `InvalidInput`, listing the invalid fields.
 */
export function readAlertGroup(payload: unknown): SourceEvent[] {
  const body = Body.safeParse(payload);
  if (!body.success) throw toValidationError(body.error, hint);
  const { alerts, truncatedAlerts } = body.data;
  const events: SourceEvent[] = alerts.map(toDraft);
  if (truncatedAlerts)
    events.push({ item: 'truncatedAlerts', reason: `the sender omitted ${truncatedAlerts} alerts (max_alerts)` });
  return events;
}

function toDraft({ labels, annotations, status, ...alert }: AlertmanagerAlert): AlertDraft {
  const summary = annotations?.summary || annotations?.title;
  const text = annotations?.description || annotations?.message;
  const startedAt = parseAlertTime(alert.startsAt);
  return {
    id: alert.fingerprint?.trim() || deriveIdFromLabels(labels),
    state: status,
    // Prefer the rule name, which is stable. A summary often contains pod names and values.
    title: normalizeLine(labels.alertname ?? '', alertLimits.title) || summary,
    description: summary === text ? text : [summary?.trim(), text?.trim()].filter(Boolean).join('\n'),
    labels,
    annotations: annotations ?? undefined,
    startedAt,
    changedAt: status === 'firing' ? startedAt : parseAlertTime(alert.endsAt),
    link: alert.generatorURL ?? undefined,
  };
}
