import { X509Certificate } from 'node:crypto';
import { ACMClient, GetCertificateCommand } from '@aws-sdk/client-acm';
import { BedrockRuntimeClient, InvokeModelCommand } from '@aws-sdk/client-bedrock-runtime';
import { CloudFormationClient, DescribeTypeCommand, GetTemplateCommand } from '@aws-sdk/client-cloudformation';
import { CloudWatchClient, paginateDescribeAlarms } from '@aws-sdk/client-cloudwatch';
import { DynamoDBClient, paginateScan } from '@aws-sdk/client-dynamodb';
import {
  DescribeRouteTablesCommand,
  DescribeSecurityGroupsCommand,
  DescribeSubnetsCommand,
  EC2Client,
  type RouteTable,
} from '@aws-sdk/client-ec2';
import { DescribeClusterCommand, EKSClient } from '@aws-sdk/client-eks';
import { GetAccountSettingsCommand, GetFunctionConcurrencyCommand, LambdaClient } from '@aws-sdk/client-lambda';
import { DescribeSecretCommand, GetSecretValueCommand, SecretsManagerClient } from '@aws-sdk/client-secrets-manager';
import { GetParameterCommand, SSMClient } from '@aws-sdk/client-ssm';
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb';
import { NodeHttpHandler } from '@smithy/node-http-handler';
import pMap from 'p-map';
import * as z from 'zod';
import { modelSecretNames } from '../../src/adapters/aws/permissions.ts';
import { explainBedrockRefusal } from '../../src/adapters/llm/errors.ts';
import { systemClock } from '../../src/adapters/shared/system-clock.ts';
import { fromAttributes } from '../../src/adapters/store/dynamodb/item.ts';
import { createDynamoStore } from '../../src/adapters/store/dynamodb/store.ts';
import { getTableFormat } from '../../src/adapters/store/dynamodb/table-format.ts';
import { listSecretReferences } from '../../src/contracts/configuration/document.ts';
import { clusterIdentities, type EksCluster, getIdentityName } from '../../src/contracts/deployment/clusters.ts';
import { configurationSecretPrefix } from '../../src/contracts/deployment/environment.ts';
import { sweepLimits } from '../../src/core/incidents/rediagnosis/schedule.ts';
import { listMigratedTypes, migrateItem } from '../../src/core/migrations/migrate.ts';
import type { Item } from '../../src/core/platform/ports/storage.ts';
import { listStoredProblems } from '../../src/core/platform/store/damage.ts';
import { listEvidenceSecrets } from '../../src/runtime/aws/deployed-clusters.ts';
import { openOriginal } from '../../src/runtime/aws/migration/journal.ts';
import { checkLlm, listRemarks } from '../../src/runtime/local/llm-check.ts';
import { checkDeployedEntries } from '../../src/runtime/local/provisioning.ts';
import { readConfiguration } from '../configuration.ts';
import { type CheckId, type DeployContext, getEmulatorHint, InvalidContextError } from '../context.ts';
import { getJobConsumers } from '../events/job-consumers.ts';
import { getModelIds } from '../model-ids.ts';
import { hasStandIn } from '../option-record.ts';
import { parseTemplate, type Synthesized } from './assembly.ts';
import { checkEmail } from './email/check.ts';
import { getConfirmationCode, listChangesToConfirm } from './option-changes.ts';
import {
  findDeployableStack,
  findStack,
  ignoreError,
  isDeployed,
  LookupError,
  listResources,
  rethrowWithHint,
  type Target,
} from './target.ts';

/** The outcome of one check. A deployment stops if it has `failed`, or is `unknown` because a lookup failed. */
export interface CheckResult {
  id: CheckId;
  /** The cluster or secret, if the check runs once for each. */
  subject?: string | undefined;
  status: 'ok' | 'skipped' | 'warning' | 'unknown' | 'failed';
  detail: string;
}
/** `run` returns a warning, if any, and throws on failure. */
type Check = [id: CheckId, run: () => Promise<string | undefined>, subject?: string];

/** Returns how a command sets an option, up to its value. */
type FormatOption = (name: 'skipChecks' | 'confirmChanges') => string;

