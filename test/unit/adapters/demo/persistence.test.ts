import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';
import { openDemoCluster } from '../../../../src/adapters/demo/index.ts';
import { applyOptions, cart, createVirtualClock, dumpCluster, limitPath } from '../../../support/demo-cluster.ts';

function file(): string {
  const dir = mkdtempSync(join(tmpdir(), 'mendgate-demo-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  return join(dir, 'demo.db');
}
const raiseLimit = [{ op: 'replace', path: limitPath, value: '128Mi' }] as const;

test('resumes after reopening, including during a rollout', async () => {
  const clock = createVirtualClock();
  const path = file();
  const uninterrupted = openDemoCluster({ path: ':memory:', clock });
  let demo = openDemoCluster({ path, clock });
  for (const item of [uninterrupted, demo]) await item.cluster('executor').patch(cart, raiseLimit, applyOptions);
  for (const millis of [0, 50, 50, 1_100, 900, 20, 3_000, 60_000, 3_600_000]) {
    clock.advance(millis);
    demo.close();
    demo = openDemoCluster({ path, clock });
    expect(await dumpCluster(demo.cluster('reader'))).toEqual(await dumpCluster(uninterrupted.cluster('reader')));
  }
  expect(demo.calls()).toEqual(uninterrupted.calls());
  demo.close();
  uninterrupted.close();
});

test('an acknowledged write survives SIGKILL', async () => {
  const path = file();
  const source = pathToFileURL(join(import.meta.dirname, '../../../../src/adapters/demo/index.ts')).href;
  const program = `
    import { openDemoCluster } from ${JSON.stringify(source)};
    const demo = openDemoCluster({ path: ${JSON.stringify(path)}, clock: { now: () => '2026-03-01T10:00:00.000Z' } });
    await demo.cluster('executor').patch(${JSON.stringify(cart)}, ${JSON.stringify(raiseLimit)}, ${JSON.stringify(applyOptions)});
    process.kill(process.pid, 'SIGKILL');`;
  const child = spawnSync(process.execPath, ['--input-type=module', '--eval', program], { encoding: 'utf8' });
  expect(child).toMatchObject({ signal: 'SIGKILL', stderr: expect.not.stringContaining('Error') });
  const demo = openDemoCluster({ path, clock: createVirtualClock('2026-03-01T10:01:00.000Z') });
  onTestFinished(() => demo.close());
  expect(demo.calls()).toMatchObject([{ seq: 1, verb: 'patch', outcome: 'applied', ref: cart }]);
  expect(await demo.cluster('reader').get(cart)).toMatchObject({
    status: { availableReplicas: 2, observedGeneration: 2 },
  });
});

test('logs every write request with its outcome', async () => {
  const clock = createVirtualClock();
  const demo = openDemoCluster({ path: ':memory:', clock });
  onTestFinished(() => demo.close());
  const [reader, dryRun, executor] = (['reader', 'dryRun', 'executor'] as const).map((identity) =>
    demo.cluster(identity),
  );
  const dry = { dryRun: true, manager: 'dry-run' };
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'try', namespace: 'shop' },
    spec: { containers: [{ name: 'app', image: 'x:1' }] },
  };
  const stale = [{ op: 'test', path: limitPath, value: '1Gi' }] as const;
  await reader?.list('Pod');
  await reader?.patch(cart, raiseLimit, applyOptions).catch(() => {});
  await dryRun?.patch(cart, raiseLimit, dry);
  await dryRun?.create(pod, dry);
  await executor?.patch(cart, stale, applyOptions).catch(() => {});
  clock.advance(1_000);
  await executor?.patch(cart, raiseLimit, applyOptions);
  await executor?.patch({ ...cart, kind: 'StatefulSet' }, raiseLimit, applyOptions).catch(() => {});
  expect(demo.calls()).toEqual([
    {
      seq: 1,
      at: '2026-03-01T10:00:00.000Z',
      identity: 'reader',
      verb: 'patch',
      ref: cart,
      ops: [...raiseLimit],
      dryRun: false,
      manager: 'test',
      outcome: 'refused',
      message: expect.stringMatching(/^Forbidden: /),
    },
    expect.objectContaining({ seq: 2, identity: 'dryRun', dryRun: true, manager: 'dry-run', outcome: 'dry-run' }),
    expect.objectContaining({
      seq: 3,
      verb: 'create',
      ref: { kind: 'Pod', namespace: 'shop', name: 'try' },
      ops: [],
      outcome: 'dry-run',
    }),
    expect.objectContaining({ seq: 4, outcome: 'refused', message: expect.stringMatching(/^PreconditionFailed: /) }),
    expect.objectContaining({
      seq: 5,
      at: '2026-03-01T10:00:01.000Z',
      outcome: 'applied',
      message: 'deployment/shop/cart changed',
    }),
    expect.objectContaining({ seq: 6, outcome: 'refused', message: 'Unavailable: not simulated: patch StatefulSet' }),
  ]);
});

test('reset recreates objects with new UIDs and keeps the call log', async () => {
  const clock = createVirtualClock();
  const demo = openDemoCluster({ path: ':memory:', clock });
  onTestFinished(() => demo.close());
  const executor = demo.cluster('executor');
  const before = await executor.get(cart);
  await executor.patch(cart, raiseLimit, applyOptions);
  clock.advance(60_000);
  demo.reset();
  const after = await executor.get(cart);
  expect(after?.spec).toEqual(before?.spec);
  expect(after?.metadata.uid).not.toBe(before?.metadata.uid);
  const uid = before?.metadata.uid ?? '';
  await expect(
    executor.patch(cart, [{ op: 'test', path: '/metadata/uid', value: uid }], applyOptions),
  ).rejects.toMatchObject({ code: 'PreconditionFailed' });
  expect(demo.calls()).toHaveLength(2);
});

test('an empty cluster stays empty when it is opened again', async () => {
  const path = file();
  const clock = createVirtualClock();
  openDemoCluster({ path, clock, scenarios: [] }).close();
  const demo = openDemoCluster({ path, clock });
  onTestFinished(() => demo.close());
  expect(await demo.cluster('reader').list('Deployment')).toEqual([]);
});

test('events of deleted pods expire after an hour', async () => {
  const clock = createVirtualClock();
  const demo = openDemoCluster({ path: ':memory:', clock });
  onTestFinished(() => demo.close());
  const reader = demo.cluster('reader');
  const [old] = (await reader.list('Pod', 'shop')).filter(({ metadata }) => metadata.labels?.app === 'cart');
  await demo.cluster('executor').patch(cart, raiseLimit, applyOptions);
  const listOldPodEvents = async () =>
    (await reader.list('Event')).filter(
      ({ involvedObject }) => (involvedObject as { uid: string }).uid === old?.metadata.uid,
    );
  clock.advance(20_000);
  expect((await listOldPodEvents()).map(({ reason }) => reason)).toContain('Killing');
  clock.advance(3_600_000);
  expect(await listOldPodEvents()).toEqual([]);
});
