// @module-tag slow
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { fullDiff } from '@aws-cdk/cloudformation-diff';
import { Stack, Tags } from 'aws-cdk-lib';
import { SecurityGroup, Vpc } from 'aws-cdk-lib/aws-ec2';
import { Key } from 'aws-cdk-lib/aws-kms';
import { expect, test } from 'vitest';
import example from '../../../deployments/example.ts';
import { createStack } from '../../../lib/app.ts';
import { parseTemplate, type Synthesized } from '../../../lib/cli/assembly.ts';
import { listChangesToConfirm } from '../../../lib/cli/option-changes.ts';
import { listReplacements } from '../../../lib/cli/replacements.ts';
import { localStackAccount } from '../../../lib/context.ts';
import { functionIds } from '../../../lib/lambda/function-specs.ts';
import { Mendgate } from '../../../lib/mendgate.ts';
import type { MendgateProps } from '../../../lib/props.ts';
import { createStubCode, createTestApp, findResources, synthesizeStack } from '../../support/cdk.ts';
import { createTempDir } from '../../support/process/run-cli.ts';

/** Only this account accepts every prop. */
const env = { account: localStackAccount, region: 'eu-west-1' };
const arn = (service: string, resource: string) => `arn:aws:${service}:${env.region}:${env.account}:${resource}`;

/** The first deployment has every kind of protected resource, and the props that others require. */
const first: MendgateProps = {
  code: createStubCode(),
  emailFrom: 'mendgate@example.com',
  clusters: [{ kind: 'eks', id: 'prod' }],
  awsRegions: [env.region],
  llm: 'openai',
  llmModel: 'first',
  embeddings: 'openai',
  embeddingModel: 'first',
  embeddingBaseUrl: 'https://first.example.com',
  rendererLayer: arn('lambda', 'layer:helm:1'),
};
const withIssuer = { issuer: 'https://login.example.com', audience: 'mendgate' };

type Props = MendgateProps | ((stack: Stack) => MendgateProps);

function render(...overrides: Props[]): Synthesized {
  const stack = new Stack(createTestApp({ 'aws:cdk:disable-asset-staging': true }), 'mendgate', { env });
  const props = overrides.map((item) => (typeof item === 'function' ? item(stack) : item));
  new Mendgate(stack, 'Default', Object.assign({}, first, ...props));
  // A whole synthesis takes twice as long, and would add only dependencies and the parameters of the nested stack.
  // biome-ignore lint/complexity/useLiteralKeys: the method is protected
  return parseTemplate(JSON.stringify(stack['_toCloudFormation']())) ?? expect.unreachable();
}

const withVpc = (stack: Stack) => ({
  vpc: Vpc.fromVpcAttributes(stack, 'Vpc', {
    vpcId: 'vpc-1',
    availabilityZones: ['eu-west-1a', 'eu-west-1b'],
    privateSubnetIds: example.vpc.subnetIds,
  }),
});

function withCaFile() {
  const caFile = join(createTempDir(), 'ca.pem');
  writeFileSync(caFile, rootCertificates[0] ?? '');
  return { caFile };
}

interface Change<Name extends keyof MendgateProps> {
  /** Further props of both deployments. */
  given?: Props;
  to: (MendgateProps & Record<Name, unknown>) | ((stack: Stack) => Required<Pick<MendgateProps, Name>>);
  /** What the user must confirm about protected resources. */
  loses?: string[];
}

