import { ecsRules } from './ecs.ts';
import { instanceGroupRules } from './instance-groups.ts';
import { lambdaRules } from './lambda.ts';
import { loadBalancerRules } from './load-balancers.ts';
import { rdsRules } from './rds.ts';
import type { AwsRule } from './rule.ts';
import { sqsRules } from './sqs.ts';

/** All rules for AWS resources. For each resource, the first one that matches and explains the alarm is reported. */
export const awsRules: readonly AwsRule[] = [
  ...rdsRules,
  ...sqsRules,
  ...lambdaRules,
  ...loadBalancerRules,
  ...ecsRules,
  ...instanceGroupRules,
];

/** Increase it when the facts of a rule change their meaning. That invalidates pending plans. */
export const awsRulesVersion = 1;

/** Returns the rule for a cause, if it is an AWS cause. */
export const getAwsRule = (id: string): AwsRule | undefined => awsRules.find((rule) => rule.id === id);
