// @module-tag slow
import { App, Stack } from 'aws-cdk-lib';
import type { CfnRule } from 'aws-cdk-lib/aws-events';
import { Queue } from 'aws-cdk-lib/aws-sqs';
import { expect, test } from 'vitest';
import { CloudWatchAlarmRule } from '../../../lib/events/cloudwatch-alarm-rule.ts';

function synthesizeRule(prefixes: string[]) {
  const stack = new Stack(new App(), 'Mendgate');
  const queues = { alerts: new Queue(stack, 'Alerts'), deadLetterQueue: new Queue(stack, 'DeadLetters') };
  const { rule } = new CloudWatchAlarmRule(stack, 'Alarms', { ...queues, tenant: 'default', prefixes });
  const { state, eventPattern } = rule.node.defaultChild as CfnRule;
  return stack.resolve({ State: state, EventPattern: eventPattern });
}

test("alarm prefixes select alarms, but never the stack's own", () => {
  expect(synthesizeRule(['prod-'])).toMatchObject({
    State: 'ENABLED',
    EventPattern: { detail: { alarmName: [{ prefix: 'prod-' }] } },
  });
  expect(synthesizeRule([])).toMatchObject({ State: 'DISABLED' });
  expect(() => synthesizeRule(['Mendgate'])).toThrow('own alarms');
});