/** Checks an account for the known causes of a failed or unusable deployment. */
export function runPreflight(target: Target & Synthesized, formatOption: FormatOption): Promise<CheckResult[]> {
  const { skipChecks } = target.context;
  return Promise.all(
    [...listChecks(target, formatOption)].map(async ([id, run, subject]) => {
      const isSkipped = skipChecks.includes(id) || skipChecks.includes('all');
      return { id, subject, ...(isSkipped ? { status: 'skipped' as const, detail: '' } : await runCheck(run)) };
    }),
  );
}

/**
 * Runs the checks and prints their results.
 *
 * @throws InvalidContextError if a check fails, or cannot look up what it needs.
 */
export async function requirePreflight(
  target: Target & Synthesized,
  log: (line: string) => void,
  formatOption: FormatOption,
): Promise<void> {
  const results = await runPreflight(target, formatOption);
  for (const { id, subject, status, detail } of results)
    log(`${status.padEnd(8)}${id}${subject ? ` (${subject})` : ''}${detail && `: ${detail}`}`);
  const failed = results.filter(({ status }) => status === 'failed' || status === 'unknown').map(({ id }) => id);
  if (failed.length === 0) return;
  // A change is confirmed with its code. Skipping its check would also accept changes that nobody has seen.
  const skippable = failed.filter((id) => id !== 'removals');
  const ids = [...new Set([...target.context.skipChecks, ...skippable])].join();
  const remedy = skippable.length > 0 ? ` To continue anyway, add ${formatOption('skipChecks')}${ids}` : '';
  throw new InvalidContextError(
    `Some checks did not pass. Nothing was deployed.${remedy}${getEmulatorHint(target.context.account)}`,
  );
}

/** The CDK deploys with its own roles, so a permission that the caller lacks says nothing about the account. */
const missingPermission = /not authorized to perform:? (?!the required AWS Marketplace)/;

/** A failure of the check, even if it reads like a missing permission of the caller. */
class AccountRefusal extends Error {}

async function runCheck(run: Check[1]): Promise<Pick<CheckResult, 'status' | 'detail'>> {
  try {
    const warning = await run();
    return { status: warning === undefined ? 'ok' : 'warning', detail: warning ?? '' };
  } catch (error) {
    const detail = error instanceof Error ? error.message : String(error);
    if (error instanceof LookupError || (missingPermission.test(detail) && !(error instanceof AccountRefusal)))
      return { status: 'unknown', detail: `Not checked. ${detail}` };
    return { status: 'failed', detail };
  }
}

function* listChecks(target: Target & Synthesized, formatOption: FormatOption): Generator<Check> {
  const { context } = target;
  const { vpc, domain, issuer, emailFrom, configuration } = context;
  yield ['bootstrap', () => checkBootstrap(target)];
  yield ['stack', () => checkStack(target)];
  yield ['removals', () => checkChanges(target, formatOption)];
  yield ['data', () => checkStoredData(target)];
  if (configuration) yield ['configuration', () => checkConfiguration(configuration, context.tenant)];
  yield ['lambda', () => checkConcurrency(target)];
  yield ['cloudfront', () => checkCloudFront(target)];
  if (context.openSearch === undefined) yield ['opensearch', () => checkOpenSearch(target)];
  if (context.llm !== 'off') yield ['llm', () => checkModels(target)];
  if (context.embeddings === 'bedrock') yield ['embeddings', () => checkEmbeddings(target)];
  for (const cluster of context.clusters)
    if (cluster.kind === 'eks') yield ['clusters', () => checkCluster(target, cluster), cluster.id];
  for (const secret of listSecrets(context)) yield ['secrets', () => checkSecret(target, secret), secret];
  if (vpc) yield ['vpc', () => checkVpc(target, vpc)];
  if (domain) yield ['certificate', () => checkCertificate(target, domain)];
  if (issuer) yield ['oidc', () => checkIssuer(issuer)];
  if (emailFrom) yield ['email', () => checkEmail(target, emailFrom)];
}

