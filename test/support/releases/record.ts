import { execFileSync } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { toAttributes } from '../../../src/adapters/store/dynamodb/item.ts';
import type { RecordRow } from '../../../src/adapters/store/sqlite/store.ts';
import { SettingName } from '../../../src/contracts/config/settings.ts';
import { pollUntil } from '../../../tools/k8s/poll.ts';
import { createDataPath, type ServerProcess, startServerProcess } from '../process/server-process.ts';
import { manualRunbook } from '../server/runbooks.ts';

const root = join(import.meta.dirname, '../../..');

/**
 * Runs a server from this checkout's source, and records what it stored. The keys in it protect nothing else.
 *
 * @returns A .tar.gz archive of its data directory, the same items as DynamoDB attributes, and its state machines.
 */
export async function recordRelease(): Promise<Buffer> {
  const data = createDataPath();
  const directory = dirname(data);
  try {
    const server = await startServerProcess(data, ['--demo', '--embeddings', 'off'], join(root, 'src/cli/main.ts'));
    await addRecords(server).finally(() => server.kill('SIGTERM'));
    const machines = ['investigation', 'remediation'].map((machine) =>
      JSON.parse(readFileSync(join(root, `statemachines/${machine}.asl.json`), 'utf8')),
    );
    const release = { at: new Date().toISOString(), table: readTable(data), machines };
    writeFileSync(join(directory, 'release.json'), JSON.stringify(release));
    return execFileSync('tar', ['-czf', '-', '-C', directory, 'data', 'release.json'], { maxBuffer: 2 ** 26 });
  } finally {
    rmSync(directory, { recursive: true });
  }
}

function readTable(data: string): object[] {
  using database = new DatabaseSync(join(data, 'mendgate.db'));
  const rows = database.prepare('SELECT * FROM records').all() as unknown as RecordRow[];
  return rows.map(({ list, sort_order: order, body, ...row }) =>
    toAttributes({ ...row, ...(list && order && { list, order }), body: JSON.parse(body) }, 'recorded'),
  );
}

/** Resolves one incident, leaves another waiting for approval, and creates most other types of record. */
async function addRecords(server: ServerProcess): Promise<void> {
  async function send(method: 'POST' | 'PUT', path: string, body: object, headers?: Record<string, string>) {
    const response = await server.send(method, `/api/v1/${path}`, body, headers);
    if (response.status >= 300) throw new Error(`${method} ${path}: ${JSON.stringify(response.body)}`);
  }
  const waitFor = <T>(path: string, matches: (item: T) => boolean) =>
    pollUntil(path, async () => (await server.get<{ items: T[] }>(`/api/v1/${path}`)).items.find(matches), {
      timeoutMs: 100_000,
      intervalMs: 500,
    });
  type Approval = { name: string; planHash: string };

  // Short waits keep the recording and the test that continues it short.
  const edits: Partial<Record<SettingName, object>> = {
    workflow: { groupWaitSeconds: 1 },
    recovery: { stabilityWindowSeconds: 2, minRequests: 1, checkIntervalSeconds: 1 },
  };
  for (const setting of SettingName.options) {
    const saved = await server.get<{ document: object }>(`/api/v1/settings/${setting}`);
    await send('PUT', `settings/${setting}`, { ...saved.document, ...edits[setting] }, { 'if-match': '"0"' });
  }
  const first = await waitFor<Approval>('approvals', () => true);
  await send('POST', `approvals/${first.name}/decision`, { verdict: 'approved', planHash: first.planHash });
  await waitFor<{ status: string }>('incidents', ({ status }) => /^(closed|resolved|recovered)$/.test(status));
  await send('POST', 'demo/outages', { scenario: 'image' });
  await waitFor<Approval>('approvals', () => true);

  await send('POST', 'users', { id: 'ada', name: 'Ada', roles: ['approver'], email: 'ada@example.com' });
  await send('POST', 'tokens', { name: 'ci' });
  await send('POST', 'projects', { id: 'mail' });
  await send('POST', 'tenants', { id: 'acme', owner: { id: 'ana' } });
  await send('PUT', 'credentials/api', { type: 'token', value: 'a-made-up-token' });
  await send('PUT', 'connections/api', { type: 'http', url: 'http://127.0.0.1:1', credential: 'api' });
  await send('PUT', 'credentials/channel-hook', {
    type: 'token',
    value: 'whsec_bWFkZS11cC1zaWduaW5nLWtleS1vZi1hLXRlc3Q=',
  });
  await send('PUT', 'channels/hook', { type: 'webhook', url: 'http://127.0.0.1:1', credential: 'channel-hook' });
  await send('POST', 'silences', { match: { title: 'Noise' }, comment: 'Load test', durationSeconds: 86_400 });
  await send('POST', 'runbooks', { source: manualRunbook });
  await send('POST', 'runbooks/mail-queue/active', { version: 1 });
  await send('POST', 'executions', { runbook: 'mail-queue' });
  await send('POST', 'service-manifests', {
    source: '{ name: shop, services: [{ name: web, url: "http://127.0.0.1:1" }] }',
  });
  await send('POST', 'service-manifests/shop/runs', {});
  await send('POST', 'knowledge/documents', { path: 'drain.md', text: 'Drain the node.' });
  await send('POST', 'diagnoses', { cluster: 'demo', namespace: 'shop' });
  await server.sendAlert({ alerts: 'unreadable' });
  await waitFor('dead-letters', () => true);
  await waitFor('knowledge/documents', () => true);
}
