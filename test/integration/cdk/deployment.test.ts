// @module-tag slow
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readContext } from '../../../lib/context.ts';
import {
  clusterIdentities,
  getClusterRoleArn,
  getIdentityName,
  maxClusterConfigLength,
  parseClusterIds,
} from '../../../src/contracts/deployment/clusters.ts';
import { findResources, synthesizeStack, type Template } from '../../support/cdk.ts';

const config = 'deployments/example.ts';
const synthesize = () => synthesizeStack({ config, alertConcurrency: '7' });
const list = (type: string, template = synthesize().template) =>
  findResources(template, `AWS::${type}`).map(([, { Properties }]) => Properties);
const getFunction = (id: string) => list('Lambda::Function').find((item) => item.FunctionName === `mendgate-${id}`);

test.each([
  ['deployments/absent.ts', /Cannot load deployments\/absent\.ts/],
  ['lib/paths.ts', /default export .* "account" and "region"/],
])('rejects the file %s', (file, message) => {
  expect(() => readContext({ 'mendgate:config': file })).toThrow(message);
});

test('a file turns on protection, and nothing blocks a rollback without it', () => {
  const findProtection = (template: Template) =>
    JSON.stringify(template).match(/"DeletionProtection\w*":(true|"ACTIVE")/g);
  expect(synthesize().stack.terminationProtection).toBe(true);
  expect(findProtection(synthesize().template)).toHaveLength(3);
  expect(readContext({ 'mendgate:config': config, 'mendgate:protect': 'false' }).protect).toBe(false);
  const { template } = synthesizeStack();
  expect(findProtection(template)).toBeNull();
  const retained = Object.values(template.Resources).filter(({ DeletionPolicy }) => DeletionPolicy === 'Retain');
  // Versions are deleted with their state machine.
  expect(retained.filter(({ Type }) => !Type.endsWith('StateMachineVersion'))).toEqual([]);
});

test("a cluster that names the stack's own Region gets access entries", () => {
  expect(list('EKS::AccessEntry').map(({ ClusterName }) => ClusterName)).toEqual(Array(3).fill('prod-eu'));
});

test.each(clusterIdentities)('another account trusts exactly the functions with the %s identity', (identity) => {
  const folder = join(synthesize().outdir, 'assembly-mendgate-eu-west-1-access-444455556666-us-west-2');
  const [file = ''] = globSync(join(folder, '*.template.json'));
  const access = JSON.parse(readFileSync(file, 'utf8'));
  const { CLUSTERS, CLUSTER_ROLES } = getFunction('executor')?.Environment.Variables ?? {};
  const arn = getClusterRoleArn(CLUSTER_ROLES, JSON.parse(CLUSTERS)[1], identity);
  const role = list('IAM::Role', access).find(({ RoleName }) => arn === `arn:aws:iam::444455556666:role/${RoleName}`);
  const path = `/mendgate/eu-west-1/${getIdentityName(identity)}/`;
  const Condition = { ArnLike: { 'aws:PrincipalArn': `arn:aws:iam::111122223333:role${path}*` } };
  expect(role?.AssumeRolePolicyDocument.Statement).toMatchObject([
    { Action: 'sts:AssumeRole', Condition },
    { Action: 'sts:SetSourceIdentity', Condition },
  ]);
  const callers = list('IAM::Role').filter((item) => JSON.stringify(item).includes(`"${arn}"`));
  expect(callers).not.toEqual([]);
  expect(callers).toEqual(list('IAM::Role').filter(({ Path }) => Path === path));
  expect(list('EKS::AccessEntry', access)).toHaveLength(3);
  expect(access.Parameters).toBeUndefined();
});

test('`cdk deploy` needs no stack name, although there is an access stack', () => {
  const { artifacts } = JSON.parse(readFileSync(join(synthesize().outdir, 'manifest.json'), 'utf8'));
  expect(Object.keys(artifacts).filter((id) => artifacts[id].type === 'aws:cloudformation:stack')).toEqual([
    'mendgate',
  ]);
});

