// Converts records of an earlier data format. Each store has its own way to apply the results without risking the data.

import { MendgateError, toMendgateError } from '../../contracts/common/errors.ts';
import { dataFormat, type EarlierFormat, earlierFormats } from '../../shared/store/data-format.ts';
import type { Item, Key, Store, Write } from '../platform/ports/storage.ts';
import { findSchema } from '../platform/store/damage.ts';
import { parseItem, toItem } from '../platform/store/schemas.ts';
import { fromFormat4 } from './format-4/migration.ts';
import { fromFormat6 } from './format-6/migrations.ts';
import type { ConversionContext, Draft, Migration } from './migration.ts';

const migrations: Readonly<Record<EarlierFormat, readonly Migration[]>> = { 4: [fromFormat4], 6: fromFormat6 };

/** The data that is migrated. `original` must return its records as they were before the first write. */
export interface MigrationSource extends Omit<ConversionContext, 'read'> {
  format: number;
  original: Pick<Store, 'get'>;
}

/** One write of a migration, and the item that it replaces or deletes. */
export interface Replacement {
  write: Write;
  before: Item | undefined;
}

const listMigrations = (format: number): Migration[] =>
  earlierFormats.filter((from) => from >= format).flatMap((from) => migrations[from]);

const hasKey = (key: Key) => (other: Key) => other.pk === key.pk && other.sk === key.sk;

/** Lists the item types that the migrations from a format convert. */
export const listMigratedTypes = (format: number): string[] => [
  ...new Set(listMigrations(format).flatMap(Object.keys)),
];

/** Applies the migrations from the source's format to a record. The results are not validated. */
export const convertRecord = (record: Draft, source: MigrationSource): Promise<Draft[]> =>
  applyMigrations(record, listMigrations(source.format), source);

async function applyMigrations(record: Draft, steps: readonly Migration[], source: MigrationSource): Promise<Draft[]> {
  let drafts = [record];
  for (const [index, migration] of steps.entries()) {
    const read = async <Body>(key: Key) => {
      const original = await source.original.get(key);
      const converted = original && (await applyMigrations(original, steps.slice(0, index), source));
      return converted?.find(hasKey(key))?.body as Body | undefined;
    };
    const context = { read, warn: source.warn, now: source.now };
    const next: Draft[] = [];
    for (const draft of drafts)
      next.push(...((await migration[draft.type]?.(draft as Draft<never>, context)) ?? [draft]));
    // An earlier migration has the last word on a record that both add.
    drafts = next.filter((draft, position) => next.findLastIndex(hasKey(draft)) === position);
  }
  return drafts;
}

/** Whether an item is left as it is: it has been migrated, or its body was already lost to damage. */
const isSkipped = ({ v, body }: Item): boolean => v === dataFormat || Object.keys(body).length === 0;

/**
 * Returns the items that replace an item of an earlier format, each checked against its current schema.
 *
 * @throws MendgateError `Unavailable` that names the item, if a result is invalid.
 */
export async function migrateItem(item: Item, source: MigrationSource): Promise<Item[]> {
  if (isSkipped(item)) return [item];
  try {
    return (await convertRecord(item, source)).map(({ pk, sk, type, body }) => {
      const schema = findSchema(type);
      if (schema === undefined) throw new Error(`this release has no records of type ${type}`);
      const converted = toItem({ type, schema: schema.schema }, { pk, sk }, item.rev, body);
      const { key, value } = parseItem(schema, converted);
      return { ...converted, v: dataFormat, ...schema.list?.(value, key) };
    });
  } catch (error) {
    const cause = toMendgateError(error);
    // The store could not read another record.
    if (cause.code !== 'Internal') throw cause;
    throw new MendgateError(
      'Unavailable',
      `the record ${item.pk} ${item.sk} of data format ${source.format} cannot be migrated: ${(error as Error).message}`,
      'The earlier version can still use the data. Run its `mendgate doctor`. If that finds no damage, report this as a bug.',
    );
  }
}

/** Builds the transaction that migrates an item of `store`. It is empty if the item has been migrated. */
export async function buildReplacements(
  store: Pick<Store, 'get'>,
  item: Item,
  source: MigrationSource,
): Promise<Replacement[]> {
  if (isSkipped(item)) return [];
  const results = await migrateItem(item, source);
  const replacements: Replacement[] = [];
  for (const result of results) {
    const before = hasKey(item)(result) ? item : await store.get(result);
    const write: Write = { put: { ...result, rev: (before?.rev ?? 0) + 1 }, when: before?.rev ?? 'absent' };
    replacements.push({ write, before });
  }
  if (!results.some(hasKey(item)))
    replacements.push({ write: { remove: { pk: item.pk, sk: item.sk }, when: item.rev }, before: item });
  return replacements;
}
