// Reads the tags of the resources that Mendgate can change. They show whether Terraform manages one.
import { AutoScalingClient, DescribeAutoScalingGroupsCommand } from '@aws-sdk/client-auto-scaling';
import { DynamoDBClient, ListTagsOfResourceCommand } from '@aws-sdk/client-dynamodb';
import { ECSClient, ListTagsForResourceCommand } from '@aws-sdk/client-ecs';
import { DescribeNodegroupCommand, EKSClient } from '@aws-sdk/client-eks';
import { LambdaClient, ListTagsCommand } from '@aws-sdk/client-lambda';
import { DescribeDBInstancesCommand, RDSClient } from '@aws-sdk/client-rds';
import { ListQueueTagsCommand, SQSClient } from '@aws-sdk/client-sqs';
import { type AwsRef, awsKinds } from '../../contracts/aws/resources.ts';
import type { AwsState } from '../../contracts/aws/state.ts';
import type { ClientConfig } from './session.ts';

type Tags = Record<string, string>;

const fromList = (tags: readonly { Key?: string | undefined; Value?: string | undefined }[] = []): Tags =>
  Object.fromEntries(tags.map(({ Key = '', Value = '' }) => [Key, Value]));

/** Returns no tags for a type that Mendgate has no action for. */
export async function readTags(
  config: ClientConfig,
  { kind, name, namespace }: AwsRef,
  state: AwsState,
): Promise<Tags> {
  const { arn } = state;
  switch (kind) {
    case awsKinds.function:
      return (await new LambdaClient(config).send(new ListTagsCommand({ Resource: arn }))).Tags ?? {};
    case awsKinds.queue:
      return 'url' in state
        ? ((await new SQSClient(config).send(new ListQueueTagsCommand({ QueueUrl: state.url }))).Tags ?? {})
        : {};
    case 'AWS::DynamoDB::Table':
      return fromList(
        (await new DynamoDBClient(config).send(new ListTagsOfResourceCommand({ ResourceArn: arn }))).Tags,
      );
    case awsKinds.service: {
      const { tags = [] } = await new ECSClient(config).send(new ListTagsForResourceCommand({ resourceArn: arn }));
      return fromList(tags.map(({ key, value }) => ({ Key: key, Value: value })));
    }
    case awsKinds.database: {
      const command = new DescribeDBInstancesCommand({ DBInstanceIdentifier: name });
      return fromList((await new RDSClient(config).send(command)).DBInstances?.[0]?.TagList);
    }
    case awsKinds.autoScalingGroup: {
      const command = new DescribeAutoScalingGroupsCommand({ AutoScalingGroupNames: [name] });
      return fromList((await new AutoScalingClient(config).send(command)).AutoScalingGroups?.[0]?.Tags);
    }
    case awsKinds.nodeGroup: {
      const command = new DescribeNodegroupCommand({ clusterName: namespace, nodegroupName: name });
      return (await new EKSClient(config).send(command)).nodegroup?.tags ?? {};
    }
    default:
      return {};
  }
}
