import type { Item } from '../../../core/platform/ports/storage.ts';
import { parseItemBody } from '../../shared/store-limits.ts';

/**
 * The DynamoDB attributes of an item. The body is stored as a JSON string because native maps restrict numbers (38
 * digits, below 1e126), nesting (32 levels) and empty keys, and no query needs part of a body.
 */
export type Attributes = Record<string, unknown>;

/**
 * Converts an item to DynamoDB attributes.
 *
 * @param writeId - Identifies this write. If the SDK retries after a lost response and the condition fails, the ID
 * shows whether the first attempt succeeded.
 */
export const toAttributes = (item: Item, writeId: string): Attributes => ({
  pk: item.pk,
  sk: item.sk,
  type: item.type,
  v: item.v,
  rev: item.rev,
  ...(item.list === undefined ? {} : { list: item.list }),
  ...(item.order === undefined ? {} : { order: item.order }),
  body: JSON.stringify(item.body),
  write: writeId,
});

/** Converts attributes to an item. Also accepts marshalled values (`{ S }`, `{ N }`), which exceptions contain. */
export function fromAttributes(attributes: Attributes): Item {
  const getString = (name: string): string | undefined => {
    const value = attributes[name];
    return typeof value === 'string' ? value : (value as { S?: string } | undefined)?.S;
  };
  const getNumber = (name: string): number => {
    const value = attributes[name];
    return typeof value === 'number' ? value : Number((value as { N?: string } | undefined)?.N);
  };
  const list = getString('list');
  const order = getString('order');
  return {
    pk: getString('pk') ?? '',
    sk: getString('sk') ?? '',
    type: getString('type') ?? '',
    v: getNumber('v'),
    rev: getNumber('rev'),
    ...(list === undefined ? {} : { list }),
    ...(order === undefined ? {} : { order }),
    body: parseItemBody(getString('body') ?? ''),
  };
}

/** Returns the ID of the write that stored these attributes. */
export const getWriteId = (attributes: Attributes): unknown => {
  const value = attributes.write;
  return typeof value === 'string' ? value : (value as { S?: string } | undefined)?.S;
};
