import * as z from 'zod';
import type { CloudWatchAlarm, ParsedDelivery } from '../../../../contracts/alerts/alert.ts';
import { MendgateError } from '../../../../contracts/common/errors.ts';
import { normalizeLine, normalizeText } from '../../../../text/text.ts';
import { formatFieldPath, toValidationError } from '../../../platform/common/parse-json.ts';
import { alertLimits, normalizeLabels, omitUndefined, parseAlertTime, StringMap } from '../../normalize.ts';
import { Fields } from '../fields.ts';
import type { SourceParser } from '../types.ts';
import { readAlarmActions } from './actions.ts';
import { type AlarmAlert, tagPrefix, toContributorAlert } from './contributors.ts';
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
 * A state change of an alarm of any type, or of one of its contributors.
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
    alarmContributor: z.object({ id: z.string().min(1), attributes: StringMap.nullish() }).nullish(),
  }),
});
type Envelope = z.infer<typeof Envelope>;
type StateChange = z.infer<typeof StateChange>['detail'];

/**
 * Event types that are ignored, with reasons. Unknown types are rejected, so that they become visible as dead letters.
 */
const ignoredEventTypes: Readonly<Record<string, string>> = {
  'CloudWatch Alarm Configuration Change': 'the alarm was created, edited or deleted; its state did not change',
};
const contributorEventType = 'CloudWatch Alarm Contributor State Change';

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
  if (type !== 'CloudWatch Alarm State Change' && type !== contributorEventType)
    throw new MendgateError('InvalidInput', `detail-type: ${JSON.stringify(item)} is not supported`, hint, {
      fields: ['detail-type'],
    });
  const change = StateChange.safeParse(payload);
  if (!change.success) throw toValidationError(change.error, hint);
  const { detail } = change.data;
  const fields = new Fields(payload).at('detail');
  const { alarmContributor: contributor } = detail;
  if (type === contributorEventType && !contributor) fields.reject('alarmContributor', 'is required');
  const { alert: whole, dropped } = toAlert(event, detail, fields);
  const alert = contributor
    ? toContributorAlert(whole, { id: contributor.id, attributes: contributor.attributes ?? {} })
    : whole;
  const note = {
    item: 'detail.configuration',
    reason: `dropped ${dropped} labels over the limit of ${alertLimits.labels}`,
  };
  return { deliveryId, alerts: [alert], ignored: dropped > 0 ? [note] : [] };
}

/** @param fields - The same detail, for the fields whose form differs between destinations or is not documented. */
function toAlert(event: Envelope, detail: StateChange, fields: Fields): { alert: AlarmAlert; dropped: number } {
  const { configuration, state } = detail;
  const tags = fields.tags('alarmTags');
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
    ...tagLabels(tags),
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
  // AWS documents no event of a PromQL alarm. These are the names in its API, in any case.
  const query = fields.at('configuration').text('evaluationCriteria.promQLCriteria.query', 'promQLCriteria.query');
  const alarm = omitUndefined<CloudWatchAlarm>({
    name: title,
    arn: arn && normalizeLine(arn, alertLimits.senderId),
    region: normalizeLine(event.region ?? '', alertLimits.name) || undefined,
    account: normalizeLine(event.account ?? '', alertLimits.name) || undefined,
    metricAccount: metricAccount === event.account ? undefined : (metricAccount ?? undefined),
    lacksData: state.reason?.includes('treated as [NonBreaching]') || undefined,
    query: query && normalizeText(query, alertLimits.query),
    hasContributors: query !== undefined || hasSeveralSeries(detail) || undefined,
    actions: readAlarmActions(fields),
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
        tags,
        description: configuration?.description ?? '',
      }),
      ...(startedAt !== undefined && { startedAt }),
      labels,
      ...(link !== undefined && { link }),
    },
    dropped,
  };
}

/** An alarm on a Metrics Insights query that groups and orders its result evaluates each series, as its reasons also say. */
function hasSeveralSeries({ configuration, state }: StateChange): boolean {
  const [{ expression } = {}, ...others] = configuration?.metrics ?? [];
  const isGrouped =
    others.length === 0 && [/\sGROUP BY\s/i, /\sORDER BY\s/i].every((part) => part.test(expression ?? ''));
  return isGrouped || /^\d+ out of \d+ (?:time series|contributors)/.test(state.reason ?? '');
}

const optionalLabel = (name: string, value: string | null | undefined): Record<string, string> =>
  typeof value === 'string' ? { [name]: value } : {};

const tagLabels = (tags: Record<string, string>): Record<string, string> =>
  Object.fromEntries(Object.entries(tags).map(([name, value]) => [tagPrefix + name, value]));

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
