import { mkdir, mkdtemp, rm, symlink, utimes, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { loadSnapshot } from '../../../../src/adapters/snapshot/reader.ts';
import { Kind, type KubeObject } from '../../../../src/contracts/kubernetes/core.ts';

const fixture = (name: string) => loadSnapshot(join(import.meta.dirname, '../../../fixtures/snapshots', name));
const names = (objects: KubeObject[]): string[] => objects.map(({ metadata }) => metadata.name);
const notCollected = { code: 'Unavailable', message: expect.stringContaining('not in the snapshot') };
const cartPod = 'cart-7d9c5b6f4-x2k8p';
const logs = (pod: string, previous = false, lines = 50) => ({
  namespace: 'shop',
  pod,
  container: 'app',
  previous,
  lines,
});

describe('kubectl cluster-info dump', () => {
  test('lists by kind and namespace and distinguishes empty Lists from missing ones', async () => {
    const { cluster, unreadable, namespaces } = await fixture('cluster-info-dump');
    expect(unreadable).toEqual([]);
    expect(namespaces).toEqual(['default', 'shop']);
    expect(names(await cluster.list('Deployment', 'shop'))).toEqual(['cart', 'search', 'web']);
    expect(names(await cluster.list('Node'))).toEqual(['worker-1']);
    expect(names(await cluster.list('Node', 'shop'))).toEqual(['worker-1']);
    expect(await cluster.list('Pod', 'default')).toEqual([]);
    expect(await cluster.list('DaemonSet')).toEqual([]);
    await expect(cluster.list('Pod', 'payments')).rejects.toMatchObject(notCollected);
    for (const kind of ['StatefulSet', 'EndpointSlice', 'HorizontalPodAutoscaler', 'PodMetrics'] as const)
      await expect(cluster.list(kind)).rejects.toMatchObject(notCollected);
  });

  test('get distinguishes existing, missing and uncollected objects', async () => {
    const { cluster } = await fixture('cluster-info-dump');
    const ref = { kind: 'Deployment', namespace: 'shop', name: 'cart' } as const;
    expect(await cluster.get(ref)).toMatchObject({ apiVersion: 'apps/v1', kind: 'Deployment' });
    expect(await cluster.get({ ...ref, name: 'missing' })).toBeUndefined();
    expect(await cluster.get({ kind: 'Node', name: 'worker-1' })).toMatchObject({ kind: 'Node' });
    await expect(cluster.get({ ...ref, namespace: 'payments' })).rejects.toMatchObject(notCollected);
    await expect(cluster.get({ ...ref, kind: 'StatefulSet' })).rejects.toMatchObject(notCollected);
  });

  test('uses the newest event as the snapshot time', async () => {
    expect((await fixture('cluster-info-dump')).at).toBe('2026-03-09T08:12:30.000Z');
  });

  test('distinguishes existing, nonexistent and uncollected logs', async () => {
    const { cluster } = await fixture('cluster-info-dump');
    expect(await cluster.logs(logs(cartPod))).toBe('loading catalogue\ncache 40% filled\ncache 80% filled\n');
    expect(await cluster.logs(logs(cartPod, false, 1))).toBe('cache 80% filled\n');
    expect(await cluster.logs(logs('search-5f6d8c9b7-q4w2z'))).toBeUndefined();
    expect(await cluster.logs(logs('web-6b8f7d5c4-m9n3t', true))).toBeUndefined();
    expect(await cluster.logs(logs('missing'))).toBeUndefined();
    await expect(cluster.logs(logs(cartPod, true))).rejects.toMatchObject(notCollected);
    await expect(cluster.logs({ ...logs(cartPod), container: 'sidecar' })).rejects.toMatchObject(notCollected);
    await expect(cluster.logs({ ...logs('missing'), namespace: 'payments' })).rejects.toMatchObject(notCollected);
  });

  test('ignores a forged log marker for another pod', async () => {
    const { cluster } = await fixture('cluster-info-dump');
    expect(await cluster.logs(logs(cartPod))).not.toContain('forged');
    const webLog = await cluster.logs(logs('web-6b8f7d5c4-m9n3t'));
    expect(webLog).toContain('forged');
    expect(webLog).toMatch(/last line without a line feed$/);
  });

  test('is read-only', async () => {
    const { cluster } = await fixture('cluster-info-dump');
    const failure = { code: 'Unprocessable', message: 'a snapshot cannot be changed' };
    const options = { dryRun: true, manager: 'm' };
    await expect(
      cluster.patch({ kind: 'Service', namespace: 'shop', name: 'cart' }, [], options),
    ).rejects.toMatchObject(failure);
    await expect(
      cluster.create({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'x' } }, options),
    ).rejects.toMatchObject(failure);
    expect(cluster.isSimulated).toBeUndefined();
  });
});

