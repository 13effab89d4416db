import { Duration, NestedStack, Stack, Validations } from 'aws-cdk-lib';
import { Effect, Policy, PolicyStatement } from 'aws-cdk-lib/aws-iam';
import type { CfnFunction } from 'aws-cdk-lib/aws-lambda';
import { CfnSchedule } from 'aws-cdk-lib/aws-scheduler';
import type { Queue } from 'aws-cdk-lib/aws-sqs';
import type { Construct } from 'constructs';
import type { PortName } from '../src/contracts/deployment/wiring.ts';
import { keepActiveEvent } from '../src/shared/deployment/keep-active.ts';
import type { DeployContext } from './context.ts';
import { createSchedulerRole } from './events/failures.ts';
import { type FunctionId, functionIds, getFunctionPorts } from './lambda/function-specs.ts';
import type { Functions } from './lambda/functions.ts';

/** From the AWS Lambda Developer Guide, "Giving Lambda functions access to resources in an Amazon VPC". */
const networkActions = [
  'ec2:CreateNetworkInterface',
  'ec2:DescribeNetworkInterfaces',
  'ec2:DescribeSubnets',
  'ec2:DeleteNetworkInterface',
  'ec2:AssignPrivateIpAddresses',
  'ec2:UnassignPrivateIpAddresses',
];

const targetPorts: readonly PortName[] = ['clusters', 'connectors', 'prober', 'git', 'llm', 'embedder', 'knowledge'];
/** `slack-receiver` also uses channels. It calls only Slack, and it decides approvals. */
const channelFunctions: readonly FunctionId[] = ['channel-api', 'channel-worker'];

/** Attaches the functions that call targets to a VPC. Alerts, decisions and the kill switch do not depend on it. */
export function attachToVpc(
  scope: Construct,
  functions: Functions,
  options: NonNullable<DeployContext['vpc']>,
  deadLetterQueue: Queue,
): void {
  const { channels, ...vpc } = options;
  const ids = functionIds.filter(
    (id) =>
      getFunctionPorts(id).some((port) => targetPorts.includes(port)) || (channels && channelFunctions.includes(id)),
  );
  const access = { actions: networkActions, resources: ['*'] };
  const fromFunctionCode = { Null: { 'lambda:SourceFunctionArn': 'false' } };
  const policy = new Policy(scope, 'VpcAccess', {
    roles: ids.map((id) => functions.getRole(id)),
    statements: [
      new PolicyStatement(access),
      new PolicyStatement({ ...access, effect: Effect.DENY, conditions: fromFunctionCode }),
    ],
  });
  Validations.of(policy).acknowledge({
    id: 'AwsSolutions-IAM5[Resource::*]',
    reason: 'Lambda requires these actions on all resources. They are denied to the code of the functions.',
  });
  for (const id of ids) {
    const resource = functions.get(id).node.defaultChild as CfnFunction;
    resource.vpcConfig = vpc;
    resource.node.addDependency(policy);
  }
  keepActive(scope, functions, ids, deadLetterQueue);
}

/** Invokes the functions daily, so that Lambda does not deactivate them between incidents. */
function keepActive(scope: Construct, functions: Functions, ids: readonly FunctionId[], deadLetterQueue: Queue): void {
  const stack = Stack.of(scope);
  // A stack can have 500 resources, and the access entries of 50 clusters are 150.
  const nested = new NestedStack(scope, 'KeepActive');
  const handlers = ids.map((id) => functions.get(id));
  const role = createSchedulerRole(nested, handlers, deadLetterQueue);
  for (const id of ids)
    new CfnSchedule(nested, id, {
      description: `Keeps ${stack.stackName}-${id} active in its VPC`,
      scheduleExpression: 'rate(1 day)',
      flexibleTimeWindow: { mode: 'OFF' },
      target: {
        // The schedule waits for the function, so these functions need no failure destination and no access to the queue.
        arn: `arn:${stack.partition}:scheduler:::aws-sdk:lambda:invoke`,
        input: JSON.stringify({
          FunctionName: `${stack.stackName}-${id}`,
          InvocationType: 'RequestResponse',
          Payload: JSON.stringify(keepActiveEvent),
        }),
        roleArn: role.roleArn,
        retryPolicy: { maximumRetryAttempts: 10, maximumEventAgeInSeconds: Duration.hours(1).toSeconds() },
        deadLetterConfig: { arn: deadLetterQueue.queueArn },
      },
    });
}
