// Usage: node tools/install.js
// Runs `npm ci` unless the locked packages are installed.
// It is plain JavaScript, so that an older Node.js reaches the version check.
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import '../bin/require-node.cjs';

// A static import of TypeScript would fail on an older Node.js before the check runs.
const { withFileLock } = await import('./file-lock.ts');

const root = fileURLToPath(new URL('..', import.meta.url));

/**
 * @param {string} path
 * @returns {Record<string, { version?: string, optional?: boolean }>}
 */
const readPackages = (path) => (existsSync(path) ? JSON.parse(readFileSync(path, 'utf8')).packages : {});

function isInstalled() {
  // npm writes this file after it has installed every package.
  const installed = readPackages(join(root, 'node_modules', '.package-lock.json'));
  return Object.entries(readPackages(join(root, 'package-lock.json'))).every(
    ([path, { version, optional }]) =>
      optional || !path.startsWith('node_modules/') || installed[path]?.version === version,
  );
}

function install() {
  console.error('mendgate: installing the locked dependencies (npm ci)');
  // The build needs development dependencies even when NODE_ENV is production.
  const args = ['ci', '--include=dev', '--loglevel=error'];
  return spawnSync('npm', args, { cwd: root, stdio: ['ignore', 2, 2] }).status === 0;
}

// `npm start` and `npm test` may run at once in a fresh clone.
if (!withFileLock(join(root, '.installing'), 'installing dependencies', () => isInstalled() || install())) {
  console.error('mendgate: npm ci failed. Check the output above and run the command again.');
  process.exit(3);
}
