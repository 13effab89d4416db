import { describe, expect, test } from 'vitest';
import type { ClusterStateRecord } from '../../../../../src/contracts/diagnosis/cluster-state.ts';
import { createClusterState } from '../../../../../src/core/evidence/state/cluster-state.ts';
import { captureBaseline } from '../../../../../src/core/execution/verification/readers/kubernetes/baseline.ts';
import { buildTarget, pod, record, shop, startFix } from './fixtures.ts';

const capture = (state: ClusterStateRecord, target = buildTarget()) =>
  captureBaseline(createClusterState(state), target);

describe('captureBaseline', () => {
  test('records replicas, endpoints and other workloads', async () => {
    const job = pod('job-1', { owner: { kind: 'Job', name: 'nightly', controller: true }, labels: { app: 'nightly' } });
    const lone = pod('lone', { owner: { kind: 'Thing', name: 'x', controller: false }, labels: { app: 'lone' } });
    const { baseline } = (await startFix({ before: { ready: 1, extra: [job, lone] } })).started;
    expect(baseline).toHaveProperty('subjects.0.baseline', { desired: 2, readyEndpoints: 1 });
    // Jobs and the target itself are excluded.
    expect(baseline).toHaveProperty('neighbors', { 'Deployment/web': 2, 'Pod/lone': 1 });
  });

  test('counts each pod of a dual-stack Service once', () => {
    const second = {
      apiVersion: 'discovery.k8s.io/v1',
      kind: 'EndpointSlice',
      metadata: { name: 'v6', namespace: 'shop', labels: { 'kubernetes.io/service-name': 'cart' } },
      endpoints: [{ targetRef: { name: 'p0' } }, { targetRef: { name: 'p1' } }],
    };
    expect(capture(record(shop({ extra: [second] }), 0)).readyEndpoints).toBe(2);
  });

  test.each(['Deployment', 'ReplicaSet', 'Pod', 'Service', 'EndpointSlice'])(
    'throws if %s cannot be listed',
    (kind) => {
      expect(() => capture(record(shop({ forbiddenKinds: [kind] }), 0))).toThrow(
        expect.objectContaining({ name: 'Unavailable' }),
      );
    },
  );

  test('throws if a required kind was not collected', () => {
    const complete = record(shop(), 0);
    const partial = {
      ...complete,
      reads: complete.reads.filter(({ query }) => query.verb !== 'list' || query.kind !== 'EndpointSlice'),
    };
    expect(() => capture(partial)).toThrow('not collected');
  });

  test('does not need EndpointSlices without a Service', () => {
    const complete = record(shop(), 0);
    const partial = {
      ...complete,
      reads: complete.reads.filter(({ query }) => query.verb !== 'list' || query.kind !== 'EndpointSlice'),
    };
    for (const read of partial.reads)
      if (read.query.verb === 'list' && read.query.kind === 'Service') read.result = { is: 'objects', objects: [] };
    expect(capture(partial)).toMatchObject({ desired: 2, readyEndpoints: 0 });
  });

  test('throws if the workload does not exist', () => {
    const missing = { ...buildTarget(), name: 'ghost' };
    expect(() => capture(record(shop(), 0), missing)).toThrow(expect.objectContaining({ name: 'Unprocessable' }));
  });
});
