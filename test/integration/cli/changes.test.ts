import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { openDataDirectory } from '../../../src/adapters/filesystem/data-directory.ts';
import { createApiClient } from '../../../src/cli/client/api-client.ts';
import { readRecentChanges } from '../../../src/cli/client/history.ts';
import { createTempDir, expectCliError, mendgate } from '../../support/process/run-cli.ts';
import { startTestServer } from '../../support/server/http.ts';
import { tokenFor } from '../../support/server/test-server.ts';

function writeSnapshot(changes?: object[]): string {
  const folder = createTempDir();
  writeFileSync(join(folder, 'pods.json'), JSON.stringify({ apiVersion: 'v1', kind: 'PodList', items: [] }));
  if (changes) writeFileSync(join(folder, 'changes.json'), JSON.stringify(changes));
  return folder;
}

test("prints a snapshot's changes in a period, and its invalid rows as a gap", async () => {
  const object = { kind: 'ConfigMap', namespace: 'shop', name: 'settings' };
  const diff = [{ path: ['data', 'mode'], before: 'fast', after: 'slow\u001b[2J' }];
  const snapshot = writeSnapshot([
    { at: '2026-03-01T12:00:00Z', object, message: 'changed', diff, by: 'helm', wasHealthy: true },
    { at: '2026-03-01T09:00:00Z', object: { ...object, name: 'older' }, message: 'created' },
    { object },
  ]);
  const { stdout } = await mendgate(
    'incidents',
    'changes',
    '--snapshot',
    snapshot,
    '--since',
    '2026-03-01T11:00:00+01:00',
  );
  expect(stdout).toContain('Changes may be missing: file changes.json: row 2');
  expect(stdout).toContain(
    'ConfigMap shop/settings\n  2026-03-01 12:00:00 UTC, by helm, healthy before\n  data.mode\n    - fast\n    + slow\n',
  );
  expect(stdout).not.toContain('older');
});

test('a snapshot without a history is a gap', async () => {
  const { stdout } = await mendgate('incidents', 'changes', '--snapshot', writeSnapshot());
  expect(stdout).toContain('Changes may be missing');
  expect(stdout).not.toContain('No changes');
});

test('reads an incident or a period from the server', async () => {
  const server = await startTestServer();
  const changes = (...args: string[]) =>
    mendgate('incidents', 'changes', ...args, '--server', server.address, '--token', tokenFor('vera'));
  const report = ['deployments', 'report', 'cart', 'v2', '-n', 'shop', '--repository', 'cart', '--commit', '4f2a9c1'];
  await mendgate(...report, '--server', server.address, '--token', tokenFor('ada'));
  const { incident } = await server.openApprovalRequest();
  expect((await changes(incident)).stdout).toContain(`Changes for incident ${incident}`);
  expect((await changes('-n', 'shop')).stdout).toContain('CI reported the deployment of v2 (commit 4f2a9c1)');
  expect((await changes('-n', 'payments')).stdout).not.toContain('CI reported');
  expectCliError(await changes(incident, '--since', '2h'), 2, /--since cannot be used with an incident/);
  expectCliError(await changes('--since', 'yesterday'), 2, /"yesterday" is not a time/);
});

test('a new snapshot gets its history from the local server while that is running', async () => {
  const server = await startTestServer();
  await server.send('POST', '/api/v1/deployments', {
    as: 'owner',
    body: { namespace: 'shop', workload: 'cart', version: 'v2' },
  });
  const directory = openDataDirectory(createTempDir());
  onTestFinished(() => directory.close());
  directory.writeServerInfo({ address: server.address, startedAt: server.now() });
  const client = createApiClient({ data: directory.path, server: server.address, token: tokenFor('vera') });
  const { items } = await readRecentChanges({ isLocal: true, data: directory.path, client }, 'demo');
  expect(items).toMatchObject([{ message: expect.stringContaining('v2') }]);
});
