import { Duration, Stack } from 'aws-cdk-lib';
import type { HttpApi } from 'aws-cdk-lib/aws-apigatewayv2';
import { Alarm, ComparisonOperator, type IMetric, Metric, Stats, TreatMissingData } from 'aws-cdk-lib/aws-cloudwatch';
import { SnsAction } from 'aws-cdk-lib/aws-cloudwatch-actions';
import { PolicyStatement, ServicePrincipal } from 'aws-cdk-lib/aws-iam';
import type { IKey } from 'aws-cdk-lib/aws-kms';
import type { Function as Lambda } from 'aws-cdk-lib/aws-lambda';
import { Topic } from 'aws-cdk-lib/aws-sns';
import { EmailSubscription } from 'aws-cdk-lib/aws-sns-subscriptions';
import type { Queue } from 'aws-cdk-lib/aws-sqs';
import type { StateMachine } from 'aws-cdk-lib/aws-stepfunctions';
import { Construct } from 'constructs';
import { locateDocs } from '../src/runtime/local/docs.ts';
import { type MetricName, serviceName } from '../src/shared/deployment/metrics.ts';
import { getOwnAlarmMarker } from '../src/shared/deployment/own-alarms.ts';
import { getMetricNamespace } from './dashboard.ts';
import type { JobQueue } from './events/queues.ts';
import type { FunctionId } from './lambda/function-specs.ts';
import type { Functions } from './lambda/functions.ts';
import { portableRoot } from './paths.ts';
import type { StateMachineName } from './workflows/definitions.ts';

/**
 * Functions with their own error and throttle alarms. Failures of the others surface as failed executions, failed jobs
 * or API Gateway 5xx responses.
 */
const monitoredFunctions: readonly FunctionId[] = [
  'webhook-receiver',
  'alert-consumer',
  'stream-consumer',
  'workflow-failure',
  'sweeper',
  'websocket',
];
const fiveMinutes = Duration.minutes(5);
const sum = { period: fiveMinutes, statistic: Stats.SUM };

/** What the alarms watch, and the topic that they notify. */
export interface OperatorAlarmsProps {
  functions: Functions;
  stateMachines: Readonly<Record<StateMachineName, StateMachine>>;
  alerts: Queue;
  deadLetters: Queue;
  undeliveredOutbox: Queue;
  undeliveredEvents: Queue;
  jobQueues: Readonly<Record<string, JobQueue>>;
  /** Absent on LocalStack. */
  gateway: { api: HttpApi; rejectedWebhooks: Metric } | undefined;
  topic: Topic;
}
interface AlarmSpec {
  description: string;
  /** One alarm per metric, keyed by alarm name suffix. Metric math is avoided because emulators reject it. */
  metrics: Readonly<Record<string, IMetric>>;
  threshold: number;
  /** Consecutive periods that must breach the threshold. Default: 1. */
  evaluationPeriods?: number;
  /** Alarm when the value is below the threshold or missing. */
  isHeartbeat?: true;
}

/** CloudWatch alarms that monitor Mendgate itself. Each has a runbook section in docs/guides/aws-alarms.md. */
export class OperatorAlarms extends Construct {
  readonly alarms: Alarm[] = [];

  constructor(scope: Construct, id: string, props: OperatorAlarmsProps) {
    super(scope, id);
    const { stackName } = Stack.of(this);
    const action = new SnsAction(props.topic);
    for (const [section, spec] of Object.entries(buildAlarmSpecs(props)))
      for (const [suffix, metric] of Object.entries(spec.metrics)) {
        const name = suffix === '' ? section : `${section}-${suffix}`;
        const alarm = new Alarm(this, name, {
          // `CloudWatchAlarmRule` excludes the alarms whose name and description both begin like these.
          alarmName: `${stackName}-${name}`,
          alarmDescription: `${getOwnAlarmMarker(stackName)}${spec.description} Runbook: ${locateDocs(`docs/guides/aws-alarms.md#${section}`, portableRoot)}`,
          metric,
          threshold: spec.threshold,
          evaluationPeriods: spec.evaluationPeriods ?? 1,
          comparisonOperator: spec.isHeartbeat
            ? ComparisonOperator.LESS_THAN_THRESHOLD
            : ComparisonOperator.GREATER_THAN_THRESHOLD,
          treatMissingData: spec.isHeartbeat ? TreatMissingData.BREACHING : TreatMissingData.NOT_BREACHING,
        });
        alarm.addAlarmAction(action);
        alarm.addOkAction(action);
        this.alarms.push(alarm);
      }
  }
}

const queueDepth = (queue: Queue): Metric =>
  queue.metricApproximateNumberOfMessagesVisible({ period: fiveMinutes, statistic: Stats.MAXIMUM });

