import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, onTestFinished, test } from 'vitest';
import { createKubernetesClusters } from '../../../../src/adapters/kubernetes/clusters.ts';
import {
  type connectWithKubeconfigFile,
  connectWithKubeconfigSecret,
} from '../../../../src/adapters/kubernetes/kubeconfig-sources.ts';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import { ClusterConfig } from '../../../../src/contracts/deployment/clusters.ts';
import { startFakeServer, status } from '../../../support/fakes/fake-api-server.ts';

const config = { kind: 'kubeconfig', id: 'on-premises', secret: 'cluster.metal', reader: 'r', executor: 'e' } as const;

/** Builds a kubeconfig with one context. */
const kubeconfig = (options: { context?: string; server?: string; user?: object; cluster?: object }): string =>
  JSON.stringify({
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [{ name: 'c', cluster: { server: options.server ?? 'http://127.0.0.1:9', ...options.cluster } }],
    users: [{ name: 'u', user: options.user ?? { token: 't' } }],
    contexts: [{ name: options.context ?? 'r', context: { cluster: 'c', user: 'u' } }],
  });

/** Creates clusters backed by these secrets and records which ones are read. */
function createClusters(secrets: Record<string, string>) {
  const read: string[] = [];
  const port = {
    async read(name: string): Promise<string[]> {
      read.push(name);
      return name in secrets ? [secrets[name] ?? ''] : [];
    },
  };
  const kubeconfig = (...[cluster, identity]: Parameters<typeof connectWithKubeconfigFile>) =>
    connectWithKubeconfigSecret(cluster, identity, port);
  return { clusters: createKubernetesClusters([config], { maxAttempts: 1 }, { kubeconfig }), read };
}
const captureError = async (promise: Promise<unknown>): Promise<MendgateError> => {
  const thrown = await promise.catch((error: unknown) => error);
  if (thrown instanceof MendgateError) return thrown;
  throw new Error('expected an error');
};

test('each identity uses its own secret, which is reloaded after a 401', async () => {
  const { port, requests } = await startFakeServer(({ headers }) =>
    headers.authorization === 'Bearer old' ? status(401, 'Unauthorized', 'Unauthorized') : { body: { items: [] } },
  );
  const server = `http://127.0.0.1:${port}`;
  const secrets = {
    'cluster.metal.reader': kubeconfig({ server, user: { token: 'of-reader' } }),
    'cluster.metal.executor': kubeconfig({ server, context: 'e', user: { token: 'old' } }),
  };
  const { clusters, read } = createClusters(secrets);
  await (await clusters.open('on-premises', 'reader')).list('Pod');
  const executor = await clusters.open('on-premises', 'executor');
  secrets['cluster.metal.executor'] = kubeconfig({ server, context: 'e', user: { token: 'new' } });
  await executor.list('Pod');
  expect(requests.map(({ headers }) => headers.authorization)).toEqual([
    'Bearer of-reader',
    'Bearer old',
    'Bearer new',
  ]);
  expect(read).toEqual(['cluster.metal.reader', 'cluster.metal.executor', 'cluster.metal.executor']);
});

test('the error for a missing secret names the secret and the context', async () => {
  const error = await captureError(createClusters({}).clusters.open('on-premises', 'reader'));
  expect([error.code, error.message]).toEqual(['InvalidInput', expect.stringContaining('secret cluster.metal.reader')]);
  expect(error.hint).toContain('context r');
});

describe('rejects commands and file references', () => {
  test.each([
    ['exec', { exec: { apiVersion: 'client.authentication.k8s.io/v1', command: 'aws' } }, {}, /token/],
    ['auth-provider', { 'auth-provider': { name: 'oidc', config: {} } }, {}, /token/],
    ['tokenFile', { tokenFile: '/etc/passwd' }, {}, /inline token/],
    ['client-certificate', { 'client-certificate': '/etc/passwd' }, {}, /client-certificate-data/],
    ['client-key', { 'client-key': '/etc/passwd' }, {}, /client-key-data/],
    ['certificate-authority', { token: 't' }, { 'certificate-authority': '/etc/passwd' }, /certificate-authority-data/],
  ])('%s', async (field, user, cluster, hint) => {
    const { clusters } = createClusters({ 'cluster.metal.reader': kubeconfig({ user, cluster }) });
    const error = await captureError(clusters.open('on-premises', 'reader'));
    expect([error.code, error.message]).toEqual(['InvalidInput', expect.stringContaining(`has ${field}`)]);
    expect(error.hint).toMatch(hint);
  });
});

test('never reads or sends token-file, for any user', async () => {
  const { port, requests } = await startFakeServer(() => ({ body: { items: [] } }));
  const server = `http://127.0.0.1:${port}`;
  const folder = mkdtempSync(join(tmpdir(), 'mendgate-kubeconfig-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'of-this-machine');
  writeFileSync(file, 'a-secret-of-this-machine');
  const selected = createClusters({ 'cluster.metal.reader': kubeconfig({ server, user: { 'token-file': file } }) });
  const opening = selected.clusters.open('on-premises', 'reader').then((cluster) => cluster.list('Pod'));
  const error = await captureError(opening).catch(() => undefined);
  expect(requests.map(({ headers }) => headers.authorization)).toEqual([]);
  expect([error?.code, error?.message]).toEqual(['InvalidInput', expect.stringContaining('has token-file')]);

  // The library would also read the file of an unselected user, and fail because it is missing.
  const other = JSON.parse(kubeconfig({ server })) as { users: object[] };
  other.users.push({ name: 'other', user: { 'token-file': join(folder, 'not-there') } });
  const { clusters } = createClusters({ 'cluster.metal.reader': JSON.stringify(other) });
  await (await clusters.open('on-premises', 'reader')).list('Pod');
  expect(requests.map(({ headers }) => headers.authorization)).toEqual(['Bearer t']);
});

test('an invalid secret throws InvalidInput without quoting its content', async () => {
  const arbitraryText = fc.oneof(fc.string(), fc.json(), fc.constant('users: [{name: u, user: {token: "hunter2'));
  const arbitraryUser = fc.dictionary(
    fc.constantFrom('token', 'exec', 'tokenFile', 'username', 'password', 'as'),
    fc.jsonValue(),
  );
  const texts = fc.oneof(
    arbitraryText,
    arbitraryUser.map((user) => kubeconfig({ user: { ...user, password: 'hunter2' } })),
  );
  const run = fc.property(texts, async (text) => {
    const { clusters } = createClusters({ 'cluster.metal.reader': text });
    const thrown: unknown = await clusters.open('on-premises', 'reader').catch((error: unknown) => error);
    if (!(thrown instanceof Error)) return;
    expect(thrown).toMatchObject({ code: 'InvalidInput' });
    expect(`${thrown.message}${(thrown as MendgateError).hint}`).not.toContain('hunter2');
  });
  await fc.assert(run, { numRuns: 200 });
});

test('local mode supports only kubeconfig files', async () => {
  const error = await captureError(createKubernetesClusters([config]).open('on-premises', 'reader'));
  expect([error.code, error.hint]).toEqual(['InvalidInput', 'Set `path` in the cluster configuration.']);
});

test.each([
  [{}, false],
  [{ path: '/a' }, true],
  [{ secret: 'a' }, true],
  [{ path: '/a', secret: 'a' }, false],
])('requires exactly one of path and secret: %j', (source, isValid) => {
  expect(ClusterConfig.safeParse({ kind: 'kubeconfig', id: 'a', reader: 'r', ...source }).success).toBe(isValid);
});
