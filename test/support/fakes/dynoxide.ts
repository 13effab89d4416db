import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { createServer } from 'node:net';
import { fileURLToPath } from 'node:url';
import { CreateTableCommand, DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocumentClient, QueryCommand } from '@aws-sdk/lib-dynamodb';
import { getAuditKey } from '../../../src/adapters/store/dynamodb/audit-table.ts';
import { incidentsTable } from '../../../src/adapters/store/dynamodb/table.ts';
import { auditTableDefinition } from './audit-table.ts';

const binary = fileURLToPath(new URL('../../../node_modules/@dynoxide/linux-x64/dynoxide', import.meta.url));

/** Set if the DynamoDB emulator is not available on this platform. */
export const dynoxideSkipReason = existsSync(binary)
  ? undefined
  : 'dynoxide is packaged for linux-x64 only and is not installed here: the DynamoDB adapter was not tested';

// The default reporter does not print the titles of skipped suites.
if (dynoxideSkipReason !== undefined) console.warn(`Skipping tests: ${dynoxideSkipReason}`);

export interface LocalDynamo {
  client: DynamoDBDocumentClient;
  table: string;
  /** Name of the audit table. */
  audit: string;
  close(): Promise<void>;
}

/** Starts an in-memory DynamoDB emulator on 127.0.0.1 and creates both tables. */
export async function startDynoxide(): Promise<LocalDynamo> {
  const port = await freePort();
  const server = spawn(binary, ['serve', '--host', '127.0.0.1', '--port', String(port)], {
    stdio: ['ignore', 'pipe', 'pipe'],
    env: {},
  });
  const exited = new Promise<void>((resolve) => server.once('exit', () => resolve()));
  await new Promise<void>((resolve, reject) => {
    const read = (text: Buffer) => String(text).includes('listening') && resolve();
    server.stdout.on('data', read);
    server.stderr.on('data', read);
    server.once('error', reject);
    server.once('exit', (code) => reject(new Error(`dynoxide exited with code ${code} during startup`)));
  });
  const baseClient = new DynamoDBClient({
    endpoint: `http://127.0.0.1:${port}`,
    region: 'eu-central-1',
    credentials: { accessKeyId: 'local', secretAccessKey: 'local' },
  });
  const [table, audit] = ['incidents', 'audit'];
  for (const [TableName, schema] of [
    [table, incidentsTable],
    [audit, auditTableDefinition],
  ] as const)
    await baseClient.send(
      new CreateTableCommand({
        TableName,
        // The SDK types require mutable arrays.
        ...(structuredClone(schema) as unknown as Omit<CreateTableCommand['input'], 'TableName'>),
      }),
    );
  return {
    client: DynamoDBDocumentClient.from(baseClient),
    table,
    audit,
    close: async () => {
      baseClient.destroy();
      server.kill('SIGKILL');
      await exited;
    },
  };
}

async function freePort(): Promise<number> {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const address = server.address();
  await new Promise((resolve) => server.close(resolve));
  if (address === null || typeof address === 'string') throw new Error('failed to allocate a port');
  return address.port;
}

/** Reads the audit entries of an incident in sequence order. */
export async function readAuditTable(dynamo: LocalDynamo, tenant: string, incident: string): Promise<unknown[]> {
  const { Items = [] } = await dynamo.client.send(
    new QueryCommand({
      TableName: dynamo.audit,
      KeyConditionExpression: 'pk = :pk',
      ExpressionAttributeValues: { ':pk': getAuditKey({ tenant, incident, seq: 1 }).pk },
      ConsistentRead: true,
    }),
  );
  return Items.map((item) => JSON.parse(item.entry as string) as unknown);
}
