import { setTimeout as wait } from 'node:timers/promises';
import { type DynamoDBDocumentClient, GetCommand } from '@aws-sdk/lib-dynamodb';
import type { Item, Key, Store, TransactionResult } from '../../../core/platform/ports/storage.ts';
import { validateKey, validateWrites } from '../../shared/store-limits.ts';
import { mapDynamoError } from './errors.ts';
import { fromAttributes } from './item.ts';
import { browseList, queryPartition } from './queries.ts';
import { deleteItem, putItem, writeTransaction } from './writes.ts';

/** The cap keeps 100 attempts at about ten seconds. */
const backoffMillis = { base: 10, max: 200 };

/** Creates a store backed by DynamoDB. All reads except `browse` are strongly consistent. */
export function createDynamoStore({ client, table }: { client: DynamoDBDocumentClient; table: string }): Store {
  const withErrorMapping = async <T>(fn: () => Promise<T>): Promise<T> => {
    try {
      return await fn();
    } catch (error) {
      throw mapDynamoError(error, table);
    }
  };
  const read = async (key: Key): Promise<Item | undefined> => {
    const request = new GetCommand({ TableName: table, Key: { pk: key.pk, sk: key.sk }, ConsistentRead: true });
    const response = await client.send(request);
    return response.Item === undefined ? undefined : fromAttributes(response.Item);
  };

  return {
    get: (key) =>
      withErrorMapping(async () => {
        validateKey(key);
        return read(key);
      }),
    query: (request) => withErrorMapping(() => queryPartition(client, table, request)),
    queryIndex: (request) => withErrorMapping(() => browseList(client, table, request)),
    // The wait is random, so that the functions that lost a conflict do not collide again.
    backOff: (conflicts) => wait(Math.random() * Math.min(backoffMillis.max, backoffMillis.base * 2 ** conflicts)),
    write: (writes) =>
      withErrorMapping(async (): Promise<TransactionResult> => {
        validateWrites(writes);
        const [first, second] = writes;
        if (first === undefined) return { ok: true };
        if (second !== undefined) return writeTransaction(client, table, writes);
        if ('put' in first) return putItem(client, table, first.put, first.when);
        if ('remove' in first) return deleteItem(client, table, first.remove, first.when);
        // A single condition check writes nothing, so a consistent read is equivalent.
        const found = await read(first.check);
        const conditionMet = first.when === 'absent' ? found === undefined : found?.rev === first.when;
        return conditionMet ? { ok: true } : { ok: false, conflicts: [{ index: 0, current: found }] };
      }),
  };
}
