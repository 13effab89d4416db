// @module-tag slow
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { DeployContext, InvalidContextError, readContext } from '../../../lib/context.ts';
import { readText } from '../../support/source-files.ts';

const parseContext = (values: Readonly<Record<string, unknown>>) =>
  readContext(Object.fromEntries(Object.entries(values).map(([name, value]) => [`mendgate:${name}`, value])));

test('applies defaults and ignores unrelated keys', () => {
  expect(readContext({ '@aws-cdk/core:anything': true, 'aws:cdk:x': 1 })).toEqual({
    stack: 'mendgate',
    tenant: 'default',
    skipChecks: [],
    multiTenant: false,
    logLevel: 'info',
    metrics: true,
    clusters: [],
    awsRegions: [],
    awsActions: {},
    awsEvidence: [],
    awsExecutionErrors: true,
    awsLogGroups: [
      '/aws/lambda/*',
      '/aws/rds/*',
      '/aws/ecs/*',
      '/ecs/*',
      '/aws/containerinsights/*/application',
      '/aws/otel/containerinsights/*/application',
    ],
    llm: 'bedrock',
    embeddings: 'bedrock',
    openSearchMaxOcu: 2,
    alertConcurrency: 20,
    jobConcurrency: 2,
    reservedConcurrency: {},
    memory: {},
    requestsPerSecond: 200,
    protect: false,
    removal: 'retain',
    start: 'alias',
    defaultConfig: '/opt/default-config',
    webSocketLogs: 'off',
  });
});

test('accepts clusters as a JSON string or an array', () => {
  const clusters = [{ kind: 'eks', id: 'prod-eu' }];
  expect(parseContext({ clusters: JSON.stringify(clusters) }).clusters).toEqual(clusters);
  expect(parseContext({ clusters }).clusters).toEqual(clusters);
});

test('accepts a sender that matches the SES identity or its domain', () => {
  for (const emailIdentity of ['ops@mail.example.com', 'mail.example.com', 'Example.com', undefined])
    expect(
      parseContext({ emailFrom: 'ops@mail.example.com', ...(emailIdentity && { emailIdentity }) }).emailIdentity,
    ).toBe(emailIdentity);
});

