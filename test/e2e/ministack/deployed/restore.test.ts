import {
  CognitoIdentityProviderClient,
  CreateUserPoolCommand,
  ListUsersCommand,
} from '@aws-sdk/client-cognito-identity-provider';
import {
  CreateBackupCommand,
  DeleteItemCommand,
  DynamoDBClient,
  ListTablesCommand,
  paginateScan,
  RestoreTableFromBackupCommand,
  UpdateContinuousBackupsCommand,
  waitUntilTableExists,
} from '@aws-sdk/client-dynamodb';
import { DeleteObjectCommand, S3Client } from '@aws-sdk/client-s3';
import { GetSecretValueCommand, SecretsManagerClient } from '@aws-sdk/client-secrets-manager';
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb';
import { afterAll, beforeAll, expect, inject, onTestFinished, test, vi } from 'vitest';
import { restoreStack } from '../../../../lib/cli/restore/run.ts';
import { openAccounts } from '../../../../lib/cli/restore/sign-in.ts';
import { openTarget, type Target } from '../../../../lib/cli/target.ts';
import { createDynamoStore } from '../../../../src/adapters/store/dynamodb/store.ts';
import { createS3ObjectStore } from '../../../../src/adapters/store/s3/object-store.ts';
import type { DocumentList } from '../../../../src/contracts/api/knowledge.ts';
import { tenantLogId } from '../../../../src/contracts/incidents/audit-log.ts';
import type { SearchResult } from '../../../../src/contracts/knowledge/search.ts';
import { verifyAuditLog } from '../../../../src/core/platform/store/audit-chain.ts';
import { incidentPartition, keys, prefixes } from '../../../../src/core/platform/store/keys.ts';
import { queryAll } from '../../../../src/core/platform/store/read.ts';
import { dataFormatKey } from '../../../../src/shared/store/data-format.ts';
import { pollUntil } from '../../../../tools/k8s/poll.ts';
import { getConfigPath } from '../../../../tools/stack/deploy.ts';
import { getClientEnvironment } from '../../../../tools/stack/up.ts';
import { faults } from '../../../support/cluster/faults.ts';
import { buildAlertPayload, deployWithFault } from '../../../support/cluster/helpers.ts';
import { manualRunbook } from '../../../support/server/runbooks.ts';
import { createDeploymentClient, tenant } from './client.ts';
import { signToken } from './issuer.ts';

const deployment = createDeploymentClient(inject('deployed'));
const { IncidentsTableName: TableName, AuditTableName, ObjectsBucketName: bucket = '' } = deployment.outputs;
const dynamodb = new DynamoDBClient(deployment.config);
const polling = { timeoutMs: 180_000, intervalMs: 500 };
let target: Target;
let token: string;
beforeAll(async () => {
  for (const [name, value] of Object.entries({
    ...getClientEnvironment(deployment.config.endpoint),
    AWS_PROFILE: undefined,
  }))
    vi.stubEnv(name, value);
  target = await openTarget(getConfigPath(inject('deployed').emulator));
  token = await deployment.createUser('restore-ada', 'owner');
});
afterAll(() => vi.unstubAllEnvs());

async function send<T>(method: string, path: string, body?: object): Promise<T> {
  const response = await deployment.request(method, `/api/v1/${path}`, { token, body });
  expect(response.status, `${path}: ${JSON.stringify(response.body)}`).toBeLessThan(300);
  return response.body as T;
}
async function scan(table = TableName) {
  const items = [];
  for await (const { Items = [] } of paginateScan({ client: dynamodb }, { TableName: table })) items.push(...Items);
  return items;
}
const createBackup = async () =>
  (await dynamodb.send(new CreateBackupCommand({ TableName, BackupName: `test-${Date.now()}` }))).BackupDetails
    ?.BackupArn;
async function restore(options: object): Promise<string> {
  const lines: string[] = [];
  await restoreStack(target, options, (line) => lines.push(line));
  return lines.join('\n');
}
const readLog = async (incident: string) =>
  (await queryAll(deployment.store, incidentPartition(tenant, incident), prefixes.log)).map(({ body }) => body);