async function checkBootstrap({ aws, context, bootstrapParameter }: Target & Synthesized): Promise<string | undefined> {
  if (bootstrapParameter === undefined) return 'Not checked, because the template names no bootstrap version.';
  const command = new GetParameterCommand({ Name: bootstrapParameter });
  if (await new SSMClient(aws).send(command).catch(ignoreError('ParameterNotFound'))) return undefined;
  const qualifier = bootstrapParameter.split('/')[2];
  throw new Error(`Run \`npx cdk bootstrap aws://${context.account}/${context.region} --qualifier ${qualifier}\`.`);
}

/** Mendgate takes every resource with the stack's prefix for its own. Only before the first deployment is another name cheap. */
async function checkStack(target: Target): Promise<string | undefined> {
  const stack = await findDeployableStack(target);
  const prefix = `${target.context.stack}-`;
  const own = (stack ? await listResources(target, stack) : []).map(({ PhysicalResourceId }) => PhysicalResourceId);
  const names: string[] = [];
  const pages = paginateDescribeAlarms(
    { client: new CloudWatchClient(target.aws) },
    { AlarmNamePrefix: prefix, AlarmTypes: ['MetricAlarm', 'CompositeAlarm'] },
  );
  for await (const { MetricAlarms = [], CompositeAlarms = [] } of pages)
    names.push(...[...MetricAlarms, ...CompositeAlarms].map(({ AlarmName = '' }) => AlarmName));
  const hidden = names.filter((name) => !own.includes(name));
  if (hidden.length === 0) return undefined;
  return `Mendgate does not read resources whose names start with ${prefix}, and your alarm ${hidden[0]} may be about one. Rename such resources or, before the first deployment, the stack.`;
}

/** Options for the right account can still be new or outdated, as in a colleague's clone. So can the code. */
async function checkChanges(target: Target & Synthesized, formatOption: FormatOption): Promise<string | undefined> {
  const changes = await compareTemplates(target).catch((cause: Error) => {
    throw new AccountRefusal(
      `Cannot read the template of the deployed stack: ${cause.message.replace(/\.$/, '')}. To deploy without comparing it, add ${formatOption('skipChecks')}removals`,
    );
  });
  const code = getConfirmationCode(changes);
  if (changes.length === 0 || target.context.confirmChanges === code) return undefined;
  throw new AccountRefusal(
    [
      'These changes to the deployed stack need a confirmation:',
      ...changes.map((change) => `  ${change}`),
      `Use the options that it was deployed with. If you intend these changes, add ${formatOption('confirmChanges')}${code}`,
    ].join('\n        '),
  );
}

async function compareTemplates(target: Target & Synthesized): Promise<string[]> {
  const stack = await findStack(target).catch(ignoreError('ForeignStackError'));
  if (stack === undefined || !isDeployed(stack)) return [];
  const command = new GetTemplateCommand({ StackName: target.context.stack, TemplateStage: 'Original' });
  const deployed = parseTemplate((await new CloudFormationClient(target.aws).send(command)).TemplateBody ?? '');
  if (deployed === undefined) throw new Error('it has no record of the options');
  return listChangesToConfirm(deployed, target);
}

/** A page has up to 1 MB. Partitions come in the order of their hashes, so the first pages are a sample of a large table. */
const maxScannedPages = 50;

/** Tries the migration without writing, so that a deployment is refused while the running version still works. */
async function checkStoredData(target: Target): Promise<string | undefined> {
  // The check of the stack reports this error.
  const stack = await findStack(target).catch(ignoreError('ForeignStackError'));
  if (stack === undefined || !isDeployed(stack)) return undefined;
  const TableName = (await listResources(target, stack)).find(
    ({ ResourceType, LogicalResourceId }) =>
      ResourceType === 'AWS::DynamoDB::Table' && LogicalResourceId?.includes('IncidentsTable'),
  )?.PhysicalResourceId;
  if (TableName === undefined) throw new LookupError('The deployed stack lists no incidents table.');
  const access = { client: DynamoDBDocumentClient.from(new DynamoDBClient(target.aws)), table: TableName };
  const format = await getTableFormat(access).catch(rethrowWithHint);
  const items: Item[] = [];
  let pages = 0;
  for await (const { Items = [] } of paginateScan({ client: new DynamoDBClient(target.aws) }, { TableName })) {
    items.push(...Items.map(fromAttributes));
    if (++pages === maxScannedPages) break;
  }
  const notices: string[] = [];
  const warn = (message: string) => void notices.push(message);
  const source = { format, warn, now: systemClock.now(), original: openOriginal(createDynamoStore(access)) };
  const types = listMigratedTypes(format);
  const migrated = await pMap(items, (item) => (types.includes(item.type) ? migrateItem(item, source) : [item]), {
    concurrency: 16,
  }).catch(rethrowWithHint);
  const problems = listStoredProblems(migrated.flat()).map(({ message }) => message);
  if (problems.length > 0) notices.unshift(`${problems.length} found: ${problems.slice(0, 5).join('. ')}.`);
  if (pages === maxScannedPages) notices.push(`Only the first ${maxScannedPages} MB of the table were checked.`);
  return notices.join(' ') || undefined;
}

