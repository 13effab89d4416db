// @module-tag slow
import { expect, test } from 'vitest';
import { secondsBetween } from '../../../../src/contracts/common/time.ts';
import { listChanges } from '../../../../src/core/evidence/history/list-changes.ts';
import { findAwaitedRelease } from '../../../../src/core/releases/awaited.ts';
import { loadJudgedRelease } from '../../../../src/core/releases/records.ts';
import { recordChanges } from '../../../../src/core/steps/record-changes.ts';
import { createRecorderHandler } from '../../../../src/runtime/aws/handlers/recorder.ts';
import { describeVerdict } from '../../../../src/views/releases/verdict.ts';
import { captureLogs } from '../../../support/functions/helpers.ts';
import {
  history,
  type ReleaseServerOptions,
  startReleaseServer,
  toWorkload,
  versions,
} from '../../../support/server/releases.ts';

type Server = Awaited<ReturnType<typeof startReleaseServer>>;

test.each<[string, ReleaseServerOptions, string, string, number]>([
  ['fails a fifth of its requests', {}, versions.failing, 'requests', 90],
  ['adds such failures to steady ones', { steadyShare: 0.03 }, versions.failing, 'requests', 90],
  ['answers far more slowly', {}, versions.slow, 'requests', 210],
  ['rejects requests that it served', {}, versions.rejecting, 'rejections', 90],
  ['lets every request hang', {}, versions.hanging, 'silence', 120],
  ['crashes, without any metrics', { rate: null }, versions.crashing, 'rollout', 90],
])('a release that %s is worse', async (_, options, version, reason, maxSeconds) => {
  const server = await startReleaseServer(options);
  server.release('cart', version);
  const release = await server.waitForVerdict('cart');
  expect(release).toMatchObject({ resource: toWorkload('cart'), verdict: 'worse', reason });
  expect(secondsBetween(release.at, release.decidedAt ?? '')).toBeLessThanOrEqual(maxSeconds);
  expect(await server.incidents()).toMatchObject([
    { title: 'Deployment shop/cart is worse since its release', cluster: 'demo' },
  ]);
});

test.each([7, 12])('a release at second %d of a slot is worse at the first run after its minute', async (second) => {
  const server = await startReleaseServer();
  server.advance(second);
  server.release('cart', versions.failing);
  server.advance(5 - (second % 5));
  const { id } = await server.waitForVerdict('cart');
  const { elapsedSeconds = Infinity, rollout } =
    (await loadJudgedRelease(server.ports.store, history, id))?.verification ?? {};
  expect(elapsedSeconds - Number(rollout?.effectAt)).toBeLessThanOrEqual(65);
});

test.each<[string, ReleaseServerOptions, (server: Server) => void]>([
  ['', {}, () => {}],
  [' with steady errors', { steadyShare: 0.1 }, () => {}],
  [' while an unrelated service fails', {}, (server) => server.release('search', versions.crashing)],
  [' while the release of its caller fails', {}, (server) => server.release('web', versions.failing)],
])('a harmless release is healthy%s', async (_, options, disturb) => {
  const server = await startReleaseServer(options);
  server.release('cart', versions.harmless);
  disturb(server);
  const { id, verdict, at } = await server.waitForVerdict('cart');
  expect(verdict).toBe('healthy');
  const { changes } = await listChanges(server.ports.store, {
    ...history,
    namespace: 'shop',
    from: at,
    to: server.now(),
  });
  expect(changes.find(({ object }) => object.name === 'cart')?.verdicts).toMatchObject([{ release: id, verdict }]);
  expect((await server.incidents()).filter(({ workload }) => workload === 'cart')).toEqual([]);
});

test.each<[string, ReleaseServerOptions, (server: Server) => void, string, RegExp]>([
  ['it has no traffic', { rate: 0 }, () => {}, 'no_traffic', /too few requests/],
  ['it gets only health checks', { rate: 0.6, lacksRoutes: true }, () => {}, 'no_traffic', /too few requests/],
  ['nothing counts its requests', { rate: null }, () => {}, 'no_metrics', /no source/],
  ['it has always failed', { steadyShare: 0.6 }, () => {}, 'was_failing', /60 % of the counted requests/],
  [
    "a dependency's requests fail too",
    {},
    (server) => void ['cart', 'db'].map((name) => server.fail(name, 0.5)),
    'disturbed',
    /requests to Deployment shop\/db failed/,
  ],
  [
    'a dependency has no pods',
    {},
    (server) => {
      server.edit('Deployment', 'db', '/spec/replicas', 0);
      server.fail('cart', 1);
    },
    'disturbed',
    /dependency Deployment shop\/db is not ready/,
  ],
  ['its caller begins to fail', {}, (server) => server.fail('web', 0.5), 'clients_failing', /Deployment shop\/web/],
  ['a scanner begins to probe it', {}, (server) => server.scan('cart', 2), 'clients_failing', /rejects 33 %/],
  [
    'it is scaled to zero',
    {},
    (server) => server.edit('Deployment', 'cart', '/spec/replicas', 0),
    'not_running',
    /zero/,
  ],
])('a release is not measured, soon and silently, if %s', async (_, options, disturb, reason, sentence) => {
  const server = await startReleaseServer(options);
  server.release('cart', versions.harmless);
  disturb(server);
  const release = await server.waitForVerdict('cart');
  expect(release).toMatchObject({ verdict: 'not_measured', reason });
  expect(describeVerdict(release)).toMatch(sentence);
  expect(secondsBetween(release.at, release.decidedAt ?? '')).toBeLessThanOrEqual(150);
  expect([await server.incidents(), server.mailbox]).toEqual([[], []]);
});

