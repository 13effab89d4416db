import type { SQLInputValue } from 'node:sqlite';
import { toMendgateError } from '../../../contracts/common/errors.ts';
import type {
  Item,
  Key,
  Page,
  Store,
  TransactionResult,
  Write,
  WriteCondition,
} from '../../../core/platform/ports/storage.ts';
import { decodeCursor, encodeCursor, getPrefixUpperBound } from '../../shared/pagination.ts';
import {
  getWriteKey,
  parseItemBody,
  storeLimits,
  validateKey,
  validateKeyPart,
  validatePageSize,
  validateWrites,
} from '../../shared/store-limits.ts';
import { appendChange } from './change-stream.ts';
import type { Database } from './database.ts';
import type { PendingWrites } from './pending-writes.ts';

/** A row of the `records` table. */
export interface RecordRow {
  pk: string;
  sk: string;
  type: string;
  v: number;
  rev: number;
  list: string | null;
  sort_order: string | null;
  body: string;
}
type Select = (sql: string, ...values: SQLInputValue[]) => RecordRow[];
/** Column order of {@link toRow}. */
const columns = 'pk, sk, type, v, rev, list, sort_order, body';
const selectByKey = `SELECT ${columns} FROM records WHERE pk = ? AND sk = ?`;

/** Converts an item to SQL parameters. */
const toRow = (item: Item): SQLInputValue[] => [
  item.pk,
  item.sk,
  item.type,
  item.v,
  item.rev,
  item.list ?? null,
  item.order ?? null,
  JSON.stringify(item.body),
];

/** Converts a row to an item. */
const fromRow = (row: RecordRow): Item => ({
  pk: row.pk,
  sk: row.sk,
  type: row.type,
  v: row.v,
  rev: row.rev,
  ...(row.list === null ? {} : { list: row.list }),
  ...(row.sort_order === null ? {} : { order: row.sort_order }),
  body: parseItemBody(row.body),
});

/** Iterates over all items, or over those of some types. */
export function* scanItems(db: Database, types?: readonly string[]): Generator<Item> {
  for (let after = 0; ;) {
    const rows = db.all<RecordRow & { rowid: number }>(
      `SELECT rowid, ${columns} FROM records
       WHERE rowid > ?1 AND (?2 IS NULL OR type IN (SELECT value FROM json_each(?2))) ORDER BY rowid LIMIT 200`,
      after,
      types ? JSON.stringify(types) : null,
    );
    if (rows.length === 0) return;
    yield* rows.map(fromRow);
    after = rows.at(-1)?.rowid ?? after;
  }
}

/** Hides the table behind a view of it that has the pending changes. The parameter is their rows as JSON. */
const pendingView = `
  WITH pending (${columns}) AS (
    SELECT ${columns.split(',').map((_, index) => `value ->> ${index}`)} FROM json_each(?)
  ), records AS (
    SELECT ${columns} FROM main.records WHERE (pk, sk) NOT IN (SELECT pk, sk FROM pending)
    UNION ALL SELECT * FROM pending WHERE type IS NOT NULL
  )`;

/**
 * Creates a store backed by SQLite. Items whose sort key starts with a prefix in `options.stream` are also appended to
 * the change stream, in the same transaction.
 *
 * With `options.pending`, a transaction that has a priority succeeds even if the database cannot be written. Reads show
 * it at once, and every later write stores it first, even an empty one.
 */
