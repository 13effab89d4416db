import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { repoPath } from '../support/process/run-cli.ts';

test('the node tool refuses a cluster that was not named for the tests', async () => {
  const args = [repoPath('tools/node/main.ts'), 'run', '--context', 'kind-prod', 'echo', 'ran'];
  await expect(promisify(execFile)(process.execPath, args)).rejects.toMatchObject({
    stdout: '',
    stderr: expect.stringContaining('Refusing to use the context "kind-prod"'),
  });
});
