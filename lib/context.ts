import { createRequire } from 'node:module';
import { resolve } from 'node:path';
import * as z from 'zod';
import { EvidenceArn } from '../src/adapters/evidence/permissions.ts';
import type { EvidenceConfig } from '../src/adapters/evidence/registry.ts';
import { AwsRegion } from '../src/contracts/aws/resources.ts';
import { AccountId } from '../src/contracts/deployment/clusters.ts';
import { TenantId } from '../src/contracts/tenancy/tenant.ts';
import { DeployedCluster, type DeployedEksCluster } from '../src/runtime/aws/deployed-clusters.ts';
import { locateDocs } from '../src/runtime/local/docs.ts';
import { AwsActionResources, defaultLogGroups } from '../src/shared/aws/permissions.ts';
import { parseInferenceProfile, parseModelList } from '../src/shared/llm/bedrock-model.ts';
import { functionIds } from './lambda/function-specs.ts';
import { defaultConfigMountPath } from './paths.ts';

/** Prefix of Mendgate's context keys. It distinguishes a misspelled key from another tool's key. */
const prefix = 'mendgate:';

/** Tells a Mendgate stack from another stack of the same name. */
export const stackDescription = 'Mendgate: investigates alerts and runs approved fixes';

/** The account of LocalStack's default credentials. No AWS account has this ID. */
export const localStackAccount = '000000000000';

/** Returns a line to append to an error if the account is an emulator's, and otherwise nothing. */
export const getEmulatorHint = (account: string | undefined): string =>
  account === localStackAccount
    ? `\nThis account is an emulator, which lacks services that the stack needs. Deploy with \`npm run emulator -- --localstack --config FILE\` instead. See ${locateDocs('docs/guides/aws-emulator.md')}.`
    : '';

const json = <T extends z.ZodType>(schema: T) =>
  z.preprocess((value, context) => {
    if (typeof value !== 'string') return value;
    try {
      return JSON.parse(value);
    } catch {
      context.issues.push({
        code: 'custom',
        message: "invalid JSON; check the shell quoting, for example '[…]'",
        input: value,
      });
      return z.NEVER;
    }
  }, schema);

const modelIdPattern = /^(?!(.*@)?arn:)[\w.:/@-]{1,100}$/;
const ModelId = z.string().regex(modelIdPattern, 'must be a model ID, not an ARN');
const LlmModel = z
  .string()
  .max(300)
  .refine(
    (list) =>
      list.split(',').every((name) => modelIdPattern.test(name) || parseInferenceProfile(name)?.model !== undefined),
    'must be a model ID, the ID or ARN of a system-defined inference profile, or MODEL@ARN for an application inference profile, where MODEL is the ID that it was copied from. Separate fallback models with commas',
  );
