import { awsResourceTypes } from '../../contracts/aws/resource-types/registry.ts';
import type { AwsResourceType } from '../../contracts/aws/resource-types/resource-type.ts';
import type { Resource } from '../../contracts/common/resource.ts';
import { compileTrustedPattern } from '../../text/text.ts';
import { omitUndefined } from './normalize.ts';

type Lookup = (names: readonly string[]) => string | undefined;

/** The labels whose name says that they hold the account of a cloud provider. */
export const cloudAccountLabels = ['aws_account', 'aws_account_id', 'cloud_account_id'];

/** Reads the AWS account and Region from labels. */
export const readAwsLocation = (find: Lookup): Pick<Resource, 'account' | 'region'> => ({
  region: find(['region', 'aws_region', 'cloud_region'])?.match(/^[a-z]{2}(-[a-z]+)+-\d+$/)?.[0],
  account: find([...cloudAccountLabels, 'account', 'account_id'])?.match(/^\d{12}$/)?.[0],
});

/**
 * Identifies an AWS resource from CloudWatch dimensions, which Datadog and Prometheus exporters also pass on as labels.
 * The metric must be an AWS one, because a label such as `queue_name` could belong to any system. If the labels name
 * no resource of the metric's type, the name is `*`.
 */
export function findAwsResource(find: Lookup): Resource | undefined {
  const metric = find(['metricNamespace', 'metric']) ?? '';
  const findDimension = (name: string | undefined, tags: readonly string[] = []) =>
    find([...(name ? [name, `dimension_${name}`, `aws_${name}`] : []), ...tags]);
  const toResource = (type: AwsResourceType, name: string | undefined) => {
    const namespace = findDimension(type.dimensions?.parent, listTags(type, 'parentTags'));
    return name === undefined
      ? undefined
      : omitUndefined<Resource>({ kind: type.kind, namespace, ...readAwsLocation(find), ...readName(type, name) });
  };
  const isInDatadog = ({ datadog }: AwsResourceType) => datadog?.prefixes.some((item) => metric.startsWith(`${item}.`));
  const listTags = (type: AwsResourceType, key: 'nameTags' | 'parentTags') =>
    isInDatadog(type) ? type.datadog?.[key] : [];
  const types = awsResourceTypes.filter((type) => isInDatadog(type) || isInNamespace(type, metric));
  // Exporters put `dimension_` before a CloudWatch dimension, and their alerts do not state the metric.
  const isEvident = ({ dimensions }: AwsResourceType) =>
    dimensions !== undefined && (dimensions.isDistinct || find([`dimension_${dimensions.name}`]) !== undefined);
  const [named] = [...types, ...awsResourceTypes.filter(isEvident)].flatMap(
    (type) => toResource(type, findDimension(type.dimensions?.name, listTags(type, 'nameTags'))) ?? [],
  );
  return named ?? (types[0] && toResource(types[0], '*'));
}

/** Exporters write the namespace `AWS/SQS` as the prefix `aws_sqs_`. */
const isInNamespace = ({ namespaces }: AwsResourceType, metric: string): boolean =>
  namespaces.some((namespace) => `${simplify(metric)}_`.startsWith(`${simplify(namespace)}_`));
const simplify = (name: string): string => name.toLowerCase().replace('/', '_');

/** Some dimensions are ARNs, which Datadog writes in lowercase. */
function readName({ arn }: AwsResourceType, value: string): Pick<Resource, 'name' | 'account' | 'region'> {
  const [, service, region, account, rest] = /^arn:[\w-]+:([\w-]+):([\w-]+):(\d{12}):(.+)$/.exec(value) ?? [];
  const name = arn && compileTrustedPattern(arn.source, 'i').exec(`${service}:${rest}`)?.groups?.name;
  return name ? { name, region, account } : { name: value };
}
