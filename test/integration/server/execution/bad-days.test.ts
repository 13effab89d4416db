// @module-tag slow
// Verifies a fix of `cart` with the default recovery settings, while requests or their sources fail.

import { expect, test } from 'vitest';
import { resolvePayload } from '../../../../src/adapters/demo/alerts.ts';
import { type Scenario, scenarios } from '../../../../src/adapters/demo/scenarios.ts';
import { readDefaultConfig } from '../../../../src/adapters/filesystem/default-config.ts';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import { addSeconds, secondsBetween, toMillis } from '../../../../src/contracts/common/time.ts';
import type { Cluster } from '../../../../src/core/platform/ports/cluster.ts';
import type { EvidenceClient } from '../../../../src/core/platform/ports/evidence-sources.ts';
import { countSeconds, createRequestCounter } from '../../../support/builders/request-counter.ts';
import { buildAlertmanagerPayload, startTestServer } from '../../../support/server/http.ts';
import { defaultConfigDir, findPendingApproval } from '../../../support/server/test-server.ts';

/** Seconds count from the approval. `isFixed` is true from when the new pods of `cart` are ready. */
type Script<T> = (second: number, isFixed: boolean) => T;
interface Day {
  scenario?: Scenario;
  /** The status of the request that a workload logs each second, or 0 for none. */
  statuses?: Record<string, Script<number>>;
  /** The share of the requests to `cart` that fail, as the metrics source counts them. */
  failedShare?: Script<number>;
  isSourceDown?: Script<boolean>;
  /** The second of the source's last sample. */
  staleSince?: number;
  /** When a second alert resolves, which arrives between the diagnosis and the approval. */
  lateAlertUntil?: number;
}

const { recovery } = readDefaultConfig(defaultConfigDir, defaultConfigDir).config;
const approvedAt = '2026-03-01T08:02:00.000Z';
const lateAlert = buildAlertmanagerPayload({
  alertname: 'Unhealthy',
  cluster: 'demo',
  namespace: 'shop',
  deployment: 'cart',
});
const toSecond = (time: string) => Math.floor(secondsBetween(approvedAt, time));
const listSeconds = (from: number, to: number) => Array.from({ length: to - from }, (_, index) => from + index + 1);
const toLine = (second: number, status: number) =>
  `${addSeconds(approvedAt, second).replace('Z', '000000Z')} ${JSON.stringify({ method: 'GET', path: '/cart', status })}\n`;

/** Approves the first plan, resolves the pod alert once the pods are ready, and runs until a given second. */
async function runDay(lastSecond: number, day: Day) {
  const { scenario = scenarios['demo-memory'], statuses = {}, failedShare, isSourceDown, staleSince = Infinity } = day;
  let fixedAt = Infinity;
  const getSecond = (): number => toSecond(server.now());
  const play = <T>(script: Script<T>, second: number) => script(second, second >= fixedAt);
  const withLogs = (cluster: Cluster): Cluster => ({
    ...cluster,
    async logs(query) {
      const script = statuses[query.pod.split('-')[0] ?? ''];
      if (script === undefined) return cluster.logs(query);
      const { sinceSeconds = 600, untilSeconds = 0 } = query.period ?? {};
      const seconds = listSeconds(getSecond() - sinceSeconds, getSecond() - untilSeconds).slice(-query.lines);
      return seconds.map((second) => (play(script, second) ? toLine(second, play(script, second)) : '')).join('');
    },
  });
  const createSource = (script: Script<number>): EvidenceClient => ({
    name: 'shop-metrics',
    type: 'prometheus',
    countRequests: createRequestCounter((from, to, workload) => {
      if (isSourceDown && play(isSourceDown, getSecond()))
        throw new MendgateError('Unavailable', 'timed out', 'Try again.');
      const start = toMillis(approvedAt) / 1000;
      if (workload !== 'cart' || to - start > staleSince) return undefined;
      return countSeconds(from, to, (second) => [10, play(script, second + 1 - start)]);
    }),
  });
  const server = await startTestServer({
    scenario,
    usersWithEmail: ['bob'],
    config: (config) => ({ ...config, recovery }),
    wrapPorts: (ports) => ({
      ...ports,
      ...(failedShare && { evidence: { open: async () => [createSource(failedShare)] } }),
      clusters: { ...ports.clusters, open: async (...args) => withLogs(await ports.clusters.open(...args)) },
    }),
  });
  const alert = server.alertPayload();
  await server.deliver(alert);
  const request = await server.until('a plan', () => findPendingApproval(server));
  if (day.lateAlertUntil) await server.deliver(lateAlert).then(() => server.drain());
  server.advance(secondsBetween(server.now(), approvedAt));
  await server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash: request.planHash } });
  await server.untilApplied();

  const emails: { second: number; subject: string; text: string }[] = [];
  for (server.mailbox.length = 0; getSecond() < lastSecond; server.advance(1)) {
    if (fixedAt === Infinity && (await isCartReady(server.demo.cluster('reader')))) {
      fixedAt = getSecond();
      await server.deliver(resolvePayload(alert, server.now()));
    }
    if (getSecond() === day.lateAlertUntil) await server.deliver(resolvePayload(lateAlert, server.now()));
    await server.drain();
    emails.push(...server.mailbox.splice(0).map(({ subject, text }) => ({ second: getSecond(), subject, text })));
  }
  const log = await server.log(request.incident);
  const rollback = log.find(({ event }) => event === 'rolled_back');
  const verdicts = log.filter(({ event }) => event === 'verification_completed').map(({ detail }) => detail.verdict);
  expect(server.errors).toEqual([]);
  const { status, investigation } = await server.incident();
  const rolledBackAt = rollback && toSecond(rollback.at);
  return { fixedAt, rolledBackAt, emails, verdicts, status, investigation, writes: server.appliedCount() };
}

