// @module-tag slow
import { spawnSync } from 'node:child_process';
import { basename, dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { listFiles } from '../support/source-files.ts';

const main = join(import.meta.dirname, '../../tools/score/main.ts');
const score = (...args: string[]) => spawnSync(process.execPath, [main, ...args], { encoding: 'utf8' });

test('a wrong name fails, and lists the scorer of every folder', () => {
  const { status, stderr } = score('missing');
  const folders = listFiles('tools/score/*/main.ts').map((path) => basename(dirname(path)));
  expect(status).toBe(2);
  expect(stderr.match(/(?<=^ {2})\S+/gm)?.sort()).toEqual(folders.sort());
});

test('a scorer receives its options and sets the exit code', () => {
  expect(score('drafts', 'docs', '--missing')).toMatchObject({
    status: 1,
    stderr: expect.stringContaining("unknown option '--missing'"),
  });
});
