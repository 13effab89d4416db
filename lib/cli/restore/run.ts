import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { DynamoDBClient, paginateQuery, paginateScan } from '@aws-sdk/client-dynamodb';
import {
  DeleteObjectCommand,
  ListObjectVersionsCommand,
  type ListObjectVersionsOutput,
  S3Client,
} from '@aws-sdk/client-s3';
import { RestoreSecretCommand, SecretsManagerClient } from '@aws-sdk/client-secrets-manager';
import { SFNClient } from '@aws-sdk/client-sfn';
import { SendMessageCommand, SQSClient } from '@aws-sdk/client-sqs';
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb';
import * as z from 'zod';
import { readLayerConfig } from '../../../src/adapters/filesystem/default-config.ts';
import { systemClock as clock } from '../../../src/adapters/shared/system-clock.ts';
import { stopExecution } from '../../../src/adapters/step-functions/stop.ts';
import { createDynamoAuditTrail, getAuditKey } from '../../../src/adapters/store/dynamodb/audit-table.ts';
import { fromAttributes } from '../../../src/adapters/store/dynamodb/item.ts';
import { createDynamoStore } from '../../../src/adapters/store/dynamodb/store.ts';
import {
  getTableFormat,
  readTableFormat,
  requireCurrentFormat,
  type TableAccess,
  writeMarker,
} from '../../../src/adapters/store/dynamodb/table-format.ts';
import { formatIssues } from '../../../src/contracts/common/errors.ts';
import { tryParseJson } from '../../../src/contracts/common/json.ts';
import type { Instant } from '../../../src/contracts/common/time.ts';
import { tenantLogId } from '../../../src/contracts/incidents/audit-log.ts';
import type { KnowledgeMessage } from '../../../src/contracts/knowledge/ingestion.ts';
import { nameUser } from '../../../src/core/platform/access/restored-access.ts';
import { loadTenants } from '../../../src/core/platform/access/tenancy/tenants.ts';
import type { Key } from '../../../src/core/platform/ports/storage.ts';
import { findProblem } from '../../../src/core/platform/store/damage.ts';
import { schemas } from '../../../src/core/platform/store/schemas.ts';
import { createSettingsReader } from '../../../src/core/platform/store/settings.ts';
import { journalPrefix } from '../../../src/runtime/aws/migration/journal.ts';
import { migrateTable } from '../../../src/runtime/aws/migration/table.ts';
import { dataFormat } from '../../../src/shared/store/data-format.ts';
import { assetPaths } from '../../paths.ts';
import { listStackSecrets } from '../lifecycle.ts';
import { readOutput, rethrowWithHint, type Target } from '../target.ts';
import { copyTable, deleteBackupCopies, openBackup } from './backup.ts';
import type { ArchivedEntry } from './merge.ts';
import { inspectBackup, type RestorePlan, type RestorePorts, restoreRecords } from './records.ts';
import { openAccounts, restoreSignIn } from './sign-in.ts';

const RestoreOptions = z
  .strictObject({
    time: z.iso.datetime({ offset: true }).optional(),
    backup: z.string().startsWith('arn:').optional(),
    table: z.string().min(3).optional(),
    invite: z.boolean().default(false),
    confirmUser: z.array(z.string()).default([]),
    confirm: z.string().optional(),
  })
  .refine(
    ({ time, backup, table }) => [time, backup, table].filter(Boolean).length === 1,
    'Give one of --time, --backup and --table.',
  );

type Log = (line: string) => void;

/**
 * Restores a deployment's data in place, as docs/guides/back-up.md describes. It can be repeated after a failure.
 * Without `confirm`, it only checks the backup.
 *
 * @throws Error if the backup cannot be read, before anything is changed.
 */
