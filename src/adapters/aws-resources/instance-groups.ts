import {
  AutoScalingClient,
  DescribeAutoScalingGroupsCommand,
  DescribeScalingActivitiesCommand,
  paginateDescribeAutoScalingGroups,
  UpdateAutoScalingGroupCommand,
} from '@aws-sdk/client-auto-scaling';
import { DescribeNodegroupCommand, EKSClient, UpdateNodegroupConfigCommand } from '@aws-sdk/client-eks';
import type { RequestOf } from '../../contracts/aws/resource-types/action.ts';
import type { groupActions, nodeGroupActions } from '../../contracts/aws/resource-types/ec2.ts';
import { type AwsRef, awsKinds } from '../../contracts/aws/resources.ts';
import { hasScalingAlarms } from './scaling.ts';
import { type Described, type Listing, readPages, type Session, toEvents } from './session.ts';

/** Describes an Auto Scaling group. Its events are its scaling activities. */
export async function describeAutoScalingGroup({ config, optional }: Session, { name }: AwsRef): Promise<Described> {
  const client = new AutoScalingClient(config);
  const response = await client.send(new DescribeAutoScalingGroupsCommand({ AutoScalingGroupNames: [name] }));
  const group = response.AutoScalingGroups?.[0];
  if (group === undefined) return undefined;
  const history = await optional(
    'activities',
    client.send(new DescribeScalingActivitiesCommand({ AutoScalingGroupName: name, MaxRecords: 20 })),
  );
  const { Tags = [], Instances = [], SuspendedProcesses = [] } = group;
  const tags = new Map(Tags.map(({ Key, Value }) => [Key, Value]));
  const nodeGroup = tags.get('eks:nodegroup-name');
  const template = group.LaunchTemplate ?? group.MixedInstancesPolicy?.LaunchTemplate?.LaunchTemplateSpecification;
  const healthy = Instances.filter((item) => item.LifecycleState === 'InService' && item.HealthStatus === 'Healthy');
  return {
    state: {
      kind: awsKinds.autoScalingGroup,
      arn: group.AutoScalingGroupARN,
      desired: group.DesiredCapacity,
      min: group.MinSize,
      max: group.MaxSize,
      inService: healthy.reduce((total, { WeightedCapacity }) => total + Number(WeightedCapacity ?? 1), 0),
      isLaunchSuspended: SuspendedProcesses.some(({ ProcessName }) => ProcessName === 'Launch'),
      hasTargetTracking: await optional('scaling alarms', hasScalingAlarms(config, [`${name}-Alarm`])),
      ...(tags.has('AmazonECSManaged') && { managedBy: 'ECS' }),
      ...(nodeGroup !== undefined && { managedBy: 'EKS' }),
    },
    settings: {
      desiredCapacity: group.DesiredCapacity,
      maxSize: group.MaxSize,
      launchTemplate: template ? `${template.LaunchTemplateName}:${template.Version}` : group.LaunchConfigurationName,
    },
    properties: { healthCheckType: group.HealthCheckType, healthCheckGracePeriod: group.HealthCheckGracePeriod },
    events: history?.Activities?.flatMap((item) =>
      toEvents(item.StartTime, `${item.StatusCode}: ${item.StatusMessage ?? item.Description}`),
    ),
    related:
      nodeGroup === undefined
        ? []
        : [{ kind: awsKinds.nodeGroup, namespace: tags.get('eks:cluster-name'), name: nodeGroup }],
  };
}

/** Describes an EKS managed node group. Its Auto Scaling group is a related resource. */
export async function describeNodeGroup({ config }: Session, { namespace, name }: AwsRef): Promise<Described> {
  const { nodegroup } = await new EKSClient(config).send(
    new DescribeNodegroupCommand({ clusterName: namespace, nodegroupName: name }),
  );
  if (nodegroup === undefined) return undefined;
  const { desiredSize: desired, minSize: min, maxSize: max } = nodegroup.scalingConfig ?? {};
  return {
    state: { kind: awsKinds.nodeGroup, arn: nodegroup.nodegroupArn, status: nodegroup.status, desired, min, max },
    events: nodegroup.health?.issues?.flatMap(({ code, message }) =>
      toEvents(nodegroup.modifiedAt, `${code}: ${message}`),
    ),
    related: nodegroup.resources?.autoScalingGroups?.map((group) => ({
      kind: awsKinds.autoScalingGroup,
      name: group.name,
    })),
  };
}

/** Lists the names of the Auto Scaling groups. */
export const listAutoScalingGroups = ({ config }: Session): Promise<Listing> =>
  readPages(paginateDescribeAutoScalingGroups({ client: new AutoScalingClient(config) }, {}), (page) =>
    page.AutoScalingGroups?.map((item) => item.AutoScalingGroupName),
  );

/** Sends the request of an action. */
export const writeAutoScalingGroup = ({ config }: Session, { input }: RequestOf<typeof groupActions>) =>
  new AutoScalingClient(config).send(new UpdateAutoScalingGroupCommand(input));

/** Sends the request of an action. */
export const writeNodeGroup = ({ config }: Session, { input }: RequestOf<typeof nodeGroupActions>) =>
  new EKSClient(config).send(new UpdateNodegroupConfigCommand(input));
