import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { ProbeOf } from '../../contracts/probes/manifest.ts';
import type { Prober } from '../../core/platform/ports/probes.ts';
import { createTargetError, withTimeout } from './network.ts';

const maxOutputBytes = 1024 * 1024;
const commandNotFound = 127;
/** The rest of the environment may hold credentials. */
const inheritedVariables = ['PATH', 'HOME', 'LANG', 'DOCKER_HOST', 'KUBECONFIG', 'XDG_RUNTIME_DIR'];

/** Runs a command with Bash on this host. At the time or output limit, its whole process group is killed. */
export const runHostCommand: Prober['runCommand'] = (probe, seconds) =>
  withTimeout(seconds, (signal) => run(probe, signal));

/**
 * Like `runHostCommand`, for probes that API users define. Any file that the server can read may give access as an
 * owner, so they only select a command that the operator listed. It runs in the server's working directory.
 */
export const createListedCommandRunner =
  (listed: readonly string[]): Prober['runCommand'] =>
  async ({ command }, seconds) => {
    if (listed.includes(command)) return runHostCommand({ type: 'command', command }, seconds);
    throw new MendgateError(
      'Forbidden',
      'not run: the command is not in the list of this server',
      'Ask the operator to start the server with --probe-command and the exact text of the command.',
    );
  };

async function run({ command, directory = '.' }: ProbeOf<'command'>, signal: AbortSignal) {
  const env = Object.fromEntries(inheritedVariables.map((name) => [name, process.env[name]]));
  const child = spawn('bash', ['--norc', '-c', command], {
    cwd: directory,
    env,
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const kill = () => killGroup(child.pid);
  signal.addEventListener('abort', kill);
  const chunks: Buffer[] = [];
  let bytes = 0;
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (chunk: Buffer) => {
      bytes += chunk.length;
      if (bytes > maxOutputBytes) kill();
      else chunks.push(chunk);
    });
  await once(child, 'close').catch(() => {
    throw new MendgateError('Unavailable', `cannot run Bash in ${directory}`, 'Check that both exist.');
  });
  if (bytes > maxOutputBytes)
    throw new MendgateError('TooLarge', 'the command printed more than 1 MiB', 'Limit its output with head or tail.');
  const output = Buffer.concat(chunks).toString();
  if (child.exitCode === null) throw createTargetError('EKILLED', `killed by ${child.signalCode}`);
  if (child.exitCode === commandNotFound) throw new MendgateError('NotFound', output, 'Install the program.');
  return { exitCode: child.exitCode, output };
}

function killGroup(pid: number | undefined): void {
  try {
    if (pid !== undefined) process.kill(-pid, 'SIGKILL');
  } catch {
    // The group has already exited.
  }
}
