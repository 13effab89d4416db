import { applyPatch } from 'rfc6902';
import { describe, expect, test } from 'vitest';
import type { Json } from '../../../../src/contracts/common/json.ts';
import type { KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import { buildPatchStep } from '../../../../src/core/actions/kubernetes-steps.ts';
import { validateRollback } from '../../../../src/core/planning/dry-run.ts';
import { app, deployment, podTemplate } from '../../../support/builders/actions.ts';

const memory = '/spec/template/spec/containers/0/resources/limits/memory';
const original = deployment();
const operation = buildPatchStep(original, [{ path: memory, before: '64Mi', after: '128Mi' }], { source: 'state' });
const set = (object: KubeObject, path: string, value: Json): KubeObject => {
  const copy = structuredClone(object);
  applyPatch(copy, [{ op: 'add', path, value }]);
  return copy;
};
const dryRun = set(set(original, memory, '128Mi'), '/metadata/generation', 3);
const bare = deployment(podTemplate(app({ resources: {} })));
const adding = buildPatchStep(bare, [{ path: memory, after: '128Mi' }], { source: 'state' });

describe('validateRollback', () => {
  test.each<[string, Parameters<typeof validateRollback>, boolean, RegExp]>([
    ['passes if the patch is stored unchanged', [operation, original, dryRun], true, /spec then matches the original/],
    [
      'passes if the patch creates a parent',
      [adding, bare, set(bare, memory.replace('/memory', ''), { memory: '128Mi' })],
      true,
      /spec then matches the original/,
    ],
    [
      'passes if a webhook adds an unrelated field',
      [operation, original, set(dryRun, '/spec/template/spec/hostNetwork', true)],
      true,
      /also changes \/spec\/template\/spec\/hostNetwork, which is not reverted/,
    ],
    [
      'fails if a webhook changes the value',
      [operation, original, set(dryRun, memory, '96Mi')],
      false,
      /change the value at .*memory/,
    ],
    ['fails if a webhook discards the change', [operation, original, original], false, /change the value at/],
    [
      'fails if defaults are added to a created parent',
      [adding, bare, set(bare, memory.replace('/memory', ''), { memory: '128Mi', cpu: '1' })],
      false,
      /parent of a changed field/,
    ],
    [
      'fails if a container is inserted before the target',
      [
        operation,
        original,
        set(dryRun, '/spec/template/spec/containers/0', { name: 'mesh', resources: { limits: { memory: '128Mi' } } }),
      ],
      false,
      /parent of a changed field|change the value at/,
    ],
    [
      'fails if the field changed after planning',
      [operation, set(original, memory, '96Mi'), dryRun],
      false,
      /target field changed/,
    ],
    [
      'fails if the object was recreated',
      [operation, set(original, '/metadata/uid', 'u-2'), set(dryRun, '/metadata/uid', 'u-2')],
      false,
      /was recreated/,
    ],
  ])('%s', (_, args, ok, message) => {
    const before = structuredClone(args);
    const result = validateRollback(...args);
    expect(result.message).toMatch(message);
    expect(result.ok).toBe(ok);
    expect(args).toEqual(before);
  });
});
