// @module-tag slow
import { expect, test } from 'vitest';
import { mendgate } from '../../support/process/run-cli.ts';
import { startTestServer } from '../../support/server/http.ts';
import { tokenFor } from '../../support/server/test-server.ts';

test('writes a note, freezes its service, and restores the policy from its history', async () => {
  const server = await startTestServer();
  const run = (...args: string[]) =>
    mendgate('--server', server.address, '--token', tokenFor('owner'), '--format', 'table', ...args);
  const search = ['search', '-n', 'shop'];
  expect((await run('notes', 'set', 'search', '--text', 'Where?')).stderr).toContain('name one service');
  expect((await run('notes', 'set', ...search, '--text', 'Mind settlement.')).stdout).toContain('Plans need approval');
  for (const times of ['Mon 01:00-02:00', 'Mon-Tue 09:00-12:00 Europe/Berlin'])
    expect(await run('notes', 'freeze', ...search, '--weekly', times, '--yes')).toMatchObject({ code: 0 });
  expect((await run('notes')).stdout).toMatch(
    /^demo\/shop\/search .*\n {2}> Mind settlement.\n {2}Frozen every Mon,Tue 09:00-12:00 Europe\/Berlin\n$/,
  );
  expect((await run('notes', 'unfreeze', ...search)).stdout).toContain('Removed the freeze "demo/shop/search"');
  expect((await run('config', 'history', 'policy')).stdout).toMatch(
    /Version 2 .* owner\n(.*\n)* {2}freezes.0.weekly.from: "01:00" -> "09:00"/,
  );

  const unconfirmed = await run('config', 'restore', 'policy', '1');
  expect(unconfirmed).toMatchObject({
    stdout: expect.stringMatching(/^\+ +"from": "01:00"/m),
    stderr: expect.stringContaining('--yes'),
  });
  expect((await run('config', 'restore', 'policy', '1', '--yes')).stdout).toContain('Saved policy as version 4.');
  expect((await run('notes')).stdout).toContain('Frozen every Mon 01:00-02:00');
  expect((await run('notes', 'delete', ...search)).stdout).toContain('Deleted the note on demo/shop/search');
});
