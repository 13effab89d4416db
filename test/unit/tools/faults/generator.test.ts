import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { getApplication } from '../../../../tools/faults/applications/registry.ts';
import { Case, type Fault, isChange } from '../../../../tools/faults/case.ts';
import { applyChanges, type Change, hashJson, isOverlapping } from '../../../../tools/faults/change.ts';
import { connectToNode } from '../../../../tools/faults/cluster.ts';
import { createGenerator, listCaseIds, type Screener } from '../../../../tools/faults/generator.ts';
import { getField } from '../../../../tools/faults/manifests.ts';
import { operators } from '../../../../tools/faults/operators/registry.ts';

const schemas = {
  'io.k8s.api.core.v1.PodSpec': {
    properties: { schedulerName: { type: 'string' }, hostNetwork: { type: 'boolean' } },
  },
};

/** Three in four candidates break something, and there are 200 possible effects. */
const breaks = (fault: Fault): boolean => hashJson(fault) < 'c';
const screener: Screener = {
  screen: async (_, fault) =>
    breaks(fault)
      ? {
          outcome: 'breaks',
          isLatent: hashJson(fault) < '3',
          failsRequests: true,
          effect: String(Number.parseInt(hashJson(fault).slice(8), 16) % 200),
        }
      : { outcome: 'harmless' },
  listHarmless: () => [],
};

async function generateCases(seed: string, ids: readonly string[], existing: readonly Case[] = []): Promise<Case[]> {
  const generate = createGenerator({ seed, schemas, screener, existing });
  const cases = [];
  for (const id of ids) cases.push(Case.parse(await generate(id)));
  return cases;
}
const cases = await generateCases('1', listCaseIds(40));
const faults = cases.flatMap(({ fault, ...rest }) => (fault ? [{ ...rest, fault }] : []));

test('a run has 15 controls per 100 faults, and a larger run starts with the same cases', () => {
  expect(listCaseIds(100).filter((id) => id.startsWith('control'))).toHaveLength(15);
  expect(listCaseIds(100).slice(0, 23)).toEqual(listCaseIds(20));
});

test('a resumed run has the same cases, and another seed has others', async () => {
  const ids = listCaseIds(40).slice(10, 14);
  expect(await generateCases('1', ids, cases.slice(0, 10))).toEqual(cases.slice(10, 14));
  expect(await generateCases('2', ids, cases.slice(0, 10))).not.toEqual(cases.slice(10, 14));
});

test('every fault broke something, and no effect occurs twice', () => {
  expect(faults.filter(({ fault }) => !breaks(fault))).toEqual([]);
  expect(new Set(faults.map(({ effect }) => effect)).size).toBe(40);
});

test('a run uses all operators, applications, timings and kinds of alert', () => {
  const count = (key: keyof Case) => new Set(faults.map((subject) => subject[key])).size;
  expect([count('application'), count('timing'), count('alerts')]).toEqual([3, 5, 2]);
  expect(new Set(faults.map(({ operator }) => operator))).toEqual(new Set(Object.keys(operators)));
});

test('harmless changes and the fault are all in place after the last release', () => {
  for (const { application, before, during, fault, after } of cases) {
    const changes = [...before, ...during, ...(fault && isChange(fault) ? [fault] : []), ...after];
    const objects = applyChanges(getApplication(application).manifests, changes);
    // A list item that was renamed or removed cannot be found by its path.
    const findable = changes.filter(({ path }) => path.length > 0 && !/^(\d+|name)$/.test(path.at(-1) ?? ''));
    for (const { object, path, value } of findable) expect(getField(objects.get(object), path)).toEqual(value);
  }
});

test('changes overlap if one contains the other, or if they are in a list without names', () => {
  const at = (path: string): Change => ({ object: 'Deployment/api', path: path.split('.'), summary: '' });
  expect(isOverlapping(at('env'), at('env.PORT.value'))).toBe(true);
  expect(isOverlapping(at('args.0'), at('args.2'))).toBe(true);
  expect(isOverlapping(at('env.HOST.value'), at('env.PORT.value'))).toBe(false);
});

test('a cluster that is not a test node is refused', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'mendgate-test-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const kubeconfig = {
    clusters: [{ name: 'prod', cluster: { server: 'https://prod.example.com' } }],
    contexts: [{ name: 'prod', context: { cluster: 'prod' } }],
    'current-context': 'prod',
  };
  writeFileSync(join(directory, 'config'), JSON.stringify(kubeconfig));
  await expect(connectToNode(join(directory, 'config'))).rejects.toThrow('not a test node');
});
