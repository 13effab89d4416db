import { mkdir, mkdtemp, open, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { zipSync } from 'fflate';
import { pack } from 'tar-stream';
import { describe, expect, onTestFinished, test } from 'vitest';
import { stringify } from 'yaml';
import { loadSnapshot } from '../../../../src/adapters/snapshot/reader.ts';
import type { Kind } from '../../../../src/contracts/kubernetes/core.ts';

const metadata = { name: 'cart', namespace: 'shop', creationTimestamp: '2026-03-03T09:00:00Z' };
const podList = { kind: 'PodList', apiVersion: 'v1', items: [{ metadata, status: { note: 'é' } }] };
const log = { namespace: 'shop', pod: 'cart', container: 'app', previous: false, lines: 3 };

async function createDirectory(files: Record<string, unknown>): Promise<string> {
  const dir = await mkdtemp(join(tmpdir(), 'mendgate-odd-'));
  onTestFinished(() => rm(dir, { recursive: true }));
  for (const [path, content] of Object.entries(files)) {
    await mkdir(dirname(join(dir, path)), { recursive: true });
    const raw = typeof content === 'string' || content instanceof Uint8Array;
    await writeFile(join(dir, path), raw ? content : JSON.stringify(content));
  }
  return dir;
}
const loadFiles = async (files: Record<string, unknown>) => loadSnapshot(await createDirectory(files));

describe('API versions', () => {
  const v1beta1Ingress = {
    backend: { serviceName: 'web', servicePort: 80 },
    rules: [
      { host: 'a.example', http: { paths: [{ path: '/', backend: { serviceName: 'cart', servicePort: 'http' } }] } },
    ],
  };
  const ingress = {
    defaultBackend: { service: { name: 'web', port: { number: 80 } } },
    rules: [
      {
        host: 'a.example',
        http: { paths: [{ path: '/', backend: { service: { name: 'cart', port: { name: 'http' } } } }] },
      },
    ],
  };
  test.for<[string, Kind, object, object]>([
    ['extensions/v1beta1', 'Deployment', { spec: { replicas: 2 } }, { spec: { replicas: 2 } }],
    ['apps/v1beta2', 'StatefulSet', {}, {}],
    ['batch/v1beta1', 'CronJob', { spec: { schedule: '* * * * *' } }, { spec: { schedule: '* * * * *' } }],
    ['policy/v1beta1', 'PodDisruptionBudget', {}, {}],
    ['extensions/v1beta1', 'Ingress', { spec: v1beta1Ingress }, { spec: ingress }],
    ['networking.k8s.io/v1beta1', 'Ingress', { spec: v1beta1Ingress }, { spec: ingress }],
    ['autoscaling/v1', 'HorizontalPodAutoscaler', { spec: { maxReplicas: 3 } }, { spec: { maxReplicas: 3 } }],
    [
      'autoscaling/v2beta1',
      'HorizontalPodAutoscaler',
      { spec: { metrics: [{ type: 'Resource', resource: { name: 'cpu', targetAverageUtilization: 80 } }] } },
      {
        spec: {
          metrics: [
            { type: 'Resource', resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 80 } } },
          ],
        },
      },
    ],
    [
      'events.k8s.io/v1',
      'Event',
      { regarding: { kind: 'Pod', name: 'cart' }, note: 'Back-off', deprecatedCount: 3 },
      { involvedObject: { kind: 'Pod', name: 'cart' }, message: 'Back-off', count: 3 },
    ],
  ])('converts %s %s', async ([apiVersion, kind, input, expected]) => {
    for (const dump of [
      { apiVersion, kind, metadata, ...input },
      { apiVersion, kind: `${kind}List`, items: [{ metadata, ...input }] },
    ]) {
      const { cluster, unreadable } = await loadFiles({ 'dump.json': dump });
      expect(unreadable).toEqual([]);
      expect(await cluster.list(kind)).toMatchObject([{ kind, metadata, ...expected }]);
    }
  });

  test('reports an unsupported version and ignores a kind from another group', async () => {
    const object = (apiVersion: string, kind: string) => ({ apiVersion, kind, metadata });
    const items = [object('apps/v3', 'Deployment'), object('serving.knative.dev/v1', 'Service'), object('v1', 'Pod')];
    const { unreadable } = await loadFiles({ 'all.json': { apiVersion: 'v1', kind: 'List', items } });
    expect(unreadable).toMatchObject([
      { source: 'file all.json', reason: 'Deployment: unsupported API version apps/v3' },
    ]);
  });
});

