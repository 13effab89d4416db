import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { createFileSecrets } from '../../../../../src/adapters/filesystem/secrets.ts';
import { createAesEncryptor } from '../../../../../src/adapters/secrets/aes-encryptor.ts';
import { openDatabase } from '../../../../../src/adapters/store/sqlite/database.ts';
import { createSqliteObjectStore } from '../../../../../src/adapters/store/sqlite/object-store.ts';
import { createSqliteQueue } from '../../../../../src/adapters/store/sqlite/queue.ts';
import { createSqliteStore } from '../../../../../src/adapters/store/sqlite/store.ts';

/** The simulation tests never run the event loop, so adapters must settle within microtasks. */
async function settlesInMicrotasks(start: () => Promise<unknown>): Promise<boolean> {
  let settled = false;
  const end = () => {
    settled = true;
  };
  const running = start().then(end, end);
  for (let turn = 0; turn < 20; turn += 1) await Promise.resolve();
  const inTime = settled;
  await running;
  return inTime;
}

const dir = mkdtempSync(join(tmpdir(), 'mendgate-microtasks-'));
const db = openDatabase(join(dir, 'test.db'));
const store = createSqliteStore(db);
const objects = createSqliteObjectStore(db);
const encryptor = createAesEncryptor(new Uint8Array(32));
const secrets = createFileSecrets(dir);
const queue = createSqliteQueue(db, { now: () => '2026-01-01T00:00:00.000Z' });
const put = { pk: 'p', sk: 's', type: 't', v: 1, rev: 1, body: {} };

test.each<{ call: string; start: () => Promise<unknown> }>([
  { call: 'store.write', start: () => store.write([{ put, when: 'absent' }]) },
  { call: 'store.write, failed condition', start: () => store.write([{ put, when: 'absent' }]) },
  { call: 'store.write, too large', start: () => store.write([{ put: { ...put, sk: '' }, when: 'absent' }]) },
  { call: 'store.get', start: () => store.get(put) },
  { call: 'store.query', start: () => store.query({ pk: 'p' }) },
  { call: 'store.browse', start: () => store.queryIndex({ list: 'l' }) },
  { call: 'objects.put', start: () => objects.put(new Uint8Array([1])) },
  { call: 'objects.get', start: () => objects.get('none') },
  { call: 'queue.send', start: () => queue.send('body') },
  { call: 'queue.send, several', start: () => Promise.all([queue.send('a'), queue.send('b')]) },
  { call: 'encryptor', start: async () => encryptor.decrypt(await encryptor.encrypt('plain', 'context'), 'context') },
  { call: 'secrets.read', start: () => secrets.read('none') },
])('$call settles within microtasks', async ({ start }) => {
  expect(await settlesInMicrotasks(start)).toBe(true);
});

test('control: detects a promise that needs the event loop', async () => {
  expect(await settlesInMicrotasks(() => new Promise((resolve) => setImmediate(resolve)))).toBe(false);
  db.close();
  rmSync(dir, { recursive: true });
});
