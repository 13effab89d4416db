// Usage: npm run node -- --help
import { type ChildProcess, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, rmSync } from 'node:fs';
import { constants, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { Command, Option } from 'commander';
import { z } from 'zod';
import { exportTestContext } from './cluster.ts';
import { exitWithNpm } from './exit-with-npm.ts';
import { ensureNodeTools } from './install.ts';
import { findUnsupportedReason, type NodeOptions, spawnInNode, startNode, stopNode } from './node.ts';

type StartOptions = Omit<NodeOptions, 'persistent'>;

const Memory = z.string().regex(/^\d+[MG]$/, 'Use a size such as 8G.');
const MaxPods = z.coerce.number().int().min(1).max(1000);

/** Forwards signals to the child, and returns its exit code as a shell reports it. */
async function waitFor(child: ChildProcess): Promise<number> {
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => child.kill(signal));
  const [code, signal] = await once(child, 'exit');
  return code ?? 128 + constants.signals[signal as NodeJS.Signals];
}

async function runOnNewNode(directory: string, command: string[], options: StartOptions): Promise<number> {
  exitWithNpm();
  console.error(`Starting a node in ${directory}`);
  await startNode(directory, { ...options, persistent: false });
  const code = await waitFor(spawnInNode(directory, command, { stdio: 'inherit' })).finally(() => stopNode(directory));
  if (code === 0) rmSync(directory, { recursive: true });
  else console.error(`The node's logs are in ${directory}/logs`);
  return code;
}

async function runOnContext(directory: string, [program, ...args]: string[], context: string): Promise<number> {
  const KUBECONFIG = join(directory, 'kubeconfig');
  mkdirSync(directory, { mode: 0o700 });
  try {
    exportTestContext(context, KUBECONFIG);
    const env = { ...process.env, KUBECONFIG, MENDGATE_TEST_KUBECONFIG: KUBECONFIG };
    return await waitFor(spawn(String(program), args, { stdio: 'inherit', env }));
  } finally {
    rmSync(directory, { recursive: true });
  }
}

async function run(command: string[], options: StartOptions & { context?: string }): Promise<number> {
  const directory = join(tmpdir(), `mendgate-node-${randomBytes(4).toString('hex')}`);
  if (options.context) return runOnContext(directory, command, options.context);
  return runOnNewNode(directory, command, options);
}

const program = new Command('npm run node --').description('A real Kubernetes node. See tools/node/README.md.');
program.enablePositionalOptions();

const addStartCommand = (usage: string) =>
  program
    .command(usage)
    .option('--memory <size>', 'limit for the whole node', (text) => Memory.parse(text), '8G')
    .option('--max-pods <count>', 'most pods that the kubelet accepts', (text) => MaxPods.parse(text), 250)
    .option('--docker', 'also start Docker Engine', false)
    .option('--no-kubernetes', 'do not start Kubernetes');

program
  .command('install')
  .description('fetch the programs, if this machine can run a node')
  .action(() => console.log(findUnsupportedReason() ?? ensureNodeTools()));
addStartCommand('run <command...>')
  .description('run a command on a new node, and remove the node afterwards')
  .addOption(new Option('--context <name>', 'use this disposable cluster instead').env('MENDGATE_TEST_CONTEXT'))
  .passThroughOptions()
  .action(async (command, options) => process.exit(await run(command, options)));
addStartCommand('up <directory>')
  .description('start a node that runs until `down`')
  .action((directory, options) => startNode(resolve(directory), { ...options, persistent: true }));
program
  .command('exec <directory> <command...>')
  .description('run a command on a node that is up')
  .passThroughOptions()
  .action(async (directory, command) =>
    process.exit(await waitFor(spawnInNode(resolve(directory), command, { stdio: 'inherit' }))),
  );
program
  .command('down <directory>')
  .description('stop a node and delete everything but its logs')
  .action((directory) => stopNode(resolve(directory)));

await program.parseAsync().catch((error: Error) => {
  console.error(error instanceof z.ZodError ? z.prettifyError(error) : error.message);
  process.exit(1);
});