describe('encodings and file formats', () => {
  const utf16 = (text: string, mark = true) => Buffer.from(`${mark ? '\ufeff' : ''}${text}`, 'utf16le');
  test.for<[string, unknown]>([
    ['UTF-16 from PowerShell', utf16(JSON.stringify(podList))],
    ['UTF-16 without a BOM', utf16(JSON.stringify(podList), false)],
    ['UTF-16 big-endian', utf16(JSON.stringify(podList)).swap16()],
    ['UTF-8 with a BOM', `\ufeff${JSON.stringify(podList)}`],
    ['Latin-1', Buffer.from(JSON.stringify(podList), 'latin1')],
    [
      'several Lists in one file, separated by logs',
      `${JSON.stringify(podList, null, 4)}\n==== START logs\n{"level":\n{"a":1}\n{"kind":"ServiceList","apiVersion":"v1","items":[]}\n`,
    ],
    [
      'YAML with anchors and merge keys',
      'x: &a {name: cart}\n---\napiVersion: v1\nkind: Pod\nmetadata: &m {<<: {namespace: shop}, name: cart}\nstatus: {note: é, again: *m}\n',
    ],
  ])('%s', async ([, content]) => {
    const { cluster, unreadable } = await loadFiles({ 'pods.json': content, 'a.yaml': content });
    expect(unreadable).toEqual([]);
    expect(await cluster.list('Pod', 'shop')).toMatchObject([{ metadata: { name: 'cart' }, status: { note: 'é' } }]);
  });

  test('reads non-UTF-8 and binary logs', async () => {
    const content = 'läuft\nfällt um\n';
    for (const [bytes, expected] of [
      [utf16(content), content],
      [Buffer.from(content, 'latin1'), content],
      [Buffer.from(content), content],
      [utf16(`${'x\n'.repeat(800_000)}${content}`), `x\n${content}`],
    ] as const) {
      const { cluster } = await loadFiles({ 'shop/cart/app.log': bytes });
      expect((await cluster.logs(log))?.replace(/^\ufeff/, '')).toBe(expected);
    }
    const { cluster } = await loadFiles({ 'shop/cart/app.log': Buffer.from([0, 255, 0, 1, 10, 128, 7, 0]) });
    expect(await cluster.logs(log)).toBeTypeOf('string');
  });

  test('reads the end of a 200 MB log with limited memory', { tags: ['slow'] }, async () => {
    const dir = await createDirectory({ 'shop/pods.json': podList, 'shop/cart/logs.txt': '' });
    const mark = (marker: string, container: string) =>
      `==== ${marker} logs for container ${container} of pod shop/cart ====\n`;
    const handle = await open(join(dir, 'shop/cart/logs.txt'), 'w');
    await handle.write(`${mark('START', 'app')}begins\n`);
    await handle.write(
      `\nends\n${mark('END', 'app')}${mark('START', 'proxy')}hello\n${mark('END', 'proxy')}`,
      200_000_000,
    );
    await handle.close();
    const { cluster } = await loadSnapshot(dir);
    const before = process.memoryUsage().arrayBuffers;
    expect((await cluster.logs({ ...log, lines: 1 }))?.trim()).toBe('ends');
    expect(await cluster.logs({ ...log, container: 'proxy' })).toBe('hello\n');
    expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(50_000_000);
  });
});

describe('support bundles', () => {
  const bundle = (path: string) => `bundle/cluster-resources/${path}`;
  test('reports collection errors by namespace', async () => {
    const services = { kind: 'ServiceList', apiVersion: 'v1', items: [] };
    const { cluster, unreadable } = await loadFiles({
      [bundle('pods/shop.json')]: podList,
      [bundle('pods-errors.json')]: { pay: 'pods is forbidden: User "x" cannot list resource "pods"' },
      [bundle('services/shop.json')]: services,
      [bundle('services/pay.json')]: services,
      [bundle('nodes-errors.json')]: ['nodes is forbidden: User "x" cannot list'],
      [bundle('events-errors.json')]: null,
    });
    expect(unreadable).toMatchObject([{ source: 'list Pod in pay', cause: 'forbidden', reason: 'forbidden' }]);
    expect(cluster.missingLists).toContainEqual({
      kind: 'Pod',
      namespace: 'pay',
      cause: 'forbidden',
      reason: 'forbidden',
    });
    await expect(cluster.list('Node')).rejects.toMatchObject({ code: 'Forbidden' });
    await expect(cluster.list('Pod', 'pay')).rejects.toMatchObject({ code: 'Forbidden' });
    await expect(cluster.list('Event')).rejects.toMatchObject({ code: 'Unavailable' });
  });

  test('infers the kind of a plain array from its folder', async () => {
    const { cluster } = await loadFiles({
      [bundle('pods/shop.json')]: podList.items,
      [bundle('events/shop.json')]: [],
    });
    expect(await cluster.list('Pod', 'shop')).toMatchObject([{ kind: 'Pod', metadata: { name: 'cart' } }]);
    expect(await cluster.list('Event', 'shop')).toEqual([]);
  });
});

