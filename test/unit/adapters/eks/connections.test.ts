import { createServer } from 'node:http';
import * as fc from 'fast-check';
import { describe, expect, onTestFinished, test } from 'vitest';
import { toStsName } from '../../../../src/adapters/aws/assume-role.ts';
import { createEksConnector } from '../../../../src/adapters/eks/connections.ts';
import { createKubernetesClusters } from '../../../../src/adapters/kubernetes/clusters.ts';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import type { ClusterConfigOf } from '../../../../src/contracts/deployment/clusters.ts';
import { startFakeAws } from '../../../support/fakes/fake-eks.ts';

const roleArn = (identity: string) => `arn:aws:iam::111122223333:role/mendgate-us-east-1-${identity}`;
const config: ClusterConfigOf<'eks'> = {
  kind: 'eks',
  id: 'prod-eu',
  name: 'prod',
  region: 'eu-central-1',
  reader: roleArn('reader'),
  executor: roleArn('executor'),
};
const authority = '-----BEGIN CERTIFICATE-----\nof the cluster\n-----END CERTIFICATE-----\n';
const prod = { endpoint: 'https://ABC.gr7.eu-central-1.eks.amazonaws.com', authority };
const minutes = (count: number): number => count * 60_000;

type FakeAwsOptions = Partial<Parameters<typeof startFakeAws>[0]>;
async function setUp(overrides: FakeAwsOptions = {}) {
  const aws = await startFakeAws({ roles: [roleArn('reader'), roleArn('executor')], clusters: { prod }, ...overrides });
  onTestFinished(() => aws.close());
  let at = Date.parse('2026-11-24T11:50:36.789Z');
  const connect = createEksConnector({ sts: aws.sts, eksEndpoint: aws.endpoint, now: () => at });
  const open = (identity: 'reader' | 'executor' = 'reader', attribution?: { session: string; approver?: string }) =>
    connect(config, identity, attribution);
  const advance = (millis: number): void => {
    at += millis;
  };
  const getToken = async (connection: Awaited<ReturnType<typeof connect>>, fresh = false): Promise<string> => {
    const { headers } = await connection.credentials(fresh);
    return String((headers as { authorization?: string }).authorization).replace('Bearer ', '');
  };
  return {
    aws,
    connect,
    open,
    advance,
    getToken,
    verifyToken: (token: string, name = 'prod') => aws.verifyToken(token, name, new Date(at)),
  };
}
const captureError = async (promise: Promise<unknown>): Promise<MendgateError> => {
  const thrown = await promise.then(
    () => new Error('expected an error'),
    (error: unknown) => error,
  );
  if (thrown instanceof MendgateError) return thrown;
  throw thrown;
};

test('the token identifies the role, cluster, session and approver', async () => {
  const { open, getToken, verifyToken, aws } = await setUp();
  const connection = await open('executor', { session: '01KAW0T0RE', approver: 'ada@example.com' });
  expect(connection.server).toBe(prod.endpoint);
  expect((await connection.credentials(false)).ca).toBe(authority);
  const token = await getToken(connection);
  expect(verifyToken(token)).toMatchObject({
    role: roleArn('executor'),
    name: '01KAW0T0RE',
    source: 'ada@example.com',
    seconds: 900,
  });
  expect(() => verifyToken(token, 'staging')).toThrow('signature');
  expect(aws.requests).toEqual(['sts', 'eks']);
});

test('omits the source identity without an approver and sanitizes names without collisions', async () => {
  const { open, aws } = await setUp();
  await open();
  await open('executor', { session: 'x'.repeat(70), approver: 'Ada Lovelace' });
  await open('executor', { session: 'x'.repeat(71), approver: 'Ada-Lovelace' });
  await open('executor', { session: 's', approver: 'é' });
  const names = aws.assumed().map(({ name, source }) => [name, source]);
  expect(names[0]).toEqual(['mendgate', undefined]);
  expect(names[2]?.[1]).toBe('Ada-Lovelace');
  for (const name of names.flat().slice(2)) expect(name).toMatch(/^[\w+=,.@-]{2,64}$/);
  expect(new Set(names.flat().slice(2)).size).toBe(6);
});

