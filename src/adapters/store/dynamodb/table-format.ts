// One item of the table records the format of its data. It is written before any other item.
import { type DynamoDBDocumentClient, ScanCommand } from '@aws-sdk/lib-dynamodb';
import { MendgateError } from '../../../contracts/common/errors.ts';
import type { Store } from '../../../core/platform/ports/storage.ts';
import { assertSupportedFormat, dataFormat, dataFormatKey } from '../../../shared/store/data-format.ts';
import { mapDynamoError } from './errors.ts';
import { createDynamoStore } from './store.ts';

/** A table, and the client that accesses it. */
export interface TableAccess {
  client: DynamoDBDocumentClient;
  table: string;
}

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
 * Returns the format in a table's marker, or undefined if it has none.
 *
 * @throws MendgateError `Unavailable` if this release can neither read nor migrate that format.
 */
export async function readTableFormat(access: TableAccess, location = `The table ${access.table}`) {
  const marker = await createDynamoStore(access).get(dataFormatKey);
  if (marker === undefined) return undefined;
  assertSupportedFormat(Number(marker.body.format), location, alternative);
  return Number(marker.body.format);
}

/**
 * Returns the format of a table that has a marker. It needs permission to read only that item.
 *
 * @throws MendgateError `Unavailable` if it has none, or like {@link readTableFormat}.
 */
export async function requireMarker(access: TableAccess): Promise<number> {
  const format = await readTableFormat(access);
  if (format === undefined) throw new UnmarkedTableError(access.table);
  return format;
}

/**
 * Checks that a table has the current format.
 *
 * @throws MendgateError `Contended` while it has yet to be migrated, because workflows retry that for the longest.
 */
export async function requireCurrentFormat(access: TableAccess): Promise<void> {
  if ((await requireMarker(access)) !== dataFormat)
    throw new MendgateError(
      'Contended',
      `The table ${access.table} is being migrated to data format ${dataFormat}`,
      'Nothing was changed. Try again when the deployment has ended.',
    );
}

/**
 * Returns the format of a table, which is the current one if it is empty. It changes nothing.
 *
 * @throws MendgateError `Unavailable` if it has items but no marker, or like {@link readTableFormat}.
 */
export async function getTableFormat(access: TableAccess, location = `The table ${access.table}`): Promise<number> {
  // The marker is read last, because another process can mark a new table and write to it between the two reads.
  const format = (await isEmpty(access)) ? dataFormat : await readTableFormat(access, location);
  if (format !== undefined) return format;
  throw new MendgateError(
    'Unavailable',
    `${location} has no record of its data format, so it was written by an earlier development version of Mendgate`,
    `Nothing was changed. Use the version that wrote it, or ${alternative}.`,
  );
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
  if (!ok) await requireCurrentFormat(access);
}

/**
 * Marks an empty table, or checks the marker of any other. Several processes can do this at the same time.
 *
 * @throws MendgateError if the table has data of another format.
 */
export async function initializeTable(access: TableAccess): Promise<void> {
  if ((await readTableFormat(access)) !== undefined) return requireCurrentFormat(access);
  await getTableFormat(access);
  await writeMarker(access);
}

/** Creates a store that neither reads nor writes until `check` has passed. Only a check that failed is repeated. */
export function createCheckedStore(access: TableAccess, check: (access: TableAccess) => Promise<unknown>): Store {
  const store = createDynamoStore(access);
  let result: Promise<unknown> | undefined;
  function checkOnce(): Promise<unknown> {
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