test('ignores a node with a fast clock when estimating the snapshot time', async () => {
  const tomorrow = '2026-03-04T10:00:00Z';
  const event = { involvedObject: { kind: 'Pod', name: 'cart' }, source: { component: 'kubelet', host: 'n1' } };
  const { at } = await loadFiles({
    'events.json': { kind: 'EventList', apiVersion: 'v1', items: [{ metadata, ...event, firstTimestamp: tomorrow }] },
    'pods.json': { ...podList, items: [{ metadata, spec: { nodeName: 'n1' }, status: { startTime: tomorrow } }] },
    'nodes.json': {
      kind: 'NodeList',
      apiVersion: 'v1',
      items: [
        { metadata: { name: 'n1' }, status: { conditions: [{ lastHeartbeatTime: tomorrow }] } },
        { metadata: { name: 'n2' }, status: { conditions: [{ lastHeartbeatTime: '2026-03-03T10:00:00Z' }] } },
      ],
    },
  });
  expect(at).toBe('2026-03-03T10:00:00.000Z');
});

test('reports truncated Lists, invalid items and API errors', async () => {
  const status = { kind: 'Status', apiVersion: 'v1', status: 'Failure', message: 'pods is forbidden', code: 403 };
  const { unreadable } = await loadFiles({
    'shop/pods.json': JSON.stringify(podList, null, 2).slice(0, -20),
    'shop/events.json': { kind: 'EventList', apiVersion: 'v1', items: Array(40).fill(null) },
    'shop/services.json': status,
    'shop/jobs.json': { kind: 'JobList', apiVersion: 'batch/v1' },
  });
  const files = unreadable.filter(({ source }) => source.startsWith('file '));
  expect(files).toContainEqual({
    source: 'file shop/pods.json',
    ref: { type: 'file', path: 'shop/pods.json' },
    reason: 'malformed JSON',
  });
  expect(files).toContainEqual({
    source: 'file shop/events.json',
    ref: { type: 'file', path: 'shop/events.json' },
    reason: 'and 30 more problems',
  });
  expect(files).toContainEqual({
    source: 'file shop/services.json',
    ref: { type: 'file', path: 'shop/services.json' },
    reason: 'contains an API error: pods is forbidden',
  });
  expect(files).toContainEqual({
    source: 'file shop/jobs.json',
    ref: { type: 'file', path: 'shop/jobs.json' },
    reason: 'JobList: items is not an array',
  });
});