export async function restoreStack(target: Target, input: unknown, log: Log): Promise<void> {
  const { data: options, error } = RestoreOptions.safeParse(input);
  if (error) throw new Error(formatIssues(error));
  const { stack, tenant } = target.context;
  if ((options.confirm ?? stack) !== stack) throw new Error(`The stack is ${stack}, not ${options.confirm}.`);
  const liveTable = await readOutput(target, 'IncidentsTableName');
  log('Reading the backup. DynamoDB can take from minutes to hours to copy it to a temporary table.');
  const client = DynamoDBDocumentClient.from(new DynamoDBClient(target.aws));
  const backup = await openBackup(target, liveTable, options);
  try {
    const format = await getTableFormat({ client, table: backup.table }, 'The backup');
    if (format !== dataFormat) {
      log(`Migrating a copy of the backup from data format ${format}.`);
      // The user's own table may still be in use.
      if (options.table !== undefined) backup.table = await copyTable(target, liveTable, options.table);
      await migrateCopy({ client, table: backup.table }, log);
    }
  } catch (cause) {
    await deleteBackupCopies(target);
    rethrowWithHint(cause);
  }
  const ports = await connect(target, liveTable, backup.table);
  const contents: Contents = { partitions: new Set(), users: new Map() };
  const live = { client, table: liveTable };
  let plan: RestorePlan;
  try {
    await assertLiveFormat(ports, live, tenant).catch(rethrowWithHint);
    await scanTable(target, backup.table, contents, log);
    const request = { primary: tenant, backupAt: backup.at, users: contents.users.values() };
    plan = await inspectBackup(ports, { ...request, confirmUser: options.confirmUser }).catch(rethrowWithHint);
  } catch (cause) {
    await deleteBackupCopies(target);
    throw cause;
  }
  printLaterChanges(plan, log);
  printUnconfirmedUsers(plan, log);
  if (options.confirm === undefined) {
    await deleteBackupCopies(target);
    return log(
      `The backup of ${backup.at} can be restored. Nothing was changed. To restore it, add --confirm ${stack}`,
    );
  }

  log('Restoring, with the kill switch on. If this is interrupted, run the same command again.');
  await writeMarker(live);
  await scanTable(target, liveTable, contents);
  const { changedRecords, interrupted, unerased, brokenLogs } = await restoreRecords(ports, plan, contents.partitions);
  await undeleteSecrets(target, backup.at, log);
  const accounts = await openAccounts(target, await readOutput(target, 'Issuer'));
  const { invited, lockedOut } = await restoreSignIn(ports, accounts, contents.users.values(), options.invite);
  if (target.context.openSearch !== 'off') await queueIndexRebuild(target, plan.tenants);
  await deleteBackupCopies(target);

  log(`Restored the backup of ${backup.at}: ${changedRecords} records changed.`);
  for (const { tenant, incident } of interrupted)
    log(`Incident ${incident} (tenant ${tenant}) had progressed, and its plans will not continue. Check its target.`);
  for (const { tenant, incident } of unerased)
    log(`Incident ${incident} (tenant ${tenant}) had been erased. Erase it again.`);
  for (const { tenant, incident } of brokenLogs)
    log(`The audit log of incident ${incident} (tenant ${tenant}) does not verify in any copy.`);
  for (const { tenant, id, email } of invited) log(`Invited ${id} (tenant ${tenant}) again, as ${email}.`);
  for (const { tenant, id } of lockedOut) log(`User ${id} (tenant ${tenant}) has no account and cannot sign in.`);
  for (const { id, suspended } of (await loadTenants(ports.store, tenant)).items)
    if (suspended) log(`Tenant ${id} is suspended. If it should not be, an owner of ${tenant} must resume it.`);
  log('Review the changes above, then have an owner of each tenant run `mendgate kill-switch off`.');
}

/** A copy has no workflows to stop. */
async function migrateCopy(access: TableAccess, warn: Log): Promise<void> {
  await migrateTable({ access, attempt: randomUUID(), clock, warn, isOutOfTime: () => false }, async () => {});
}

/**
 * A table can lose its marker along with other items. If the stack has an audit log, `inspectBackup` accepts only a
 * backup of the same stack, so the backup's marker also applies to the items that remain.
 */
async function assertLiveFormat(ports: RestorePorts, live: TableAccess, tenant: string): Promise<void> {
  if ((await readTableFormat(live)) !== undefined) return requireCurrentFormat(live);
  const archive = await ports.readArchive({ tenant, incident: tenantLogId });
  if (archive.size === 0) await getTableFormat(live);
}

/** Only keys are kept in memory, because a table can have gigabytes. */
interface Contents {
  partitions: Set<string>;
  users: Map<string, Key>;
}

/** Adds a table's keys to `contents`. With `logDamage`, it also checks that this release can read every item. */
async function scanTable({ aws }: Target, TableName: string, contents: Contents, logDamage?: Log): Promise<void> {
  const client = new DynamoDBClient(aws);
  for await (const { Items = [] } of paginateScan({ client }, { TableName, ConsistentRead: true })) {
    const items = Items.map(fromAttributes);
    for (const item of items.filter(({ pk }) => !pk.startsWith(journalPrefix))) {
      const problem = logDamage && findProblem(item);
      if (problem) logDamage(`Damaged in the backup: ${problem.message}`);
      contents.partitions.add(item.pk);
      if (item.type === schemas.user.type) contents.users.set(item.pk, { pk: item.pk, sk: item.sk });
    }
  }
}

