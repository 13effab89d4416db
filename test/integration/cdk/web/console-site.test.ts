// @module-tag slow
import { runInNewContext } from 'node:vm';
import { beforeAll, describe, expect, test } from 'vitest';
import { rewriteFunctionCode } from '../../../../lib/web/console-site.ts';
import { routes } from '../../../../src/contracts/api/routes/registry.ts';
import { buildConsoleHeaders, consolePaths } from '../../../../src/shared/deployment/console.ts';
import {
  findResources,
  getLogicalId,
  type Resource,
  renderValue,
  synthesizeStack,
  type Template,
  toArray,
} from '../../../support/cdk.ts';

let template: Template;
let externalIssuerTemplate: Template;
beforeAll(() => {
  ({ template } = synthesizeStack());
  externalIssuerTemplate = synthesizeStack({
    issuer: 'https://login.example.com/realms/x',
    audience: 'mendgate',
    tokenOrigin: 'https://tokens.example.com',
  }).template;
});
const findResource = (source: Template, type: string, id: RegExp): Resource => {
  const found = findResources(source, type).find(([name]) => id.test(name));
  if (found === undefined) throw new Error(`no ${type} ${id}`);
  return found[1];
};
const distribution = () =>
  findResource(template, 'AWS::CloudFront::Distribution', /^Cdn/).Properties.DistributionConfig;

describe('console bucket', () => {
  test('is private, requires TLS and is readable only by CloudFront', () => {
    const bucket = findResource(template, 'AWS::S3::Bucket', /^ConsoleSite/);
    expect(bucket.Properties.PublicAccessBlockConfiguration).toEqual({
      BlockPublicAcls: true,
      BlockPublicPolicy: true,
      IgnorePublicAcls: true,
      RestrictPublicBuckets: true,
    });
    const statements = findResource(template, 'AWS::S3::BucketPolicy', /^ConsoleSite/).Properties.PolicyDocument
      .Statement;
    const allowed = toArray<{ Effect: string; Action: unknown; Principal: unknown; Condition: unknown }>(
      statements,
    ).filter(({ Effect: Operation }) => Operation === 'Allow');
    expect(allowed).toEqual([
      expect.objectContaining({ Action: 's3:GetObject', Principal: { Service: 'cloudfront.amazonaws.com' } }),
    ]);
    expect(JSON.stringify(allowed[0]?.Condition)).toContain('AWS:SourceArn');
    expect(JSON.stringify(statements)).toContain('"aws:SecureTransport":"false"');
  });

  test('has an uploader with access only to the bucket and its log group', () => {
    const role = findResource(template, 'AWS::IAM::Role', /^ConsoleSite/).Properties.Policies[0].PolicyDocument
      .Statement;
    const permissions = toArray<{ Action: string | string[]; Resource: unknown }>(role).flatMap(
      ({ Action, Resource }) =>
        toArray(Action).map(
          (action) => `${action} ${renderValue(Resource).replace(/\{ConsoleSite(\w+?)[0-9A-F]{8}\.Arn\}/, '$1')}`,
        ),
    );
    expect(permissions.toSorted()).toEqual([
      'logs:CreateLogStream Logs',
      'logs:PutLogEvents Logs',
      's3:DeleteObject Bucket/*',
      's3:ListBucket Bucket',
      's3:PutObject Bucket/*',
    ]);
    const files = findResource(template, 'Custom::ConsoleFiles', /^ConsoleSite/);
    expect(files.Properties.Hash).toMatch(/^[0-9a-f]{64}$/);
    expect(getLogicalId(files.Properties.ServiceToken)).toMatch(/^ConsoleSiteFunction/);
  });
});