const changes: { [Name in keyof Required<MendgateProps>]: Change<Name> } = {
  key: {
    to: (stack) => ({ key: Key.fromKeyArn(stack, 'Key', arn('kms', 'key/1')) }),
    loses: ['The key DeploymentKey leaves the stack, and is kept'],
  },
  issuer: { to: withIssuer, loses: ['The user pool AuthenticationPool leaves the stack, and is kept'] },
  openSearch: {
    to: { openSearch: 'off' },
    loses: ['The collection KnowledgeIndexCollection leaves the stack, and is kept'],
  },
  emailFrom: {
    to: { emailFrom: 'mendgate@example.org' },
    loses: ['The sender EmailIdentity is replaced, and the old one is kept'],
  },
  emailIdentity: {
    to: { emailIdentity: first.emailFrom },
    loses: ['The sender EmailIdentity leaves the stack, and is kept'],
  },
  localStack: {
    given: withIssuer,
    to: { localStack: { siteUrl: 'http://localhost:1', callbackUrl: 'http://localhost:2', architecture: 'arm64' } },
    loses: [
      'The bucket ConsoleSiteBucket leaves the stack, and is deleted',
      'The sender EmailIdentity leaves the stack, and is kept',
    ],
  },
  alarmPrefixes: { to: { alarmPrefixes: ['prod-'] } },
  alertConcurrency: { to: { alertConcurrency: 7 } },
  audience: { given: withIssuer, to: { audience: 'other' } },
  awsActions: { to: { awsActions: example.awsActions } },
  awsEvidence: { to: { awsEvidence: [arn('logs', 'log-group:shop:*')] } },
  awsExecutionErrors: { to: { awsExecutionErrors: false } },
  awsLogGroups: { to: { awsLogGroups: ['shop'] } },
  awsRegions: { to: { awsRegions: [] } },
  caFile: { to: withCaFile },
  clusters: { to: { clusters: [] } },
  code: { to: { code: createStubCode([...functionIds, 'added']) } },
  configuration: { to: { configuration: 'deploy/configuration.yaml' } },
  defaultCluster: { to: { defaultCluster: 'prod' } },
  defaultConfig: { to: { defaultConfig: '/config' } },
  domain: { to: { domain: example.domain } },
  embeddingBaseUrl: { to: { embeddingBaseUrl: 'https://other.example.com' } },
  embeddingModel: { to: { embeddingModel: 'other' } },
  embeddings: { to: { embeddings: 'off' } },
  jobConcurrency: { to: { jobConcurrency: 7 } },
  llm: { to: { llm: 'bedrock' } },
  llmBaseUrl: { to: { llmBaseUrl: 'https://other.example.com' } },
  llmCheapModel: { to: { llmCheapModel: 'other' } },
  llmModel: { to: { llmModel: 'other' } },
  logLevel: { to: { logLevel: 'debug' } },
  memory: { to: { memory: example.memory } },
  metrics: { to: { metrics: false } },
  multiTenant: { to: { multiTenant: true } },
  openSearchMaxOcu: { to: { openSearchMaxOcu: 8 } },
  operator: { to: { operator: example.operator } },
  removal: { to: { removal: 'destroy' } },
  rendererLayer: { to: { rendererLayer: arn('lambda', 'layer:helm:2') } },
  requestsPerSecond: { to: { requestsPerSecond: 70 } },
  reservedConcurrency: { to: { reservedConcurrency: example.reservedConcurrency } },
  securityGroups: {
    given: withVpc,
    to: (stack) => ({ securityGroups: [SecurityGroup.fromSecurityGroupId(stack, 'Group', 'sg-1')] }),
  },
  start: { to: { start: 'latest' } },
  tenant: { to: { tenant: 'acme' } },
  tokenOrigin: { given: withIssuer, to: { tokenOrigin: 'https://token.example.com' } },
  vpc: { to: withVpc },
  vpcChannels: { given: withVpc, to: { vpcChannels: true } },
  vpcSubnets: { given: withVpc, to: { vpcSubnets: { availabilityZones: ['eu-west-1a'] } } },
  webSocketEndpoint: { to: { webSocketEndpoint: 'http://localhost/{api}/live' } },
  webSocketLogs: { to: { webSocketLogs: 'on' } },
};

const deployments = new Map<Props, Synthesized>();

test.each(Object.entries(changes))(
  'a change of %s replaces or removes only what the user is asked about',
  async (_, { given = first, to, loses = [] }) => {
    const before = deployments.get(given) ?? render(given);
    deployments.set(given, before);
    const after = render(given, to);
    expect(after.resources).not.toEqual(before.resources);
    const aboutResources = (await listChangesToConfirm(before, after)).filter((line) => line.startsWith('The '));
    expect(aboutResources.map((line) => line.replace(/[0-9A-F]{8}\b|:.*/g, ''))).toEqual(loses);
  },
);

