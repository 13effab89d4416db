// Usage: node tools/oracle/record-results.ts
// Runs the cases in test/fixtures/asl-oracle on LocalStack 4.14.0's States Language interpreter and stores the results as
// expected values. Requires micromamba and Maven. Tests do not run this script.
import { spawn, spawnSync } from 'node:child_process';
import { mkdtempSync, openSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  CreateStateMachineCommand,
  DescribeExecutionCommand,
  SFNClient,
  SFNServiceException,
  StartExecutionCommand,
} from '@aws-sdk/client-sfn';
import { CreateQueueCommand, SQSClient } from '@aws-sdk/client-sqs';
import { findFreePorts } from '../k8s/free-ports.ts';
import { pollUntil } from '../k8s/poll.ts';
import { ensureLocalStack } from '../localstack/install.ts';
import { type Case, type ExecutionResult, loadCaseFiles, type TaskResult } from './cases.ts';

const here = import.meta.dirname;
const concurrency = 6;
const pollOptions = { timeoutMs: 60_000 };

const { python } = ensureLocalStack();
const workDir = mkdtempSync(join(tmpdir(), 'mendgate-oracle-'));
const files = loadCaseFiles();
const allCases = files.flatMap(({ group, cases }) =>
  cases.map((testCase, index) => ({ id: `${group}-${index}`, one: testCase })),
);
writeFileSync(join(workDir, 'mocks.json'), JSON.stringify(buildMockConfig(allCases)));
const [port = 0] = await findFreePorts(1);
const log = openSync(join(workDir, 'log'), 'w');
const server = spawn(python, [join(here, 'interpreter.py'), String(port), join(workDir, 'root')], {
  stdio: ['ignore', log, log],
  env: {
    PATH: process.env.PATH,
    HOME: workDir,
    SFN_MOCK_CONFIG: join(workDir, 'mocks.json'),
    PYTHONDONTWRITEBYTECODE: '1',
  },
});
process.once('exit', () => server.kill('SIGKILL'));
const endpoint = `http://127.0.0.1:${port}`;
const config = { endpoint, region: 'us-east-1', credentials: { accessKeyId: 'test', secretAccessKey: 'test' } };
const sfn = new SFNClient(config);
try {
  await pollUntil('LocalStack', async () => (await fetch(`${endpoint}/_localstack/health`)).ok, {
    timeoutMs: 120_000,
    getAbortReason: () => (server.exitCode === null ? undefined : `the process exited, see ${workDir}/log`),
  });
  const queue = await new SQSClient({ ...config, useQueueUrlAsEndpoint: false }).send(
    new CreateQueueCommand({ QueueName: 'no-consumer' }),
  );
  const pending = [...allCases];
  const runWorker = async (): Promise<void> => {
    for (let next = pending.shift(); next !== undefined; next = pending.shift())
      next.one.answer = await executeCase(next.id, next.one, queue.QueueUrl ?? '');
  };
  await Promise.all(Array.from({ length: concurrency }, runWorker));
} finally {
  server.kill('SIGKILL');
}
for (const { path, cases } of files)
  writeFileSync(path, `${JSON.stringify({ cases: cases.map(orderFields) }, null, 2)}\n`);
spawnSync(
  join(here, '..', '..', 'node_modules', '.bin', 'biome'),
  ['format', '--write', ...files.map((item) => item.path)],
  {
    stdio: 'inherit',
  },
);
rmSync(workDir, { recursive: true, force: true });
console.error(`Recorded ${allCases.length} results`);

function hasUnansweredCallback(testCase: Case): boolean {
  return Object.values(testCase.tasks).some((results) => results.some((result) => 'silent' in result));
}

async function executeCase(id: string, testCase: Case, queueUrl: string): Promise<ExecutionResult> {
  const definition = {
    StartAt: Object.keys(testCase.states)[0],
    States: hasUnansweredCallback(testCase) ? withUnansweredCallbacks(testCase, queueUrl) : testCase.states,
  };
  let stateMachineArn: string | undefined;
  try {
    const roleArn = 'arn:aws:iam::000000000000:role/oracle';
    const created = await sfn.send(
      new CreateStateMachineCommand({ name: id, definition: JSON.stringify(definition), roleArn }),
    );
    stateMachineArn = created.stateMachineArn;
  } catch (error) {
    if (error instanceof SFNServiceException && error.name === 'InvalidDefinition') return { status: 'refused' };
    throw new Error(`${id} ${testCase.name}`, { cause: error });
  }
  const mocked = Object.keys(testCase.tasks).length > 0 && !hasUnansweredCallback(testCase);
  const { executionArn } = await sfn.send(
    new StartExecutionCommand({
      stateMachineArn: `${stateMachineArn}${mocked ? '#asked' : ''}`,
      name: 'e',
      input: JSON.stringify(testCase.input),
    }),
  );
  return pollUntil(
    `${id} ${testCase.name}`,
    async () => {
      const { status, output, error, cause } = await sfn.send(new DescribeExecutionCommand({ executionArn }));
      if (status === 'SUCCEEDED') return { status: 'succeeded' as const, output: JSON.parse(output ?? '') };
      if (status !== 'FAILED' && status !== 'TIMED_OUT') return undefined;
      // Keep the cause only for Fail states. Other cause messages are specific to the interpreter.
      const failureDetails = Object.values(testCase.states).some((state) => state.Type === 'Fail')
        ? { cause: String(cause ?? '') }
        : {};
      return { status: 'failed' as const, error: error ?? '', ...failureDetails };
    },
    pollOptions,
  );
}

/** Simulates a callback that never arrives by sending the task token to a queue with no consumer. */
function withUnansweredCallbacks(testCase: Case, QueueUrl: string): Case['states'] {
  return Object.fromEntries(
    Object.entries(testCase.states).map(([name, state]) => [
      name,
      state.Type !== 'Task'
        ? state
        : {
            ...state,
            Resource: 'arn:aws:states:::sqs:sendMessage.waitForTaskToken',
            Parameters: { QueueUrl, 'MessageBody.$': '$$.Task.Token' },
          },
    ]),
  );
}

function buildMockConfig(all: readonly { id: string; one: Case }[]): object {
  const StateMachines: Record<string, unknown> = {};
  const MockedResponses: Record<string, unknown> = {};
  for (const { id, one: testCase } of all) {
    const cases: Record<string, string> = {};
    for (const [state, results] of Object.entries(testCase.tasks)) {
      const usesTaskToken = String(testCase.states[state]?.Resource).endsWith('.waitForTaskToken');
      MockedResponses[`${id}-${state}`] = Object.fromEntries(
        results.map((item, n) => [n, buildMockResponse(item, usesTaskToken)]),
      );
      cases[state] = `${id}-${state}`;
    }
    StateMachines[id] = { TestCases: { asked: cases } };
  }
  return { StateMachines, MockedResponses };
}

function buildMockResponse(result: TaskResult, usesTaskToken: boolean): object {
  if ('throw' in result) return { Throw: { Error: result.throw, Cause: result.cause } };
  if ('silent' in result) return { Return: {} };
  return { Return: usesTaskToken ? result.return : { StatusCode: 200, Payload: result.return } };
}

/** Orders the fields for readability: inputs first, then results. */
function orderFields({ name, states, input, tasks, answer, ours }: Case): object {
  return {
    name,
    states,
    input,
    ...(Object.keys(tasks).length > 0 && { tasks }),
    ...(answer && { answer }),
    ...(ours && { ours }),
  };
}