/** Lambda rejects a reservation that leaves less than this. */
const minUnreserved = 100;
/** For the API, the stream consumer and workflow steps, while the queue consumers are at their limits. */
const concurrencyHeadroom = 70;

async function checkConcurrency({ aws, context }: Target): Promise<undefined> {
  const lambda = new LambdaClient(aws);
  const { AccountLimit } = await lambda.send(new GetAccountSettingsCommand({}));
  const available = AccountLimit?.UnreservedConcurrentExecutions ?? 0;
  const recorders = context.clusters.length + context.awsRegions.length;
  const jobs = Object.values(getJobConsumers(context)).reduce((sum, count) => sum + count);
  const consumers = context.alertConcurrency + jobs + recorders;
  // A sweep starts its repeated diagnoses at once. With a reservation, they take nothing from the other functions.
  const diagnoses = context.reservedConcurrency['cluster-reader'] === undefined ? sweepLimits.jobs : 0;
  let needed = Math.max(minUnreserved, consumers + diagnoses + concurrencyHeadroom);
  for (const [id, reserved] of Object.entries(context.reservedConcurrency)) {
    const command = new GetFunctionConcurrencyCommand({ FunctionName: `${context.stack}-${id}` });
    const current = await lambda.send(command).catch(ignoreError('ResourceNotFoundException'));
    needed += reserved - (current?.ReservedConcurrentExecutions ?? 0);
  }
  if (available < needed)
    throw new Error(
      `${available} executions are available and ${needed} are needed, or a storm can block the kill switch and rollbacks. Raise Lambda quota L-B99A9384 in Service Quotas.`,
    );
}

async function checkOpenSearch({ aws }: Target): Promise<undefined> {
  const command = new DescribeTypeCommand({ Type: 'RESOURCE', TypeName: 'AWS::OpenSearchServerless::CollectionGroup' });
  const found = await new CloudFormationClient(aws).send(command).catch(ignoreError('TypeNotFoundException'));
  if (!found) throw new Error(`${aws.region} has no collection groups. Set "openSearch" to an existing domain.`);
}

/** No API reports whether CloudFront accepts an account. */
async function checkCloudFront(target: Target): Promise<string | undefined> {
  // The check of the stack reports this error.
  if (isDeployed(await findStack(target).catch(ignoreError('ForeignStackError')))) return undefined;
  return 'Cannot be checked. If this account has never had a distribution, AWS Support may have to verify it first, or the deployment fails.';
}

/**
 * Has each listed model call a tool. Only a real request shows that the subscription, the token quota and the
 * organization's policies allow a model, and that it accepts the request.
 */
