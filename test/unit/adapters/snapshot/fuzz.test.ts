// @module-tag slow
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { parseSnapshotFile } from '../../../../src/adapters/snapshot/parser.ts';
import { loadSnapshot } from '../../../../src/adapters/snapshot/reader.ts';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import { Instant } from '../../../../src/contracts/common/time.ts';
import { Kind, KubeObject } from '../../../../src/contracts/kubernetes/core.ts';

const kindName = fc.constantFrom('Pod', 'PodList', 'List', 'Namespace', 'NamespaceList', 'Service', '', '__proto__');
const item = fc.record(
  {
    apiVersion: fc.oneof(fc.constantFrom('v1', 'apps/v1'), fc.jsonValue()),
    kind: fc.oneof(kindName, fc.jsonValue()),
    metadata: fc.oneof(
      fc.record(
        { name: fc.string(), namespace: fc.constantFrom('shop', '..', ''), creationTimestamp: fc.jsonValue() },
        { requiredKeys: [] },
      ),
      fc.jsonValue(),
    ),
    status: fc.jsonValue(),
  },
  { requiredKeys: [] },
);
const listed = fc.record(
  {
    apiVersion: fc.constant('v1'),
    kind: kindName,
    items: fc.oneof(fc.array(fc.oneof(item, fc.jsonValue())), fc.jsonValue()),
  },
  { requiredKeys: [] },
);
const content = fc.oneof(
  fc.uint8Array({ maxLength: 300 }),
  fc.oneof(fc.string(), fc.string({ unit: 'binary' })).map((text) => Buffer.from(text)),
  fc.oneof(item, listed, fc.array(item), fc.jsonValue()).map((value) => Buffer.from(JSON.stringify(value))),
  fc
    .array(
      fc.constantFrom(
        'kind: Pod\n',
        'apiVersion: v1\n',
        '---\n',
        'metadata:\n',
        '  name: a\n',
        '- ',
        '*a',
        '&a ',
        '\t',
        '{',
        ': ',
        '\0',
      ),
    )
    .map((parts) => Buffer.from(parts.join(''))),
);
const name = fc.constantFrom(
  'pods.json',
  'pods.yaml',
  'x.yml',
  'logs.txt',
  'app.log',
  'app.previous.log',
  'snapshot.json',
  'metrics.json',
);
const path = fc
  .tuple(fc.constantFrom('', 'shop/', 'shop/cart-1/', 'namespaces/shop/core/', 'pods/'), name)
  .map((parts) => parts.join(''));

// Regression found by fuzzing: an object that cannot be converted to a string.
test.each(['apiVersion', 'kind', 'message', 'items', 'metadata'])(
  'does not throw if %s cannot be converted to a string',
  (field) => {
    const status = { apiVersion: 'v1', kind: 'Status', status: 'Failure', [field]: { toString: null } };
    for (const value of [status, [status], { ...status, items: [status] }])
      expect(
        parseSnapshotFile('pods.json', Buffer.from(JSON.stringify(value))).groups.flatMap(({ objects }) => objects),
      ).toEqual([]);
  },
);

test('reports and skips an object with a toString field', () => {
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'a', namespace: 'b' } };
  const spec = { containers: [{ name: 'a', ports: [{ containerPort: { toString: 1 } }] }] };
  expect(parseSnapshotFile('pods.json', Buffer.from(JSON.stringify([pod, { ...pod, spec }])))).toMatchObject({
    groups: [{ objects: [{ metadata: { name: 'a' } }] }],
    problems: ['item 1: Pod: unexpected toString field'],
  });
});

test('allows toString as a ConfigMap key', () => {
  const config = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'a', namespace: 'b' },
    data: { toString: 'x' },
  };
  expect(parseSnapshotFile('configmaps.json', Buffer.from(JSON.stringify([config])))).toMatchObject({
    groups: [{ objects: [{ metadata: { name: 'a' } }] }],
    problems: [],
  });
});

test('arbitrary bytes produce only valid objects or reported problems', async () => {
  await fc.assert(
    fc.property(name, content, (file, bytes) => {
      const { groups, problems } = parseSnapshotFile(file, bytes);
      for (const group of groups)
        for (const object of group.objects) expect(KubeObject.safeParse(object).success).toBe(true);
      for (const problem of problems) expect(problem).toBeTypeOf('string');
    }),
    { numRuns: 2000 },
  );
});

test('every read of an arbitrary directory succeeds or throws Unavailable', async () => {
  const run = fc.property(fc.dictionary(path, content, { maxKeys: 6, noNullPrototype: true }), async (files) => {
    const dir = await mkdtemp(join(tmpdir(), 'mendgate-fuzz-'));
    try {
      for (const [path, bytes] of Object.entries(files)) {
        await mkdir(dirname(join(dir, path)), { recursive: true });
        await writeFile(join(dir, path), bytes);
      }
      const { cluster, at, unreadable, namespaces } = await loadSnapshot(dir);
      expect(Instant.safeParse(at).success).toBe(true);
      JSON.stringify([unreadable, namespaces]);
      const request = { namespace: 'shop', pod: 'cart-1', container: 'app', lines: 5 };
      const results = await Promise.allSettled([
        ...Kind.options.flatMap((kind) => [cluster.list(kind), cluster.list(kind, 'shop')]),
        cluster.get({ kind: 'Pod', namespace: 'shop', name: 'cart-1' }),
        cluster.logs({ ...request, previous: false }),
        cluster.logs({ ...request, previous: true }),
      ]);
      for (const result of results)
        if (result.status === 'rejected')
          expect(result.reason instanceof MendgateError && result.reason.code).toBe('Unavailable');
    } finally {
      await rm(dir, { recursive: true });
    }
  });
  await fc.assert(run, { numRuns: 150 });
});
