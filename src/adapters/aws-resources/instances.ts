import {
  DescribeInstanceCreditSpecificationsCommand,
  DescribeInstanceStatusCommand,
  DescribeInstancesCommand,
  EC2Client,
  paginateDescribeInstances,
} from '@aws-sdk/client-ec2';
import { type AwsRef, awsKinds } from '../../contracts/aws/resources.ts';
import { type Described, type Listing, readPages, type Session, toEvents } from './session.ts';

/** Describes an EC2 instance, its status checks and scheduled events. Its Auto Scaling group is a related resource. */
export async function describeInstance({ config, optional, toArn }: Session, { name }: AwsRef): Promise<Described> {
  const client = new EC2Client(config);
  const { Reservations } = await client.send(new DescribeInstancesCommand({ InstanceIds: [name] }));
  const instance = Reservations?.[0]?.Instances?.[0];
  if (instance === undefined) return undefined;
  const response = await optional(
    'status checks',
    client.send(new DescribeInstanceStatusCommand({ InstanceIds: [name], IncludeAllInstances: true })),
  );
  const credits = /^t\d/.test(instance.InstanceType ?? '')
    ? await optional(
        'credit option',
        client.send(new DescribeInstanceCreditSpecificationsCommand({ InstanceIds: [name] })),
      )
    : undefined;
  const { SystemStatus, InstanceStatus, AttachedEbsStatus, Events } = response?.InstanceStatuses?.[0] ?? {};
  const checks = Object.entries({ system: SystemStatus, instance: InstanceStatus, EBS: AttachedEbsStatus });
  const group = instance.Tags?.find(({ Key }) => Key === 'aws:autoscaling:groupName')?.Value;
  return {
    state: {
      kind: awsKinds.instance,
      arn: toArn('ec2', `instance/${name}`),
      status: instance.State?.Name,
      statusReason: instance.StateReason?.Code || undefined,
      vpc: instance.VpcId,
      instanceType: instance.InstanceType,
      cpuCredits: credits?.InstanceCreditSpecifications?.[0]?.CpuCredits,
      failedChecks: response && checks.filter(([, check]) => check?.Status === 'impaired').map(([type]) => type),
    },
    events: Events?.flatMap(({ NotBefore, Code, Description }) => toEvents(NotBefore, `${Code}: ${Description}`)),
    related: group === undefined ? [] : [{ kind: awsKinds.autoScalingGroup, name: group }],
  };
}

/** Lists the IDs of the instances. */
export const listInstances = ({ config }: Session): Promise<Listing> =>
  readPages(paginateDescribeInstances({ client: new EC2Client(config) }, { MaxResults: 200 }), (page) =>
    page.Reservations?.flatMap(({ Instances = [] }) => Instances.map((item) => item.InstanceId)),
  );
