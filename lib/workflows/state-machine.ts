import { ArnFormat, Duration, RemovalPolicy, Stack, Validations } from 'aws-cdk-lib';
import { PolicyDocument, PolicyStatement, Role, ServicePrincipal } from 'aws-cdk-lib/aws-iam';
import type { IKey } from 'aws-cdk-lib/aws-kms';
import { LogGroup, RetentionDays } from 'aws-cdk-lib/aws-logs';
import {
  type CfnStateMachine,
  CfnStateMachineAlias,
  CfnStateMachineVersion,
  CustomerManagedEncryptionConfiguration,
  DefinitionBody,
  StateMachine,
  StateMachineType,
} from 'aws-cdk-lib/aws-stepfunctions';
import { Construct } from 'constructs';
import type { DeployContext } from '../context.ts';
import { findFunction } from '../lambda/function-specs.ts';
import type { Functions } from '../lambda/functions.ts';
import { assetPaths } from '../paths.ts';
import { listTaskStates, type StateMachineName, stateMachineDefinitions } from './definitions.ts';

/** Executions start through this alias, so a pending approval finishes on the version that it started with. */
const aliasName = 'live';

const stateMachineName = (stack: Stack, machine: StateMachineName): string => `${stack.stackName}-${machine}`;

/** Builds a state machine's ARN from its name, without a CloudFormation reference. */
export const stateMachineArn = (stack: Stack, machine: StateMachineName): string =>
  formatStatesArn(stack, 'stateMachine', stateMachineName(stack, machine));

/** Returns the ARN that executions are started with: that of the state machine, or of its alias. */
export const getStartArn = (stack: Stack, machine: StateMachineName, { start }: DeployContext): string =>
  `${stateMachineArn(stack, machine)}${start === 'alias' ? `:${aliasName}` : ''}`;

/** Returns an ARN pattern that matches all executions of a state machine. */
export const executionsArn = (stack: Stack, machine: StateMachineName): string =>
  formatStatesArn(stack, 'execution', `${stateMachineName(stack, machine)}:*`);

const formatStatesArn = (stack: Stack, resource: string, resourceName: string): string =>
  stack.formatArn({ service: 'states', resource, resourceName, arnFormat: ArnFormat.COLON_RESOURCE_NAME });

/**
 * A state machine defined by its ASL file. It has a fixed name because it references functions that also need its ARN,
 * and references in both directions would be circular.
 */
export class Workflow extends Construct {
  readonly stateMachine: StateMachine;

  constructor(
    scope: Construct,
    id: string,
    props: { name: StateMachineName; functions: Functions; key: IKey; alias: boolean },
  ) {
    super(scope, id);
    const stack = Stack.of(this);
    const tasks = listTaskStates(props.name);
    const logs = new LogGroup(this, 'Logs', {
      logGroupName: `/aws/vendedlogs/states/${stateMachineName(stack, props.name)}`,
      retention: RetentionDays.ONE_MONTH,
      removalPolicy: RemovalPolicy.DESTROY,
    });
    const role = this.createRole(
      [...new Set(tasks.map((task) => props.functions.get(findFunction(task.id)).functionArn))],
      props.key,
    );
    this.stateMachine = new StateMachine(this, 'StateMachine', {
      stateMachineName: stateMachineName(stack, props.name),
      stateMachineType: StateMachineType.STANDARD,
      comment: stateMachineDefinitions[props.name].Comment,
      definitionBody: DefinitionBody.fromFile(assetPaths.stateMachine(props.name)),
      definitionSubstitutions: Object.fromEntries(
        tasks.map((task) => [task.placeholder, props.functions.get(findFunction(task.id)).functionArn]),
      ),
      encryptionConfiguration: new CustomerManagedEncryptionConfiguration(props.key, Duration.minutes(5)),
      role,
    });
    // The `logs` property would add a wildcard action to the key policy.
    const resource = this.stateMachine.node.defaultChild as CfnStateMachine;
    resource.loggingConfiguration = {
      destinations: [{ cloudWatchLogsLogGroup: { logGroupArn: logs.logGroupArn } }],
      // Execution data includes task tokens.
      includeExecutionData: false,
      level: 'ALL',
    };
    if (props.alias) this.createAlias();
    Validations.of(this.stateMachine).acknowledge({
      id: 'AwsSolutions-SF2',
      reason: 'The execution history and the audit log already record every step, so X-Ray would only add cost.',
    });
  }

  private createAlias(): void {
    const version = new CfnStateMachineVersion(this, 'Version', {
      stateMachineArn: this.stateMachine.stateMachineArn,
      stateMachineRevisionId: this.stateMachine.stateMachineRevisionId,
    });
    // Running executions may still use older versions.
    version.applyRemovalPolicy(RemovalPolicy.RETAIN, { applyToUpdateReplacePolicy: true });
    new CfnStateMachineAlias(this, 'Alias', {
      name: aliasName,
      routingConfiguration: [{ stateMachineVersionArn: version.attrArn, weight: 100 }],
    });
  }

  private createRole(functions: readonly string[], key: IKey): Role {
    const role = new Role(this, 'Role', {
      assumedBy: new ServicePrincipal('states.amazonaws.com'),
      inlinePolicies: {
        steps: new PolicyDocument({
          statements: [
            new PolicyStatement({ actions: ['lambda:InvokeFunction'], resources: [...functions] }),
            new PolicyStatement({
              actions: ['kms:GenerateDataKey'],
              resources: [key.keyArn],
              conditions: {
                StringEquals: {
                  'kms:EncryptionContext:SourceArn': Stack.of(this).formatArn({
                    service: 'logs',
                    resource: '*',
                    arnFormat: ArnFormat.COLON_RESOURCE_NAME,
                  }),
                },
              },
            }),
            new PolicyStatement({
              actions: [
                'logs:CreateLogDelivery',
                'logs:DeleteLogDelivery',
                'logs:DescribeLogGroups',
                'logs:DescribeResourcePolicies',
                'logs:GetLogDelivery',
                'logs:ListLogDeliveries',
                'logs:PutResourcePolicy',
                'logs:UpdateLogDelivery',
              ],
              // See AWS Step Functions, "Logging using CloudWatch Logs".
              resources: ['*'],
            }),
          ],
        }),
      },
    });
    Validations.of(role).acknowledge({
      id: 'AwsSolutions-IAM5[Resource::*]',
      reason: 'Log delivery actions do not support resource-level permissions.',
    });
    return role;
  }
}
