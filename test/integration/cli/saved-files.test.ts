// @module-tag slow
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { createTempDir, mendgate, repoPath } from '../../support/process/run-cli.ts';
import { startTestServer } from '../../support/server/http.ts';
import { exportIncident } from '../../support/server/snapshot.ts';
import { tokenFor } from '../../support/server/test-server.ts';

const fixture = (name: string) => repoPath(`test/fixtures/files/${name}`);

function save(name: string, content: string | Uint8Array): string {
  const file = join(createTempDir(), name);
  writeFileSync(file, content);
  return file;
}

test('validates runbooks in UTF-16, in Windows-1252 and with merge keys', async () => {
  const steps = 'steps:\n  - &list { name: List, run: ls }\n  - { <<: *list, name: List again }\n';
  const merged = save('merged.yaml', `name: list\ntitle: List the files\nrisk: low\nconnection: web\n${steps}`);
  const files = [fixture('utf16-runbook.yaml'), fixture('cp1252-runbook.yaml'), merged];
  for (const file of files) expect(await mendgate('runbooks', 'validate', file)).toMatchObject({ code: 0 });
});

test('submits plans in UTF-16 and with anchors', async () => {
  const server = await startTestServer({ scenario: 'demo-healthy' });
  const submit = (name: string) =>
    mendgate('approvals', 'submit', fixture(name), '--server', server.address, '--token', tokenFor('bob'));
  expect(await submit('utf16-proposals.yaml')).toMatchObject({ code: 0 });
  expect(await submit('anchors-proposals.yaml')).toMatchObject({ code: 0 });
});

test('reads an exported incident under any name', async () => {
  const server = await startTestServer();
  await server.openApprovalRequest();
  const compressed = readFileSync(await exportIncident(server));
  const expected = await mendgate('diagnose', '--snapshot', save('incident.json.gz', compressed));
  const text = gunzipSync(compressed).toString();
  for (const file of [
    ...['incident.tar.gz', 'incident.zip', 'incident.log.gz'].map((name) => save(name, compressed)),
    save('incident.tgz', text),
    save('incident.json', Buffer.from(`\ufeff${text}`, 'utf16le')),
  ])
    expect(await mendgate('diagnose', '--snapshot', file), file).toEqual(expected);
});

test('removes a whole export, and keeps the tickets that another one has', async () => {
  const data = createTempDir();
  const knowledge = (...args: string[]) => mendgate('--data', data, 'knowledge', ...args);
  const older = save('a.csv', 'Ref,Title\nA-1,Disk full\nA-2,Pool stuck');
  const newer = save('b.csv', 'Ref,Title\nA-1,Disk full');
  expect(await knowledge('add', older)).toMatchObject({ code: 1, stdout: expect.stringContaining('--key-column') });
  await knowledge('add', older, newer, '--key-column', 'Ref');
  expect((await knowledge('remove', older)).stdout).toBe(`removed  ${older}#A-2\n`);
  expect(JSON.parse((await knowledge('files', '--format', 'json')).stdout).items).toMatchObject([{ path: newer }]);
});
