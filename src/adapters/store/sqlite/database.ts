import { closeSync, existsSync, openSync } from 'node:fs';
import { DatabaseSync, type SQLInputValue, type StatementSync } from 'node:sqlite';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { mapSqliteError } from './errors.ts';
import { migrations } from './migrations.ts';

/**
 * A SQLite database. It is synchronous, so adapters built on it resolve within microtasks. Methods throw `Contended`
 * (another process is writing), `Unavailable` (full disk, unreadable or corrupt file) or `Internal`.
 */
export interface Database {
  /** `Row` is not validated at runtime. STRICT tables guarantee the column types. */
  all<Row>(sql: string, ...values: SQLInputValue[]): Row[];
  first<Row>(sql: string, ...values: SQLInputValue[]): Row | undefined;
  /** Returns the number of changed rows. */
  run(sql: string, ...values: SQLInputValue[]): number;
  /** Runs a synchronous function atomically. The result is durable on return. Transactions cannot be nested. */
  transaction<T>(fn: () => T): T;
  /**
   * Runs a synchronous function whose commits do not wait for the disk. They survive a crash of the process, and the next
   * ordinary commit makes them durable. Until then, a power failure can undo them, newest first. Use it only for progress
   * through work that is safe to repeat, and not inside a transaction.
   */
  withDeferredSync<T>(fn: () => T): T;
  close(): void;
}

/** Identifies a Mendgate database: the first four letters of the name in ASCII. */
const ownApplicationId = 0x4d454e44;
const busyTimeoutMs = 2_000;

interface OpenOptions {
  /** The path of a SQLite extension to load. */
  extension?: string;
  /** The check reads the whole file, which takes too long for a large one. */
  skipIntegrityCheck?: boolean;
}

/** Opens or creates the database at `path`, which may be `:memory:`, and applies pending migrations. */
export function openDatabase(
  path: string,
  steps: readonly string[] = migrations,
  { extension, skipIntegrityCheck }: OpenOptions = {},
): Database {
  let sqlite: DatabaseSync | undefined;
  try {
    // SQLite would create a world-readable file.
    if (path !== ':memory:') closeSync(openSync(path, 'a', 0o600));
    sqlite = new DatabaseSync(path, {
      timeout: busyTimeoutMs,
      enableForeignKeyConstraints: true,
      allowExtension: extension !== undefined,
    });
    if (extension !== undefined) {
      sqlite.loadExtension(extension);
      sqlite.enableLoadExtension(false);
    }
    verifyDatabase(sqlite, path, skipIntegrityCheck);
    sqlite.exec('PRAGMA journal_mode = WAL');
    // WAL prevents corruption, but only FULL preserves the latest commits after a power failure.
    sqlite.exec('PRAGMA synchronous = FULL');
    // Otherwise erased content stays in free pages, and in every copy of the file.
    sqlite.exec('PRAGMA secure_delete = ON');
    const database = wrapDatabase(sqlite, path);
    migrate(database, path, steps);
    return database;
  } catch (error) {
    if (sqlite?.isOpen) sqlite.close();
    throw mapSqliteError(error, path);
  }
}

/**
 * Opens a database without modifying or migrating it. This is safe while a server is running.
 *
 * @throws MendgateError `Unavailable` if the file is unreadable or has a different schema version.
 */
export function openDatabaseReadOnly(path: string): Database {
  let sqlite: DatabaseSync | undefined;
  try {
    // Even a reader creates WAL files. If there are none, no process has the database open, so it can be read as
    // immutable. That needs no lock and works on a read-only disk.
    const immutable = !existsSync(`${path}-wal`);
    // The option is available only in a file: URI, where %, ? and # must be escaped.
    const uri = `file:${path.replace(/[%?#]/g, encodeURIComponent)}?immutable=1`;
    sqlite = new DatabaseSync(immutable ? uri : path, { readOnly: true, timeout: busyTimeoutMs });
    verifyDatabase(sqlite, path);
    const database = wrapDatabase(sqlite, path);
    const version = getSchemaVersion(database, path, migrations);
    if (version < migrations.length) {
      throw new MendgateError(
        'Unavailable',
        `${path} was written by an older Mendgate (schema ${version}, expected ${migrations.length})`,
        'Use that version, or start this version on a copy of the data directory. It migrates the data or says why it cannot.',
      );
    }
    return database;
  } catch (error) {
    if (sqlite?.isOpen) sqlite.close();
    throw mapSqliteError(error, path);
  }
}

