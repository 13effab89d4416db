// Creates a case's CloudWatch alarms, evaluates them, and delivers their state changes as EventBridge would.
import { CloudWatch } from '@aws-sdk/client-cloudwatch';
import { account, region } from '../../stack/up.ts';
import { configureClient } from './application.ts';
import type { AlarmId, Case } from './cases.ts';

function defineAlarm(id: AlarmId, app: string, apiId: string) {
  const [api, worker] = [{ FunctionName: `${app}-api` }, { FunctionName: `${app}-worker` }];
  const metrics: Record<AlarmId, [namespace: string, name: string, dimensions: Record<string, string>]> = {
    'api-5xx': ['AWS/ApiGateway', '5xx', { ApiId: apiId }],
    'api-errors': ['AWS/Lambda', 'Errors', api],
    'api-throttles': ['AWS/Lambda', 'Throttles', api],
    'worker-errors': ['AWS/Lambda', 'Errors', worker],
    'worker-idle': ['AWS/Lambda', 'Invocations', worker],
    'queue-age': ['AWS/SQS', 'ApproximateAgeOfOldestMessage', { QueueName: `${app}-orders` }],
    'table-throttles': ['AWS/DynamoDB', 'WriteThrottleEvents', { TableName: `${app}-invoices` }],
  };
  const [namespace, name, dimensions] = metrics[id];
  const Dimensions = Object.entries(dimensions).map(([Name, Value]) => ({ Name, Value }));
  const isLow = id === 'worker-idle';
  const [stat, threshold] = id === 'queue-age' ? (['Maximum', 45] as const) : (['Sum', 1] as const);
  const metricStat = { metric: { namespace, name, dimensions }, period: 60, stat };
  const Metric = { Namespace: namespace, MetricName: name, Dimensions };
  const state = { value: 'OK', timestamp: new Date().toISOString() };
  return { id, AlarmName: `${app}-${id}`, Metric, metricStat, stat, threshold, isLow, state };
}

/** The reason for a change of state. As in CloudWatch's, a minute without data is called missing, and not zero. */
function describeReason(
  { isLow, threshold }: ReturnType<typeof defineAlarm>,
  state: string,
  values: readonly (number | undefined)[],
): string {
  const present = values.filter((value) => value !== undefined);
  const missing = values.length - present.length;
  const comparison = `${state === 'OK' ? 'not ' : ''}${isLow ? 'less than' : 'greater than or equal to'}`;
  const measured =
    present.length > 0
      ? `the last datapoints [${present.join(', ')}] were ${comparison} the threshold (${threshold})`
      : `no datapoints were received for ${missing} ${missing === 1 ? 'period' : 'periods'}`;
  const subject = missing === 1 ? 'datapoint was' : 'datapoints were';
  const treatment = ` and ${missing} missing ${subject} treated as [${isLow ? 'Breaching' : 'NonBreaching'}]`;
  return `Threshold Crossed: ${measured}${missing > 0 ? treatment : ''}.`;
}

/** Creates the alarms. Returns a function that evaluates them over sliding minutes, and lists those that began to fire. */
export async function createAlarms(
  endpoint: string,
  { app, alarms: ids, periods }: Case,
  apiId: string,
  deliver: (event: object) => Promise<void>,
): Promise<() => Promise<AlarmId[]>> {
  const cloudwatch = new CloudWatch(configureClient(endpoint));
  const alarms = ids.map((id) => defineAlarm(id, app, apiId));
  for (const { AlarmName, Metric, stat, threshold, isLow } of alarms) {
    await cloudwatch.putMetricAlarm({
      AlarmName,
      ...Metric,
      Statistic: stat,
      Period: 60,
      EvaluationPeriods: periods,
      Threshold: threshold,
      ComparisonOperator: isLow ? 'LessThanThreshold' : 'GreaterThanOrEqualToThreshold',
      TreatMissingData: isLow ? 'breaching' : 'notBreaching',
    });
    await cloudwatch.setAlarmState({ AlarmName, StateValue: 'OK', StateReason: 'No datapoint is breaching.' });
  }
  async function readMinute(end: number): Promise<(number | undefined)[]> {
    const { MetricDataResults = [] } = await cloudwatch.getMetricData({
      StartTime: new Date(end - 60_000),
      EndTime: new Date(end),
      MetricDataQueries: alarms.map(({ Metric, stat }, index) => ({
        Id: `m${index}`,
        MetricStat: { Metric, Period: 60, Stat: stat },
      })),
    });
    return MetricDataResults.map(({ Values = [] }, index) => {
      if (Values.length === 0) return undefined;
      return alarms[index]?.stat === 'Sum' ? Values.reduce((sum, value) => sum + value, 0) : Math.max(...Values);
    });
  }
  return async () => {
    const minutes = await Promise.all(
      Array.from({ length: periods }, (_, age) => readMinute(Date.now() - age * 60_000)),
    );
    const fired: AlarmId[] = [];
    for (const [index, alarm] of alarms.entries()) {
      const { AlarmName, threshold, isLow, metricStat, state: previousState } = alarm;
      const values = minutes.map((minute) => minute[index]);
      // Zero has the effect of each alarm's treatment of missing data.
      const value = values.every((item = 0) => item < threshold === isLow) ? 'ALARM' : 'OK';
      if (value === previousState.value) continue;
      const reason = describeReason(alarm, value, values);
      alarm.state = { value, timestamp: new Date().toISOString() };
      await cloudwatch.setAlarmState({ AlarmName, StateValue: value, StateReason: reason });
      const configuration = { metrics: [{ id: 'm1', metricStat, returnData: true }] };
      await deliver({
        version: '0',
        id: crypto.randomUUID(),
        'detail-type': 'CloudWatch Alarm State Change',
        source: 'aws.cloudwatch',
        account,
        region,
        time: alarm.state.timestamp,
        resources: [`arn:aws:cloudwatch:${region}:${account}:alarm:${AlarmName}`],
        detail: { alarmName: AlarmName, state: { ...alarm.state, reason }, previousState, configuration },
      });
      if (value === 'ALARM') fired.push(alarm.id);
    }
    return fired;
  };
}