describe('CloudFront distribution', () => {
  test('routes console paths to S3 and API paths to API Gateway', () => {
    const { DefaultCacheBehavior, CacheBehaviors, Origins } = distribution();
    const findOrigin = (id: string) => Origins.find(({ Id }: { Id: string }) => Id === id);
    expect(findOrigin(DefaultCacheBehavior.TargetOriginId)).toHaveProperty('OriginAccessControlId');
    expect(DefaultCacheBehavior.AllowedMethods ?? ['GET', 'HEAD']).toEqual(['GET', 'HEAD']);
    const patterns = (CacheBehaviors as { PathPattern: string }[]).map(
      ({ PathPattern }) => new RegExp(`^${PathPattern.replaceAll('*', '.*')}$`),
    );
    for (const { path } of routes)
      expect(
        patterns.some((pattern) => pattern.test(path.replace(/:\w+/g, 'x'))),
        path,
      ).toBe(true);
    for (const path of consolePaths)
      expect(
        patterns.some((pattern) => pattern.test(path.replace(/:\w+/g, 'x'))),
        path,
      ).toBe(false);
  });

  test('sets the same security headers as local mode', () => {
    const { ResponseHeadersPolicyConfig: policy } = findResource(
      template,
      'AWS::CloudFront::ResponseHeadersPolicy',
      /^ConsoleSite/,
    ).Properties;
    const { SecurityHeadersConfig: security } = policy;
    const headers: Record<string, string> = {
      'x-frame-options': security.FrameOptions.FrameOption,
      'x-content-type-options': security.ContentTypeOptions === undefined ? '' : 'nosniff',
      'referrer-policy': security.ReferrerPolicy.ReferrerPolicy,
      ...Object.fromEntries(
        policy.CustomHeadersConfig.Items.map(({ Header, Value }: { Header: string; Value: string }) => [Header, Value]),
      ),
    };
    const { 'content-security-policy': expected, ...others } = buildConsoleHeaders();
    expect(headers).toEqual(others);
    const csp = renderValue(security.ContentSecurityPolicy.ContentSecurityPolicy);
    expect(csp.replace(/connect-src [^;]+/, "connect-src 'self'")).toBe(expected);
    expect(csp).toMatch(/connect-src 'self' https:\/\/cognito-idp\.\S+ https:\/\/\S+\.auth\.\S+;/);
  });

  test('allows an external issuer and its token endpoint in connect-src', () => {
    const { SecurityHeadersConfig } = findResource(
      externalIssuerTemplate,
      'AWS::CloudFront::ResponseHeadersPolicy',
      /^ConsoleSite/,
    ).Properties.ResponseHeadersPolicyConfig;
    expect(SecurityHeadersConfig.ContentSecurityPolicy.ContentSecurityPolicy).toContain(
      "connect-src 'self' https://login.example.com https://tokens.example.com;",
    );
  });
});

describe('rewrite function', () => {
  const rewrite = (uri: string): { uri?: string; statusCode?: number } =>
    runInNewContext(`${rewriteFunctionCode}; handler({ request: { uri } })`, { uri }) as { uri?: string };

  test.each([...consolePaths.map((path) => path.replace(/:\w+/g, '01KTEST')), '/incidents/'])(
    'rewrites %s to index.html',
    (path) => {
      expect(rewrite(path)).toEqual({ uri: '/index.html' });
    },
  );

  test.each(['/docs', '/docs/', '/api/docs', '/api/redoc'])('%s serves the API docs page', (path) => {
    expect(rewrite(path)).toEqual({ uri: '/docs.html' });
  });

  test.each(['/assets/index-Ab_1-x.js', '/index.html', '/first-paint.js', '/icon.svg'])('passes %s through', (path) => {
    expect(rewrite(path)).toEqual({ uri: path });
  });

  test.each([
    '/owner.token',
    '/assets/a/b.js',
    '/assets/..%2fx',
    '/.vite/manifest.json',
    `/incidents/${'x'.repeat(300)}`,
  ])('returns 404 for %s', (path) => {
    expect(rewrite(path).statusCode).toBe(404);
  });

  test('fits the CloudFront Functions size limit', () => {
    expect(rewriteFunctionCode.length).toBeLessThan(10_000);
  });
});
