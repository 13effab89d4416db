import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { openDemoCluster } from '../../../src/adapters/demo/index.ts';
import { createKubernetesClusters } from '../../../src/adapters/kubernetes/clusters.ts';
import { systemClock } from '../../../src/adapters/shared/system-clock.ts';
import { serveClusterApi } from '../../../tools/stack/demo/cluster-api.ts';
import { loopback } from '../../../tools/stack/demo/listen.ts';

test("the demo cluster's API has no other workloads, and says what it does not simulate", async () => {
  await using cleanup = new AsyncDisposableStack();
  const demo = openDemoCluster({ path: ':memory:', clock: systemClock });
  cleanup.defer(demo.close);
  const path = join(cleanup.use(mkdtempDisposableSync(join(tmpdir(), 'mendgate-kubeconfig-'))).path, 'config');
  writeFileSync(path, (await serveClusterApi(demo, loopback, cleanup))('reader'));
  const clusters = createKubernetesClusters([{ kind: 'kubeconfig', id: 'demo', path, reader: 'reader' }]);
  const cluster = await clusters.open('demo', 'reader', { session: 'test' });
  expect(await cluster.list('CronJob', 'shop')).toEqual([]);
  // The client also asks for the earlier API version of this kind.
  await expect(cluster.list('PodDisruptionBudget', 'shop')).rejects.toMatchObject({
    extra: { absentFrom: 'simulation' },
  });
});
