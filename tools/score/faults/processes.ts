import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync } from 'node:fs';

/** Starts a server, which runs until it is disposed. If it ends earlier, the run ends, because no result would count. */
export function startServer(command: readonly string[], logPath: string, env: NodeJS.ProcessEnv = {}): AsyncDisposable {
  const log = openSync(logPath, 'a');
  const child = spawn('setpriv', ['--pdeathsig', 'KILL', ...command], {
    env: { PATH: process.env.PATH, ...env },
    stdio: ['ignore', log, log],
    detached: true,
  });
  closeSync(log);
  const exited = once(child, 'exit');
  child.once('exit', () => {
    if (!child.killed) throw new Error(`${command.join(' ')} ended. See ${logPath}.`);
  });
  return {
    async [Symbol.asyncDispose]() {
      child.kill('SIGKILL');
      await exited;
    },
  };
}
