import * as z from 'zod';
import type { Alert, CloudWatchAlarm, ParsedDelivery } from '../../../../contracts/alerts/alert.ts';
import { MendgateError } from '../../../../contracts/common/errors.ts';
import { normalizeLine, normalizeText } from '../../../../contracts/common/text.ts';
import { formatFieldPath, toValidationError } from '../../../platform/common/parse-json.ts';
import { alertLimits, normalizeLabels, omitUndefined, parseAlertTime, StringMap } from '../../normalize.ts';
import type { SourceParser } from '../types.ts';
import { AlarmMetrics, extractAlarmContext, listAlarmMetrics, mergeDimensions } from './dimensions.ts';
import { type AlarmMessage, unwrapAlarms } from './envelopes.ts';

/** The EventBridge event envelope. */
const Envelope = z.object({
  id: z.string().min(1).max(alertLimits.deliveryId).nullish(),
  source: z.literal('aws.cloudwatch'),
  'detail-type': z.string(),
  account: z.string().nullish(),
  region: z.string().nullish(),
  resources: z.array(z.string()).nullish(),
});

/**
 * A state change of a metric, metric math or composite alarm.
 *
 * @see CloudWatch User Guide, "Alarm events and EventBridge".
 */
const StateChange = z.object({
  detail: z.object({
    alarmName: z.string().min(1),
    state: z.object({
      value: z.enum(['ALARM', 'OK', 'INSUFFICIENT_DATA']),
      reason: z.string().nullish(),
      timestamp: z.string().nullish(),
      actionsSuppressedBy: z.string().nullish(),
    }),
    previousState: z.object({ value: z.string().nullish(), timestamp: z.string().nullish() }).nullish(),
    configuration: z
      .object({ description: z.string().nullish(), alarmRule: z.string().nullish(), metrics: AlarmMetrics.nullish() })
      .nullish(),
    alarmTags: StringMap.nullish(),
  }),
});
type Envelope = z.infer<typeof Envelope>;
type StateChange = z.infer<typeof StateChange>['detail'];

/**
 * Event types that are ignored, with reasons. Unknown types are rejected, so that they become visible as dead letters.
 */
const ignoredEventTypes: Readonly<Record<string, string>> = {
  'CloudWatch Alarm Configuration Change': 'the alarm was created, edited or deleted; its state did not change',
  'CloudWatch Alarm Contributor State Change':
    'one contributor changed state; the alarm state is reported in a separate event',
};

const hint =
  'Send an unmodified EventBridge event (source aws.cloudwatch, no input transformer) or an SNS message. Correct the listed fields and retry.';

/** Parses CloudWatch alarms delivered by EventBridge, SNS, SQS or a Lambda function. */
export const cloudwatch: SourceParser = {
  // SNS sends JSON as text/plain.
  contentTypes: [/^application\/json$/, /^application\/x-amz-json(-\d\.\d)?$/, /^text\/plain$/],
  parse(payload, fallbackId): ParsedDelivery {
    const parts = unwrapAlarms(payload).map((message) => parseMessage(message, fallbackId));
    if (parts.length === 1 && parts[0]) return parts[0];
    return {
      deliveryId: fallbackId,
      alerts: parts.flatMap((part) => part.alerts),
      ignored: parts.flatMap((part) => part.ignored),
    };
  },
};

function parseMessage(message: AlarmMessage, fallbackId: string): ParsedDelivery {
  const deliveryId = normalizeLine(message.messageId ?? fallbackId, alertLimits.deliveryId);
  if ('event' in message) return parseEvent(message.event, deliveryId);
  const reason = 'the message is about a subscription and contains no alarm';
  return { deliveryId, alerts: [], ignored: [{ item: normalizeLine(message.snsType, 120), reason }] };
}

function parseEvent(payload: unknown, fallbackId: string): ParsedDelivery {
  const envelope = Envelope.safeParse(payload);
  if (!envelope.success) throw toValidationError(envelope.error, hint);
  const event = envelope.data;
  const deliveryId = event.id?.toWellFormed() ?? fallbackId;
  const type = event['detail-type'];
  const item = normalizeLine(type, 120);
  if (Object.hasOwn(ignoredEventTypes, type))
    return { deliveryId, alerts: [], ignored: [{ item, reason: ignoredEventTypes[type] ?? '' }] };
  if (type !== 'CloudWatch Alarm State Change')
    throw new MendgateError('InvalidInput', `detail-type: ${JSON.stringify(item)} is not supported`, hint, {
      fields: ['detail-type'],
    });
  const change = StateChange.safeParse(payload);
  if (!change.success) throw toValidationError(change.error, hint);
  const { detail } = change.data;
  const { alert, dropped } = toAlert(event, detail);
  const note = {
    item: 'detail.configuration',
    reason: `dropped ${dropped} labels over the limit of ${alertLimits.labels}`,
  };
  return { deliveryId, alerts: [alert], ignored: dropped > 0 ? [note] : [] };
}

