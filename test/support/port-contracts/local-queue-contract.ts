import { describe, expect, test } from 'vitest';
import type { Database } from '../../../src/adapters/store/sqlite/database.ts';
import { createSqliteQueue, type LocalQueue } from '../../../src/adapters/store/sqlite/queue.ts';
import { type Instant, toInstant } from '../../../src/contracts/common/time.ts';

interface LocalQueueFixture {
  queue: LocalQueue;
  db: Database;
  advance(seconds: number): void;
  now(): Instant;
}

const listDeadLetters = (db: Database) =>
  db.all<{ body: string; reason: string }>('SELECT * FROM dead_letters ORDER BY id');

/** Tests the local queue, including the consumer side that SQS provides on AWS. */
export function localQueueContract(name: string, open: () => { db: Database; close(): void }): void {
  describe(name, () => {
    const withFixture = async (body: (fixture: LocalQueueFixture) => Promise<void>): Promise<void> => {
      const { db, close } = open();
      let millis = Date.UTC(2026, 0, 1);
      const now = () => toInstant(millis);
      const advance = (seconds: number) => {
        millis += seconds * 1000;
      };
      const queue = createSqliteQueue(db, { now });
      await body({ queue, db, advance, now }).finally(close);
    };
    const receive = (queue: LocalQueue, limit = 10) => queue.receive({ limit, visibilityTimeoutSeconds: 30 });

    test('redelivers a message after the visibility timeout', () =>
      withFixture(async ({ queue, advance, now }) => {
        expect(queue.hasVisibleMessages(now())).toBe(false);
        expect(queue.nextVisible()).toBeUndefined();
        await queue.send('hello ☃ \u0000');
        expect(queue.hasVisibleMessages(now())).toBe(true);
        const [first, ...rest] = receive(queue);
        expect(rest).toEqual([]);
        expect(first).toEqual({ id: first?.id, body: 'hello ☃ \u0000', receives: 1 });
        expect(receive(queue)).toEqual([]);
        expect(queue.nextVisible()).toBe('2026-01-01T00:00:30.000Z');
        advance(29.999);
        expect(queue.hasVisibleMessages(now())).toBe(false);
        expect(receive(queue)).toEqual([]);
        advance(0.001);
        expect(queue.hasVisibleMessages(now())).toBe(true);
        expect(receive(queue)).toEqual([{ ...first, receives: 2 }]);
      }));

    test('acknowledges a message idempotently', () =>
      withFixture(async ({ queue, advance }) => {
        await queue.send('a');
        const id = receive(queue)[0]?.id ?? '';
        queue.acknowledge(id);
        queue.acknowledge(id);
        queue.acknowledge('missing');
        advance(60);
        expect(receive(queue)).toEqual([]);
        expect(queue.nextVisible()).toBeUndefined();
      }));

    test('receives the oldest messages up to the limit', () =>
      withFixture(async ({ queue }) => {
        for (const body of ['a', 'b', 'c']) await queue.send(body);
        expect(receive(queue, 2).map(({ body }) => body)).toEqual(['a', 'b']);
        expect(receive(queue, 2).map(({ body }) => body)).toEqual(['c']);
      }));

    test('retryLater overrides the visibility timeout', () =>
      withFixture(async ({ queue, advance, now }) => {
        await queue.send('a');
        queue.retryLater(receive(queue)[0]?.id ?? '', 90);
        expect(queue.nextVisible()).toBe('2026-01-01T00:01:30.000Z');
        advance(89);
        expect(queue.hasVisibleMessages(now())).toBe(false);
        advance(1);
        const [retried] = receive(queue);
        expect(retried?.receives).toBe(2);
        queue.retryLater(retried?.id ?? '', 0);
        expect(receive(queue)[0]?.receives).toBe(3);
      }));

    test('dead-letters a message after five receives', () =>
      withFixture(async ({ queue, db, advance, now }) => {
        const sentAt = now();
        await queue.send('poison');
        await queue.send('valid');
        for (let receives = 1; receives <= 5; receives += 1) {
          const [poison, valid] = receive(queue);
          expect(poison?.receives).toBe(receives);
          if (valid !== undefined) queue.acknowledge(valid.id);
          expect(listDeadLetters(db)).toEqual([]);
          advance(30);
        }
        expect(receive(queue)).toEqual([]);
        const [dead, ...rest] = listDeadLetters(db);
        expect(rest).toEqual([]);
        expect(dead).toMatchObject({ body: 'poison', receive_count: 5, sent_at: sentAt, failed_at: now() });
        expect(dead?.reason).toContain('5 attempts');
        expect(queue.nextVisible()).toBeUndefined();
      }));

    test('does not let exhausted messages block later ones', () =>
      withFixture(async ({ queue, db, advance }) => {
        for (const body of ['a', 'b', 'c']) await queue.send(body);
        for (let receives = 1; receives <= 5; receives += 1) {
          expect(receive(queue).map(({ body }) => body)).toEqual(['a', 'b', 'c']);
          advance(30);
        }
        await queue.send('valid');
        // There are more exhausted messages than the receive limit.
        expect(receive(queue, 2).map(({ body }) => body)).toEqual(['valid']);
        expect(listDeadLetters(db).map(({ body }) => body)).toEqual(['a', 'b', 'c']);
      }));

    test('isolates queues that share a database', () =>
      withFixture(async ({ queue, db, now }) => {
        const otherQueue = createSqliteQueue(db, { now }, { name: 'notices' });
        await queue.send('alert');
        const id = receive(queue)[0]?.id ?? '';
        otherQueue.acknowledge(id);
        otherQueue.deadLetter(id, 'not mine');
        expect(otherQueue.hasVisibleMessages(now())).toBe(false);
        expect(receive(otherQueue)).toEqual([]);
        expect(listDeadLetters(db)).toEqual([]);
        queue.deadLetter(id, 'mine');
        expect(listDeadLetters(db)).toMatchObject([{ body: 'alert', reason: 'mine' }]);
      }));

    test('commits concurrent sends in one transaction before resolving', () =>
      withFixture(async ({ queue, db }) => {
        let commits = 0;
        const counted = createSqliteQueue(
          {
            ...db,
            transaction: (work) => {
              commits += 1;
              return db.transaction(work);
            },
          },
          { now: () => toInstant(0) },
        );
        const seen: number[] = [];
        const count = () => db.first<{ n: number }>('SELECT count(*) AS n FROM messages')?.n ?? 0;
        const sends = Array.from({ length: 20 }, (_, n) => counted.send(`n${n}`).then(() => seen.push(count())));
        expect(count(), 'the write is deferred').toBe(0);
        await Promise.all(sends);
        expect(commits).toBe(1);
        expect(seen).toEqual(Array(20).fill(20));
        await counted.send('later');
        expect(commits).toBe(2);
        expect(receive(queue, 100)).toHaveLength(21);
      }));

    test('rejects every send in a batch that fails to commit', () =>
      withFixture(async ({ queue, db }) => {
        await queue.send('before');
        db.run(
          "CREATE TRIGGER full BEFORE INSERT ON messages WHEN NEW.body = 'n3' BEGIN SELECT RAISE(ABORT, 'no'); END",
        );
        const sends = Array.from({ length: 5 }, (_, n) => queue.send(`n${n}`));
        const settled = await Promise.allSettled(sends);
        expect(settled.map(({ status }) => status)).toEqual(Array(5).fill('rejected'));
        expect(receive(queue).map(({ body }) => body)).toEqual(['before']);
        await queue.send('after');
        expect(receive(queue).map(({ body }) => body)).toEqual(['after']);
      }));
  });
}
