// Usage: node tools/localstack/run.ts COMMAND...
// Runs a command next to a LocalStack, without Docker but in Docker's network layout. LocalStack and its functions have
// their own network namespace. The command has another, where LocalStack is http://127.0.0.1:4566 and the bridge is
// docker0. Only the console and the sign-in page of `npm run emulator` can be reached from outside, at 127.0.0.1. Every
// process ends with the command.
//
// The command gets LOCALSTACK_LOGS, a directory that is kept if it fails.
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, openSync, readlinkSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runInstaller } from '../conda.ts';
import { pollUntil } from '../k8s/poll.ts';
import { ensureLocalStack } from './install.ts';
import { findUnsupportedReason, unshareFlags } from './prerequisites.ts';
import { forwardConnections, publishPorts, receivePorts } from './published-ports.ts';

const [bridgeAddress, containerAddress, port] = ['172.17.0.1', '172.17.0.2', 4566];

const waitForExit = async (child: ChildProcess): Promise<number> => (await once(child, 'exit'))[0] ?? 1;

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
  forwardConnections(createServer(), containerAddress, port).listen(port, '127.0.0.1');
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
  const child = spawn('unshare', [...unshareFlags, ...self, ...command], {
    stdio: ['inherit', 'inherit', 'inherit', 'ipc'],
    env: { ...process.env, LOCALSTACK_LOGS: dir },
  });
  // unshare forwards no signal, so closing the channel tells the other side to stop the command.
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => child.connected && child.disconnect());
  const [code] = await Promise.all([waitForExit(child), publishPorts(child)]);
  if (code === 0) rmSync(dir, { recursive: true, force: true });
  else console.error(`The logs of LocalStack and the functions are in ${dir}`);
  return code;
}

async function runInNamespace([program = '', ...args]: string[]): Promise<number> {
  const disconnected = once(process, 'disconnect');
  // Ctrl+C reaches the command too, which needs time to clean up.
  process.on('SIGINT', () => {});
  const ports = await receivePorts();
  await startLocalStack(String(process.env.LOCALSTACK_LOGS));
  const child = spawn(program, args, { stdio: 'inherit', env: { ...process.env, ...ports } });
  void disconnected.then(() => child.kill());
  return waitForExit(child);
}

const args = process.argv.slice(2);
process.exit(await (args[0] === '--isolated' ? runInNamespace(args.slice(1)) : runIsolated(args)));
