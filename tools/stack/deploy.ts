import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import * as z from 'zod';
import { account, region, type Stack } from './up.ts';

const root = join(import.meta.dirname, '..', '..');
const Outputs = z.record(z.string(), z.record(z.string(), z.string()));

/** The outputs and timings of a CDK deployment. */
export interface Deployment {
  /** CloudFormation outputs by name. */
  readonly outputs: Readonly<Record<string, string>>;
  readonly bootstrapMs: number;
  /** Duration of `cdk deploy`, including bundling and synthesis. */
  readonly deployMs: number;
}

/**
 * Runs `cdk bootstrap` and `cdk deploy` against MiniStack.
 *
 * @param context - CDK context values, without the `mendgate:` prefix.
 * @throws Error with the CDK output if either command fails.
 */
export async function deploy(stack: Stack, context: Readonly<Record<string, string>>): Promise<Deployment> {
  const startedAt = performance.now();
  // Bootstrap outside the project directory to avoid an unnecessary synthesis.
  await runCdk(stack, ['bootstrap', `aws://${account}/${region}`], stack.dir);
  const bootstrapped = performance.now();
  const file = join(stack.dir, 'outputs.json');
  const contextArgs = Object.entries(context).flatMap(([name, value]) => ['-c', `mendgate:${name}=${value}`]);
  // Use a separate output directory so that the developer's cdk.out is not overwritten.
  const outputArgs = ['--outputs-file', file, '--output', join(stack.dir, 'cdk.out')];
  await runCdk(stack, [
    'deploy',
    '--all',
    '--require-approval',
    'never',
    '--progress',
    'events',
    ...outputArgs,
    ...contextArgs,
  ]);
  const outputs = Object.values(Outputs.parse(JSON.parse(readFileSync(file, 'utf8'))))[0] ?? {};
  return {
    outputs,
    bootstrapMs: Math.round(bootstrapped - startedAt),
    deployMs: Math.round(performance.now() - bootstrapped),
  };
}

function runCdk(stack: Stack, args: readonly string[], cwd = root): Promise<void> {
  const child = spawn(
    process.execPath,
    [join(root, 'node_modules', 'aws-cdk', 'bin', 'cdk'), ...args, '--no-notices'],
    {
      cwd,
      stdio: ['ignore', 'pipe', 'pipe'],
      // Never use the developer's AWS credentials or configuration.
      env: {
        PATH: `${dirname(process.execPath)}:${process.env.PATH}`,
        HOME: homedir(),
        ...stack.environment,
        AWS_EC2_METADATA_DISABLED: 'true',
        AWS_CONFIG_FILE: '/dev/null',
        AWS_SHARED_CREDENTIALS_FILE: '/dev/null',
        CDK_DISABLE_CLI_TELEMETRY: 'true',
        CI: 'true',
        NO_COLOR: '1',
      },
    },
  );
  // Stop the CDK if the test process exits.
  const killChild = (): void => void child.kill('SIGKILL');
  process.once('exit', killChild);
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk: Buffer) => (output += chunk.toString()));
  return new Promise((resolve, reject) => {
    child.once('error', reject);
    child.once('close', (code) => {
      process.removeListener('exit', killChild);
      if (code === 0) resolve();
      else reject(new Error(`cdk ${args[0]} exited with code ${code}:\n${output.slice(-8000)}`));
    });
  });
}
