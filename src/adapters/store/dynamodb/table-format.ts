// One item of the table records the format of its data. It is written before any other item.
import { type DynamoDBDocumentClient, ScanCommand } from '@aws-sdk/lib-dynamodb';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { assertDataFormat, dataFormat, dataFormatKey } from '../../../contracts/store/data-format.ts';
import type { Store } from '../../../core/platform/ports/storage.ts';
import { mapDynamoError } from './errors.ts';
import { createDynamoStore } from './store.ts';

/** A table, and the client that accesses it. */
export interface TableAccess {
  client: DynamoDBDocumentClient;
  table: string;
}

/** The format of a table that has items but no marker. */
const unmarkedFormat = 1;
const alternative = 'start with no data in a stack of another name';

/** The table has no marker, and the caller may not scan it to find out whether it is empty. */
export class UnmarkedTableError extends MendgateError {
  constructor(table: string) {
    super(
      'Unavailable',
      `The table ${table} is not set up yet, or was written by an earlier development version of Mendgate`,
      `Nothing was changed. If the stack is new, try again in a minute. Otherwise, use the version that wrote it, or ${alternative}.`,
    );
  }
}

/**
 * Returns whether a table has the marker.
 *
 * @throws MendgateError `Unavailable` if the marker names another format.
 */
export async function checkMarker(access: TableAccess, location = `The table ${access.table}`): Promise<boolean> {
  const marker = await createDynamoStore(access).get(dataFormatKey);
  if (marker !== undefined) assertDataFormat(Number(marker.body.format), location, alternative);
  return marker !== undefined;
}

/**
 * Checks that a table has the current marker. It needs permission to read only that item.
 *
 * @throws MendgateError `Unavailable` if it does not.
 */
export async function requireMarker(access: TableAccess): Promise<void> {
  if (!(await checkMarker(access))) throw new UnmarkedTableError(access.table);
}

/**
 * Checks that a table is empty or has the current marker. It changes nothing.
 *
 * @throws MendgateError `Unavailable` if the table has data of another format.
 */
export async function assertTableFormat(access: TableAccess, location = `The table ${access.table}`): Promise<void> {
  // The marker is read last, because another process can mark a new table and write to it between the two reads.
  if ((await isEmpty(access)) || (await checkMarker(access, location))) return;
  assertDataFormat(unmarkedFormat, location, alternative);
}

async function isEmpty({ client, table }: TableAccess): Promise<boolean> {
  try {
    const { Items = [] } = await client.send(new ScanCommand({ TableName: table, Limit: 1, ConsistentRead: true }));
    return Items.length === 0;
  } catch (error) {
    throw mapDynamoError(error, table);
  }
}

/** Writes the marker unless the table has one. The caller must know that its items have the current format. */
export async function writeMarker(access: TableAccess): Promise<void> {
  const put = { ...dataFormatKey, type: 'FORMAT', v: 1, rev: 1, body: { format: dataFormat } };
  const { ok } = await createDynamoStore(access).write([{ put, when: 'absent' }]);
  if (!ok) await requireMarker(access);
}

/**
 * Marks an empty table, or checks the marker of any other. Several processes can do this at the same time.
 *
 * @throws MendgateError `Unavailable` if the table has data of another format.
 */
export async function initializeTable(access: TableAccess): Promise<void> {
  if (await checkMarker(access)) return;
  await assertTableFormat(access);
  await writeMarker(access);
}

/** Creates a store that neither reads nor writes until `check` has passed. Only a check that failed is repeated. */
export function createCheckedStore(access: TableAccess, check: (access: TableAccess) => Promise<void>): Store {
  const store = createDynamoStore(access);
  let result: Promise<void> | undefined;
  function checkOnce(): Promise<void> {
    result ??= check(access).catch((error: unknown) => {
      result = undefined;
      throw error;
    });
    return result;
  }
  return {
    ...store,
    get: (key) => checkOnce().then(() => store.get(key)),
    query: (request) => checkOnce().then(() => store.query(request)),
    queryIndex: (request) => checkOnce().then(() => store.queryIndex(request)),
    write: (writes) => checkOnce().then(() => store.write(writes)),
  };
}
