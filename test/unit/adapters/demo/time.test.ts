import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { buildAppTemplate, type Scenario, type ScenarioName, scenarios } from '../../../../src/adapters/demo/index.ts';
import type { PatchOp } from '../../../../src/contracts/common/json.ts';
import { Deployment, type KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import { applyOptions, cart, dumpCluster, limitPath, setUpDemo } from '../../../support/demo-cluster.ts';

/** A stuck rollout with leaking old pods and crashing new pods. */
const leaking = (strategy: object): Scenario => ({
  namespace: 'shop',
  workloads: [
    {
      name: 'cart',
      replicas: 3,
      revisions: [
        { secondsAgo: 500, template: buildAppTemplate('cart') },
        { secondsAgo: 100, template: buildAppTemplate('cart', { image: 'registry.example/shop/cart:2' }) },
      ],
      requirements: { leaks: true, crashingImages: ['registry.example/shop/cart:2'] },
      spec: strategy,
    },
  ],
});
const allScenarios: (ScenarioName | Scenario)[] = [
  ...(Object.keys(scenarios) as ScenarioName[]),
  leaking({}),
  leaking({ strategy: { type: 'Recreate' } }),
  leaking({ strategy: { rollingUpdate: { maxSurge: 0, maxUnavailable: 2 } }, progressDeadlineSeconds: 30 }),
];
const image = '/spec/template/spec/containers/0/image';
const patches: PatchOp[] = [
  { op: 'replace', path: limitPath, value: '512Mi' },
  { op: 'replace', path: limitPath, value: '80Mi' },
  { op: 'replace', path: '/spec/replicas', value: 4 },
  { op: 'replace', path: '/spec/replicas', value: 0 },
  { op: 'replace', path: image, value: 'registry.example/shop/cart:1.4.2' },
  { op: 'replace', path: image, value: 'registry.example/shop/cart:2' },
  { op: 'replace', path: image, value: 'registry.example/shop/none:1' },
  { op: 'add', path: '/spec/paused', value: true },
];
const steps = fc.array(fc.oneof(fc.integer({ min: 1, max: 3_000 }), fc.integer({ min: 1, max: 120_000 })), {
  minLength: 1,
  maxLength: 25,
});
/** Sequences of polling intervals, each optionally followed by a patch. */
const sequences = fc.array(fc.record({ steps, patch: fc.option(fc.constantFrom(...patches), { nil: undefined }) }), {
  minLength: 1,
  maxLength: 4,
});

test('the final state does not depend on how often the cluster is read', { tags: ['slow'] }, async () => {
  await fc.assert(
    fc.property(fc.constantFrom(...allScenarios), sequences, async (scenario, sequence) => {
      const [lazy, polled] = [setUpDemo(scenario), setUpDemo(scenario)];
      for (const { steps: delays, patch } of sequence) {
        for (const step of delays) {
          polled.clock.advance(step);
          await polled.reader.list('Deployment');
        }
        lazy.clock.advance(delays.reduce((sum, step) => sum + step, 0));
        if (patch === undefined) continue;
        for (const { executor } of [lazy, polled]) await executor.patch(cart, [patch], applyOptions);
      }
      expect(await dumpCluster(lazy.reader)).toEqual(await dumpCluster(polled.reader));
    }),
    { numRuns: 60 },
  );
});

test.each([1, 24 * 365 * 20])('handles a clock jump of %i hours', async (hours) => {
  for (const scenario of allScenarios) {
    const { reader, clock } = setUpDemo(scenario);
    const before = (await reader.list('Deployment', 'shop')).map(summarize);
    clock.advance(hours * 3_600_000);
    expect((await reader.list('Deployment', 'shop')).map(summarize)).toEqual(before);
    for (const pod of await reader.list('Pod', 'shop'))
      expect(JSON.stringify(pod)).not.toMatch(/NaN|Infinity|null,"uid/);
  }
});
const summarize = (object: KubeObject) => ({ name: object.metadata.name, spec: Deployment.parse(object).spec });

test('restart and event counts never decrease, and no timestamp is in the future', async () => {
  const { reader, clock } = setUpDemo('demo-leak');
  const lastCounts = new Map<string, number>();
  for (let tries = 0; tries < 60; tries += 1) {
    clock.advance(1_700);
    for (const object of [...(await reader.list('Event')), ...(await reader.list('Pod'))]) {
      const pod = object.status as { containerStatuses: { restartCount: number }[] } | undefined;
      const count = pod?.containerStatuses[0]?.restartCount ?? Number(object.count);
      expect(count).toBeGreaterThanOrEqual(lastCounts.get(object.metadata.name) ?? 0);
      lastCounts.set(object.metadata.name, count);
      for (const [time] of JSON.stringify(object).matchAll(/\d{4}-\d\d-\d\dT[\d:]{8}Z/g))
        expect(Date.parse(time)).toBeLessThanOrEqual(Date.parse(clock.now()));
    }
  }
});

test('every call settles within microtasks', async () => {
  const { reader, executor } = setUpDemo('demo-memory');
  const requests = [
    reader.list('Pod'),
    reader.get(cart),
    reader.logs({ namespace: 'shop', pod: 'x', container: 'app', previous: false, lines: 1 }),
    executor.patch(cart, [{ op: 'replace', path: '/spec/replicas', value: 3 }], applyOptions),
  ];
  let settled = 0;
  for (const item of requests) void item.then(() => (settled += 1));
  for (let turns = 0; turns < 10; turns += 1) await Promise.resolve();
  expect(settled).toBe(requests.length);
});
