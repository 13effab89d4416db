import type { z } from 'zod';
import type { FieldPath } from '../../changes/change.ts';
import { httpApi, restApi } from './api-gateway.ts';
import { logGroup, metricSource } from './cloudwatch.ts';
import { table } from './dynamodb.ts';
import { autoScalingGroup, instance, nodeGroup, securityGroup } from './ec2.ts';
import { ecsService } from './ecs.ts';
import { cache, cacheGroup } from './elasticache.ts';
import { stream } from './kinesis.ts';
import { lambdaFunction } from './lambda.ts';
import { listener, loadBalancer, targetGroup } from './load-balancers.ts';
import { searchDomain } from './opensearch.ts';
import { database, databaseCluster, databaseProxy } from './rds.ts';
import type { AwsResourceType, Setting } from './resource-type.ts';
import { topic } from './sns.ts';
import { queue } from './sqs.ts';
import { stateMachine } from './step-functions.ts';

/** All types of AWS resource. Of two that share a namespace, the more specific one is first. */
export const awsResourceTypes: readonly AwsResourceType[] = [
  lambdaFunction,
  ecsService,
  targetGroup,
  loadBalancer,
  listener,
  restApi,
  httpApi,
  queue,
  topic,
  stream,
  table,
  database,
  databaseCluster,
  databaseProxy,
  cache,
  cacheGroup,
  searchDomain,
  stateMachine,
  instance,
  autoScalingGroup,
  nodeGroup,
  securityGroup,
  logGroup,
  metricSource,
];

/** Returns the type with a CloudFormation name, if there is one. */
export const findResourceType = (kind: string): AwsResourceType | undefined =>
  awsResourceTypes.find((type) => type.kind === kind);

/** Returns the definition of the setting that a field is in. It is empty for an unknown one. */
export const findSetting = (kind: string, [key]: FieldPath): Setting =>
  findResourceType(kind)?.settings?.[String(key)] ?? {};

/** Returns the new values that a field can be set to, or undefined if it cannot be set. */
export function findAccepted(kind: string, path: FieldPath): z.ZodType | undefined {
  const { accepts, fieldsAccept = {}, isList } = findSetting(kind, path);
  if (path.length === 1) return accepts;
  const field = path.length === (isList ? 3 : 2) ? path.at(-1) : undefined;
  return Object.entries(fieldsAccept).find(([name]) => name === field)?.[1];
}
