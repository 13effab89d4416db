import { Lazy, Stack, Token } from 'aws-cdk-lib';
import { CfnAlarm, type IAlarm } from 'aws-cdk-lib/aws-cloudwatch';
import { Rule, type RuleProps } from 'aws-cdk-lib/aws-events';
import { PolicyStatement, ServicePrincipal } from 'aws-cdk-lib/aws-iam';
import type { Queue } from 'aws-cdk-lib/aws-sqs';
import { Construct } from 'constructs';
import { getSelfTestSource } from '../../src/contracts/deployment/self-test.ts';
import { getOwnAlarmMarker } from '../../src/shared/deployment/own-alarms.ts';

/** From "Amazon EventBridge quotas": an event pattern has at most 2,048 characters. The rest of ours takes up to 250. */
const maxNamesLength = 1_798;
const maxAlarmNameLength = 255;

interface AlarmRuleProps {
  alerts: Queue;
  deadLetterQueue: Queue;
  tenant: string;
  prefixes: readonly string[] | undefined;
}

/**
 * Forwards the state changes of the account's CloudWatch alarms and their contributors to the alerts queue. EventBridge authenticates these events, so
 * they need no webhook. Mendgate's own alarms are excluded to avoid a feedback loop. The self-test's alarms take the
 * same route. Anyone who may put events can send those, so they never open an incident.
 */
export class CloudWatchAlarmRule extends Construct {
  private readonly props: AlarmRuleProps;
  private readonly ownPrefix = `${Stack.of(this).stackName}-`;
  /** The names in each rule for added alarms, and the characters that its pattern has left. */
  private readonly batches: { names: string[]; room: number }[] = [];

  constructor(scope: Construct, id: string, props: AlarmRuleProps) {
    super(scope, id);
    this.props = props;
    const rule = this.createRule('Rule', this.selectAlarms(), { enabled: props.prefixes?.length !== 0 });
    this.allowDelivery({ ArnEquals: { 'aws:SourceArn': rule.ruleArn } });
  }

  /** Forwards one more alarm, unless it is already forwarded. A rule is added whenever the last one is full. */
  addAlarm(alarm: IAlarm): void {
    const expected = predictName(alarm);
    if (this.isSelected(expected)) return;
    if (this.batches.some(({ names }) => names.includes(alarm.alarmName))) return;
    const length = `${JSON.stringify(expected ?? 'x'.repeat(maxAlarmNameLength))},`.length;
    const last = this.batches.at(-1);
    const batch = last !== undefined && last.room >= length ? last : this.addBatch();
    batch.names.push(alarm.alarmName);
    batch.room -= length;
  }

  /** The names of the stack's own alarms would not fit in a pattern, so their descriptions tell them from namesakes. */
  private selectAlarms(): Record<string, unknown> {
    const { ownPrefix } = this;
    const { prefixes } = this.props;
    const marker = getOwnAlarmMarker(Stack.of(this).stackName);
    // "anything-but" matches only a field that exists.
    const isNotOwn = { configuration: { description: [{ 'anything-but': { prefix: marker } }, { exists: false }] } };
    if (!prefixes?.length) return { $or: [{ alarmName: [{ 'anything-but': { prefix: ownPrefix } }] }, isNotOwn] };
    const mayBeOwn = prefixes.some((prefix) => prefix.startsWith(ownPrefix) || ownPrefix.startsWith(prefix));
    return { alarmName: prefixes.map((prefix) => ({ prefix })), ...(mayBeOwn && isNotOwn) };
  }

  private isSelected(name: string | undefined): boolean {
    return this.props.prefixes?.some((prefix) => name?.startsWith(prefix)) ?? true;
  }

  private addBatch() {
    const batch = { names: [] as string[], room: maxNamesLength };
    const number = this.batches.push(batch);
    const prefix = `${this.ownPrefix}added-alarms-`;
    this.createRule(
      `Added${number}`,
      { alarmName: Lazy.list({ produce: () => batch.names }) },
      { ruleName: `${prefix}${number}` },
    );
    if (number === 1) {
      // A queue's policy has no room for a statement about each rule.
      const rules = Stack.of(this).formatArn({ service: 'events', resource: 'rule', resourceName: `${prefix}*` });
      this.allowDelivery({ ArnLike: { 'aws:SourceArn': rules } });
    }
    return batch;
  }

  private createRule(
    id: string,
    detail: Record<string, unknown>,
    options: Pick<RuleProps, 'enabled' | 'ruleName'>,
  ): Rule {
    const { alerts, deadLetterQueue, tenant } = this.props;
    const rule = new Rule(this, id, {
      ...options,
      description: 'CloudWatch alarms for Mendgate',
      eventPattern: {
        source: ['aws.cloudwatch', getSelfTestSource(Stack.of(this).stackName)],
        detailType: ['CloudWatch Alarm State Change', 'CloudWatch Alarm Contributor State Change'],
        detail,
      },
    });
    rule.addTarget({
      // The SqsQueue target would grant wildcard actions on the KMS key.
      bind: () => ({
        arn: alerts.queueArn,
        sqsParameters: { messageGroupId: tenant },
        deadLetterConfig: { arn: deadLetterQueue.queueArn },
      }),
    });
    return rule;
  }

  private allowDelivery(conditions: Record<string, unknown>): void {
    for (const queue of [this.props.alerts, this.props.deadLetterQueue])
      queue.addToResourcePolicy(
        new PolicyStatement({
          actions: ['sqs:SendMessage'],
          principals: [new ServicePrincipal('events.amazonaws.com')],
          resources: [queue.queueArn],
          conditions,
        }),
      );
  }
}

/** Returns an alarm's name, with `?` for the characters that CloudFormation chooses, or undefined if it is unknown. */
function predictName(alarm: IAlarm): string | undefined {
  if (!Token.isUnresolved(alarm.alarmName)) return alarm.alarmName;
  const resource = alarm.node.defaultChild;
  if (!(resource instanceof CfnAlarm)) return undefined;
  const { stack, alarmName, logicalId } = resource;
  const name: unknown = stack.resolve(alarmName) ?? stack.resolve(`${stack.stackName}-${logicalId}-${'?'.repeat(13)}`);
  return typeof name === 'string' ? name : undefined;
}
