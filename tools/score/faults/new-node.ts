import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { spawnInNode, startNode, stopNode } from '../../node/node.ts';

/**
 * Runs a command in the network of a new node, and returns its exit code. The node ends with this process, however that
 * ends. Its logs are kept if the command fails.
 *
 * @param serve - Starts what the command needs from outside that network. It receives the node's directory.
 */
export async function runOnNewNode(
  command: readonly string[],
  serve?: (directory: string) => Promise<AsyncDisposable | undefined>,
): Promise<number> {
  const directory = join(mkdtempSync(join(tmpdir(), 'mendgate-faults-')), 'node');
  await using _server = await serve?.(directory);
  await startNode(directory, { memory: '12G', maxPods: 400, kubernetes: true, docker: false, persistent: false });
  // Linux shares the CPU between sessions, so other commands of this one cannot delay the checks.
  const [code] = await once(spawnInNode(directory, command, { stdio: 'inherit', detached: true }), 'exit');
  await stopNode(directory);
  if (code === 0) rmSync(dirname(directory), { recursive: true });
  return code ?? 1;
}
