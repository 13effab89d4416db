// @module-tag slow
import { expect, onTestFinished, test } from 'vitest';
import { readToken, startGitHost, token } from '../../support/fakes/git-host.ts';
import { expectCliError, mendgate } from '../../support/process/run-cli.ts';
import { startTestServer } from '../../support/server/http.ts';
import { tokenFor } from '../../support/server/test-server.ts';

test('opens a repository for reading, and a new token keeps its projects and paths', async () => {
  const host = await startGitHost('cart', { token, readToken });
  onTestFinished(host.stop);
  const server = await startTestServer();
  const login = ['--server', server.address, '--token', tokenFor('owner')];
  const set = (...options: string[]) =>
    mendgate('integrations', 'set', 'repository', 'cart', host.url, ...options, ...login);
  const reading = `--read-token-file=${host.dir}/readToken`;
  expectCliError(await set('--provider=github'), 2, /needs a token/);
  const opened = `Connected ${host.url}: all incidents can read src.\n`;
  expect((await set('--provider=github', reading, '--project=*', '--path=src/')).stdout).toBe(opened);
  expect((await set(reading)).stdout).toBe(opened);
  expect((await set(`--token-file=${host.dir}/token`, '--no-reading')).stdout).toContain(': pull requests.');
});