/** Whether CloudFormation must update one resource before another, because of references or `DependsOn`. */
function dependsOn(resources: Synthesized['resources'], id: string, other: string, seen = new Set<string>()): boolean {
  if (id === other) return true;
  if (seen.has(id)) return false;
  seen.add(id);
  const references = JSON.stringify(resources[id] ?? {}).matchAll(/"(?:Ref":|Fn::GetAtt":\[)"(\w+)"/g);
  const direct = [...references].map(([, name = '']) => name).concat(resources[id]?.DependsOn as string[]);
  return direct.some((name) => dependsOn(resources, name, other, seen));
}

const importKey = (name: string) => (stack: Stack) => ({
  key: Key.fromKeyArn(stack, 'Key', arn('kms', `key/${name}`)),
});
const createKey = (id: string) => (stack: Stack) => ({ key: new Key(stack, id) });

test.each<[string, Props, Props, string]>([
  ["the stack's key with an imported one", {}, importKey('new'), 'key/new'],
  ['an imported key with another', importKey('old'), importKey('new'), 'key/new'],
  ["an imported key with the stack's", importKey('old'), {}, '["DeploymentKey'],
  ['a key of the app with another', createKey('OldKey'), createKey('NewKey'), '["NewKey'],
])('CloudFormation itself refuses to replace %s, before anything uses the new key', (_, from, to, newKey) => {
  const [before, after] = [render(from).resources, render(to).resources];
  // CloudFormation cannot replace a resource that keeps a custom name.
  const refused = fullDiff({ Resources: before }, { Resources: after }).resources.filter(
    (change) =>
      change?.changeImpact === 'WILL_REPLACE' &&
      change.newProperties?.ManagedPolicyName !== undefined &&
      change.newProperties.ManagedPolicyName === change.oldProperties?.ManagedPolicyName,
  ).logicalIds;
  expect(refused).toHaveLength(1);
  const users = Object.keys(after).filter((id) => JSON.stringify(after[id]).includes(newKey));
  expect(users.length).toBeGreaterThan(20);
  expect(users.filter((id) => !dependsOn(after, id, String(refused[0])))).toEqual([]);
});

test('the description that locks the key stays the same, or no deployed stack could be upgraded', () => {
  expect(Object.entries(render(importKey('1')).resources).find(([id]) => id.startsWith('KeyLock'))).toMatchObject([
    expect.stringMatching(/^KeyLockPolicy/),
    { Properties: { Description: `Provided key ${arn('kms', 'key/1')}` } },
  ]);
});

test('a tag of the app or the stack replaces no resource of any type, and a stack tag causes a warning', () => {
  const config = 'deployments/example.ts';
  const app = createTestApp({ 'mendgate:config': config });
  createStack(app, first.code).addStackTag('Release', '2');
  Tags.of(app).add('CostCenter', '42');
  // Without the feature flag explicitStackTags, every tag of the app reaches the stack in this way.
  Tags.of(app).add('Team', 'ops', { includeResourceTypes: ['aws:cdk:stack'] });
  const { template, messages } = app.synth().getStackByName('mendgate');
  expect(messages.map(({ entry }) => entry.data)).toContainEqual(expect.stringContaining('tags (Release, Team)'));
  const { resources } = fullDiff(synthesizeStack({ config }).template, template);
  expect(resources.filter((change) => change?.changeImpact !== 'WILL_UPDATE').logicalIds).toEqual([]);
  const [group] = findResources(template, 'AWS::OpenSearchServerless::CollectionGroup');
  expect(group?.[1].Properties.Tags).toEqual([{ Key: 'CostCenter', Value: '42' }]);
});

test('a replacement by a new release needs a confirmation too, even if it only follows from a reference', async () => {
  const build = (name: string) => ({
    Name: { Type: 'AWS::SSM::Parameter', Properties: { Name: name } },
    Files: { Type: 'AWS::S3::Bucket', Properties: { BucketName: { Ref: 'Name' } }, UpdateReplacePolicy: 'Retain' },
    Items: { Type: 'AWS::DynamoDB::Table', Properties: { KeySchema: [{ AttributeName: name, KeyType: 'HASH' }] } },
  });
  expect(await listReplacements(build('a'), build('b'))).toEqual([
    expect.stringContaining('The bucket Files is replaced, and the old one is kept: BucketName changes'),
    expect.stringContaining('The table Items is replaced, and the old one is deleted: KeySchema changes'),
  ]);
});
