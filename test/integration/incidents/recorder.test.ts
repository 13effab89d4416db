import { expect, test } from 'vitest';
import type { KubeObject } from '../../../src/contracts/kubernetes/core.ts';
import { createInstance, stripInstanceSuffix } from '../../../tools/incidents/recorder/instance.ts';
import { createNameNormalizer } from '../../../tools/incidents/recorder/normalize-names.ts';
import { backdateOffsetMs, createTimeMapper } from '../../../tools/incidents/recorder/timeline.ts';
import { aggregateScores } from '../../../tools/incidents/score.ts';

/** Builds a ReplicaSet and its pods with the given generated names. */
function buildObjects(instance: string, hash: string, pods: readonly string[], address: string): KubeObject[] {
  const namespace = `shop-${instance}`;
  const replicaSet = `cart-${hash}`;
  const template = { spec: { containers: [{ name: 'cart', image: 'shop/cart:1' }] } };
  const owner = (kind: string, name: string) => [{ kind, name, uid: `uid-of-${name}`, controller: true }];
  return [
    {
      apiVersion: 'apps/v1',
      kind: 'ReplicaSet',
      metadata: {
        name: replicaSet,
        namespace,
        uid: `uid-of-${replicaSet}`,
        ownerReferences: owner('Deployment', 'cart'),
      },
      spec: { selector: { matchLabels: { 'pod-template-hash': hash } }, template },
    },
    ...pods.map((suffix, index) => ({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: {
        name: `${replicaSet}-${suffix}`,
        namespace,
        uid: `uid-of-${replicaSet}-${suffix}`,
        creationTimestamp: `2026-01-01T00:00:0${index}Z`,
        ownerReferences: owner('ReplicaSet', replicaSet),
      },
      status: { podIP: `${address}${index}` },
    })),
  ];
}
const normalize = (objects: KubeObject[]): string[] => {
  const names = createNameNormalizer();
  names.register(objects);
  return objects.map(names.rewrite);
};

test('normalizes names, UIDs and addresses across recordings', () => {
  const firstRecording = normalize(buildObjects('copy3', '5d8f9c7b4', ['x7x2p', 'aaaaa'], '10.64.0.'));
  const secondRecording = normalize(buildObjects('copy41', '77c6b9d5f', ['k2k2k', 'zz9zz'], '10.64.9.'));
  expect(firstRecording).toEqual(secondRecording);
  expect(firstRecording.join()).not.toMatch(/copy|5d8f9c7b4|x7x2p|10\.64/);
});

test('adds the instance suffix only to namespace references', () => {
  const instance = createInstance(['books'], 7);
  const manifest = {
    metadata: { namespace: 'books', name: 'books' },
    env: 'http://cart.books.svc:80/books',
    of: 'Pod books/a',
  };
  const suffixed = instance.addSuffix(manifest);
  expect(suffixed).toEqual({
    metadata: { namespace: 'books-copy7', name: 'books' },
    env: 'http://cart.books-copy7.svc:80/books',
    of: 'Pod books-copy7/a',
  });
  expect(JSON.parse(stripInstanceSuffix(JSON.stringify(suffixed)))).toEqual(manifest);
});

test('maps real timestamps to the simulated timeline', () => {
  const [installedAt, injectedAt, observedAt] = [1_000_000, 1_020_000, 1_030_000].map(
    (offset) => offset + 2 * backdateOffsetMs,
  ) as [number, number, number];
  const at = Date.parse('2026-03-01T12:00:00Z');
  const mapTime = createTimeMapper({ installedAt, injectedAt, observedAt, at, minutes: 18 });
  const minutesBefore = (real: number): number => Math.round((at - mapTime(real)) / 60_000);
  expect(minutesBefore(installedAt + 1000)).toBe(9 * 24 * 60);
  expect(minutesBefore(injectedAt + 1000)).toBe(18);
  // A timestamp that a scenario backdated by four minutes.
  expect(minutesBefore(observedAt - backdateOffsetMs - 4 * 60_000)).toBe(4);
});

test('weights causes equally regardless of their incident count', () => {
  const score = (group: string, correct: boolean) => ({
    name: group,
    causes: [{ group, top1: correct, top3: correct, object: 'Pod a/b', modes: [1] }],
    reported: [],
    falsePositives: 0,
    falseHealthy: false,
    gapReported: undefined,
    affectedAsCause: [],
    forbidden: [],
  });
  const many = Array.from({ length: 10 }, () => score('1 Deployment', true));
  expect(aggregateScores([...many, score('37 Service', false)]).top1).toBe(0.5);
});
