import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { expect, onTestFinished, test } from 'vitest';
import { openDemoCluster } from '../../../../src/adapters/demo/index.ts';
import { applyOptions, cart, createVirtualClock } from '../../../support/demo-cluster.ts';

function createTempDir(): string {
  const dir = mkdtempSync(join(tmpdir(), 'mendgate-demo-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  return dir;
}
const open = (path: string) => openDemoCluster({ path, clock: createVirtualClock() });

test.each([
  [
    'a non-SQLite file',
    (path: string) => writeFileSync(path, 'this text is not a valid SQLite database file header '.repeat(20)),
  ],
  ['a directory', (path: string) => mkdirSync(path)],
  ['the database of another application', (path: string) => new DatabaseSync(path).exec('CREATE TABLE mine (a)')],
])('rejects %s', (_case, make) => {
  const path = join(createTempDir(), 'demo.db');
  make(path);
  expect(() => open(path)).toThrow(
    expect.objectContaining({ name: 'Unavailable', message: expect.stringContaining(path) }),
  );
});

test('the file is in WAL mode', () => {
  const path = join(createTempDir(), 'demo.db');
  const demo = open(path);
  onTestFinished(() => demo.close());
  const other = new DatabaseSync(path);
  expect(other.prepare('PRAGMA journal_mode').get()).toEqual({ journal_mode: 'wal' });
  other.close();
});

test('throws Contended and changes nothing while another connection is writing', async () => {
  const path = join(createTempDir(), 'demo.db');
  const demo = open(path);
  onTestFinished(() => demo.close());
  const executor = demo.cluster('executor');
  const ops = [{ op: 'replace', path: '/spec/replicas', value: 3 }] as const;
  const other = new DatabaseSync(path);
  other.exec('BEGIN IMMEDIATE');
  await expect(executor.patch(cart, ops, applyOptions)).rejects.toMatchObject({ code: 'Contended' });
  other.exec('ROLLBACK');
  other.close();
  expect(await executor.get(cart)).toMatchObject({ spec: { replicas: 2 } });
  expect(demo.calls()).toEqual([]);
  await executor.patch(cart, ops, applyOptions);
  expect(await executor.get(cart)).toMatchObject({ spec: { replicas: 3 } });
});

test('rolls back the cached state if the call cannot be logged', async () => {
  const path = join(createTempDir(), 'demo.db');
  const demo = open(path);
  onTestFinished(() => demo.close());
  const executor = demo.cluster('executor');
  const before = await executor.get(cart);
  const other = new DatabaseSync(path);
  other.exec("CREATE TRIGGER full BEFORE INSERT ON demo_calls BEGIN SELECT RAISE(ABORT, 'full'); END");
  const ops = [{ op: 'replace', path: '/spec/replicas', value: 3 }] as const;
  await expect(executor.patch(cart, ops, applyOptions)).rejects.toMatchObject({ code: 'Unavailable' });
  expect(await executor.get(cart)).toEqual(before);
  other.exec('DROP TRIGGER full');
  other.close();
  expect(demo.calls()).toEqual([]);
});
