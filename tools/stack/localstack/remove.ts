import {
  CloudFormationClient,
  DeleteStackCommand,
  DescribeStacksCommand,
  waitUntilStackDeleteComplete,
} from '@aws-sdk/client-cloudformation';
import { CloudWatch } from '@aws-sdk/client-cloudwatch';
import { Lambda, ResourceNotFoundException } from '@aws-sdk/client-lambda';
import { DeleteObjectsCommand, ListObjectVersionsCommand, S3Client } from '@aws-sdk/client-s3';
import { stackDescription } from '../../../lib/context.ts';
import { type Emulator, getClientConfig } from '../deploy.ts';
import { demoAlarms, demoFunction } from '../outages/outage.ts';

/**
 * Deletes the stack of an earlier run. Its users and incidents refer to an identity provider and a cluster that no
 * longer exist.
 *
 * @throws Error if the name belongs to another application, or the stack cannot be deleted.
 */
export async function removeEarlierDemo(emulator: Emulator, StackName: string): Promise<void> {
  const client = new CloudFormationClient(getClientConfig(emulator));
  const { Stacks = [] } = await client.send(new DescribeStacksCommand({}));
  const stack = Stacks.find((item) => item.StackName === StackName && item.StackStatus !== 'DELETE_COMPLETE');
  if (stack === undefined) return;
  if (stack.Description !== stackDescription)
    throw new Error(`Stack ${StackName} is not a Mendgate stack. Choose another name with -c stack=NAME.`);
  console.log('Deleting the stack of an earlier run.');
  try {
    // LocalStack empties the buckets that it deletes, except for those with versions.
    const bucket = stack.Outputs?.find(({ OutputKey }) => OutputKey === 'ObjectsBucketName')?.OutputValue;
    if (bucket !== undefined) await deleteVersions(emulator, bucket);
    await client.send(new DeleteStackCommand({ StackName }));
    const waiter = { client, maxWaitTime: 600, minDelay: 1, maxDelay: 2 };
    await waitUntilStackDeleteComplete(waiter, { StackName: stack.StackId });
  } catch (cause) {
    throw new Error(`Cannot delete stack ${StackName}. Restart LocalStack, which deletes everything in it.`, { cause });
  }
}

/** Deletes the function and the alarms of an earlier run. An alarm that still fires would open an incident. */
export async function removeEarlierOutages(emulator: Emulator): Promise<void> {
  const config = getClientConfig(emulator);
  await new CloudWatch(config).deleteAlarms({ AlarmNames: Object.values(demoAlarms) });
  await new Lambda(config).deleteFunction({ FunctionName: demoFunction }).catch((error) => {
    if (!(error instanceof ResourceNotFoundException)) throw error;
  });
}

async function deleteVersions(emulator: Emulator, Bucket: string): Promise<void> {
  const client = new S3Client(getClientConfig(emulator));
  for (let isTruncated = true; isTruncated;) {
    const page = await client.send(new ListObjectVersionsCommand({ Bucket }));
    const versions = [...(page.Versions ?? []), ...(page.DeleteMarkers ?? [])];
    const Objects = versions.map(({ Key, VersionId }) => ({ Key, VersionId }));
    if (Objects.length > 0) await client.send(new DeleteObjectsCommand({ Bucket, Delete: { Objects } }));
    isTruncated = page.IsTruncated === true;
  }
}
