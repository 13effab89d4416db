import {
  DescribeExecutionCommand,
  type DescribeExecutionOutput,
  SendTaskSuccessCommand,
  type SFNClient,
  StartExecutionCommand,
} from '@aws-sdk/client-sfn';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { Workflows } from '../../core/platform/ports/workflows.ts';
import { getAwsErrorName, mapAwsError } from '../aws/errors.ts';

type MachineName = Parameters<Workflows['start']>[0];
/** Stricter than Step Functions requires, so that names need no escaping in ARNs or logs. */
const executionName = /^[A-Za-z0-9_-]{1,80}$/;
/** Any of these can occur when a task has completed or timed out, or its execution has ended. */
const expiredTokenErrors = new Set(['TaskTimedOut', 'TaskDoesNotExist', 'InvalidToken']);

/** Runs Step Functions Standard workflows. `machines` contains state machine or alias ARNs. */
export function createStepFunctionsWorkflows(options: {
  client: SFNClient;
  machines: Readonly<Record<MachineName, string>>;
}): Workflows {
  const { client, machines } = options;
  return {
    /** `StartExecution` is idempotent while the execution is running, so a repeated call also returns `started`. */
    async start(machine, name, input) {
      const stateMachineArn = machines[machine];
      const request = { stateMachineArn, name: validateExecutionName(name), input: JSON.stringify(input) };
      try {
        await client.send(new StartExecutionCommand(request));
        return 'started';
      } catch (error) {
        if (getAwsErrorName(error) === 'ExecutionAlreadyExists') return 'exists';
        throw mapAwsError(error, `state machine ${machine}`);
      }
    },
    async succeed(token, output) {
      try {
        await client.send(new SendTaskSuccessCommand({ taskToken: token, output: JSON.stringify(output) }));
        return 'accepted';
      } catch (error) {
        if (expiredTokenErrors.has(getAwsErrorName(error))) return 'gone';
        throw mapAwsError(error, 'task callback');
      }
    },
    async status(machine, name) {
      const executionArn = getExecutionArn(machines[machine], validateExecutionName(name));
      try {
        const { status } = await client.send(
          new DescribeExecutionCommand({ executionArn, includedData: 'METADATA_ONLY' }),
        );
        return status === 'RUNNING' || status === 'PENDING_REDRIVE' ? 'running' : 'ended';
      } catch (error) {
        if (getAwsErrorName(error) === 'ExecutionDoesNotExist') return 'unknown';
        throw mapAwsError(error, `state machine ${machine}`);
      }
    },
  };
}

/**
 * Reads the input of an execution and, if it failed, its error and cause. With a customer managed key, the caller needs
 * `kms:Decrypt` (AWS Step Functions Developer Guide, "Data at rest encryption").
 */
export async function describeExecution(
  client: SFNClient,
  executionArn: string,
): Promise<Pick<DescribeExecutionOutput, 'input' | 'error' | 'cause'>> {
  try {
    return await client.send(new DescribeExecutionCommand({ executionArn }));
  } catch (error) {
    throw mapAwsError(error, `execution ${executionArn}`);
  }
}

function validateExecutionName(name: string): string {
  if (executionName.test(name)) return name;
  const hint = 'This is a bug in Mendgate. Please report it and include the log line.';
  throw new MendgateError('Internal', `${JSON.stringify(name.slice(0, 100))} is not a valid execution name`, hint);
}

/**
 * Builds the ARN of an execution from a state machine or alias ARN.
 *
 * @throws MendgateError `Unprocessable` for any other ARN.
 */
export function getExecutionArn(machineArn: string, name: string): string {
  const [arn, partition, states, region, account, kind, machine] = machineArn.split(':');
  if (arn !== 'arn' || kind !== 'stateMachine' || !machine) {
    throw new MendgateError('Unprocessable', `${machineArn} is not a state machine ARN`, 'Deploy the stack again.');
  }
  return [arn, partition, states, region, account, 'execution', machine, name].join(':');
}
