// @module-tag slow
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { createTempDir, expectCliError, mendgate } from '../../support/process/run-cli.ts';
import { type TestServerOptions, tokenFor } from '../../support/server/test-server.ts';
import { inAssistantMode, startUserStepServer } from '../../support/server/user-steps.ts';

/** A command starts in the first column, so that it can be copied. */
const command = /^kubectl .*patch deployment.*128Mi/ms;

async function start(options?: TestServerOptions) {
  const server = await startUserStepServer(options);
  const request = await server.openApprovalRequest();
  const run = (...args: string[]) => mendgate('--server', server.address, '--token', tokenFor('ada'), ...args);
  return { server, request, run };
}

test('shows the command of a suggested fix, and records who ran it and what it printed', async () => {
  const { server, request, run } = await start();
  const { code, incident } = request;
  expect((await run('approvals', 'list')).stdout).toMatch(/Routine.*suggested fix, not applied/);
  const screen = (await run('incidents', 'show', incident)).stdout;
  expect(screen).toMatch(command);
  expect(screen).toContain('waiting: suggested fix, not applied');
  expect(screen).not.toContain('Measured');
  const { stdout } = await run('approvals', 'show', code);
  expect(stdout).toMatch(/Run this yourself.*^kubectl .*To undo it:.*^kubectl .*I ran it: .* approvals ran/ms);
  expectCliError(await run('approve', code, '--yes'), 1, /nothing to approve/);
  expect((await run('approvals', 'ran', incident)).stderr).toContain(`with its code, ${code}`);

  await server.runSteps(request);
  const file = join(createTempDir(), 'output');
  writeFileSync(file, 'deployment.apps/cart patched\n');
  expect((await run('approvals', 'ran', code, '--output', file)).stdout).toContain('checking the result');
  await server.untilEnded();
  const ended = (await run('incidents', 'show', incident)).stdout;
  expect(ended).toMatch(/run\s+by\s+ada/);
  expect(ended.match(/Before\s+the\s+fix/g)).toHaveLength(1);
  // Only the undo is left.
  expect(ended.match(/To undo it|^kubectl/gm)).toEqual(['To undo it', 'kubectl']);
  const { operations } = JSON.parse((await run('--format', 'json', 'incidents', 'show', incident)).stdout);
  expect(operations).toMatchObject([{ output: { log: 'deployment.apps/cart patched' } }]);
  expect((await run('incidents', 'postmortem', incident)).stdout).toContain('Status: run by ada');
});

test('records a command as failed by its exit status', async () => {
  const { server, request, run } = await start();
  expectCliError(await run('approvals', 'ran', request.code, '--exit-status', 'no'), 2, /not an exit status/);
  const file = join(createTempDir(), 'output');
  writeFileSync(file, 'error: You must be logged in to the server\n');
  const { stdout } = await run('approvals', 'ran', request.code, '--exit-status', '1', '--output', `1=${file}`);
  expect(stdout).toMatch(/step 1 .* exited with status 1/);
  await server.untilNextRequest(request);
  expect((await run('incidents', 'show', request.incident)).stdout).toMatch(/failed\s+at\s+step\s+1/);
  const { operations } = JSON.parse((await run('--format', 'json', 'incidents', 'show', request.incident)).stdout);
  expect(operations).toMatchObject([{ output: { log: expect.stringContaining('logged in') } }]);
});

test('shows no command until the user has acknowledged what the policy objects to', async () => {
  const freezes = [{ name: 'launch', timeZone: 'UTC', start: '2000-01-01T00:00', end: '2099-01-01T00:00' }];
  const { request, run } = await start({
    config: (config) => ({ ...inAssistantMode(config), policy: { ...config.policy, freezes } }),
  });
  for (const args of [
    ['approvals', 'show', request.code],
    ['incidents', 'show', request.incident, '--verbose'],
  ]) {
    const { stdout } = await run(...args);
    expect(stdout).toMatch(/The policy objects.*launch/s);
    expect(stdout).not.toContain('kubectl ');
  }
  expect((await run('approvals', 'take', request.code)).stderr).toMatch(/launch.*Nothing was taken/s);
  expect((await run('approvals', 'take', request.code, '--yes')).stdout).toMatch(command);
});

test('the demo says how to get its fix applied, because no command reaches its cluster', async () => {
  const { server, request, run } = await start();
  expect((await run('approvals', 'show', request.code)).stdout).toMatch(/This cluster is simulated.*"supervised"/s);
  await mendgate(
    '--server',
    server.address,
    '--token',
    tokenFor('owner'),
    'config',
    'set',
    'autonomy',
    'mode=supervised',
  );
  expect((await run('incidents', 'investigate', request.incident)).stderr).toBe('');
  expect(await server.untilNextRequest(request)).toMatchObject({ kind: 'plan_approval' });
});