async function isCartReady(cluster: Cluster): Promise<boolean> {
  const cart = await cluster.get({ kind: 'Deployment', namespace: 'shop', name: 'cart' });
  const { replicas, updatedReplicas, readyReplicas } = (cart?.status ?? {}) as Record<string, unknown>;
  return updatedReplicas === replicas && readyReplicas === replicas && Boolean(replicas);
}

test('a short overload does not bring a faulty release back', async () => {
  const { workloads, ...rest } = scenarios['demo-revision'];
  const spec = { strategy: { type: 'Recreate' } };
  const overload = (second: number) => (second >= 25 && second < 55 ? 503 : 200);
  const day = await runDay(300, {
    scenario: { ...rest, workloads: workloads.map((workload) => ({ ...workload, spec })) },
    statuses: {
      web: (second, isFixed) => (!isFixed && second > -1020 && second % 3 === 0 ? 502 : overload(second)),
      search: overload,
    },
  });
  expect(day).toMatchObject({ verdicts: ['unverified', 'recovered'], status: 'recovered', writes: 1 });
});

test('a source that times out withholds the recovery, and is named', async () => {
  const day = await runDay(300, { failedShare: () => 0.7, isSourceDown: (second) => second >= 0 && second < 180 });
  expect(day).toMatchObject({ verdicts: ['unverified', 'still_failing'], writes: 1 });
  expect(day.emails[0]?.text).toMatch(/cannot be read.*shop-metrics/);
  expect(day.status).toBe('escalated');
});

test('an alert that cannot resolve while its source is down does not end the measuring', async () => {
  const isSourceDown = (second: number) => second >= 10 && second < 180;
  const day = await runDay(330, { failedShare: (_, isFixed) => (isFixed ? 0 : 1), isSourceDown, lateAlertUntil: 230 });
  expect(day).toMatchObject({ verdicts: ['unverified', 'recovered'], status: 'recovered' });
});

test('a fix that turns out to have helped only in part is followed by a new diagnosis', async () => {
  const isSourceDown = (second: number) => second >= 10 && second < 180;
  const day = await runDay(400, { failedShare: (_, isFixed) => (isFixed ? 0.3 : 1), isSourceDown });
  expect(day).toMatchObject({
    verdicts: ['unverified', 'still_failing'],
    investigation: expect.anything(),
    status: 'escalated',
  });
});

test('a fix that breaks every request is rolled back within about a minute', async () => {
  const { fixedAt, rolledBackAt, emails } = await runDay(90, { failedShare: (_, isFixed) => (isFixed ? 1 : 0) });
  expect(emails[0]?.text).toMatch(/rolled back.*100\s%\sof\sthe\scounted\srequests/s);
  expect(rolledBackAt).toBeLessThanOrEqual(fixedAt + 65);
});

test.each([0, 20, 40])('bursts of failures that go on are no recovery, if shifted by %i seconds', async (shift) => {
  const web = (second: number) => (second > -700 && (second + 700 + shift) % 70 < 20 ? 502 : 200);
  expect(await runDay(400, { statuses: { web } })).toMatchObject({ verdicts: ['still_failing'], writes: 1 });
});

test.each<[string, Day, RegExp]>([
  ['the source went stale before the fix', { failedShare: () => 0, staleSince: -900 }, /no longer reported/],
  ['the caller now rejects every request', { statuses: { web: (_, isFixed) => (isFixed ? 404 : 200) } }, /status\s404/],
  ['the caller falls silent', { statuses: { web: (_, isFixed) => (isFixed ? 0 : 200) } }, /no\slonger\slogs/],
])('a human is told within three minutes if %s', async (_, day, message) => {
  const { verdicts, emails, writes } = await runDay(180, day);
  expect({ verdicts, writes }).toEqual({ verdicts: ['unverified'], writes: 1 });
  expect(emails[0]?.text).toMatch(message);
});

test('a fix that makes an old outage worse is rolled back', async () => {
  const day = await runDay(90, { statuses: { web: (second, isFixed) => (isFixed || second % 3 === 0 ? 502 : 200) } });
  expect([day.verdicts[0], day.writes]).toEqual(['worse', 2]);
});
