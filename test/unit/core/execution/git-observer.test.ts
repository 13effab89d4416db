import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import type { GitStep } from '../../../../src/contracts/remediation/step.ts';
import type { ObserveContext } from '../../../../src/core/execution/executors/executor.ts';
import { gitExecutor } from '../../../../src/core/execution/executors/git.ts';
import type { Cluster } from '../../../../src/core/platform/ports/cluster.ts';

const configMap = (name: string, MODE: string) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { namespace: 'shop', name },
  data: { MODE },
});
const consumer = (name: string): KubeObject => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { namespace: 'shop', name: 'cart' },
  spec: { template: { spec: { volumes: [{ name: 'config', configMap: { name } }] } } },
});

/** Says how a user's commit for a ConfigMap stands in a cluster that has these objects. */
async function observe(name: string, type: string, changes: GitStep['changes'], objects: KubeObject[]) {
  const ref = { kind: 'ConfigMap', namespace: 'shop', name };
  const step = { type: 'git.change', ref, equivalent: { type, ref }, changes } as GitStep;
  const cluster: Pick<Cluster, 'get' | 'list'> = {
    list: async (kind) => objects.filter((object) => object.kind === kind),
    get: async (wanted) => objects.find(({ kind, metadata }) => kind === wanted.kind && metadata.name === wanted.name),
  };
  const context = {
    ports: { clusters: { open: async () => cluster } },
    proposal: { id: 'p1', cluster: 'prod', plan: { steps: [step] } },
    index: 0,
    direction: 'forward',
  };
  return (await gitExecutor.observe?.(step, context as unknown as ObserveContext))?.is;
}

test.each([
  ['waiting', []],
  ['applied', [configMap('cart', 'safe')]],
  ['stale', [configMap('cart', 'other')]],
])('a recreation in Git is %s, by the content of the object', async (state, objects) => {
  const changes = [{ path: [], after: configMap('cart', 'safe') }];
  expect(await observe('cart', 'kubernetes.create', changes, objects)).toBe(state);
});

const [old, next] = ['cart-5f7k2m9b8c', 'cart-8f8ttffh6m'];

test.each([
  ['waiting', 'no workload uses its successor', [configMap(old, 'fast'), configMap(next, 'safe'), consumer(old)]],
  ['applied', 'a workload uses its successor', [configMap(old, 'fast'), configMap(next, 'safe'), consumer(next)]],
  ['applied', 'it has been pruned', [configMap(next, 'safe'), consumer(next)]],
])('the edit of a generated ConfigMap is %s if %s', async (state, _, objects) => {
  const changes = [{ path: ['data', 'MODE'], before: 'fast', after: 'safe' }];
  expect(await observe(old, 'kubernetes.patch', changes, objects)).toBe(state);
});

test.each([
  ['waiting', [configMap(next, 'fast'), consumer(next)]],
  ['applied', [configMap(next, 'fast'), configMap(old, 'safe'), consumer(old)]],
])('the recreation of a generated ConfigMap is %s, whatever its successor has', async (state, objects) => {
  expect(await observe(old, 'kubernetes.create', [{ path: [], after: configMap(old, 'safe') }], objects)).toBe(state);
});