test.each<[string, string, (server: Server) => void]>([
  ['it has renamed its route', versions.renaming, () => {}],
  ['its caller no longer calls it', versions.harmless, (server) => server.release('web', versions.harmless)],
  ['its caller hangs', versions.harmless, (server) => server.release('web', versions.hanging)],
  ['a workload that may call it crashes', versions.harmless, (server) => server.release('search', versions.crashing)],
])('the silence of a route is not blamed on a release if %s', async (_, version, disturb) => {
  const server = await startReleaseServer();
  server.release('cart', version);
  disturb(server);
  if (version === versions.harmless) server.stopTraffic('cart');
  const release = await server.waitForVerdict('cart');
  expect(describeVerdict(release)).toMatch(/^Not measured: requests .* have stopped .*no request to \/items/);
  expect((await server.incidents()).filter(({ workload }) => workload === 'cart')).toEqual([]);
});

test('the release of a workload that has been idle for some minutes is not worse', async () => {
  const server = await startReleaseServer();
  server.stopTraffic('cart');
  await server.run(200);
  server.release('cart', versions.harmless);
  expect([(await server.waitForVerdict('cart')).verdict, await server.incidents()]).toEqual(['not_measured', []]);
});

test('the alert resolves ten minutes after the last failure if the next release cannot be measured', async () => {
  const server = await startReleaseServer();
  server.release('cart', versions.failing);
  await server.waitForVerdict('cart');
  server.release('cart', versions.harmless);
  server.stopSource();
  const findResolution = async () => (await server.listReleases()).at(-1)?.resolvedAt;
  const replacedAt = server.now();
  expect(secondsBetween(replacedAt, await server.runUntil('the resolution', findResolution))).toBeGreaterThan(540);
});

test('a caller that already failed, and rejections that are usual, do not count against a release', async () => {
  const server = await startReleaseServer();
  server.fail('web', 0.5);
  server.scan('cart', 4);
  server.advance(400);
  await server.tick();
  server.release('cart', versions.harmless);
  expect(await server.waitForVerdict('cart')).toMatchObject({ verdict: 'healthy' });
});

test('a release is worse if its failures outlast a short disturbance', async () => {
  const server = await startReleaseServer();
  server.release('cart', versions.failing);
  server.fail('db', 0.5);
  await server.run(25);
  server.fail('db', 0);
  expect(await server.waitForVerdict('cart')).toMatchObject({ verdict: 'worse', reason: 'requests' });
});

test('a release that crashes is worse while the metrics cannot be read', async () => {
  const server = await startReleaseServer();
  server.stopSource();
  server.release('cart', versions.crashing);
  expect(await server.waitForVerdict('cart')).toMatchObject({ verdict: 'worse', reason: 'rollout' });
});

test('an edit that no pod has loaded does not inherit the failures of a release that is worse', async () => {
  const server = await startReleaseServer();
  server.release('cart', versions.failing);
  const { at } = await server.waitForVerdict('cart');
  await server.run(60);
  server.edit('ConfigMap', 'cart-config', '/data/MODE', 'authorize');
  expect(await server.waitForVerdict('cart', at)).toMatchObject({ verdict: 'not_measured', reason: 'not_loaded' });
  expect(await server.incidents()).toMatchObject([{ alerts: 1 }]);
});

test('an edit of a ConfigMap is not healthy until pods have loaded it, and scaling is no release', async () => {
  const server = await startReleaseServer();
  server.edit('ConfigMap', 'cart-config', '/data/MODE', 'authorize');
  server.edit('Deployment', 'search', '/spec/replicas', 3);
  const { at } = await server.waitForVerdict('cart');
  expect(await server.listReleases()).toMatchObject([{ verdict: 'not_measured', reason: 'not_loaded' }]);

  server.edit('ConfigMap', 'cart-config', '/data/MODE', 'hold');
  server.release('cart', versions.harmless);
  expect(await server.waitForVerdict('cart', at)).toMatchObject({ verdict: 'healthy', changes: { length: 2 } });
});

