import { gzipSync } from 'node:zlib';
import { expect, onTestFinished, test, vi } from 'vitest';
import { secondsBetween } from '../../../../src/contracts/common/time.ts';
import type { ObjectRef } from '../../../../src/contracts/kubernetes/core.ts';
import { connectToFakeServer, deployment, status } from '../../../support/fakes/fake-api-server.ts';

const cart: ObjectRef = { kind: 'Deployment', namespace: 'shop', name: 'cart' };
const pods = (from: number, count: number) =>
  Array.from({ length: count }, (_, index) => ({ metadata: { name: `cart-${from + index}`, namespace: 'shop' } }));
const page = (from: number, count: number, next?: string) => ({
  body: { kind: 'PodList', apiVersion: 'v1', metadata: next ? { continue: next } : {}, items: pods(from, count) },
});
const logs = { namespace: 'shop', pod: 'cart-1', container: 'app', previous: true, lines: 20 };

test('paginates a list and adds apiVersion and kind to its items', { tags: ['slow'] }, async () => {
  const { cluster, requests } = await connectToFakeServer((_request, requestNumber) =>
    requestNumber === 1 ? page(0, 2, 'to k/en=') : page(2, 1),
  );
  const found = await cluster.list('Pod', 'shop');
  expect(found.map(({ apiVersion, kind, metadata }) => [apiVersion, kind, metadata.name])).toEqual([
    ['v1', 'Pod', 'cart-0'],
    ['v1', 'Pod', 'cart-1'],
    ['v1', 'Pod', 'cart-2'],
  ]);
  expect(
    requests.map(({ url }) => [url.pathname, url.searchParams.get('limit'), url.searchParams.get('continue')]),
  ).toEqual([
    ['/api/v1/namespaces/shop/pods', '500', null],
    ['/api/v1/namespaces/shop/pods', '500', 'to k/en='],
  ]);
});

test('requests each page once if its token precedes the items', async () => {
  const { cluster, requests } = await connectToFakeServer((_request, requestNumber) => {
    const metadata = { resourceVersion: '7', continue: ['a', 'b'][requestNumber - 1] };
    return { body: { ...page(requestNumber, 1).body, metadata } };
  });
  expect(await cluster.list('Pod')).toHaveLength(3);
  expect(requests.map(({ url }) => url.searchParams.get('continue'))).toEqual([null, 'a', 'b']);
});

test.each(['kubelet', '"}]},"a":[\\'])('a brief list drops only the managedFields of manager %s', async (manager) => {
  const managedFields = [{ manager, fieldsV1: { 'k:{"name":"app"}': {} } }];
  const spec = { futureField: { default: 1 }, text: ',"managedFields":[]', managedFields: ['size'] };
  const { cluster } = await connectToFakeServer(() => ({
    body: { items: [{ metadata: { name: 'cart', managedFields }, spec }] },
  }));
  expect(await cluster.list('Pod', 'shop', { omitManagedFields: true })).toStrictEqual([
    { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'cart' }, spec },
  ]);
  expect(await cluster.list('Pod', 'shop')).toMatchObject([{ metadata: { managedFields } }]);
});

test.each([
  ['Deployment', undefined, '/apis/apps/v1/deployments'],
  ['Node', 'shop', '/api/v1/nodes'],
  ['PodMetrics', 'shop', '/apis/metrics.k8s.io/v1beta1/namespaces/shop/pods'],
] as const)('lists %s in %s at %s', async (kind, namespace, path) => {
  const { cluster, requests } = await connectToFakeServer(() => ({ body: { items: null } }));
  expect(await cluster.list(kind, namespace)).toEqual([]);
  expect(requests[0]?.url.pathname).toBe(path);
});

