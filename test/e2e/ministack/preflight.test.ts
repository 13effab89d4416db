import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test, vi } from 'vitest';
import example from '../../../deployments/example.ts';
import { runPreflight } from '../../../lib/cli/preflight.ts';
import { runApp as runCdkApp } from '../../../lib/cli/run-app.ts';
import { DeployContext, localStackAccount, stackDescription } from '../../../lib/context.ts';
import { createRecord, formatStandIn } from '../../../lib/option-record.ts';
import { clientOptions } from '../../../src/runtime/aws/ports/factory.ts';
import { dataFormat } from '../../../src/shared/store/data-format.ts';
import { createTempDir } from '../../support/process/run-cli.ts';

/** Responses by a part of the request. Strings are XML. */
type Responses = Record<string, string | Record<string, unknown>>;

const fail = (error: string, message = error) => ({ error, message });
const reply = (text: string) => ({ output: { message: { content: [{ text }] } }, stopReason: 'end_turn' });
const toolCall = {
  output: { message: { content: [{ toolUse: { toolUseId: '1', name: 'ready', input: { ready: true } } }] } },
  stopReason: 'tool_use',
};
const quota = (available: number) => ({ AccountLimit: { UnreservedConcurrentExecutions: available } });
const cluster = (authenticationMode: string, cidr = '0.0.0.0/0') => ({
  cluster: {
    accessConfig: { authenticationMode },
    resourcesVpcConfig: { endpointPublicAccess: true, publicAccessCidrs: [cidr] },
  },
});
const subnet = (zone: string) => `<item><vpcId>vpc-1</vpcId><availabilityZone>${zone}</availabilityZone></item>`;
const route = (target: string) => `<R><routeTableSet><item>
  <associationSet><item><main>true</main></item></associationSet>
  <routeSet><item><destinationCidrBlock>0.0.0.0/0</destinationCidrBlock><state>active</state>${target}</item></routeSet>
</item></routeTableSet></R>`;
const stack = (status: string, description = stackDescription) =>
  `<R><DescribeStacksResult><Stacks><member><StackId>id</StackId><StackStatus>${status}</StackStatus>
  <Description>${description}</Description></member></Stacks></DescribeStacksResult></R>`;
const table =
  '<member><ResourceType>AWS::DynamoDB::Table</ResourceType><LogicalResourceId>IncidentsTable1A</LogicalResourceId><PhysicalResourceId>incidents</PhysicalResourceId></member>';
const resources = (members = table) =>
  `<R><ListStackResourcesResult><StackResourceSummaries>${members}</StackResourceSummaries></ListStackResourcesResult></R>`;
const account = '123456789012';
const caller = (id: string) => `<R><GetCallerIdentityResult><Account>${id}</Account></GetCallerIdentityResult></R>`;
const clusters = [{ kind: 'eks', id: 'prod' }];
const formatTemplate = (options: object, Resources = {}) =>
  JSON.stringify({ Metadata: { Mendgate: { stack: 'mendgate', options } }, Resources });
/** A stack that was deployed with these options and resources. */
const recorded = (options: object, Resources = {}): Responses => ({
  DescribeStacks: stack('UPDATE_COMPLETE'),
  GetTemplate: `<R><GetTemplateResult><TemplateBody>${formatTemplate(options, Resources)}</TemplateBody></GetTemplateResult></R>`,
});
const healthy: Responses = {
  GetCallerIdentity: caller(account),
  ...recorded({}),
  ListStackResources: resources(),
  'DynamoDB_20120810.GetItem': { Item: { body: { S: JSON.stringify({ format: dataFormat }) } } },
  '/converse': toolCall,
  'account-settings': quota(1000),
  '/clusters/': cluster('API'),
  DescribeType: '<R><DescribeTypeResult><Type>RESOURCE</Type></DescribeTypeResult></R>',
  DescribeSubnets: `<R><subnetSet>${subnet('a')}${subnet('b')}</subnetSet></R>`,
  DescribeSecurityGroups: '<R><securityGroupInfo><item><vpcId>vpc-1</vpcId></item></securityGroupInfo></R>',
  DescribeRouteTables: route('<natGatewayId>nat-1</natGatewayId>'),
};

