import * as fc from 'fast-check';
import { applyPatch } from 'rfc6902';
import { describe, expect, test } from 'vitest';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import type { Json } from '../../../../src/contracts/common/json.ts';
import type { KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import type { FieldChange } from '../../../../src/contracts/remediation/step.ts';
import { buildPatchStep } from '../../../../src/core/actions/kubernetes-steps.ts';
import { canRollBack, isPatchApplied } from '../../../../src/core/actions/patch.ts';
import { findContentViolation } from '../../../../src/core/planning/consistency/content.ts';
import { formatPointer, getValueAt, isJsonEqual, parsePointer } from '../../../../src/core/platform/common/json.ts';

const buildObject = (spec: Json): KubeObject => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'cart', namespace: 'shop', uid: 'u-1' },
  spec,
});
/** Patches a copy atomically, like the API server. Returns undefined if any operation fails. */
function tryPatch(object: KubeObject, ops: readonly object[]): KubeObject | undefined {
  const copy = structuredClone(object);
  const refused = applyPatch(copy, structuredClone(ops) as Parameters<typeof applyPatch>[1]).some((error) => error);
  return refused ? undefined : copy;
}

const container = (fields: { [key: string]: Json }) =>
  buildObject({ template: { spec: { containers: [{ name: 'app', ...fields }] } } });
const memory = '/spec/template/spec/containers/0/resources/limits/memory';

describe('buildPatchStep', () => {
  test('tests the uid, element name and field before writing', () => {
    const object = container({ resources: { limits: { memory: '64Mi' } } });
    const operation = buildPatchStep(object, [{ path: memory, before: '64Mi', after: '128Mi' }], { source: 'state' });
    expect(operation.patch).toEqual([
      { op: 'test', path: '/metadata/uid', value: 'u-1' },
      { op: 'test', path: '/spec/template/spec/containers/0/name', value: 'app' },
      { op: 'test', path: memory, value: '64Mi' },
      { op: 'replace', path: memory, value: '128Mi' },
    ]);
    expect(operation.inverse).toEqual([
      { op: 'test', path: '/metadata/uid', value: 'u-1' },
      { op: 'test', path: '/spec/template/spec/containers/0/name', value: 'app' },
      { op: 'test', path: memory, value: '128Mi' },
      { op: 'replace', path: memory, value: '64Mi' },
    ]);
  });

  test.each([
    ['the limits', { resources: {} }, '/spec/template/spec/containers/0/resources'],
    ['the whole resources', {}, '/spec/template/spec/containers/0'],
  ])('adds %s at the topmost missing level and reverts it exactly', (_, fields: { [key: string]: Json }, parent) => {
    const object = container(fields);
    const operation = buildPatchStep(object, [{ path: memory, after: '128Mi' }], { source: 'state' });
    expect(operation.patch.some((op) => op.op === 'test' && op.path === parent)).toBe(true);
    const after = tryPatch(object, operation.patch) as KubeObject;
    expect(getValueAt(after, parsePointer(memory) ?? [])).toEqual({ found: true, value: '128Mi' });
    expect(tryPatch(after, operation.inverse)).toEqual(object);
  });

  test('escapes / and ~ in keys', () => {
    const key = 'example.com/a~1b';
    const path = formatPointer(['spec', 'labels', key]);
    expect(path).toBe('/spec/labels/example.com~1a~01b');
    const object = buildObject({ labels: { [key]: 'old' } });
    const operation = buildPatchStep(object, [{ path, before: 'old', after: 'new' }], { source: 'state' });
    expect(tryPatch(object, operation.patch)?.spec).toEqual({ labels: { [key]: 'new' } });
  });

  const object = buildObject({ a: { b: 1 }, list: [{ name: 'x' }], text: 'old' });
  test.each<[string, FieldChange[]]>([
    ['no change', []],
    ['a wrong `before` value', [{ path: '/spec/a/b', before: 2, after: 3 }]],
    ['a `before` value for an absent field', [{ path: '/spec/a/c', before: 2, after: 3 }]],
    ['a missing `before` value for an existing field', [{ path: '/spec/a/b', after: 3 }]],
    ['a change with no effect', [{ path: '/spec/a/b', before: 1, after: 1 }]],
    [
      'one field twice',
      [
        { path: '/spec/a/b', before: 1, after: 2 },
        { path: '/spec/a/b', before: 1, after: 3 },
      ],
    ],
    [
      'a field inside another',
      [
        { path: '/spec/a', before: { b: 1 }, after: {} },
        { path: '/spec/a/b', before: 1 },
      ],
    ],
    ['an element added to a list', [{ path: '/spec/list/1', after: { name: 'y' } }]],
    ['an element removed from a list', [{ path: '/spec/list/0', before: { name: 'x' } }]],
    ['a field of a string', [{ path: '/spec/text/x', after: 1 }]],
    ['a prototype', [{ path: '/spec/__proto__/x', after: 1 }]],
    ['an invalid pointer', [{ path: 'spec', after: 1 }]],
    ['the whole object', [{ path: '', after: 1 }]],
  ])('refuses %s', (_, changes) => {
    expect(() => buildPatchStep(object, changes, { source: 'state' })).toThrow(MendgateError);
  });

  test('refuses an object without a uid', () => {
    const withoutUid = { ...object, metadata: { name: 'cart' } };
    expect(() => buildPatchStep(withoutUid, [{ path: '/spec/a/b', before: 1, after: 2 }], { source: 'state' })).toThrow(
      'uid',
    );
  });
});

