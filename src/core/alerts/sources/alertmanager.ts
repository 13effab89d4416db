import * as z from 'zod';
import type { Alert, ParsedDelivery } from '../../../contracts/alerts/alert.ts';
import { normalizeLine, normalizeText } from '../../../contracts/common/text.ts';
import { deriveIdFromLabels } from '../fingerprint.ts';
import { extractAlertContext } from '../labels.ts';
import { alertLimits, normalizeLabels, parseAlertTime } from '../normalize.ts';
import { toValidationError } from '../parse-json.ts';
import type { SourceParser } from './types.ts';

const StringMap = z.record(z.string(), z.string());
const AlertmanagerAlert = z.object({
  status: z.enum(['firing', 'resolved']),
  labels: StringMap.refine((labels) => Object.keys(labels).length > 0, 'must have at least one label'),
  annotations: StringMap.nullish(),
  startsAt: z.string().nullish(),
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
  truncatedAlerts: z.int().min(0).nullish(),
});

const hint =
  'Send an Alertmanager webhook payload (version 4): alerts[] with status, labels and annotations. Correct the listed fields and retry.';

/** Parses Prometheus Alertmanager webhooks. */
export const alertmanager: SourceParser = {
  contentTypes: [/^application\/json$/],
  parse(payload, fallbackId): ParsedDelivery {
    const body = Body.safeParse(payload);
    if (!body.success) throw toValidationError(body.error, hint);
    const ignored: ParsedDelivery['ignored'] = [];
    const alerts = body.data.alerts.map((raw, index) => {
      const { alert, dropped } = toAlert(raw);
      if (dropped > 0)
        ignored.push({
          item: `alerts[${index}].labels`,
          reason: `dropped ${dropped} labels over the limit of ${alertLimits.labels}`,
        });
      return alert;
    });
    if (alerts.length === 0) ignored.push({ item: 'alerts', reason: 'the delivery contains no alerts' });
    const truncated = body.data.truncatedAlerts ?? 0;
    if (truncated > 0)
      ignored.push({ item: 'truncatedAlerts', reason: `the sender omitted ${truncated} alerts (max_alerts)` });
    return { deliveryId: fallbackId, alerts, ignored };
  },
};

function toAlert(raw: AlertmanagerAlert): { alert: Alert; dropped: number } {
  const { labels, dropped } = normalizeLabels(raw.labels);
  const annotations = raw.annotations ?? {};
  const getAnnotation = (name: string): string =>
    Object.hasOwn(annotations, name) ? normalizeText(annotations[name] ?? '', alertLimits.description) : '';
  const summary = getAnnotation('summary') || getAnnotation('title');
  const text = getAnnotation('description') || getAnnotation('message');
  const alertname = Object.hasOwn(raw.labels, 'alertname') ? (raw.labels.alertname ?? '') : '';
  // Prefer the rule name, which is stable. A summary often contains pod names and values.
  const title =
    normalizeLine(alertname, alertLimits.title) || normalizeLine(summary, alertLimits.title) || 'Unnamed alert';
  const combined = summary === text || summary === '' || text === '' ? summary || text : `${summary}\n${text}`;
  const description = normalizeText(combined, alertLimits.description);
  const startedAt = parseAlertTime(raw.startsAt);
  const link = toSafeLink(raw.generatorURL);
  const senderId = normalizeLine(raw.fingerprint ?? '', alertLimits.senderId) || deriveIdFromLabels(raw.labels);
  return {
    alert: {
      source: 'alertmanager',
      senderId,
      status: raw.status,
      title,
      ...(description !== '' && { description }),
      ...extractAlertContext(raw.labels),
      ...(startedAt !== undefined && { startedAt }),
      labels,
      ...(link !== undefined && { link }),
    },
    dropped,
  };
}

/** Accepts only HTTP(S) URLs. An overlong URL is dropped, because truncating it would change its target. */
function toSafeLink(url: string | null | undefined): string | undefined {
  if (typeof url !== 'string' || url.length > alertLimits.link) return undefined;
  return /^https?:\/\/[^\s<>"'`\\\p{Cc}\p{Cf}\p{Cs}]+$/iu.test(url) ? url : undefined;
}