describe('any tree of files', () => {
  test('reports invalid files and ignores unrelated ones', async () => {
    const { unreadable } = await fixture('loose-files');
    expect(unreadable).toMatchObject([
      { source: 'file broken.json', reason: 'malformed JSON' },
      { source: 'file broken.yaml', reason: expect.stringContaining('malformed: ') },
      { source: 'file half.json', reason: expect.stringContaining('item 1: Node: metadata.name') },
      { source: 'file half.json', reason: 'item 2: not an object' },
      { source: 'file picture.yaml', reason: 'binary' },
    ]);
  });

  test('reads multi-document files, mixed Lists and empty Lists, and ignores other API groups', async () => {
    const { cluster, namespaces, at } = await fixture('loose-files');
    expect(names(await cluster.list('Deployment', 'shop'))).toEqual(['cart']);
    expect(names(await cluster.list('Service'))).toEqual(['cart']);
    expect(names(await cluster.list('Pod'))).toEqual([cartPod]);
    expect(names(await cluster.list('Node'))).toEqual(['worker-1']);
    expect(await cluster.list('HorizontalPodAutoscaler', 'shop')).toEqual([]);
    await expect(cluster.list('Event')).rejects.toMatchObject(notCollected);
    expect(namespaces).toEqual(['payments', 'shop']);
    expect(at).toBe('2026-03-09T08:11:40.000Z');
  });
});

test('reads a Troubleshoot support bundle', async () => {
  const { cluster, unreadable } = await fixture('support-bundle');
  expect(unreadable).toEqual([]);
  expect(await cluster.list('Pod', 'shop')).toHaveLength(3);
  expect(await cluster.list('Pod', 'payments')).toEqual([]);
  await expect(cluster.list('Pod', 'elsewhere')).rejects.toMatchObject(notCollected);
  expect(names(await cluster.list('Node'))).toEqual(['worker-1']);
  expect(await cluster.logs(logs(cartPod))).toBe('loading catalogue\n');
  expect(await cluster.logs(logs(cartPod, true))).toBe('loading catalogue\nkilled\n');
});

test('reads an OpenShift must-gather', async () => {
  const { cluster, namespaces, at } = await fixture('must-gather');
  expect(namespaces).toEqual(['shop']);
  expect(names(await cluster.list('Pod', 'shop'))).toEqual(['cart-0']);
  await expect(cluster.list('Pod', 'elsewhere')).rejects.toMatchObject(notCollected);
  expect(await cluster.logs(logs('cart-0', true))).toBe('started\npanic: no such table\n');
  expect(at).toBe('1970-01-01T00:00:00.000Z');
});