async function checkModels({ aws, context }: Target): Promise<string | undefined> {
  const { strong, cheap } = getModelIds(context);
  let apiKey: string | undefined;
  if (context.llm !== 'bedrock') {
    const command = new GetSecretValueCommand({ SecretId: `${context.stack}/${modelSecretNames.llm}` });
    const secret = await new SecretsManagerClient(aws).send(command).catch(ignoreError('ResourceNotFoundException'));
    apiKey = secret?.SecretString;
    if (apiKey === undefined) return 'Not checked, because there is no API key yet.';
  }
  const checks = await checkLlm({
    AWS_REGION: aws.region,
    LLM_PROVIDER: context.llm,
    LLM_MODEL: strong,
    LLM_CHEAP_MODEL: cheap,
    LLM_BASE_URL: context.llmBaseUrl,
    LLM_API_KEY: apiKey,
  });
  const joinDistinct = (texts: string[]) => [...new Set(texts)].join('\n        ');
  const failures = checks.flatMap(({ tier, failure }) =>
    failure ? [`${{ strong, cheap }[tier]}: ${failure.hint} (${failure.message})`] : [],
  );
  if (failures.length === 0) return joinDistinct(listRemarks(checks)) || undefined;
  const isUnanswered = checks.every(
    ({ failure }) => failure?.reason === 'unavailable' || failure?.reason === 'timeout',
  );
  if (isUnanswered && context.llmBaseUrl !== undefined && (context.vpc ?? context.caFile) !== undefined)
    return `Not checked, because this machine cannot reach or trust ${context.llmBaseUrl}. Run the self-test afterwards.`;
  const message = joinDistinct([
    ...failures,
    'To use other models, set "llmModel" and "llmCheapModel", or set "llm" to "off".',
  ]);
  const isAboutCaller = failures.every((text) => missingPermission.test(text) && !explainBedrockRefusal(text));
  throw isAboutCaller ? new Error(message) : new AccountRefusal(message);
}

async function checkEmbeddings({ aws, context }: Target): Promise<undefined> {
  const { embedding: modelId } = getModelIds(context);
  const bedrock = new BedrockRuntimeClient({ ...aws, requestHandler: new NodeHttpHandler() });
  const command = new InvokeModelCommand({ modelId, contentType: 'application/json', body: '{"inputText":"Hi"}' });
  await bedrock.send(command, { abortSignal: AbortSignal.timeout(30_000) }).catch((cause: Error) => {
    const hint = explainBedrockRefusal(cause.message);
    const message = `${modelId}: ${hint ?? `Check that ${aws.region} offers it.`} To search without it, set "embeddings" to "off". (${cause})`;
    throw hint === undefined ? new Error(message) : new AccountRefusal(message);
  });
}

const notKnownYet = 'Not checked, because it is known only during the deployment. Run the self-test afterwards.';

async function checkCluster({ aws, context }: Target, config: EksCluster): Promise<string | undefined> {
  const { id, name = id, region = aws.region, account = context.account } = config;
  if (account !== context.account)
    return `Not checked: it is in account ${account}. Run \`mendgate clusters test\` after deploying.`;
  if (hasStandIn(name)) return notKnownYet;
  const eks = new EKSClient({ ...aws, region });
  const found = await eks.send(new DescribeClusterCommand({ name })).catch(ignoreError('ResourceNotFoundException'));
  if (!found?.cluster) throw new Error(`${region} has no EKS cluster ${name}. Correct its "name" or "region".`);
  const { accessConfig, resourcesVpcConfig: network } = found.cluster;
  if (!accessConfig?.authenticationMode?.startsWith('API'))
    throw new Error('It does not accept access entries. Set its authentication mode to API_AND_CONFIG_MAP.');
  const isOpen = network?.endpointPublicAccess && network.publicAccessCidrs?.includes('0.0.0.0/0');
  if (!isOpen && !context.vpc) throw new Error('Its endpoint is private or has an IP allow list. Set "vpc".');
  return undefined;
}

/** Synthesis has checked the document's keys and values. This also compiles its runbooks, manifests and policy. */
async function checkConfiguration(path: string, tenant: string): Promise<undefined> {
  const { document, defaults, reject } = readConfiguration(path);
  const problems = await checkDeployedEntries(document, { mode: 'aws', tenant, defaults, secrets: new Map() });
  if (problems.length > 0) throw reject(problems);
}

/** Lists the secrets that the operator must create. */
function* listSecrets({ clusters, llm, embeddings, configuration }: DeployContext): Generator<string> {
  const references = configuration === undefined ? [] : listSecretReferences(readConfiguration(configuration).document);
  yield* new Set(references.map(({ variable }) => configurationSecretPrefix + variable));
  if (llm === 'openai' || llm === 'anthropic') yield modelSecretNames.llm;
  if (embeddings === 'openai') yield modelSecretNames.embedding;
  for (const cluster of clusters) {
    yield* listEvidenceSecrets(cluster);
    if (cluster.kind !== 'kubeconfig' || cluster.secret === undefined) continue;
    for (const identity of clusterIdentities)
      if (cluster[identity]) yield `${cluster.secret}.${getIdentityName(identity)}`;
  }
}

