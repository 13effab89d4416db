import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { type ErrorCode, MendgateError } from '../../../../src/contracts/common/errors.ts';
import type { ObjectRef } from '../../../../src/contracts/kubernetes/core.ts';
import type { Cluster } from '../../../../src/core/platform/ports/cluster.ts';
import { connectToFakeServer, deployment, type FakeResponse, status } from '../../../support/fakes/fake-api-server.ts';

const cart: ObjectRef = { kind: 'Deployment', namespace: 'shop', name: 'cart' };
const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'cart-try', namespace: 'shop' } };
const options = { dryRun: true, manager: 'mendgate' };
const calls = {
  list: (cluster: Cluster) => cluster.list('Pod', 'shop'),
  get: (cluster: Cluster) => cluster.get(cart),
  logs: (cluster: Cluster) =>
    cluster.logs({ namespace: 'shop', pod: 'cart-1', container: 'app', previous: false, lines: 10 }),
  patch: (cluster: Cluster) => cluster.patch(cart, [{ op: 'replace', path: '/spec/replicas', value: 2 }], options),
  create: (cluster: Cluster) => cluster.create(pod, options),
};
type Call = keyof typeof calls;

const details = { name: 'cart', kind: 'deployments' };
const rbac = 'deployments.apps "cart" is forbidden: User "mendgate-reader" cannot patch resource "deployments"';
const policy = `deployments.apps "cart" is forbidden: ValidatingAdmissionPolicy 'p' with binding 'p' denied request: no`;
const quota = 'pods "x" is forbidden: exceeded quota: q, requested: pods=1, used: pods=0, limited: pods=0';
const webhook = 'admission webhook "guard.example" denied the request: no latest tags';
const noDryRun = 'admission webhook "guard.example" does not support dry run';
const html = (code: number): FakeResponse => ({
  status: code,
  headers: { 'content-type': 'text/html' },
  body: '<html>',
});

// Messages from Kubernetes 1.36.
const table: [Call[], string, FakeResponse, ErrorCode][] = [
  [
    ['list', 'get', 'logs', 'patch', 'create'],
    'unauthenticated',
    status(401, 'Unauthorized', 'Unauthorized'),
    'Forbidden',
  ],
  [['list', 'get', 'logs', 'patch', 'create'], 'denied by RBAC', status(403, 'Forbidden', rbac, details), 'Forbidden'],
  [['list', 'get', 'patch', 'create'], 'denied by a gateway', html(403), 'Forbidden'],
  [['patch', 'create'], 'the dry-run policy', status(403, 'Forbidden', policy, details), 'Forbidden'],
  [['patch', 'create'], 'a validation policy', status(422, 'Invalid', policy, details), 'Unprocessable'],
  [['patch', 'create'], 'quota', status(403, 'Forbidden', quota, details), 'Unprocessable'],
  [['patch', 'create'], 'a webhook, 403', status(403, 'Forbidden', webhook), 'Unprocessable'],
  [['patch', 'create'], 'a webhook, 400', status(400, 'BadRequest', webhook), 'Unprocessable'],
  [['patch', 'create'], 'a webhook without dry run', status(400, 'BadRequest', noDryRun), 'Unprocessable'],
  [['patch'], 'gone', status(404, 'NotFound', 'deployments.apps "cart" not found', details), 'NotFound'],
  [
    ['create'],
    'no such namespace',
    status(404, 'NotFound', 'namespaces "shop" not found', { name: 'shop' }),
    'NotFound',
  ],
  [['list', 'get', 'patch'], 'kind not served', { status: 404, body: '404 page not found' }, 'Unavailable'],
  [
    ['list', 'get'],
    'resource not served',
    status(404, 'NotFound', 'could not find the requested resource'),
    'Unavailable',
  ],
  [
    ['patch'],
    'concurrent modification',
    status(409, 'Conflict', 'the object has been modified', details),
    'PreconditionFailed',
  ],
  [['create'], 'name taken', status(409, 'AlreadyExists', 'pods "cart-try" already exists', details), 'Unprocessable'],
  [['patch'], 'not JSON Patch', status(415, 'UnsupportedMediaType', '415: Unsupported Media Type'), 'Unprocessable'],
  [
    ['patch', 'create'],
    'validation',
    status(422, 'Invalid', 'spec.replicas: Invalid value: -7', details),
    'Unprocessable',
  ],
  [['list', 'get', 'patch'], 'throttled', status(429, 'TooManyRequests', 'too many requests'), 'Unavailable'],
  [
    ['list', 'patch', 'create'],
    'a webhook that is down',
    status(500, 'InternalError', 'failed calling webhook'),
    'Unavailable',
  ],
  [['list', 'get', 'logs', 'patch'], 'proxy unavailable', html(503), 'Unavailable'],
  [
    ['list', 'get', 'patch', 'create'],
    'a sign-in page',
    { status: 302, headers: { location: '/login' } },
    'Unavailable',
  ],
  [['list', 'get', 'patch'], 'a sign-in page, 200', html(200), 'Unavailable'],
  [['list', 'get'], 'bad request', status(400, 'BadRequest', 'invalid continue token'), 'Unavailable'],
];

