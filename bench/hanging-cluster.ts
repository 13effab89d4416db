import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';
import type { ApprovalList } from '../src/contracts/api/approvals.ts';
import { buildPodAlert, buildServerArgs, deployOutOfMemory } from '../test/e2e/storm/workloads.ts';
import { createKubeClient, type KubeClient, startControlPlane, stopControlPlane } from '../tools/k8s/kube.ts';
import { measurePlans } from './alert-storm.ts';
import { createMeasurement, type Measurement, sampleSystemLoad } from './support/measurement.ts';
import { pollUntil, withTempDir } from './support/process.ts';
import { type BenchServer, deliver, withServer } from './support/server.ts';

const rounds = 5;
const stormSize = 200;
const patience = { timeoutMs: 600_000, intervalMs: 10 };

/** Measures the time from an alert to its approval request, and from the approval to the change in the cluster. */
async function measureIncident(server: BenchServer, kube: KubeClient, namespace: string) {
  const { ms: planMs } = await measurePlans(server, namespace, ['app0']);
  const [request] = (await server.get<ApprovalList>('/api/v1/approvals')).items;
  if (request === undefined) throw new Error('No approval request is pending.');
  const getGeneration = async (): Promise<number> =>
    JSON.parse((await kube('GET', `/apis/apps/v1/namespaces/${namespace}/deployments/app0`)).text).metadata.generation;
  const before = await getGeneration();
  const token = readFileSync(join(server.data, 'owner.token'), 'utf8').trim();
  const startTime = performance.now();
  const response = await fetch(`${server.address}/api/v1/approvals/${request.name}/decision`, {
    method: 'POST',
    headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
    body: JSON.stringify({ verdict: 'approved', planHash: request.planHash }),
  });
  if (!response.ok) throw new Error(`The approval was refused: ${await response.text()}`);
  await pollUntil('the change', async () => (await getGeneration()) > before || undefined, patience);
  return { planMs, startMs: performance.now() - startTime };
}

function writeClusterFile(folder: string, server: string): string {
  const kubeconfig = {
    clusters: [{ name: 'stuck', cluster: { server, 'insecure-skip-tls-verify': true } }],
    users: [{ name: 'stuck', user: { token: 'unused' } }],
    contexts: [{ name: 'stuck', context: { cluster: 'stuck', user: 'stuck' } }],
  };
  const path = join(folder, 'kubeconfig');
  writeFileSync(path, JSON.stringify(kubeconfig));
  const file = join(folder, 'clusters.yaml');
  writeFileSync(file, JSON.stringify({ clusters: [{ id: 'stuck', kind: 'kubeconfig', path, reader: 'stuck' }] }));
  return file;
}

/** Compares incidents in a working cluster before and after 200 alerts for a cluster that never answers. No group wait. */
export async function benchmarkHangingCluster(): Promise<Measurement[]> {
  const load = await sampleSystemLoad();
  const plane = await startControlPlane({ nodes: 3 });
  const hanging = createServer(() => {}).listen(0, '127.0.0.1');
  try {
    await once(hanging, 'listening');
    const kube = createKubeClient(plane.kubeconfigs.admin);
    const namespaces = Array.from({ length: 2 * rounds + 1 }, (_, index) => `shop-${index}`);
    await Promise.all(namespaces.map((namespace) => deployOutOfMemory(kube, namespace, 1)));
    const results = await withTempDir((folder) => {
      const clusters = writeClusterFile(folder, `http://127.0.0.1:${(hanging.address() as AddressInfo).port}`);
      return withServer([...buildServerArgs(plane, 0), '--clusters', clusters], async (server) => {
        const measured = [];
        for (const [index, namespace] of namespaces.entries()) {
          if (index === rounds + 1) {
            const alerts = Array.from({ length: stormSize }, (_, team) => buildPodAlert(`team-${team}`, 'web'));
            await deliver(
              server,
              alerts.map((alert) => ({ ...alert, labels: { ...alert.labels, cluster: 'stuck' } })),
            );
          }
          // Spreads the rounds over the time before and after the circuit opens.
          await wait(index > rounds + 1 ? 12_000 : 2000);
          measured.push(await measureIncident(server, kube, namespace));
        }
        // The first round loads the code.
        return measured.slice(1);
      });
    });
    const compare = (id: string, description: string, field: 'planMs' | 'startMs') => {
      const values = results.map((result) => result[field]);
      return createMeasurement({
        id,
        description: `${description}, with ${stormSize} alerts for a hanging cluster`,
        unit: 'ms',
        values: values.slice(rounds),
        baseline: { description: 'before those alerts', values: values.slice(0, rounds) },
        target: { maxRatio: 1.5 },
        load,
        notes: [`rounds: ${values.slice(rounds).map(Math.round).join(', ')} ms`],
      });
    };
    return [
      compare('hanging-plan', 'alert to approval request', 'planMs'),
      compare('hanging-start', 'approval to change', 'startMs'),
    ];
  } finally {
    hanging.close().closeAllConnections();
    await stopControlPlane({ dir: plane.dir });
  }
}
