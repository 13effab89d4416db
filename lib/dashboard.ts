import { Duration, Stack } from 'aws-cdk-lib';
import type { HttpApi } from 'aws-cdk-lib/aws-apigatewayv2';
import { type Alarm, AlarmStatusWidget, Dashboard, GraphWidget, Metric, Stats } from 'aws-cdk-lib/aws-cloudwatch';
import type { Queue } from 'aws-cdk-lib/aws-sqs';
import { Construct } from 'constructs';
import {
  listSeries,
  type MetricName,
  metricCatalog,
  metricNames,
  serviceName,
} from '../src/shared/deployment/metrics.ts';

const statistics = { counter: Stats.SUM, gauge: Stats.MAXIMUM, histogram: Stats.p(95) };
const width = 8;

/** Returns the CloudWatch namespace of a stack's application metrics. */
export const getMetricNamespace = (scope: Construct): string => `Mendgate/${Stack.of(scope).stackName}`;

/** A CloudWatch dashboard with the operator alarms and one graph for each metric of the catalog. */
export class OperatorDashboard extends Construct {
  constructor(scope: Construct, id: string, { alarms, alerts, api }: { alarms: Alarm[]; alerts: Queue; api: HttpApi }) {
    super(scope, id);
    const { stackName, region } = Stack.of(this);
    const published = metricNames.filter((name) => !metricCatalog[name].isLocalOnly);
    new Dashboard(this, 'Resource', {
      // Dashboard names are global in an account.
      dashboardName: `${stackName}-${region}`,
      defaultInterval: Duration.hours(6),
      widgets: [
        [new AlarmStatusWidget({ title: 'Alarms', alarms, width: 24, height: 6 })],
        [
          new GraphWidget({
            title: 'Alert queue',
            width,
            left: [alerts.metricApproximateNumberOfMessagesVisible()],
            right: [alerts.metricApproximateAgeOfOldestMessage()],
          }),
          new GraphWidget({ title: 'HTTP errors', width, left: [api.metricClientError(), api.metricServerError()] }),
          ...published.map((name) => buildGraph(getMetricNamespace(this), name)),
        ],
      ],
    });
  }
}

function buildGraph(namespace: string, metricName: MetricName): GraphWidget {
  const { type, help } = metricCatalog[metricName];
  const statistic = statistics[type];
  const left = listSeries(metricName).map(
    (labels) => new Metric({ namespace, metricName, statistic, dimensionsMap: { service: serviceName, ...labels } }),
  );
  return new GraphWidget({ title: `${help.split('.')[0]} (${statistic})`, width, left, leftYAxis: { min: 0 } });
}
