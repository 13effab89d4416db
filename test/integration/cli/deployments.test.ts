// @module-tag slow
import { expect, test } from 'vitest';
import { loadTasks } from '../../../src/core/releases/records.ts';
import { expectCliError, mendgate } from '../../support/process/run-cli.ts';
import { history, type ReleaseServerOptions, startReleaseServer, versions } from '../../support/server/releases.ts';
import { administer } from '../../support/server/tenancy.ts';

const waitForCart = ['deployments', 'wait', 'cart', '-n', 'shop'];

async function setUp(options?: ReleaseServerOptions) {
  const server = await startReleaseServer(options);
  const { token } = await administer(server, 'POST', '/tokens', { name: 'ci', scopes: ['deployments'] });
  const run = (...args: string[]) => mendgate(...args, '--server', server.address, '--token', String(token));
  const isAwaited = async () => (await loadTasks(server.ports.store, history)).reads.some(({ value }) => !value.readAt);
  return {
    server,
    run,
    /** Runs a command that waits, and the recorder for some seconds once the command has asked for a read. */
    async wait(seconds: number, ...args: string[]) {
      server.advance(1);
      const result = run(...args);
      await expect.poll(isAwaited, { timeout: 30_000 }).toBe(true);
      await server.run(seconds);
      return result;
    },
  };
}

test('a pipeline gets the verdict on its own release, and never that on the previous one', async () => {
  const { server, run, wait } = await setUp();
  const startedAt = server.now();
  server.release('cart', versions.harmless);
  const healthy = await wait(150, ...waitForCart);
  expect(healthy).toMatchObject({ code: 0, stdout: expect.stringMatching(/Healthy: none of \d+ requests failed/) });

  const unchanged = await wait(5, ...waitForCart, '--release-timeout', '0');
  expect(unchanged).toMatchObject({ code: 5, stdout: expect.stringContaining('There is no new release') });
  expect(await wait(5, ...waitForCart, '--since', startedAt)).toMatchObject({ code: 0 });
  expect(await wait(5, ...waitForCart, '--since', server.now(), '--release-timeout', '0')).toMatchObject({ code: 5 });

  server.release('cart', versions.failing);
  const worse = await wait(150, 'deployments', 'report', 'cart', 'v2', '-n', 'shop', '--wait', '--format', 'json');
  const { release } = JSON.parse(worse.stdout);
  expect({ code: worse.code, ...release }).toMatchObject({ code: 1, verdict: 'worse' });

  const { stdout } = await run('deployments', 'show', release.id);
  expect(stdout).toMatch(/Measured +Counted requests to [^→]+→\s+20\s%\sof\s\d+\srequests\sfailed/);
  expect(stdout).toMatch(/Incident +\w+/);
  expect((await run('deployments', 'list', '-n', 'shop')).stdout).toMatch(/cart +Worse: .*\n.*cart +Healthy: /);
  expect((await run('incidents', 'changes', '-n', 'shop')).stdout).toMatch(/release\sworse.*release\shealthy/s);
});

test('a release that appears later is waited for, and one without metrics has its own exit code', async () => {
  const { server, wait } = await setUp({ rate: null });
  const waiting = wait(5, ...waitForCart);
  async function isAwaitedAgain() {
    const [task] = (await loadTasks(server.ports.store, history)).reads;
    if (task?.value.readAt) server.advance(1);
    return task !== undefined && task.rev > 1 && !task.value.readAt;
  }
  await expect.poll(isAwaitedAgain, { timeout: 30_000 }).toBe(true);
  server.release('cart', versions.harmless);
  await server.run(200);
  expect(await waiting).toMatchObject({ code: 4, stdout: expect.stringContaining('Not measured') });
});

test('neither a refusal nor a timeout has the exit code of a verdict', async () => {
  const { run } = await setUp();
  expectCliError(await run(...waitForCart, '--cluster', 'elsewhere'), 2, /elsewhere/);
  expectCliError(await run('deployments', 'report', 'cart', 'v2', '-n', 'shop', '--cluster', 'x', '--wait'), 2, /x/);
  expectCliError(await run('deployments', 'wait', 'cart', '--lambda'), 2, /no AWS Region/);
  expectCliError(await run('deployments', 'wait', 'cart'), 2, /not clear what cart is/);
  const late = await run(...waitForCart, '--timeout', '0');
  expect(late).toMatchObject({ code: 3, stderr: expect.stringContaining('has not been read') });
});
