// LocalStack changes the state of alarms, but does not tell EventBridge.
// See Amazon CloudWatch, "Alarm events and EventBridge".
import {
  CloudWatchClient,
  type CompositeAlarm,
  type Metric,
  type MetricAlarm,
  paginateDescribeAlarms,
} from '@aws-sdk/client-cloudwatch';
import { EventBridge } from '@aws-sdk/client-eventbridge';
import { type Emulator, getClientConfig } from '../deploy.ts';

type Alarm = MetricAlarm & CompositeAlarm;
type AlarmState = { value: string | undefined };

/** The part of an alarm's event that says what has changed. */
export interface AlarmChange {
  readonly alarmName: string | undefined;
  readonly state: AlarmState;
  readonly previousState: AlarmState;
}

/**
 * Returns a function that reports each alarm that has changed since its last call. With `publish`, it first puts an event
 * on the default bus.
 */
export function createAlarmWatcher(
  emulator: Emulator,
  { publish }: { publish: boolean },
  onChange: (change: AlarmChange) => void,
): () => Promise<void> {
  const eventBridge = new EventBridge(getClientConfig(emulator));
  const client = new CloudWatchClient(getClientConfig(emulator));
  const states = new Map<string | undefined, AlarmState>();
  return async () => {
    for await (const page of paginateDescribeAlarms({ client }, { AlarmTypes: ['MetricAlarm', 'CompositeAlarm'] }))
      for (const alarm of [...(page.MetricAlarms ?? []), ...(page.CompositeAlarms ?? [])] as Alarm[]) {
        const previousState = states.get(alarm.AlarmArn) ?? { value: 'INSUFFICIENT_DATA' };
        if (previousState.value === alarm.StateValue) continue;
        const state = { value: alarm.StateValue, reason: alarm.StateReason, timestamp: alarm.StateUpdatedTimestamp };
        const detail = { alarmName: alarm.AlarmName, state, previousState, configuration: toConfiguration(alarm) };
        const entry = {
          Source: 'aws.cloudwatch',
          DetailType: 'CloudWatch Alarm State Change',
          Resources: [alarm.AlarmArn ?? ''],
          Detail: JSON.stringify(detail),
        };
        if (publish) {
          const { FailedEntryCount, Entries } = await eventBridge.putEvents({ Entries: [entry] });
          if (FailedEntryCount) throw new Error(`EventBridge refused the event: ${Entries?.[0]?.ErrorMessage}`);
        }
        states.set(alarm.AlarmArn, state);
        onChange(detail);
      }
  };
}

function toConfiguration(alarm: Alarm): object {
  const { AlarmDescription: description, AlarmRule: alarmRule } = alarm;
  if (alarmRule !== undefined) return { description, alarmRule };
  const Stat = alarm.Statistic ?? alarm.ExtendedStatistic;
  const queries = alarm.Metrics ?? [{ Id: 'm1', MetricStat: { Metric: alarm, Period: alarm.Period, Stat } }];
  const metrics = queries.map(({ Id, Expression, MetricStat, ReturnData = true }) => ({
    id: Id,
    expression: Expression,
    metricStat: MetricStat && { metric: toMetric(MetricStat.Metric), period: MetricStat.Period, stat: MetricStat.Stat },
    returnData: ReturnData,
  }));
  return { description, metrics };
}

const toMetric = ({ Namespace, MetricName, Dimensions = [] }: Metric = {}): object => ({
  namespace: Namespace,
  name: MetricName,
  dimensions: Object.fromEntries(Dimensions.map(({ Name, Value }) => [Name, Value])),
});
