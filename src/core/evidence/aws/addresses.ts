import { searchDomain } from '../../../contracts/aws/resource-types/opensearch.ts';
import { type AwsKind, type AwsRef, awsKinds, parseResourceArn } from '../../../contracts/aws/resources.ts';
import type { Resource } from '../../../contracts/common/resource.ts';
import { compileTrustedPattern } from '../../../text/text.ts';

/** The address of an AWS resource. A hostname does not state the account. */
export interface AwsAddress {
  /** The hostname, the ARN, or the URL of a queue. */
  text: string;
  /** Absent for an endpoint that does not name its resource, such as a custom or serverless one. */
  ref?: AwsRef;
  region: string;
  account?: string;
}

const maxTextLength = 4000;
const regionCode = String.raw`[a-z]{2,4}(?:-[a-z]{2,12}){1,2}-\d`;
const hostname = /(?<![a-z\d.-])(?:[a-z\d-]{1,63}\.){2,6}amazonaws\.com(?:\.cn)?/gi;
const databaseHost = new RegExp(
  String.raw`^(?<name>[^.]+)\.(?<id>.+?)\.(?:(?<region>${regionCode})\.(?:rds|docdb)|rds\.(?<china>${regionCode}))\.amazonaws\.`,
);
const domainHost = new RegExp(String.raw`^(?:search|vpc)-([^.]+)-[a-z\d]+\.(${regionCode})\.es\.amazonaws\.`);
const queuePatterns = [
  String.raw`(?:sqs\.(?<region>${regionCode})(?:\.vpce)?|(?<legacy>${regionCode})\.queue)\.amazonaws\.com(?:\.cn)?/(?<account>\d{12})/`,
  String.raw`arn:aws[a-z-]{0,10}:sqs:(?<region>${regionCode}):(?<account>\d{12}):`,
].map((prefix) => compileTrustedPattern(String.raw`${prefix}(?<name>[\w-]{1,80}(?:\.fifo)?)`, 'g'));

/** Finds the endpoints of databases, caches and OpenSearch domains, and the SQS queues, in a setting or a log line. */
export function findAwsAddresses(value: string): AwsAddress[] {
  const text = value.slice(0, maxTextLength);
  if (!/amazonaws\.com|:sqs:/i.test(text)) return [];
  const hosts = [...text.matchAll(hostname)].map(([host]) => host.toLowerCase());
  const queues = queuePatterns.flatMap((pattern) => [...text.matchAll(pattern)]);
  return [
    ...hosts.flatMap((host) => parseDatabaseHost(host) ?? parseCacheHost(host) ?? parseDomainHost(host) ?? []),
    ...queues.map(({ 0: text, groups: { name = '', account = '', legacy = '', region = '' } = {} }) => ({
      text,
      ref: { kind: awsKinds.queue, name },
      region: region || legacy,
      account,
    })),
  ];
}

/** Finds the ARNs of the supported types of resource in a setting or a log line. */
export function findAwsArns(value: string): AwsAddress[] {
  const arns = value.slice(0, maxTextLength).match(/arn:aws[a-z-]{0,10}:[a-z\d-]+:[a-z\d-]+:\d{12}:[\w./:-]+/g) ?? [];
  return arns.flatMap((text) => {
    const resource = parseResourceArn(text);
    if (resource === undefined) return [];
    const { region, account, ...ref } = resource;
    return { text, region, account, ref };
  });
}

/** Whether an address can be in the account and Region of a resource. */
export const isInLocation = (address: AwsAddress, { account, region }: Resource): boolean =>
  address.region === region && (address.account ?? account) === account;

/** A number, version, date, quantity or duration, such as `1.2.0`, `512Mi` or `1h30m`. */
const numeric = /^(?:[\d.-]+|(?:[\d.]{1,20}[A-Za-z]{1,3}){1,3})$/;

/** Whether a value has the form of the name of a resource. A name can start with a digit, but a number is not taken for one. */
export const isPlainName = (value: string): boolean => /^\w[\w.-]{2,254}$/.test(value) && !numeric.test(value);

