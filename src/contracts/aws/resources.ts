import * as z from 'zod';
import type { Resource } from '../common/resource.ts';
import { awsResourceTypes, findResourceType } from './resource-types/registry.ts';
import { awsKinds } from './state.ts';

export { AwsState, type AwsStateOf, awsKinds } from './state.ts';

/** The CloudFormation type of a resource that Mendgate can read. */
export const AwsKind = z
  .string()
  .refine((kind) => findResourceType(kind) !== undefined, 'must be a supported type of AWS resource');
export type AwsKind = z.infer<typeof AwsKind>;

/** The code of a Region. */
export const AwsRegion = z.string().regex(/^[a-z]{2,4}(-[a-z]+)+-\d$/, 'must be a Region code, such as eu-west-1');

/** Returns the Region in which CloudTrail records the IAM events of a Region's partition. */
export const getIamRegion = (region: string): string =>
  region.startsWith('us-gov-') ? 'us-gov-west-1' : region.startsWith('cn-') ? 'cn-north-1' : 'us-east-1';

/** Adds the Regions that have the IAM events of the given ones. */
export const withIamRegions = (regions: readonly string[]): string[] => [
  ...new Set([...regions, ...regions.map(getIamRegion)]),
];

/** A resource within one account and Region. It is named like a `Resource`. */
export const AwsRef = z.object({ kind: AwsKind, namespace: z.string().optional(), name: z.string() });
export type AwsRef = z.infer<typeof AwsRef>;

/** Returns the resource that an ARN names, if its type is supported. */
export function parseResourceArn(text: string): (AwsRef & { region: string; account: string }) | undefined {
  const [, service, region = '', account = '', resource] =
    /^arn:aws[a-z-]{0,10}:([a-z\d-]+):([a-z\d-]+):(\d{12}):([\w./:-]+)$/.exec(text) ?? [];
  for (const { kind, arn } of awsResourceTypes) {
    const { name, parent } = arn?.exec(`${service}:${resource}`)?.groups ?? {};
    if (name) return { kind, name, ...(parent && { namespace: parent }), region, account };
  }
  return undefined;
}

/** The kind of an alarm that is its own subject, because its metrics do not name one resource. They are followed later. */
export const alarmKind = 'AWS::CloudWatch::Alarm';

/** Returns the name in the ARN of an alarm or its mute rule. Any other text is a name already. */
export const getNameInAlarmArn = (text: string): string => text.replace(/^arn:(?:[^:]*:){5}/, '');

/** Whether clients have the address of this kind of resource in their settings. */
export const hasAddress = ({ kind }: Pick<Resource, 'kind'>): boolean =>
  /^AWS::(RDS|ElastiCache|OpenSearchService|SQS)::/.test(kind);

/** Whether an alarm on this resource can be about workloads in a cluster. */
export const leadsToCluster = (resource: Pick<Resource, 'kind'> | undefined): boolean =>
  resource !== undefined &&
  (hasAddress(resource) ||
    [awsKinds.loadBalancer, awsKinds.targetGroup, alarmKind].some((kind) => kind === resource.kind));

/** How many of the versions before that of a Lambda alias are read. */
export const maxEarlierVersions = 3;
