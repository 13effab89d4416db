// Usage: node tools/localstack/run.ts COMMAND...
// Runs a command next to a LocalStack, without Docker but in Docker's network layout. LocalStack and its functions have
// their own network namespace. The command has another, where LocalStack is http://127.0.0.1:4566 and the bridge is
// docker0. Neither can be reached from outside, and every process ends with the command.
//
// The command gets LOCALSTACK_LOGS, a directory that is kept if it fails.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, openSync, readlinkSync, rmSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { runInstaller } from '../conda.ts';
import { pollUntil } from '../k8s/poll.ts';
import { ensureLocalStack } from './install.ts';
import { findUnsupportedReason, unshareFlags } from './prerequisites.ts';

const [bridgeAddress, containerAddress, port] = ['172.17.0.1', '172.17.0.2', 4566];

async function run([program = '', ...args]: string[], env: NodeJS.ProcessEnv = {}): Promise<number> {
  const [code] = await once(spawn(program, args, { stdio: 'inherit', env: { ...process.env, ...env } }), 'exit');
  return code ?? 1;
}

async function startLocalStack(dir: string): Promise<void> {
  const { python, java, jars, node } = ensureLocalStack();
  const log = openSync(join(dir, 'localstack.log'), 'a');
  const start = [python, join(import.meta.dirname, 'start.py'), dir, java, jars, node];
  // The shell waits for a line, which is sent when the network is ready.
  const server = spawn('unshare', ['--net', 'sh', '-c', 'read -r _ && exec "$@"', 'sh', ...start], {
    cwd: dir,
    stdio: ['pipe', log, log],
    // In a container, LocalStack keeps its state under TMPDIR, and deletes that of any other instance there.
    env: { PATH: process.env.PATH, HOME: dir, TMPDIR: dir, LANG: 'C.UTF-8' },
  });
  const pollOptions = {
    timeoutMs: 300_000,
    intervalMs: 250,
    getAbortReason: () => (server.exitCode === null ? undefined : `the process exited, see ${dir}/localstack.log`),
  };
  const readNamespace = (pid: unknown) => readlinkSync(`/proc/${pid}/ns/net`);
  await pollUntil('the namespace', async () => readNamespace(server.pid) !== readNamespace('self'), pollOptions);
  const inContainer = `nsenter --target ${server.pid} --net`;
  const commands = [
    'ip link set lo up',
    `ip link add docker0 up type veth peer name eth0 netns ${server.pid}`,
    `ip address add ${bridgeAddress}/16 dev docker0`,
    `${inContainer} ip link set lo up`,
    `${inContainer} ip link set eth0 up`,
    `${inContainer} ip address add ${containerAddress}/16 dev eth0`,
  ];
  runInstaller('sh', ['-ec', commands.join('\n')]);
  server.stdin?.end('\n');
  // Publishes the port, like `docker run -p`.
  createServer({ noDelay: true }, (socket) =>
    pipeline(socket, connect({ port, host: containerAddress, noDelay: true }), socket, () => socket.destroy()),
  ).listen(port, '127.0.0.1');
  const isReady = async () => (await fetch(`http://127.0.0.1:${port}/_localstack/health`)).ok;
  await pollUntil('LocalStack', isReady, pollOptions);
}

async function runIsolated(command: string[]): Promise<number> {
  const reason = findUnsupportedReason();
  if (reason !== undefined) throw new Error(`This machine cannot run LocalStack, because ${reason}.`);
  // The namespace has no route to the package registries.
  ensureLocalStack();
  const dir = mkdtempSync(join(tmpdir(), 'mendgate-localstack-'));
  const self = [process.execPath, import.meta.filename, '--isolated'];
  const code = await run(['unshare', ...unshareFlags, ...self, ...command], { LOCALSTACK_LOGS: dir });
  if (code === 0) rmSync(dir, { recursive: true, force: true });
  else console.error(`The logs of LocalStack and the functions are in ${dir}`);
  return code;
}

const args = process.argv.slice(2);
if (args[0] !== '--isolated') process.exit(await runIsolated(args));
await startLocalStack(String(process.env.LOCALSTACK_LOGS));
process.exit(await run(args.slice(1)));
