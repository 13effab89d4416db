// Usage: node tools/install.js
// Runs `npm ci` unless the locked packages are installed. Plain JavaScript, because it runs on the system's Node.js.
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { withFileLock } from './file-lock.js';

const root = fileURLToPath(new URL('..', import.meta.url));

/**
 * @param {string} path
 * @returns {Record<string, { version?: string, optional?: boolean }>}
 */
const readPackages = (path) => (existsSync(path) ? JSON.parse(readFileSync(path, 'utf8')).packages : {});

function isInstalled() {
  // npm writes this file after it has installed every package.
  const installed = readPackages(join(root, 'node_modules', '.package-lock.json'));
  const isLocked = Object.entries(readPackages(join(root, 'package-lock.json'))).every(
    ([path, { version, optional }]) =>
      optional || !path.startsWith('node_modules/') || installed[path]?.version === version,
  );
  // `--ignore-scripts` leaves out the binary.
  return isLocked && existsSync(join(root, 'node_modules', 'node', 'bin'));
}

function install() {
  console.error('mendgate: installing the locked dependencies (npm ci)');
  // The build needs development dependencies even when NODE_ENV is production. Engine warnings are suppressed because
  // the dependencies include a supported Node.js.
  const args = ['ci', '--include=dev', '--loglevel=error'];
  // npm must not run on the Node.js that it is about to replace.
  const PATH = process.env.PATH?.split(':')
    .filter((folder) => !folder.startsWith(join(root, 'node_modules')))
    .join(':');
  return spawnSync('npm', args, { cwd: root, env: { ...process.env, PATH }, stdio: ['ignore', 2, 2] }).status === 0;
}

// `npm start` and `npm test` may run at once in a fresh clone.
if (!withFileLock(join(root, '.installing'), 'installing dependencies', () => isInstalled() || install())) {
  console.error('mendgate: npm ci failed. Check the output above and run the command again.');
  process.exit(3);
}
// npm keeps the packages after a failed verification.
await import('./verify-node.js');