describe('single files and archives', () => {
  const services = { apiVersion: 'v1', items: [], kind: 'ServiceList', metadata: {} };
  const forged = `${JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { ...metadata, name: 'forged' } })}\n`;
  const marker = (name: string) => `==== ${name} logs for container app of pod shop/cart ====\n`;
  const section = marker('START') + forged + marker('END');
  const json = `${JSON.stringify(podList, null, 4)}\n${section}${JSON.stringify(services, null, 4)}\n`;
  const bundle = {
    './b/cluster-resources/pods/shop.json': JSON.stringify(podList),
    './b/cluster-resources/pods/logs/shop/cart/app.log': forged,
    './b/cluster-resources/pods/._shop.json': '\0',
    '../../b/host/uptime.json': '{ up 3 days',
  };
  function createTar(files: Record<string, string>): Promise<Buffer> {
    const archive = pack();
    archive.entry({ name: 'b/nodes.json', type: 'symlink', linkname: '/etc/passwd' });
    for (const [name, content] of Object.entries(files)) archive.entry({ name }, content);
    archive.finalize();
    return buffer(archive as AsyncIterable<Buffer>);
  }
  const load = async (content: unknown) => loadSnapshot(join(await createDirectory({ state: content }), 'state'));

  test.for<[string, () => unknown]>([
    ['JSON dump from a terminal', () => `me@host:~$ kubectl cluster-info dump\n${json}`],
    ['UTF-16 dump', () => Buffer.from(json, 'utf16le')],
    [
      'YAML dump',
      () =>
        `${stringify(podList)}${section}---\n${stringify(services).repeat(2)}Cluster info dumped to standard output\n`,
    ],
    ['gzip', () => gzipSync(json)],
    ['tar', () => createTar(bundle)],
    ['tar.gz in a zip', async () => zipSync({ 'b.tgz': gzipSync(await createTar(bundle)) })],
  ])('reads objects and logs: %s', async ([, create]) => {
    const { cluster, unreadable } = await load(await create());
    expect(unreadable).toEqual([]);
    expect(await cluster.list('Pod')).toMatchObject([{ metadata: { name: 'cart' } }]);
    expect(await cluster.logs(log)).toBe(forged);
  });

  test.for<[string, () => unknown]>([
    ['truncated dump', () => json.slice(0, -10)],
    [
      'truncated archive',
      async () => gzipSync(await createTar({ ...bundle, z: 'x'.repeat(90_000) }), { level: 0 }).subarray(0, 50_000),
    ],
    ['deep nesting', () => zipSync({ a: Buffer.from(json), b: gzipSync(gzipSync(json)) })],
  ])('names the unreadable part and uses the rest: %s', async ([, create]) => {
    const { cluster, unreadable } = await load(await create());
    expect(unreadable).toMatchObject([{ source: expect.stringMatching(/^file /) }]);
    expect(await cluster.list('Pod')).toHaveLength(1);
  });

  /** Changes the first byte of the first occurrence of some text. */
  function damage(archive: Uint8Array, text: string): Buffer {
    const bytes = Buffer.from(archive);
    return bytes.fill('#', bytes.indexOf(text), bytes.indexOf(text) + 1);
  }
  const pods = Buffer.from(JSON.stringify(podList));
  const zipWith = (name: string, content: Uint8Array) =>
    zipSync({ [name]: content, 'z/shop/pods.json': pods }, { level: 0 });
  const damagedTar = async () => damage(await createTar({ ...bundle, 'last.json': json }), 'last.json');

  test.for<[string, () => unknown, string]>([
    [
      'a zip member with a wrong checksum',
      () => damage(zipWith('a.json', Buffer.from('content')), 'content'),
      'a.json',
    ],
    ['an inner tar file with a damaged header', async () => zipWith('a/more.tar', await damagedTar()), 'more.tar'],
    ['a truncated inner archive', () => zipWith('a/nodes.json.gz', gzipSync(json).subarray(0, 40)), 'nodes.json.gz'],
    ['an inner archive of another format', () => zipWith('a/more.7z', Buffer.from('7z')), 'more.7z'],
    ['an empty file in place of a list', () => zipWith('a/nodes.json.gz', Buffer.alloc(0)), 'is empty'],
    ['an unknown encoding', () => zipWith('a/nodes.json', Buffer.from('{\0\0\0}\0\0\0')), 'binary'],
  ])('reads the members after %s', async ([, create, gap]) => {
    const { cluster, unreadable } = await load(await create());
    expect(unreadable.map(({ source, reason }) => `${source}: ${reason}`)).toEqual([expect.stringContaining(gap)]);
    expect(await cluster.list('Pod')).toHaveLength(1);
  });

  test('reads the other members of a zip file if its first header is lost', async () => {
    const { cluster, unreadable } = await loadFiles({
      'bundle.zip': Buffer.from(zipWith('a.json', pods)).fill('#', 0, 4),
    });
    expect(unreadable).toHaveLength(1);
    expect(await cluster.list('Pod')).toHaveLength(1);
  });

  test.for<[string, () => Promise<Uint8Array>]>([
    ['bundle.tar', damagedTar],
    ['bundle.tgz', async () => gzipSync(await damagedTar())],
    ['first-header.tar', async () => (await createTar(bundle)).fill('#', 0, 512)],
  ])('refuses all of %s, which has a damaged header', async ([name, create]) => {
    const { cluster, unreadable } = await loadFiles({ [name]: await create() });
    expect(unreadable).toMatchObject([
      { source: `file ${name}`, reason: expect.stringMatching(/damaged.*extract it first/) },
      { source: 'the whole snapshot' },
    ]);
    await expect(cluster.list('Pod')).rejects.toMatchObject({ code: 'Unavailable' });
  });

  test.for<[string, Uint8Array]>([
    ['collected.tar', Buffer.alloc(1024)],
    ['etc.tgz', gzipSync(Buffer.alloc(10_240))],
    ['crashes.zip', zipSync({})],
    ['journal.tar.gz', Buffer.alloc(0)],
  ])('an archive without members is not an evidence gap: %s', async ([name, content]) => {
    expect((await loadFiles({ 'pods.json': podList, [`hosts/node-1/${name}`]: content })).unreadable).toEqual([]);
    expect((await load(zipWith(`hosts/node-1/${name}`, content))).unreadable).toEqual([]);
  });
});