/** Plain HTTP is accepted only together with the emulators' account. */
const ServiceUrl = z
  .url()
  .max(150)
  .regex(/^https?:\/\/[^@?#]+$/, 'must be an HTTPS URL without credentials or a query');

/** The preflight checks. */
const CheckId = z.enum([
  'bootstrap',
  'stack',
  'removals',
  'data',
  'configuration',
  'lambda',
  'cloudfront',
  'opensearch',
  'llm',
  'embeddings',
  'clusters',
  'secrets',
  'vpc',
  'certificate',
  'oidc',
  'email',
]);
export type CheckId = z.infer<typeof CheckId>;

/** Options of the stack or of one command. The construct does not take them, and they are not recorded. */
const stackOptions = {
  /** Stack name, also used as the resource name prefix. Must be unique per account and region. */
  stack: z
    .string()
    .regex(/^[A-Za-z][A-Za-z0-9-]{0,31}$/, 'must be a letter followed by at most 31 letters, digits or hyphens')
    .default('mendgate'),
  /** If set, the stack cannot be deployed anywhere else. */
  account: AccountId.optional(),
  region: AwsRegion.optional(),
  /** Deletion protection for the stack, tables and user pool. It also prevents the rollback of a first deployment. */
  protect: json(z.boolean()).default(false),
  /** The preflight checks to omit, as an array or separated by commas. */
  skipChecks: z
    .preprocess(
      (value) => (typeof value === 'string' ? value.split(',') : value),
      z.array(z.enum([...CheckId.options, 'all'])),
    )
    .default([]),
  /** The code that the `removals` check printed. It confirms only the changes that were listed with it. */
  confirmChanges: z.string().optional(),
};

/** Options that decide whose data the stack serves. */
const tenantOptions = {
  tenant: TenantId.default('default'),
  /** Lets the primary tenant create others. IAM policies then cover every tenant's data. */
  multiTenant: json(z.boolean()).default(false),
};

/** Options that decide which data is read, and where it is sent or kept. */
const dataOptions = {
  awsLogGroups: json(
    z
      .array(z.string().regex(/^[\w./#*-]{1,512}$/, 'must be a log group name or pattern'))
      .min(1)
      .max(20),
  ).default(defaultLogGroups),
  /** Lets the reader get the histories of Step Functions executions, of which it keeps only the error and the state's name. */
  awsExecutionErrors: json(z.boolean()).default(true),
  /** The log groups, workspaces, domains and collections that evidence sources may read. */
  awsEvidence: json(z.array(EvidenceArn).max(200)).default([]),
  /** Origin of the token endpoint, if it differs from the issuer's. Added to the console's `connect-src`. */
  tokenOrigin: z
    .string()
    .regex(/^https:\/\/[a-z0-9.-]+(:\d{1,5})?$/, 'must be an HTTPS origin without a path')
    .optional(),
  /** The network from which functions reach clusters and other targets. The subnets need a route to the AWS APIs. */
  vpc: json(
    z.strictObject({
      subnetIds: z.array(z.string().startsWith('subnet-')).min(1).max(16),
      securityGroupIds: z.array(z.string().startsWith('sg-')).min(1).max(5),
      /** Also sends channel notifications from there. They then depend on that network. */
      channels: z.boolean().optional(),
    }),
  ).optional(),
  /** A PEM file of certificate authorities that the functions trust besides the public ones. */
  caFile: z.string().min(1).optional(),
  /** A custom domain. With `hostedZoneId`, the stack also creates its Route 53 records. */
  domain: json(
    z.strictObject({
      name: z
        .string()
        .max(253)
        .regex(/^([a-z0-9-]+\.)+[a-z][a-z0-9-]+$/, 'must be a lowercase domain name'),
      certificateArn: z
        .string()
        .regex(
          /^arn:aws:acm:us-east-1:\d{12}:certificate\/[\w-]+$/,
          'must be an ACM certificate in us-east-1, as CloudFront requires',
        ),
      hostedZoneId: z
        .string()
        .regex(/^Z[A-Z0-9]{1,31}$/, 'must be a Route 53 hosted zone ID')
        .optional(),
    }),
  ).optional(),
  /** Email address for Mendgate's own CloudWatch alarms. The SNS subscription must be confirmed. */
  operator: z.email().optional(),
  /** Sender address for approval emails. If omitted, email is disabled. */
  emailFrom: z.email().optional(),
  llm: z.enum(['bedrock', 'openai', 'anthropic', 'off']).default('bedrock'),
  /** The strong tier. It also serves the cheap tier unless `llmCheapModel` is set. */
  llmModel: LlmModel.optional(),
  llmCheapModel: LlmModel.optional(),
  llmBaseUrl: ServiceUrl.optional(),
  embeddings: z.enum(['bedrock', 'openai', 'off']).default('bedrock'),
  embeddingModel: ModelId.optional(),
  embeddingBaseUrl: ServiceUrl.optional(),
  /** An existing Serverless collection or managed domain, or `off`. If omitted, the stack creates a collection. */
  openSearch: json(
    z.strictObject({
      endpoint: ServiceUrl,
      arn: z
        .string()
        .regex(
          /^arn:[\w-]+:(aoss:[\w-]+:\d{12}:collection|es:[\w-]+:\d{12}:domain)\/[\w-]+$/,
          'must be the ARN of a collection or domain',
        ),
    }),
  )
    .or(z.literal('off'))
    .optional(),
  /** Removal policy. With `destroy` (for tests), deleting the stack deletes all incidents and the audit log. */
  removal: z.enum(['retain', 'destroy']).default('retain'),
  /** An emulator's API Gateway Management API endpoint. `{api}` is replaced with the API ID. */
  webSocketEndpoint: z
    .string()
    .regex(
      /^https?:\/\/[^\s{}]+\{api\}[^\s{}]*[^\s{}/]$/,
      'must be a URL that contains {api} and has no trailing slash',
    )
    .optional(),
  /** Selects the profile in lib/localstack.ts. Set by `npm run emulator -- --localstack`. */
  localStack: json(
    z.strictObject({
      /** Where users reach the stand-in for CloudFront and API Gateway. */
      siteUrl: z.url(),
      /** Where functions reach the stand-ins for SES, Bedrock, EKS, STS and the API Gateway Management API. */
      callbackUrl: z.url(),
      architecture: z.enum(['arm64', 'x86_64']),
    }),
  ).optional(),
};

/** Options that decide what may be changed, and by whom. */
const accessOptions = {
  clusters: json(z.array(DeployedCluster).max(50)).default([]),
  /** The cluster for alerts about a workload that name none. Not needed with only one cluster. */
  defaultCluster: z.string().optional(),
  /** The Regions in which Mendgate may read this account's resources. */
  awsRegions: json(z.array(AwsRegion).max(8)).default([]),
  awsActions: json(AwsActionResources).default({}),
  /** OIDC issuer URL. If omitted, the stack creates a Cognito user pool. */
  issuer: z
    .url({ protocol: /^https?$/ })
    .regex(/^(https:|http:\/\/(127\.0\.0\.1|localhost)[:/])/, 'must be an HTTPS URL')
    .optional(),
  audience: z.string().min(1).max(256).optional(),
  /** A Lambda layer with `bin/helm` and `bin/kustomize` for Linux on x86-64. It replaces the included one. */
  rendererLayer: z
    .string()
    .regex(/^arn:[\w-]+:lambda:[\w-]+:\d{12}:layer:[\w-]+:\d+$/, 'must be the ARN of a layer version')
    .optional(),
  /** Path of the default configuration. Override it only on emulators that do not mount Lambda layers. */
  defaultConfig: z.string().startsWith('/', 'must be an absolute path').default(defaultConfigMountPath),
};

/** Options whose value can change without a confirmation. */
const tuningOptions = {
  /** The path of a configuration document. Each deployment applies what has changed in it. */
  configuration: z.string().min(1).optional(),
  logLevel: z.enum(['debug', 'info', 'warn', 'error']).default('info'),
  /** Publishes application metrics and a dashboard, which CloudWatch charges for. */
  metrics: json(z.boolean()).default(true),
  /** The most concurrent consumers of the alerts queue, and of each job queue. */
  alertConcurrency: json(z.int().min(2).max(1000)).default(20),
  jobConcurrency: json(z.int().min(2).max(1000)).default(2),
  /** Lambda concurrency that is set aside for a function. It is also that function's limit. */
  reservedConcurrency: json(z.partialRecord(z.enum(functionIds), z.int().min(1))).default({}),
  /** The memory of a function in MB, if it needs more than the default. Lambda allocates CPU in proportion. */
  memory: json(z.partialRecord(z.enum(functionIds), z.int().min(512).max(10_240))).default({}),
  /** API Gateway's limit for each route, shared by all callers. */
  requestsPerSecond: json(z.int().min(10).max(10_000)).default(200),
  /** An existing verified SES identity (address or domain). If omitted, one is created for the sender's domain. */
  emailIdentity: z
    .string()
    .regex(/^([^\s@]+@)?([a-z0-9-]+\.)+[a-z]{2,}$/i, 'must be an email address or a domain')
    .optional(),
  /** Name prefixes of the CloudWatch alarms to forward. If omitted, all are forwarded; if empty, none. */
  alarmPrefixes: json(z.array(z.string().min(1).max(64)).max(20)).optional(),
  /** The capacity limit of the stack's own collection, for search and for indexing. */
  openSearchMaxOcu: json(z.literal([2, 4, 8, 16, 32, 48, 64, 80, 96])).default(2),
  /** State machine revision to start. Use `latest` only on emulators that do not support aliases. */
  start: z.enum(['alias', 'latest']).default('alias'),
  /** WebSocket access logging. Requires the account-level CloudWatch Logs role for API Gateway. */
  webSocketLogs: z.enum(['on', 'off']).default('off'),
};

/**
 * Deployment options and their defaults. A new option belongs in one of the groups above, which decides whether a user
 * must confirm a change of it.
 */
export const DeployContext = z
  .strictObject({ ...stackOptions, ...tenantOptions, ...dataOptions, ...accessOptions, ...tuningOptions })
  .superRefine((value, context) => {
    const reject = (key: keyof typeof value, message: string) =>
      context.addIssue({ code: 'custom', path: [key], message });
    const namesLocation = value.clusters.some((item) => item.kind === 'eks' && (item.account ?? item.region));
    for (const key of ['account', 'region'] as const)
      if (namesLocation && value[key] === undefined) reject(key, 'is required if a cluster has an account or region');
    if (value.localStack && value.account !== localStackAccount)
      reject('localStack', `cannot be deployed to AWS, and requires mendgate:account=${localStackAccount}`);
    for (const key of ['llmBaseUrl', 'embeddingBaseUrl', 'openSearch'] as const) {
      const option = value[key];
      const url = typeof option === 'object' ? option.endpoint : option;
      if (url?.startsWith('http:') && value.account !== localStackAccount)
        reject(key, 'must be an HTTPS URL. Only `npm run emulator` accepts plain HTTP');
    }
    if (value.localStack && value.issuer === undefined) reject('localStack', 'requires mendgate:issuer');
    if (value.stack.length > 25 && locateClusters(value).some((item) => 'account' in item))
      reject('stack', 'must be at most 25 characters to fit in the role names for other accounts and Regions');
    if (Object.keys(value.awsActions).length > 0 && value.awsRegions.length === 0)
      reject('awsActions', 'requires mendgate:awsRegions');
    if ((value.llm === 'openai' || value.llm === 'anthropic') && value.llmModel === undefined)
      reject('llmModel', `is required with mendgate:llm=${value.llm}`);
    if (value.llm === 'bedrock' && value.llmBaseUrl !== undefined)
      reject('llmBaseUrl', 'requires mendgate:llm=openai or anthropic');
    for (const key of ['llmModel', 'llmCheapModel'] as const) {
      const regions = parseModelList(value[key] ?? '').flatMap((name) => parseInferenceProfile(name)?.region ?? []);
      if (regions.length === 0 || value.llm === 'off') continue;
      if (value.llm !== 'bedrock') reject(key, 'is an inference profile, which requires mendgate:llm=bedrock');
      else if (regions.some((region) => region !== (value.region ?? region)))
        reject(key, `must be in the stack's Region, ${value.region}`);
    }
    for (const key of ['embeddingModel', 'embeddingBaseUrl'] as const) {
      if (value.embeddings === 'openai' && value[key] === undefined)
        reject(key, 'is required with mendgate:embeddings=openai');
      if (value.embeddings === 'bedrock' && value[key] !== undefined)
        reject(key, 'requires mendgate:embeddings=openai');
    }
  })
  .superRefine((value, context) => {
    if ((value.issuer === undefined) !== (value.audience === undefined))
      context.addIssue({
        code: 'custom',
        path: [value.issuer === undefined ? 'issuer' : 'audience'],
        message: 'issuer and audience must be set together',
      });
    if (value.tokenOrigin !== undefined && value.issuer === undefined)
      context.addIssue({ code: 'custom', path: ['tokenOrigin'], message: 'requires mendgate:issuer' });
    const { emailFrom, emailIdentity } = value;
    if (emailIdentity !== undefined && emailFrom !== emailIdentity && !isInDomain(emailFrom, emailIdentity))
      context.addIssue({
        code: 'custom',
        path: [emailFrom === undefined ? 'emailFrom' : 'emailIdentity'],
        message: 'the sender address must match the SES identity or belong to its domain',
      });
    const ids = value.clusters.map((cluster) => cluster.id);
    if (value.defaultCluster !== undefined && !ids.includes(value.defaultCluster))
      context.addIssue({
        code: 'custom',
        path: ['defaultCluster'],
        message: `must be the ID of one of mendgate:clusters (${ids.join(', ') || 'there are none'})`,
      });
    for (const [index, id] of ids.entries())
      if (ids.indexOf(id) < index)
        context.addIssue({ code: 'custom', path: ['clusters', index, 'id'], message: `duplicate cluster ID ${id}` });
  });
export type DeployContext = z.infer<typeof DeployContext>;

/** The options that the construct takes as props. */
export type MendgateOptions = Partial<Omit<DeployContext, keyof typeof stackOptions>>;

/** Whether an option describes the stack or one command, and not Mendgate itself. */
export const isStackOption = (name: string): boolean => Object.hasOwn(stackOptions, name);

/** Says what a change of an option affects, or returns undefined if it needs no confirmation. */
export function getOptionEffect(name: string): string | undefined {
  if (Object.hasOwn(tuningOptions, name)) return undefined;
  if (Object.hasOwn(tenantOptions, name)) return 'the tenant';
  if (name === 'key') return 'the encryption key, and CloudFormation refuses any but the deployed one';
  // The options of other releases are in no group, and must be confirmed too.
  return Object.hasOwn(accessOptions, name) ? 'what may be changed' : 'where data goes';
}

/** A cluster as a user writes it, before the defaults of its evidence sources are added. */
type ClusterInput<Cluster = DeployedCluster> = Cluster extends unknown
  ? Omit<Cluster, 'evidence'> & {
      evidence?: (Pick<EvidenceConfig, 'type'> & Partial<EvidenceConfig> & { secret?: string })[];
    }
  : never;

/** The default export of a file in `deployments/`. */
export type DeploymentConfig = Partial<Omit<DeployContext, 'clusters'>> & {
  account: string;
  region: string;
  clusters?: ClusterInput[];
};

/** Sets `account` and `region` on the EKS clusters outside the stack's account or Region, and on no others. */
function locateClusters(home: {
  clusters: DeployedCluster[];
  account?: string | undefined;
  region?: string | undefined;
}): DeployedCluster[] {
  return home.clusters.map((cluster) => {
    if (cluster.kind !== 'eks') return cluster;
    const { account = home.account, region = home.region, ...rest } = cluster;
    return account === home.account && region === home.region ? rest : { ...rest, account, region };
  });
}

/** A stack with the roles and access entries for the EKS clusters of another account or Region. */
export interface AccessStack {
  name: string;
  account: string;
  region: string;
  clusters: DeployedEksCluster[];
}

/** Returns the access stacks that a deployment needs. */
export function listAccessStacks(context: DeployContext): AccessStack[] {
  const stacks = new Map<string, AccessStack>();
  for (const cluster of context.clusters) {
    if (cluster.kind !== 'eks' || cluster.account === undefined || cluster.region === undefined) continue;
    const { account, region } = cluster;
    const name = `${context.stack}-${context.region}-access-${account}-${region}`;
    stacks.set(name, { name, account, region, clusters: [...(stacks.get(name)?.clusters ?? []), cluster] });
  }
  return [...stacks.values()];
}

/** Returns the domain of an email address, in lowercase. */
export const getSenderDomain = (address: string): string => address.slice(address.indexOf('@') + 1).toLowerCase();

/** Whether an email address belongs to the domain or one of its subdomains. */
const isInDomain = (address: string | undefined, domain: string): boolean =>
  address !== undefined && `.${getSenderDomain(address)}`.endsWith(`.${domain.toLowerCase()}`);

/** A configuration that cannot be deployed. The message lists every problem and is printed without a stack trace. */
export class InvalidContextError extends Error {
  override name = 'InvalidContextError';
}

/**
 * Returns the default export of a configuration file, without validating it.
 *
 * @throws InvalidContextError if the file cannot be loaded.
 */
export function importConfigFile(path: string): unknown {
  try {
    return createRequire(import.meta.url)(resolve(path)).default;
  } catch (cause) {
    const [reason] = String(cause).split('\n');
    // Only the stack of a syntax error has its location.
    const line = cause instanceof SyntaxError ? /^.*:(\d+)\n/.exec(cause.stack ?? '')?.[1] : undefined;
    throw new InvalidContextError(
      `Cannot load ${path}${line ? `:${line}` : ''}. ${reason}\nSee deployments/example.ts.`,
      { cause },
    );
  }
}

function loadConfigFile(path: string): object {
  const parsed = z.looseObject({ account: z.string(), region: z.string() }).safeParse(importConfigFile(path));
  if (parsed.success) return { protect: true, ...parsed.data };
  throw new InvalidContextError(
    `The default export of ${path} must have the strings "account" and "region". See deployments/example.ts.`,
  );
}

/**
 * Returns the options that are set, without validating them: the `mendgate:` keys of the CDK context, which override
 * the file named by `mendgate:config`.
 *
 * @throws InvalidContextError if the file cannot be loaded.
 */
export function readOptions(cdkContext: Readonly<Record<string, unknown>>): Record<string, unknown> {
  const entries = Object.entries(cdkContext)
    .filter(([key, value]) => key.startsWith(prefix) && value !== undefined)
    .map(([key, value]) => [key.slice(prefix.length), value]);
  const { config, ...overrides } = Object.fromEntries(entries);
  return { ...(config === undefined ? {} : loadConfigFile(String(config))), ...overrides };
}

/**
 * Parses the options in the CDK context and its file.
 *
 * @throws InvalidContextError listing every invalid key.
 */
export const readContext = (cdkContext: Readonly<Record<string, unknown>>): DeployContext =>
  parseOptions(
    readOptions(cdkContext),
    (problems) =>
      `Invalid deployment options:\n${problems}\nSet values with -c ${prefix}NAME=VALUE or in ${cdkContext[`${prefix}config`] ?? 'a configuration file'}. See ${locateDocs('docs/reference/aws-deployment.md')}.`,
  );

/**
 * Validates options and adds the defaults. Unknown keys are rejected so that a typo does not silently select a default.
 *
 * @param formatError - Builds the error message from the problems, which are indented lines that start with a key.
 * @throws InvalidContextError listing every invalid key.
 */
export function parseOptions(options: object, formatError: (problems: string) => string): DeployContext {
  const parsed = DeployContext.safeParse(options);
  if (parsed.success) return { ...parsed.data, clusters: locateClusters(parsed.data) };
  const validKeys = Object.keys(DeployContext.shape).map((name) => `${prefix}${name}`);
  const lines = parsed.error.issues.flatMap((issue) =>
    issue.code === 'unrecognized_keys' && issue.path.length === 0
      ? issue.keys.map((key) => `${prefix}${key} is unknown; valid keys: ${validKeys.join(', ')}`)
      : [`${prefix}${formatPath(issue.path)}: ${issue.message}`],
  );
  throw new InvalidContextError(formatError(lines.map((line) => `  ${line}`).join('\n')));
}

const formatPath = (path: readonly PropertyKey[]): string =>
  path
    .map((part, index) => (typeof part === 'number' ? `[${part}]` : index === 0 ? String(part) : `.${String(part)}`))
    .join('');
