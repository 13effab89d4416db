import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { toMendgateError } from '../../../../src/contracts/common/errors.ts';
import type { Json, PatchOp } from '../../../../src/contracts/common/json.ts';
import { Kind, type KubeObject, type ObjectRef } from '../../../../src/contracts/kubernetes/core.ts';
import { applyOptions, cart, setUpDemo } from '../../../support/demo-cluster.ts';

const spec = '/spec/template/spec';
const app = `${spec}/containers/0`;
const add = (path: string, value: Json): PatchOp[] => [{ op: 'add', path, value }];
const service: ObjectRef = { ...cart, kind: 'Service' };
const port = (overrides: object): Json => ({ port: 81, protocol: 'TCP', ...overrides }) as Json;

const table: [string, ObjectRef, PatchOp[], RegExp][] = [
  [
    'deep unknown field',
    cart,
    add(`${app}/readinessProbe/httpGet/prot`, 1),
    /unknown field "spec\.template\.spec\.containers\[0\]\.readinessProbe\.httpGet\.prot"/,
  ],
  ['unknown pod field', cart, add(`${spec}/containerz`, []), /unknown field "spec\.template\.spec\.containerz"/],
  ['unknown metadata', cart, add('/metadata/owner', 'me'), /unknown field "metadata\.owner"/],
  ['unknown strategy field', cart, add('/spec/strategy/rolling', {}), /unknown field "spec\.strategy\.rolling"/],
  ['unknown top-level field', cart, add('/specs', {}), /unknown field "specs"/],
  ['fractional replicas', cart, add('/spec/replicas', 1.5), /spec\.replicas/],
  ['unknown strategy', cart, add('/spec/strategy', { type: 'Sideways' }), /spec\.strategy\.type/],
  ['invalid maxSurge', cart, add('/spec/strategy/rollingUpdate/maxSurge', 'some'), /maxSurge/],
  ['unsupported restart policy', cart, add(`${spec}/restartPolicy`, 'Never'), /restartPolicy.*Always/],
  ['an image with a space', cart, add(`${app}/image`, 'a:1 '), /image.*whitespace/],
  ['unknown pull policy', cart, add(`${app}/imagePullPolicy`, 'Maybe'), /imagePullPolicy/],
  ['a container without a name', cart, add(`${app}/name`, ''), /containers\[0\]\.name.*Required/],
  ['a variable without a name', cart, add(`${app}/env`, [{ name: '', value: 'x' }]), /env\[0\]\.name.*Required/],
  ['a variable that is a number', cart, add(`${app}/env`, [{ name: 'X', value: 1 }]), /env\[0\]\.value/],
  ['port 0', cart, add(`${app}/ports`, [{ containerPort: 0 }]), /containerPort.*65535/],
  ['a long port name', cart, add(`${app}/ports`, [{ containerPort: 80, name: 'a-very-long-port' }]), /15 characters/],
  [
    'duplicate port name',
    cart,
    add(`${app}/ports`, [
      { containerPort: 80, name: 'a' },
      { containerPort: 81, name: 'a' },
    ]),
    /Duplicate/,
  ],
  ['a probe without a handler', cart, add(`${app}/readinessProbe`, { periodSeconds: 1 }), /handler/],
  ['a period of 0', cart, add(`${app}/readinessProbe/periodSeconds`, 0), /periodSeconds.*greater than 0/],
  ['a label with a space', cart, add('/spec/template/metadata/labels/tier', 'a b'), /label/],
  ['another kind', cart, add('/kind', 'DaemonSet'), /kind.*immutable/],
  ['another version of the API', cart, add('/apiVersion', 'apps/v2'), /apiVersion.*immutable/],
  ['another uid', cart, add('/metadata/uid', 'mine'), /uid.*immutable/],
  ['another namespace', cart, add('/metadata/namespace', 'bank'), /namespace.*immutable/],
  ['no spec', cart, [{ op: 'remove', path: '/spec' }], /spec/],
  ['no template', cart, [{ op: 'remove', path: '/spec/template' }], /spec\.template/],
  [
    'the document replaced with a string',
    cart,
    [{ op: 'replace', path: '', value: 'gone' }],
    /replace|not a Kubernetes object/,
  ],
  ['invalid JSON Pointer', cart, add('spec/replicas', 1), /Invalid JSON Pointer: spec\/replicas/],
  ['index out of range', cart, add(`${spec}/containers/9`, { name: 'b', image: 'b' }), /cannot add/],
  ['Service: unknown field', service, add('/spec/target', 1), /unknown field "spec\.target"/],
  ['Service: no ports', service, add('/spec/ports', []), /spec\.ports.*Required/],
  ['Service: port out of range', service, add('/spec/ports/0/port', 70_000), /port.*65535/],
  ['Service: ports without names', service, add('/spec/ports/-', port({})), /ports\[1\]\.name.*Required/],
  ['Service: duplicate port', service, add('/spec/ports/-', port({ name: 'b', port: 80 })), /Duplicate value: 80/],
  ['Service: changed clusterIP', service, add('/spec/clusterIP', '10.96.1.1'), /clusterIP.*immutable/],
];

