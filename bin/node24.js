// Plain JavaScript, because this file must load on older Node.js versions.
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { constants } from 'node:os';
import { dirname, join } from 'node:path';

export const minimumNodeMajor = 24;

/**
 * Whether a version such as 'v24.1.0' meets the minimum.
 * @param {string} version
 */
export const isSupportedNode = (version) => Number(/^v?(\d+)/.exec(version)?.[1]) >= minimumNodeMajor;

/**
 * Returns the current Node.js executable if supported, otherwise the one in the `node` package, if installed.
 * @param {string} root
 * @returns {string | undefined}
 */
export function findNode(root, version = process.version) {
  if (isSupportedNode(version)) return process.execPath;
  try {
    const manifest = createRequire(join(root, 'package.json')).resolve('node/package.json');
    const executable = join(dirname(manifest), 'bin', process.platform === 'win32' ? 'node.exe' : 'node');
    return existsSync(executable) ? executable : undefined;
  } catch {
    return undefined;
  }
}

/** Returns the error message for when no supported Node.js is found. */
export const formatUnsupportedNodeError = (version = process.version) =>
  `mendgate: this is Node ${version}; Mendgate needs Node ${minimumNodeMajor} or newer.\n` +
  `  Install it from https://nodejs.org/, or beside this package with: npm install node@${minimumNodeMajor}\n`;

/**
 * Runs a child process on the same terminal, forwards signals and exits with its exit code. The child gets
 * a channel that closes if this process is killed.
 * @param {string} command
 * @param {readonly string[]} args
 */
export function runInForeground(command, args) {
  const child = spawn(command, [...args], { stdio: ['inherit', 'inherit', 'inherit', 'ipc'] });
  /** @type {NodeJS.Signals[]} */
  const forwardedSignals = ['SIGINT', 'SIGTERM', 'SIGHUP'];
  for (const signal of forwardedSignals)
    process.on(signal, () => {
      // A terminal already sends Ctrl+C to the child, so do not send it twice.
      if (signal !== 'SIGINT' || !process.stdin.isTTY) child.kill(signal);
    });
  child.on('error', (error) => {
    process.stderr.write(`mendgate: ${command} could not be started: ${error.message}\n`);
    process.exitCode = 3;
  });
  child.on('exit', (code, signal) => {
    if (signal === null) process.exit(code ?? 3);
    // Re-raise the child's signal for the shell. If it does not terminate this process, exit with 128 + signal.
    for (const forwarded of forwardedSignals) process.removeAllListeners(forwarded);
    process.exitCode = 128 + constants.signals[signal];
    process.kill(process.pid, signal);
  });
}

/** Sends SIGTERM to this process when the parent's IPC channel closes, then SIGKILL after 10 seconds. */
export function exitWithParent() {
  if (!process.channel) return;
  process.on('disconnect', () => {
    setTimeout(() => process.kill(process.pid, 'SIGKILL'), 10_000).unref();
    process.kill(process.pid, 'SIGTERM');
  });
  process.channel.unref();
}
