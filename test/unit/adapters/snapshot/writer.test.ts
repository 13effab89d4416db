import { mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { loadSnapshot } from '../../../../src/adapters/snapshot/reader.ts';
import { writeSnapshot } from '../../../../src/adapters/snapshot/writer.ts';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import type { SignalType } from '../../../../src/contracts/diagnosis/signals.ts';
import { Kind, type KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import { createEvidenceRedactor } from '../../../../src/core/platform/common/evidence-redactor.ts';
import type { Cluster } from '../../../../src/core/platform/ports/cluster.ts';
import type { SignalSource } from '../../../../src/core/platform/ports/evidence-sources.ts';

const at = '2026-03-09T08:15:00.000Z';
const dump = () => loadSnapshot(join(import.meta.dirname, '../../../fixtures/snapshots/cluster-info-dump'));

test('round-trips lists, errors, logs and the snapshot time', async () => {
  const { cluster } = await dump();
  const dir = await createTempDir();
  const written = await writeSnapshot(cluster, dir, { redactor: createEvidenceRedactor(), at });
  const loaded = await loadSnapshot(dir);
  expect(loaded.at).toBe(at);
  expect(loaded.unreadable).toEqual(written.unreadable);
  for (const kind of Kind.options)
    for (const namespace of [undefined, 'shop', 'default'])
      expect(await outcome(loaded.cluster.list(kind, namespace))).toEqual(await outcome(cluster.list(kind, namespace)));
  const request = { namespace: 'shop', container: 'app', previous: false, lines: 50 };
  for (const pod of ['cart-7d9c5b6f4-x2k8p', 'search-5f6d8c9b7-q4w2z'])
    expect(await outcome(loaded.cluster.logs({ ...request, pod }))).toEqual(
      await outcome(cluster.logs({ ...request, pod })),
    );
  // A snapshot of a snapshot has identical content.
  const again = await createTempDir();
  await writeSnapshot(loaded.cluster, again, { redactor: createEvidenceRedactor(), at });
  expect(await readFile(join(again, 'shop/pods.json'))).toEqual(await readFile(join(dir, 'shop/pods.json')));
});

test('writes signals with secrets redacted', async () => {
  const metric = { name: 'cpu_cores', labels: { namespace: 'shop', pod: 'cart-1' }, values: [[1, 0.5]] };
  const check = { type: 'tcp', target: { kind: 'Service', name: 'cart' }, ok: false, message: 'password=hunter22' };
  const signalData: Record<string, unknown[]> = {
    metrics: [metric, metric],
    calls: [{ from: 'web', to: 'cart' }],
    checks: [check],
  };
  const signals = { read: async (of: string) => signalData[of] } as SignalSource;
  const dir = await createTempDir();
  await writeSnapshot({ ...createStubCluster([]), signals }, dir, { redactor: createEvidenceRedactor(), at });
  expect((await readdir(dir)).filter((name) => /metrics|traces|probes|changes/.test(name))).toEqual(
    expect.arrayContaining(['metrics.json', 'probes.json', 'traces.json']),
  );
  const { cluster, unreadable } = await loadSnapshot(dir);
  expect(unreadable).toEqual([]);
  const loaded = async (of: SignalType) =>
    cluster.signals?.read(of, { at, budget: { calls: 1, bytes: 1, seconds: 1 } });
  expect(await loaded('metrics')).toEqual(signalData.metrics);
  expect(await loaded('calls')).toEqual(signalData.calls);
  expect(await loaded('checks')).toEqual([{ ...check, message: 'password=secret:00000001' }]);
  expect(await loaded('changes')).toBeUndefined();
});

test('namespaces outside the selection are unavailable', async () => {
  const dir = await createTempDir();
  await writeSnapshot((await dump()).cluster, dir, { redactor: createEvidenceRedactor(), at, namespaces: ['shop'] });
  const { cluster } = await loadSnapshot(dir);
  expect(await cluster.list('Pod', 'shop')).toHaveLength(3);
  expect(await outcome(cluster.list('Pod', 'default'))).toBe('Unavailable');
});

test('writes owner-only files and rejects a non-empty directory', async () => {
  const dir = await createTempDir();
  await writeSnapshot((await dump()).cluster, dir, { redactor: createEvidenceRedactor(), at });
  expect(((await stat(join(dir, 'shop/pods.json'))).mode & 0o777).toString(8)).toBe('600');
  const used = await createTempDir();
  await writeFile(join(used, 'mine.txt'), 'mine');
  await expect(
    writeSnapshot((await dump()).cluster, used, { redactor: createEvidenceRedactor(), at }),
  ).rejects.toMatchObject({ code: 'Conflict' });
  expect(await readdir(used)).toEqual(['mine.txt']);
});

test('reports an interrupted snapshot as incomplete and resumes it', async () => {
  const dir = await createTempDir();
  const pod = (name: string): KubeObject => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace: 'shop' },
    spec: { containers: [] },
    status: { containerStatuses: [{ name: 'app', ready: false, restartCount: 0 }] },
  });
  const fetchedPods: string[] = [];
  let broken = true;
  const cluster: Cluster = {
    ...createStubCluster([pod('cart-1'), pod('cart-2')]),
    logs: async (request) => {
      if (request.pod === 'cart-2' && broken) throw new TypeError('interrupted');
      fetchedPods.push(request.pod);
      return 'text';
    },
  };
  await expect(writeSnapshot(cluster, dir, { redactor: createEvidenceRedactor(), at })).rejects.toThrow('interrupted');
  expect((await loadSnapshot(dir)).unreadable).toContainEqual({
    source: 'the whole snapshot',
    ref: { type: 'file' },
    reason: expect.stringContaining('incomplete'),
  });
  broken = false;
  await expect(
    writeSnapshot(cluster, dir, { redactor: createEvidenceRedactor(), at, namespaces: ['shop'] }),
  ).rejects.toMatchObject({ code: 'Conflict' });
  const progress: string[] = [];
  const { logs } = await writeSnapshot(cluster, dir, {
    redactor: createEvidenceRedactor(),
    at,
    onProgress: ({ phase, done, total }) => progress.push(`${phase} ${done}/${total}`),
  });
  expect({ logs, fetchedPods }).toEqual({ logs: 2, fetchedPods: ['cart-1', 'cart-2'] });
  expect(progress.at(-1)).toBe('logs 2/2');
  expect((await loadSnapshot(dir)).unreadable).toEqual([]);
});

