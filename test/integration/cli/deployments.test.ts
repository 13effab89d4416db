// @module-tag slow
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { loadTasks } from '../../../src/core/releases/records.ts';
import { createTempDir, expectCliError, mendgate } from '../../support/process/run-cli.ts';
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
    /** Waits for the verdict on `cart`. Its release is made some seconds after the command has asked for a read. */
    async waitForDelayed(seconds: number, release: () => void) {
      const requests = vi.spyOn(globalThis, 'fetch');
      onTestFinished(() => requests.mockRestore());
      let hasEnded = false;
      const result = run(...waitForCart, '--release-timeout', '86400').finally(() => {
        hasEnded = true;
      });
      await expect.poll(isAwaited, { timeout: 30_000 }).toBe(true);
      await server.tick();
      // After the second request from now on, the command has had the answer to one that was sent after the read.
      requests.mockClear();
      await expect.poll(() => requests.mock.calls.length, { timeout: 30_000 }).toBeGreaterThan(1);
      await server.run(seconds);
      release();
      await expect.poll(() => server.tick().then(() => hasEnded), { timeout: 90_000 }).toBe(true);
      return result;
    },
  };
}

/** Makes Git report a commit as that of the checkout. */
function checkOut(commit: string): void {
  const directory = createTempDir();
  for (const name of ['objects', 'refs']) mkdirSync(join(directory, name));
  writeFileSync(join(directory, 'HEAD'), commit);
  vi.stubEnv('GIT_DIR', directory);
  onTestFinished(() => void vi.unstubAllEnvs());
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

const commits = { previous: 'a'.repeat(40), own: 'b'.repeat(40) };

test.for([
  ['Argo CD applies it after the verdict on the previous one', 100, commits],
  ['another tool applies it while the previous one is pending', 0, undefined],
] as const)('a pipeline gets the verdict on its own release if %s', async ([, seconds, commit]) => {
  const { server, waitForDelayed } = await setUp();
  checkOut(commits.own);
  server.release('cart', versions.harmless, commit?.previous);
  server.advance(10);
  const result = await waitForDelayed(seconds, () => server.release('cart', versions.failing, commit?.own));
  expect(result).toMatchObject({ code: 1, stdout: expect.stringContaining('Worse') });
});

test('a faulty release does not pass because a ConfigMap is edited before its verdict', async () => {
  const { server, run } = await setUp();
  const startedAt = server.now();
  server.release('cart', versions.failing);
  const requests = vi.spyOn(globalThis, 'fetch');
  onTestFinished(() => requests.mockRestore());
  await server.run(20);
  let code: number | undefined;
  void run(...waitForCart, '--since', startedAt).then((result) => ({ code } = result));
  await expect.poll(() => requests.mock.calls.length, { timeout: 30_000 }).toBeGreaterThan(1);
  await server.tick();
  const isMeasuring = () => requests.mock.calls.some(([url]) => String(url).includes('/releases/'));
  await expect.poll(isMeasuring, { timeout: 30_000 }).toBe(true);
  server.edit('ConfigMap', 'cart-config', '/data/MODE', 'hold');
  await expect.poll(() => server.tick().then(() => code), { timeout: 90_000 }).toBe(1);
  expect(await server.listReleases()).toMatchObject([{ verdict: 'worse' }, { reason: 'superseded' }]);
});

test('a release that Argo CD has already applied is known by its commit', async () => {
  const { server, wait } = await setUp();
  checkOut(commits.own);
  server.release('cart', versions.harmless, commits.own);
  await server.waitForVerdict('cart');
  expect(await wait(5, ...waitForCart, '--release-timeout', '0')).toMatchObject({ code: 0 });
});

test('the sentence of a verdict has the counts of its table, also after strays and while measuring goes on', async () => {
  const { server, run } = await setUp();
  server.fail('cart', 0.25);
  server.advance(4);
  server.fail('cart', 0);
  await server.run(60);
  server.release('cart', versions.failing);
  const { id: worse, at } = await server.waitForVerdict('cart');
  await server.run(60);
  server.release('cart', versions.harmless);
  const { id: healthy } = await server.waitForVerdict('cart', at);
  for (const id of [worse, healthy]) {
    const text = (await run('deployments', 'show', id)).stdout.replaceAll(/\s+/g, ' ').replaceAll('none of', '0 of');
    const [, after, before] = /: ([^:]+) failed or were slow, against (.+?) before/.exec(text) ?? [];
    expect(text).toContain(`: ${before} failed → ${after} failed`);
  }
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
  const { run, wait } = await setUp();
  const misspelt = await wait(5, 'deployments', 'wait', 'crat', '-n', 'shop', '--release-timeout', '0');
  expect(misspelt).toMatchObject({ code: 2, stderr: expect.stringContaining('crat was not found') });
  expectCliError(await run(...waitForCart, '--cluster', 'elsewhere'), 2, /elsewhere/);
  expectCliError(await run('deployments', 'report', 'cart', 'v2', '-n', 'shop', '--cluster', 'x', '--wait'), 2, /x/);
  expectCliError(await run('deployments', 'wait', 'cart', '--lambda'), 2, /no AWS Region/);
  expectCliError(await run('deployments', 'wait', 'cart'), 2, /not clear what cart is/);
  const late = await run(...waitForCart, '--timeout', '0');
  expect(late).toMatchObject({ code: 3, stderr: expect.stringContaining('has not been read') });
});
