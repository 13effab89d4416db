// Plain JavaScript because it runs on the system's Node.js, before dependencies are installed.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { closeSync, existsSync, openSync, readdirSync, readFileSync, readSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { findNode, formatUnsupportedNodeError } from '../bin/node24.js';
import { withFileLock } from './file-lock.js';
import { pruneModules } from './prune.js';

/**
 * Installs dependencies and rebuilds the bundle and console if they are outdated. Safe to run concurrently.
 * @param {string} root
 * @param {{ bundle?: boolean, extras?: boolean }} [options] `extras` also installs the packages of tools/extras.
 */
export function prepare(root, { bundle = true, extras = false } = {}) {
  const lacksExtras = () => extras && readLock(root, installedLock)['node_modules/mendgate-extras'] === undefined;
  if (!isInstalled(root) || lacksExtras())
    withFileLock(join(root, '.installing'), 'installing dependencies', () => {
      if (!isInstalled(root)) install(root, extras ? ['ci'] : ['ci', '--workspaces=false']);
      // Unlike `npm ci`, this keeps the installed packages, which a running server may need.
      else if (lacksExtras()) install(root, ['install', '--no-save']);
    });
  if (!bundle) return;
  // Reading every source takes longer than most commands, so it is skipped if no file has changed since the last check.
  const checkedPath = join(root, 'node_modules', '.mendgate-checked');
  const state = describeFiles(root);
  if (existsSync(checkedPath) && readFileSync(checkedPath, 'utf8') === state) return;
  const [hasBundle, hasConsole] = [isBundleFresh(root), isConsoleFresh(root)];
  if (!hasBundle) build(root, 'bundle');
  if (!hasConsole) build(root, 'console');
  // `state` describes the files from before the build, which must not count as checked.
  if (!hasBundle || !hasConsole) return;
  try {
    writeFileSync(checkedPath, state);
  } catch {
    // A read-only checkout is checked in full each time.
  }
}

/**
 * Returns a hash of the path, size and change time of the builds' inputs and stamps. Unlike the modification time, the
 * change time cannot be set back.
 * @param {string} root
 */
function describeFiles(root) {
  let text = '';
  /** @param {string} path */
  const visit = (path) => {
    const stats = statSync(path, { throwIfNoEntry: false });
    if (stats?.isDirectory()) for (const name of readdirSync(path)) visit(`${path}/${name}`);
    else text += `${path} ${stats?.size} ${stats?.ctimeMs}\n`;
  };
  const inputs = new Set([...sources, ...consoleSources].filter((path) => !path.startsWith('src/')));
  for (const path of [...inputs, 'dist/mendgate.js']) visit(join(root, path));
  visit(consoleStampPath(root));
  return sha256(text);
}

/** @param {string} text */
const sha256 = (text) => createHash('sha256').update(text).digest('hex');
/** @param {string} root */
const lockHash = (root) => sha256(readFileSync(join(root, 'package-lock.json'), 'utf8'));
/** @param {string} root */
const stampPath = (root) => join(root, 'node_modules', '.mendgate-installed');
/** npm's record of the installed packages. */
const installedLock = join('node_modules', '.package-lock.json');

/**
 * @param {string} root
 * @param {string} path
 * @returns {Record<string, { version?: string, integrity?: string, dependencies?: {}, devDependencies?: {} }>}
 */
const readLock = (root, path) => JSON.parse(readFileSync(join(root, path), 'utf8')).packages;

/** @param {string} root */
function isInstalled(root) {
  if (!existsSync(join(root, 'node_modules', 'node', 'bin')) || !existsSync(join(root, installedLock))) return false;
  const hash = lockHash(root);
  if (existsSync(stampPath(root)) && readFileSync(stampPath(root), 'utf8') === hash) return true;
  // Accept a manual npm install if it matches the lockfile.
  if (!matchesLockfile(root)) return false;
  writeFileSync(stampPath(root), hash);
  return true;
}

/**
 * Whether every direct dependency is installed, and every installed package has the locked version.
 * @param {string} root
 */