test('redacts ConfigMap values like environment variables', () => {
  const map = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'app' },
    data: { DB_HOST: 'db', DB_PASSWORD: 'hunter22', 'app.yaml': 'url: http://u:hunter22@db/x' },
    binaryData: { logo: 'AAAA' },
  };
  const { data, ...rest } = createEvidenceRedactor().json(map) as unknown as typeof map;
  expect(data).toEqual({
    DB_HOST: 'db',
    DB_PASSWORD: 'secret:00000001',
    'app.yaml': 'url: http://u:secret:00000001@db/x',
  });
  expect(rest).not.toHaveProperty('binaryData');
});

test('writes additionally selected logs, except those with unsafe names', async () => {
  const dir = await createTempDir();
  const requests = ['web-1', '../..'].map((pod) => ({ namespace: 'shop', pod, container: 'app', previous: false }));
  const { logs } = await writeSnapshot(createStubCluster([], 'upstream is gone'), dir, {
    redactor: createEvidenceRedactor(),
    at,
    selectLogs: async () => requests,
  });
  expect(logs).toBe(1);
  expect(await readFile(join(dir, 'shop/web-1/app.log'), 'utf8')).toBe('upstream is gone');
});

test.each([
  ['..', 'escape', 'app'],
  ['shop', '..', 'app'],
  ['shop', 'cart-1', '../../../app'],
])('prevents path traversal: %s %s %s', async (namespace, pod, container) => {
  const malicious: KubeObject = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: pod, namespace },
    spec: { containers: [] },
    status: { containerStatuses: [{ name: container, ready: false, restartCount: 3 }] },
  };
  const base = await createTempDir();
  const { logs } = await writeSnapshot(createStubCluster([malicious], 'text'), join(base, 'deep'), {
    redactor: createEvidenceRedactor(),
    at,
  });
  expect(logs).toBe(0);
  const files = await readdir(base, { recursive: true });
  expect(files.filter((path) => !path.startsWith('deep'))).toEqual([]);
  expect(files.filter((path) => path.endsWith('.log'))).toEqual([]);
});

