import { z } from 'zod';
import type { FieldDiff } from '../../changes/change.ts';
import { type ActionTarget, type AwsActions, check, convert, equals, request } from './action.ts';
import { type AwsResourceType, findAutoscaler, findExcess, type Setting, type WriteContext } from './resource-type.ts';

/** An EC2 instance. */
export const instance: AwsResourceType = {
  kind: 'AWS::EC2::Instance',
  namespaces: ['AWS/EC2', 'CWAgent'],
  dimensions: { name: 'InstanceId' },
  datadog: { prefixes: ['aws.ec2'], nameTags: ['host'] },
  arn: /^ec2:instance\/(?<name>i-\w+)$/,
  signals: {
    CPUUtilization: { role: 'usage', statistic: 'Average' },
    CPUCreditBalance: { role: 'capacity', statistic: 'Minimum', unit: 'credits' },
    NetworkIn: { role: 'traffic', statistic: 'Average', unit: 'bytes' },
  },
  otherUnits: [
    [/^NetworkOut$/, 'bytes'],
    [/Credit/, 'credits'],
  ],
  reads: ['ec2:DescribeInstanceCreditSpecifications', 'ec2:DescribeInstances', 'ec2:DescribeInstanceStatus'],
  inspect: { command: 'ec2 describe-instance-status --include-all-instances --instance-ids' },
};

const readSize = (_: unknown, state: ActionTarget['state']) =>
  'max' in state ? { desired: state.desired, max: state.max } : undefined;

type Size = Record<'desired' | 'max', number>;

/** A request has only the size that changes, so that it cannot overwrite an edit of the other. */
const ifChanged = ({ before, after }: { before: Size; after: Size }, field: keyof Size): number | undefined =>
  before[field] === after[field] ? undefined : after[field];

/** The actions on an Auto Scaling group. */
export const groupActions = {
  'autoscaling.set-size': {
    permissions: ['autoscaling:UpdateAutoScalingGroup'],
    valueName: 'size',
    readValue: readSize,
    toChanges(fields, { settings }) {
      const before = { desired: Number(settings.desiredCapacity), max: Number(settings.maxSize) };
      const desired = convert(fields, 'desiredCapacity', Number) ?? before.desired;
      const max = Math.max(desired, convert(fields, 'maxSize', Number) ?? before.max);
      return [{ action: 'autoscaling.set-size', before, after: { desired, max } }];
    },
    buildRequest: (change, { name }) =>
      request('autoscaling', 'UpdateAutoScalingGroup', {
        AutoScalingGroupName: name,
        DesiredCapacity: ifChanged(change, 'desired'),
        MaxSize: ifChanged(change, 'max'),
      }),
    listCommandCalls: ({ before }, { name }) => [
      check(
        request('autoscaling', 'DescribeAutoScalingGroups', { AutoScalingGroupNames: [name] }),
        equals('AutoScalingGroups[0].[DesiredCapacity, MaxSize]', [before.desired, before.max]),
      ),
    ],
  },
} satisfies AwsActions;

/** The actions on a node group. */
export const nodeGroupActions = {
  'eks.set-node-group-size': {
    permissions: ['eks:UpdateNodegroupConfig'],
    valueName: 'size',
    readValue: readSize,
    buildRequest: (change, { namespace, name }) =>
      request('eks', 'UpdateNodegroupConfig', {
        clusterName: namespace,
        nodegroupName: name,
        scalingConfig: { desiredSize: ifChanged(change, 'desired'), maxSize: ifChanged(change, 'max') },
      }),
    listCommandCalls: ({ before }, { namespace, name }) => [
      check(
        request('eks', 'DescribeNodegroup', { clusterName: namespace, nodegroupName: name }),
        equals('nodegroup.scalingConfig.[desiredSize, maxSize]', [before.desired, before.max]),
      ),
    ],
  },
} satisfies AwsActions;

/** Rolling a larger size back terminates instances. */
const size: Setting = {
  writtenBy: 'autoscaling.set-size',
  limits: ['capacity', 'usage', 'latency', 'backlog'],
  confirmRollback: true,
};
const findManager = ({ state }: WriteContext) =>
  'managedBy' in state && state.managedBy ? `${state.managedBy} manages its size` : undefined;

/** A restore can lower the desired size together with the maximum. */
const findSizeAbove = ({ after }: FieldDiff, { changed, settings }: WriteContext) =>
  !changed && Number(after) < Number(settings.desiredCapacity) ? 'the desired size is higher' : undefined;

/** An Auto Scaling group. */
export const autoScalingGroup: AwsResourceType = {
  kind: 'AWS::AutoScaling::AutoScalingGroup',
  namespaces: ['AWS/EC2', 'AWS/AutoScaling', 'CWAgent'],
  dimensions: { name: 'AutoScalingGroupName' },
  datadog: { prefixes: ['aws.autoscaling', 'aws.ec2'], nameTags: ['autoscaling_group'] },
  arn: /^autoscaling:autoScalingGroup:[^:]+:autoScalingGroupName\/(?<name>.+)$/,
  signals: {
    CPUUtilization: { role: 'usage', statistic: 'Average' },
    GroupDesiredCapacity: { role: 'capacity', statistic: 'Maximum', namespace: 'AWS/AutoScaling' },
  },
  settings: {
    desiredCapacity: {
      ...size,
      findObstacle: (value, context) => findManager(context) ?? findAutoscaler(context) ?? findExcess(value, context),
    },
    maxSize: {
      ...size,
      accepts: z.int().min(1),
      findObstacle: (value, context) =>
        findManager(context) ?? findSizeAbove(value, context) ?? findExcess(value, context),
    },
    launchTemplate: { isIdentifier: true },
  },
  actions: groupActions,
  reads: ['autoscaling:DescribeAutoScalingGroups', 'autoscaling:DescribeScalingActivities'],
  inspect: { command: 'autoscaling describe-scaling-activities --auto-scaling-group-name' },
};

/** An EKS managed node group. Its Auto Scaling group has the signals. */
export const nodeGroup: AwsResourceType = {
  kind: 'AWS::EKS::Nodegroup',
  namespaces: [],
  arn: /^eks:nodegroup\/(?<parent>[^/]+)\/(?<name>[^/]+)/,
  signals: {},
  actions: nodeGroupActions,
  reads: ['eks:DescribeNodegroup'],
  inspect: { command: 'eks describe-nodegroup --nodegroup-name', parentOption: '--cluster-name' },
};

/** A security group. Its name is its ID. Only a model reads it. */
export const securityGroup: AwsResourceType = {
  kind: 'AWS::EC2::SecurityGroup',
  namespaces: [],
  signals: {},
  reads: ['ec2:DescribeSecurityGroups'],
  inspect: { command: 'ec2 describe-security-groups --group-ids' },
};