async function checkSecret({ aws, context }: Target, name: string): Promise<string | undefined> {
  const SecretId = `${context.stack}/${name}`;
  const command = new DescribeSecretCommand({ SecretId });
  const found = await new SecretsManagerClient(aws).send(command).catch(ignoreError('ResourceNotFoundException'));
  return found && !found.DeletedDate ? undefined : `Create ${SecretId} in Secrets Manager.`;
}

async function checkVpc({ aws }: Target, vpc: NonNullable<DeployContext['vpc']>): Promise<string | undefined> {
  if (hasStandIn(vpc)) return notKnownYet;
  const ec2 = new EC2Client(aws);
  const { Subnets = [] } = await ec2.send(new DescribeSubnetsCommand({ SubnetIds: vpc.subnetIds }));
  const { SecurityGroups = [] } = await ec2.send(new DescribeSecurityGroupsCommand({ GroupIds: vpc.securityGroupIds }));
  const vpcIds = [...new Set([...Subnets, ...SecurityGroups].map(({ VpcId = '' }) => VpcId))];
  if (vpcIds.length > 1)
    throw new Error(`The subnets and security groups are in ${vpcIds.join(' and ')}. Use one VPC.`);
  const { RouteTables = [] } = await ec2.send(
    new DescribeRouteTablesCommand({ Filters: [{ Name: 'vpc-id', Values: vpcIds }] }),
  );
  const isolated = vpc.subnetIds.filter((subnet) => !hasEgress(subnet, RouteTables));
  if (isolated.length > 0)
    return `No NAT route in ${isolated.join(', ')}. Functions there will time out unless each AWS API has a VPC endpoint.`;
  const zones = new Set(Subnets.map(({ AvailabilityZone }) => AvailabilityZone));
  return zones.size > 1 ? undefined : 'All subnets are in one Availability Zone. Add another.';
}

/** Functions have no public address, so a route to an internet gateway does not count. */
function hasEgress(subnet: string, tables: readonly RouteTable[]): boolean {
  const table =
    tables.find(({ Associations }) => Associations?.some(({ SubnetId }) => SubnetId === subnet)) ??
    tables.find(({ Associations }) => Associations?.some(({ Main }) => Main));
  const route = table?.Routes?.find(({ DestinationCidrBlock }) => DestinationCidrBlock === '0.0.0.0/0');
  return route?.State === 'active' && !route.GatewayId?.startsWith('igw-');
}

async function checkCertificate(
  { aws }: Target,
  domain: NonNullable<DeployContext['domain']>,
): Promise<string | undefined> {
  if (hasStandIn(domain.certificateArn)) return notKnownYet;
  const acm = new ACMClient({ ...aws, region: 'us-east-1' });
  const command = new GetCertificateCommand({ CertificateArn: domain.certificateArn });
  const found = await acm.send(command).catch(ignoreError('RequestInProgressException'));
  if (!found?.Certificate) throw new Error('It has not been issued. Complete its validation in ACM.');
  const certificate = new X509Certificate(found.Certificate);
  if (!certificate.checkHost(domain.name)) throw new Error(`It does not cover ${domain.name}. Request one that does.`);
  if (certificate.validToDate < new Date()) throw new Error('It has expired. Renew it in ACM.');
  return undefined;
}

/** API Gateway reads this document when it creates the authorizer. */
async function checkIssuer(issuer: string): Promise<undefined> {
  const url = `${issuer.replace(/\/$/, '')}/.well-known/openid-configuration`;
  const body = await fetch(url, { signal: AbortSignal.timeout(10_000) })
    .then((response) => response.json())
    .catch(() => undefined);
  const { data } = z.object({ issuer: z.string().max(512) }).safeParse(body);
  if (data === undefined) throw new Error(`Cannot read ${url}. It must be reachable from the internet.`);
  if (data.issuer !== issuer) throw new Error(`Set "issuer" to exactly ${JSON.stringify(data.issuer)}.`);
}
