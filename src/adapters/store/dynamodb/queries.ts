import { type DynamoDBDocumentClient, paginateScan, QueryCommand, type QueryCommandInput } from '@aws-sdk/lib-dynamodb';
import type { Item, Key, Page, Store } from '../../../core/platform/ports/storage.ts';
import { compareKeys, decodeCursor, encodeCursor, getPrefixUpperBound } from '../../shared/pagination.ts';
import { storeLimits, validateKeyPart, validatePageSize } from '../../shared/store-limits.ts';
import { fromAttributes } from './item.ts';
import { listIndex } from './table.ts';

type QueryRequest = Parameters<Store['query']>[0];
type BrowseRequest = Parameters<Store['queryIndex']>[0];

/** Reads one page of a partition with strong consistency. */
export async function queryPartition(
  client: DynamoDBDocumentClient,
  table: string,
  request: QueryRequest,
): Promise<Page> {
  const { pk, prefix = '', after, newestFirst = false, limit } = request;
  validateKeyPart(pk, 'pk', storeLimits.partitionKeyBytes);
  if (after !== undefined) validateKeyPart(after, 'after', storeLimits.sortKeyBytes);
  validatePageSize(limit);
  const start = resolveStartKey(prefix, after, newestFirst);
  if (start === 'beyond') return { items: [] };
  const input: QueryCommandInput = {
    TableName: table,
    ConsistentRead: true,
    ScanIndexForward: !newestFirst,
    KeyConditionExpression: prefix === '' ? 'pk = :pk' : 'pk = :pk AND begins_with(sk, :prefix)',
    ExpressionAttributeValues: prefix === '' ? { ':pk': pk } : { ':pk': pk, ':prefix': prefix },
    ...(start === undefined ? {} : { ExclusiveStartKey: { pk, sk: start } }),
  };
  return toPage(await fetchItems(client, input, limit), limit, (last) => last.sk);
}

/** Reads one page of a list from the eventually consistent index. */
export async function browseList(client: DynamoDBDocumentClient, table: string, request: BrowseRequest): Promise<Page> {
  const { list, range, newestFirst = false, limit, cursor } = request;
  validateKeyPart(list, 'list', storeLimits.partitionKeyBytes);
  validatePageSize(limit);
  const input: QueryCommandInput = {
    TableName: table,
    IndexName: listIndex,
    ScanIndexForward: !newestFirst,
    KeyConditionExpression: range ? '#list = :list AND #order BETWEEN :from AND :to' : '#list = :list',
    ExpressionAttributeNames: { '#list': 'list', ...(range && { '#order': 'order' }) },
    ExpressionAttributeValues: { ':list': list, ...(range && { ':from': range.from, ':to': range.to }) },
    ...(cursor === undefined ? {} : { ExclusiveStartKey: { list, ...decodeCursor(cursor) } }),
  };
  return toPage(await fetchItems(client, input, limit), limit, encodeCursor);
}

/**
 * DynamoDB allows one sort key condition, so `after` is sent as the exclusive start key. A start key outside the prefix
 * is rejected ("outside query boundaries"), so that case is resolved here.
 */
function resolveStartKey(
  prefix: string,
  after: string | undefined,
  newestFirst: boolean,
): string | 'beyond' | undefined {
  if (after === undefined || after.startsWith(prefix)) return after;
  const end = getPrefixUpperBound(prefix);
  const isBeforePrefix = compareKeys(after, prefix) < 0 || end === undefined || compareKeys(after, end) < 0;
  return isBeforePrefix === newestFirst ? 'beyond' : undefined;
}

/** Fetches one extra item to detect a next page. Responses are limited to 1 MB, so this may take several requests. */
async function fetchItems(client: DynamoDBDocumentClient, firstInput: QueryCommandInput, limit: number | undefined) {
  const items: Item[] = [];
  let input = firstInput;
  for (;;) {
    const remaining = limit === undefined ? undefined : limit + 1 - items.length;
    const response = await client.send(
      new QueryCommand(remaining === undefined ? input : { ...input, Limit: remaining }),
    );
    for (const attributes of response.Items ?? []) items.push(fromAttributes(attributes));
    if (response.LastEvaluatedKey === undefined || (limit !== undefined && items.length > limit)) return items;
    input = { ...firstInput, ExclusiveStartKey: response.LastEvaluatedKey };
  }
}

function toPage(found: readonly Item[], limit: number | undefined, getCursor: (last: Item) => string): Page {
  const items = found.slice(0, limit ?? found.length);
  const last = items.at(-1);
  return found.length > items.length && last !== undefined ? { items, cursor: getCursor(last) } : { items };
}

/** Reads the items of some types from a whole table. Each page but the last has the key after which the next one starts. */
export async function* scanTypes(
  { client, table }: { client: DynamoDBDocumentClient; table: string },
  types: readonly string[],
  startingToken?: Key,
): AsyncGenerator<{ items: Item[]; after: Key | undefined }> {
  const values = Object.fromEntries(types.map((type, index) => [`:type${index}`, type]));
  const scan = {
    TableName: table,
    ConsistentRead: true,
    FilterExpression: `#type IN (${Object.keys(values).join(', ')})`,
    ExpressionAttributeNames: { '#type': 'type' },
    ExpressionAttributeValues: values,
  };
  for await (const { Items = [], LastEvaluatedKey } of paginateScan({ client, startingToken }, scan))
    yield { items: Items.map(fromAttributes), after: LastEvaluatedKey as Key | undefined };
}
