import type { Instant } from '../../../contracts/common/time.ts';
import type { Clock } from '../../../core/platform/ports/time.ts';
import type { Database } from './database.ts';

/** A message that could not be processed. */
export interface DeadLetter {
  id: string;
  body: string;
  reason: string;
  receives: number;
  sentAt: Instant;
  deadAt: Instant;
}

/** Lists, adds and replays the dead letters of a queue. */
export interface DeadLetterQueue {
  /** Lists dead letters, oldest first. `after` is the last ID of the previous page. */
  deadLetters(limit: number, after?: string): DeadLetter[];
  /** Moves a message to the dead-letter queue, if it still exists. */
  deadLetter(id: string, reason: string): void;
  /** Requeues a dead letter, optionally with a new body. Returns false if it does not exist. */
  replay(id: string, body?: string): boolean;
}

interface Row {
  id: number;
  body: string;
  reason: string;
  receive_count: number;
  sent_at: Instant;
  failed_at: Instant;
}

/** Creates the dead-letter queue of `queue`. Inside a transaction, use `moveToDeadLetters` instead of `deadLetter`. */
export function createDeadLetterQueue(
  db: Database,
  clock: Clock,
  queue: string,
): DeadLetterQueue & { moveToDeadLetters: DeadLetterQueue['deadLetter'] } {
  const moveToDeadLetters = (id: string, reason: string): void => {
    const moved = db.run(
      `INSERT INTO dead_letters (id, queue, body, receive_count, sent_at, failed_at, reason)
       SELECT id, queue, body, receive_count, sent_at, ?, ? FROM messages WHERE queue = ? AND id = ?`,
      clock.now(),
      reason,
      queue,
      id,
    );
    if (moved > 0) db.run('DELETE FROM messages WHERE id = ?', id);
  };
  return {
    moveToDeadLetters,
    deadLetter: (id, reason) => db.transaction(() => moveToDeadLetters(id, reason)),
    deadLetters: (limit, after = '0') =>
      db
        .all<Row>(
          `SELECT id, body, reason, receive_count, sent_at, failed_at FROM dead_letters
           WHERE queue = ? AND id > CAST(? AS INTEGER) ORDER BY id LIMIT CAST(? AS INTEGER)`,
          queue,
          after,
          limit,
        )
        .map((row) => ({
          id: String(row.id),
          body: row.body,
          reason: row.reason,
          receives: row.receive_count,
          sentAt: row.sent_at,
          deadAt: row.failed_at,
        })),
    replay: (id, body) =>
      db.transaction(() => {
        const requeued = db.run(
          `INSERT INTO messages (id, queue, body, receive_count, sent_at, visible_at)
           SELECT id, queue, coalesce(?, body), 0, sent_at, ? FROM dead_letters WHERE queue = ? AND id = ?`,
          body ?? null,
          clock.now(),
          queue,
          id,
        );
        if (requeued > 0) db.run('DELETE FROM dead_letters WHERE id = ?', id);
        return requeued > 0;
      }),
  };
}
