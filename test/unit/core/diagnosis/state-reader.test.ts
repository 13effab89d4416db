import { assert, expect, test } from 'vitest';
import type { Resource } from '../../../../src/contracts/common/resource.ts';
import { addSeconds } from '../../../../src/contracts/common/time.ts';
import { collectClusterState } from '../../../../src/core/diagnosis/collect/collect.ts';
import { createStateReader } from '../../../../src/core/diagnosis/collect/state-reader.ts';
import { diagnose } from '../../../../src/core/diagnosis/diagnose.ts';
import type { ClusterState } from '../../../../src/core/evidence/types.ts';
import { collectionSettings } from '../../../../tools/score/diagnosis/dataset.ts';
import { buildFindingPlan, measureFix } from '../../../support/builders/measured-fix.ts';
import { configMap, object } from '../../../support/builders/network.ts';
import { collectedAt, crashLoopStatus } from '../../../support/builders/objects.ts';
import { revalidateBothWays } from '../../../support/builders/revalidation.ts';
import { appWithService } from '../../../support/builders/signals.ts';
import { createFakeCluster } from './scenarios/fake-cluster.ts';
import { type Fixture, serviceFixture, workloadFixtures } from './scenarios/fixtures.ts';

const createReader = (fixtures: Fixture[], allowedNamespace?: string) =>
  createStateReader({
    source: 'test',
    at: collectedAt,
    open: async () => ({ cluster: createFakeCluster({ fixtures }, allowedNamespace), settings: collectionSettings }),
  });

test('a secret is masked in an event, although the check never looks at the ConfigMap that holds it', async () => {
  const reader = createReader([
    configMap('settings', { DB_PASSWORD: 'plum-Tree_42' }),
    object('Event', 'failed', { message: 'the server refused plum-Tree_42' }),
  ]);
  const events = await reader.evaluate({ namespace: 'shop', logsOf: [] }, (cluster) => cluster.list('Event', 'shop'));
  expect(events).toMatchObject({ objects: [{ message: expect.stringMatching(/^the server refused secret:\w+$/) }] });
});

test('another namespace is read only if it is called and may be followed', async () => {
  const scope = { namespace: 'shop', logsOf: [], mayFollow: (namespace: string) => namespace !== 'bank' };
  const front = appWithService('front', {
    env: { STOCK_URL: 'http://stock.depot.svc', PAY_URL: 'http://pay.bank.svc' },
  });
  const list = (cluster: ClusterState) =>
    ['shop', 'depot', 'bank', 'garage', undefined].filter((name) => cluster.list('Service', name).is === 'found');
  expect(await createReader(front).evaluate(scope, list)).toEqual(['shop', 'depot']);
});

test('an error of a check counts only once its evidence has been requested', async () => {
  function requireServices(cluster: ClusterState) {
    const listed = cluster.list('Service', 'shop');
    if (listed.is === 'unknown') throw new Error(listed.reason);
    return listed.objects;
  }
  expect(await createReader([]).evaluate({ namespace: 'shop', logsOf: [] }, requireServices)).toEqual([]);
  await expect(createReader([], 'bank').evaluate({ namespace: 'shop', logsOf: [] }, requireServices)).rejects.toThrow(
    'forbidden',
  );
});

test('an exported record masks a secret that only the template of a workload without pods holds', async () => {
  const reader = createReader([
    ...workloadFixtures('shop/db', { kind: 'StatefulSet', nodes: [], env: { DB_PASSWORD: 'plum-Tree_42' } }),
    object('Event', 'failed', { message: 'the server refused plum-Tree_42' }),
  ]);
  await reader.evaluate({ namespace: 'shop', logsOf: [] }, (cluster) => cluster.list('Event', 'shop'));
  expect(JSON.stringify(await reader.exportRecord())).toContain('the server refused secret:');
});

const unrelated = Array.from({ length: 70 }, (_, index) =>
  workloadFixtures(`shop/app${index}`, { nodes: ['node-1', 'node-2', 'node-3'] }),
).flat();

async function diagnoseShop(fixtures: Fixture[], alerting?: Resource[]) {
  const options = {
    cluster: createFakeCluster({ fixtures }),
    source: 'test',
    at: collectedAt,
    settings: collectionSettings,
  };
  const scope = { namespace: 'shop' };
  return {
    ...diagnose(await collectClusterState({ ...options, scope, alerting }), scope),
    client: options.cluster,
  };
}

test('a finding that only the log of an unlinked workload shows stays valid, and later checks read that log', async () => {
  const fixtures = [
    ...unrelated,
    ...workloadFixtures('shop/sessions'),
    serviceFixture('shop/sessions', 6379, 8080),
    ...workloadFixtures('shop/web', {
      logs: "ERROR ReplyError: READONLY You can't write against a read only replica.\n".repeat(20),
    }),
  ];
  const { client, findings } = await diagnoseShop(fixtures);
  const finding = findings[0]?.analysis;
  assert(finding?.cause.id === 'database.read-only');
  const { onDemand } = await revalidateBothWays(finding, { cluster: client, at: collectedAt });
  expect(onDemand).toEqual({ is: 'valid' });

  const { check, watch } = await measureFix(buildFindingPlan(finding), { cluster: client, at: collectedAt });
  // A check that is too early to report a recovery reads only the related logs.
  const { indicators } = await check({ cluster: client, at: addSeconds(collectedAt, 1) });
  expect(indicators.find(({ kind }) => kind === 'cause')?.measurements.at(-1)?.is).not.toBe('bad');
  await watch({ cluster: client, at: addSeconds(collectedAt, 120) });
  expect(await watch({ cluster: client, at: addSeconds(collectedAt, 130) })).toBe(true);
});

test('an alert leads to the whole group of a shared cause, also without a known link between its workloads', async () => {
  const logs =
    'connection to server at "db.example.com" (172.31.4.5), port 5432 failed: FATAL:  password authentication failed for user "app"';
  const failing = ['cart', 'mail'].flatMap((name) =>
    workloadFixtures(`shop/${name}`, { unhealthy: { 0: crashLoopStatus('app', 1, 'Error', 12) }, logs }),
  );
  const diagnosis = await diagnoseShop(
    [...unrelated, ...failing],
    [{ kind: 'Deployment', namespace: 'shop', name: 'mail' }],
  );
  expect(diagnosis.findings).toMatchObject([{ object: { name: 'cart' }, affected: [{ name: 'mail' }] }]);
});