function printLaterChanges({ laterEntries }: RestorePlan, log: Log): void {
  const changes = laterEntries.filter(({ actor }) => actor.kind === 'user');
  if (changes.length === 0) return;
  log('A restore can undo these later changes. Afterwards, repeat the revocations and deletions among them:');
  for (const { at, tenant, actor, event, subject } of changes)
    log(`  ${at} ${tenant} ${actor.id} ${event} ${JSON.stringify(subject)}`);
}

function printUnconfirmedUsers({ unconfirmed }: RestorePlan, log: Log): void {
  if (unconfirmed.length === 0) return;
  log(
    'The table has lost these users, so they return without roles. Add --confirm-user for each who should keep them,',
  );
  log('including an owner of each tenant:');
  for (const user of unconfirmed) log(`  ${nameUser(user)} (${user.email ?? 'no address'}): ${user.roles.join(', ')}`);
}

async function connect(target: Target, liveTable: string, backupTable: string): Promise<RestorePorts> {
  // A new or idle table throttles a burst of writes at first.
  const aws = { ...target.aws, maxAttempts: 10 };
  const client = DynamoDBDocumentClient.from(new DynamoDBClient(aws));
  const store = createDynamoStore({ client, table: liveTable });
  const auditTable = await readOutput(target, 'AuditTableName');
  const dynamodb = new DynamoDBClient(aws);
  const sfn = new SFNClient(aws);
  const machines = {
    investigation: await readOutput(target, 'InvestigationArn'),
    remediation: await readOutput(target, 'RemediationArn'),
  };
  return {
    store,
    clock,
    backup: createDynamoStore({ client, table: backupTable }),
    audit: createDynamoAuditTrail({ client, table: auditTable }),
    settings: createSettingsReader(store, readLayerConfig(join(assetPaths.layers, 'default-config'))),
    undeleteObjects: await openDeletedObjects(target),
    async readArchive(log) {
      const entries = new Map<number, ArchivedEntry>();
      const query = {
        TableName: auditTable,
        ConsistentRead: true,
        KeyConditionExpression: 'pk = :pk',
        ExpressionAttributeValues: { ':pk': { S: getAuditKey({ ...log, seq: 1 }).pk } },
      };
      for await (const { Items = [] } of paginateQuery({ client: dynamodb }, query))
        for (const { sk, hash, entry } of Items)
          entries.set(Number(sk?.S), { hash: hash?.S ?? '', entry: tryParseJson(entry?.S ?? '') });
      return entries;
    },
    stopExecution: (machine, name) => stopExecution(sfn, machines[machine], name),
  };
}

/** Objects are named by their hash and never change, so removing its delete marker restores one. */
async function openDeletedObjects(target: Target): Promise<RestorePorts['undeleteObjects']> {
  const s3 = new S3Client(target.aws);
  const Bucket = await readOutput(target, 'ObjectsBucketName');
  const markers = new Map<string, { Key: string; VersionId: string | undefined }>();
  for (let from: object | undefined = {}; from !== undefined;) {
    const page: ListObjectVersionsOutput = await s3.send(new ListObjectVersionsCommand({ Bucket, ...from }));
    for (const { Key = '', VersionId, IsLatest } of page.DeleteMarkers ?? [])
      if (IsLatest) markers.set(Key.slice(-64), { Key, VersionId });
    from = page.IsTruncated ? { KeyMarker: page.NextKeyMarker, VersionIdMarker: page.NextVersionIdMarker } : undefined;
  }
  return async (item) => {
    for (const [hash] of JSON.stringify(item).matchAll(/\b[0-9a-f]{64}\b/g)) {
      const marker = markers.get(hash);
      if (marker) await s3.send(new DeleteObjectCommand({ Bucket, ...marker }));
      markers.delete(hash);
    }
  };
}

/** A secret keeps its present value, so that a rotation is not undone. */
async function undeleteSecrets(target: Target, backupAt: Instant, log: Log): Promise<void> {
  const at = new Date(backupAt);
  for (const { Name, CreatedDate = at, DeletedDate } of (await listStackSecrets(target, true)).managed) {
    if (DeletedDate === undefined || DeletedDate < at || CreatedDate > at) continue;
    await new SecretsManagerClient(target.aws).send(new RestoreSecretCommand({ SecretId: Name }));
    log(`Brought back the deleted secret ${Name}.`);
  }
}

/** Only the knowledge worker may write to the index. */
async function queueIndexRebuild(target: Target, tenants: readonly string[]): Promise<void> {
  const QueueUrl = await readOutput(target, 'KnowledgeQueueUrl');
  const sqs = new SQSClient({ ...target.aws, useQueueUrlAsEndpoint: false });
  for (const tenant of tenants) {
    const message: KnowledgeMessage = { kind: 'rebuild', tenant, phase: 'add' };
    await sqs.send(new SendMessageCommand({ QueueUrl, MessageBody: JSON.stringify(message) }));
  }
}