test('the custom domain is used for TLS, DNS, sign-in and links', () => {
  expect(list('CloudFront::Distribution')[0]?.DistributionConfig).toMatchObject({
    Aliases: ['mendgate.example.com'],
    ViewerCertificate: { MinimumProtocolVersion: 'TLSv1.2_2021' },
  });
  expect(list('Route53::RecordSet').map(({ Type }) => Type)).toEqual(['A', 'AAAA']);
  expect(list('Cognito::UserPoolClient')[0]?.CallbackURLs).toContain('https://mendgate.example.com/sign-in');
  expect(getFunction('sweeper')?.Environment.Variables.SITE_URL).toBe('https://mendgate.example.com');
});

test.each(['Function', 'OriginAccessControl', 'ResponseHeadersPolicy'])(
  'the name of a CloudFront %s has the Region',
  (type) => {
    const names = list(`CloudFront::${type}`).map((item) => item.Name ?? item[`${type}Config`].Name);
    expect(names).not.toEqual([]);
    for (const name of names) expect(name).toContain('eu-west-1');
  },
);

test('applies concurrency limits', () => {
  expect(getFunction('cluster-reader')?.ReservedConcurrentExecutions).toBe(100);
  expect(list('Lambda::EventSourceMapping').map((item) => item.ScalingConfig?.MaximumConcurrency)).toContain(7);
});

test('stays within size limits that emulators do not enforce', () => {
  // A reference is replaced with a value as long as a typical ARN.
  const measure = (document: unknown) =>
    JSON.stringify(document ?? '', (_, value) => (value?.Ref || value?.['Fn::GetAtt'] ? 'x'.repeat(120) : value))
      .length;
  for (const role of list('IAM::Role')) {
    expect(measure(role.Policies)).toBeLessThan(10_240);
    expect(measure(role.AssumeRolePolicyDocument)).toBeLessThan(2_048);
  }
  for (const { Environment } of list('Lambda::Function')) {
    const { CLUSTERS, CLUSTER_IDS: _, ...others } = Environment?.Variables ?? {};
    expect(measure(others) + (CLUSTERS ? maxClusterConfigLength : 0)).toBeLessThan(4_096);
  }
});

test('the alert consumer can tell clusters apart by EKS name, account and Region', () => {
  const { CLUSTER_IDS, ACCOUNT_ID } = getFunction('alert-consumer')?.Environment.Variables ?? {};
  expect(parseClusterIds(CLUSTER_IDS, { account: ACCOUNT_ID, region: 'eu-west-1' }).slice(0, 2)).toMatchObject([
    { eks: { name: 'prod-eu', account: '111122223333', region: 'eu-west-1' } },
    { eks: { account: '444455556666', region: 'us-west-2' } },
  ]);
});

test('rejects a default cluster that is not configured', () => {
  expect(() => readContext({ 'mendgate:config': config, 'mendgate:defaultCluster': 'none' })).toThrow(
    /defaultCluster: must be the ID of one of/,
  );
});

test('only functions with the reader identity can read the credential of an evidence source', () => {
  const paths = list('IAM::Role')
    .filter((role) => JSON.stringify(role).includes('mendgate/cluster.metal.prometheus-'))
    .map(({ Path }) => Path);
  expect(new Set(paths)).toEqual(new Set(['/mendgate/eu-west-1/reader/']));
});

test("an EKS cluster's reader role may read CloudWatch unless its evidence omits it", () => {
  const findReader = (template: Template) =>
    JSON.stringify(list('IAM::Role', template).find(({ Description }) => Description?.startsWith('Mendgate reader:')));
  expect(findReader(synthesize().template)).toContain('cloudwatch:GetMetricData');
  const clusters = JSON.stringify([{ kind: 'eks', id: 'a', evidence: [{ type: 'prometheus', url: 'https://a' }] }]);
  expect(findReader(synthesizeStack({ clusters }).template)).not.toContain('cloudwatch:');
});

test('says what replaces the option prometheus', () => {
  const clusters = JSON.stringify([{ kind: 'eks', id: 'a', prometheus: { url: 'https://a' } }]);
  expect(() => readContext({ 'mendgate:clusters': clusters })).toThrow(
    "replace it with evidence: [{ type: 'prometheus'",
  );
});
