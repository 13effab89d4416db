import { readFile, writeFile } from 'node:fs/promises';
import { createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { createKubernetesClusters } from '../../../../src/adapters/kubernetes/clusters.ts';
import type { ClusterConfig } from '../../../../src/contracts/deployment/clusters.ts';
import { startFakeServer, status, writeKubeconfig } from '../../../support/fakes/fake-api-server.ts';

const config = (path: string, reader = 'main'): ClusterConfig => ({ kind: 'kubeconfig', id: 'main', path, reader });
const open = (path: string, context?: string) =>
  createKubernetesClusters([config(path, context)]).open('main', 'reader');
const unreachableServer = 'http://127.0.0.1:9';

test('rejects an unknown cluster or unconfigured identity without reading the file', async () => {
  const eks = { kind: 'eks', id: 'toy', name: 'toy', region: 'eu-west-1', reader: 'role' } as const;
  const clusters = createKubernetesClusters([eks, config('/nowhere/config')]);
  await expect(clusters.open('other', 'reader')).rejects.toMatchObject({ code: 'NotFound', hint: 'Configured: main.' });
  await expect(clusters.open('toy', 'reader')).rejects.toMatchObject({ code: 'NotFound' });
  await expect(clusters.open('main', 'executor')).rejects.toMatchObject({ code: 'Forbidden' });
});

test('reports an unreadable file or lists the available contexts', async () => {
  const path = await writeKubeconfig({ server: unreachableServer, user: {} });
  const missing = join(path, '..', 'missing');
  await expect(open(missing)).rejects.toMatchObject({
    code: 'InvalidInput',
    message: expect.stringContaining(missing),
  });
  await expect(open(join(path, '..'))).rejects.toMatchObject({ code: 'InvalidInput' });
  await expect(open(path, 'prod')).rejects.toMatchObject({ code: 'InvalidInput', hint: 'Available contexts: main.' });
});

test.each([
  ['not YAML', '{"a": ['],
  ['a list', '[1, 2]'],
  ['empty', ''],
  ['clusters without an address', 'clusters: [{name: c, cluster: {}}]'],
  ['a secret in a broken line', 'users: [{name: u, user: {token: "hunter2'],
])('rejects an invalid kubeconfig without quoting it: %s', async (_case, text) => {
  const path = await writeKubeconfig({ server: unreachableServer, user: {} });
  await writeFile(path, text);
  const error = await open(path).catch((thrown) => thrown);
  expect(error.code).toBe('InvalidInput');
  expect(`${error.message}${error.hint}`).not.toContain('hunter2');
});

test.each([
  ['remote HTTP', 'http://cluster.example', 'over http'],
  ['an invalid URL', 'cluster.example:6443', 'no https address'],
])('rejects %s before sending a token', async (_case, server, message) => {
  const path = await writeKubeconfig({ server, user: { token: 't' } });
  await expect(open(path)).rejects.toMatchObject({ code: 'InvalidInput', message: expect.stringContaining(message) });
});

test('reads a corrected file without a restart', async () => {
  const path = await writeKubeconfig({ server: unreachableServer, user: {} });
  const clusters = createKubernetesClusters([config(path, 'prod')]);
  await expect(clusters.open('main', 'reader')).rejects.toMatchObject({ code: 'InvalidInput' });
  await writeFile(path, (await kubeconfigText(path)).replaceAll('"main"', '"prod"'));
  expect((await clusters.open('main', 'reader')).isSimulated).toBeUndefined();
});

test('includes the server address when the connection is refused', async () => {
  const path = await writeKubeconfig({ server: unreachableServer, user: { token: 't' } });
  const cluster = await createKubernetesClusters([config(path)], { backoffMs: 1 }).open('main', 'reader');
  const error = await cluster.list('Pod').catch((thrown) => thrown);
  expect(error).toMatchObject({ code: 'Unavailable', message: expect.stringContaining(unreachableServer) });
  expect(error.hint).toContain('Check that the cluster is running');
});

test('times out if the TLS handshake does not complete', async () => {
  const sockets: Socket[] = [];
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const silent = createServer((socket) => {
    sockets.push(socket);
    vi.advanceTimersByTime(50);
  });
  await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
    silent.close();
  });
  const address = silent.address();
  const port = typeof address === 'object' && address !== null ? address.port : 0;
  const path = await writeKubeconfig({ server: `https://127.0.0.1:${port}`, user: { token: 't' } });
  const clusters = createKubernetesClusters([config(path)], { connectMs: 50, backoffMs: 1 });
  const message = expect.stringContaining('no connection within 0.05 s');
  await expect((await clusters.open('main', 'reader')).list('Pod')).rejects.toMatchObject({
    code: 'Unavailable',
    message,
  });
  expect(sockets).toHaveLength(3);
});

