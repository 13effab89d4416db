import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';

/** Describes a Python virtual environment. */
export interface VenvOptions {
  /** The base interpreter. */
  readonly python3: string;
  /** The path of a file that lists every package, including indirect dependencies, with its hashes. */
  readonly requirements: string;
}

/**
 * Returns the path of a Python interpreter with MiniStack installed. Requires Python 3.15 or newer; set `PYTHON` to
 * override `python3`.
 */
export const ensureMiniStackVenv = (): string =>
  ensureVenv({
    python3: process.env.PYTHON ?? 'python3',
    requirements: join(import.meta.dirname, 'requirements.txt'),
  });

/** Creates a virtual environment, cached by Python version and requirements, and returns its interpreter path. */
export function ensureVenv({ python3, requirements }: VenvOptions): string {
  const version = run(python3, ['-c', 'import platform; print(platform.python_version())']).trim();
  const hash = createHash('sha256')
    .update(`${version}\n${readFileSync(requirements, 'utf8')}`)
    .digest('hex');
  const cache = join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'mendgate-stack');
  const venvDir = join(cache, hash.slice(0, 16));
  const interpreter = join(venvDir, 'bin', 'python');
  if (existsSync(interpreter)) return interpreter;
  mkdirSync(cache, { recursive: true });
  const tempDir = mkdtempSync(join(cache, 'new-'));
  try {
    run(python3, ['-m', 'venv', tempDir]);
    const pipFlags = ['--quiet', '--no-input', '--no-deps', '--require-hashes'];
    run(join(tempDir, 'bin', 'python'), ['-m', 'pip', 'install', ...pipFlags, '-r', requirements]);
    // Publish the environment atomically. Moving it is safe because only `bin/python` is used.
    if (!existsSync(venvDir)) renameSync(tempDir, venvDir);
  } finally {
    rmSync(tempDir, { recursive: true, force: true });
  }
  return interpreter;
}

function run(command: string, args: readonly string[]): string {
  const { status, stdout, stderr, error } = spawnSync(command, args, { encoding: 'utf8' });
  if (status === 0) return stdout;
  const output = `${error?.message ?? ''}${stdout ?? ''}${stderr ?? ''}`.trim();
  throw new Error(`${command} ${args.join(' ')} failed. Python 3.15 or newer with venv is required:\n${output}`);
}
