// @module-tag slow

import { describe, expect, test } from 'vitest';
import { readContext } from '../../../../lib/context.ts';
import { stateMachineNames } from '../../../../lib/workflows/definitions.ts';
import { awsResourceTypes } from '../../../../src/contracts/aws/resource-types/registry.ts';
import { buildLocalReaderPolicy } from '../../../../src/runtime/local/aws.ts';
import {
  findResources,
  listStatements,
  renderValue,
  type Statement,
  synthesizeStack,
  toArray,
} from '../../../support/cdk.ts';
import { isAllowed, listFunctionStatements } from './evaluate.ts';

const arn = 'arn:aws:ecs:eu-west-1:111122223333:service/prod/*';
const awsActions = { 'ecs.scale': [arn] };

test('only the executor function can change AWS resources, and only with the enabled actions', () => {
  const { template } = synthesizeStack({ awsRegions: ['eu-west-1'], awsActions });
  const [reader, executor] = findResources(template, 'AWS::IAM::Role')
    .filter(([id]) => id.startsWith('AwsResources'))
    .map(([, { Properties }]) => ({
      trusted: [
        ...new Set(JSON.stringify(Properties.AssumeRolePolicyDocument).match(/(?<=Functions)\w+(?=Role)/g)),
      ].sort(),
      writes: (Properties.Policies[0].PolicyDocument.Statement as Statement[]).filter(
        ({ Effect, Action }) =>
          Effect === 'Allow' &&
          toArray(Action).some((action) => !/:(Describe|Get|List|Lookup|Filter)\w+$|:GET$/.test(action)),
      ),
    }));
  expect(reader?.writes).toEqual([]);
  expect(executor).toMatchObject({
    trusted: ['executor'],
    writes: [{ Action: 'ecs:UpdateService', Resource: arn }],
  });
});

const role = 'arn:aws:iam::111122223333:role/task';
/** Two tests share these options, because each synthesis takes seconds. */
const otherOptions = {
  awsRegions: ['eu-west-1'],
  awsExecutionErrors: false,
  awsActions: {
    'ecs.roll-back': [arn, role],
    'lambda.set-event-source': ['arn:aws:lambda:eu-west-1:111122223333:function:a'],
  },
};

test('a deployer can turn off the reading of executions', () => {
  const { template } = synthesizeStack(otherOptions);
  const actions = listStatements(template)
    .filter(({ logicalId }) => logicalId.startsWith('AwsResources'))
    .flatMap(({ statement }) => toArray(statement.Action));
  expect(actions.filter((action) => action.startsWith('states:'))).toEqual([
    'states:DescribeStateMachine',
    'states:ListStateMachines',
  ]);
  expect(JSON.stringify(template)).toContain('"EXECUTION_ERRORS":"false"');
});

test('a local reader may not read the executions of any Mendgate stack', () => {
  const { Statement } = buildLocalReaderPolicy([], [], {});
  const mayRead = (name: string) =>
    isAllowed(Statement, 'states:GetExecutionHistory', `arn:aws:states:eu-west-1:111122223333:execution:ops-${name}:1`);
  expect([...stateMachineNames, 'orders'].filter(mayRead)).toEqual(['orders']);
});

test('a restore keeps the conditions of its permissions', () => {
  const { template } = synthesizeStack(otherOptions);
  const find = (action: string) =>
    listStatements(template).find(
      ({ logicalId, statement }) => logicalId.startsWith('AwsResources') && statement.Action === action,
    )?.statement;
  expect(find('iam:PassRole')).toMatchObject({
    Resource: role,
    Condition: { StringEquals: { 'iam:PassedToService': ['ecs-tasks.amazonaws.com'] } },
  });
  expect(Object.keys(find('lambda:UpdateEventSourceMapping')?.Condition ?? {})).toEqual(['ArnLike', 'StringEquals']);
  expect(() => readContext({ 'mendgate:awsActions': { 'ecs.roll-back': [arn, `${role}*`] } })).toThrow(
    'must be an ARN',
  );
});

test('actions need a Region and explicit resources', () => {
  expect(() => readContext({ 'mendgate:awsActions': awsActions })).toThrow('requires mendgate:awsRegions');
  expect(() => readContext({ 'mendgate:awsActions': { 'ecs.scale': ['*'] } })).toThrow('must be an ARN');
});

test('evidence sources get permissions only on the resources that the operator lists', () => {
  const workspace = 'arn:aws:aps:eu-west-1:111122223333:workspace/ws-1';
  const clusters = [
    { kind: 'eks', id: 'prod', evidence: [{ type: 'prometheus', url: 'https://a', sigv4Region: 'eu-west-1' }] },
  ];
  const listGrants = (context: object) =>
    listStatements(synthesizeStack({ awsRegions: ['eu-west-1'], ...context }).template)
      .filter(({ logicalId }) => !logicalId.startsWith('Functions'))
      .filter(({ statement }) => /aps:|es:ESHttp|aoss:|logs:StartQuery/.test(String(statement.Action)))
      .map(({ logicalId, statement }) => [logicalId.match(/reader/)?.[0], statement.Resource]);
  expect(listGrants({ awsActions })).toEqual([]);
  expect(listGrants({ awsEvidence: [workspace], clusters })).toEqual([
    ['reader', workspace],
    ['reader', workspace],
  ]);
  expect(() => readContext({ 'mendgate:awsEvidence': [arn] })).toThrow('must be the ARN of');
});

