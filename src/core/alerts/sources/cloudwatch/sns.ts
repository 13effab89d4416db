import { utf8ToBytes } from '@noble/hashes/utils.js';
import * as z from 'zod';
import { MendgateError, toMendgateError } from '../../../../contracts/common/errors.ts';
import { alertLimits } from '../../normalize.ts';
import { parseUntrustedJson, toValidationError } from '../../parse-json.ts';

/** The fields that distinguish an SNS message from an EventBridge event. */
const Envelope = z.object({
  Type: z.string(),
  TopicArn: z.string(),
  MessageId: z.string().min(1).max(alertLimits.deliveryId),
  Message: z.string(),
});

const Dimension = z.object({ name: z.string(), value: z.string() });
const Metric = z.object({
  MetricName: z.string().nullish(),
  Namespace: z.string().nullish(),
  Dimensions: z.array(Dimension).nullish(),
});
/**
 * A CloudWatch alarm notification.
 *
 * @see CloudWatch User Guide, "Notifying users on alarm changes".
 */
const Alarm = z.object({
  AlarmName: z.string().min(1),
  AlarmArn: z.string().nullish(),
  AlarmDescription: z.string().nullish(),
  AWSAccountId: z.string().nullish(),
  NewStateValue: z.enum(['ALARM', 'OK', 'INSUFFICIENT_DATA']),
  NewStateReason: z.string().nullish(),
  StateChangeTime: z.string().nullish(),
  OldStateValue: z.string().nullish(),
  AlarmRule: z.string().nullish(),
  Trigger: Metric.extend({
    Metrics: z.array(z.object({ MetricStat: z.object({ Metric }).nullish() })).nullish(),
  }).nullish(),
});

const hint =
  'Publish to the topic from an alarm action, or from an EventBridge rule on aws.cloudwatch without an input transformer. Correct the listed fields and retry.';

/** The content of an SNS message. */
export interface UnwrappedSnsMessage {
  readonly deliveryId: string;
  /** The alarm as an EventBridge event. Undefined if the message is ignored, as explained by `reason`. */
  readonly event: unknown;
  readonly type: string;
  readonly reason: string;
}

/**
 * Extracts the alarm from an SNS message.
 *
 * @returns Undefined if the payload is not an SNS message.
 * @throws MendgateError `InvalidInput` if the message does not contain a valid alarm.
 */
export function unwrapSnsMessage(payload: unknown): UnwrappedSnsMessage | undefined {
  const envelope = Envelope.safeParse(payload);
  if (!envelope.success) return undefined;
  const { Type, MessageId, Message } = envelope.data;
  const reason = 'the message is about a subscription and contains no alarm';
  if (Type !== 'Notification') return { deliveryId: MessageId, event: undefined, type: Type, reason };
  const body = parseMessageBody(Message);
  // An EventBridge rule that targets the topic publishes the event unchanged.
  if (typeof body === 'object' && body !== null && 'detail-type' in body)
    return { deliveryId: MessageId, event: body, type: Type, reason: '' };
  const alarm = Alarm.safeParse(body);
  if (!alarm.success) throw toValidationError(alarm.error, hint);
  return { deliveryId: MessageId, event: toEventBridgeEvent(alarm.data), type: Type, reason: '' };
}

function parseMessageBody(text: string): unknown {
  try {
    return parseUntrustedJson(utf8ToBytes(text.toWellFormed()), alertLimits);
  } catch (error) {
    const { code, message, extra } = toMendgateError(error);
    throw new MendgateError(code, message.replace('(whole body)', 'Message'), hint, { ...extra, fields: ['Message'] });
  }
}

function toEventBridgeEvent(alarm: z.infer<typeof Alarm>): unknown {
  const { AlarmArn: arn, Trigger: trigger } = alarm;
  const directMetrics = trigger?.MetricName == null ? [] : [trigger];
  const metrics = [...directMetrics, ...(trigger?.Metrics ?? []).flatMap((query) => query.MetricStat?.Metric ?? [])];
  return {
    source: 'aws.cloudwatch',
    'detail-type': 'CloudWatch Alarm State Change',
    account: alarm.AWSAccountId,
    // The Region field contains a display name ("EU (Frankfurt)"), so take the code from the ARN.
    region: arn?.split(':')[3],
    resources: arn == null ? [] : [arn],
    detail: {
      alarmName: alarm.AlarmName,
      state: { value: alarm.NewStateValue, reason: alarm.NewStateReason, timestamp: alarm.StateChangeTime },
      previousState: { value: alarm.OldStateValue },
      configuration: {
        description: alarm.AlarmDescription,
        alarmRule: alarm.AlarmRule,
        metrics: metrics.map((metric) => ({
          metricStat: {
            metric: {
              name: metric.MetricName,
              namespace: metric.Namespace,
              dimensions: Object.fromEntries((metric.Dimensions ?? []).map(({ name, value }) => [name, value])),
            },
          },
        })),
      },
    },
  };
}