describe('invalid context', () => {
  test.each<[Record<string, unknown>, RegExp]>([
    [{ stack: '1st' }, /mendgate:stack: must be a letter/],
    [{ stack: 'x'.repeat(33) }, /mendgate:stack/],
    [{ tenant: 'Acme Corp' }, /mendgate:tenant: must be 1 to 63 lowercase/],
    [{ tenant: 'a#b' }, /mendgate:tenant/],
    [{ tenant: 7 }, /mendgate:tenant/],
    [{ clusters: '[{' }, /mendgate:clusters: invalid JSON/],
    [{ clusters: '{}' }, /mendgate:clusters/],
    [{ clusters: [{ kind: 'gke', id: 'a' }] }, /mendgate:clusters\[0\]\.kind/],
    [{ clusters: [{ kind: 'eks', id: 'a', regio: 'x' }] }, /mendgate:clusters\[0\].*regio/],
    [{ clusters: [{ kind: 'eks', id: 'a', region: 'Frankfurt' }] }, /mendgate:clusters\[0\]\.region/],
    [
      { clusters: [{ kind: 'eks', id: 'a.b' }] },
      /mendgate:clusters\[0\]\.name: the id is not a valid EKS cluster name/,
    ],
    [{ clusters: [{ kind: 'kubeconfig', id: 'a', path: 'here', reader: 'r' }] }, /clusters\[0\]\.path/],
    [
      { clusters: [{ kind: 'kubeconfig', id: 'a', secret: 'webhook.a', reader: 'r' }] },
      /clusters\[0\]\.secret: must have the form cluster\./,
    ],
    [{ clusters: [{ kind: 'kubeconfig', id: 'a', secret: 'cluster.*', reader: 'r' }] }, /clusters\[0\]\.secret/],
    [
      { clusters: [{ kind: 'kubeconfig', id: 'a', reader: 'r' }] },
      /clusters\[0\]\.path: specify exactly one of path and secret/,
    ],
    [
      { clusters: [{ kind: 'kubeconfig', id: 'a', path: '/a', secret: 'cluster.a', reader: 'r' }] },
      /clusters\[0\]\.path: specify exactly one of path and secret/,
    ],
    [
      {
        clusters: [
          { kind: 'eks', id: 'a' },
          { kind: 'eks', id: 'a' },
        ],
      },
      /clusters\[1\]\.id: duplicate cluster ID a/,
    ],
    [{ issuer: 'https://login.example.com' }, /mendgate:audience: .*together/],
    [{ audience: 'mendgate' }, /mendgate:issuer: .*together/],
    [{ issuer: 'http://login.example.com', audience: 'a' }, /mendgate:issuer: must be an HTTPS/],
    [{ issuer: 'login.example.com', audience: 'a' }, /mendgate:issuer/],
    [{ operator: 'nonexistent' }, /mendgate:operator/],
    [{ clusters: [{ kind: 'eks', id: 'a', region: 'eu-west-1' }] }, /mendgate:region: is required/],
    [
      { domain: { name: 'a.example.com', certificateArn: 'arn:aws:acm:eu-west-1:111122223333:certificate/a' } },
      /certificateArn: .*us-east-1/,
    ],
    [{ reservedConcurrency: { apl: 5 } }, /mendgate:reservedConcurrency.*apl/],
    [{ emailFrom: 'example.com' }, /mendgate:emailFrom/],
    [{ emailIdentity: 'example.com' }, /mendgate:emailFrom: .*domain/],
    [
      { emailFrom: 'a@example.com', emailIdentity: 'example' },
      /mendgate:emailIdentity: must be an email address or a domain/,
    ],
    [{ emailFrom: 'a@example.com', emailIdentity: 'b@example.com' }, /mendgate:emailIdentity/],
    [{ emailFrom: 'a@notexample.com', emailIdentity: 'example.com' }, /mendgate:emailIdentity/],
    [{ removal: 'delete' }, /mendgate:removal/],
    [{ start: 'now' }, /mendgate:start/],
    [{ webSocketLogs: 'yes' }, /mendgate:webSocketLogs/],
    [
      { webSocketEndpoint: 'http://127.0.0.1:4566/live' },
      /mendgate:webSocketEndpoint: must be a URL that contains \{api\}/,
    ],
    [{ webSocketEndpoint: 'http://127.0.0.1:4566/{api}/live/' }, /mendgate:webSocketEndpoint/],
    [{ cluster: 'a' }, /mendgate:cluster is unknown; valid keys: .*mendgate:clusters/],
    [{ constructor: 'a' }, /mendgate:constructor is unknown/],
  ])('%j', (values, expectedMessage) => {
    expect(() => parseContext(values)).toThrow(InvalidContextError);
    expect(() => parseContext(values)).toThrow(expectedMessage);
    expect(() => parseContext(values)).toThrow(/docs\/reference\/aws-deployment\.md/);
  });

  test('reports all problems together', () => {
    expect(() => parseContext({ tenant: '!', removal: '?' })).toThrow(/mendgate:tenant[\s\S]*mendgate:removal/);
  });
});

test('throws only InvalidContextError for arbitrary input', async () => {
  const names = fc.oneof(fc.constantFrom(...Object.keys(DeployContext.shape)), fc.string({ maxLength: 12 }));
  await fc.assert(
    fc.property(fc.dictionary(names, fc.oneof(fc.anything(), fc.json(), fc.string())), (values) => {
      try {
        expect(parseContext(values).stack).toMatch(/^[A-Za-z]/);
      } catch (error) {
        if (!(error instanceof InvalidContextError)) throw error;
      }
    }),
    { numRuns: 500 },
  );
});

test('every context key is documented', () => {
  const guide = readText('docs/reference/aws-deployment.md');
  expect(Object.keys(DeployContext.shape).filter((name) => !guide.includes(`| \`${name}\` |`))).toEqual([]);
});