describe.each(table)('%j: %s', (callNames, _case, response, code) => {
  test.each(callNames)(`%s -> ${code}`, async (call) => {
    const { cluster } = await connectToFakeServer(() => response);
    const error = await captureError(calls[call](cluster));
    expect(error.code).toBe(code);
    expect(error.hint.length).toBeGreaterThan(10);
  });
});

test('a permission error names the identity and the verb', async () => {
  const { cluster } = await connectToFakeServer(() => status(403, 'Forbidden', rbac, details));
  const error = await captureError(calls.patch(cluster));
  expect(error.hint).toContain('the reader (context main of ');
  expect(error.hint).toContain('is not allowed to patch deployment/shop/cart');
});

test('removes the quoted object from a strict decoding error', async () => {
  const object = JSON.stringify({ env: [{ name: 'PASSWORD', value: 'hunter2' }] });
  const message = ` "" is invalid: patch: Invalid value: ${JSON.stringify(object)}: strict decoding error: unknown field "spec.nope"`;
  const causes = [{ reason: 'FieldValueInvalid', message, field: 'patch' }];
  const { cluster } = await connectToFakeServer(() => status(422, 'Invalid', message, { causes }));
  const error = await captureError(calls.patch(cluster));
  expect(error.code).toBe('Unprocessable');
  expect(error.message).toContain('strict decoding error: unknown field "spec.nope"');
  expect(error.message).not.toContain('hunter2');
});

describe('diagnoses a failed patch from the current object', () => {
  const patchFailure = status(422, 'Invalid', 'the server rejected our request due to an error in our request');
  const object = { ...deployment, spec: { replicas: 3 } };
  test.each([
    ['a test fails', '/spec/replicas', 7, 'PreconditionFailed', '/spec/replicas'],
    ['a tested field is missing', '/spec/paused', true, 'PreconditionFailed', '/spec/paused'],
    [
      'an absent field is tested with null, as the server allows',
      '/spec/paused',
      null,
      'Unprocessable',
      'replace /spec/nope/x',
    ],
    ['the tests pass but a path is missing', '/spec/replicas', 3, 'Unprocessable', 'replace /spec/nope/x'],
  ] as const)('%s', async (_case, path, value, code, message) => {
    const { cluster } = await connectToFakeServer(({ method }) =>
      method === 'PATCH' ? patchFailure : { body: object },
    );
    const ops = [
      { op: 'test', path, value },
      { op: 'replace', path: '/spec/nope/x', value: 1 },
    ] as const;
    const error = await captureError(cluster.patch(cart, ops, options));
    expect([error.code, error.message]).toEqual([code, expect.stringContaining(message)]);
  });

  test('the patch applies now, so the object changed concurrently', async () => {
    const { cluster } = await connectToFakeServer(({ method }) =>
      method === 'PATCH' ? patchFailure : { body: object },
    );
    expect(
      (await captureError(cluster.patch(cart, [{ op: 'test', path: '/spec/replicas', value: 3 }], options))).code,
    ).toBe('PreconditionFailed');
  });
  test('the server encodes a tested value differently, so the version is tested instead', async () => {
    const current = {
      ...deployment,
      metadata: { ...deployment.metadata, resourceVersion: '7' },
      spec: { text: '<&>\b' },
    };
    const { cluster, requests } = await connectToFakeServer(({ body }) =>
      body.includes('"test","path":"/spec/text"') ? patchFailure : { body: current },
    );
    const write = { op: 'remove', path: '/spec/text' } as const;
    await cluster.patch(cart, [{ op: 'test', path: '/spec/text', value: '<&>\b' }, write], options);
    expect(requests[0]?.body).toContain('"\\u003c\\u0026\\u003e\\b"');
    expect(JSON.parse(requests.at(-1)?.body ?? '')).toEqual([
      { op: 'test', path: '/metadata/resourceVersion', value: '7' },
      write,
    ]);
  });
  test('the object was deleted', async () => {
    const gone = status(404, 'NotFound', 'not found', details);
    const { cluster } = await connectToFakeServer(({ method }) => (method === 'PATCH' ? patchFailure : gone));
    expect(
      (await captureError(cluster.patch(cart, [{ op: 'test', path: '/spec/replicas', value: 3 }], options))).code,
    ).toBe('NotFound');
  });
  test('an invalid JSON Pointer', async () => {
    const { cluster } = await connectToFakeServer(({ method }) =>
      method === 'PATCH' ? patchFailure : { body: object },
    );
    expect((await captureError(cluster.patch(cart, [{ op: 'test', path: 'spec', value: 3 }], options))).code).toBe(
      'Unprocessable',
    );
  });
});

