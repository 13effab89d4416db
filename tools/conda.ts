import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { withFileLock } from './file-lock.ts';

/** The user's cache directory. */
export const cacheHome = process.env.XDG_CACHE_HOME || join(homedir(), '.cache');

/** The marker is written last. A conda environment cannot be moved, so it cannot be published by renaming. */
const getMarker = (prefix: string): string => join(prefix, 'installed');

/** Returns whether {@link ensureCondaEnvironment} has completed for this directory. */
export const isInstalled = (prefix: string): boolean => existsSync(getMarker(prefix));

/**
 * Installs conda-forge packages in `prefix` and then calls `finish`, unless that was done before. Only one micromamba
 * runs at a time, because all installations share its package cache.
 */
export function ensureCondaEnvironment(prefix: string, packages: readonly string[], finish?: () => void): void {
  if (isInstalled(prefix)) return;
  mkdirSync(dirname(prefix), { recursive: true });
  withFileLock(`${prefix}.lock`, `installing ${prefix}`, () => {
    if (isInstalled(prefix)) return;
    console.error(`Installing ${packages.join(', ')} in ${prefix}`);
    rmSync(prefix, { recursive: true, force: true });
    const args = ['create', '-qy', '-p', prefix, '--override-channels', '-c', 'conda-forge', ...packages];
    withFileLock(join(cacheHome, 'mendgate-conda.lock'), 'running micromamba', () => runInstaller('micromamba', args));
    finish?.();
    writeFileSync(getMarker(prefix), '');
  });
}

/** Runs one command of an installation. Throws an error with its output if it fails. */
export function runInstaller(command: string, args: readonly string[], cwd = cacheHome): void {
  const { status, stdout, stderr, error } = spawnSync(command, args, { cwd, encoding: 'utf8', maxBuffer: 1e8 });
  if (error) throw new Error(`Cannot run ${command}. Check that it is installed.`, { cause: error });
  if (status !== 0) throw new Error(`${command} ${args.join(' ')} failed:\n${stdout}${stderr}`);
}