describe.each(['llm-investigator', 'llm-worker'] as const)('%s', (id) => {
  const getTemplate = () => synthesizeStack({ awsRegions: ['eu-west-1'], awsActions }).template;
  const toArn = (service: string, name: string) => `arn:aws:${service}:eu-west-1:111122223333:${name}`;
  const toGroup = (name: string) => toArn('logs', `log-group:${name}:*`);

  /** Evaluates a request against the function's own role, and each role that it may assume. */
  function mayRequest(action: string, resource: string, region = 'eu-west-1'): boolean {
    const own = listFunctionStatements(getTemplate(), id);
    const assumed = findResources(getTemplate(), 'AWS::IAM::Role').flatMap(([, { Properties }]) => {
      const roleArn = `arn:{AWS::Partition}:iam::{AWS::AccountId}:role/${renderValue(Properties.RoleName ?? '')}`;
      return isAllowed(own, 'sts:AssumeRole', roleArn) ? [Properties.Policies[0].PolicyDocument.Statement] : [];
    });
    return [own, ...assumed].some((role) => isAllowed(role, action, resource, { 'aws:RequestedRegion': region }));
  }

  test('may make the reads of the AWS tools, in the connected Region only', () => {
    const reads = [
      ...awsResourceTypes.flatMap(({ reads, readsOnly = ['*'] }) =>
        reads.flatMap((action) => readsOnly.map((resource) => [action, resource] as const)),
      ),
      ['cloudwatch:GetMetricData', '*'],
      ['cloudwatch:ListMetrics', '*'],
      ['logs:DescribeLogGroups', '*'],
      ['states:ListExecutions', toArn('states', 'stateMachine:orders')],
      ['states:GetExecutionHistory', toArn('states', 'execution:orders:1')],
      ['logs:FilterLogEvents', toGroup('/ecs/orders')],
      ['lambda:GetFunctionConfiguration', toArn('lambda', 'function:orders')],
    ] as const;
    expect(reads.filter(([action, resource]) => !mayRequest(action, resource))).toEqual([]);
    expect(reads.filter(([action, resource]) => mayRequest(action, resource, 'us-west-2'))).toEqual([]);
  });

  test('may not read secrets, data or its own stack, and may not write', () => {
    const requests = [
      ['secretsmanager:GetSecretValue', toArn('secretsmanager', 'secret:orders')],
      ['ssm:GetParameter', toArn('ssm', 'parameter/orders')],
      ['ec2:DescribeInstanceAttribute', toArn('ec2', 'instance/i-1')],
      ['ec2:DescribeLaunchTemplateVersions', '*'],
      ['autoscaling:DescribeLaunchConfigurations', '*'],
      ['apigateway:GET', 'arn:aws:apigateway:eu-west-1::/apikeys'],
      ['lambda:GetFunction', toArn('lambda', 'function:orders')],
      ['dynamodb:Scan', toArn('dynamodb', 'table/orders')],
      ['dynamodb:GetItem', toArn('dynamodb', 'table/orders')],
      ['s3:GetObject', 'arn:aws:s3:::orders/1'],
      ['sqs:ReceiveMessage', toArn('sqs', 'orders')],
      ['kinesis:GetRecords', toArn('kinesis', 'stream/orders')],
      ['states:GetExecutionHistory', toArn('states', 'execution:mendgate-remediation:1')],
      ['states:GetExecutionHistory', toArn('states', 'execution:other-stack-remediation:1')],
      ['states:ListExecutions', toArn('states', 'stateMachine:mendgate-remediation')],
      ['states:DescribeExecution', toArn('states', 'execution:orders:1')],
      ['logs:Unmask', toGroup('/ecs/orders')],
      ['logs:FilterLogEvents', toGroup('/payroll/audit')],
      ['logs:FilterLogEvents', toGroup('/aws/lambda/mendgate-executor')],
      ['lambda:GetFunctionConfiguration', toArn('lambda', 'function:mendgate-executor')],
      ['states:DescribeStateMachine', toArn('states', 'stateMachine:mendgate-remediation')],
      ['sqs:GetQueueAttributes', toArn('sqs', 'mendgate-AlertsQueue-1')],
      ['ecs:UpdateService', toArn('ecs', 'service/prod/web')],
    ] as const;
    expect(requests.filter(([action, resource]) => mayRequest(action, resource))).toEqual([]);
  });
});
