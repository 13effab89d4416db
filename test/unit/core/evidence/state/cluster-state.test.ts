import { describe, expect, test } from 'vitest';
import type { RecordedQuery } from '../../../../../src/contracts/diagnosis/cluster-state.ts';
import { createClusterState } from '../../../../../src/core/evidence/state/cluster-state.ts';
import { clusterRecord, crashLoopStatus, log, pod } from '../../../../support/builders/objects.ts';

const shopPod = pod('a', { statuses: [crashLoopStatus('app', 1, 'Error')] });
const otherPod = pod('b', { namespace: 'other' });
const logs = { namespace: 'shop', pod: 'a', container: 'app', previous: true };

describe('createClusterState', () => {
  test('serves a namespace from a cluster-wide list, but not the reverse', () => {
    const clusterWide = createClusterState(clusterRecord([otherPod, shopPod], { allNamespaces: true }));
    expect(clusterWide.list('Pod', undefined)).toEqual({ is: 'found', objects: [otherPod, shopPod] });
    expect(clusterWide.list('Pod', 'shop')).toEqual({ is: 'found', objects: [shopPod] });
    expect(createClusterState(clusterRecord([shopPod])).list('Pod', undefined)).toMatchObject({
      is: 'unknown',
      cause: 'not_requested',
      reason: 'not collected',
    });
  });

  test('returns the same array for repeated lookups', () => {
    const state = createClusterState(clusterRecord([shopPod], { allNamespaces: true }));
    const objects = () => {
      const found = state.list('Pod', 'shop');
      return found.is === 'found' ? found.objects : undefined;
    };
    expect(objects()).toBe(objects());
  });

  test('keeps the list cache key until the lists or the time change', () => {
    const record = clusterRecord([shopPod]);
    const { listCacheKey } = createClusterState(record);
    const reads = [...record.reads];
    expect(createClusterState({ ...record, reads: [...reads, log(shopPod, 'x')] }).listCacheKey).toBe(listCacheKey);
    expect(createClusterState({ ...record, at: '2031-01-01T00:00:00.000Z' }).listCacheKey).not.toBe(listCacheKey);
    const extraList: RecordedQuery = {
      query: { verb: 'list', kind: 'Gateway' },
      result: { is: 'objects', objects: [] },
    };
    expect(createClusterState({ ...record, reads: [...reads, extraList] }).listCacheKey).not.toBe(listCacheKey);
    expect(createClusterState(clusterRecord([shopPod])).listCacheKey).not.toBe(listCacheKey);
  });

  test('keeps the newer version of a duplicate object', () => {
    const withVersion = (resourceVersion: string) => ({
      ...shopPod,
      metadata: { ...shopPod.metadata, resourceVersion },
    });
    for (const objects of [
      [withVersion('9'), withVersion('10')],
      [withVersion('10'), withVersion('9')],
    ]) {
      expect(createClusterState(clusterRecord(objects)).list('Pod', 'shop')).toEqual({
        is: 'found',
        objects: [withVersion('10')],
      });
    }
  });

  test('get uses a direct result, then the list, and is otherwise unknown', () => {
    const record = clusterRecord([shopPod]);
    record.reads.push({
      query: { verb: 'get', kind: 'Pod', namespace: 'other', name: 'b' },
      result: { is: 'object', object: otherPod },
    });
    const state = createClusterState(record);
    expect(state.get({ kind: 'Pod', namespace: 'other', name: 'b' })).toEqual({
      is: 'found',
      object: otherPod,
      fetchedDirectly: true,
    });
    expect(state.get({ kind: 'Pod', namespace: 'shop', name: 'a' })).toEqual({ is: 'found', object: shopPod });
    expect(state.get({ kind: 'Pod', namespace: 'shop', name: 'c' })).toEqual({ is: 'absent' });
    expect(state.get({ kind: 'Node', name: 'n' })).toMatchObject({
      is: 'unknown',
      source: 'node/n',
      cause: 'not_requested',
      reason: 'not collected',
    });
  });

  test('records unknown lookups, except for resource metrics', () => {
    const state = createClusterState(
      clusterRecord([shopPod], { unreadable: { Event: 'forbidden', PodMetrics: 'forbidden', Service: 'forbidden' } }),
    );
    expect(state.listGaps()).toEqual([]);
    state.list('Event', 'shop');
    state.list('PodMetrics', 'shop');
    state.logs(logs);
    expect(state.listGaps()).toEqual([
      { source: 'list Event in shop', cause: 'forbidden', reason: 'forbidden' },
      { source: 'previous logs of pod/shop/a app', cause: 'not_requested', reason: 'not collected' },
    ]);
  });

  test('distinguishes found and absent logs', () => {
    expect(createClusterState(clusterRecord([shopPod], { reads: [log(shopPod, 'x')] })).logs(logs)).toEqual({
      is: 'found',
      text: 'x',
    });
    const absent = { ...log(shopPod, ''), result: { is: 'absent' as const } };
    expect(createClusterState(clusterRecord([shopPod], { reads: [absent] })).logs(logs)).toEqual({ is: 'absent' });
  });
});
