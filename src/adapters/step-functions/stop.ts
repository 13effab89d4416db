import { DescribeExecutionCommand, type SFNClient, StopExecutionCommand } from '@aws-sdk/client-sfn';
import { getAwsErrorName, mapAwsError } from '../aws/errors.ts';
import { getExecutionArn } from './workflows.ts';

/** Stops an execution if it is running. Only a restore and a migration may. */
export async function stopExecution(client: SFNClient, machineArn: string, name: string): Promise<void> {
  const executionArn = getExecutionArn(machineArn, name);
  try {
    const { status } = await client.send(new DescribeExecutionCommand({ executionArn, includedData: 'METADATA_ONLY' }));
    if (status === 'RUNNING') await client.send(new StopExecutionCommand({ executionArn }));
  } catch (error) {
    if (getAwsErrorName(error) !== 'ExecutionDoesNotExist') throw mapAwsError(error, `execution ${executionArn}`);
  }
}