/** Directs all AWS requests to scripted responses until the test ends. Returns the requests. */
async function startAws(responses: Responses): Promise<string[]> {
  const calls: string[] = [];
  const server = createServer(async (request, response) => {
    const call = `${request.url} ${request.headers['x-amz-target']} ${request.headers.authorization} ${await text(request)}`;
    calls.push(call);
    const body =
      [...Object.entries(responses), ...Object.entries(healthy)].find(([part]) => call.includes(part))?.[1] ?? {};
    if (typeof body !== 'string' && body.error) response.writeHead(400, { 'x-amzn-errortype': String(body.error) });
    response.end(typeof body === 'string' ? body : JSON.stringify(body));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const env = {
    AWS_ENDPOINT_URL: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    AWS_ACCESS_KEY_ID: 'a',
    AWS_SECRET_ACCESS_KEY: 'b',
    AWS_REGION: 'us-east-1',
    AWS_PROFILE: undefined,
  };
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value);
  onTestFinished(() => {
    vi.unstubAllEnvs();
    server.close().closeAllConnections();
  });
  return calls;
}

async function findProblems(responses: Responses, options: object): Promise<string> {
  const aws = { ...clientOptions, region: 'eu-west-1' };
  const given = { clusters, ...options };
  const context = DeployContext.parse(given);
  const template = {
    record: createRecord(given, context),
    resources: {},
    bootstrapParameter: '/cdk-bootstrap/custom/version',
  };
  await startAws({ ...recorded(template.record.options), ...responses });
  const results = await runPreflight(
    { aws, context, ...template, apply: () => expect.unreachable() },
    (name) => `${name}=`,
  );
  return results
    .filter(({ status }) => status !== 'ok')
    .map(({ status, detail }) => `${status}: ${detail}`)
    .join('\n');
}

const { vpc, domain } = example;
const reserved = { reservedConcurrency: { api: 950 } };
const refuse = (message: string) => ({ sonnet: fail('AccessDeniedException', message) });
const denied = 'User: ci is not authorized to perform: bedrock:InvokeModel';
const sender = { emailFrom: 'a@example.com' };
const tableWith = (format: number, body = '{}') => ({
  'DynamoDB_20120810.GetItem': { Item: { body: { S: JSON.stringify({ format }) } } },
  'DynamoDB_20120810.Scan': {
    Items: [{ pk: { S: 'a' }, sk: { S: 'b' }, type: { S: 'PROPOSAL' }, v: { N: '1' }, body: { S: body } }],
  },
});
const ownAlarm = resources(`${table}<member><PhysicalResourceId>mendgate-errors</PhysicalResourceId></member>`);
const withAlarms = (...names: string[]) => ({
  DescribeAlarms: { MetricAlarms: names.map((AlarmName) => ({ AlarmName })) },
  ListStackResources: ownAlarm,
});
const standIn = formatStandIn('Base/Resource', 'its identity');
const allowList = { '/clusters/': cluster('API', '192.0.2.0/24') };

test.each<[string, Responses, object, RegExp]>([
  ['a ready account', {}, {}, /^$/],
  ['no bootstrap', { GetParameter: fail('ParameterNotFound') }, {}, /^failed: .*cdk bootstrap .* --qualifier custom/],
  ['a new account', { 'account-settings': quota(10) }, {}, /^failed: 10 .*295 are needed/],
  [
    'a reservation for the repeated diagnoses',
    { 'account-settings': quota(215) },
    { reservedConcurrency: { 'cluster-reader': 20 } },
    /^$/,
  ],
  ['too large a reservation', {}, reserved, /^failed: .*1245 are needed/],
  ['an existing reservation', { '/concurrency': { ReservedConcurrentExecutions: 950 } }, reserved, /^$/],
  [
    'one skipped check',
    { 'account-settings': quota(10), GetParameter: fail('ParameterNotFound') },
    { skipChecks: 'lambda' },
    /^failed: .*cdk bootstrap.*\nskipped: $/,
  ],
  [
    'a first deployment',
    { DescribeStacks: '<R><DescribeStacksResult/></R>' },
    {},
    /^warning: .*AWS Support may have to verify/,
  ],
  [
    "another application's stack",
    { DescribeStacks: stack('CREATE_COMPLETE', 'Shop') },
    {},
    /^failed: .*not a Mendgate/,
  ],
  ["the stack's own alarm", withAlarms('mendgate-errors'), {}, /^$/],
  [
    'an alarm that is named like the stack',
    withAlarms('mendgate-errors', 'mendgate-shop-5xx'),
    {},
    /^warning: .*your alarm mendgate-shop-5xx/,
  ],
  ['a tuned option', recorded({ clusters }), { jobConcurrency: 4 }, /^$/],
  [
    'a record that the caller may not read',
    { ...recorded({}), GetTemplate: fail('AccessDenied', 'not authorized to perform: GetTemplate') },
    {},
    /^failed: Cannot read the template/s,
  ],
  ['a skipped comparison', recorded({ operator: 'ops@example.com' }), { skipChecks: 'removals' }, /^skipped: $/],
  ['a table of a newer release', tableWith(999), {}, /^failed: The table incidents was written by a newer/],
  [
    'a table of a development version',
    { ...tableWith(8), 'DynamoDB_20120810.GetItem': {} },
    {},
    /^failed: The table incidents has no record of its data format.*stack of another name/,
  ],
  ['a record that cannot be migrated', tableWith(4, '{"id":1}'), {}, /^failed: the record a b .*cannot be migrated/],
  ['a damaged item', tableWith(dataFormat), {}, /^warning: 1 found: the stored record a b/],
  [
    'stored data in a stack that cannot be read',
    { DescribeStacks: fail('AccessDenied') },
    { skipChecks: 'stack,removals,cloudfront' },
    /^failed/m,
  ],
  ['a stack without its table', { ListStackResources: resources('') }, {}, /^unknown: Not checked.*no incidents table/],
  [
    'a table that is too large to read',
    { 'DynamoDB_20120810.Scan': { Items: [], LastEvaluatedKey: { pk: { S: 'a' } } } },
    {},
    /^warning: Only the first 50 MB/,
  ],
  ['a failed rollback', { DescribeStacks: stack('ROLLBACK_FAILED') }, {}, /^failed: .*destroy/],
  ['a Legacy model', refuse('This Model is marked by provider as Legacy'), {}, /^failed: .*sonnet.*cannot be enabled/],
  ['no use case form', refuse('Model use case details have not been submitted'), {}, /^failed: .*Submit .* form/],
  ['a zero token quota', refuse('Too many tokens per day'), {}, /^failed: .*quota is used up or zero/],
  ['a restricted model', refuse('It is not available for this account.'), {}, /^failed: .*not opened this model/],
  [
    'a model that the organization denies',
    refuse(`${denied} with an explicit deny in a service control policy`),
    {},
    /^failed/,
  ],
  ['a model that only the caller cannot use', refuse(denied), {}, /^unknown: Not checked/],
  ['a model that cannot reply in JSON', { sonnet: reply('Yes') }, {}, /^failed: .*invalid/],
  ['a fallback model that is refused', { 'sonnet-4-6': fail('AccessDeniedException') }, {}, /^warning: .*use .*4-6/],
  ['a newer version of a model', {}, { llmModel: 'global.anthropic.claude-sonnet-5-6' }, /^$/],
  ['a model without a price', {}, { llmModel: 'vendor.new' }, /^warning: vendor.new has no price.*setting\.$/],
  [
    'no embedding quota',
    { titan: fail('Throttling', 'Too many tokens per day') },
    {},
    /^failed: .*quota.*"embeddings"/,
  ],
  ['a missing permission', { '/clusters/': fail('AccessDenied', 'not authorized to perform: eks') }, {}, /^unknown/],
  ['a wrong cluster name', { '/clusters/': fail('ResourceNotFoundException') }, {}, /^failed: .*no EKS cluster prod/],
  ['no access entries', { '/clusters/': cluster('CONFIG_MAP') }, {}, /^failed: .*API_AND_CONFIG_MAP/],
  ['an allow list', allowList, {}, /^failed: .*Set "vpc"/],
  ['an allow list and a VPC', allowList, { vpc }, /^$/],
  ['public subnets', { DescribeRouteTables: route('<gatewayId>igw-1</gatewayId>') }, { vpc }, /^warning: No NAT/],
  ['subnets of the same app', {}, { vpc: { ...vpc, subnetIds: [`subnet-${standIn}`] } }, /^warning: Not checked/],
  ['a cluster of the same app', {}, { clusters: [{ ...clusters[0], name: standIn }] }, /^warning: Not checked/],
  ['a pending certificate', { GetCertificate: fail('RequestInProgressException') }, { domain }, /not been issued/],
  [
    'an identity that SES does not know',
    { '/identities/': fail('NotFoundException') },
    { ...sender, emailIdentity: 'example.com' },
    /^failed: .*create-email-identity/,
  ],
  ['an unreachable issuer', {}, { issuer: 'http://127.0.0.1:1', audience: 'a' }, /^failed: Cannot read/],
  [
    'no API key',
    { DescribeSecret: fail('ResourceNotFoundException') },
    { llm: 'openai', llmModel: 'a' },
    /llm-api-key/,
  ],
])('%s', async (_, responses, options, expected) => {
  expect(await findProblems(responses, options)).toMatch(expected);
});

function runApp(cdkContext: object = {}, credentials = account, fileAccount = account, lines: string[] = []) {
  const config = join(createTempDir(), 'prod.ts');
  writeFileSync(config, `export default { account: '${fileAccount}', region: 'eu-west-1' };`);
  const env = { CDK_DEFAULT_ACCOUNT: credentials, CDK_DEFAULT_REGION: 'us-east-1' };
  const template = join(createTempDir(), 'mendgate.template.json');
  writeFileSync(template, formatTemplate({}));
  const context = { 'mendgate:config': config, 'aws:cdk:bundling-stacks': ['**'], ...cdkContext };
  return runCdkApp(
    context,
    env,
    (line) => lines.push(line),
    () => template,
  );
}

test("the CDK app has each listed model call a tool, in the stack's Region", async () => {
  const calls = await startAws({});
  await runApp();
  const models = calls.flatMap(
    (call) => /claude-(\w+-\d-\d).*\/converse.*\/eu-west-1\/.*toolSpec/.exec(call)?.[1] ?? [],
  );
  expect(models.sort()).toEqual(['haiku-4-5', 'haiku-5-5', 'sonnet-4-6', 'sonnet-5-5']);
});

test('a failed check stops the CDK app until it is skipped', async () => {
  await startAws({ 'account-settings': quota(10) });
  await expect(runApp()).rejects.toThrow(/Nothing was deployed.*-c mendgate:skipChecks=lambda$/);
  await expect(runApp({ 'mendgate:skipChecks': 'lambda' })).resolves.toBeUndefined();
  await expect(runApp({ 'mendgate:skipChecks': 'lamda' })).rejects.toThrow(/skipChecks.*one of .*lambda/);
});

test('a check that lacks a permission does not pass', async () => {
  await startAws({ 'account-settings': fail('AccessDenied', 'not authorized to perform: lambda:GetAccountSettings') });
  await expect(runApp()).rejects.toThrow(/Nothing was deployed.*-c mendgate:skipChecks=lambda$/);
});

test.each<[string, (name: string) => Responses]>([
  ['a changed option', (tenant) => recorded({ tenant })],
  ['a removed table', (id) => recorded({}, { [id]: { Type: 'AWS::DynamoDB::Table' } })],
])('%s stops the CDK app until exactly that change is confirmed', async (_, deploy) => {
  await startAws(deploy('acme'));
  const lines: string[] = [];
  await expect(runApp({}, account, account, lines)).rejects.toThrow(/Nothing was deployed\.$/);
  const confirmed = { 'mendgate:confirmChanges': /-c mendgate:confirmChanges=(\w+)/.exec(lines.join('\n'))?.[1] };
  await expect(runApp(confirmed)).resolves.toBeUndefined();
  await startAws(deploy('other'));
  await expect(runApp(confirmed)).rejects.toThrow('Nothing was deployed');
});

test.each([
  ['account', '999999999999'],
  ['region', 'us-west-2'],
  ['stack', 'other'],
])('-c mendgate:%s cannot apply the file to another stack', async (key, value) => {
  await expect(runApp({ [`mendgate:${key}`]: value })).rejects.toThrow(`Set "${key}" in a file`);
});

test.each([account, localStackAccount])('on an emulator, a file for %s leads to its command', async (fileAccount) => {
  await startAws({ GetCallerIdentity: caller(localStackAccount), 'account-settings': quota(10) });
  await expect(runApp({}, localStackAccount, fileAccount)).rejects.toThrow('`npm run emulator -- --localstack');
});

test('`cdk bootstrap` and `cdk destroy` run no checks', async () => {
  const calls = await startAws({});
  await runApp({ 'aws:cdk:bundling-stacks': [] });
  expect(calls).toEqual([]);
});

test('the CDK app refuses a file for another account, and never checks another account than it deploys to', async () => {
  const calls = await startAws({ GetCallerIdentity: caller('999999999999') });
  await expect(runApp({}, '999999999999')).rejects.toThrow('but the credentials are for 999999999999');
  await expect(runApp()).rejects.toThrow('AWS_PROFILE=NAME');
  expect(calls).toHaveLength(1);
});