test('a later release supersedes a pending one, and is compared with the time before both', async () => {
  const server = await startReleaseServer();
  server.release('cart', versions.slow);
  await server.run(100);
  const since = server.now();
  server.advance(1);
  server.release('cart', '3.0.1');
  await server.run(20);
  // The history has not been read by its schedule yet.
  expect(await server.listReleases()).toMatchObject([{ verdict: 'pending' }, { reason: 'superseded' }]);
  expect(await server.waitForVerdict('cart', since)).toMatchObject({
    verdict: 'worse',
    requests: { before: { failed: 0 } },
  });
});

test('many releases at once share their reads within a budget, and do not disturb each other', async () => {
  const names = Array.from({ length: 50 }, (_, index) => `app${index}`);
  const server = await startReleaseServer({ moreWorkloads: names });
  await server.run(60);
  expect(server.reads).toEqual([]);
  for (const [index, name] of names.entries()) server.release(name, index < 3 ? versions.failing : versions.harmless);
  await server.runUntil('the releases', async () => (await server.listReleases())[0]);
  const count = (prefix: string) => server.reads.filter((read) => read.startsWith(prefix)).length;
  expect(new Set(server.reads.filter((read) => read.startsWith('count app'))).size).toBe(40);
  // The second list is that of the system pods, which are controls.
  expect(count('list Pod')).toBe(2);

  const isJudged = async () => (await server.listReleases()).every(({ verdict }) => verdict !== 'pending') || undefined;
  await server.runUntil('all verdicts', isJudged, 120);
  const { worse = [], healthy = [] } = Object.groupBy(await server.listReleases(), ({ verdict }) => verdict);
  expect([worse.map(({ resource }) => resource.name).sort(), healthy.length]).toEqual([names.slice(0, 3), 47]);
  expect(count('count') / names.length).toBeLessThanOrEqual(8);
  expect(count('list Pod')).toBeLessThanOrEqual(25);
}, 60_000);

test('a waiting pipeline gets the release that it has just made, and never the previous one', async () => {
  const server = await startReleaseServer();
  server.release('cart', versions.harmless);
  const previous = await server.waitForVerdict('cart');
  server.release('cart', versions.failing);
  const query = { ...history, resource: { ...toWorkload('cart'), kind: 'Workload' }, since: server.now() };
  expect(await findAwaitedRelease(server.ports, query)).toEqual({ is: 'reading' });
  await server.tick();
  expect(await findAwaitedRelease(server.ports, query)).toMatchObject({ is: 'read', release: { verdict: 'pending' } });
  await server.waitForVerdict('cart', previous.at);
  expect(await findAwaitedRelease(server.ports, query)).toMatchObject({
    release: { verdict: 'worse', incident: (await server.incident()).id, verification: { isRelease: true } },
  });
});

test('with the setting off, releases cost no read', async () => {
  const server = await startReleaseServer({
    config: (config) => ({ ...config, history: { ...config.history, releases: { enabled: false } } }),
  });
  server.release('cart', versions.crashing);
  await server.run(180);
  expect([await server.listReleases(), await server.incidents(), server.reads]).toEqual([[], [], []]);
});

test.each([
  [versions.failing, 'worse', 90, true],
  [versions.harmless, 'healthy', 120, false],
])(
  'with one invocation a minute, %s is %s within %d seconds, and only a failure keeps the function waiting',
  async (version, verdict, maxSeconds, waits) => {
    captureLogs();
    const server = await startReleaseServer();
    let sleptSeconds = 0;
    async function sleep(seconds: number) {
      sleptSeconds += seconds;
      server.advance(seconds);
    }
    const ports = Object.entries({ ...server.ports, timer: { sleep } });
    const factories = Object.fromEntries(ports.map(([name, port]) => [name, () => port]));
    const handler = createRecorderHandler(recordChanges, factories as never, { MENDGATE_TENANT: history.tenant });
    server.release('cart', version);
    const releasedAt = server.now();
    for (const seconds of [50, 110]) {
      server.advance(seconds - secondsBetween(releasedAt, server.now()));
      await handler({ tenant: history.tenant, only: history.cluster });
    }
    const [release] = await server.listReleases();
    expect([release?.verdict, sleptSeconds > 0]).toEqual([verdict, waits]);
    expect(secondsBetween(releasedAt, release?.decidedAt ?? '')).toBeLessThanOrEqual(maxSeconds);
  },
);