export function createSqliteStore(
  db: Database,
  { stream = [], pending }: { stream?: readonly string[]; pending?: PendingWrites | undefined } = {},
): Store {
  const selectStored: Select = (sql, ...values) => db.all<RecordRow>(sql, ...values);
  const select: Select = (sql, ...values) => {
    if (pending === undefined || pending.isEmpty()) return selectStored(sql, ...values);
    const rows = pending.listChanges().map(({ key, item }) => (item ? toRow(item) : [key.pk, key.sk]));
    return selectStored(`${pendingView} ${sql}`, JSON.stringify(rows), ...values);
  };

  const read = (key: Key, from = select): Item | undefined => {
    const [row] = from(selectByKey, key.pk, key.sk);
    return row === undefined ? undefined : fromRow(row);
  };

  const checkConditions = (writes: readonly Write[], from: Select): TransactionResult => {
    const conflicts = writes.flatMap((write, index) => {
      const found = read(getWriteKey(write), from);
      return isConditionMet(write.when, found) ? [] : [{ index, current: found }];
    });
    return conflicts.length > 0 ? { ok: false, conflicts } : { ok: true };
  };

  const apply = (write: Write): void => {
    if ('put' in write) {
      const item = write.put;
      db.run(`INSERT OR REPLACE INTO records (${columns}) VALUES (?, ?, ?, ?, ?, ?, ?, ?)`, ...toRow(item));
      if (stream.some((prefix) => item.sk.startsWith(prefix))) appendChange(db, item);
    } else if ('remove' in write) {
      db.run('DELETE FROM records WHERE pk = ? AND sk = ?', write.remove.pk, write.remove.sk);
    }
  };

  const transact = (writes: readonly Write[]): TransactionResult =>
    db.transaction(() => {
      const result = checkConditions(writes, selectStored);
      if (result.ok) for (const write of writes) apply(write);
      return result;
    });

  return {
    async get(key) {
      validateKey(key);
      return read(key);
    },

    async query({ pk, prefix, after, newestFirst = false, limit }) {
      validateKeyPart(pk, 'pk', storeLimits.partitionKeyBytes);
      if (after !== undefined) validateKeyPart(after, 'after', storeLimits.sortKeyBytes);
      validatePageSize(limit);
      const where = ['pk = ?'];
      const values: SQLInputValue[] = [pk];
      const add = (condition: string, value: string | undefined) => {
        if (value === undefined) return;
        where.push(condition);
        values.push(value);
      };
      add('sk >= ?', prefix);
      add('sk < ?', prefix === undefined ? undefined : getPrefixUpperBound(prefix));
      add(newestFirst ? 'sk < ?' : 'sk > ?', after);
      const direction = newestFirst ? 'DESC' : 'ASC';
      const rows = select(
        `SELECT ${columns} FROM records WHERE ${where.join(' AND ')} ORDER BY sk ${direction} LIMIT CAST(? AS INTEGER)`,
        ...values,
        toSqlLimit(limit),
      );
      return toPage(rows, limit, (last) => last.sk);
    },

    async queryIndex({ list, range, newestFirst = false, limit, cursor }) {
      validateKeyPart(list, 'list', storeLimits.partitionKeyBytes);
      validatePageSize(limit);
      const from = cursor === undefined ? undefined : decodeCursor(cursor);
      const direction = newestFirst ? 'DESC' : 'ASC';
      const rangeCondition = range === undefined ? '' : 'AND sort_order BETWEEN ? AND ?';
      const cursorCondition = from === undefined ? '' : `AND (sort_order, pk, sk) ${newestFirst ? '<' : '>'} (?, ?, ?)`;
      const rows = select(
        `SELECT ${columns} FROM records WHERE list = ? ${rangeCondition} ${cursorCondition}
         ORDER BY sort_order ${direction}, pk ${direction}, sk ${direction} LIMIT CAST(? AS INTEGER)`,
        list,
        ...(range === undefined ? [] : [range.from, range.to]),
        ...(from === undefined ? [] : [from.order, from.pk, from.sk]),
        toSqlLimit(limit),
      );
      return toPage(rows, limit, encodeCursor);
    },

    async write(writes): Promise<TransactionResult> {
      validateWrites(writes);
      try {
        // A pending transaction that conflicts was already stored, just before a crash.
        pending?.drain(transact);
        return writes.length === 0 ? { ok: true } : transact(writes);
      } catch (error) {
        const isUnwritable = ['Unavailable', 'Contended'].includes(toMendgateError(error).code);
        if (!isUnwritable || !writes.some(({ priority }) => priority)) throw error;
        const result = checkConditions(writes, select);
        if (result.ok && !pending?.add(writes)) throw error;
        return result;
      }
    },
  };
}

const isConditionMet = (when: WriteCondition, found: Item | undefined): boolean =>
  when === 'absent' ? found === undefined : found?.rev === when;

/** Fetches one extra row to detect a next page. In SQLite, -1 means no limit. */
const toSqlLimit = (limit: number | undefined): number => (limit === undefined ? -1 : limit + 1);

function toPage(rows: readonly RecordRow[], limit: number | undefined, getCursor: (last: Item) => string): Page {
  const items = rows.slice(0, limit ?? rows.length).map(fromRow);
  const last = items.at(-1);
  return rows.length > items.length && last !== undefined ? { items, cursor: getCursor(last) } : { items };
}
