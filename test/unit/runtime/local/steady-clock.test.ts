// @module-tag slow
import { expect, onTestFinished, test } from 'vitest';
import { openDatabase } from '../../../../src/adapters/store/sqlite/database.ts';
import { addSeconds, secondsBetween, toMillis } from '../../../../src/contracts/common/time.ts';
import { openSteadyClock } from '../../../../src/runtime/local/clock/steady-clock.ts';
import { startReviewServer } from '../../../support/server/reviews.ts';

const [hour, day, year] = [3600, 86_400, 365 * 86_400];
const start = '2026-03-01T08:00:00.000Z';

function createHost(at = start) {
  let [wall, monotonic] = [toMillis(at), 0];
  return {
    wall: () => wall,
    monotonic: () => monotonic,
    step(seconds: number) {
      wall += seconds * 1000;
    },
    pass(seconds: number) {
      wall += seconds * 1000;
      monotonic += seconds * 1000;
    },
  };
}

function setUp() {
  const database = openDatabase(':memory:');
  onTestFinished(() => database.close());
  const host = createHost();
  const clock = openSteadyClock(database, host);
  return { database, host, clock, elapsed: () => secondsBetween(start, clock.now()) };
}

test('keeps going after a step back, warns once, and meets the host again', () => {
  const { host, clock, elapsed } = setUp();
  host.step(-hour);
  host.pass(100);
  expect(elapsed()).toBe(90);
  expect([clock.sync(), clock.sync()]).toEqual([expect.stringContaining('stepped back'), undefined]);
  host.pass(10 * hour);
  expect(clock.now()).toBe(clock.readHostTime?.());
});

test('does not go back across a restart', () => {
  const { database, host, clock } = setUp();
  clock.sync();
  host.step(-hour);
  expect(openSteadyClock(database, host).now()).toBe(start);
});

test('follows the host at once after a suspend', () => {
  const { host, elapsed } = setUp();
  host.step(3 * day);
  expect(elapsed()).toBe(3 * day);
});

test('ignores a year that the host soon takes back, and follows one that lasts', () => {
  const { host, elapsed } = setUp();
  host.step(year);
  host.pass(600);
  expect(elapsed()).toBe(600);
  host.step(-year);
  expect(elapsed()).toBe(600);
  host.step(year);
  expect(elapsed()).toBe(600);
  host.pass(hour);
  expect(elapsed()).toBe(year + 600 + hour);
});

/** Starts a server, and steps its time as its clock would after the host's has stepped. */
async function startSteppingServer() {
  const server = await startReviewServer();
  const host = createHost(server.now());
  const clock = openSteadyClock(server.database, host);
  const create = async (days: number) =>
    (await server.post('tokens', { name: 'ci', scopes: ['read'], days })).body.token;
  return {
    server,
    create,
    read: async (token: unknown) =>
      (await server.send('GET', '/api/v1/incidents', { headers: { authorization: `Bearer ${token}` } })).status,
    step(seconds: number) {
      host.pass(secondsBetween(clock.now(), server.now()));
      host.step(seconds);
      clock.sync();
      server.advance(secondsBetween(server.now(), clock.now()));
    },
  };
}

test.for([3 * hour, year])('expires a request after its usual time despite a step back of %i s', async (seconds) => {
  const { server, step } = await startSteppingServer();
  const { expiresAt } = await server.openApprovalRequest();
  step(-seconds);
  await server.pass(secondsBetween(server.now(), expiresAt) - seconds - 10);
  expect((await server.incident()).status).toBe('waiting');
  await server.pass(120);
  expect((await server.incident()).status).toBe('escalated');
});

test('keeps an expired token expired and a valid one valid, through a large step back and its correction', async () => {
  const { server, create, read, step } = await startSteppingServer();
  const tokens = [await create(1), await create(10)];
  server.advance(2 * day);
  for (const seconds of [-year, year]) {
    step(seconds);
    expect(await Promise.all(tokens.map(read))).toEqual([401, 200]);
  }
});

test('continues a workflow when the clock steps back between two of its states', async () => {
  for (let jobs = 0; jobs < 6; jobs++) {
    const { server, step } = await startSteppingServer();
    await server.approve(await server.openApprovalRequest(), 'ada');
    for (let job = 0; job < jobs; job++) await server.worker.due()[0]?.run();
    step(-year);
    await server.pass(60);
    const log = await server.log((await server.incident()).id);
    // After such a step, the crash is in the future, so the check may wait for it to show again.
    expect(log.map(({ event }) => event).join(), `after ${jobs} jobs`).toMatch(
      /preconditions_revalidated|execution_blocked/,
    );
  }
});

test('does not start a scheduled plan before its date after a large step back', async () => {
  const { server, step } = await startSteppingServer();
  const request = await server.openApprovalRequest();
  const runAt = addSeconds(server.now(), 600);
  await server.approve(request, 'ada', { runAt });
  await server.drain();
  step(-3 * hour);
  await server.until('the change', async () => server.appliedCount() || undefined);
  expect(server.now()).toBe(runAt);
});
