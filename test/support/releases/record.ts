// Records a release with its own code. The requests must work in every released format.
import { execFileSync } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import type { RecordRow } from '../../../src/adapters/store/sqlite/store.ts';
import { pollUntil } from '../../../tools/k8s/poll.ts';
import { startSmtpServer, type TestSmtpServer } from '../fakes/smtp-server.ts';
import { createDataPath, type ServerProcess, startServerProcess } from '../process/server-process.ts';
import type { JsonSchema } from './samples.ts';

/** What a release has stored besides its data directory and its backup. */
export interface Release {
  /** When its server stopped. */
  at: string;
  /** The attributes of its DynamoDB items. */
  table: Record<string, unknown>[];
  /** Its investigation and remediation state machines. */
  machines: { States: Record<string, unknown> }[];
  /** By item type. */
  recordSchemas: Record<string, JsonSchema>;
  settingSchemas: Record<string, JsonSchema>;
  /** Incidents by their state. The plan of `running` waits between its steps. */
  incidents: Record<'fixed' | 'waiting' | 'verifying' | 'running', string>;
  /** The token in the link that the user `ada` was sent for the waiting plan. */
  link: string;
}

/** Runs the server of a checkout from its source, and returns a .tar.gz archive of what it stored. */
export async function recordRelease(checkout: string): Promise<{ format: number; archive: Buffer }> {
  const data = createDataPath();
  const directory = dirname(data);
  const cli = join(checkout, 'src/cli/main.ts');
  const smtp = await startSmtpServer();
  try {
    const server = await startServerProcess(data, ['--demo', '--embeddings', 'off', ...getEmailArgs(smtp)], cli);
    const schemas = await describeSchemas(checkout);
    const story = await addRecords(server, smtp, Object.keys(schemas.settingSchemas)).finally(() =>
      server.kill('SIGTERM'),
    );
    execFileSync(process.execPath, [cli, '--data', data, 'server', 'backup', join(directory, 'backup.tar.gz')]);
    const release: Release = {
      at: new Date().toISOString(),
      table: await writeTable(checkout, data),
      machines: ['investigation', 'remediation'].map((machine) =>
        JSON.parse(readFileSync(join(checkout, `statemachines/${machine}.asl.json`), 'utf8')),
      ),
      ...schemas,
      ...story,
    };
    writeFileSync(join(directory, 'release.json'), JSON.stringify(release));
    // These only hold disk space, and the server creates them again.
    for (const name of ['reserve', 'spare']) rmSync(join(data, name));
    const args = ['--owner=0', '--group=0', '-czf', '-', '-C', directory, 'data', 'backup.tar.gz', 'release.json'];
    const { dataFormat } = await import(join(checkout, 'src/shared/store/data-format.ts'));
    return { format: dataFormat, archive: execFileSync('tar', args, { maxBuffer: 2 ** 26 }) };
  } finally {
    await smtp.close();
    rmSync(directory, { recursive: true });
  }
}

/** Returns the options with which a server sends its email to a test. */
export const getEmailArgs = ({ port }: TestSmtpServer): string[] => [
  ...['--smtp', `smtp://127.0.0.1:${port}`],
  ...['--email-from', 'mendgate@example.com'],
];

