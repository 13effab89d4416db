// @module-tag slow

import { execFile } from 'node:child_process';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { openDatabase } from '../../../../src/adapters/store/sqlite/database.ts';
import { serveSlowly } from '../../../support/probes.ts';

const script = join(import.meta.dirname, '../../../support/send-to-service.ts');

test('a service with two workers that each take three seconds never has two requests of two processes at once', {
  timeout: 180_000,
}, async () => {
  const { url, load } = await serveSlowly();
  using directory = mkdtempDisposableSync(join(tmpdir(), 'mendgate-'));
  const database = join(directory.path, 'mendgate.db');
  openDatabase(database).close();
  const start = async (role: string, address: string) =>
    JSON.parse((await promisify(execFile)(process.execPath, [script, database, role, address])).stdout);

  const [probes, verification] = await Promise.all([
    start('probes', url.replace('127.0.0.1', 'localhost')),
    start('verification', url),
  ]);
  expect(load).toEqual({ received: 4, open: 0, most: 1 });
  expect(probes).toEqual(['healthy', 'healthy']);
  expect(verification).toEqual([[200], 'completed']);
});