test('a kind that the cluster does not serve is unavailable', async () => {
  const absent = status(404, 'NotFound', 'the server could not find the requested resource');
  const { cluster, requests } = await connectToFakeServer(() => absent);
  await expect(cluster.list('CronJob', 'shop')).rejects.toMatchObject({ code: 'Unavailable' });
  expect(requests).toHaveLength(1);
});

test('restarts a list once, without duplicates, when the continue token expires', async () => {
  const gone = status(410, 'Expired', 'The provided continue parameter is too old');
  const once = await connectToFakeServer(
    (_request, requestNumber) => [page(0, 2, 'a'), gone, page(0, 2, 'b'), page(2, 1)][requestNumber - 1],
  );
  expect(await once.cluster.list('Pod')).toHaveLength(3);
  const always = await connectToFakeServer(({ url }) => (url.searchParams.has('continue') ? gone : page(0, 2, 'a')));
  await expect(always.cluster.list('Pod')).rejects.toMatchObject({ code: 'Unavailable' });
  expect(always.requests).toHaveLength(4);
});

test('limits a list by object count and size', async () => {
  const { cluster } = await connectToFakeServer(() => page(0, 10, 'more'), { maxObjects: 100 });
  await expect(cluster.list('Pod')).rejects.toMatchObject({ code: 'TooLarge' });
  const long = await connectToFakeServer(() => page(0, 10, 'more'), { maxBytes: 5000 });
  await expect(long.cluster.list('Pod')).rejects.toMatchObject({ code: 'TooLarge' });
  const bomb = gzipSync(Buffer.alloc(1_000_000, ' '));
  const compressed = await connectToFakeServer(() => ({ headers: { 'content-encoding': 'gzip' }, body: bomb }), {
    maxBytes: 5000,
  });
  await expect(compressed.cluster.list('Pod')).rejects.toMatchObject({ code: 'TooLarge' });
});

test('requests gzip on loopback only if throughput is low', async () => {
  const encodings = async (slowBytesPerSecond: number) => {
    const { cluster, requests } = await connectToFakeServer(
      (_request, requestNumber) => page(0, 4_000, requestNumber < 3 ? 'more' : undefined),
      {
        slowBytesPerSecond,
      },
    );
    expect(await cluster.list('Pod')).toHaveLength(12_000);
    return requests.map(({ headers }) => headers['accept-encoding']);
  };
  expect(await encodings(0)).toEqual(['identity', 'identity', 'identity']);
  expect(await encodings(Number.POSITIVE_INFINITY)).toEqual(['identity', 'gzip', 'gzip']);
});

test('stalled requests do not block another request', async () => {
  const podsListed = Promise.withResolvers<void>();
  const { cluster } = await connectToFakeServer(({ url }, _requestNumber, response) => {
    if (url.pathname.endsWith('/pods')) return page(0, 1);
    void podsListed.promise.then(() => response.end('{"items":[]}'));
    return undefined;
  });
  const stalled = Array.from({ length: 7 }, () => cluster.list('Event'));
  expect(await cluster.list('Pod')).toHaveLength(1);
  podsListed.resolve();
  await Promise.all(stalled);
});

test('decodes gzip and rejects a truncated stream', async () => {
  const compressed = gzipSync(JSON.stringify(page(0, 2).body));
  const headers = { 'content-encoding': 'gzip' };
  const { cluster } = await connectToFakeServer(() => ({ headers, body: compressed }));
  expect(await cluster.list('Pod')).toHaveLength(2);
  const truncated = await connectToFakeServer(() => ({ headers, body: compressed.subarray(0, 20) }));
  await expect(truncated.cluster.list('Pod')).rejects.toMatchObject({ code: 'Unavailable' });
});

