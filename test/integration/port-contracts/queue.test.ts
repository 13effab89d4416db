// @module-tag slow
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { decodeSqsMessage } from '../../../src/adapters/queue/sqs/message.ts';
import { createSqsQueue } from '../../../src/adapters/queue/sqs/queue.ts';
import { openDatabase } from '../../../src/adapters/store/sqlite/database.ts';
import { createSqliteObjectStore } from '../../../src/adapters/store/sqlite/object-store.ts';
import { createSqliteQueue } from '../../../src/adapters/store/sqlite/queue.ts';
import { startSqs } from '../../support/fakes/fauxqs.ts';
import { catchErrorCode } from '../../support/port-contracts/fixtures.ts';
import { localQueueContract } from '../../support/port-contracts/local-queue-contract.ts';
import { queueProducerContract } from '../../support/port-contracts/queue-producer-contract.ts';

queueProducerContract('Queue in SQLite', async () => {
  const db = openDatabase(':memory:');
  const queue = createSqliteQueue(db, { now: () => '2026-01-01T00:00:00.000Z' });
  const drain = async () => {
    const messages = queue.receive({ limit: 100, visibilityTimeoutSeconds: 30 });
    for (const { id } of messages) queue.acknowledge(id);
    return messages.map(({ body }) => body);
  };
  return { queue, drain, close: async () => db.close() };
});

const openSqs = async () => {
  const sqs = await startSqs();
  const db = openDatabase(':memory:');
  const objects = createSqliteObjectStore(db);
  const close = async () => {
    db.close();
    await sqs.close();
  };
  return { sqs, objects, queue: createSqsQueue({ client: sqs.client, url: sqs.url, tenant: 'acme', objects }), close };
};

queueProducerContract('Queue in SQS', async () => {
  const { sqs, objects, queue, close } = await openSqs();
  const drain = async () => Promise.all((await sqs.drain()).map(({ body }) => decodeSqsMessage(body, objects)));
  return { queue, drain, close };
});

describe('SQS adapter', () => {
  test('sends small bodies inline and large bodies as object references', async () => {
    const { sqs, queue, close } = await openSqs();
    await queue.send('{"small":true}');
    await queue.send('x'.repeat(256 * 1024 + 1));
    const messages = await sqs.drain();
    await close();
    expect(messages.map(({ body }) => body).toSorted()).toEqual([
      expect.stringMatching(/^mendgate-object:[0-9a-f]{64}$/),
      '{"small":true}',
    ]);
  });

  test('throws Unavailable for a missing queue', async () => {
    const { sqs, objects, close } = await openSqs();
    const url = sqs.url.replace('alerts', 'missing');
    const queue = createSqsQueue({ client: sqs.client, url, tenant: 'acme', objects });
    expect(await catchErrorCode(queue.send('a'))).toBe('Unavailable');
    await close();
  });

  test('throws Unavailable if SQS is unreachable', async () => {
    const { queue, close } = await openSqs();
    await close();
    expect(await catchErrorCode(queue.send('a'))).toBe('Unavailable');
  });
});

describe('object references', () => {
  const none = { get: async () => undefined };
  test('throws a non-retryable error for a missing object', async () => {
    expect(await catchErrorCode(decodeSqsMessage(`mendgate-object:${'0'.repeat(64)}`, none))).toBe('Unprocessable');
  });
  test.each(['{}', '', 'mendgate-object:', 'mendgate-object:../../x', `mendgate-object:${'0'.repeat(63)}`])(
    'does not treat %j as a reference',
    async (message) => expect(await decodeSqsMessage(message, none)).toBe(message),
  );
  test.each(['{}', '7', 'null'])('rejects a referenced object that contains %s', async (text) => {
    const other = { get: async () => Buffer.from(text) };
    expect(await catchErrorCode(decodeSqsMessage(`mendgate-object:${'0'.repeat(64)}`, other))).toBe('InvalidInput');
  });
});

localQueueContract('Queue in SQLite, in memory', () => {
  const db = openDatabase(':memory:');
  return { db, close: () => db.close() };
});

localQueueContract('Queue in SQLite, in a file', () => {
  const dir = mkdtempSync(join(tmpdir(), 'mendgate-queue-'));
  const db = openDatabase(join(dir, 'test.db'));
  const close = () => {
    db.close();
    rmSync(dir, { recursive: true });
  };
  return { db, close };
});