describe('strict validation', () => {
  test.each(table)('%s', async (_case, ref, ops, message) => {
    const { reader, executor, demo } = setUpDemo('demo-healthy');
    const before = await reader.get(ref);
    await expect(executor.patch(ref, ops, applyOptions)).rejects.toMatchObject({
      code: 'Unprocessable',
      message: expect.stringMatching(message),
    });
    expect(await reader.get(ref)).toEqual(before);
    expect(demo.calls()).toMatchObject([{ outcome: 'refused' }]);
  });
  test('preserves fields that are not simulated', async () => {
    const { executor, reader, clock } = setUpDemo('demo-healthy');
    const tolerations = [{ key: 'spot', operator: 'Exists' }];
    await executor.patch(cart, add(`${spec}/tolerations`, tolerations), applyOptions);
    clock.advance(20_000);
    const pods = (await reader.list('Pod', 'shop')).filter(({ metadata }) => metadata.labels?.app === 'cart');
    for (const pod of pods) expect(pod.spec).toMatchObject({ tolerations });
    expect(pods).toHaveLength(2);
  });
});

describe('not simulated', () => {
  const simulatedKinds = ['Deployment', 'ReplicaSet', 'Pod', 'Service', 'EndpointSlice', 'Event'];
  test.each(Kind.options.filter((kind) => !simulatedKinds.includes(kind)))('%s', async (kind) => {
    const { reader, executor } = setUpDemo('demo-healthy');
    const expected = { code: 'Unavailable', message: expect.stringMatching(`^not simulated: .*${kind}`) };
    await expect(reader.list(kind)).rejects.toMatchObject(expected);
    await expect(reader.get({ kind, name: 'x' })).rejects.toMatchObject(expected);
    if (kind === 'StatefulSet' || kind === 'DaemonSet')
      await expect(executor.patch({ ...cart, kind }, [], applyOptions)).rejects.toMatchObject(expected);
  });
  test.each([
    ['init containers', add(`${spec}/initContainers`, [{ name: 'migrate', image: 'm:1' }])],
    ['minReadySeconds', add('/spec/minReadySeconds', 10)],
    ['replicas', add('/spec/replicas', 101)],
  ])('%s', async (_case, ops) => {
    const { executor } = setUpDemo('demo-healthy');
    await expect(executor.patch(cart, ops, applyOptions)).rejects.toMatchObject({
      code: 'Unavailable',
      message: expect.stringMatching(/^not simulated: /),
    });
  });
  test('a dry-run create of anything except a v1 Pod', async () => {
    const { dryRun } = setUpDemo('demo-healthy');
    const pod = { apiVersion: 'v2', kind: 'Pod', metadata: { name: 'x', namespace: 'shop' } };
    await expect(dryRun.create(pod, { ...applyOptions, dryRun: true })).rejects.toMatchObject({
      code: 'Unavailable',
      message: expect.stringMatching(/^not simulated: create v2 Pod/),
    });
  });
});

