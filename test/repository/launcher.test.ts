// @module-tag slow
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { transform } from 'esbuild';
import { expect, test } from 'vitest';
import { createTempDir, repoPath } from '../support/process/run-cli.ts';

/** Runs the launcher of an installed package with this bundle. The package has no sources, so nothing is built. */
function launch(bundle: string | undefined, ...args: string[]) {
  const root = createTempDir();
  for (const path of ['bin', 'package.json']) cpSync(repoPath(path), join(root, path), { recursive: true });
  mkdirSync(join(root, 'dist'));
  if (bundle !== undefined) writeFileSync(join(root, 'dist/mendgate.js'), bundle);
  return { root, ...spawnSync(process.execPath, [join(root, 'bin/mendgate.js'), ...args], { encoding: 'utf8' }) };
}

test('runs the bundle with the arguments and MENDGATE_ROOT, and keeps its exit code', () => {
  const bundle = 'console.log(JSON.stringify([process.env.MENDGATE_ROOT, ...process.argv.slice(2)]));';
  const { root, status, stdout } = launch(`${bundle} process.exitCode = 42;`, 'alarm', 'a b');
  expect(JSON.parse(stdout)).toEqual([root, 'alarm', 'a b']);
  expect(status).toBe(42);
});

test('exits with 3 and prints the error when the bundle throws', () => {
  expect(launch("throw new Error('broken on purpose')")).toMatchObject({
    status: 3,
    stderr: 'mendgate: broken on purpose\n',
  });
});

test('says how to repair an installation that npm did not build', () => {
  expect(launch(undefined)).toMatchObject({ status: 3, stderr: expect.stringContaining('--ignore-scripts=false') });
});

const entryPoints = ['bin/mendgate.js', 'tools/install.js', 'tools/prepare.js'];

test.each(entryPoints)('%s prints only the Node.js version that it needs on an older one', (path) => {
  const oldNode = "data:text/javascript,Object.defineProperty(process.versions,'node',{value:'25.9.0'})";
  expect(spawnSync(process.execPath, ['--import', oldNode, repoPath(path)], { encoding: 'utf8' })).toMatchObject({
    status: 3,
    stdout: '',
    stderr: 'mendgate: this is Node.js 25.9.0, and Mendgate needs 26 or newer. Install it from https://nodejs.org/.\n',
  });
});

test.each([...entryPoints, 'bin/require-node.cjs'])('%s has no syntax that Node.js 18 refuses', async (path) => {
  const text = readFileSync(repoPath(path), 'utf8');
  // An older target changes the output only if the source uses newer syntax.
  const [lowered, current] = await Promise.all(['node18', 'esnext'].map((target) => transform(text, { target })));
  expect(lowered?.code).toBe(current?.code);
});
