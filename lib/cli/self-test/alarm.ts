// Sends the test alarm and follows it. The operator's credentials only observe; the stack's own roles do the work.
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { EventBridgeClient, PutEventsCommand } from '@aws-sdk/client-eventbridge';
import { LambdaClient, ListEventSourceMappingsCommand } from '@aws-sdk/client-lambda';
import { DescribeExecutionCommand, SFNClient } from '@aws-sdk/client-sfn';
import { SendMessageCommand, SQSClient } from '@aws-sdk/client-sqs';
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb';
import * as z from 'zod';
import { getExecutionArn } from '../../../src/adapters/step-functions/workflows.ts';
import { createDynamoStore } from '../../../src/adapters/store/dynamodb/store.ts';
import type { TestAlarm } from '../../../src/contracts/deployment/self-test.ts';
import { describeWorkflowFailure } from '../../../src/core/incidents/workflow-state.ts';
import { keys } from '../../../src/core/platform/store/keys.ts';
import { loadItem } from '../../../src/core/platform/store/read.ts';
import { deleteItem, schemas } from '../../../src/core/platform/store/schemas.ts';
import type { FunctionId } from '../../lambda/function-specs.ts';
import { ignoreError } from '../target.ts';
import { hopError, poll, type Run } from './hop.ts';

/** The stack outputs that the self-test needs. */
export const Outputs = z.object({
  SelfTestSource: z.string(),
  AlertsQueueUrl: z.string(),
  IncidentsTableName: z.string(),
  InvestigationArn: z.string(),
  RemediationArn: z.string(),
});
type Outputs = z.infer<typeof Outputs>;

const intervalMs = 500;

/** Returns the hops of one test alarm. Each needs the one before it, and throws MendgateError if it fails. */
export function createAlarmHops(run: Run, outputs: Outputs) {
  const { id, aws, context, timeoutSeconds } = run;
  const { stack, tenant } = context;
  const client = DynamoDBDocumentClient.from(new DynamoDBClient(aws));
  const store = createDynamoStore({ client, table: outputs.IncidentsTableName });
  const load = () => loadItem(store, schemas.selfTest, keys.selfTest(tenant, id));
  const sfn = new SFNClient(aws);
  const describe = (machine: string) =>
    sfn
      .send(new DescribeExecutionCommand({ executionArn: getExecutionArn(machine, id) }))
      .catch(ignoreError('ExecutionDoesNotExist'));

  async function hasSucceeded(machine: string): Promise<boolean> {
    const execution = await describe(machine);
    if (execution === undefined || execution.status === 'RUNNING') return false;
    const { status, output = '{}', error, cause, executionArn } = execution;
    const failure =
      status === 'SUCCEEDED'
        ? describeWorkflowFailure(JSON.parse(output))
        : [status, error, cause].filter(Boolean).join(': ');
    if (failure === undefined) return true;
    throw hopError(failure, `See the execution ${executionArn} and the log of ${stack}-workflow.`);
  }

  async function waitFor(what: string, isDone: () => Promise<boolean>, hint: string): Promise<void> {
    if (await poll(run, intervalMs, async () => (await isDone()) || undefined)) return;
    throw hopError(`${what} within ${timeoutSeconds} seconds`, hint);
  }
  const streamHint = `See the executions named ${id}, and the log, throttles and iterator age of ${stack}-stream-consumer.`;

  return {
    async queue(): Promise<string> {
      await assertTriggerEnabled(run, 'alert-consumer');
      const route = await sendAlarm(run, outputs);
      await waitFor(
        `the test alarm did not reach ${stack}-alert-consumer`,
        async () => (await load()) !== undefined,
        "Check that the stack's CloudWatchAlarms rule is enabled in EventBridge. Then see the UndeliveredEvents queue, the age of the alerts queue and the function's log.",
      );
      return `the test alarm arrived through ${route}`;
    },

    async workflow(): Promise<string> {
      await assertTriggerEnabled(run, 'stream-consumer');
      const isDone = async () => {
        const { failure, encryptedToken } = (await load())?.value ?? {};
        if (failure && encryptedToken === undefined) throw hopError(failure.message, failure.hint);
        return (await hasSucceeded(outputs.InvestigationArn)) && (await describe(outputs.RemediationArn)) !== undefined;
      };
      await waitFor('the workflows did not run', isDone, streamHint);
      return `both state machines started as ${id}`;
    },

    async taskToken(): Promise<string> {
      const isDone = async () => {
        if (await hasSucceeded(outputs.RemediationArn)) return true;
        const failure = (await load())?.value.failure;
        if (failure) throw hopError(failure.message, failure.hint);
        return false;
      };
      await waitFor('the workflow was not resumed', isDone, streamHint);
      return 'an encrypted token resumed the remediation workflow';
    },

    /** Removes the self-test's item. It is in no index, so one that remains affects nothing. */
    async cleanUp(): Promise<void> {
      const stored = await load();
      if (stored) await store.write([deleteItem(stored)]);
    },
  };
}

/** Fails at once instead of at the timeout, and keeps the test alarm out of a queue that nothing reads. */
async function assertTriggerEnabled({ aws, context }: Run, id: FunctionId): Promise<void> {
  const FunctionName = `${context.stack}-${id}`;
  const response = await new LambdaClient(aws).send(new ListEventSourceMappingsCommand({ FunctionName }));
  const mappings = response.EventSourceMappings ?? [];
  if (mappings.some(({ State = '' }) => !/^(Disabl|Delet)/.test(State))) return;
  const [mapping] = mappings;
  if (mapping === undefined)
    throw hopError(
      `${FunctionName} has no event source mapping`,
      "Detect the stack's drift in CloudFormation, and restore it.",
    );
  throw hopError(
    `the event source mapping of ${FunctionName} is ${mapping.State}`,
    `Run \`aws lambda update-event-source-mapping --region ${aws.region} --uuid ${mapping.UUID} --enabled\`.`,
  );
}

/** Sends an event instead of setting a CloudWatch alarm, which the account's other rules might forward to a pager. */
async function sendAlarm({ id, aws, context }: Run, outputs: Outputs): Promise<string> {
  const { alarmPrefixes, tenant } = context;
  // The name must match the rule, which leaves out names that start with the stack's.
  const detail = { alarmName: `${alarmPrefixes?.[0] ?? ''}Mendgate self-test`, selfTest: id };
  const alarm: TestAlarm = { source: outputs.SelfTestSource, detail };
  if (alarmPrefixes?.length === 0) {
    const message = { QueueUrl: outputs.AlertsQueueUrl, MessageGroupId: tenant, MessageBody: JSON.stringify(alarm) };
    await new SQSClient({ ...aws, useQueueUrlAsEndpoint: false }).send(new SendMessageCommand(message));
    return 'SQS. "alarmPrefixes" turns the EventBridge rule off';
  }
  const event = { Source: alarm.source, DetailType: 'CloudWatch Alarm State Change', Detail: JSON.stringify(detail) };
  const { Entries: [entry] = [] } = await new EventBridgeClient(aws).send(new PutEventsCommand({ Entries: [event] }));
  if (entry?.ErrorCode)
    throw new Error(`EventBridge rejected the test alarm: ${entry.ErrorCode}: ${entry.ErrorMessage}`);
  return 'EventBridge and SQS';
}
