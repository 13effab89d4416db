// @module-tag slow
import { expect, test } from 'vitest';
import {
  findResources,
  getLogicalId,
  listStatements,
  readAllResources,
  renderValue,
  synthesizeStack,
  toArray,
} from '../../support/cdk.ts';

/** The functions whose callers wait for them. Any other that a function may invoke counts as invoked asynchronously. */
const awaitedFunctions = ['mendgate-renderer', 'mendgate-connection-tester'];

const template = readAllResources(
  synthesizeStack({ config: 'deployments/example.ts', configuration: 'deploy/configuration.yaml' }),
);
const list = (type: string) => findResources(template, `AWS::${type}`).map(([, { Properties }]) => Properties);
const follow = (reference: unknown) => template.Resources[getLogicalId(reference) ?? ''];
const getFunctionName = (arn: unknown): string | undefined =>
  follow(arn)?.Properties.FunctionName ?? /:function:(.+)/.exec(renderValue(arn))?.[1];

function listAllowed(roleArn: unknown, action: string): unknown[] {
  return listStatements(template)
    .filter(
      ({ logicalId, statement }) => logicalId === getLogicalId(roleArn) && toArray(statement.Action).includes(action),
    )
    .flatMap(({ statement }) => toArray(statement.Resource));
}

/** Expects a queue that an alarm watches and, if a role sends the failures, that the role may do so. */
function expectWatchedQueue(subject: string, queueArn: unknown, roleArn?: unknown): void {
  const watched = list('CloudWatch::Alarm')
    .filter(({ MetricName, Threshold }) => MetricName === 'ApproximateNumberOfMessagesVisible' && Threshold === 0)
    .map(({ Dimensions }) => getLogicalId(Dimensions[0].Value));
  expect(watched, subject).toContain(getLogicalId(queueArn));
  if (roleArn === undefined) return;
  expect(listAllowed(roleArn, 'sqs:SendMessage'), subject).toContainEqual(queueArn);
  expect(listAllowed(roleArn, 'kms:GenerateDataKey'), subject).toContainEqual(
    follow(queueArn)?.Properties.KmsMasterKeyId,
  );
}

function listAsynchronousFunctions(): Set<string | undefined> {
  // EventBridge, SNS, S3 and CloudWatch Logs all need a resource policy. Of such services, only API Gateway waits.
  const byServices = list('Lambda::Permission')
    .filter(({ Principal }) => Principal !== 'apigateway.amazonaws.com')
    .map(({ FunctionName }) => getFunctionName(FunctionName));
  const bySchedules = list('Scheduler::Schedule').flatMap(({ Target }) => {
    const { InvocationType, FunctionName } = JSON.parse(Target.Input);
    return getFunctionName(Target.Arn) ?? (InvocationType === 'RequestResponse' ? [] : FunctionName);
  });
  const byFunctions = list('Lambda::Function')
    .flatMap(({ Role }) => listAllowed(Role, 'lambda:InvokeFunction').map(getFunctionName))
    .filter((name) => !awaitedFunctions.includes(String(name)));
  const byDeployments = findResources(template, 'Custom::Configuration').map(([, { Properties }]) =>
    getFunctionName(Properties.ServiceToken),
  );
  return new Set([...byServices, ...bySchedules, ...byFunctions, ...byDeployments]);
}

test('every function that is invoked asynchronously has a maximum age, a failure destination and an alarm', () => {
  const configs = list('Lambda::EventInvokeConfig');
  expect(new Set(configs.map(({ FunctionName }) => getFunctionName(FunctionName)))).toEqual(
    listAsynchronousFunctions(),
  );
  for (const { FunctionName, DestinationConfig, MaximumEventAgeInSeconds } of configs) {
    const { FunctionName: name, Role } = follow(FunctionName)?.Properties ?? {};
    expect(MaximumEventAgeInSeconds, name).toBeLessThanOrEqual(3600);
    expectWatchedQueue(name, DestinationConfig.OnFailure.Destination, Role);
  }
});

test('every rule and schedule sends what it cannot deliver to a queue with an alarm', () => {
  for (const { Description, Target, Targets = [Target] } of [...list('Events::Rule'), ...list('Scheduler::Schedule')])
    for (const { DeadLetterConfig, RoleArn } of Targets)
      expectWatchedQueue(Description, DeadLetterConfig?.Arn, RoleArn);
});

test('every queue and stream sends what its consumer fails on to a queue with an alarm', () => {
  for (const { FunctionName, EventSourceArn, DestinationConfig } of list('Lambda::EventSourceMapping')) {
    const { FunctionName: name, Role } = follow(FunctionName)?.Properties ?? {};
    if (DestinationConfig) expectWatchedQueue(name, DestinationConfig.OnFailure.Destination, Role);
    else expectWatchedQueue(name, follow(EventSourceArn)?.Properties.RedrivePolicy?.deadLetterTargetArn);
  }
});
