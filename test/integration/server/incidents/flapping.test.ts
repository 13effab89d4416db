// @module-tag slow
import { describe, expect, test } from 'vitest';
import { addSeconds, secondsBetween } from '../../../../src/contracts/common/time.ts';
import { setUpSlack } from '../../../support/server/channels.ts';
import { cart, startLifecycleServer, unexplained } from '../../../support/server/lifecycle.ts';

const minutesPerDay = 1440;
/** An alert on the namespace of the demo, in which `seed` can add a cause later. */
const shopErrors = { ...cart, alertname: 'HighErrorRate' };

/** Starts a server with one email recipient and one Slack channel. `heals` removes the fault while the alert is resolved. */
async function start(labels: Record<string, string>, { heals = false, isHealthy = false } = {}) {
  const server = await startLifecycleServer(isHealthy ? { scenario: 'demo-healthy' } : {});
  const slack = await setUpSlack(server);
  /** Runs all workflows, and the sweep every few minutes. */
  async function pass(minutes: number, stepSeconds = 300): Promise<void> {
    const end = addSeconds(server.now(), minutes * 60);
    while (server.now() < end) {
      const isBusy = (await server.incidents()).some(({ status }) => status === 'open');
      await server.pass(Math.min(isBusy ? 20 : stepSeconds, secondsBetween(server.now(), end)));
    }
  }
  async function flap(on: number, off: number, minutes: number): Promise<void> {
    for (let passed = 0; passed < minutes; passed += on + off) {
      if (heals) server.demo.seed('demo-memory');
      await server.fire(labels);
      await pass(on);
      if (heals) server.demo.seed('demo-healthy');
      await server.resolve(labels);
      await pass(off, Math.max(300, off * 10));
    }
  }
  async function count() {
    const incidents = await server.incidents();
    return {
      incidents: incidents.length,
      investigations: incidents.reduce((sum, { investigation }) => sum + (investigation?.number ?? 1), 0),
      emails: server.mailbox.length,
      posts: slack.bodies('/chat.postMessage').length,
    };
  }
  return { server, pass, flap, count };
}

test.each([
  { on: 5, off: 5, cause: 'no cause', labels: unexplained, investigations: 2, emails: 3, posts: 3 },
  { on: 5, off: 35, cause: 'no cause', labels: unexplained, investigations: 2, emails: 3, posts: 3 },
  { on: 5, off: 65, cause: 'no cause', labels: unexplained, investigations: 2, emails: 3, posts: 3 },
  { on: 5, off: 475, cause: 'no cause', labels: unexplained, investigations: 3, emails: 5, posts: 5 },
  { on: 10, off: 10, cause: 'a plan', labels: cart, investigations: 1, emails: 3, posts: 3 },
  {
    on: 10,
    off: 50,
    cause: 'a fault that comes and goes',
    labels: cart,
    heals: true,
    investigations: 2,
    emails: 5,
    posts: 5,
  },
])(
  'a day of $on minutes on and $off off with $cause is one incident with $emails emails and $posts posts',
  async ({ on, off, labels, heals = false, investigations, emails, posts }) => {
    const { flap, count } = await start(labels, { heals });
    await flap(on, off, minutesPerDay);
    expect(await count()).toEqual({ incidents: 1, investigations, emails, posts });
  },
);

test('an alert that flaps for nine days is reported after one, two and four more days', async () => {
  const { server, flap } = await start(unexplained);
  await flap(5, 235, 9 * minutesPerDay);
  const { openedAt, refiredAt = [] } = await server.incident();
  expect(refiredAt.map((at) => Math.floor(secondsBetween(openedAt, at) / 86_400))).toEqual([1, 3, 7]);
  expect(server.mailbox).toHaveLength(6);
  expect(server.mailbox.at(-1)?.text).toContain('keeps resolving and firing again');
});

describe('while an alert is flapping', () => {
  type Context = Awaited<ReturnType<typeof start>>;
  async function startFlapping(): Promise<Context> {
    const context = await start(shopErrors, { isHealthy: true });
    await context.flap(5, 5, 40);
    expect(await context.server.incident()).toMatchObject({ status: 'escalated', flapping: true });
    return context;
  }

  test.each<[string, number, (server: Context['server']) => Promise<unknown>]>([
    ['a new alert', 2, (server) => server.fire({ ...shopErrors, alertname: 'Slow' })],
    ['a higher severity', 2, (server) => server.fire({ ...shopErrors, severity: 'critical' })],
    [
      'a changed diagnosis',
      2,
      (server) => Promise.resolve(server.demo.seed('demo-memory')).then(() => server.fire(shopErrors)),
    ],
    ['an alert that stays', 17, (server) => server.fire(shopErrors)],
  ])('%s reaches users within %i minutes', async (_, minutes, change) => {
    const { server, pass, count } = await startFlapping();
    const before = await count();
    await change(server);
    await pass(minutes, 60);
    expect(await count()).toEqual({
      incidents: 1,
      investigations: before.investigations + 1,
      emails: before.emails + 1,
      posts: before.posts + 1,
    });
  });

  test("a user's request starts an investigation at once", async () => {
    const { server } = await startFlapping();
    await server.command((await server.incident()).id, 'investigate');
    expect(await server.incident()).toMatchObject({ status: 'open', investigation: { number: 3 } });
  });

  test('its incident closes once it stays resolved, and a return after two weeks opens another', async () => {
    const { server, pass } = await startFlapping();
    await pass(20);
    expect((await server.incident()).status).toBe('escalated');
    await pass(10);
    expect(await server.incident()).toMatchObject({ status: 'closed', closedAs: 'resolved' });
    server.age(14 * 86_400);
    await server.fire(shopErrors);
    expect(await server.incidents()).toHaveLength(2);
  });
});

test('an alert that returns a day later reopens its incident with its new start, unless a new alert came first', async () => {
  const { server, flap } = await start(unexplained);
  await flap(5, minutesPerDay, 1);
  await server.fire(unexplained);
  const { id } = await server.incident();
  expect((await server.get(`incidents/${id}`)).alerts).toMatchObject([{ alert: { startedAt: server.now() } }]);

  await flap(5, minutesPerDay, 1);
  await server.fire({ ...unexplained, alertname: 'Slow' });
  await server.fire(unexplained);
  const incidents = await server.incidents();
  expect(incidents.filter(({ status }) => status !== 'closed')).toMatchObject([{ title: 'Slow', alerts: 2 }]);
});