test('returns undefined for logs that do not exist', async () => {
  const texts = [
    'previous terminated container "app" in pod "cart-1" not found',
    'container "app" in pod "cart-1" is waiting to start: ContainerCreating',
    'container app is not valid for pod cart-1',
    'pod cart-1 does not have a host assigned',
  ];
  const { cluster } = await connectToFakeServer((_request, requestNumber) =>
    status(400, 'BadRequest', texts[requestNumber - 1] ?? ''),
  );
  for (const _text of texts) expect(await calls.logs(cluster)).toBeUndefined();
  expect((await captureError(calls.logs(cluster))).code).toBe('Unavailable');
});

const logFile = '/var/log/pods/shop_cart-1_32c8de3b/app/1.log';
test.each([
  'unable to retrieve container logs for containerd://1a2b\n',
  `failed to try resolving symlinks in path "${logFile}": lstat ${logFile}: no such file or directory`,
  `failed to open log file "${logFile}": open ${logFile}: no such file or directory`,
])("does not take the kubelet's error for a log, unless the application logged it: %s", async (error) => {
  const logged = `2026-01-01T00:00:00.000000000Z ${error}`;
  const { cluster } = await connectToFakeServer((_request, count) => ({ body: count === 1 ? error : logged }));
  expect(await calls.logs(cluster)).toBeUndefined();
  expect(await calls.logs(cluster)).toBe(logged);
});

test.each(['..', 'a/b', '', 'x?y', 'é'])('rejects the name %j without a request', async (name) => {
  const { cluster, requests } = await connectToFakeServer(() => ({ body: deployment }));
  expect((await captureError(cluster.get({ ...cart, name }))).code).toBe('Unprocessable');
  expect((await captureError(cluster.list('Pod', name))).code).toBe('Unprocessable');
  expect(requests).toEqual([]);
});

test('throws only documented errors for any response', async () => {
  let response: FakeResponse = {};
  const { cluster } = await connectToFakeServer(() => response, { maxAttempts: 1 });
  const body = fc.oneof(
    fc.string(),
    fc.uint8Array(),
    fc.json(),
    fc.record({ kind: fc.constant('Status'), message: fc.string(), reason: fc.string(), details: fc.jsonValue() }),
    fc.record({ metadata: fc.jsonValue(), items: fc.jsonValue() }),
  );
  const code = fc.oneof(fc.integer({ min: 200, max: 599 }), fc.constantFrom(200, 403, 404, 409, 410, 422));
  const documentedCodes = ['Forbidden', 'Unavailable', 'NotFound', 'PreconditionFailed', 'Unprocessable', 'TooLarge'];
  const run = fc.property(code, body, fc.constantFrom(...Object.values(calls)), async (status, input, call) => {
    response = { status, body: input };
    const thrown = await (call(cluster) as Promise<unknown>).then(
      () => undefined,
      (error: unknown) => error,
    );
    if (thrown !== undefined) expect(documentedCodes).toContain(thrown instanceof MendgateError ? thrown.code : thrown);
  });
  await fc.assert(run, { numRuns: 300 });
});

async function captureError(promise: Promise<unknown>): Promise<MendgateError> {
  const thrown = await promise.then(
    (value) => new Error(`expected an error, got ${JSON.stringify(value)}`),
    (error: unknown) => error,
  );
  if (thrown instanceof MendgateError) return thrown;
  throw thrown;
}
