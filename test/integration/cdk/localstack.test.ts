// @module-tag slow
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { readContext } from '../../../lib/context.ts';
import { findResources, listStatements, synthesizeStack, type Template } from '../../support/cdk.ts';

const localStack = { siteUrl: 'http://127.0.0.1:1', callbackUrl: 'http://172.17.0.1:2/a', architecture: 'x86_64' };
const shared = {
  account: '000000000000',
  region: 'us-east-1',
  issuer: 'http://127.0.0.1:3',
  audience: 'console',
  emailFrom: 'mendgate@example.com',
  start: 'latest',
  openSearch: 'off',
};
const synthesizeProfile = () => synthesizeStack({ ...shared, localStack });
const synthesizeBoth = () => [synthesizeProfile().template, synthesizeStack(shared).template] as const;
const listTypes = (template: Template) => new Set(Object.values(template.Resources).map(({ Type }) => Type));
const listFunctions = (template: Template) =>
  findResources(template, 'AWS::Lambda::Function').filter(([id]) => id.startsWith('Functions'));

describe('the LocalStack profile', () => {
  test.each([
    'SQS::Queue',
    'DynamoDB::Table',
    'StepFunctions::StateMachine',
    'Lambda::EventSourceMapping',
    'Events::Rule',
  ])('has the same %s resources as a real deployment', (type) => {
    const [profile, real] = synthesizeBoth().map((template) => findResources(template, `AWS::${type}`));
    expect(profile).not.toEqual([]);
    expect(profile).toEqual(real);
  });

  test('has the same functions, except for their packaging and the addresses of the stand-ins', () => {
    const [profile, real] = synthesizeBoth().map((template) =>
      listFunctions(template).map(([id, { Properties }]) => {
        const { Architectures, Code, Layers, Environment, Runtime, ...settings } = Properties;
        const { DEFAULT_CONFIG, CLUSTERS_FILE, SITE_URL, WEBSOCKET_ENDPOINT, ...rest } = Environment.Variables;
        return [id, settings, Object.entries(rest).filter(([name]) => !name.startsWith('AWS_ENDPOINT_URL_'))];
      }),
    );
    expect(profile).not.toEqual([]);
    expect(profile).toEqual(real);
  });

  test('omits only the resource types that the open source edition lacks', () => {
    const [profile, real] = synthesizeBoth();
    const omitted = [...listTypes(real)].filter((type) => !listTypes(profile).has(type));
    // The nested stack has only the routes of API Gateway.
    const lacking = /ApiGatewayV2|CloudFormation::Stack|CloudFront|SES|LayerVersion|Dashboard|MetricFilter|Custom::/;
    expect(omitted.filter((type) => !lacking.test(type))).toEqual([]);
    expect([...listTypes(profile)].filter((type) => lacking.test(type))).toEqual([]);
  });

  test('needs no file, architecture or runtime that a container lacks', () => {
    const { template, outdir } = synthesizeProfile();
    for (const [, { Properties }] of listFunctions(template)) {
      const asset = `asset.${Properties.Code.S3Key.replace('.zip', '')}`;
      expect(existsSync(join(outdir, asset, Properties.Environment.Variables.DEFAULT_CONFIG, 'policy.json'))).toBe(
        true,
      );
      expect(existsSync(join(outdir, asset, Properties.Environment.Variables.CLUSTERS_FILE ?? ''))).toBe(true);
      expect(Properties.Architectures).toEqual(['x86_64']);
      expect(Properties.Runtime).toBe('nodejs24.x');
    }
  });

  test.each([undefined, '111122223333'])('is rejected for account %s', (account) => {
    const entries = Object.entries({ ...shared, localStack, account }).map(([key, value]) => [
      `mendgate:${key}`,
      value,
    ]);
    expect(() => readContext(Object.fromEntries(entries))).toThrow('mendgate:localStack: cannot be deployed to AWS');
  });

  test('has a template that CloudFormation rejects in a real account, as has any for an emulator', () => {
    const Assert = { 'Fn::Equals': [{ Ref: 'AWS::AccountId' }, '000000000000'] };
    for (const template of synthesizeBoth())
      expect(template).toMatchObject({ Rules: { LocalStackOnly: { Assertions: [{ Assert }] } } });
  });
});

test('openSearch: off leaves no collection, permission or endpoint', () => {
  const { template } = synthesizeStack(shared);
  expect(JSON.stringify([template.Resources, template.Outputs])).not.toMatch(/opensearch/i);
  expect(listStatements(template).filter(({ statement }) => /\b(aoss|es):/.test(String(statement.Action)))).toEqual([]);
});
