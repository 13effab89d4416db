// The table's marker records how far a migration is, so that any invocation can continue or undo it. Its `format`
// changes last. Until then, the functions of this release refuse the table.

import pMap from 'p-map';
import * as z from 'zod';
import { scanTypes } from '../../../adapters/store/dynamodb/queries.ts';
import { createDynamoStore } from '../../../adapters/store/dynamodb/store.ts';
import { initializeTable, readTableFormat, type TableAccess } from '../../../adapters/store/dynamodb/table-format.ts';
import { MendgateError, toMendgateError } from '../../../contracts/common/errors.ts';
import { copyAsJson } from '../../../contracts/common/json.ts';
import { Instant, secondsBetween } from '../../../contracts/common/time.ts';
import { listStoppedExecutions, type RestartRow } from '../../../core/incidents/restart.ts';
import { buildReplacements, listMigratedTypes, type MigrationSource } from '../../../core/migrations/migrate.ts';
import type { Item, Key, Store } from '../../../core/platform/ports/storage.ts';
import type { Clock } from '../../../core/platform/ports/time.ts';
import { prefixes } from '../../../core/platform/store/keys.ts';
import { dataFormat, dataFormatKey } from '../../../shared/store/data-format.ts';
import { joinSentences, toSentence } from '../../../text/text.ts';
import { concurrency, emptyJournal, listWritten, openOriginal, writeWithJournal } from './journal.ts';

const Marker = z.object({
  format: z.int(),
  migration: z
    .object({
      to: z.int(),
      attempt: z.string(),
      startedAt: Instant,
      /** The last key that has been converted. */
      after: z.object({ pk: z.string(), sk: z.string() }).optional(),
      /** Why it is being undone. */
      failure: z.string().optional(),
    })
    .optional(),
});
type Marker = z.infer<typeof Marker>;
type MigrationState = NonNullable<Marker['migration']>;

/** What the migration of a table needs. */
export interface TableMigration {
  access: TableAccess;
  clock: Clock;
  warn(message: string): void;
  /** After this time since the attempt began, it is undone. */
  maxSeconds?: number;
  /** Only the same attempt continues a migration. Any other undoes it first, because the earlier release may have run since. */
  attempt: string;
  isOutOfTime(): boolean;
}

/** `unfinished` means that time ran out, and that another call with the same attempt continues. */
export type Progress = 'done' | 'unfinished';

/** Reads the marker. `save` fails if another process has changed it since. */
async function openMarker(store: Store) {
  const item = await store.get(dataFormatKey);
  let { rev } = item ?? { rev: 0 };
  const marker = {
    value: item ? Marker.parse(item.body) : { format: dataFormat },
    async save(value: Marker): Promise<void> {
      const put = { ...dataFormatKey, type: 'FORMAT', v: 1, rev: rev + 1, body: copyAsJson(value) as Item['body'] };
      if (!(await store.write([{ put, when: rev }])).ok)
        throw new MendgateError('Conflict', 'another deployment is migrating the table', 'Wait for it to end.');
      [marker.value, rev] = [value, put.rev];
    },
  };
  return marker;
}

/**
 * Brings a table to the current format, or marks it if it is empty.
 *
 * @throws MendgateError `Unavailable` if it cannot. The table then has its earlier data again.
 */
export async function migrateTable(
  migration: TableMigration,
  stopExecution: (execution: RestartRow['executions'][number]) => Promise<void>,
): Promise<Progress> {
  const { access, attempt, clock } = migration;
  const format = await readTableFormat(access);
  if (format === undefined) return initializeTable(access).then(() => 'done');
  const store = createDynamoStore(access);
  const earlier = (await openMarker(store)).value.migration;
  if (earlier?.attempt !== attempt || earlier.failure !== undefined || format === dataFormat) {
    if ((await closeMigration(migration)) === 'unfinished') return 'unfinished';
    if (earlier?.attempt === attempt && earlier.failure !== undefined)
      throw new MendgateError('Unavailable', earlier.failure, 'The migration was undone.');
  }
  if (format === dataFormat) return 'done';
  const marker = await openMarker(store);
  const state = marker.value.migration ?? { to: dataFormat, attempt, startedAt: clock.now() };
  await marker.save({ format, migration: state });
  try {
    const after = await convertPages(migration, format, state);
    if (after !== undefined)
      return await marker.save({ format, migration: { ...state, after } }).then(() => 'unfinished');
    await pMap(listStoppedExecutions(await listWritten(store, prefixes.outbox)), stopExecution, { concurrency: 5 });
    await marker.save({ format: dataFormat, migration: state });
  } catch (error) {
    const { message, hint } = toMendgateError(error instanceof AggregateError ? error.errors[0] : error);
    await marker.save({ format, migration: { ...state, failure: joinSentences(toSentence(message), hint) } });
  }
  // This deletes the journal, or undoes the changes and throws.
  return migrateTable(migration, stopExecution);
}

/** Converts the items after the saved key. If time runs out before the end, it returns the last key that it has read. */
async function convertPages(
  migration: TableMigration,
  format: number,
  state: MigrationState,
): Promise<Key | undefined> {
  const { access, clock, warn, isOutOfTime, maxSeconds = Number.POSITIVE_INFINITY } = migration;
  const store = createDynamoStore(access);
  const source = { format, warn, now: clock.now(), original: openOriginal(store) };
  for await (const { items, after } of scanTypes(access, listMigratedTypes(format), state.after)) {
    if (secondsBetween(state.startedAt, clock.now()) > maxSeconds)
      throw new MendgateError(
        'Unavailable',
        `the table is too large to migrate in ${maxSeconds / 60} minutes`,
        'Lower incidentRetentionDays in the earlier version, or restore the table into a new stack.',
      );
    // Every transaction must have ended before an undo begins.
    await pMap(items, (item) => convertItem(store, item, source), { concurrency, stopOnError: false });
    if (after !== undefined && isOutOfTime()) return after;
  }
  return undefined;
}

const maxConflicts = 10;

/** An invocation of the earlier release can still be writing, and two items can both write a third. */
async function convertItem(store: Store, scanned: Item, source: MigrationSource): Promise<void> {
  let item: Item | undefined = scanned;
  for (let conflicts = 1; item !== undefined; conflicts++) {
    const replacements = await buildReplacements(store, item, source);
    const isWritten = await writeWithJournal(store, replacements).catch((error: unknown) => {
      if (conflicts < maxConflicts && ['Contended', 'Throttled'].includes(toMendgateError(error).code)) return false;
      throw error;
    });
    if (isWritten) return;
    if (conflicts >= maxConflicts)
      throw new MendgateError('Contended', `the record ${item.pk} ${item.sk} keeps changing`, 'Deploy again.');
    await store.backOff?.(conflicts);
    item = await store.get(scanned);
  }
}

/** Deletes the journal of a migration that has changed the table's format, and undoes any other. */
export async function closeMigration({ access, isOutOfTime }: Pick<TableMigration, 'access' | 'isOutOfTime'>) {
  const store = createDynamoStore(access);
  const marker = await openMarker(store);
  const { format, migration } = marker.value;
  if (migration === undefined) return 'done';
  const isDone = migration.to === format;
  // An invocation that is still converting can then no longer change the format.
  if (!isDone) await marker.save({ format, migration: { failure: 'It was rolled back.', ...migration } });
  if (!(await emptyJournal(store, isDone ? 'keep' : 'undo', isOutOfTime))) return 'unfinished';
  await marker.save({ format });
  return 'done';
}