test('caches the token and endpoint for ten minutes', async () => {
  const { open, getToken, advance, verifyToken, aws } = await setUp();
  const connection = await open();
  const first = await getToken(connection);
  advance(minutes(10));
  expect(await getToken(connection)).toBe(first);
  advance(1);
  const [left, right] = await Promise.all([getToken(connection), getToken(connection)]);
  expect(left).toBe(right);
  expect(left).not.toBe(first);
  expect(verifyToken(left)).toMatchObject({ role: roleArn('reader') });
  await open('executor');
  expect(aws.requests).toEqual(['sts', 'eks', 'sts', 'sts', 'eks']);
  await open('reader', { session: 'another' });
  expect(aws.requests.at(-1)).toBe('sts');
});

test('refreshes a rejected token unless it was just created', async () => {
  const { open, getToken, advance } = await setUp();
  const connection = await open();
  const first = await getToken(connection);
  expect(await getToken(connection, true)).toBe(first);
  advance(5_001);
  const burst = await Promise.all(Array.from({ length: 16 }, () => getToken(connection, true)));
  expect(new Set(burst).size).toBe(1);
  expect(burst[0]).not.toBe(first);
});

describe('STS and EKS errors', () => {
  const failWith = (service: 'sts' | 'eks', status: number, code: string, times = 99) => ({
    fail: (requested: string, requestNumber: number) =>
      requested === service && requestNumber <= times ? { status, code } : undefined,
  });
  test.each<[string, FakeAwsOptions, string, RegExp, RegExp]>([
    ['the role cannot be assumed', { roles: [] }, 'Forbidden', /AccessDenied: not authorized/, /trust policy/],
    ['STS throttling', failWith('sts', 400, 'Throttling'), 'Throttled', /Throttling/, /again/],
    ['STS server error', failWith('sts', 503, 'ServiceUnavailable'), 'Unavailable', /reader/, /again/],
    [
      'expired function credentials',
      failWith('sts', 400, 'ExpiredTokenException'),
      'Unavailable',
      /Expired/,
      /credentials/,
    ],
    ['unknown cluster', { clusters: {} }, 'NotFound', /cluster prod in eu-central-1/, /region/],
    [
      'cluster missing from the IAM policy',
      failWith('eks', 403, 'AccessDeniedException'),
      'Forbidden',
      /AccessDenied/,
      /deploy/,
    ],
    ['EKS throttling', failWith('eks', 429, 'TooManyRequestsException'), 'Throttled', /TooMany/, /again/],
    ['EKS server error', failWith('eks', 500, 'ServerException'), 'Unavailable', /ServerException/, /again/],
    [
      'cluster still being created',
      { clusters: { prod: { status: 'CREATING' } } },
      'Unavailable',
      /is CREATING/,
      /ACTIVE/,
    ],
    ['non-JSON response', { fail: (it) => (it === 'eks' ? '<html>' : undefined) }, 'Unavailable', /SyntaxError/, /./],
    [
      'non-HTTPS endpoint',
      { clusters: { prod: { endpoint: 'http://a', authority } } },
      'Unavailable',
      /invalid response/,
      /./,
    ],
    [
      'oversized response',
      { fail: (it) => (it === 'eks' ? 'x'.repeat(2e6) : undefined) },
      'Unavailable',
      /1048576/,
      /./,
    ],
  ])('%s', async (_case, overrides, code, message, hint) => {
    const { open } = await setUp(overrides);
    const error = await captureError(open());
    expect([error.code, error.message, error.hint]).toEqual([
      code,
      expect.stringMatching(message),
      expect.stringMatching(hint),
    ]);
  });

  test('retries transient EKS errors and does not cache failures', async () => {
    const transient = await setUp(failWith('eks', 500, 'ServerException', 2));
    await transient.open();
    expect(transient.aws.requests).toEqual(['sts', 'eks', 'eks', 'eks']);
    const failing = await setUp(failWith('eks', 403, 'AccessDeniedException', 1));
    await captureError(failing.open());
    await failing.open();
  });

  test('EKS is unreachable', async () => {
    const { aws } = await setUp();
    const sts = aws.sts;
    const connect = createEksConnector({ sts, eksEndpoint: 'http://127.0.0.1:9' });
    const error = await captureError(connect(config, 'reader', undefined));
    expect([error.code, error.message]).toEqual(['Unavailable', expect.stringMatching(/prod/)]);
  });

  test('does not assume a role for an unconfigured identity', async () => {
    const { connect, aws } = await setUp();
    expect((await captureError(connect(config, 'dryRun', undefined))).code).toBe('Forbidden');
    expect(aws.requests).toEqual([]);
  });
});

