// @module-tag slow
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { ClusterStateRecord } from '../../../../src/contracts/diagnosis/cluster-state.ts';
import { Diagnosis } from '../../../../src/contracts/diagnosis/diagnosis.ts';
import type { KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import { suspectChange } from '../../../../src/core/diagnosis/causes/changes/suspect-change.ts';
import { planFollowUpQueries } from '../../../../src/core/diagnosis/collect/follow-up-queries.ts';
import { diagnose } from '../../../../src/core/diagnosis/diagnose.ts';
import { toDiagnosis } from '../../../../src/core/diagnosis/result.ts';
import { revalidatePrecondition } from '../../../../src/core/diagnosis/revalidate.ts';
import { createClusterState } from '../../../../src/core/evidence/state/cluster-state.ts';
import {
  clusterRecord,
  container,
  crashLoopStatus,
  event,
  log,
  pod,
  podMetrics,
  replicaSetName,
  running,
  service,
  waiting,
} from '../../../support/builders/objects.ts';
import { cartWithNewRevision } from '../../../support/builders/verdicts.ts';

const kinds = [
  'Deployment',
  'StatefulSet',
  'DaemonSet',
  'ReplicaSet',
  'Pod',
  'Event',
  'Service',
  'PodMetrics',
] as const;
const junk = fc.jsonValue({ maxDepth: 3 });
const name = fc.constantFrom('cart', 'web', replicaSetName('cart', 1), replicaSetName('cart', 2), 'cart-b', '');

/** Objects with valid metadata and arbitrary content. */
const arbitraryObject = fc.record({
  apiVersion: fc.constant('v1'),
  kind: fc.constantFrom(...kinds),
  metadata: fc.record({ name, namespace: fc.constantFrom('shop', 'other') }),
  spec: junk,
  status: junk,
  containers: junk,
}) as fc.Arbitrary<KubeObject>;

const small = container({ resources: { limits: { memory: '64Mi' } }, env: [] });
const cartPod = pod('cart-b', {
  set: replicaSetName('cart', 2),
  containers: [small],
  statuses: [crashLoopStatus('app', 137, 'OOMKilled')],
});
const validObjects: KubeObject[] = [
  ...cartWithNewRevision([small]),
  cartPod,
  pod('cart-c', {
    set: replicaSetName('cart', 2),
    containers: [small],
    statuses: [waiting('app', 'ErrImagePull', 'x: not found')],
  }),
  pod('cart-d', {
    set: replicaSetName('cart', 2),
    containers: [small],
    statuses: [crashLoopStatus('app', 1, 'Error')],
  }),
  pod('cart-e', { set: replicaSetName('cart', 2), containers: [small], statuses: [running('app', { ready: false })] }),
  event(cartPod, 'Unhealthy', 'Readiness probe failed: dial tcp 10.1.0.7:9090: connect: connection refused'),
  service('cart'),
  podMetrics(cartPod, '61Mi'),
];

/** A valid object with one field replaced by an arbitrary value. */
const corruptedObject = fc
  .tuple(fc.nat(), fc.array(fc.nat({ max: 40 }), { minLength: 1, maxLength: 7 }), junk)
  .map(([index, path, value]) => {
    const object = structuredClone(validObjects[index % validObjects.length]) as KubeObject;
    let parent: unknown = object;
    for (const [depth, step] of path.entries()) {
      if (typeof parent !== 'object' || parent === null) break;
      // Keep the identifying fields. The record schema rejects objects without them.
      const keys = Object.keys(parent).filter((key) => depth > 0 || !['apiVersion', 'kind', 'metadata'].includes(key));
      const key = keys[step % Math.max(1, keys.length)];
      if (key === undefined) break;
      const inner = (parent as Record<string, unknown>)[key];
      if (depth === path.length - 1 || typeof inner !== 'object' || inner === null) {
        (parent as Record<string, unknown>)[key] = structuredClone(value);
        break;
      }
      parent = inner;
    }
    return object;
  });

const toRecord = (objects: readonly KubeObject[], text: string): ClusterStateRecord => {
  const record = clusterRecord(objects, { reads: [log(cartPod, text), log(validObjects[4] as KubeObject, text)] });
  return ClusterStateRecord.parse(JSON.parse(JSON.stringify(record)));
};
const shop = { namespace: 'shop' };

describe('arbitrary cluster data', () => {
  const arbitraryInput = fc.tuple(
    fc.array(fc.oneof(arbitraryObject, corruptedObject), { maxLength: 12 }),
    fc.string({ unit: 'binary', maxLength: 300 }),
  );

  test('analysis, follow-up planning and revalidation never throw and return valid results', async () => {
    await fc.assert(
      fc.property(arbitraryInput, fc.boolean(), ([objects, text], all) => {
        const record = toRecord(all ? [...objects, ...validObjects] : objects, text);
        const result = diagnose(record, shop);
        expect(Diagnosis.safeParse(toDiagnosis(result)).success).toBe(true);
        planFollowUpQueries(createClusterState(record), shop);
        for (const { analyzer, version, object, cause, facts } of result.findings.map(({ analysis }) => analysis)) {
          // Every finding must revalidate against the record it came from.
          expect(
            revalidatePrecondition({ analyzer, version, object, cause: cause.id, facts }, createClusterState(record)),
          ).toEqual({
            is: 'valid',
          });
        }
      }),
      { numRuns: 300 },
    );
  });

  test('a finding that blames an update is not taken for one that blames a deletion', () => {
    const { id, version } = suspectChange;
    const object = { kind: 'Deployment', namespace: 'shop', name: 'cart' };
    const cluster = createClusterState(toRecord(validObjects, ''));
    const finding = { analyzer: id, version, object, cause: id, facts: { failing: [object] } };
    expect(revalidatePrecondition(finding, cluster)).toEqual({ is: 'valid' });
    expect(revalidatePrecondition({ ...finding, facts: { isDeleted: true } }, cluster)).toMatchObject({
      is: 'changed',
    });
  });

  test.for([{ count: 1e30 }, { series: { count: 1e30 } }])('an event with %j gives a valid result', (fields) => {
    const objects = validObjects.map((object) => (object.kind === 'Event' ? { ...object, ...fields } : object));
    expect(Diagnosis.safeParse(toDiagnosis(diagnose(toRecord(objects, ''), shop))).error).toBeUndefined();
  });

  test('object order does not affect the output', async () => {
    await fc.assert(
      fc.property(arbitraryInput, fc.nat(), ([objects, text], seed) => {
        const original = [...objects, ...validObjects];
        const shuffled = original
          .map((object, position) => ({ object, key: (position * 7919 + seed) % 104729 }))
          .sort((a, b) => a.key - b.key);
        const serialize = (all: readonly KubeObject[]) => JSON.stringify(diagnose(toRecord(all, text), shop));
        expect(serialize(shuffled.map((item) => item.object))).toBe(serialize(original));
      }),
      { numRuns: 150 },
    );
  });

  test('a failed read never makes an unhealthy cluster appear healthy', () => {
    const record = toRecord(validObjects, 'DATABASE_URL must be set');
    for (const position of record.reads.keys()) {
      const degraded = {
        ...record,
        reads: record.reads.map((read, index) =>
          index === position
            ? { ...read, result: { is: 'unknown' as const, cause: 'forbidden' as const, reason: 'forbidden' } }
            : read,
        ),
      };
      expect(diagnose(degraded, shop).healthy).toBe(false);
    }
  });

  test('an unparsable object is reported as an evidence gap', () => {
    const unreadable = {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'odd', namespace: 'shop' },
      spec: 'x',
    } as KubeObject;
    expect(diagnose(toRecord([unreadable], ''), shop).evidenceGaps).toEqual([
      {
        source: 'pod/shop/odd',
        ref: { type: 'object', kind: 'Pod', namespace: 'shop', name: 'odd' },
        reason: expect.stringContaining('unreadable: spec'),
      },
    ]);
  });
});

