// Releases the application as a CloudFormation stack, with the resources that the CDK synthesizes by default.
import { createHash } from 'node:crypto';
import { CloudFormation } from '@aws-sdk/client-cloudformation';
import { S3 } from '@aws-sdk/client-s3';
import { pollUntil } from '../../k8s/poll.ts';

/** The properties of each resource. They have the names of the parameters of its API. */
export interface StackProperties {
  queue: object;
  table?: object;
  functions?: Record<'api' | 'worker', object>;
  mapping?: object;
  hasAlias?: boolean;
}

function buildTemplate({ queue, table, functions, mapping, hasAlias }: StackProperties) {
  const Queue = { Type: 'AWS::SQS::Queue', Properties: queue };
  if (functions === undefined) return { Resources: { Queue } };
  // Like `currentVersion`, each state of the function has a new logical ID, so CloudFormation deletes the previous version.
  const { ReservedConcurrentExecutions: _, ...versioned }: Record<string, unknown> = { ...functions.api };
  const version = `ApiCurrentVersion${createHash('sha256').update(JSON.stringify(versioned)).digest('hex').slice(0, 32)}`;
  const FunctionName = { Ref: 'Api' };
  return {
    Resources: {
      Queue,
      Table: { Type: 'AWS::DynamoDB::Table', Properties: table },
      Api: { Type: 'AWS::Lambda::Function', Properties: functions.api },
      Worker: { Type: 'AWS::Lambda::Function', Properties: functions.worker },
      Mapping: {
        Type: 'AWS::Lambda::EventSourceMapping',
        Properties: { ...mapping, FunctionName: { Ref: 'Worker' }, EventSourceArn: { 'Fn::GetAtt': ['Queue', 'Arn'] } },
      },
      ...(hasAlias && {
        [version]: { Type: 'AWS::Lambda::Version', Properties: { FunctionName } },
        Alias: {
          Type: 'AWS::Lambda::Alias',
          Properties: { FunctionName, Name: 'live', FunctionVersion: { 'Fn::GetAtt': [version, 'Version'] } },
        },
      }),
    },
  };
}

/** Uploads the code to a bucket with the name of the stack. Returns a function that deploys the stack and waits for it. */
export async function prepareStack(config: object, StackName: string, code: Record<string, Uint8Array>) {
  const [cloudFormation, s3] = [new CloudFormation(config), new S3({ ...config, forcePathStyle: true })];
  await s3.createBucket({ Bucket: StackName });
  for (const [Key, Body] of Object.entries(code)) await s3.putObject({ Bucket: StackName, Key, Body });
  let deployed: string | undefined;
  async function isComplete() {
    const { StackStatus = '', StackStatusReason } =
      (await cloudFormation.describeStacks({ StackName })).Stacks?.[0] ?? {};
    return StackStatus.endsWith('IN_PROGRESS') ? undefined : { StackStatus, StackStatusReason };
  }
  return async (properties: StackProperties): Promise<void> => {
    const input = { StackName, TemplateBody: JSON.stringify(buildTemplate(properties)) };
    if (input.TemplateBody === deployed) return;
    await (deployed ? cloudFormation.updateStack(input) : cloudFormation.createStack(input));
    deployed = input.TemplateBody;
    const result = await pollUntil(`stack ${StackName}`, isComplete, { timeoutMs: 120_000, intervalMs: 500 });
    if (!/^(?:CREATE|UPDATE)_COMPLETE$/.test(result.StackStatus))
      throw new Error(`Stack ${StackName} ended as ${result.StackStatus}: ${result.StackStatusReason}`);
  };
}
