import type { Alert, AlertSource, ParsedDelivery } from '../../../contracts/alerts/alert.ts';
import { MendgateError } from '../../../contracts/common/errors.ts';
import type { Resource } from '../../../contracts/common/resource.ts';
import { normalizeLine, normalizeText } from '../../../text/text.ts';
import { deriveDeliveryId, deriveIdFromLabels } from '../fingerprint.ts';
import { extractAlertContext } from '../labels.ts';
import { alertLimits, normalizeLabels, omitUndefined, parseSeverity } from '../normalize.ts';
import { formContentType } from '../parse-form.ts';
import { Fields } from './fields.ts';
import type { SourceParser } from './types.ts';

/** The states that sources report. All but `resolved` mean that the alert is firing. */
export type AlertState = Alert['status'] | NonNullable<Alert['condition']>;

/** An alert as a source states it, before sanitizing and size limits. */
export interface AlertDraft {
  /** Must be the same when the alert fires and when it resolves. Defaults to a hash of the title and location. */
  id: string | undefined;
  state: AlertState;
  title: string | undefined;
  description?: string | undefined;
  /** Overrides a severity label, if it is a known name. */
  severity?: string | undefined;
  /** The location and resource are derived from these. */
  labels: Readonly<Record<string, string | undefined>>;
  /** Used instead of `labels` to derive the location and resource. */
  locatedBy?: Readonly<Record<string, string>>;
  /** A resource outside Kubernetes. It overrides the labels. */
  resource?: Pick<Resource, 'kind' | 'name'> | undefined;
  startedAt?: string | undefined;
  changedAt?: string | undefined;
  link?: string | undefined;
  /** Read only for the links to a runbook and a dashboard. */
  annotations?: Readonly<Record<string, string | undefined>> | undefined;
  oneShot?: boolean;
  guess?: Alert['guess'];
}

/** An alert, or a part of the payload that is skipped. */
export type SourceEvent = AlertDraft | ParsedDelivery['ignored'][number];

/** The result for a message that a user sent to test the connection. */
export const testNotification: SourceEvent = { item: 'test', reason: 'the message is a test notification' };

/** The result for an event such as a comment or an assignment. */
export const ignoreEvent = (item: string): SourceEvent => ({
  item,
  reason: 'the event does not change the state of an alert',
});

/**
 * Creates the parser of a source.
 *
 * @param options.hasUniqueEvents - Set if the source never repeats a timestamped notification unchanged. A copy is then
 * recognized as a replay, however late it arrives.
 */
export function defineSource(
  source: AlertSource,
  read: (payload: Fields) => SourceEvent | SourceEvent[],
  options: { hasUniqueEvents?: boolean } = {},
): SourceParser {
  return {
    // Robusta and many scripts send JSON without a content type, or as text.
    contentTypes: [/^application\/([\w.-]+\+)?json$/, /^(text\/plain)?$/, formContentType],
    parse(payload, fallbackId) {
      const delivery = buildDelivery(source, [read(new Fields(payload))].flat(), fallbackId);
      if (!options.hasUniqueEvents || delivery.alerts.some((alert) => !alert.changedAt)) return delivery;
      return { ...delivery, deliveryId: deriveDeliveryId(source, new TextEncoder().encode(JSON.stringify(payload))) };
    },
  };
}

/** Sanitizes the events of a payload and applies the size limits. */
export function buildDelivery(
  source: Alert['source'],
  events: readonly SourceEvent[],
  deliveryId: string,
): ParsedDelivery {
  if (events.length > alertLimits.alerts)
    throw new MendgateError(
      'TooLarge',
      `the body contains more than ${alertLimits.alerts} alerts`,
      'Send fewer alerts per request (Alertmanager: max_alerts).',
    );
  const alerts: Alert[] = [];
  const ignored: ParsedDelivery['ignored'] = [];
  for (const [index, event] of events.entries()) {
    if ('reason' in event) {
      ignored.push({ ...event, item: normalizeLine(event.item, alertLimits.name) });
      continue;
    }
    const { alert, dropped } = buildAlert(source, event);
    alerts.push(alert);
    if (dropped > 0)
      ignored.push({
        item: `alerts[${index}].labels`,
        reason: `dropped ${dropped} labels over the limit of ${alertLimits.labels}`,
      });
  }
  if (events.length === 0) ignored.push({ item: 'alerts', reason: 'the delivery contains no alerts' });
  return { deliveryId, alerts, ignored };
}

function buildAlert(source: Alert['source'], draft: AlertDraft): { alert: Alert; dropped: number } {
  const { state, resource } = draft;
  const rawLabels = omitUndefined<Record<string, string>>(draft.labels);
  const { labels, dropped } = normalizeLabels(rawLabels);
  const { severity, ...location } = extractAlertContext(draft.locatedBy ?? rawLabels);
  const title = normalizeLine(draft.title ?? '', alertLimits.title) || 'Unnamed alert';
  if (resource)
    location.resource = {
      kind: normalizeLine(resource.kind, alertLimits.name),
      name: normalizeLine(resource.name, alertLimits.name),
    };
  const alert = omitUndefined<Alert>({
    source,
    senderId:
      normalizeLine(draft.id ?? '', alertLimits.senderId) ||
      deriveIdFromLabels({ title, location: JSON.stringify(location) }),
    status: state === 'resolved' ? 'resolved' : 'firing',
    condition: state === 'resolved' || state === 'firing' ? undefined : state,
    oneShot: draft.oneShot || undefined,
    guess: draft.guess,
    title,
    description: normalizeText(draft.description ?? '', alertLimits.description) || undefined,
    severity: parseSeverity(draft.severity ?? '') ?? severity,
    ...location,
    startedAt: draft.startedAt,
    changedAt: draft.changedAt,
    labels,
    link: toSafeLink(draft.link),
    runbookUrl: readLink(draft, /(^|\.)(run|play)book[_-]?(url|link)?$/i),
    dashboardUrl: readLink(draft, /(^|[._])dashboard[_-]?(url|link)?$/i),
  });
  return { alert, dropped };
}

/**
 * Reads the first annotation or label with a matching name that holds a URL. Free text supplies no link, because it can
 * quote an attacker's log line. Neither do guessed labels, because they can come from JSON inside such a text.
 */
function readLink({ annotations = {}, labels, locatedBy, guess }: AlertDraft, pattern: RegExp): string | undefined {
  const declaredLabels = guess ? {} : (locatedBy ?? labels);
  return [...Object.entries(annotations), ...Object.entries(declaredLabels)]
    .filter(([name]) => pattern.test(name))
    .map(([, value]) => toSafeLink(value?.trim().replaceAll(' ', '%20')))
    .find(Boolean);
}

/** Accepts only HTTP(S) URLs. An overlong URL is dropped, because truncating it would change its target. */
function toSafeLink(url: string | undefined): string | undefined {
  if (url === undefined || url.length > alertLimits.link) return undefined;
  return /^https?:\/\/[^\s<>"'`\\\p{Cc}\p{Cf}\p{Cs}]+$/iu.test(url) ? url : undefined;
}
