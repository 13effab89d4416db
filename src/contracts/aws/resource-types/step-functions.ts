import type { AwsResourceType } from './resource-type.ts';

/** A state machine. Its dimension is its ARN. */
export const stateMachine: AwsResourceType = {
  kind: 'AWS::StepFunctions::StateMachine',
  namespaces: ['AWS/States'],
  dimensions: { name: 'StateMachineArn' },
  datadog: { prefixes: ['aws.states'], nameTags: ['statemachinename'] },
  arn: /^states:stateMachine:(?<name>[\w.-]+)/,
  signals: {
    ExecutionsStarted: { role: 'traffic', statistic: 'Sum' },
    ExecutionsFailed: { role: 'errors', statistic: 'Sum' },
    ExecutionsTimedOut: { role: 'errors', statistic: 'Sum' },
    ExecutionThrottled: { role: 'throttles', statistic: 'Sum' },
    ExecutionTime: { role: 'latency', statistic: 'Average', unit: 'ms' },
  },
  reads: ['states:DescribeStateMachine', 'states:ListStateMachines'],
};