test('recovers after a failed token refresh', async () => {
  let down = false;
  const { open, getToken, advance } = await setUp({
    fail: () => (down ? { status: 503, code: 'ServiceUnavailable' } : undefined),
  });
  const connection = await open();
  advance(minutes(11));
  down = true;
  expect((await captureError(getToken(connection))).code).toBe('Unavailable');
  down = false;
  expect(await getToken(connection)).toMatch(/^k8s-aws-v1\./);
});

test('a 401 suggests the missing access entry without leaking the token', async () => {
  const { aws, connect } = await setUp();
  const tokens = new Set<string>();
  const server = createServer((request, response) => {
    tokens.add(String(request.headers.authorization));
    const Status = { kind: 'Status', status: 'Failure', reason: 'Unauthorized', message: 'Unauthorized', code: 401 };
    response.writeHead(401, { 'content-type': 'application/json' }).end(JSON.stringify(Status));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void server.close());
  const address = server.address();
  const port = typeof address === 'object' && address !== null ? address.port : 0;
  const clusters = createKubernetesClusters(
    [config],
    { maxAttempts: 1 },
    {
      // Plain HTTP is enough to test the handling of a 401.
      eks: async (...requested) => ({ ...(await connect(...requested)), server: `http://127.0.0.1:${port}` }),
    },
  );
  const cluster = await clusters.open('prod-eu', 'executor', { session: 'p1' });
  const error = await captureError(cluster.list('Pod'));
  expect(error.code).toBe('Forbidden');
  expect(error.hint).toContain(
    `aws eks create-access-entry --region eu-central-1 --cluster-name prod --principal-arn ${roleArn('executor')} --kubernetes-groups mendgate:executors`,
  );
  expect(tokens.size).toBe(1);
  const serialized = JSON.stringify([error.message, error.hint, error.extra, error.stack]);
  for (const secret of [...tokens, ...aws.assumed().map((left) => left.sessionToken)]) {
    expect(serialized).not.toContain(secret.replace('Bearer ', ''));
    expect(serialized).not.toContain('k8s-aws-v1');
  }
});

test('throws only documented errors for any EKS response', { tags: ['slow'] }, async () => {
  let response: string | { status: number; code: string; message: string } = '';
  const { open } = await setUp({ fail: (service) => (service === 'eks' ? response : undefined) });
  const field = fc.oneof(fc.jsonValue(), fc.string(), fc.webUrl());
  const cluster = fc.record(
    { status: field, endpoint: field, certificateAuthority: fc.record({ data: field }, { requiredKeys: [] }) },
    { requiredKeys: [] },
  );
  const responses = fc.oneof(
    fc.string(),
    fc.json(),
    cluster.map((it) => JSON.stringify({ cluster: it })),
    fc.record({
      status: fc.integer({ min: 300, max: 599 }),
      code: fc.stringMatching(/^\w{1,30}$/),
      message: fc.string(),
    }),
  );
  const documentedCodes = ['Forbidden', 'NotFound', 'Unavailable', 'Contended', 'Internal'];
  const run = fc.property(responses, async (overrides) => {
    response = overrides;
    const thrown = await open('reader', { session: 'fuzz' }).then(
      () => undefined,
      (error: unknown) => error,
    );
    if (thrown !== undefined) expect(documentedCodes).toContain(thrown instanceof MendgateError ? thrown.code : thrown);
  });
  await fc.assert(run, { numRuns: 200 });
});

test('converts any name to a valid, distinct STS name', async () => {
  await fc.assert(
    fc.property(fc.string({ maxLength: 200 }), fc.string({ maxLength: 200 }), (left, right) => {
      for (const name of [left, right]) expect(toStsName(name)).toMatch(/^[\w+=,.@-]{2,64}$/);
      expect(toStsName(left) === toStsName(right)).toBe(left === right);
    }),
  );
});

test('a process waits for the API quota when it describes a cluster, and not when it reuses the description', async () => {
  const { aws } = await setUp();
  const acquired: string[][] = [];
  const quotas = { acquire: async (...api: string[]) => void acquired.push(api), async slowDown() {} };
  const connect = createEksConnector({ sts: aws.sts, eksEndpoint: aws.endpoint, openQuotas: () => quotas });
  await connect(config, 'reader', undefined);
  await connect(config, 'executor', undefined);
  expect(acquired).toEqual([['eks', 'DescribeCluster']]);
});