test('a dry-run Pod needs an existing namespace and a valid, unused name', async () => {
  const { dryRun, reader } = setUpDemo('demo-healthy');
  const [taken] = await reader.list('Pod', 'shop');
  const pod = (name: string, namespace: string): KubeObject => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace },
    spec: { containers: [{ name: 'a', image: 'a:1' }] },
  });
  await expect(dryRun.create(pod('x', 'bank'), { ...applyOptions, dryRun: true })).rejects.toMatchObject({
    code: 'NotFound',
  });
  await expect(
    dryRun.create(pod(taken?.metadata.name ?? '', 'shop'), { ...applyOptions, dryRun: true }),
  ).rejects.toMatchObject({
    code: 'Unprocessable',
    message: expect.stringContaining('already exists'),
  });
  await expect(dryRun.create(pod('Not-Free', 'shop'), { ...applyOptions, dryRun: true })).rejects.toMatchObject({
    code: 'Unprocessable',
  });
});

const token = fc.oneof(
  fc.constantFrom(
    'metadata',
    'labels',
    'annotations',
    'spec',
    'template',
    'containers',
    'replicas',
    'strategy',
    'env',
    'resources',
    'limits',
    'memory',
    '0',
    '-',
    '__proto__',
    'constructor',
    'status',
    'ports',
    'selector',
    'readinessProbe',
    'httpGet',
    'port',
    'uid',
    'resourceVersion',
  ),
  fc.string({ maxLength: 6 }),
);
const path = fc.oneof(
  fc.array(token, { maxLength: 7 }).map((tokens) => tokens.map((item) => `/${item}`).join('')),
  fc.constantFrom(app, `${app}/resources`, `${app}/env`, '/spec', '/metadata'),
  fc.string({ maxLength: 9 }),
);
const value = fc.oneof(
  fc.jsonValue({ maxDepth: 3 }),
  fc.constantFrom('64Mi', '1e99', -1, 1e308, '', [], {}, null),
) as fc.Arbitrary<Json>;
const op: fc.Arbitrary<PatchOp> = fc.oneof(
  fc.record({ op: fc.constantFrom('add', 'replace', 'test'), path, value }),
  fc.record({ op: fc.constant('remove' as const), path }),
);

test('an invalid status is rejected as Unprocessable', async () => {
  const { executor } = setUpDemo('demo-memory');
  const thrown = await executor
    .patch(cart, [{ op: 'add', path: '/status', value: '64Mi' }], applyOptions)
    .catch(toMendgateError);
  expect(thrown).toMatchObject({ code: 'Unprocessable', message: expect.stringContaining('status') });
});

test('any patch is applied atomically or rejected with a documented error, and the cluster stays readable', {
  tags: ['slow'],
}, async () => {
  const { executor, reader, clock, demo } = setUpDemo('demo-memory');
  await fc.assert(
    fc.property(
      fc.constantFrom<ObjectRef>(cart, service),
      fc.array(op, { minLength: 1, maxLength: 4 }),
      async (ref, ops) => {
        const before = await reader.get(ref);
        const error = await executor.patch(ref, ops, applyOptions).then(() => undefined, toMendgateError);
        if (error !== undefined) {
          expect(['PreconditionFailed', 'Unprocessable', 'Unavailable']).toContain(error.code);
          if (error.code === 'Unavailable') expect(error.message).toMatch(/^not simulated/);
          expect(await reader.get(ref)).toEqual(before);
        }
        clock.advance(15_000);
        for (const kind of ['Deployment', 'Pod', 'EndpointSlice', 'Event'] as const) await reader.list(kind);
      },
    ),
    { numRuns: 300 },
  );
  expect(demo.calls().length).toBeGreaterThan(0);
});
