import { Duration, Stack } from 'aws-cdk-lib';
import { Construct } from 'constructs';
import type { DeployContext } from '../context.ts';
import type { Functions } from '../lambda/functions.ts';
import type { Storage } from '../storage/storage.ts';
import { FailedExecutionRule } from '../workflows/failed-execution-rule.ts';
import { stateMachineArn } from '../workflows/state-machine.ts';
import { CloudWatchAlarmRule } from './cloudwatch-alarm-rule.ts';
import { addFailureDestination } from './failures.ts';
import { getJobConsumers } from './job-consumers.ts';
import { MinuteSchedule } from './minute-schedule.ts';
import { AlertsEventSource } from './queues.ts';
import { auditHeadDelivery, outboxDelivery, StreamReader } from './table-streams.ts';

/** Connects the queues, the table's stream, the event rules and the schedules to the functions that they invoke. */
export function addTriggers(
  scope: Construct,
  context: DeployContext,
  storage: Storage,
  functions: Functions,
): { alarmRule: CloudWatchAlarmRule } {
  const stack = Stack.of(scope);
  const { incidents, alerts, jobQueues, undeliveredOutbox, undeliveredEvents } = storage;
  for (const [name, consumers] of Object.entries(getJobConsumers(context)))
    jobQueues[name as keyof typeof jobQueues].addEventSource(functions, consumers);
  new AlertsEventSource(scope, 'AlertsEventSource', {
    alerts: alerts.queue,
    handler: functions.get('alert-consumer'),
    maxConcurrency: context.alertConcurrency,
  });
  const alarmRule = new CloudWatchAlarmRule(scope, 'CloudWatchAlarms', {
    prefixes: context.alarmPrefixes,
    alerts: alerts.queue,
    deadLetterQueue: undeliveredEvents,
    tenant: context.tenant,
  });
  new StreamReader(scope, 'OutboxStream', {
    delivery: outboxDelivery,
    streamArn: incidents.streamArn,
    handler: functions.get('stream-consumer'),
    deadLetterQueue: undeliveredOutbox,
  });
  new StreamReader(scope, 'AuditHeadStream', {
    delivery: auditHeadDelivery,
    streamArn: incidents.streamArn,
    handler: functions.get('audit-signer'),
    deadLetterQueue: undeliveredOutbox,
  });
  new FailedExecutionRule(scope, 'FailedExecutions', {
    stateMachineArns: [stateMachineArn(stack, 'investigation'), stateMachineArn(stack, 'remediation')],
    handler: functions.get('workflow-failure'),
    deadLetterQueue: undeliveredEvents,
  });
  new MinuteSchedule(scope, 'ChangeHistory', {
    name: 'history',
    description: 'Records the changes in connected clusters',
    handler: functions.get('change-recorder'),
    tenant: context.tenant,
    deadLetterQueue: undeliveredEvents,
  });
  // Its invocations also serve as the deployment's heartbeat.
  new MinuteSchedule(scope, 'Sweep', {
    name: 'sweep',
    description:
      'Queues service probes, retries undelivered outbox rows and escalates incidents with no running execution',
    handler: functions.get('sweeper'),
    tenant: context.tenant,
    deadLetterQueue: undeliveredEvents,
  });
  // The sweeper does not wait for the diagnoses that it repeats. Under a concurrency limit, they can queue for minutes.
  addFailureDestination(new Construct(scope, 'RepeatedDiagnoses'), {
    handler: functions.get('cluster-reader'),
    deadLetterQueue: undeliveredEvents,
    retries: 2,
    maxAge: Duration.minutes(30),
  });
  // An invocation must not start after CloudFormation has stopped waiting for it.
  for (const [id, name] of [
    ['MigrationRequests', 'migrator'],
    ['ProvisioningRequests', 'provisioner'],
  ] as const)
    addFailureDestination(new Construct(scope, id), {
      handler: functions.get(name),
      deadLetterQueue: undeliveredEvents,
      retries: 2,
      maxAge: Duration.minutes(20),
    });
  return { alarmRule };
}
