import { DatabaseSync, type SQLInputValue, type StatementSync } from 'node:sqlite';
import { MendgateError } from '../../contracts/common/errors.ts';

/** The SQLite database of the demo cluster. Its contents are disposable. */
export interface DemoDatabase {
  all(sql: string, ...values: SQLInputValue[]): Record<string, unknown>[];
  run(sql: string, ...values: SQLInputValue[]): void;
  /** Runs a function atomically. The result is durable on return. */
  transaction<T>(fn: () => T): T;
  close(): void;
}

/** Distinguishes this file from the main database and from those of other applications. */
const ownApplicationId = 0x4d505241;
const busyTimeoutMs = 2_000;
// Primary result codes (sqlite.org/rescode.html).
const busy = 5;
const locked = 6;

/**
 * Opens or creates the database.
 *
 * @throws MendgateError `Unavailable` or `Contended`, as do the returned methods.
 */
export function openDemoDatabase(path: string, schema: string): DemoDatabase {
  const withErrorMapping = <T>(fn: () => T): T => {
    try {
      return fn();
    } catch (error) {
      throw mapDatabaseError(error, path);
    }
  };
  const sqlite = withErrorMapping(() => {
    const opened = new DatabaseSync(path, { timeout: busyTimeoutMs });
    try {
      verifyApplicationId(opened, path);
      opened.exec('PRAGMA journal_mode = WAL');
      // WAL prevents corruption, but only FULL preserves the latest commits after a power failure.
      opened.exec('PRAGMA synchronous = FULL');
      opened.exec(`PRAGMA application_id = ${ownApplicationId}`);
      opened.exec(schema);
      return opened;
    } catch (error) {
      opened.close();
      throw error;
    }
  });
  const statements = new Map<string, StatementSync>();
  const statement = (sql: string): StatementSync => {
    const prepared = statements.get(sql) ?? sqlite.prepare(sql);
    statements.set(sql, prepared);
    return prepared;
  };
  return {
    all: (sql, ...values) => withErrorMapping(() => statement(sql).all(...values)),
    run: (sql, ...values) => withErrorMapping(() => void statement(sql).run(...values)),
    transaction: (fn) =>
      withErrorMapping(() => {
        sqlite.exec('BEGIN IMMEDIATE');
        try {
          const result = fn();
          sqlite.exec('COMMIT');
          return result;
        } catch (error) {
          // SQLite may roll back automatically after a full disk.
          if (sqlite.isTransaction) sqlite.exec('ROLLBACK');
          throw error;
        }
      }),
    close: () => {
      if (sqlite.isOpen) sqlite.close();
    },
  };
}

function verifyApplicationId(sqlite: DatabaseSync, path: string): void {
  const applicationId = sqlite.prepare('PRAGMA application_id').get()?.application_id;
  const tables = sqlite.prepare('SELECT count(*) AS n FROM sqlite_schema').get()?.n;
  if (applicationId === ownApplicationId || (applicationId === 0 && tables === 0)) return;
  throw new MendgateError(
    'Unavailable',
    `${path} is not a demo cluster database`,
    'Move the file to start a new demo cluster.',
  );
}

function mapDatabaseError(error: unknown, path: string): MendgateError {
  if (error instanceof MendgateError) return error;
  const sqliteError = error as { errcode?: unknown; message?: unknown };
  const message = typeof sqliteError?.message === 'string' ? sqliteError.message : String(error);
  // The low byte of an extended result code is the primary code.
  const code = typeof sqliteError?.errcode === 'number' ? sqliteError.errcode & 0xff : undefined;
  if (code === busy || code === locked)
    return new MendgateError('Contended', `${path} is being written by another process`, 'Try again in a moment.');
  const hint = 'Check write permissions and free disk space, or move the file to start a new demo cluster.';
  if (code !== undefined || typeof (error as { code?: unknown })?.code === 'string')
    return new MendgateError('Unavailable', `${path}: ${message}`, hint);
  return new MendgateError(
    'Internal',
    `${path}: ${message}`,
    'This is a bug in Mendgate. Please report it and include the log line.',
  );
}
