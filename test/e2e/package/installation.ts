import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { inject, onTestFinished } from 'vitest';
import { pollUntil } from '../../../tools/k8s/poll.ts';
import { createTempDir } from '../../support/process/run-cli.ts';

export const installation = inject('installation');
export const installedLauncher = join(installation, 'bin/mendgate.js');

/** Creates a user with an empty home directory and default settings, who runs the installed CLI there. */
export function createUser(variables: Record<string, string> = {}, launcher = installedLauncher) {
  const home = createTempDir();
  const env = { HOME: home, PATH: process.env.PATH, MENDGATE_EMBEDDINGS: 'off', ...variables };
  function start(...args: string[]) {
    const child = spawn(process.execPath, [launcher, ...args], {
      cwd: home,
      env,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    let output = '';
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (output += chunk));
    const finished = once(child, 'close').then(([code]) => ({ code: code as number | null, output }));
    const stop = (signal: NodeJS.Signals = 'SIGINT') => {
      child.kill(signal);
      return finished;
    };
    onTestFinished(async () => void (await stop('SIGKILL')));
    /** Waits until the output matches, and returns all of it. */
    async function waitFor(pattern: RegExp): Promise<string> {
      await pollUntil(`the output ${pattern}`, async () => pattern.test(output), {
        timeoutMs: 180_000,
        intervalMs: 250,
        getAbortReason: () => (child.exitCode === null ? undefined : output),
      });
      return output;
    }
    return { finished, stop, waitFor };
  }
  return { home, start, run: (...args: string[]) => start(...args).finished };
}
