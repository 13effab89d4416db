import { randomBytes } from 'node:crypto';
import { ConditionalCheckFailedException, TransactionCanceledException } from '@aws-sdk/client-dynamodb';
import {
  DeleteCommand,
  type DynamoDBDocumentClient,
  PutCommand,
  TransactWriteCommand,
  type TransactWriteCommandInput,
} from '@aws-sdk/lib-dynamodb';
import { MendgateError } from '../../../contracts/common/errors.ts';
import type { Item, Key, TransactionResult, Write, WriteCondition } from '../../../core/platform/ports/storage.ts';
import { type Attributes, fromAttributes, getWriteId, toAttributes } from './item.ts';

const toCondition = (when: WriteCondition) =>
  when === 'absent'
    ? { ConditionExpression: 'attribute_not_exists(pk)' }
    : { ConditionExpression: 'rev = :rev', ExpressionAttributeValues: { ':rev': when } };
const returnExistingItem = { ReturnValuesOnConditionCheckFailure: 'ALL_OLD' } as const;
const pickKey = (key: Key): Key => ({ pk: key.pk, sk: key.sk });
const toExistingItem = (attributes: Attributes | undefined): Item | undefined =>
  attributes === undefined || Object.keys(attributes).length === 0 ? undefined : fromAttributes(attributes);

/** Puts one item conditionally, at half the cost of a transaction. */
export async function putItem(
  client: DynamoDBDocumentClient,
  table: string,
  item: Item,
  when: WriteCondition,
): Promise<TransactionResult> {
  const writeId = createWriteId();
  try {
    await client.send(
      new PutCommand({
        TableName: table,
        Item: toAttributes(item, writeId),
        ...toCondition(when),
        ...returnExistingItem,
      }),
    );
    return { ok: true };
  } catch (error) {
    return handleConditionFailure(error, writeId);
  }
}

/** Deletes one item if it has the expected revision. */
export async function deleteItem(
  client: DynamoDBDocumentClient,
  table: string,
  key: Key,
  when: number,
): Promise<TransactionResult> {
  try {
    await client.send(
      new DeleteCommand({ TableName: table, Key: pickKey(key), ...toCondition(when), ...returnExistingItem }),
    );
    return { ok: true };
  } catch (error) {
    return handleConditionFailure(error, undefined);
  }
}

/**
 * After a lost response, an SDK retry can fail its condition because the first attempt succeeded. A matching write ID
 * proves that. Otherwise the result of a retried write is unknown. Guessing could let two callers consume the same
 * single-use ticket, so this throws `Contended` and the caller reads again.
 */
function handleConditionFailure(error: unknown, writeId: string | undefined): TransactionResult {
  if (!(error instanceof ConditionalCheckFailedException)) throw error;
  const existing: Attributes = error.Item ?? {};
  if (writeId !== undefined && getWriteId(existing) === writeId) return { ok: true };
  if ((error.$metadata.attempts ?? 1) > 1) {
    throw new MendgateError(
      'Contended',
      'the response was lost: the result of the write is unknown',
      'Read the record again.',
    );
  }
  return { ok: false, conflicts: [{ index: 0, current: toExistingItem(existing) }] };
}

/** Applies all writes in one transaction. The SDK adds a request token, which makes retries idempotent. */
export async function writeTransaction(
  client: DynamoDBDocumentClient,
  table: string,
  writes: readonly Write[],
): Promise<TransactionResult> {
  const writeId = createWriteId();
  try {
    await client.send(
      new TransactWriteCommand({ TransactItems: writes.map((write) => toTransactItem(table, write, writeId)) }),
    );
    return { ok: true };
  } catch (error) {
    if (!(error instanceof TransactionCanceledException)) throw error;
    const conflicts = (error.CancellationReasons ?? []).flatMap((reason, index) =>
      reason.Code === 'ConditionalCheckFailed' ? [{ index, current: toExistingItem(reason.Item) }] : [],
    );
    if (conflicts.length === 0) throw error;
    return { ok: false, conflicts };
  }
}

type TransactItem = NonNullable<TransactWriteCommandInput['TransactItems']>[number];
function toTransactItem(table: string, write: Write, writeId: string): TransactItem {
  const shared = { TableName: table, ...toCondition(write.when), ...returnExistingItem };
  if ('put' in write) return { Put: { ...shared, Item: toAttributes(write.put, writeId) } };
  if ('remove' in write) return { Delete: { ...shared, Key: pickKey(write.remove) } };
  return { ConditionCheck: { ...shared, Key: pickKey(write.check) } };
}

const createWriteId = (): string => randomBytes(12).toString('base64url');
