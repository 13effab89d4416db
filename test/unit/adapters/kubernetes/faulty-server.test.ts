// @module-tag slow
import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { getApiPath } from '../../../../src/adapters/kubernetes/api-paths.ts';
import { withReadDeadline } from '../../../../src/adapters/kubernetes/deadline.ts';
import { Kind, type KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import { collectClusterState } from '../../../../src/core/diagnosis/collect/collect.ts';
import { diagnose } from '../../../../src/core/diagnosis/diagnose.ts';
import type { Cluster } from '../../../../src/core/platform/ports/cluster.ts';
import {
  collectedAt,
  container,
  crashLoopStatus,
  pod,
  replicaSetName,
  running,
} from '../../../support/builders/objects.ts';
import { cartWithNewRevision } from '../../../support/builders/verdicts.ts';
import {
  connectToFakeServer,
  type FakeResponse,
  type RequestHandler,
  status,
} from '../../../support/fakes/fake-api-server.ts';

const small = container({ resources: { limits: { memory: '64Mi' } } });
const set = replicaSetName('cart', 2);
const killed = pod('cart-b', { set, containers: [small], statuses: [crashLoopStatus('app', 137, 'OOMKilled')] });
const healthyPod = pod('cart-b', { set, containers: [small], ready: true, statuses: [running('app')] });
const findKindByPath = (path: string): Kind | undefined =>
  Kind.options.find((kind) => getApiPath(kind, undefined) === path);

const neverResponds: RequestHandler = () => undefined;
const endlessList: RequestHandler = () => page('{"metadata":{"continue":"more"},"items":[]}');
const hourMs = 3_600_000;
const noTimeouts = { connectMs: hourMs, requestMs: hourMs, listMs: hourMs, maxAttempts: 2 };

/**
 * Diagnoses `objects` through a server that handles `faultyKind` with `handler`. Only requests that never get a
 * response can time out, so the result does not depend on machine speed.
 */
async function diagnoseWithFault(objects: KubeObject[], faultyKind: Kind, handler: RequestHandler) {
  const list = (kind: Kind): FakeResponse => ({
    body: { kind: `${kind}List`, metadata: {}, items: objects.filter((item) => item.kind === kind) },
  });
  const { cluster } = await connectToFakeServer((request, requestNumber, response) => {
    const kind = findKindByPath(request.url.pathname);
    if (kind === faultyKind) return handler(request, requestNumber, response);
    return kind === undefined ? status(404, 'NotFound', 'no log', { name: 'cart-b' }) : list(kind);
  }, noTimeouts);
  const faultyCluster =
    handler === neverResponds ? (await connectToFakeServer(handler, { requestMs: 1 })).cluster : cluster;
  return diagnoseCluster(
    withReadDeadline(
      { ...cluster, list: (kind, ...rest) => (kind === faultyKind ? faultyCluster : cluster).list(kind, ...rest) },
      90,
      4000,
      () => 0,
    ),
  );
}

async function diagnoseCluster(cluster: Cluster) {
  const settings = { ignoredAnnotations: [], logLines: 100, maxFollowUpQueries: 50 };
  const record = await collectClusterState({
    cluster,
    source: 'main',
    at: collectedAt,
    scope: {},
    settings,
  });
  return diagnose(record, {});
}

/** Concurrent requests during evidence collection. */
const concurrency = 8;
const page = (text: string): FakeResponse => ({ body: text, headers: { 'content-type': 'application/json' } });
const faults: [string, RequestHandler][] = [
  ['never responds', neverResponds],
  ['disconnects', (_request, _requestNumber, response) => void response.destroy()],
  [
    'drops the connection midway',
    (_request, _requestNumber, response) => {
      response.writeHead(200, { 'content-type': 'application/json', 'content-length': 5000 });
      response.write('{"kind":"PodList","items":[{"metadata":', () => response.destroy());
      return undefined;
    },
  ],
  [
    'returns truncated gzip',
    () => ({ body: gzipSync('{"items":[]}').subarray(0, 15), headers: { 'content-encoding': 'gzip' } }),
  ],
  ['returns 403', () => status(403, 'Forbidden', 'User "x" cannot list resource', {})],
  ['returns 500', () => status(500, 'InternalError', 'etcdserver: request timed out')],
  ['returns a sign-in page', () => page('<html>Sign in</html>')],
  ['returns truncated JSON', () => page('{"kind":"PodList","items":[')],
  ['returns a number', () => page('42')],
  ['returns null', () => page('null')],
  ['lists nulls', () => page('{"items":[null,null]}')],
  ['lists objects without a name', () => page('{"items":[{"metadata":{}}]}')],
  ['returns a string as items', () => page('{"items":"none"}')],
  ['paginates endlessly', endlessList],
];

test.for(faults)('reports an evidence gap if the server %s for pods', async ([, handler]) => {
  const { healthy, evidenceGaps } = await diagnoseWithFault(
    [...cartWithNewRevision([small]), healthyPod],
    'Pod',
    handler,
  );
  expect(healthy).toBe(false);
  expect(evidenceGaps.map(({ source }) => source)).toContain('list Pod in all namespaces');
});

test.for(faults)('still diagnoses pods if the server %s for events', async ([, handler]) => {
  const { findings } = await diagnoseWithFault([...cartWithNewRevision([small]), killed], 'Event', handler);
  expect(findings.map(({ cause }) => cause.id)).toEqual(['pod.memory-limit-exceeded']);
});

test('stops after the first round of requests if the server never responds', async () => {
  const { cluster } = await connectToFakeServer(neverResponds, { requestMs: 1 });
  let requestCount = 0;
  let now = 0;
  const list: Cluster['list'] = (...args) => {
    requestCount++;
    return cluster.list(...args).finally(() => {
      now += 5000;
    });
  };
  const { healthy, findings, evidenceGaps } = await diagnoseCluster(
    withReadDeadline({ ...cluster, list }, 3600, 4000, () => now),
  );
  expect([healthy, findings]).toEqual([false, []]);
  expect(evidenceGaps.length).toBeGreaterThan(0);
  expect(requestCount).toBeLessThanOrEqual(concurrency);
});

test.each([
  ['one object on each page', '', 'pagination did not finish'],
  ['millions of values', `,"spec":[${'0,'.repeat(2_500_000)}0]`, 'more than 2500000 values'],
])('a list with %s ends', async (_, fields, reason) => {
  const body = `{"metadata":{"continue":"more"},"items":[{"metadata":{"name":"a"}${fields}}]}`;
  const { cluster } = await connectToFakeServer(() => page(body), noTimeouts);
  await expect(cluster.list('Pod')).rejects.toThrow(reason);
});

test('the time limit also applies to discovery and to the review of permissions', async () => {
  let now = 0;
  const { cluster } = await connectToFakeServer(() => ({ body: '{}' }), noTimeouts);
  const limited = withReadDeadline(cluster, 90, 4000, () => now);
  now = 91_000;
  const skipped = { code: 'Throttled', message: 'skipped: time limit of 90 s reached' };
  await expect(limited.findResourceTypes?.(['queues.example.com'])).rejects.toMatchObject(skipped);
  await expect(limited.listReadableResources?.('shop')).rejects.toMatchObject(skipped);
});

test('one endless list does not use up the time limit, but repeated slow reads do', async () => {
  let now = 0;
  const { cluster } = await connectToFakeServer((request, requestNumber, response) => {
    if (findKindByPath(request.url.pathname) !== 'Event') return { body: 'out of memory' };
    now += 10_000;
    return endlessList(request, requestNumber, response);
  }, noTimeouts);
  const limited = withReadDeadline(cluster, 90, 4000, () => now);
  const readLogs = () =>
    limited.logs({ namespace: 'shop', pod: 'cart-b', container: 'app', previous: true, lines: 10 });

  await expect(limited.list('Event')).rejects.toMatchObject({ code: 'Unavailable' });
  expect(now).toBeGreaterThan(90_000);
  expect(await readLogs()).toBe('out of memory');

  await expect(limited.list('Event')).rejects.toMatchObject({ code: 'Unavailable' });
  await expect(readLogs()).rejects.toMatchObject({ code: 'Throttled' });
});
