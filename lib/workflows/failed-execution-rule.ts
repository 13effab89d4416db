import { Duration } from 'aws-cdk-lib';
import { Rule } from 'aws-cdk-lib/aws-events';
import { LambdaFunction } from 'aws-cdk-lib/aws-events-targets';
import { CfnEventInvokeConfig, type Function as Lambda } from 'aws-cdk-lib/aws-lambda';
import type { Queue } from 'aws-cdk-lib/aws-sqs';
import { Construct } from 'constructs';

/**
 * Escalates failures that a state machine cannot catch: errors that `States.ALL` does not match, aborted executions and
 * execution timeouts.
 */
export class FailedExecutionRule extends Construct {
  constructor(
    scope: Construct,
    id: string,
    props: { stateMachineArns: readonly string[]; handler: Lambda; deadLetterQueue: Queue },
  ) {
    super(scope, id);
    new Rule(this, 'Rule', {
      description: 'Mendgate executions that failed, timed out or were aborted',
      eventPattern: {
        source: ['aws.states'],
        detailType: ['Step Functions Execution Status Change'],
        detail: { status: ['FAILED', 'TIMED_OUT', 'ABORTED'], stateMachineArn: [...props.stateMachineArns] },
      },
      targets: [
        new LambdaFunction(props.handler, {
          deadLetterQueue: props.deadLetterQueue,
          retryAttempts: 10,
          maxEventAge: Duration.hours(6),
        }),
      ],
    });
    new CfnEventInvokeConfig(this, 'Failures', {
      functionName: props.handler.functionName,
      qualifier: '$LATEST',
      maximumRetryAttempts: 2,
      maximumEventAgeInSeconds: Duration.hours(1).toSeconds(),
      destinationConfig: { onFailure: { destination: props.deadLetterQueue.queueArn } },
    });
  }
}