function matchesLockfile(root) {
  const locked = readLock(root, 'package-lock.json');
  const installed = readLock(root, installedLock);
  const direct = Object.keys({ ...locked['']?.dependencies, ...locked['']?.devDependencies });
  return [...Object.keys(installed), ...direct.map((name) => `node_modules/${name}`)].every(
    (path) =>
      installed[path]?.version === locked[path]?.version && installed[path]?.integrity === locked[path]?.integrity,
  );
}

/**
 * @param {string} root
 * @param {readonly string[]} npmArgs
 */
function install(root, npmArgs) {
  const name = `npm ${npmArgs.join(' ')}`;
  process.stderr.write(`mendgate: installing the locked dependencies (${name})\n`);
  const npm = process.env.npm_execpath;
  // The build needs development dependencies even when NODE_ENV is production. Engine warnings are suppressed because
  // the dependencies include a supported Node.js.
  const args = [...npmArgs, '--include=dev', '--no-fund', '--no-audit', '--loglevel=error'];
  const [command, commandArgs] = npm?.endsWith('.js') ? [process.execPath, [npm, ...args]] : ['npm', args];
  const { status, error } = spawnSync(command, commandArgs, {
    cwd: root,
    stdio: ['ignore', process.stderr.fd, 'inherit'],
    shell: command === 'npm' && process.platform === 'win32',
  });
  if (status !== 0)
    throw new Error(`${name} failed${error ? `: ${error.message}` : ''}. Check the output above and run it again.`);
  if (findNode(root) === undefined) throw new Error(formatUnsupportedNodeError());
  pruneModules(join(root, 'node_modules'));
  writeFileSync(stampPath(root), lockHash(root));
}

/** Inputs of the bundle. Their hash is stored in its first line. */
const sources = ['src', 'statemachines', 'package.json', 'package-lock.json', 'tools/build.ts', 'tools/bundler.ts'];

/** Inputs of the console, which imports its schemas from src/contracts. */
const consoleSources = ['console', 'src/contracts', 'package-lock.json', 'tools/console'];

/**
 * Returns the SHA-256 hash of the bundle's inputs.
 * @param {string} root
 */
export const hashBundleSources = (root) => hashFiles(root, sources);
/**
 * Returns the SHA-256 hash of the console's inputs.
 * @param {string} root
 */
export const hashConsoleSources = (root) => hashFiles(root, consoleSources);

/**
 * @param {string} root
 * @param {readonly string[]} sources
 */
function hashFiles(root, sources) {
  const hash = createHash('sha256');
  for (const source of sources)
    for (const path of listFiles(root, source)) hash.update(`${path}\0`).update(readFileSync(join(root, path)));
  return hash.digest('hex');
}

/**
 * @param {string} root
 * @param {string} path
 * @returns {string[]}
 */
function listFiles(root, path) {
  if (!statSync(join(root, path)).isDirectory()) return [path];
  return readdirSync(join(root, path))
    .sort()
    .flatMap((name) => listFiles(root, `${path}/${name}`));
}

/**
 * Returns the bundle's first line, which records the source hash.
 * @param {string} hash
 */
export const bundleStamp = (hash) => `// mendgate, built from ${hash}`;

/** @param {string} root */
function isBundleFresh(root) {
  const path = join(root, 'dist', 'mendgate.js');
  if (!existsSync(path)) return false;
  const stamp = bundleStamp(hashBundleSources(root));
  const start = Buffer.alloc(stamp.length);
  const file = openSync(path, 'r');
  readSync(file, start, 0, stamp.length, 0);
  closeSync(file);
  return start.toString() === stamp;
}

/**
 * Returns the path of the file that records the console's source hash.
 * @param {string} root
 */
export const consoleStampPath = (root) => join(root, 'dist', 'console', '.built-from');

/** @param {string} root */
function isConsoleFresh(root) {
  const path = consoleStampPath(root);
  return existsSync(path) && readFileSync(path, 'utf8') === hashConsoleSources(root);
}

/**
 * @param {string} root
 * @param {'bundle' | 'console'} target
 */
function build(root, target) {
  const node = findNode(root);
  if (node === undefined) throw new Error(formatUnsupportedNodeError());
  const { status } = spawnSync(node, [join(root, 'tools', 'build.ts'), '--only', target], {
    cwd: root,
    stdio: ['ignore', process.stderr.fd, 'inherit'],
  });
  if (status !== 0) throw new Error(`Failed to build the ${target}. Check the output above.`);
}