function verifyDatabase(sqlite: DatabaseSync, path: string, skipIntegrityCheck = false): void {
  const applicationId = getNumber(sqlite.prepare('PRAGMA application_id').get(), 'application_id');
  const tables = getNumber(sqlite.prepare('SELECT count(*) AS n FROM sqlite_schema').get(), 'n');
  if (applicationId !== ownApplicationId && (applicationId !== 0 || tables > 0)) {
    throw new MendgateError(
      'Unavailable',
      `${path} is the database of another application`,
      'This is not a Mendgate data directory. Use another directory, or move the file.',
    );
  }
  if (skipIntegrityCheck) return;
  // Detect corrupt pages at startup instead of during an incident.
  const check = sqlite.prepare('PRAGMA quick_check(1)').get();
  if (check?.quick_check !== 'ok') {
    throw new MendgateError(
      'Unavailable',
      `${path} is corrupt: ${String(check?.quick_check)}`,
      'Restore it from a backup, or move the file to start with an empty database.',
    );
  }
}

function getSchemaVersion(database: Database, path: string, steps: readonly string[]): number {
  const version = database.first<{ user_version: number }>('PRAGMA user_version')?.user_version ?? 0;
  if (version > steps.length) {
    throw new MendgateError(
      'Unavailable',
      `${path} was written by a newer Mendgate (schema ${version}, expected ${steps.length})`,
      'Use the newer version, or restore a backup from before the upgrade.',
    );
  }
  return version;
}

function migrate(database: Database, path: string, steps: readonly string[]): void {
  const version = getSchemaVersion(database, path, steps);
  steps.slice(version).forEach((step, index) => {
    database.transaction(() => {
      // PRAGMA does not accept bound parameters.
      database.run(`PRAGMA application_id = ${ownApplicationId}`);
      for (const statement of splitStatements(step)) database.run(statement);
      database.run(`PRAGMA user_version = ${version + index + 1}`);
    });
  });
}

/** Migrations must not contain semicolons in string literals or triggers. */
const splitStatements = (step: string): string[] =>
  step
    .split(';')
    .map((statement) => statement.trim())
    .filter((statement) => statement !== '');

function wrapDatabase(sqlite: DatabaseSync, path: string): Database {
  const prepared = new Map<string, StatementSync>();
  const statement = (sql: string): StatementSync => {
    const cached = prepared.get(sql);
    if (cached !== undefined) return cached;
    const created = sqlite.prepare(sql);
    prepared.set(sql, created);
    return created;
  };
  const withErrorMapping = <T>(fn: () => T): T => {
    try {
      return fn();
    } catch (error) {
      throw mapSqliteError(error, path);
    }
  };
  const run = (sql: string, ...values: SQLInputValue[]): number => {
    const write = statement(sql);
    // The result includes the last row ID, and FTS5 uses IDs that are too large for a number.
    write.setReadBigInts(true);
    return Number(write.run(...values).changes);
  };
  return {
    all<Row>(sql: string, ...values: SQLInputValue[]): Row[] {
      return withErrorMapping(() => statement(sql).all(...values) as Row[]);
    },
    first<Row>(sql: string, ...values: SQLInputValue[]): Row | undefined {
      return withErrorMapping(() => statement(sql).get(...values) as Row | undefined);
    },
    run: (sql, ...values) => withErrorMapping(() => run(sql, ...values)),
    transaction<T>(fn: () => T): T {
      return withErrorMapping(() => {
        // Take the write lock up front. Upgrading a read transaction can fail partway through.
        run('BEGIN IMMEDIATE');
        try {
          const result = fn();
          run('COMMIT');
          return result;
        } catch (error) {
          // SQLite may roll back automatically after a full disk or an I/O error.
          if (sqlite.isTransaction) run('ROLLBACK');
          throw error;
        }
      });
    },
    withDeferredSync<T>(fn: () => T): T {
      return withErrorMapping(() => {
        // This pragma takes effect when it is compiled, so it cannot be a prepared statement.
        sqlite.exec('PRAGMA synchronous = NORMAL');
        try {
          return fn();
        } finally {
          sqlite.exec('PRAGMA synchronous = FULL');
        }
      });
    },
    close: () => {
      if (sqlite.isOpen) sqlite.close();
    },
  };
}

const getNumber = (row: Record<string, unknown> | undefined, column: string): number => Number(row?.[column] ?? 0);
