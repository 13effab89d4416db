import { addSeconds, type Instant } from '../../../contracts/common/time.ts';
import type { Clock } from '../../../core/platform/ports/time.ts';
import type { Queue } from '../../../core/platform/ports/workflows.ts';
import type { Database } from './database.ts';

interface PendingInsert<T> {
  value: T;
  resolve: () => void;
  reject: (error: unknown) => void;
}

/**
 * Batches inserts into one transaction, so that they share a disk sync. Each call resolves after the commit. If the
 * commit fails, the whole batch is rejected.
 *
 * @param scheduleFlush - Ends the batch. Use `setImmediate` to batch calls from several sockets.
 */
function createGroupCommit<T>(
  db: Database,
  insert: (value: T) => void,
  scheduleFlush: (flush: () => void) => void = queueMicrotask,
): (value: T) => Promise<void> {
  let pending: PendingInsert<T>[] = [];
  const commit = (): void => {
    const batch = pending;
    pending = [];
    try {
      db.transaction(() => {
        for (const { value } of batch) insert(value);
      });
    } catch (error) {
      for (const { reject } of batch) reject(error);
      return;
    }
    for (const { resolve } of batch) resolve();
  };
  return (value) =>
    new Promise((resolve, reject) => {
      if (pending.length === 0) scheduleFlush(commit);
      pending.push({ value, resolve, reject });
    });
}

/** A received message. */
export interface QueueMessage {
  id: string;
  body: string;
  /** Number of deliveries, including this one. */
  receives: number;
}

/** The queue in local mode. Consumer methods are synchronous and commit before they return. */
export interface LocalQueue extends Queue {
  /**
   * Returns the oldest visible messages and hides them for the visibility timeout. Messages that have reached the
   * receive limit become dead letters instead. `except` has the IDs of messages to leave alone.
   */
  receive(request: { limit: number; visibilityTimeoutSeconds: number; except?: Iterable<string> }): QueueMessage[];
  hasVisibleMessages(now: Instant): boolean;
  /** When the next message becomes visible, possibly in the past. Undefined if the queue is empty. */
  nextVisible(except?: Iterable<string>): Instant | undefined;
  acknowledge(id: string): void;
  retryLater(id: string, seconds: number): void;
  /** Moves a message to the table of dead letters, if it still exists. */
  deadLetter(id: string, reason: string): void;
}

interface Row {
  id: number;
  body: string;
  receive_count: number;
}

const isNotListed = 'id NOT IN (SELECT value FROM json_each(?))';
const toIdList = (ids: Iterable<string>): string => `[${[...ids].join()}]`;

/** Creates a queue backed by SQLite. Queues with different names can share a database. */
export function createSqliteQueue(
  db: Database,
  clock: Clock,
  {
    name = 'alerts',
    maxReceives = 5,
    scheduleFlush,
  }: { name?: string; maxReceives?: number; scheduleFlush?: (flush: () => void) => void } = {},
): LocalQueue {
  const moveToDeadLetters = (id: string, reason: string): void => {
    const moved = db.run(
      `INSERT INTO dead_letters (id, queue, body, receive_count, sent_at, failed_at, reason)
       SELECT id, queue, body, receive_count, sent_at, ?, ? FROM messages WHERE queue = ? AND id = ?`,
      clock.now(),
      reason,
      name,
      id,
    );
    if (moved > 0) db.run('DELETE FROM messages WHERE id = ?', id);
  };
  const insert = createGroupCommit(
    db,
    ({ body, delaySeconds }: { body: string; delaySeconds: number }) => {
      const now = clock.now();
      db.run(
        'INSERT INTO messages (queue, body, receive_count, sent_at, visible_at) VALUES (?, ?, 0, ?, ?)',
        name,
        body,
        now,
        addSeconds(now, delaySeconds),
      );
    },
    scheduleFlush,
  );
  const getNextVisibleAt = (except: Iterable<string> = []): Instant | undefined =>
    db.first<{ visible_at: Instant }>(
      `SELECT visible_at FROM messages WHERE queue = ? AND ${isNotListed} ORDER BY visible_at LIMIT 1`,
      name,
      toIdList(except),
    )?.visible_at;

  const filterExhausted = (rows: readonly Row[]): Row[] => rows.filter((row) => row.receive_count >= maxReceives);

  return {
    send: (body, options) => insert({ body, delaySeconds: options?.delaySeconds ?? 0 }),
    nextVisible: getNextVisibleAt,
    hasVisibleMessages(now) {
      const first = getNextVisibleAt();
      return first !== undefined && first <= now;
    },
    receive({ limit, visibilityTimeoutSeconds, except = [] }) {
      return db.transaction(() => {
        const now = clock.now();
        const due = (): Row[] =>
          db.all<Row>(
            // Matches the index order, so the cost does not depend on queue length.
            `SELECT id, body, receive_count FROM messages
             WHERE queue = ? AND visible_at <= ? AND ${isNotListed} ORDER BY visible_at, id LIMIT CAST(? AS INTEGER)`,
            name,
            now,
            toIdList(except),
            limit,
          );
        let rows = due();
        for (let exhausted = filterExhausted(rows); exhausted.length > 0; exhausted = filterExhausted(rows)) {
          for (const { id } of exhausted) moveToDeadLetters(String(id), `not processed after ${maxReceives} attempts`);
          rows = due();
        }
        return rows.map((row): QueueMessage => {
          db.run(
            'UPDATE messages SET receive_count = receive_count + 1, visible_at = ? WHERE id = ?',
            addSeconds(now, visibilityTimeoutSeconds),
            row.id,
          );
          return { id: String(row.id), body: row.body, receives: row.receive_count + 1 };
        });
      });
    },
    acknowledge(id) {
      db.run('DELETE FROM messages WHERE queue = ? AND id = ?', name, id);
    },
    deadLetter: (id, reason) => db.transaction(() => moveToDeadLetters(id, reason)),
    retryLater(id, seconds) {
      const due = addSeconds(clock.now(), seconds);
      db.run('UPDATE messages SET visible_at = ? WHERE queue = ? AND id = ?', due, name, id);
    },
  };
}
