import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { pollUntil } from '../../../tools/k8s/poll.ts';

const kubeconfig = process.env.MENDGATE_TEST_KUBECONFIG;
if (!kubeconfig) throw new Error('These tests never use the current context. Run them with `.ci/run node`.');

/** The node's directory, or undefined on a cluster that the user named. */
export const nodeDirectory = process.env.MENDGATE_TEST_NODE;

/** The reason to skip a test that would otherwise change the user's own machine or Docker Engine. */
export const needsNode = 'needs the node of tools/node, not a named cluster';

/** Runs a program and returns its output. Throws an error with the output if it fails. */
export async function run(program: string, args: readonly string[], stdin = ''): Promise<string> {
  const env = { ...process.env, KUBECONFIG: kubeconfig };
  const result = promisify(execFile)(program, args, { env, maxBuffer: 1e8 });
  // A program that does not read its input may have exited already.
  result.child.stdin?.on('error', () => undefined).end(stdin);
  const { stdout } = await result.catch((error) => Promise.reject(new Error(`${error.message}\n${error.stdout}`)));
  return stdout.trim();
}

export const docker = (...args: string[]): Promise<string> => run('docker', args);
export const kubectl = (...args: string[]): Promise<string> => run('kubectl', args);
export const apply = (...items: object[]): Promise<string> =>
  run('kubectl', ['apply', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));

/** Polls until `check` returns a truthy value. */
export const waitFor = <T>(description: string, check: () => Promise<T>) =>
  pollUntil(description, check, { timeoutMs: 300_000, intervalMs: 1000 });