describe('behind a proxy', () => {
  async function proxy(): Promise<{ url: string; requests: string[] }> {
    const requests: string[] = [];
    const server = createServer((socket) => {
      socket.on('error', () => {});
      socket.once('data', (bytes) => {
        requests.push(bytes.toString().split('\r\n')[0] ?? '');
        socket.end('HTTP/1.1 403 Forbidden\r\n\r\n');
      });
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    onTestFinished(() => void server.close());
    const address = server.address();
    return { url: `http://127.0.0.1:${typeof address === 'object' ? address?.port : 0}`, requests };
  }
  const server = 'https://cluster.example:6443';
  const user = { token: 't' };
  const list = async (path: string) => (await open(path)).list('Pod').catch((thrown) => thrown);

  test('uses proxy-url from the kubeconfig', async () => {
    const { url, requests } = await proxy();
    const error = await list(await writeKubeconfig({ server, user, cluster: { 'proxy-url': url } }));
    expect(error).toMatchObject({ code: 'Unavailable' });
    expect(requests[0]).toBe('CONNECT cluster.example:6443 HTTP/1.1');
  });
  test('uses HTTPS_PROXY except for loopback addresses', async () => {
    const { url, requests } = await proxy();
    vi.stubEnv('HTTPS_PROXY', url);
    vi.stubEnv('https_proxy', url);
    vi.stubEnv('NO_PROXY', '');
    vi.stubEnv('no_proxy', '');
    onTestFinished(() => void vi.unstubAllEnvs());
    const remote = await list(await writeKubeconfig({ server, user }));
    const loopback = await list(await writeKubeconfig({ server: 'https://127.0.0.1:9', user }));
    expect([remote.code, loopback.code]).toEqual(['Unavailable', 'Unavailable']);
    expect(requests[0]).toBe('CONNECT cluster.example:6443 HTTP/1.1');
    expect(requests.filter((line) => !line.includes('cluster.example'))).toEqual([]);
  });
});

test('sends every credential type and impersonation headers', async () => {
  const { port, requests } = await startFakeServer(() => ({ body: { items: [] } }));
  const plugin = JSON.stringify({ kind: 'ExecCredential', status: { token: 'from-plugin' } });
  const users: [object, object][] = [
    [{ token: 'plain' }, { authorization: 'Bearer plain' }],
    [{ tokenFile: 'token' }, { authorization: 'Bearer from-file' }],
    [{ username: 'ann', password: 'pw' }, { authorization: `Basic ${btoa('ann:pw')}` }],
    [
      { exec: { command: process.execPath, args: ['-e', `console.log('${plugin}')`] } },
      { authorization: 'Bearer from-plugin' },
    ],
    [
      { token: 't', as: 'ann', 'as-groups': ['g1', 'g2'], 'as-uid': '7' },
      { 'impersonate-user': 'ann', 'impersonate-group': 'g1, g2', 'impersonate-uid': '7' },
    ],
  ];
  for (const [user, headers] of users) {
    const path = await writeKubeconfig({
      server: `http://127.0.0.1:${port}/k8s/one/`,
      user,
      files: { token: 'from-file' },
    });
    await (await open(path)).list('Node');
    expect(requests.at(-1)?.headers).toMatchObject(headers);
    expect(requests.at(-1)?.url.pathname).toBe('/k8s/one/api/v1/nodes');
  }
});

test.each([
  [
    'fails',
    ['-e', 'console.error("sso session has expired"); process.exit(1)'],
    'InvalidInput',
    'sso session has expired',
    3_600_000,
  ],
  ['hangs', ['-e', 'setTimeout(() => {}, 2000)'], 'Unavailable', 'no credentials', 1],
])('reports a credential plugin that %s', async (_case, args, code, message, requestMs) => {
  const path = await writeKubeconfig({
    server: unreachableServer,
    user: { exec: { command: process.execPath, args } },
  });
  const cluster = await createKubernetesClusters([config(path)], { requestMs }).open('main', 'reader');
  await expect(cluster.list('Pod')).rejects.toMatchObject({ code, message: expect.stringContaining(message) });
});

test('reloads the token and retries once after a 401', async () => {
  const { port, requests } = await startFakeServer(({ headers }) =>
    headers.authorization === 'Bearer new' ? { body: { items: [] } } : status(401, 'Unauthorized', 'Unauthorized'),
  );
  const path = await writeKubeconfig({ server: `http://127.0.0.1:${port}`, user: { token: 'old' } });
  const cluster = await open(path);
  await expect(cluster.list('Pod')).rejects.toMatchObject({ code: 'Forbidden' });
  expect(requests).toHaveLength(2);
  await writeFile(path, (await kubeconfigText(path)).replace('"old"', '"new"'));
  expect(await cluster.list('Pod')).toEqual([]);
});

const kubeconfigText = (path: string): Promise<string> => readFile(path, 'utf8');
