import { parseTrustedJson } from '../../../contracts/common/json.ts';
import type { Instant } from '../../../contracts/common/time.ts';
import type { Database } from './database.ts';

/** The fields that queries use. The rest of a row is stored as opaque JSON. */
interface IndexedFields {
  id: string;
  /** Starts at 1 and increases with every save. */
  revision: number;
  status: string;
  phase: string;
  startedAt: Instant;
  wakeAt?: Instant;
  token?: string;
}

/** Persists workflow executions in local mode. */
export interface ExecutionStore<Row> {
  /** Deletes up to `limit` of a tenant's executions that ended by `before`, oldest first. Returns their number. */
  trim(tenant: string, before: Instant, limit: number): number;
  /** Returns false if the ID already exists. */
  create(row: Row): boolean;
  get(id: string): Row | undefined;
  /** Compare and swap: false unless the stored revision is `row.revision - 1`. */
  save(row: Row): boolean;
  byToken(token: string): Row | undefined;
  /** Returns the IDs of running executions that are ready, calling or due to wake, ordered by start time and ID. */
  due(now: Instant, limit: number): string[];
  nextWake(): Instant | undefined;
}

/** Creates an execution store backed by SQLite. Each method runs in its own transaction. */
export function createSqliteExecutionStore<Row extends IndexedFields>(db: Database): ExecutionStore<Row> {
  type StoredRow = { row: string };
  const parseRow = (stored: StoredRow | undefined): Row | undefined =>
    stored === undefined ? undefined : (parseTrustedJson(stored.row) as Row);
  const toColumns = (row: Row) => {
    const running = row.status === 'running';
    const runnable = running && (row.phase === 'ready' || row.phase === 'calling');
    return [
      row.revision,
      Number(running),
      Number(runnable),
      row.startedAt,
      row.wakeAt ?? null,
      row.token ?? null,
      JSON.stringify(row),
    ];
  };
  return {
    trim: (tenant, before, limit) =>
      db.run(
        `DELETE FROM executions WHERE id IN (
           SELECT id FROM executions WHERE running = 0 AND row ->> 'executionInput' ->> 'tenant' = ?
             AND started_at <= ? AND json_extract(row, '$.endedAt') <= ?
           ORDER BY started_at LIMIT CAST(? AS INTEGER))`,
        tenant,
        before,
        before,
        limit,
      ),
    create: (row) =>
      db.run(
        `INSERT INTO executions (id, revision, running, runnable, started_at, wake_at, token, row)
         VALUES (?, ?, ?, ?, ?, ?, ?, ?) ON CONFLICT (id) DO NOTHING`,
        row.id,
        ...toColumns(row),
      ) === 1,
    get: (id) => parseRow(db.first<StoredRow>('SELECT row FROM executions WHERE id = ?', id)),
    // A step stores its intent before it changes anything, and that commit also makes every earlier transition durable.
    save: (row) =>
      db.withDeferredSync(() =>
        db.run(
          `UPDATE executions SET revision = ?, running = ?, runnable = ?, started_at = ?, wake_at = ?, token = ?, row = ?
         WHERE id = ? AND revision = ?`,
          ...toColumns(row),
          row.id,
          row.revision - 1,
        ),
      ) === 1,
    byToken: (token) => parseRow(db.first<StoredRow>('SELECT row FROM executions WHERE token = ?', token)),
    due: (now, limit) =>
      db
        .all<{ id: string }>(
          // UNION lets each half use its own index.
          `SELECT id, started_at FROM executions WHERE runnable = 1
           UNION SELECT id, started_at FROM executions WHERE running = 1 AND wake_at IS NOT NULL AND wake_at <= ?
           ORDER BY started_at, id LIMIT CAST(? AS INTEGER)`,
          now,
          limit,
        )
        .map(({ id }) => id),
    nextWake: () =>
      db.first<{ wake: Instant | null }>(
        'SELECT min(wake_at) AS wake FROM executions WHERE running = 1 AND wake_at IS NOT NULL',
      )?.wake ?? undefined,
  };
}