test('redacts environment secrets in objects and logs and keeps other values', async () => {
  const pod: KubeObject = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: 'cart-1',
      namespace: 'shop',
      labels: { app: 'correct-horse' },
      annotations: {
        'kubectl.kubernetes.io/last-applied-configuration': '{"correct-horse":1}',
        note: 'was correct-horse',
      },
    },
    spec: {
      containers: [
        {
          name: 'app',
          args: ['--password=battery-staple'],
          env: [
            { name: 'DB_PASSWORD', value: 'correct-horse' },
            { name: 'DATABASE_URL', value: 'postgres://shop:correct-horse@db.shop:5432/cart' },
            { name: 'API_TOKEN', valueFrom: { secretKeyRef: { name: 'api', key: 'token' } } },
            { name: 'CACHE_HOST', value: 'cache.shop' },
            { name: 'TOKEN_TTL', value: '3600' },
          ],
        },
      ],
    },
    status: { containerStatuses: [{ name: 'app', ready: false, restartCount: 0 }] },
  };
  const dir = await createTempDir();
  await writeSnapshot(createStubCluster([pod], 'connecting with correct-horse\n'), dir, {
    redactor: createEvidenceRedactor(),
    at,
  });
  const { cluster } = await loadSnapshot(dir);
  const [read] = await cluster.list('Pod', 'shop');
  expect(read?.spec).toEqual({
    containers: [
      {
        name: 'app',
        args: ['--password=secret:00000001'],
        env: [
          { name: 'DB_PASSWORD', value: 'secret:00000002' },
          { name: 'DATABASE_URL', value: 'postgres://shop:secret:00000002@db.shop:5432/cart' },
          { name: 'API_TOKEN', valueFrom: { secretKeyRef: { name: 'api', key: 'token' } } },
          { name: 'CACHE_HOST', value: 'cache.shop' },
          { name: 'TOKEN_TTL', value: '3600' },
        ],
      },
    ],
  });
  expect(read?.metadata.annotations).toEqual({ note: 'was secret:00000002' });
  // Labels link objects, so they are never redacted.
  expect(read?.metadata.labels).toEqual({ app: 'correct-horse' });
  expect(await readFile(join(dir, 'shop/cart-1/app.log'), 'utf8')).toBe('connecting with secret:00000002\n');
});

test.each([
  ['amqp://u:p4ss@mq:5672', 'amqp://u:secret:00000001@mq:5672'],
  ['Authorization: Bearer abcdefgh12345', 'Authorization: Bearer secret:00000001'],
  ['key AKIAIOSFODNN7EXAMPLE used', 'key secret:00000001 used'],
  ['{"password":"hunter2","user":"ann"}', '{"password":"secret:00000001","user":"ann"}'],
  ['retry with token=abc123&x=1', 'retry with token=secret:00000001&x=1'],
  ['eyJhbGciOiJIUzI1NiJ9.eyJzdWIiOiIxMjM0In0.sig', 'secret:00000001'],
])('%s', (input, expected) => {
  expect(createEvidenceRedactor().text(input)).toBe(expected);
  const shared = createEvidenceRedactor();
  expect(shared.text(shared.text(input))).toBe(expected);
});

test.each([
  'secret "db-credentials" not found',
  'MountVolume.SetUp failed for volume "certs" : secret "tls" not found',
  "couldn't find key password in Secret shop/db",
  'http://auth.shop:8080/token?x=1',
  'GET https://api.shop/v1/items 500 in 12 ms',
])('does not redact %s', (line) => expect(createEvidenceRedactor().text(line)).toBe(line));

function createStubCluster(pods: KubeObject[], log?: string): Cluster {
  const reject = async (): Promise<never> => {
    throw new MendgateError('Unprocessable', 'not supported', 'not supported');
  };
  return {
    list: async (kind) => (kind === 'Pod' ? pods : []),
    get: async () => undefined,
    logs: async () => log,
    patch: reject,
    create: reject,
    delete: reject,
    evict: reject,
  };
}
const outcome = (promise: Promise<unknown>): Promise<unknown> =>
  promise.catch((error) => (error instanceof MendgateError ? error.code : error));
async function createTempDir(): Promise<string> {
  const dir = await mkdtemp(join(tmpdir(), 'mendgate-written-'));
  onTestFinished(() => rm(dir, { recursive: true }));
  return dir;
}

test("keeps the kubelet's timestamps, and redacts a secret that spans lines", async () => {
  const dir = await createTempDir();
  const key = 'MIIEvQIBADANBgkqhkiG9w0BAQEFAASCBKcwggSjAgEAAoIBAQC7';
  const lines = ['-----BEGIN PRIVATE KEY-----', key, '-----END PRIVATE KEY-----', 'ready'];
  const log = lines.map((line, index) => `2026-03-09T08:14:0${index}.000000000Z ${line}\n`).join('');
  const request = { namespace: 'shop', pod: 'web-1', container: 'app', previous: false };
  const selectLogs = async () => [request];
  await writeSnapshot(createStubCluster([], log), dir, { redactor: createEvidenceRedactor(), at, selectLogs });
  expect(await readFile(join(dir, 'shop/web-1/app.log'), 'utf8')).not.toContain(key);
  const { cluster } = await loadSnapshot(dir);
  expect(await cluster.logs({ ...request, lines: 1, timestamps: true })).toBe('2026-03-09T08:14:03.000000000Z ready\n');
  expect(await cluster.logs({ ...request, lines: 1 })).toBe('ready\n');
});
