import * as z from 'zod';
import { AwsActionId, getAwsAction } from '../../contracts/aws/changes.ts';
import { allow, type IamStatement } from '../../contracts/aws/resource-types/action.ts';
import { awsResourceTypes } from '../../contracts/aws/resource-types/registry.ts';
import { listContainerLogGroups } from './container-logs.ts';

/** The log groups that the reader may search unless the operator names others. */
export const defaultLogGroups = ['/aws/lambda/*', '/aws/rds/*', '/aws/ecs/*', '/ecs/*', ...listContainerLogGroups('*')];

/** An ARN whose name may have wildcards. */
export const ArnPattern = z
  .string()
  .regex(/^arn:[\w-]+:[\w-]+:[\w*-]+:\d{12}:\S{1,500}$/, 'must be an ARN with an account ID; the name may contain *');
/**
 * A role may end in a wildcard after a whole name: the prefix that CloudFormation takes from a stack (`Shop-*`), or a path
 * (`shop/*`). Any other pattern could match the roles of the whole account.
 */
const isRole = (arn: string): boolean =>
  /^arn:[\w-]+:iam::\d{12}:role\/(?:[\w+=,.@/-]{1,500}|[A-Za-z\d][\w+=,.@/-]{1,500}[/-]\*)$/.test(arn);
const isTaskDefinition = (arn: string): boolean => arn.includes(':task-definition/');
/** `ArnPattern` would accept any role name after a `*` as the Region, which IAM also matches. */
const namesRole = (arn: string): boolean => /^arn:[^:]*:iam:|:role\//.test(arn);
const ActionArn = z
  .string()
  .refine(
    (arn) => (namesRole(arn) ? isRole(arn) : ArnPattern.safeParse(arn).success),
    'must be an ARN with an account ID; the name may contain *, but that of a role only as in role/STACK-* or role/PATH/*',
  );
/** The enabled actions, each with the resources that it may change. `ecs.roll-back` also has task definitions and their roles. */
export const AwsActionResources = z
  .partialRecord(AwsActionId, z.array(ActionArn).min(1).max(20), {
    error: ({ code }) =>
      code === 'invalid_type' ? undefined : `has an unknown action; valid actions: ${AwsActionId.options.join(', ')}`,
  })
  .refine(
    (actions) =>
      Object.entries(actions).every(([id, arns = []]) =>
        id === 'ecs.roll-back' ? !arns.every((arn) => isRole(arn) || isTaskDefinition(arn)) : !arns.some(isRole),
      ),
    'roles can be listed only for ecs.roll-back, which also needs its services',
  );
export type AwsActionResources = z.infer<typeof AwsActionResources>;

/** An IAM policy document. */
export interface IamPolicy {
  Version: '2012-10-17';
  Statement: IamStatement[];
}

/** IAM cannot allow the error of an execution without its input and output, so the operator can leave these out. */
const executionReads: IamStatement[] = [
  allow(['states:ListExecutions'], ['arn:*:states:*:*:stateMachine:*']),
  allow(['states:GetExecutionHistory'], ['arn:*:states:*:*:execution:*']),
  // The histories of a Mendgate stack hold task tokens. Any stack may share the account, and its name is not known.
  {
    Effect: 'Deny',
    Action: ['states:GetExecutionHistory'],
    Resource: ['arn:*:states:*:*:execution:*-investigation:*', 'arn:*:states:*:*:execution:*-remediation:*'],
  },
];

/** The actions that show whether an alarm asks for attention, and which of its contributors fire. */
export const alarmStatusReads = [
  'cloudwatch:DescribeAlarmContributors',
  'cloudwatch:DescribeAlarms',
  'cloudwatch:ListAlarmMuteRules',
];

/** Builds the policy for collecting evidence. It allows no write and no access to messages or database contents. */
export const buildReaderPolicy = (logGroups: readonly string[], { executionErrors = true } = {}): IamPolicy => ({
  Version: '2012-10-17',
  Statement: [
    allow(
      [
        ...awsResourceTypes.flatMap(({ reads, readsOnly }) => (readsOnly ? [] : reads)),
        'cloudformation:DescribeStackEvents',
        'cloudformation:DescribeStackResources',
        // The Cloud Control API reads with the caller's own permissions, so it gives no further access.
        'cloudformation:GetResource',
        'cloudformation:ListResources',
        'cloudtrail:LookupEvents',
        ...alarmStatusReads,
        'cloudwatch:GetMetricData',
        's3:ListAllMyBuckets',
      ],
      ['*'],
    ),
    ...awsResourceTypes.flatMap(({ reads, readsOnly }) => (readsOnly ? allow(reads, [...readsOnly]) : [])),
    ...(executionErrors ? executionReads : []),
    allow(
      ['logs:FilterLogEvents'],
      logGroups.map((group) => `arn:*:logs:*:*:log-group:${group}:*`),
    ),
  ],
});

/** Builds the policy for executing the enabled actions, of which there must be at least one. */
export function buildExecutorPolicy(resources: AwsActionResources): IamPolicy {
  const enabled = AwsActionId.options.filter((id) => resources[id] !== undefined);
  // The executor describes a resource before it writes.
  const reads = awsResourceTypes.flatMap((type) => (enabled.some((id) => type.actions?.[id]) ? type.reads : []));
  const writes = enabled.flatMap((id) => {
    const [{ permissions }, arns] = [getAwsAction(id), resources[id] ?? []];
    return typeof permissions === 'function' ? permissions(arns) : allow(permissions, arns);
  });
  return { Version: '2012-10-17', Statement: [allow(reads, ['*']), ...writes] };
}