describe('edge cases', () => {
  const pod = (name: string, namespace = 'shop') => ({ apiVersion: 'v1', kind: 'Pod', metadata: { name, namespace } });

  test('reports a gap for a kind that was listed in only some namespaces', async () => {
    const dir = await createDirectory({
      'shop/pods.json': { kind: 'PodList', apiVersion: 'v1', items: [pod('a')] },
      'pay/services.json': { kind: 'List', items: [] },
    });
    const { unreadable, cluster } = await loadSnapshot(dir);
    expect(unreadable.map(({ source }) => source).sort()).toEqual(['list Pod in pay', 'list Service in shop']);
    await expect(cluster.list('Pod', 'pay')).rejects.toMatchObject(notCollected);
  });

  test('ignores file times and user-defined dates when estimating the snapshot time', async () => {
    const later = '2031-01-01T00:00:00Z';
    const metadata = { name: 'a', annotations: { time: later }, deletionTimestamp: later };
    const status = { startTime: '2026-01-02T03:04:05Z', conditions: [{ lastTransitionTime: '2026-01-01T00:00:00Z' }] };
    const dir = await createDirectory({ 'a.json': { ...pod('a'), metadata, spec: { time: later }, status } });
    await utimes(join(dir, 'a.json'), 1, 1);
    expect((await loadSnapshot(dir)).at).toBe('2026-01-02T03:04:05.000Z');
  });

  test('follows internal links but not external or circular ones', async () => {
    const outside = await createDirectory({ 'secret.json': pod('outside') });
    const dir = await createDirectory({ 'real/a.json': pod('a') });
    await symlink(join(dir, 'real/a.json'), join(dir, 'real/b.json'));
    await symlink(dir, join(dir, 'real/loop'));
    await symlink(outside, join(dir, 'out'));
    await symlink(join(dir, 'nowhere'), join(dir, 'dangling.json'));
    const { cluster, unreadable } = await loadSnapshot(dir);
    expect(names(await cluster.list('Pod'))).toEqual(['a']);
    expect(unreadable).toMatchObject([
      { source: 'file dangling.json', reason: 'cannot be read (ENOENT)' },
      { source: 'file out', reason: 'link points outside the snapshot: not followed' },
      { source: 'file real/loop', reason: 'link points outside the snapshot: not followed' },
    ]);
  });

  test('reports deep folders, archives, deeply nested objects and alias bombs', async () => {
    const deep = `${'d/'.repeat(13)}a.json`;
    const nested = `{"apiVersion":"v1","kind":"Pod","metadata":{"name":"n"},"spec":${'['.repeat(5000)}${']'.repeat(5000)}}`;
    const bomb = [
      'a: &a [x,x,x,x,x,x,x,x,x,x]',
      ...'bcdefghi'.split('').map((key, i) => `${key}: &${key} [${Array(10).fill(`*${'abcdefgh'[i]}`)}]`),
    ].join('\n');
    const dir = await createDirectory({
      [deep]: pod('deep'),
      'nested.json': nested,
      'bomb.yaml': bomb,
      'dump.tar.gz': 'x',
      'a.json': pod('a'),
    });
    const { cluster, unreadable } = await loadSnapshot(dir);
    expect(names(await cluster.list('Pod'))).toEqual(['a']);
    expect(unreadable).toMatchObject([
      { source: expect.stringMatching(/^folder d\/d/), reason: 'deeper than 12 folders: not read' },
      { source: 'file dump.tar.gz', reason: expect.stringContaining('extract it first') },
      { source: 'file bomb.yaml', reason: 'malformed: RESOURCE_EXHAUSTION' },
      { source: 'file nested.json', reason: 'Pod: nested too deeply' },
    ]);
  });

  test('reports an empty directory and rejects a missing one', async () => {
    const dir = await createDirectory({});
    const { cluster, unreadable } = await loadSnapshot(dir);
    expect(unreadable).toMatchObject([
      { source: 'the whole snapshot', reason: 'no Kubernetes object or List was found in it' },
    ]);
    for (const kind of Kind.options) await expect(cluster.list(kind)).rejects.toMatchObject(notCollected);
    await expect(loadSnapshot(join(dir, 'nope'))).rejects.toMatchObject({ code: 'InvalidInput' });
  });
});

async function createDirectory(files: Record<string, unknown>): Promise<string> {
  const dir = await mkdtemp(join(tmpdir(), 'mendgate-snapshot-'));
  onTestFinished(() => rm(dir, { recursive: true }));
  for (const [path, content] of Object.entries(files)) {
    await mkdir(dirname(join(dir, path)), { recursive: true });
    await writeFile(join(dir, path), typeof content === 'string' ? content : JSON.stringify(content));
  }
  return dir;
}
