import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished } from 'vitest';
import { main } from '../../../src/cli/program.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const launcher = join(root, 'bin', 'mendgate.js');
export const repoPath = (path: string): string => join(root, path);

export interface CliResult {
  code: number;
  stdout: string;
  stderr: string;
}

/** Runs bin/mendgate.js in a child process without a terminal and collects its output. */
export function spawnCli(
  args: readonly string[],
  options: { stdin?: string; env?: Record<string, string>; timeoutMs?: number } = {},
): Promise<CliResult> {
  return new Promise((resolve) => {
    const { NO_COLOR: _, FORCE_COLOR: __, MENDGATE_TOKEN: ___, ...env } = process.env;
    const child = execFile(
      process.execPath,
      [launcher, ...args],
      { cwd: root, env: { ...env, ...options.env }, timeout: options.timeoutMs ?? 90_000, maxBuffer: 16 * 1024 * 1024 },
      (error, stdout, stderr) => resolve({ code: error === null ? 0 : Number(error.code ?? -1), stdout, stderr }),
    );
    child.stdin?.end(options.stdin ?? '');
  });
}

/** Runs the CLI in this process, which is faster than spawning it. Calls must not overlap. */
export async function mendgate(...args: readonly string[]): Promise<CliResult> {
  const output = { stdout: '', stderr: '' };
  const originalWrites = { stdout: process.stdout.write, stderr: process.stderr.write };
  const capture = (stream: 'stdout' | 'stderr') => {
    process[stream].write = ((text: string | Uint8Array) => {
      output[stream] += text.toString();
      return true;
    }) as typeof process.stdout.write;
  };
  const errorListeners = process.stdout.listeners('error');
  const exitCode = process.exitCode;
  process.exitCode = undefined;
  capture('stdout');
  capture('stderr');
  try {
    await main(args);
    return { code: Number(process.exitCode ?? 0), ...output };
  } finally {
    process.exitCode = exitCode;
    process.stdout.write = originalWrites.stdout;
    process.stderr.write = originalWrites.stderr;
    for (const listener of process.stdout.listeners('error'))
      if (!errorListeners.includes(listener)) process.stdout.off('error', listener as () => void);
  }
}

/** Creates a directory that is removed after the test. */
export function createTempDir(): string {
  const directory = mkdtempSync(join(tmpdir(), 'mendgate-cli-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

/** Asserts the exit code, empty stdout, and an error message followed by a hint on stderr. */
export function expectCliError(result: CliResult, code: number, message: RegExp): void {
  const lines = result.stderr.split('\n').filter((line) => !line.startsWith('built dist/'));
  expect({ code: result.code, stdout: result.stdout }).toEqual({ code, stdout: '' });
  expect(lines[0]).toMatch(/^mendgate: /);
  expect(lines[0]).toMatch(message);
  expect(lines[1]).toMatch(/^ {2}\S.{8,}/);
  expect(result.stderr).not.toMatch(/bug in Mendgate| {4}at /);
}