describe('conflict detection', () => {
  const object = container({ image: 'a:1', resources: { limits: { memory: '64Mi' } } });
  const operation = buildPatchStep(object, [{ path: memory, before: '64Mi', after: '128Mi' }], { source: 'state' });
  const patched = tryPatch(object, operation.patch) as KubeObject;
  const edited = (base: KubeObject, path: string, value: Json) =>
    tryPatch(base, [{ op: 'replace', path, value }]) as KubeObject;

  test.each<[string, KubeObject]>([
    ['the object was recreated', edited(object, '/metadata/uid', 'u-2')],
    [
      'a container was inserted before the target',
      tryPatch(object, [
        {
          op: 'add',
          path: '/spec/template/spec/containers/0',
          value: { name: 'mesh', resources: { limits: { memory: '64Mi' } } },
        },
      ]) as KubeObject,
    ],
    ['another client changed the field', edited(object, memory, '96Mi')],
    ['it was already applied', patched],
  ])('the patch fails if %s', (_, found) => {
    expect(tryPatch(found, operation.patch)).toBeUndefined();
  });

  test('the rollback fails if another client changed the value', () => {
    const externallyEdited = edited(patched, memory, '256Mi');
    expect(canRollBack(externallyEdited, operation)).toBe(false);
    expect(tryPatch(externallyEdited, operation.inverse)).toBeUndefined();
  });

  test('the rollback fails if another client added a field to a parent that the patch created', () => {
    const bare = container({ resources: {} });
    const addition = buildPatchStep(bare, [{ path: memory, after: '128Mi' }], { source: 'state' });
    const externallyEdited = tryPatch(bare, [
      ...addition.patch,
      { op: 'add', path: memory.replace('memory', 'cpu'), value: '1' },
    ]) as KubeObject;
    expect(canRollBack(externallyEdited, addition)).toBe(false);
    expect(tryPatch(externallyEdited, addition.inverse)).toBeUndefined();
  });

  test('the rollback keeps unrelated edits', () => {
    const externallyEdited = edited(patched, '/spec/template/spec/containers/0/image', 'a:2');
    expect(canRollBack(externallyEdited, operation)).toBe(true);
    expect(tryPatch(externallyEdited, operation.inverse)).toEqual(
      edited(object, '/spec/template/spec/containers/0/image', 'a:2'),
    );
  });

  test.each<[string, KubeObject, boolean, boolean]>([
    ['unchanged', object, false, true],
    ['patched', patched, true, false],
    ['edited by another client', edited(patched, memory, '96Mi'), false, false],
    ['replaced by another object', edited(patched, '/metadata/uid', 'u-2'), false, false],
    ['another container at the index', edited(patched, '/spec/template/spec/containers/0/name', 'mesh'), false, false],
  ])('isPatchApplied: %s', (_, found, forward, reverted) => {
    expect(isPatchApplied(found, operation, 'forward')).toBe(forward);
    expect(isPatchApplied(found, operation, 'rollback')).toBe(reverted);
  });
});

test.each<[string, FieldChange[]]>([
  ['', []],
  [', and beside it', [{ path: '/spec/ports/default', before: 80, after: 443 }]],
])('the signer accepts a patch below a numeric key of a map%s', (_, others) => {
  const object = buildObject({ ports: { 80: { name: 'http', limits: { rate: 1, burst: 2 } }, default: 80 } });
  const changes = [...others, { path: '/spec/ports/80/limits/rate', before: 1 }];
  expect(findContentViolation(buildPatchStep(object, changes, { source: 'state' }))).toBeUndefined();
});