describe('large clusters', () => {
  const fleet = (pods: number): ClusterStateRecord => {
    const deployments = pods / 10;
    const objects = Array.from({ length: deployments }, (_, position) => {
      const namespace = `team-${position % 50}`;
      const unhealthy = position % 50 === 7;
      const all = cartWithNewRevision([small]).map(
        (object) =>
          JSON.parse(
            JSON.stringify(object).replaceAll('cart', `svc${position}`).replaceAll('"shop"', `"${namespace}"`),
          ) as KubeObject,
      );
      const members = Array.from({ length: 10 }, (_value, index) =>
        pod(`svc${position}-${index}`, {
          namespace,
          set: replicaSetName(`svc${position}`, 2),
          containers: [small],
          ready: !unhealthy,
          statuses: [unhealthy ? crashLoopStatus('app', 137, 'OOMKilled') : running('app')],
          metadata: { ownerReferences: [{ kind: 'ReplicaSet', name: all[2]?.metadata.name ?? '', controller: true }] },
        }),
      );
      return [...all, ...members, service(`svc${position}`, `svc${position}`, {}, namespace)];
    }).flat();
    return clusterRecord(objects, { allNamespaces: true });
  };

  test('finds every unhealthy workload among 5,000 pods', () => {
    expect(diagnose(fleet(5000), {}).findings).toHaveLength(10);
  });
});
