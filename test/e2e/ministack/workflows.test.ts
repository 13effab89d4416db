import { randomUUID } from 'node:crypto';
import {
  CreateActivityCommand,
  CreateStateMachineCommand,
  DescribeExecutionCommand,
  GetActivityTaskCommand,
  ListExecutionsCommand,
  SFNClient,
} from '@aws-sdk/client-sfn';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { createStepFunctionsWorkflows, getExecutionArn } from '../../../src/adapters/step-functions/workflows.ts';
import type { Workflows } from '../../../src/core/platform/ports/workflows.ts';
import { pollUntil } from '../../../tools/k8s/poll.ts';
import { account, region, type Stack, startMiniStack } from '../../../tools/stack/up.ts';
import { catchErrorCode } from '../../support/port-contracts/fixtures.ts';

let stack: Stack;
let client: SFNClient;
let activity: string;
let machines: { investigation: string; remediation: string };
let workflows: Workflows;
beforeAll(async () => {
  stack = await startMiniStack();
  client = new SFNClient({
    endpoint: stack.endpoint,
    region,
    credentials: { accessKeyId: 'test', secretAccessKey: 'test' },
  });
  activity = (await client.send(new CreateActivityCommand({ name: 'approval' }))).activityArn ?? '';
  const approvalState = { Type: 'Task', Resource: activity, TimeoutSeconds: 60, End: true };
  machines = {
    investigation: await createStateMachine('investigation', { Type: 'Pass', End: true }),
    remediation: await createStateMachine('remediation', approvalState),
  };
  workflows = createStepFunctionsWorkflows({ client, machines });
});
afterAll(() => stack.close());

async function createStateMachine(name: string, state: object): Promise<string> {
  const definition = JSON.stringify({ StartAt: 'Only', States: { Only: state } });
  const roleArn = `arn:aws:iam::${account}:role/machine`;
  return (await client.send(new CreateStateMachineCommand({ name, definition, roleArn }))).stateMachineArn ?? '';
}
const describeExecution = (name: string) =>
  client.send(new DescribeExecutionCommand({ executionArn: getExecutionArn(machines.remediation, name) }));
const waitForEnd = (workflow: 'investigation' | 'remediation', name: string) =>
  pollUntil(`the end of ${name}`, async () => (await workflows.status(workflow, name)) === 'ended', {
    timeoutMs: 120_000,
  });

describe('executions', () => {
  test('starts only one execution per name', async () => {
    const name = randomUUID();
    expect(await workflows.status('investigation', name)).toBe('unknown');
    expect(await workflows.start('investigation', name, { incident: name })).toBe('started');
    await waitForEnd('investigation', name);
    expect(await workflows.start('investigation', name, { incident: name })).toBe('exists');
    const listed = await client.send(new ListExecutionsCommand({ stateMachineArn: machines.investigation }));
    expect(listed.executions?.filter((execution) => execution.name === name)).toHaveLength(1);
  });

  test('resumes a waiting execution once with its task token', async () => {
    const name = randomUUID();
    await workflows.start('remediation', name, { remediation: name });
    const { taskToken: token = '' } = await client.send(new GetActivityTaskCommand({ activityArn: activity }));
    expect(token).not.toBe('');
    expect(await workflows.status('remediation', name)).toBe('running');
    expect(await workflows.start('remediation', name, { remediation: name }), 'while it runs').toMatch(
      /started|exists/,
    );
    expect(await workflows.succeed(token, { decided: true })).toBe('accepted');
    await waitForEnd('remediation', name);
    expect(JSON.parse((await describeExecution(name)).output ?? '')).toEqual({ decided: true });
    expect(await workflows.succeed(token, { decided: false }), 'the token has been used').toBe('gone');
  });

  test.each(['nonsense', 'A'.repeat(1024)])('reports an invalid token as gone: %.20j', async (token) => {
    expect(await workflows.succeed(token, {})).toBe('gone');
  });

  test.each(['', 'a b', 'a/b', 'a:b', 'a*', 'é', 'x'.repeat(81)])('rejects the execution name %j', async (name) => {
    expect(await catchErrorCode(workflows.start('investigation', name, {}))).toBe('Internal');
    expect(await catchErrorCode(workflows.status('investigation', name))).toBe('Internal');
  });

  test('reports a missing state machine or unreachable service as Unavailable', async () => {
    const missing = { ...machines, investigation: machines.investigation.replace('investigation', 'nonexistent') };
    const other = createStepFunctionsWorkflows({ client, machines: missing });
    expect(await catchErrorCode(other.start('investigation', randomUUID(), {}))).toBe('Unavailable');
    const unreachableClient = new SFNClient({
      endpoint: 'http://127.0.0.1:9',
      region,
      credentials: { accessKeyId: 'test', secretAccessKey: 'test' },
      maxAttempts: 1,
    });
    const unreachable = createStepFunctionsWorkflows({ client: unreachableClient, machines });
    expect(await catchErrorCode(unreachable.start('investigation', randomUUID(), {}))).toBe('Unavailable');
    expect(await catchErrorCode(unreachable.succeed('token', {}))).toBe('Unavailable');
    expect(await catchErrorCode(unreachable.status('investigation', randomUUID()))).toBe('Unavailable');
  });
});