/** Arbitrary JSON, including keys with / and ~ and lists of named elements. */
const key = fc.constantFrom('a', 'b', 'c', 'x/y', 'm~n', '~1', '0', 'name');
const leaf = fc.oneof(fc.string({ maxLength: 3 }), fc.integer(), fc.boolean(), fc.constant(null));
const tree = fc.letrec<{ node: Json }>((tie) => ({
  node: fc.oneof(
    { depthSize: 'small', withCrossShrink: true },
    leaf,
    fc.dictionary(key, tie('node'), { maxKeys: 4 }),
    fc.array(fc.record({ name: fc.constantFrom('p', 'q'), v: tie('node') }), { maxLength: 2 }),
  ),
})).node;
const map = fc.dictionary(key, tree, { minKeys: 1, maxKeys: 4 });

/** Keeps the candidate changes that are valid for the object and do not overlap. */
function pickValidChanges(
  object: KubeObject,
  candidates: readonly { keys: string[]; value: Json; drop: boolean }[],
): FieldChange[] {
  const chosen: FieldChange[] = [];
  for (const { keys, value, drop } of candidates) {
    const path = formatPointer(['spec', ...keys]);
    const current = getValueAt(object, parsePointer(path) ?? []);
    const change: FieldChange = current.found
      ? { path, before: current.value as Json, ...(drop ? {} : { after: value }) }
      : { path, after: value };
    try {
      buildPatchStep(object, [...chosen, change], { source: 'state' });
      chosen.push(change);
    } catch (error) {
      // An invalid candidate may throw only a MendgateError.
      if (!(error instanceof MendgateError)) throw error;
    }
  }
  return chosen;
}
const candidate = fc.record({ keys: fc.array(key, { minLength: 1, maxLength: 4 }), value: tree, drop: fc.boolean() });
const cases = fc
  .tuple(map, fc.array(candidate, { minLength: 1, maxLength: 5 }))
  .map(([spec, candidates]) => ({
    object: buildObject(spec),
    changes: pickValidChanges(buildObject(spec), candidates),
  }))
  .filter(({ changes }) => changes.length > 0);

describe('for any object and any changes', () => {
  test('the patch writes only the changes and the inverse restores the object', async () => {
    await fc.assert(
      fc.property(cases, ({ object, changes }) => {
        const operation = buildPatchStep(object, changes, { source: 'state' });
        const after = tryPatch(object, operation.patch) as KubeObject;
        expect(after).toBeDefined();
        expect(isPatchApplied(after, operation, 'forward')).toBe(true);
        expect(canRollBack(after, operation)).toBe(true);
        expect(findContentViolation(operation)).toBeUndefined();
        const reverted = tryPatch(after, operation.inverse) as KubeObject;
        expect(isJsonEqual(reverted, object)).toBe(true);
        expect(isPatchApplied(reverted, operation, 'rollback')).toBe(true);
      }),
      { numRuns: 500 },
    );
  });

  test('a patch cannot be applied twice', async () => {
    await fc.assert(
      fc.property(cases, ({ object, changes }) => {
        const operation = buildPatchStep(object, changes, { source: 'state' });
        const once = tryPatch(object, operation.patch) as KubeObject;
        expect(tryPatch(once, operation.patch)).toBeUndefined();
        const reverted = tryPatch(once, operation.inverse) as KubeObject;
        expect(tryPatch(reverted, operation.inverse)).toBeUndefined();
      }),
      { numRuns: 300 },
    );
  });

  test('a rollback never overwrites an external edit', async () => {
    await fc.assert(
      fc.property(cases, fc.nat(), ({ object, changes }, pick) => {
        const operation = buildPatchStep(object, changes, { source: 'state' });
        const after = tryPatch(object, operation.patch) as KubeObject;
        const change = changes[pick % changes.length] as FieldChange;
        const elsewhere = { ...after, status: { theirs: true } };
        expect(tryPatch(elsewhere, operation.inverse)).toEqual({ ...object, status: { theirs: true } });
        const externallyEdited = tryPatch(after, [{ op: 'add', path: change.path, value: 'external edit' }]);
        if (externallyEdited === undefined || isJsonEqual(externallyEdited, after)) return;
        expect(canRollBack(externallyEdited, operation)).toBe(false);
        expect(tryPatch(externallyEdited, operation.inverse)).toBeUndefined();
      }),
      { numRuns: 300 },
    );
  });
});
