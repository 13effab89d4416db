import type { Instant } from '../../../contracts/common/time.ts';
import type { Database } from './database.ts';

/** Identifies the samples of one series that fell into one histogram bucket. `labels` is JSON. */
interface TotalKey {
  name: string;
  labels: string;
  bucket: number;
}

/** Adds a sample to the totals that outlive the process. */
export function addToMetricTotal(db: Database, { name, labels, bucket }: TotalKey, value: number): void {
  db.run(
    `INSERT INTO metric_totals (name, labels, bucket, count, sum) VALUES (?, ?, ?, 1, ?)
     ON CONFLICT DO UPDATE SET count = count + 1, sum = sum + excluded.sum`,
    name,
    labels,
    bucket,
    value,
  );
}

/** Reads the stored totals of a metric. */
export function readMetricTotals(db: Database, name: string): { labels: string; count: number; sum: number }[] {
  return db.all('SELECT labels, count, sum FROM metric_totals WHERE name = ?', name);
}

/** Reads the size of a queue and when its next message is or was due. */
export function readQueueStatistics(db: Database, queue: string) {
  const queued = db.first<{ count: number; due: Instant | null }>(
    'SELECT count(*) AS count, min(visible_at) AS due FROM messages WHERE queue = ?',
    queue,
  );
  const dead = db.first<{ count: number }>('SELECT count(*) AS count FROM dead_letters WHERE queue = ?', queue);
  return { messages: queued?.count ?? 0, dueAt: queued?.due ?? undefined, deadLetters: dead?.count ?? 0 };
}
