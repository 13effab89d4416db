import type { AwsCause } from './define.ts';
import { ecsCauses } from './ecs.ts';
import { cacheCauses } from './elasticache.ts';
import { instanceGroupCauses } from './instance-groups.ts';
import { lambdaCauses } from './lambda.ts';
import { loadBalancerCauses } from './load-balancers.ts';
import { rdsCauses } from './rds.ts';
import { sqsCauses } from './sqs.ts';

/** All causes for AWS resources. For each resource, the first one that matches and explains the alarm is reported. */
export const awsCauses: readonly AwsCause[] = [
  ...rdsCauses,
  ...cacheCauses,
  ...sqsCauses,
  ...lambdaCauses,
  ...loadBalancerCauses,
  ...ecsCauses,
  ...instanceGroupCauses,
];

/** Increase it when the facts of a cause change their meaning. That invalidates pending plans. */
export const awsCausesVersion = 1;

/** Returns the AWS cause with an id, if there is one. */
export const getAwsCause = (id: string): AwsCause | undefined => awsCauses.find((rule) => rule.id === id);
