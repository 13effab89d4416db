import { spawn } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import * as z from 'zod';
import { account, region as defaultRegion, getClientEnvironment, type Stack } from './up.ts';

const root = join(import.meta.dirname, '..', '..');
const Outputs = z.record(z.string(), z.record(z.string(), z.string()));

/** An AWS emulator, and a directory for the files of a deployment. */
export type Emulator = Pick<Stack, 'dir' | 'endpoint'> & Partial<Pick<Stack, 'region'>>;

/** Returns the options for AWS SDK clients of an emulator. */
export const getClientConfig = ({ endpoint, region = defaultRegion }: Omit<Emulator, 'dir'>) => ({
  endpoint,
  region,
  credentials: { accessKeyId: 'test', secretAccessKey: 'test' },
});

/** Returns the CDK context that works around MiniStack's lack of aliases, layers and AWS hostnames. */
export const getMiniStackContext = ({ endpoint }: Emulator): Record<string, string> => ({
  start: 'latest',
  defaultConfig: join(root, 'layers', 'default-config'),
  webSocketEndpoint: `${endpoint}/_aws/execute-api/{api}/live`,
});

/** Returns the configuration file that {@link deploy} writes. `npm run aws` accepts it too. */
export const getConfigPath = ({ dir }: Pick<Emulator, 'dir'>): string => join(dir, 'deployment.mjs');

/** Runs `cdk bootstrap`, outside the project directory to avoid a synthesis. */
export const bootstrap = (stack: Emulator): Promise<void> =>
  runCdk(stack, ['bootstrap', `aws://${account}/${stack.region ?? defaultRegion}`], stack.dir);

/**
 * Creates or updates the stack with `cdk deploy`, and returns its outputs.
 *
 * @param context - CDK context values, without the `mendgate:` prefix.
 * @throws Error with the CDK output if the command fails.
 */
export async function deploy(
  stack: Emulator,
  context: Readonly<Record<string, string>>,
): Promise<Record<string, string>> {
  const file = join(stack.dir, 'outputs.json');
  const config = getConfigPath(stack);
  const { region } = getClientConfig(stack);
  // An emulator does not implement the APIs that the preflight checks call.
  writeFileSync(
    config,
    `export default ${JSON.stringify({ account, region, protect: false, skipChecks: ['all'], ...context })};\n`,
  );
  const contextArgs = Object.entries({ config, removal: 'destroy', ...context }).flatMap(([name, value]) => [
    '-c',
    `mendgate:${name}=${value}`,
  ]);
  // Use a separate output directory so that the developer's cdk.out is not overwritten.
  const outputArgs = ['--outputs-file', file, '--output', join(stack.dir, 'cdk.out')];
  const command = ['deploy', '--all', '--require-approval', 'never', '--progress', 'events'];
  await runCdk(stack, [...command, ...outputArgs, ...contextArgs]);
  return Object.values(Outputs.parse(JSON.parse(readFileSync(file, 'utf8'))))[0] ?? {};
}

/**
 * Runs the CDK against an emulator.
 *
 * @throws Error with its output if it fails.
 */
export function runCdk(stack: Emulator, args: readonly string[], cwd = root): Promise<void> {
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
        ...getClientEnvironment(stack.endpoint, stack.region),
        AWS_EC2_METADATA_DISABLED: 'true',
        AWS_CONFIG_FILE: '/dev/null',
        AWS_SHARED_CREDENTIALS_FILE: '/dev/null',
        CDK_DISABLE_CLI_TELEMETRY: 'true',
        // Loading the CDK's template validator takes a third of a synthesis. cdk-nag still runs.
        CDK_VALIDATION: 'false',
        NODE_COMPILE_CACHE: process.env.NODE_COMPILE_CACHE,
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
