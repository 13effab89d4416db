import * as fc from 'fast-check';
import { applyPatch } from 'rfc6902';
import { expect, test } from 'vitest';
import type { Json } from '../../../../src/contracts/common/json.ts';
import type { KubeObject, PodTemplate } from '../../../../src/contracts/kubernetes/core.ts';
import { diffFields } from '../../../../src/core/actions/edit.ts';
import { buildPatchStep } from '../../../../src/core/actions/kubernetes-steps.ts';
import { applyChanges } from '../../../../src/core/actions/patch.ts';
import { validateRollback } from '../../../../src/core/planning/dry-run.ts';
import { isJsonEqual } from '../../../../src/core/platform/common/json.ts';
import { deployment } from '../../../support/builders/actions.ts';

const stringMap = fc.dictionary(fc.constantFrom('a', 'x/y', 'm~n'), fc.constantFrom('1', '2'), {
  minKeys: 1,
  maxKeys: 3,
});
const container = fc.record(
  {
    name: fc.constantFrom('app', 'log'),
    image: fc.constantFrom('i:1', 'i:2'),
    resources: fc.record({ limits: fc.dictionary(fc.constantFrom('cpu', 'memory'), fc.constantFrom('1', '2')) }),
    env: fc.array(fc.record({ name: fc.constantFrom('A', 'B'), value: fc.constantFrom('1', '2') }), { maxLength: 2 }),
    args: fc.array(fc.constantFrom('x', 'y'), { maxLength: 2 }),
  },
  { requiredKeys: ['name'] },
);
const template: fc.Arbitrary<PodTemplate> = fc.record({
  metadata: fc.record({ labels: stringMap, annotations: stringMap }, { requiredKeys: [] }),
  spec: fc.record(
    {
      containers: fc.array(container, { minLength: 1, maxLength: 2 }),
      initContainers: fc.array(container, { minLength: 1, maxLength: 2 }),
      hostNetwork: fc.boolean(),
      nodeSelector: stringMap,
    },
    { requiredKeys: ['containers'] },
  ),
}) as fc.Arbitrary<PodTemplate>;

/** Removes empty label and annotation maps, like the API server. */
function dropEmptyMaps(object: KubeObject): KubeObject {
  const copy = structuredClone(object);
  const { template } = copy.spec as { template: PodTemplate };
  for (const field of ['labels', 'annotations'] as const)
    if (template.metadata && Object.keys(template.metadata[field] ?? {}).length === 0) delete template.metadata[field];
  return copy;
}

test('the diff of any two templates can be applied and rolled back', { tags: ['slow'] }, async () => {
  await fc.assert(
    fc.property(template, template, (from, to) => {
      const changes = diffFields(['spec', 'template'], from, to);
      if (isJsonEqual(from, to)) return expect(changes).toEqual([]);
      // The API server treats empty and absent metadata the same.
      if (changes.length === 0) return expect(normalize(from)).toEqual(normalize(to));
      const object = deployment(from as unknown as { [key: string]: Json });
      const operation = buildPatchStep(object, changes, { source: 'state' });
      const after = structuredClone(object);
      expect(applyPatch(after, operation.patch).filter((error) => error !== null)).toEqual([]);
      const persisted = dropEmptyMaps(after);
      expect((persisted.spec as { template: PodTemplate }).template).toEqual(
        (after.spec as { template: PodTemplate }).template,
      );
      expect(normalize((persisted.spec as { template: PodTemplate }).template)).toEqual(normalize(to));
      expect(validateRollback(operation, object, persisted)).toMatchObject({ ok: true });
    }),
    { numRuns: 500 },
  );
});

const normalize = (from: PodTemplate) => ({
  labels: from.metadata?.labels,
  annotations: from.metadata?.annotations,
  spec: from.spec,
});

test('applying changes modifies neither the object nor the value of an earlier change', () => {
  const object = { apiVersion: 'v1', kind: 'Service', metadata: { name: 'web' }, spec: { ports: [{ port: 80 }] } };
  const changes = [
    { path: '/spec/ports/0/port', after: 81 },
    { path: '/spec/selector', after: { app: 'web' } },
    { path: '/spec/selector/tier', after: 'front' },
  ];
  const originals = structuredClone({ object, changes });
  expect(applyChanges(object, changes).spec).toEqual({
    ports: [{ port: 81 }],
    selector: { app: 'web', tier: 'front' },
  });
  expect({ object, changes }).toEqual(originals);
});
