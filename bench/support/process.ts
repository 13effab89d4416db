import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process';
import { mkdtempSync, rmSync, statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';

/** A child process that is killed when the benchmark exits. */
export interface ManagedProcess {
  pid: number;
  /** `performance.now()` just before it was spawned. */
  spawnedAt: number;
  /** Returns the output so far. */
  output(): { stdout: string; stderr: string };
  exited: Promise<number | null>;
  /** Sends SIGTERM, then SIGKILL after five seconds. */
  stop(): Promise<void>;
}

const running = new Set<ChildProcess>();
process.once('exit', () => {
  for (const child of running) child.kill('SIGKILL');
});
for (const [signal, code] of [['SIGINT', 130] as const, ['SIGTERM', 143] as const])
  process.once(signal, () => process.exit(code));

/** Spawns the current Node binary. */
export const spawnNode = (args: readonly string[], options: SpawnOptions = {}): ManagedProcess =>
  spawnProcess(process.execPath, args, options);

/** Spawns a command and captures its output. */
function spawnProcess(command: string, args: readonly string[], options: SpawnOptions = {}): ManagedProcess {
  const spawnedAt = performance.now();
  const child = spawn(command, args, { ...options, stdio: ['ignore', 'pipe', 'pipe'] });
  running.add(child);
  const text = { stdout: '', stderr: '' };
  child.stdout?.on('data', (chunk: Buffer) => (text.stdout += chunk.toString()));
  child.stderr?.on('data', (chunk: Buffer) => (text.stderr += chunk.toString()));
  const exited = new Promise<number | null>((resolve, reject) => {
    child.once('error', reject);
    // Unlike `exit`, `close` fires after all output has been read.
    child.once('close', resolve);
  }).finally(() => running.delete(child));
  exited.catch(() => {});
  if (child.pid === undefined) throw new Error(`Failed to start ${command}`);
  return {
    pid: child.pid,
    spawnedAt,
    output: () => ({ ...text }),
    exited,
    async stop() {
      child.kill('SIGTERM');
      const timeout = new AbortController();
      const kill = wait(5_000, undefined, { signal: timeout.signal }).then(
        () => child.kill('SIGKILL'),
        () => {},
      );
      await exited.catch(() => {});
      timeout.abort();
      await kill;
    },
  };
}

/**
 * Waits for a process to exit.
 *
 * @throws Error with the end of its output if it times out.
 */
export async function waitForExit(
  child: ManagedProcess,
  timeoutMs: number,
): Promise<{ code: number | null; wallMs: number }> {
  const timeout = new AbortController();
  const timer = wait(timeoutMs, 'timeout' as const, { signal: timeout.signal }).catch(() => 'timeout' as const);
  const code = await Promise.race([child.exited, timer]);
  timeout.abort();
  if (code !== 'timeout') return { code, wallMs: performance.now() - child.spawnedAt };
  await child.stop();
  const { stdout, stderr } = child.output();
  throw new Error(`Process timed out after ${timeoutMs / 1000} s: ${(stdout + stderr).slice(-2000)}`);
}

const tempDirs = new Set<string>();
process.once('exit', () => {
  for (const folder of tempDirs) rmSync(folder, { recursive: true, force: true });
});

/** Runs a callback with a temporary directory, which is removed afterward or when the process exits. */
export async function withTempDir<T>(use: (folder: string) => Promise<T>): Promise<T> {
  const folder = mkdtempSync(join(tmpdir(), 'mendgate-bench-'));
  tempDirs.add(folder);
  try {
    return await use(folder);
  } finally {
    rmSync(folder, { recursive: true, force: true });
    tempDirs.delete(folder);
  }
}

const tmpfsMagic = 0x01021994;
/** Whether the temporary directory is on tmpfs, where durable writes are unrealistically fast. */
export const isTempDirInMemory = (): boolean => statfsSync(tmpdir()).type === tmpfsMagic;

/** Polls until `probe` returns a value. Errors are retried, and a timeout reports the last one. */
export async function pollUntil<T>(
  description: string,
  probe: () => Promise<T | undefined> | T | undefined,
  { timeoutMs, intervalMs }: { timeoutMs: number; intervalMs: number },
): Promise<T> {
  const deadline = performance.now() + timeoutMs;
  for (let lastError: unknown; ;) {
    try {
      const result = await probe();
      if (result !== undefined) return result;
    } catch (error) {
      lastError = error;
    }
    if (performance.now() > deadline)
      throw new Error(
        `Timed out after ${timeoutMs / 1000} s waiting for ${description}${lastError ? `: ${lastError}` : ''}`,
      );
    await wait(intervalMs);
  }
}
