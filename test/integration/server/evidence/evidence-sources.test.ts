// @module-tag slow
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { loadClusters, readEvidenceOptions } from '../../../../src/runtime/local/cluster-file.ts';
import { createKubeconfigClusters, describeClusters } from '../../../../src/runtime/local/clusters.ts';
import { startFakeServer, status, writeKubeconfig } from '../../../support/fakes/fake-api-server.ts';
import { startFakePrometheus } from '../../../support/fakes/fake-prometheus.ts';
import { signalsQuery } from '../../../support/port-contracts/signals-contract.ts';
import { startTestServer } from '../../../support/server/http.ts';

/** Writes the content as YAML beside a file named `token`, and returns its path. */
function writeConfig(content: object): string {
  const folder = mkdtempSync(join(tmpdir(), 'mendgate-evidence-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'token'), 'abc\n');
  writeFileSync(join(folder, 'config.yaml'), JSON.stringify(content));
  return join(folder, 'config.yaml');
}

async function loadCluster(options: object) {
  const { port } = await startFakeServer(({ url }) =>
    url.pathname.includes('/pods/') ? status(404, 'NotFound', 'no such pod', { name: 'any' }) : { body: { items: [] } },
  );
  const path = await writeKubeconfig({ server: `http://127.0.0.1:${port}`, user: { token: 't' } });
  const cluster = { kind: 'kubeconfig', id: 'prod', path, reader: 'main', executor: 'main', ...options };
  const configs = loadClusters([], '/nonexistent', writeConfig({ clusters: [cluster] }));
  return { configs, clusters: createKubeconfigClusters(configs) };
}

const memory = (workload: string, value: string) => ({
  metricName: 'container_memory_working_set_bytes',
  metric: { namespace: 'shop', workload },
  value,
});
const unreachable = { type: 'prometheus', url: 'http://127.0.0.1:1' };

test('the reader merges all sources, each with its own credential, and the first wins a duplicate', async () => {
  const first = await startFakePrometheus([memory('cart', '1')]);
  const second = await startFakePrometheus([memory('cart', '2'), memory('web', '3')]);
  const { clusters } = await loadCluster({
    evidence: [
      { type: 'prometheus', url: first.url, credentialFile: 'token' },
      { type: 'prometheus', url: second.url },
    ],
  });
  const { signals } = await clusters.open('prod', 'reader');
  const metrics = (await signals?.read('metrics', signalsQuery)) ?? [];
  expect(new Set(metrics.map(({ labels, values }) => `${labels.workload}=${values?.[0]?.[1]}`))).toEqual(
    new Set(['cart=1', 'web=3']),
  );
  expect([first.requests[0]?.token, second.requests[0]?.token]).toEqual(['Bearer abc', undefined]);
  expect(await signals?.read('changes', signalsQuery)).toBeUndefined();
  expect((await clusters.open('prod', 'executor')).signals).toBeUndefined();
});

test('a failed source fails the read, and the connection test says which', async () => {
  const { url } = await startFakePrometheus([]);
  const { configs, clusters } = await loadCluster({ evidence: [{ type: 'prometheus', url }, unreachable] });
  const { signals } = await clusters.open('prod', 'reader');
  await expect(signals?.read('metrics', signalsQuery)).rejects.toMatchObject({ code: 'Unavailable' });

  const listed = describeClusters(false, configs);
  const server = await startTestServer({
    wrapPorts: (ports) => ({ ...ports, clusters, inventory: { ...ports.inventory, clusters: listed } }),
  });
  const { body } = await server.send('POST', '/api/v1/clusters/prod/test', { as: 'owner', body: {} });
  expect(body).toMatchObject({
    ok: false,
    checks: [
      { identity: 'reader', ok: true },
      { identity: 'reader', ok: true, message: 'can read prometheus (metrics: none for namespace default, calls: 0)' },
      { identity: 'reader', ok: false, message: expect.stringContaining('no response from 127.0.0.1:1') },
      { identity: 'executor', ok: true },
    ],
  });
});

test.each([
  [{ prometheus: { url: 'http://a' } }, /prometheus: replace it with evidence: \[\{ type: prometheus, url: URL/],
  [{ evidence: [{ type: 'graphite' }] }, /evidence\.0\.type: must be one of prometheus/],
  [{ evidence: [{ type: 'prometheus', url: 'http://a:b@c' }] }, /url: must not contain credentials/],
  [{ evidence: [{ ...unreachable, secret: 'cluster.a' }] }, /unknown field "secret"/],
  [{ evidence: [{ type: 'cloudwatch' }] }, /only for EKS clusters/],
])('refuses a cluster with %j', (options, message) => expect(loadCluster(options)).rejects.toThrow(message));

test('--prometheus adds to the sources of --evidence', () => {
  const evidence = writeConfig([{ ...unreachable, credentialFile: 'token' }]);
  expect(readEvidenceOptions({ evidence, prometheus: 'http://a', prometheusToken: 'b' })).toEqual([
    { type: 'prometheus', url: 'http://a', credentialFile: 'b' },
    { ...unreachable, credentialFile: join(evidence, '../token') },
  ]);
});