/** Lists the tokens of the approval links that have been sent, oldest first. */
export const listLinks = ({ delivered }: TestSmtpServer): string[] =>
  delivered.flatMap(({ email }) => /#(1\.[\w-]{100,})/.exec(email.text ?? '')?.[1] ?? []);

/** Returns the JSON Schemas of what a checkout accepts as a record or a setting. */
export async function describeSchemas(checkout: string): Promise<Pick<Release, 'recordSchemas' | 'settingSchemas'>> {
  const z: typeof import('zod') = createRequire(join(checkout, 'package.json'))('zod');
  const { schemas }: typeof import('../../../src/core/platform/store/schemas.ts') = await import(
    join(checkout, 'src/core/platform/store/schemas.ts')
  );
  const { settingSchemas }: typeof import('../../../src/contracts/config/settings.ts') = await import(
    join(checkout, 'src/contracts/config/settings.ts')
  );
  const describe = (schema: import('zod').ZodType) =>
    z.toJSONSchema(schema, { io: 'input', unrepresentable: 'any' }) as JsonSchema;
  return {
    recordSchemas: Object.fromEntries(Object.values(schemas).map(({ type, schema }) => [type, describe(schema)])),
    settingSchemas: Object.fromEntries(Object.entries(settingSchemas).map(([name, item]) => [name, describe(item)])),
  };
}

/** Writes the server's records through the checkout's DynamoDB adapter, and reads the table back. */
async function writeTable(checkout: string, data: string): Promise<Release['table']> {
  const { startDynoxide } = await import(join(checkout, 'test/support/fakes/dynoxide.ts'));
  const tables = await import(join(checkout, 'src/adapters/store/dynamodb/table-format.ts'));
  const { paginateScan } = createRequire(join(checkout, 'package.json'))('@aws-sdk/lib-dynamodb');
  const dynamo = await startDynoxide();
  try {
    const store = tables.createCheckedStore(dynamo, tables.initializeTable);
    using database = new DatabaseSync(join(data, 'mendgate.db'));
    const rows = database.prepare('SELECT * FROM records').all() as unknown as RecordRow[];
    for (const { list, sort_order: order, body, ...row } of rows) {
      const put = { ...row, rev: 1, ...(list && { list, order }), body: JSON.parse(body) };
      await store.write([{ put, when: 'absent' }]);
    }
    const items = [];
    for await (const { Items } of paginateScan(dynamo, { TableName: dynamo.table })) items.push(...Items);
    return items;
  } finally {
    await dynamo.close();
  }
}

const runbook = `name: mail-queue
title: Drain the mail queue
match: { alerts: [MailQueueBacklogGrowing] }
steps:
  - name: Replace the pods
    uses: workload.restart
    target: { kind: Deployment, namespace: shop, name: search }
  - name: Drain it
    manual: Drain the queue.
`;

type Approval = { name: string; planHash: string; incident: string };

/** Leaves an incident in each state that an upgrade can meet, and creates most other types of record. */
async function addRecords(server: ServerProcess, smtp: TestSmtpServer, settings: string[]) {
  async function send(method: 'POST' | 'PUT', path: string, body: object, headers?: Record<string, string>) {
    const response = await server.send(method, `/api/v1/${path}`, body, headers);
    if (response.status >= 300) throw new Error(`${method} ${path}: ${JSON.stringify(response.body)}`);
  }
  const limits = { timeoutMs: 300_000, intervalMs: 500 };
  const waitFor = <T>(path: string, matches: (item: T) => boolean) =>
    pollUntil(path, async () => (await server.get<{ items: T[] }>(`/api/v1/${path}`)).items.find(matches), limits);
  const approve = ({ name, planHash }: Approval) =>
    send('POST', `approvals/${name}/decision`, { verdict: 'approved', planHash, confirm: true });
  /** Changes those of the fields that the release has. */
  async function edit(setting: string, changes: object = {}) {
    const { document, version } = await server.get<{ document: object; version: number }>(
      `/api/v1/settings/${setting}`,
    );
    const known = Object.fromEntries(Object.entries(changes).filter(([field]) => field in document));
    await send('PUT', `settings/${setting}`, { ...document, ...known }, { 'if-match': `"${version}"` });
  }

  for (const name of settings) await edit(name);
  // Short waits keep the recording and the tests that continue it short.
  const quickRecovery = { stabilityWindowSeconds: 2, minRequests: 1, checkIntervalSeconds: 1 };
  await edit('workflow', { groupWaitSeconds: 1 });
  await edit('recovery', quickRecovery);
  await edit('autonomy', { alwaysSafe: [{ action: 'workload.restart', namespace: 'mail' }] });
  const fixed = await waitFor<Approval>('approvals', () => true);
  await approve(fixed);
  await waitFor<{ status: string }>('incidents', ({ status }) => status === 'looks_healthy' || status === 'recovered');

  await send('POST', 'users', { id: 'ada', name: 'Ada', roles: ['approver'], email: 'ada@example.com' });
  await send('POST', 'demo/outages', { scenario: 'image' });
  const waiting = await waitFor<Approval>('approvals', () => true);
  const link = await pollUntil('the email', async () => listLinks(smtp)[0], limits);

  await send('POST', 'tokens', { name: 'ci' });
  await send('POST', 'projects', { id: 'mail' });
  await send('POST', 'tenants', { id: 'acme', owner: { id: 'ana' } });
  await send('PUT', 'credentials/api', { type: 'token', value: 'a-made-up-token' });
  await send('PUT', 'connections/api', { type: 'http', url: 'http://127.0.0.1:1', credential: 'api' });
  const signingKey = 'whsec_bWFkZS11cC1zaWduaW5nLWtleS1vZi1hLXRlc3Q=';
  await send('PUT', 'credentials/channel-hook', { type: 'token', value: signingKey });
  await send('PUT', 'channels/hook', { type: 'webhook', url: 'http://127.0.0.1:1', credential: 'channel-hook' });
  await send('POST', 'silences', { match: { title: 'Noise' }, comment: 'Load test', durationSeconds: 86_400 });
  await send('POST', 'service-manifests', {
    source: '{ name: shop, services: [{ name: web, url: "http://127.0.0.1:1" }] }',
  });
  await send('POST', 'service-manifests/shop/runs', {});
  await send('POST', 'knowledge/documents', { path: 'drain.md', text: 'Drain the node.' });
  await send('POST', 'diagnoses', { cluster: 'demo', namespace: 'shop' });
  await server.sendAlert({ alerts: 'unreadable' });
  await waitFor('dead-letters', () => true);
  await waitFor('knowledge/documents', () => true);

  await send('POST', 'runbooks', { source: runbook });
  await send('POST', 'runbooks/mail-queue/active', { version: 1 });
  await send('POST', 'executions', { runbook: 'mail-queue', cluster: 'demo' });
  const running = await waitFor<Approval>('approvals', ({ incident }) => incident !== waiting.incident);
  await approve(running);
  await waitFor<Approval>('approvals', ({ incident, name }) => incident === running.incident && name !== running.name);

  // A verification keeps the settings with which it began.
  await edit('recovery', { stabilityWindowSeconds: 600 });
  await send('POST', 'demo/outages', { scenario: 'probe' });
  const others = [waiting.incident, running.incident];
  const verifying = await waitFor<Approval>('approvals', ({ incident }) => !others.includes(incident));
  await approve(verifying);
  const isVerifying = async () => {
    const details = await server.get<{ remediations: { status: string }[] }>(`/api/v1/incidents/${verifying.incident}`);
    return details.remediations[0]?.status === 'verifying';
  };
  await pollUntil('the verification', isVerifying, limits);
  await edit('recovery', quickRecovery);
  return {
    incidents: {
      fixed: fixed.incident,
      waiting: waiting.incident,
      verifying: verifying.incident,
      running: running.incident,
    },
    link,
  };
}
