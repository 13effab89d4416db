import { expect, test } from 'vitest';
import { createStateReader } from '../../../../src/core/diagnosis/collect/state-reader.ts';
import type { ClusterState } from '../../../../src/core/model/types.ts';
import { collectionSettings } from '../../../../tools/incidents/dataset.ts';
import { configMap, object } from '../../../support/builders/network.ts';
import { collectedAt } from '../../../support/builders/objects.ts';
import { createFakeCluster } from './scenarios/fake-cluster.ts';
import type { Fixture } from './scenarios/fixtures.ts';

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
  const events = await reader.evaluate({ namespace: 'shop' }, (cluster) => cluster.list('Event', 'shop'));
  expect(events).toMatchObject({ objects: [{ message: expect.stringMatching(/^the server refused secret:\w+$/) }] });
});

test('another namespace is read only if it may be followed', async () => {
  const scope = { namespace: 'shop', mayFollow: (namespace: string) => namespace === 'depot' };
  const list = (cluster: ClusterState) =>
    ['shop', 'depot', 'bank', undefined].map((name) => cluster.list('Service', name).is);
  expect(await createReader([]).evaluate(scope, list)).toEqual(['found', 'found', 'unknown', 'unknown']);
});

test('an error of a check counts only once its evidence has been requested', async () => {
  function requireServices(cluster: ClusterState) {
    const listed = cluster.list('Service', 'shop');
    if (listed.is === 'unknown') throw new Error(listed.reason);
    return listed.objects;
  }
  expect(await createReader([]).evaluate({ namespace: 'shop' }, requireServices)).toEqual([]);
  await expect(createReader([], 'bank').evaluate({ namespace: 'shop' }, requireServices)).rejects.toThrow('forbidden');
});
