import {
  CreateBackupCommand,
  DeleteBackupCommand,
  DeleteTableCommand,
  DescribeBackupCommand,
  DescribeTableCommand,
  DynamoDBClient,
  paginateListTables,
  RestoreTableFromBackupCommand,
  RestoreTableToPointInTimeCommand,
  waitUntilTableExists,
} from '@aws-sdk/client-dynamodb';
import pRetry from 'p-retry';
import type { Instant } from '../../../src/contracts/common/time.ts';
import { hashJson } from '../../../src/core/platform/store/hash.ts';
import { ignoreError, type Target } from '../target.ts';

/** What to restore: exactly one of a time, the ARN of a DynamoDB backup, and a table. */
export type BackupSource = Partial<Record<'time' | 'backup' | 'table', string | undefined>>;

const getCopyPrefix = ({ context }: Target) => `${context.stack}.restore.`;
const maxWaitSeconds = 12 * 3600;

/**
 * Returns a table with the backup's items, and the time that they are from. DynamoDB restores only into a new table. Its
 * name depends on the source, so a repeated command finds it.
 *
 * @throws Error if DynamoDB cannot restore the source.
 */
export async function openBackup(
  target: Target,
  liveTable: string,
  { time, backup, table }: BackupSource,
): Promise<{ table: string; at: Instant }> {
  const client = new DynamoDBClient(target.aws);
  if (table === liveTable) throw new Error(`${table} is the table of the stack. Use --time to restore it.`);
  const TableName = table ?? getCopyPrefix(target) + hashJson([liveTable, time ?? backup ?? '']).slice(0, 12);
  const copy = { TargetTableName: TableName, GlobalSecondaryIndexOverride: [] };
  const describe = () => client.send(new DescribeTableCommand({ TableName }));
  const existing = await (table ? describe() : describe().catch(ignoreError('ResourceNotFoundException')));
  let at: Date | undefined;
  if (time !== undefined) {
    at = new Date(time);
    if (!existing)
      await client.send(
        new RestoreTableToPointInTimeCommand({ ...copy, SourceTableName: liveTable, RestoreDateTime: at }),
      );
  } else if (backup !== undefined) {
    const { BackupDescription } = await client.send(new DescribeBackupCommand({ BackupArn: backup }));
    at = BackupDescription?.BackupDetails?.BackupCreationDateTime;
    if (!existing) await client.send(new RestoreTableFromBackupCommand({ ...copy, BackupArn: backup }));
  } else at = existing?.Table?.RestoreSummary?.RestoreDateTime;
  await waitUntilTableExists({ client, minDelay: 1, maxDelay: 30, maxWaitTime: maxWaitSeconds }, { TableName });
  // The present is the safe guess, because every plan for an earlier alert then needs a new decision.
  return { table: TableName, at: (at ?? new Date()).toISOString() };
}

/** Copies a table through a backup, which keeps its encryption, and returns the name of the copy. */
export async function copyTable(target: Target, liveTable: string, TableName: string): Promise<string> {
  const client = new DynamoDBClient(target.aws);
  const created = await client.send(new CreateBackupCommand({ TableName, BackupName: `${getCopyPrefix(target)}copy` }));
  const BackupArn = created.BackupDetails?.BackupArn;
  try {
    // A new backup cannot be restored for a short time.
    const shouldRetry = ({ error }: { error: Error }) => error.name === 'BackupInUseException';
    return (await pRetry(() => openBackup(target, liveTable, { backup: BackupArn }), { shouldRetry })).table;
  } finally {
    await client.send(new DeleteBackupCommand({ BackupArn }));
  }
}

/** Deletes the tables that {@link openBackup} has created, including those of interrupted restores. */
export async function deleteBackupCopies(target: Target): Promise<void> {
  const client = new DynamoDBClient(target.aws);
  for await (const { TableNames = [] } of paginateListTables({ client }, {}))
    for (const TableName of TableNames.filter((name) => name.startsWith(getCopyPrefix(target))))
      await client.send(new DeleteTableCommand({ TableName })).catch(ignoreError('ResourceInUseException'));
}