test('attempts a read three times on connection and server errors', async () => {
  const { cluster, requests } = await connectToFakeServer((_request, requestNumber, response) => {
    if (requestNumber === 1) response.destroy();
    return requestNumber === 1
      ? undefined
      : requestNumber === 2
        ? status(503, 'ServiceUnavailable', 'starting')
        : { body: deployment };
  });
  expect(await cluster.get(cart)).toMatchObject(deployment);
  expect(requests).toHaveLength(3);
  const down = await connectToFakeServer(() => status(500, 'InternalError', 'etcd is gone'));
  await expect(down.cluster.get(cart)).rejects.toMatchObject({ code: 'Unavailable' });
  expect(down.requests).toHaveLength(3);
});

test('does not retry a write', async () => {
  const ops = [{ op: 'replace', path: '/spec/replicas', value: 2 }] as const;
  const { cluster, requests } = await connectToFakeServer(
    (_request, _requestNumber, response) => void response.destroy(),
  );
  const error = await cluster.patch(cart, ops, { dryRun: false, manager: 'm' }).catch((thrown) => thrown);
  expect(error).toMatchObject({ code: 'Unavailable', hint: expect.stringContaining('may have been applied') });
  expect(requests).toHaveLength(1);
});

test('reuses connections for reads and dry runs, but not for writes', async () => {
  const { cluster, requests } = await connectToFakeServer(() => ({ body: deployment }));
  await cluster.get(cart);
  await cluster.get(cart);
  await cluster.patch(cart, [], { dryRun: true, manager: 'm' });
  await cluster.patch(cart, [], { dryRun: false, manager: 'm' });
  expect(requests.map(({ port }) => port === requests[0]?.port)).toEqual([true, true, true, false]);
});

test('repeats a dry run whose connection was closed', async () => {
  const { cluster, requests } = await connectToFakeServer((_request, requestNumber, response) =>
    requestNumber === 1 ? void response.destroy() : { body: deployment },
  );
  await cluster.patch(cart, [], { dryRun: true, manager: 'm' });
  expect(requests.map(({ url }) => url.searchParams.get('dryRun'))).toEqual(['All', 'All']);
});

test('times out a stalled response without retrying', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const { cluster, requests } = await connectToFakeServer(() => void vi.advanceTimersByTime(60), { requestMs: 60 });
  await expect(cluster.list('Pod')).rejects.toMatchObject({
    code: 'Unavailable',
    message: expect.stringContaining('0.06 s'),
  });
  expect(requests).toHaveLength(1);
  vi.useRealTimers();
  const stalls = await connectToFakeServer((_request, _requestNumber, response) => void response.write('{"items":['), {
    requestMs: 60,
  });
  await expect(stalls.cluster.list('Pod')).rejects.toMatchObject({ code: 'Unavailable' });
});

test('limits concurrent requests', async () => {
  let open = 0;
  let peak = 0;
  const { cluster } = await connectToFakeServer(
    (_request, _requestNumber, response) => {
      peak = Math.max(peak, ++open);
      response.on('finish', () => open--);
      setImmediate(() => response.end('{"items":[]}'));
      return undefined;
    },
    { concurrency: 3 },
  );
  const all = await Promise.all(Array.from({ length: 20 }, () => cluster.list('Pod')));
  expect(all).toHaveLength(20);
  expect(peak).toBeLessThanOrEqual(3);
});

test('sends write options with strict validation and returns warnings', async () => {
  const warning = '299 - "spec.x: hides \\"A\\", see", 299 kube "second", nonsense';
  const { cluster, requests } = await connectToFakeServer(() => ({ body: deployment, headers: { warning } }));
  const ops = [{ op: 'test', path: '/metadata/uid', value: 'u' }] as const;
  const result = await cluster.patch(cart, ops, { dryRun: false, manager: 'mendgate-p1' });
  expect(result).toEqual({ object: deployment, warnings: ['spec.x: hides "A", see', 'second'] });
  await cluster.patch(cart, ops, { dryRun: true, manager: 'm' });
  await cluster.create(
    { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'x', namespace: 'shop' } },
    { dryRun: true, manager: 'm' },
  );
  expect(requests.map(({ method, url }) => `${method} ${url.pathname}${url.search}`)).toEqual([
    'PATCH /apis/apps/v1/namespaces/shop/deployments/cart?fieldManager=mendgate-p1&fieldValidation=Strict',
    'PATCH /apis/apps/v1/namespaces/shop/deployments/cart?fieldManager=m&fieldValidation=Strict&dryRun=All',
    'POST /api/v1/namespaces/shop/pods?fieldManager=m&fieldValidation=Strict&dryRun=All',
  ]);
  expect(requests[0]?.headers['content-type']).toBe('application/json-patch+json');
  expect(JSON.parse(requests[0]?.body ?? '')).toEqual(ops);
});

