import { execFileSync, spawn } from 'node:child_process';
import { closeSync, existsSync, openSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';

/** Identifies a process by PID and start time, which guards against PID reuse. */
const ProcessInfo = z.object({ name: z.string(), pid: z.int().positive(), start: z.string() });
const ProcessRecordSchema = z.object({ owner: ProcessInfo.nullable(), procs: z.array(ProcessInfo) });
export type ProcessInfo = z.infer<typeof ProcessInfo>;
/** The contents of procs.json. `owner` is null for a detached control plane. */
export type ProcessRecord = z.infer<typeof ProcessRecordSchema>;

const file = 'procs.json';
/** Whether a directory contains procs.json. */
export const hasProcessRecord = (dir: string): boolean => existsSync(join(dir, file));
/** Reads and validates a directory's procs.json. */
export const readProcessRecord = (dir: string): ProcessRecord =>
  ProcessRecordSchema.parse(JSON.parse(readFileSync(join(dir, file), 'utf8')));
/** Whether the recorded process is still running and is not a zombie. */
export const isAlive = (proc: ProcessInfo): boolean =>
  inspectProcess(proc.pid)?.start === proc.start && !inspectProcess(proc.pid)?.zombie;

/** Starts and tracks the components of one control plane. */
export type ProcessSupervisor = {
  start(name: string, args: readonly string[]): void;
  /** Returns the first process that exited, if any. */
  firstExit(): { name: string; code: number } | undefined;
  pids(): Readonly<Record<string, number>>;
  /** Lets the processes keep running after the current process exits. */
  detach(): void;
};

/** Trades memory for CPU time, which is the bottleneck in tests. */
const goGcEnv = { GOGC: '400' };

/**
 * Creates a supervisor that runs processes in `dir`, records them in procs.json and kills them when the current process
 * exits. After a SIGKILL, `stopOrphanedControlPlanes` uses the record to clean up.
 */
export function createSupervisor(dir: string, bin: string): ProcessSupervisor {
  const started: ProcessInfo[] = [];
  let firstExit: { name: string; code: number } | undefined;
  let owner: ProcessInfo | null = { name: 'owner', pid: process.pid, start: inspectProcess(process.pid)?.start ?? '' };
  const saveRecord = (): void => {
    // Replace the file atomically.
    const text = JSON.stringify({ owner, procs: started } satisfies ProcessRecord);
    writeFileSync(join(dir, `${file}.new`), text, { mode: 0o600 });
    renameSync(join(dir, `${file}.new`), join(dir, file));
  };
  saveRecord();
  killOnExit(started);
  return {
    start(name, args) {
      const log = openSync(join(dir, `${name}.log`), 'w', 0o600);
      // Use a separate process group so that Ctrl-C reaches only the parent, which stops the components.
      const env = { ...process.env, ...goGcEnv };
      const child = spawn(join(bin, name), args, { cwd: dir, detached: true, env, stdio: ['ignore', log, log] });
      closeSync(log);
      child.unref();
      child.once('exit', (code) => {
        firstExit ??= { name, code: code ?? -1 };
      });
      child.once('error', () => {
        firstExit ??= { name, code: -1 };
      });
      const start = child.pid === undefined ? undefined : inspectProcess(child.pid)?.start;
      if (child.pid === undefined || start === undefined) return;
      started.push({ name, pid: child.pid, start });
      saveRecord();
    },
    firstExit: () => firstExit,
    pids: () => Object.fromEntries(started.map((proc) => [proc.name, proc.pid])),
    detach() {
      owner = null;
      saveRecord();
      ownedProcesses.delete(started);
    },
  };
}

const ownedProcesses = new Set<readonly ProcessInfo[]>();
let listening = false;

function killOnExit(procs: readonly ProcessInfo[]): void {
  // All control planes share one exit listener.
  if (!listening)
    process.on('exit', () => {
      for (const started of ownedProcesses) sendSignal(started, 'SIGKILL');
    });
  listening = true;
  ownedProcesses.add(procs);
}

/** Sends SIGTERM to the recorded processes, then SIGKILL after 0.6 s. Returns the names of those that were running. */
export async function stopRecordedProcesses(dir: string): Promise<string[]> {
  const { procs } = readProcessRecord(dir);
  const running = procs.filter(isAlive).reverse();
  for (const [signalName, attempts] of [
    ['SIGTERM', 12],
    ['SIGKILL', 100],
  ] as const) {
    sendSignal(running, signalName);
    for (let i = 0; i < attempts && running.some(isAlive); i++) await new Promise((done) => setTimeout(done, 50));
  }
  const remaining = running.filter(isAlive);
  if (remaining.length > 0)
    throw new Error(`still running after SIGKILL: ${remaining.map((p) => `${p.name} ${p.pid}`).join(', ')}`);
  return running.map((proc) => proc.name);
}

function sendSignal(procs: readonly ProcessInfo[], signalName: NodeJS.Signals): void {
  for (const proc of procs.filter(isAlive)) {
    try {
      process.kill(proc.pid, signalName);
    } catch {
      // The process has already exited.
    }
  }
}

function inspectProcess(pid: number): { start: string; zombie: boolean } | undefined {
  try {
    if (process.platform === 'linux') {
      // The command name can contain spaces, so count from its closing parenthesis: state is field 0, start time 19.
      const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1)?.split(' ') ?? [];
      return fields[19] === undefined ? undefined : { start: fields[19], zombie: fields[0] === 'Z' };
    }
    const [state = '', ...start] = execFileSync('ps', ['-o', 'stat=,lstart=', '-p', String(pid)], { encoding: 'utf8' })
      .trim()
      .split(/\s+/);
    return { start: start.join(' '), zombie: state.startsWith('Z') };
  } catch {
    return undefined;
  }
}
