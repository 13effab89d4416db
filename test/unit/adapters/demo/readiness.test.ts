// @module-tag slow
import { describe, expect, test } from 'vitest';
import { buildAppTemplate, type Scenario, type ScenarioName } from '../../../../src/adapters/demo/index.ts';
import {
  Deployment,
  EndpointSlice,
  type KubeObject,
  Pod,
  ReplicaSet,
} from '../../../../src/contracts/kubernetes/core.ts';
import type { Cluster } from '../../../../src/core/platform/ports/cluster.ts';
import { applyOptions, cart, limitPath, setUpDemo } from '../../../support/demo-cluster.ts';

const findCondition = (object: Pod | Deployment, type: string) =>
  object.status?.conditions?.find((condition) => condition.type === type);
const belongsTo =
  (name: string) =>
  ({ metadata }: KubeObject): boolean =>
    metadata.labels?.app === name || metadata.labels?.['kubernetes.io/service-name'] === name;

/** Collects a workload's readiness from its Deployment, ReplicaSets, Pods and EndpointSlice. */
async function getReadiness(reader: Cluster, name: string) {
  const deployment = Deployment.parse(await reader.get({ ...cart, name }));
  const pods = (await reader.list('Pod', 'shop')).filter(belongsTo(name)).map((pod) => Pod.parse(pod));
  const sets = (await reader.list('ReplicaSet', 'shop')).filter(belongsTo(name)).map((set) => ReplicaSet.parse(set));
  const [slice] = (await reader.list('EndpointSlice', 'shop')).filter(belongsTo(name));
  const endpoints = EndpointSlice.parse(slice).endpoints ?? [];
  return {
    available: deployment.status?.availableReplicas ?? 0,
    inSets: sets.reduce((sum, set) => sum + (set.status?.availableReplicas ?? 0), 0),
    readyPods: pods.filter((pod) => findCondition(pod, 'Ready')?.status === 'True').length,
    readyContainers: pods.filter((pod) => pod.status?.containerStatuses?.every((status) => status.ready)).length,
    endpoints: endpoints.filter((endpoint) => endpoint.conditions?.ready).length,
    condition: findCondition(deployment, 'Available'),
    terminating: pods.filter((pod) => pod.metadata.deletionTimestamp).length,
  };
}

/** A stuck rollout whose old pods are flapping. */
const stuck: Scenario = {
  namespace: 'shop',
  workloads: [
    {
      name: 'search',
      replicas: 3,
      revisions: [
        { secondsAgo: 300, template: buildAppTemplate('search') },
        { secondsAgo: 100, template: buildAppTemplate('search', { image: 'registry.example/shop/search:2' }) },
      ],
      requirements: { leaks: true, crashingImages: ['registry.example/shop/search:2'] },
    },
  ],
};

describe.each<[string, ScenarioName | Scenario, number]>([
  ['a leak', 'demo-leak', 2],
  ['a leak behind a stuck rollout', stuck, 3],
])('%s', (_name, scenario, minAvailable) => {
  test('all objects agree on readiness, and Available follows the pods', async () => {
    const { reader, clock } = setUpDemo(scenario);
    let changedAt: string | undefined;
    let previous: string | undefined;
    const statuses = new Set<string>();
    for (let tries = 0; tries < 300; tries += 1) {
      const { available, inSets, readyPods, readyContainers, endpoints, condition } = await getReadiness(
        reader,
        'search',
      );
      expect([inSets, readyPods, readyContainers, endpoints]).toEqual([available, available, available, available]);
      expect(condition?.status).toBe(available >= minAvailable ? 'True' : 'False');
      if (previous !== undefined && condition?.status !== previous) changedAt = clock.now();
      if (changedAt !== undefined) {
        // Allows for the 250 ms polling interval and whole-second timestamps.
        const since = Date.parse(String(condition?.lastTransitionTime));
        expect(since).toBeLessThanOrEqual(Date.parse(changedAt));
        expect(since).toBeGreaterThan(Date.parse(changedAt) - 1_250);
      }
      previous = condition?.status;
      statuses.add(String(previous));
      clock.advance(250);
    }
    expect([...statuses].sort()).toEqual(['False', 'True']);
  });

  test('reports the latest transition time after a day without reads', async () => {
    const { reader, clock } = setUpDemo(scenario);
    clock.advance(86_400_000);
    const { condition } = await getReadiness(reader, 'search');
    expect(Date.parse(clock.now()) - Date.parse(String(condition?.lastTransitionTime))).toBeLessThan(60_000);
  });
});

test('repeated OOM kills do not change the transition time of an unready pod', async () => {
  const { reader, clock } = setUpDemo('demo-memory');
  const since = async () =>
    (await reader.list('Pod', 'shop'))
      .filter(belongsTo('cart'))
      .map((pod) => findCondition(Pod.parse(pod), 'Ready')?.lastTransitionTime);
  const first = await since();
  expect(first.every((time) => /^2026-03-01T09:56:0[23]Z$/.test(String(time)))).toBe(true);
  clock.advance(5 * 3_600_000);
  expect(await since()).toEqual(first);
});

test('flapping pods do not extend the progress deadline', async () => {
  // Each attempt is ready only briefly, so the two new pods are never ready at the same time.
  const { reader, executor, clock } = setUpDemo('demo-leak', { timings: { leak: 1_050, backOffFirst: 5_000 } });
  const search = { ...cart, name: 'search' };
  const ops = [
    { op: 'replace', path: '/spec/progressDeadlineSeconds', value: 60 },
    { op: 'replace', path: limitPath, value: '1Gi' },
  ] as const;
  await executor.patch(search, ops, applyOptions);
  const progress = async () => findCondition(Deployment.parse(await reader.get(search)), 'Progressing');
  let peak = 0;
  for (let tries = 0; tries < 1_000; tries += 1) {
    clock.advance(100);
    peak = Math.max(peak, (await getReadiness(reader, 'search')).available);
  }
  expect(peak).toBeGreaterThan(0);
  expect(await progress()).toMatchObject({ status: 'False', reason: 'ProgressDeadlineExceeded' });
  const before = await progress();
  clock.advance(20 * 365 * 86_400_000);
  expect(await progress()).toEqual(before);
});

test('a terminating pod is not a ready endpoint', async () => {
  const { reader, executor, clock } = setUpDemo('demo-healthy');
  await executor.patch(cart, [{ op: 'replace', path: '/spec/replicas', value: 1 }], applyOptions);
  clock.advance(100);
  expect(await getReadiness(reader, 'cart')).toMatchObject({
    terminating: 1,
    available: 1,
    readyPods: 1,
    endpoints: 1,
  });
  const slice = (await reader.list('EndpointSlice', 'shop')).find(belongsTo('cart'));
  expect(EndpointSlice.parse(slice).endpoints?.map(({ conditions }) => conditions)).toEqual(
    expect.arrayContaining([
      { ready: true, serving: true, terminating: false },
      { ready: false, serving: false, terminating: true },
    ]),
  );
  clock.advance(1_000);
  expect(await getReadiness(reader, 'cart')).toMatchObject({ terminating: 0, endpoints: 1 });
});
