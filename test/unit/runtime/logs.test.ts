import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { openDatabase } from '../../../src/adapters/store/sqlite/database.ts';
import { withLockRetries } from '../../../src/adapters/store/sqlite/retry.ts';
import { createSqliteStore } from '../../../src/adapters/store/sqlite/store.ts';
import { type LogOptions, openServerLog } from '../../../src/runtime/local/telemetry/logs.ts';

function createDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'mendgate-logs-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return directory;
}

function useFakeClock(): void {
  vi.useFakeTimers({ now: new Date(2026, 0, 30, 23, 59), toFake: ['Date', 'setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
}

async function open(options: Partial<LogOptions>) {
  const lines: string[] = [];
  return {
    lines,
    ...(await openServerLog({ logLevel: 'info', logFormat: 'text', ...options }, (line) => lines.push(line))),
  };
}

test.each(['text', 'json'] as const)(
  '%s logs filter by level, redact, and keep an entry on one line',
  async (logFormat) => {
    const { log, onError, lines } = await open({ logFormat, logLevel: 'warn' });
    log('info', 'hidden', { source: 'test' });
    onError('sweep', new Error('postgres://app:hunter2pass@db failed\nERROR forged'));
    expect(lines).toEqual([expect.stringMatching(/^.*ERROR.*logs\.test\.ts.*$/)]);
    expect(lines[0]).not.toContain('hunter2pass');
  },
);

test('starts a new file at midnight and deletes the 31st', async () => {
  const logDir = createDirectory();
  const getPath = (day: number) => join(logDir, `mendgate.2026-01-${String(day).padStart(2, '0')}.1.log`);
  for (let day = 1; day < 30; day++) writeFileSync(getPath(day), '');
  writeFileSync(join(logDir, 'other.log'), '');
  useFakeClock();
  const { log } = await open({ logDir });
  log('info', 'before', { source: 'test' });
  await vi.advanceTimersByTimeAsync(61_000);
  await vi.waitUntil(() => !existsSync(getPath(1)), { timeout: 60_000 });
  log('info', 'after', { source: 'test' });
  expect([30, 31].map((day) => JSON.parse(readFileSync(getPath(day), 'utf8')))).toMatchObject([
    { level: 'INFO', source: 'test', message: 'before', timestamp: expect.any(String) },
    { message: 'after' },
  ]);
  expect(readdirSync(logDir)).toHaveLength(31);
});

test('names the option of an unusable path', async () => {
  await expect(open({ logFile: tmpdir() })).rejects.toThrow('--log-file');
  await expect(open({ logDir: import.meta.filename })).rejects.toThrow('--log-dir');
});

test.runIf(existsSync('/dev/full'))('reports a full disk once and keeps running', async () => {
  const { log, lines } = await open({ logFile: '/dev/full' });
  for (let entry = 0; entry < 400; entry++) log('info', 'word '.repeat(700), { source: 'audit' });
  expect(lines).toEqual([expect.stringContaining('ENOSPC')]);
});

test('retries a write to a locked database and reports each failed attempt', async () => {
  const path = join(createDirectory(), 'test.db');
  const [database, other] = [openDatabase(path), openDatabase(path)];
  onTestFinished(database.close);
  database.run('PRAGMA busy_timeout = 0');
  other.run('BEGIN IMMEDIATE');
  useFakeClock();
  const attempts: number[] = [];
  const store = withLockRetries(createSqliteStore(database), (_error, attempt) => attempts.push(attempt));
  const written = store.write([{ put: { pk: 'a', sk: 'b', type: 'T', v: 1, rev: 1, body: {} }, when: 'absent' }]);
  await vi.advanceTimersByTimeAsync(1500);
  other.close();
  await vi.advanceTimersByTimeAsync(5000);
  expect([await written, attempts]).toEqual([{ ok: true }, [1, 2]]);
});