const waitForArchive = (incident: string) =>
  pollUntil(
    'the audit table',
    async () => {
      const archived = (await scan(AuditTableName)).filter(({ pk }) => pk?.S === `${tenant}#${incident}`);
      const hashes = archived.map(({ hash }) => hash?.S);
      return (await readLog(incident)).every(({ hash }) => hashes.includes(String(hash)));
    },
    polling,
  );
const waitForSearch = (word: string, isFound: boolean) =>
  pollUntil(
    `the index to ${isFound ? 'have' : 'lose'} ${word}`,
    async () => {
      const result = await send<SearchResult>('POST', 'knowledge/search', { text: word });
      return JSON.stringify(result).includes(`${word} daemon`) === isFound;
    },
    polling,
  );
const addDocument = (word: string) =>
  send('POST', 'knowledge/documents', { path: `${word}.md`, text: `# ${word}\n\nRestart the ${word} daemon.` });

// A retry would find the first attempt's records.
test('brings back an emptied table, its secrets, evidence and documents', { timeout: 900_000, retry: 0 }, async () => {
  const namespace = 'shop-restored';
  const sendAlert = await deployment.createWebhook('restore');
  await send('POST', 'runbooks', { source: manualRunbook.replace('mail-queue', 'restored') });
  await send('PUT', 'credentials/restored', { type: 'token', value: 'restored-test-token' });
  // A saved setting hides its default for good, so this must be one whose default no other test changes.
  const drafting = await deployment.updateSettings('drafting', { maxUnreviewed: 7 }, token);
  await addDocument('quokka');
  await deployWithFault(deployment.admin, namespace, faults.oom, 'cart');
  await sendAlert(buildAlertPayload(namespace, 'cart'));
  const { name, planHash, incident } = await deployment.waitForApprovalRequest(namespace, token);
  await deployment.waitForApprovalEmail('restore-ada', incident);
  await waitForSearch('quokka', true);
  const backup = await createBackup();

  await send('DELETE', 'credentials/restored');
  const { items } = await send<DocumentList>('GET', 'knowledge/documents?limit=100');
  await send('DELETE', `knowledge/documents/${items.find(({ path }) => path === 'quokka.md')?.id}`);
  await addDocument('wombat');
  await Promise.all([waitForSearch('quokka', false), waitForSearch('wombat', true)]);
  await waitForArchive(tenantLogId);
  const logBefore = await readLog(tenantLogId);
  const s3 = new S3Client({ ...deployment.config, forcePathStyle: true });
  const [evidence] = await queryAll(deployment.store, incidentPartition(tenant, incident), prefixes.evidence);
  const sha256 = String(evidence?.body.sha256);
  await s3.send(new DeleteObjectCommand({ Bucket: bucket, Key: `sha256/${sha256}` }));
  for (const { pk, sk } of await scan())
    if (pk && sk) await dynamodb.send(new DeleteItemCommand({ TableName, Key: { pk, sk } }));
  // A running instance no longer finds the user, and a new instance does not find the table's marker.
  expect([403, 503]).toContain((await deployment.request('GET', '/api/v1/me', { token })).status);

  // Later test files sign in as the users that earlier ones have created.
  const confirmUser = [...(await restore({ backup })).matchAll(/^ {2}(\S+\/\S+) \(/gm)].map(([, name]) => name);
  expect(confirmUser).toContain(`${tenant}/restore-ada`);
  const output = await restore({ backup, confirmUser, confirm: 'mendgate' });

  // A sign-in from before the restore is void, and its time is counted in seconds.
  const iat = Math.ceil(Date.now() / 1000);
  await pollUntil('the next second', async () => Date.now() > iat * 1000 + 1000, polling);
  token = await signToken(deployment.issuer, 'restore-ada');
  onTestFinished(async () => void (await deployment.updateSettings('drafting', drafting, token)));
  expect(await send('GET', 'kill-switch')).toMatchObject({ stopped: true });
  await send('PUT', 'kill-switch', { stopped: false });
  expect(output).toContain('restore-ada credential_deleted');
  expect(output).not.toContain(incident);
  expect(await send('GET', 'me')).toMatchObject({ id: 'restore-ada', roles: ['owner'] });
  expect(await send('GET', 'settings/drafting')).toMatchObject({ document: { maxUnreviewed: 7 } });
  expect(JSON.stringify(await send('GET', 'runbooks/restored'))).toContain('Drain the mail queue');
  await send('GET', 'credentials/restored');
  const secret = new GetSecretValueCommand({ SecretId: `mendgate/credentials/${tenant}/restored` });
  expect((await new SecretsManagerClient(deployment.config).send(secret)).SecretString).toContain(
    'restored-test-token',
  );
  expect(await createS3ObjectStore({ client: s3, bucket }).get(sha256)).toBeDefined();
  await Promise.all([waitForSearch('quokka', true), waitForSearch('wombat', false)]);

  await send('POST', `approvals/${name}/decision`, { verdict: 'approved', planHash });
  expect(await deployment.waitForIncidentEnd(namespace, token, 300_000)).toMatchObject({ status: 'looks_healthy' });
  for (const id of [tenantLogId, incident]) {
    await waitForArchive(id);
    const read = async () => ({
      entries: await readLog(id),
      head: (await deployment.store.get(keys.logHead(tenant, id)))?.body,
    });
    await expect
      .poll(async () => verifyAuditLog({ tenant, incident: id, ...(await read()) }))
      .toMatchObject({ ok: true });
  }
  const log = await readLog(tenantLogId);
  expect(log.slice(0, logBefore.length).map(({ hash }) => hash)).toEqual(logBefore.map(({ hash }) => hash));
  expect(log[logBefore.length]).toMatchObject({ event: 'backup_restored' });
});

test('checks a time without changing anything', async () => {
  // The emulator's CloudFormation ignores this property of the table.
  const PointInTimeRecoverySpecification = { PointInTimeRecoveryEnabled: true };
  await dynamodb.send(new UpdateContinuousBackupsCommand({ TableName, PointInTimeRecoverySpecification }));
  expect(await restore({ time: new Date().toISOString() })).toContain('can be restored');
  expect(await send('GET', 'kill-switch')).toMatchObject({ stopped: false });
});

test('migrates a copy of a table of an earlier format, and refuses one of a newer release', async () => {
  const table = `saved-${Date.now()}`;
  await dynamodb.send(new RestoreTableFromBackupCommand({ TargetTableName: table, BackupArn: await createBackup() }));
  await waitUntilTableExists({ client: dynamodb, minDelay: 1, maxWaitTime: 60 }, { TableName: table });
  const store = createDynamoStore({
    client: DynamoDBDocumentClient.from(new DynamoDBClient(deployment.config)),
    table,
  });
  const mark = (format: number, rev: number) =>
    store.write([{ put: { ...dataFormatKey, type: 'FORMAT', v: 1, rev: rev + 1, body: { format } }, when: rev }]);

  // Only the audit log is the same in both formats.
  const kept = [incidentPartition(tenant, tenantLogId), dataFormatKey.pk];
  for (const { pk = { S: '' }, sk = { S: '' } } of await scan(table))
    if (!kept.includes(pk.S ?? '')) await dynamodb.send(new DeleteItemCommand({ TableName: table, Key: { pk, sk } }));
  await mark(6, 1);
  const before = await scan(table);
  expect(await restore({ table })).toMatch(/from data format 6.*can be restored/s);
  expect(await scan(table)).toEqual(before);

  await mark(99, 2);
  await expect(restore({ table, confirm: 'mendgate' })).rejects.toThrow('newer');
  expect(await send('GET', 'kill-switch')).toMatchObject({ stopped: false });
  expect((await dynamodb.send(new ListTablesCommand({}))).TableNames?.join()).not.toContain('.restore.');
});

test('creates and finds the accounts of a user pool', async () => {
  const cognito = new CognitoIdentityProviderClient(deployment.config);
  const UserPoolId = (await cognito.send(new CreateUserPoolCommand({ PoolName: 'restored' }))).UserPool?.Id;
  const open = () =>
    openAccounts(
      { ...target, context: { ...target.context, issuer: undefined } },
      `https://pool.example.com/${UserPoolId}`,
    );
  await (await open()).create('ada@example.com');
  const { Users } = await cognito.send(new ListUsersCommand({ UserPoolId }));
  const subject = Users?.[0]?.Attributes?.find(({ Name }) => Name === 'sub')?.Value ?? '';
  expect([subject, 'other'].map((await open()).hasSubject)).toEqual([true, false]);
});
