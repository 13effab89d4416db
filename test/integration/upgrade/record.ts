// Usage: node test/integration/upgrade/record.ts CHECKOUT NAME
// Runs the built server of a checkout, and saves what it stored as releases/NAME.tar.gz: its data directory, and the same
// items as that checkout's DynamoDB adapter writes them. The keys in it protect nothing else.
import { execFileSync } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { setTimeout as sleep } from 'node:timers/promises';
import { paginateScan } from '@aws-sdk/lib-dynamodb';
import type { RecordRow } from '../../../src/adapters/sqlite/store.ts';
import { SettingName } from '../../../src/contracts/config/settings.ts';
import { startDynoxide } from '../../support/fakes/dynoxide.ts';
import { createDataPath, startServerProcess } from '../../support/process/server-process.ts';
import { manualRunbook } from '../../support/server/runbooks.ts';

const [checkout = '', name = ''] = process.argv.slice(2);
const data = createDataPath();
const server = await startServerProcess(data, ['--demo', '--embeddings', 'off'], resolve(checkout, 'bin/mendgate.js'));

async function send(method: 'POST' | 'PUT', path: string, body: object, headers?: Record<string, string>) {
  const response = await server.send(method, `/api/v1/${path}`, body, headers);
  if (response.status >= 300) throw new Error(`${method} ${path}: ${JSON.stringify(response.body)}`);
}
async function waitFor<T>(path: string, matches: (item: T) => boolean): Promise<T> {
  for (;;) {
    const found = (await server.get<{ items: T[] }>(`/api/v1/${path}`)).items.find(matches);
    if (found) return found;
    await sleep(500);
  }
}
type Approval = { name: string; planHash: string };

try {
  // Short waits keep the recording and the test that continues it short.
  const edits: Partial<Record<SettingName, object>> = {
    workflow: { groupWaitSeconds: 1 },
    recovery: { stabilityWindowSeconds: 2, gapFactor: 1, checkIntervalSeconds: 1 },
  };
  for (const setting of SettingName.options) {
    // An earlier release lacks the newer settings.
    const saved = await server.get<{ document: object }>(`/api/v1/settings/${setting}`).catch(() => undefined);
    if (saved)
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
} finally {
  await server.kill('SIGTERM');
}

const database = new DatabaseSync(join(data, 'mendgate.db'));
const rows = database.prepare('SELECT * FROM records').all() as unknown as RecordRow[];
database.close();
const dynamo = await startDynoxide();
const store = (await import(resolve(checkout, 'src/adapters/dynamodb/store.ts'))).createDynamoStore(dynamo);
for (const { list, sort_order: order, body, ...row } of rows)
  await store.write([
    { put: { ...row, rev: 1, ...(list && { list, order }), body: JSON.parse(body) }, when: 'absent' },
  ]);
const table: object[] = [];
for await (const { Items = [] } of paginateScan({ client: dynamo.client }, { TableName: dynamo.table }))
  table.push(...Items);
await dynamo.close();

const directory = dirname(data);
const machines = ['investigation', 'remediation'].map((machine) =>
  JSON.parse(readFileSync(resolve(checkout, `statemachines/${machine}.asl.json`), 'utf8')),
);
writeFileSync(join(directory, 'release.json'), JSON.stringify({ at: new Date().toISOString(), table, machines }));
execFileSync('tar', [
  '-czf',
  join(import.meta.dirname, '../../fixtures/releases', `${name}.tar.gz`),
  '-C',
  directory,
  'data',
  'release.json',
]);
rmSync(directory, { recursive: true });