function toAlert(event: Envelope, detail: StateChange): { alert: Alert; dropped: number } {
  const { configuration, state } = detail;
  const title = normalizeLine(detail.alarmName, alertLimits.title);
  if (title === '')
    throw new MendgateError(
      'InvalidInput',
      `${formatFieldPath(['detail', 'alarmName'])}: must contain a visible character`,
      hint,
      {
        fields: ['detail.alarmName'],
      },
    );
  const metrics = configuration?.metrics ?? [];
  const dimensions = mergeDimensions(metrics);
  const { labels, dropped } = normalizeLabels({
    ...tagLabels(detail.alarmTags ?? {}),
    ...dimensions,
    ...optionalLabel('account', event.account),
    ...optionalLabel('region', event.region),
    ...optionalLabel('alarmRule', configuration?.alarmRule),
    ...optionalLabel('actionsSuppressedBy', state.actionsSuppressedBy),
    ...optionalLabel('metric', metrics.map((metric) => metric.metricStat?.metric.name).find(Boolean)),
    ...optionalLabel('metricNamespace', metrics.map((metric) => metric.metricStat?.metric.namespace).find(Boolean)),
  });
  const texts = [configuration?.description ?? '', state.reason ?? ''].filter((text) => text.trim() !== '');
  const description = normalizeText(texts.join('\n'), alertLimits.description);
  // The previous state has the start of an alarm that ends, and of a composite alarm whose suppression changes.
  const alarmState = [detail.previousState, state].find((item) => item?.value === 'ALARM');
  const startedAt = parseAlertTime(alarmState?.timestamp);
  const arn = event.resources?.find((resource) => resource.includes(':alarm:'));
  const syntheticId = `${event.account ?? ''}:${event.region ?? ''}:alarm:${detail.alarmName}`;
  const link = buildConsoleLink(event.region, arn, detail.alarmName);
  // An alarm in a monitoring account can evaluate another account's metrics.
  const metricAccount = [...metrics.map((metric) => metric.accountId), dimensions['AWS.AccountId']].find((id) =>
    /^\d{12}$/.test(id ?? ''),
  );
  const changedAt = parseAlertTime(state.timestamp);
  const alarm = omitUndefined<CloudWatchAlarm>({
    name: title,
    arn: arn && normalizeLine(arn, alertLimits.senderId),
    region: normalizeLine(event.region ?? '', alertLimits.name) || undefined,
    account: normalizeLine(event.account ?? '', alertLimits.name) || undefined,
    metricAccount: metricAccount === event.account ? undefined : (metricAccount ?? undefined),
    lacksData: state.reason?.includes('treated as [NonBreaching]') || undefined,
    metrics: listAlarmMetrics(metrics),
  });
  return {
    alert: {
      source: 'cloudwatch',
      senderId: normalizeLine(arn ?? syntheticId, alertLimits.senderId),
      status: state.value === 'ALARM' ? 'firing' : 'resolved',
      ...(state.value === 'INSUFFICIENT_DATA' && { condition: 'no-data' as const }),
      title,
      ...(description !== '' && { description }),
      alarm,
      ...(changedAt && { changedAt }),
      ...extractAlarmContext(alarm, metrics, {
        tags: detail.alarmTags ?? {},
        description: configuration?.description ?? '',
      }),
      ...(startedAt !== undefined && { startedAt }),
      labels,
      ...(link !== undefined && { link }),
    },
    dropped,
  };
}

const optionalLabel = (name: string, value: string | null | undefined): Record<string, string> =>
  typeof value === 'string' ? { [name]: value } : {};

const tagLabels = (tags: Record<string, string>): Record<string, string> =>
  Object.fromEntries(Object.entries(tags).map(([name, value]) => [`tag:${name}`, value]));

/** Returns the alarm's AWS console URL. Only the commercial partition is supported. */
function buildConsoleLink(
  region: string | null | undefined,
  arn: string | undefined,
  alarm: string,
): string | undefined {
  if (typeof region !== 'string' || !/^[a-z]{2}(-[a-z]+)+-\d$/.test(region) || !arn?.startsWith('arn:aws:'))
    return undefined;
  const link = `https://${region}.console.aws.amazon.com/cloudwatch/home?region=${region}#alarmsV2:alarm/${encodeURIComponent(alarm.toWellFormed())}`;
  return link.length <= alertLimits.link ? link : undefined;
}
