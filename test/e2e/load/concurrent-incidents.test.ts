import { rmSync } from 'node:fs';
import pMap from 'p-map';
import { expect, onTestFinished, test } from 'vitest';
import { openDemoCluster, scenarios } from '../../../src/adapters/demo/index.ts';
import { systemClock } from '../../../src/adapters/shared/system-clock.ts';
import type { ApprovalDetails } from '../../../src/contracts/api/approvals.ts';
import type { ListResponse } from '../../../src/contracts/api/common.ts';
import type { IncidentView } from '../../../src/contracts/incidents/incident.ts';
import { connectDemoCluster } from '../../../tools/stack/demo/cluster-api.ts';
import { type DemoDeployment, deployDemo } from '../../../tools/stack/demo/deployment.ts';
import { toMiniStackTarget } from '../../../tools/stack/demo/ministack.ts';
import { startMiniStack } from '../../../tools/stack/up.ts';
import { writeFastConfig } from '../../support/process/fast-config.ts';
import { readIamResults } from '../ministack/iam-results.ts';

const outages = Array.from({ length: 100 }, (_, index) => ({
  ...scenarios['demo-memory'],
  namespace: `shop-${index}`,
}));
const clients = { concurrency: 4 };

/** Waits until every incident has a status or has ended, and expects the former. */
async function expectAll({ call }: DemoDeployment, wanted: IncidentView['status']): Promise<void> {
  const startedAt = performance.now();
  const listSettled = async () => {
    const { items } = await call<ListResponse<IncidentView>>('/incidents?limit=100');
    return items.filter(({ status }) => [wanted, 'looks_healthy', 'escalated', 'closed'].includes(status));
  };
  await expect.poll(listSettled, { timeout: 1_800_000, interval: 5000 }).toHaveLength(outages.length);
  expect((await listSettled()).filter(({ status }) => status !== wanted).map(({ reason }) => reason)).toEqual([]);
  process.stdout.write(`All incidents are ${wanted} after ${Math.round((performance.now() - startedAt) / 1000)} s\n`);
}

test('100 incidents are open at once, and each recovers with one write', async () => {
  const cleanup = new AsyncDisposableStack();
  onTestFinished(() => cleanup.disposeAsync(), 60_000);
  const emulator = await startMiniStack();
  cleanup.defer(emulator.close);
  const defaultConfig = writeFastConfig({ recovery: { checkIntervalSeconds: 20 } });
  cleanup.defer(() => rmSync(defaultConfig, { recursive: true }));
  const cluster = openDemoCluster({ path: ':memory:', clock: systemClock, scenarios: [] });
  cleanup.defer(cluster.close);
  const target = toMiniStackTarget(emulator);
  const deployment = await deployDemo(
    target,
    [await connectDemoCluster(cluster, target.host, cleanup)],
    { defaultConfig, llm: 'off', embeddings: 'off', alertConcurrency: '4' },
    cleanup,
  );
  const { call, sendAlert } = deployment;

  for (const outage of outages) cluster.seed(outage);
  await pMap(outages, (outage) => sendAlert(cluster.buildAlert(outage, systemClock.now())), clients);
  await expectAll(deployment, 'waiting');

  const { items } = await call<ListResponse<ApprovalDetails>>('/approvals?limit=100');
  expect(items).toHaveLength(outages.length);
  await pMap(
    items,
    ({ name, planHash }) => call(`/approvals/${name}/decision`, { verdict: 'approved', planHash }),
    clients,
  );
  await expectAll(deployment, 'recovered');

  const writes = cluster.calls().filter(({ outcome }) => outcome === 'applied');
  expect(writes.map(({ ref }) => ref.namespace).sort()).toEqual(outages.map(({ namespace }) => namespace).sort());
  expect(readIamResults(emulator).filter(({ allowed }) => !allowed)).toEqual([]);
});