test('rejects an unsupported kind without a request', async () => {
  const { cluster, requests } = await connectToFakeServer(() => ({ body: deployment }));
  const knative = { apiVersion: 'serving.knative.dev/v1', kind: 'Service', metadata: { name: 'x', namespace: 'shop' } };
  await expect(cluster.create(knative, { dryRun: true, manager: 'm' })).rejects.toMatchObject({
    code: 'Unprocessable',
  });
  expect(requests).toEqual([]);
});

test('reads a past period of a log by the timestamps of the kubelet', async () => {
  const body = '2020-01-01T00:00:00.123456789Z old\n2020-01-01T00:00:01Z   at frame\n2999-01-01T00:00:00Z new\n';
  const { cluster, requests } = await connectToFakeServer(() => ({ body }));
  expect(await cluster.logs({ ...logs, period: { sinceSeconds: 3600, untilSeconds: 1800 } })).toBe('old\n  at frame\n');
  expect(requests[0]?.url.search).toMatch(/^(?!.*tailLines).*timestamps=true.*sinceSeconds=3600/);
});

test("asks for the kubelet's timestamps", async () => {
  const { cluster, requests } = await connectToFakeServer(() => ({ body: '' }));
  await cluster.logs({ ...logs, timestamps: true });
  expect(requests[0]?.url.searchParams.get('timestamps')).toBe('true');
});

test('sends log limits and shortens a long line', async () => {
  const { cluster, requests } = await connectToFakeServer(() => ({ body: `${'x'.repeat(2_000_000)}\nfinal line\n` }));
  expect(await cluster.logs(logs)).toBe(`${'x'.repeat(65_536)}\nfinal line\n`);
  const { pathname, searchParams } = requests[0]?.url ?? new URL('http://none');
  expect(pathname).toBe('/api/v1/namespaces/shop/pods/cart-1/log');
  expect(Object.fromEntries(searchParams)).toEqual({
    container: 'app',
    previous: 'true',
    tailLines: '20',
    limitBytes: '8388608',
  });
});

test('asks for fewer lines if the limit on bytes cut off the newest ones', async () => {
  const bodies = ['x'.repeat(8 * 1024 * 1024), 'final line\n'];
  const { cluster, requests } = await connectToFakeServer(() => ({ body: bodies.shift() ?? '' }));
  let isTruncated = false;
  const onTruncated = () => {
    isTruncated = true;
  };
  expect(await cluster.logs({ ...logs, onTruncated })).toBe('final line\n');
  expect(requests.map(({ url }) => url.searchParams.get('tailLines'))).toEqual(['20', '2']);
  expect(isTruncated).toBe(true);
});

test.each([
  ['ahead', 600],
  ['behind', -600],
  ['within tolerance', 0],
])('adjusts times when the server clock is %s', async (_, seconds) => {
  const date = new Date(Date.now() + (seconds || 3) * 1000).toUTCString();
  const { cluster } = await connectToFakeServer(() => ({ body: { items: [] }, headers: { date } }));
  await cluster.list('Pod');
  const at = '2026-03-03T10:00:00.000Z';
  expect(Math.round(secondsBetween(at, cluster.toClusterTime?.(at) ?? '') / 10) * 10).toBe(seconds);
});