/** The endpoints of buckets. Access points and the control API have others, whose first label is not a bucket. */
const s3Endpoint = String.raw`s3(?:-(?:fips|accelerate|website|external-1))?(?:\.dualstack)?(?:[.-]${regionCode})?\.amazonaws\.com(?:\.cn)?(?::\d{1,5})?`;
const bucketName = String.raw`([a-z\d.-]{3,63})`;
/** @see https://docs.aws.amazon.com/AmazonS3/latest/userguide/VirtualHosting.html */
const bucketForms = [
  `arn:aws[a-z-]{0,10}:s3:::${bucketName}`,
  // Hadoop and Spark use the schemes `s3a` and `s3n`.
  `s3[an]?://${bucketName}`,
  String.raw`(?:https?://)?${bucketName}\.${s3Endpoint}`,
  `(?:https?://)?${s3Endpoint}/${bucketName}`,
].map((form) => compileTrustedPattern(`^${form}(?:[/?]|$)`, ''));

/** Returns the bucket in an ARN, an S3 URI, or a virtual-hosted or path-style URL. None of them states its account. */
export const parseBucketAddress = (address: string): string | undefined =>
  bucketForms.map((form) => form.exec(address)?.[1]).find((bucket) => bucket !== undefined);

/** Returns a value or, for the URL of a queue, its name. That follows the account, also behind a private endpoint or a proxy. */
export function getResourceName(value: string, { account, region }: Resource): string {
  const isElsewhere = findAwsAddresses(value).some((address) => address.region !== region);
  return isElsewhere ? value : (value.split(`/${account}/`)[1] ?? value);
}

function parseDatabaseHost(text: string): AwsAddress | undefined {
  const { name = '', id = '', china, region = china } = databaseHost.exec(text)?.groups ?? {};
  if (region === undefined) return undefined;
  const [isKnown, isCluster, isProxy] = /^(?:(cluster-(?:ro-)?)|(proxy-))?[a-z\d]+$/.exec(id) ?? [];
  const kind = isCluster ? awsKinds.databaseCluster : isProxy ? awsKinds.databaseProxy : awsKinds.database;
  return { text, region, ...(isKnown && { ref: { kind, name } }) };
}

function parseDomainHost(text: string): AwsAddress | undefined {
  const [, name, region] = domainHost.exec(text) ?? [];
  return name && region ? { text, region, ref: { kind: searchDomain.kind, name } } : undefined;
}

/** The labels before the Region. Encryption in transit changes their order. */
const cacheForms: readonly [pattern: RegExp, kind: AwsKind][] = [
  [/^(?:master|replica|clustercfg)\.([^.]+)\.[^.]+$/, awsKinds.cacheGroup],
  [/^([^.]+?)(?:-ro)?\.[^.]+\.ng\.\d{4}$/, awsKinds.cacheGroup],
  [/^([^.]+)\.[^.]+\.clustercfg$/, awsKinds.cacheGroup],
  [/^([^.]+)\.[^.]+\.[^.]+$/, awsKinds.cache],
];
const directions: Readonly<Record<string, string>> = { n: 'north', s: 'south', e: 'east', w: 'west', c: 'central' };

/** ElastiCache abbreviates the Region: `apse2` is `ap-southeast-2`. */
function parseCacheHost(text: string): AwsAddress | undefined {
  const [, labels = '', area, gov, direction = '', number] =
    /^(.+)\.([a-z]{2})(g?)([nsewc]{1,2})(\d)\.cache\.amazonaws\./.exec(text) ?? [];
  if (area === undefined) return undefined;
  const region = `${area}${gov ? '-gov' : ''}-${[...direction].map((letter) => directions[letter]).join('')}-${number}`;
  const [ref] = cacheForms.flatMap(([pattern, kind]) => {
    const name = pattern.exec(labels)?.[1];
    return name === undefined ? [] : { kind, name };
  });
  return { text, region, ...(ref && { ref }) };
}

/** Reads the provider ID of a node on EC2, such as `aws:///eu-west-1a/i-0abc`. A Fargate node has no instance. */
export function parseProviderId(providerId: unknown): (AwsAddress & { ref: AwsRef }) | undefined {
  const [text, region, name] =
    new RegExp(`^aws:///(${regionCode})[\\w-]*/(i-[\\da-f]+)$`).exec(String(providerId)) ?? [];
  return text && region && name ? { text, region, ref: { kind: awsKinds.instance, name } } : undefined;
}