function buildAlarmSpecs(props: OperatorAlarmsProps): Record<string, AlarmSpec> {
  const perFunction = (getMetric: (lambda: Lambda) => Metric) =>
    Object.fromEntries(monitoredFunctions.map((id) => [id, getMetric(props.functions.get(id))]));
  const perJobQueue = (getMetric: (jobs: JobQueue) => Metric) =>
    Object.fromEntries(Object.entries(props.jobQueues).map(([name, jobs]) => [name, getMetric(jobs)]));
  return {
    'dead-letters': {
      description: 'Alerts failed processing and are in the dead-letter queue.',
      metrics: { '': queueDepth(props.deadLetters) },
      threshold: 0,
    },
    'undelivered-outbox': {
      description: 'The stream consumer failed to deliver outbox rows.',
      metrics: { '': queueDepth(props.undeliveredOutbox) },
      threshold: 0,
    },
    'undelivered-events': {
      description: 'An event could not be delivered, or an asynchronous invocation failed.',
      metrics: { '': queueDepth(props.undeliveredEvents) },
      threshold: 0,
    },
    'alert-queue-age': {
      description: 'The oldest queued alert is more than five minutes old.',
      metrics: {
        '': props.alerts.metricApproximateAgeOfOldestMessage({ period: Duration.minutes(1), statistic: Stats.MAXIMUM }),
      },
      threshold: 300,
      evaluationPeriods: 3,
    },
    'failed-jobs': {
      description: 'Background jobs failed repeatedly and are in a dead-letter queue.',
      metrics: perJobQueue(({ deadLetterQueue }) => queueDepth(deadLetterQueue)),
      threshold: 0,
    },
    'job-queue-age': {
      description: 'The oldest background job is more than two hours old.',
      metrics: perJobQueue(({ queue }) => queue.metricApproximateAgeOfOldestMessage({ period: fiveMinutes })),
      threshold: Duration.hours(2).toSeconds(),
    },
    'altered-audit-log': {
      description: 'An audit log does not extend the head that was signed. A function may be compromised.',
      metrics: {
        '': new Metric({
          namespace: getMetricNamespace(props.functions),
          metricName: 'audit_heads_refused_total' satisfies MetricName,
          dimensionsMap: { service: serviceName },
          ...sum,
        }),
      },
      threshold: 0,
    },
    'stream-iterator-age': {
      description: 'A reader of the stream is more than five minutes behind.',
      metrics: {
        'audit-signer': props.functions
          .get('audit-signer')
          .metric('IteratorAge', { period: fiveMinutes, statistic: Stats.MAXIMUM }),
        '': props.functions
          .get('stream-consumer')
          .metric('IteratorAge', { period: fiveMinutes, statistic: Stats.MAXIMUM }),
      },
      threshold: fiveMinutes.toMilliseconds(),
    },
    'failed-executions': {
      description: 'A workflow execution failed, timed out or was aborted.',
      metrics: Object.fromEntries(
        Object.entries(props.stateMachines).flatMap(([name, machine]) => [
          [`${name}-failed`, machine.metricFailed(sum)],
          [`${name}-timed-out`, machine.metricTimedOut(sum)],
          [`${name}-aborted`, machine.metricAborted(sum)],
        ]),
      ),
      threshold: 0,
    },
    'function-errors': {
      description: 'A Lambda function outside the state machines failed.',
      metrics: perFunction((lambda) => lambda.metricErrors(sum)),
      threshold: 0,
    },
    'function-throttles': {
      description: "A Lambda function was throttled. Check the account's concurrency quota.",
      metrics: perFunction((lambda) => lambda.metricThrottles(sum)),
      threshold: 0,
    },
    'rejected-webhooks': {
      description: 'Webhook requests were too large or throttled, so alerts may be missing.',
      metrics: { ...(props.gateway && { '': props.gateway.rejectedWebhooks.with(sum) }) },
      threshold: 0,
    },
    'server-errors': {
      description: 'The HTTP API returned 5xx responses.',
      metrics: { ...(props.gateway && { '': props.gateway.api.metricServerError(sum) }) },
      threshold: 0,
    },
    'unreadable-targets': {
      description: 'Mendgate cannot read a cluster or an AWS Region. `mendgate doctor` says which and why.',
      metrics: {
        '': new Metric({
          namespace: getMetricNamespace(props.functions),
          metricName: 'targets_unreadable' satisfies MetricName,
          dimensionsMap: { service: serviceName },
          period: fiveMinutes,
          statistic: Stats.MAXIMUM,
        }),
      },
      threshold: 0,
      evaluationPeriods: 2,
    },
    'refused-authorizations': {
      description: 'A decision had no valid signature, and was ignored. A function may be compromised.',
      metrics: {
        '': new Metric({
          namespace: getMetricNamespace(props.functions),
          metricName: 'authorizations_refused_total' satisfies MetricName,
          dimensionsMap: { service: serviceName },
          ...sum,
        }),
      },
      threshold: 0,
    },
    'sweeper-not-running': {
      description: 'The sweeper has not run for 15 minutes. Mendgate may be down.',
      metrics: { '': props.functions.get('sweeper').metricInvocations(sum) },
      threshold: 1,
      evaluationPeriods: 3,
      isHeartbeat: true,
    },
  };
}

/** The SNS topic for operator notifications. It works even when Mendgate is down. */
export class OperatorTopic extends Construct {
  readonly topic: Topic;

  constructor(scope: Construct, id: string, props: { key: IKey; email: string | undefined }) {
    super(scope, id);
    this.topic = new Topic(this, 'Topic', {
      displayName: `${Stack.of(this).stackName}: Mendgate operator alarms`,
      masterKey: props.key,
      enforceSSL: true,
    });
    this.allowPublishFrom('cloudwatch.amazonaws.com');
    if (props.email !== undefined) this.topic.addSubscription(new EmailSubscription(props.email));
  }

  /** Allows an AWS service in this account to publish. The service also needs access to `DeploymentKey`. */
  allowPublishFrom(service: string): void {
    this.topic.addToResourcePolicy(
      new PolicyStatement({
        actions: ['sns:Publish'],
        principals: [new ServicePrincipal(service)],
        resources: [this.topic.topicArn],
        conditions: { StringEquals: { 'aws:SourceAccount': Stack.of(this).account } },
      }),
    );
  }
}
