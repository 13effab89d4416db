import { Stack, Validations } from 'aws-cdk-lib';
import { ArnPrincipal, CompositePrincipal, Effect, PolicyStatement, Role } from 'aws-cdk-lib/aws-iam';
import { Construct } from 'constructs';
import { addEvidencePermissions } from '../../src/adapters/evidence/permissions.ts';
import { getIamRegion } from '../../src/contracts/aws/resources.ts';
import { buildExecutorPolicy, buildReaderPolicy, type IamPolicy } from '../../src/shared/aws/permissions.ts';
import type { DeployContext } from '../context.ts';
import { functionIds } from '../lambda/function-specs.ts';
import type { Functions } from '../lambda/functions.ts';
import { replaceReferences } from '../references.ts';
import { clusterRoleArnPrefix, clusterRolePrefix } from './cluster-access.ts';
import { getAwsIdentity } from './permissions.ts';
import { toRolePolicies } from './policy-size.ts';
import { formatNagArn } from './policy-statements.ts';

/** Returns the environment variables and role ARNs for access to AWS resources. Both are empty unless it is enabled. */
export function getAwsAccess(stack: Stack, { awsRegions, awsActions, awsExecutionErrors }: DeployContext) {
  const actions = Object.keys(awsActions);
  return {
    environment: {
      TARGET_REGIONS: awsRegions.join(',') || undefined,
      TARGET_ACTIONS: actions.join(',') || undefined,
      EXECUTION_ERRORS: awsExecutionErrors ? undefined : ('false' as const),
      STACK_NAME: stack.stackName,
    },
    arns: {
      AwsReaderRole: awsRegions.length > 0 ? [`${clusterRoleArnPrefix(stack)}aws-reader`] : [],
      AwsExecutorRole: actions.length > 0 ? [`${clusterRoleArnPrefix(stack)}aws-executor`] : [],
    },
  };
}

/** Lists the stack's own resources, of the types that the reader knows. The names of all begin with that of the stack. */
const listOwnArns = ({ stackName }: Stack): string[] => [
  `arn:*:dynamodb:*:*:table/${stackName}-*`,
  `arn:*:es:*:*:domain/${stackName.toLowerCase()}-*`,
  `arn:*:lambda:*:*:function:${stackName}-*`,
  `arn:*:logs:*:*:log-group:/aws/lambda/${stackName}-*`,
  `arn:*:logs:*:*:log-group:/aws/vendedlogs/*/${stackName}-*`,
  `arn:*:logs:*:*:log-group:/aws/vendedlogs/*/${stackName}:*`,
  `arn:*:sns:*:*:${stackName}-*`,
  `arn:*:sqs:*:*:${stackName}-*`,
  // The histories of the stack's executions hold task tokens.
  `arn:*:states:*:*:execution:${stackName}-*`,
  `arn:*:states:*:*:stateMachine:${stackName}-*`,
];

interface AwsRolesProps {
  context: DeployContext;
  functions: Functions;
}

/** The role that reads AWS resources and, if an action is enabled, the role that changes them. */
export class AwsRoles extends Construct {
  readonly roles: Partial<Record<'reader' | 'executor', Role>> = {};

  constructor(scope: Construct, id: string, props: AwsRolesProps) {
    super(scope, id);
    const { literals, restore } = replaceReferences(this, props.context);
    const { awsLogGroups, awsExecutionErrors, awsEvidence, awsActions } = literals;
    const reads = buildReaderPolicy(awsLogGroups, { executionErrors: awsExecutionErrors });
    this.createRole('reader', restore(addEvidencePermissions(reads, awsEvidence)), props);
    if (Object.keys(awsActions).length > 0)
      this.createRole('executor', restore(buildExecutorPolicy(awsActions)), props);
  }

  private createRole(identity: 'reader' | 'executor', policy: IamPolicy, { context, functions }: AwsRolesProps): void {
    const principals = functionIds
      .filter((id) => getAwsIdentity(id) === identity)
      .map((id) => new ArnPrincipal(functions.getRole(id).roleArn));
    const inRegions = { StringEquals: { 'aws:RequestedRegion': context.awsRegions } };
    const statements = policy.Statement.map(({ Effect: effect, Action, Resource, Condition }) => {
      if (effect === 'Deny') return new PolicyStatement({ effect: Effect.DENY, actions: Action, resources: Resource });
      const statement = new PolicyStatement({ actions: Action, resources: Resource, conditions: Condition ?? {} });
      // IAM has no Regions, and a role is passed only with a request that is limited to them.
      if (!Action.includes('iam:PassRole')) statement.addConditions(inRegions);
      return statement;
    });
    if (identity === 'reader') {
      const iamRegions = {
        StringEquals: { 'aws:RequestedRegion': [...new Set(context.awsRegions.map(getIamRegion))] },
      };
      statements.push(
        new PolicyStatement({ actions: ['cloudtrail:LookupEvents'], resources: ['*'], conditions: iamRegions }),
        new PolicyStatement({ effect: Effect.DENY, actions: ['*'], resources: listOwnArns(Stack.of(this)) }),
      );
    }
    const role = new Role(this, identity, {
      roleName: `${clusterRolePrefix(Stack.of(this))}aws-${identity}`,
      description: `Mendgate ${identity} for AWS resources`,
      assumedBy: new CompositePrincipal(...principals),
      ...toRolePolicies(this, identity, 'resources', statements),
    });
    this.roles[identity] = role;
    // The source identity records the approver in CloudTrail.
    role.assumeRolePolicy?.addStatements(new PolicyStatement({ actions: ['sts:SetSourceIdentity'], principals }));
    const wildcards = policy.Statement.flatMap(({ Resource }) => Resource).filter((arn) => arn.includes('*'));
    for (const arn of new Set(wildcards))
      Validations.of(this).acknowledge({
        id: `AwsSolutions-IAM5[Resource::${formatNagArn(Stack.of(this).resolve(arn))}]`,
        reason:
          'An alarm can name any resource to describe. The operator selects the log groups and the resources to change.',
      });
  }
}
