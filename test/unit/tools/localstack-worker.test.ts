import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { createTempDir, repoPath } from '../../support/process/run-cli.ts';

test.each([
  ['index.mjs', 'export const handler = async (event) => event.id;'],
  ['index.js', 'exports.handler = async (event) => event.id;'],
  ['index.cjs', 'Object.assign(exports, { handler: async (event) => event.id });'],
])('runs the handler in %s', (file, source) => {
  const root = createTempDir();
  writeFileSync(join(root, file), source);
  const { stdout } = spawnSync(process.execPath, [repoPath('tools/localstack/worker.ts'), '1'], {
    env: { _HANDLER: 'index.handler', LAMBDA_TASK_ROOT: root },
    input: `${JSON.stringify({ payload: '{"id":7}' })}\n`,
    encoding: 'utf8',
  });
  expect(JSON.parse(stdout)).toEqual({ ok: true, body: '7' });
});
