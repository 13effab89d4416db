// A user's own CDK app with the packed package. It links to the checkout's CDK, which takes a minute to install.
import { execFile } from 'node:child_process';
import { copyFileSync, globSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect } from 'vitest';
import { createTempDir, repoPath } from '../../support/process/run-cli.ts';
import { installation } from './installation.ts';

/** Returns the output of a command, which includes its error message if it fails. */
export const run = (cwd: string, [command = '', ...args]: string[], env: object = {}) =>
  promisify(execFile)(command, args, { cwd, env: { PATH: process.env.PATH, HOME: process.env.HOME, ...env } }).then(
    ({ stdout, stderr }) => ({ code: 0, output: stdout + stderr }),
    ({ code, stdout, stderr }) => ({ code, output: `${stdout}${stderr}` }),
  );

/** Creates an app from a source file in this folder, and returns its directory. */
export async function createApp(source: string): Promise<string> {
  const app = createTempDir();
  const unpacked = join(app, 'node_modules/mendgate');
  mkdirSync(unpacked, { recursive: true });
  expect(await run(app, ['npm', 'pack', '--silent', installation])).toMatchObject({ code: 0 });
  await run(app, ['tar', '-xzf', ...globSync('*.tgz', { cwd: app }), '-C', unpacked, '--strip-components=1']);
  for (const name of ['aws-cdk-lib', 'constructs', '@aws-cdk', 'cdk-nag', '@types'])
    symlinkSync(repoPath(`node_modules/${name}`), join(app, 'node_modules', name));
  writeFileSync(join(app, 'package.json'), '{ "type": "module" }');
  copyFileSync(join(import.meta.dirname, source), join(app, 'app.ts'));
  return app;
}
