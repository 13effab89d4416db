import { randomUUID } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { CloudFormation } from '@aws-sdk/client-cloudformation';
import { importConfigFile } from '../../lib/context.ts';
import { buildOutdated } from '../build.ts';
import { createInvoker } from './demo/invoke.ts';
import { deploy, getClientConfig, getConfigPath, getMiniStackContext } from './deploy.ts';
import { getStackFilePath } from './down.ts';
import type { ContextOptions } from './options.ts';

/**
 * Updates the stack of a running `npm run emulator` in place with the code of this checkout. That command may be of
 * another checkout. It goes on serving the stand-ins, so users, emails and the demo cluster stay as they are.
 *
 * @param config - The file that the running command has printed.
 * @throws Error if that command has ended, or the deployment fails.
 */
export async function updateStack(config: string, { localstack, context }: ContextOptions): Promise<void> {
  const dir = dirname(config);
  if (config !== getConfigPath({ dir }) || !existsSync(config))
    throw new Error(`No running emulator has the file ${config}. Pass the path that it has printed as Config.`);
  // The file has each option as it is written on the command line, apart from those that `deploy` adds again.
  const { protect, skipChecks, ...deployed } = importConfigFile(config) as Record<string, string>;
  const isLocalStack = deployed.localStack !== undefined;
  if (isLocalStack !== (localstack !== undefined))
    throw new Error(`That stack is on ${isLocalStack ? 'LocalStack. Add' : 'MiniStack. Leave out'} --localstack.`);
  const { region, stack: StackName = 'mendgate' } = deployed;
  const endpoint = localstack ?? readMiniStackEndpoint(dir);
  const emulator = { dir, endpoint, ...(region && { region }) };
  // Without this check, the CDK would create a second stack.
  await new CloudFormation(getClientConfig(emulator)).describeStacks({ StackName }).catch((cause: Error) => {
    throw new Error(`Cannot find stack ${StackName} at ${endpoint}: ${cause.message}`, { cause });
  });
  console.log('Building Mendgate, unless it is up to date.');
  await buildOutdated();
  console.log('Updating the stack. This can take a few minutes.');
  const earlier = readFileSync(config);
  try {
    await deploy(emulator, { ...deployed, ...(!isLocalStack && getMiniStackContext(emulator)), ...context });
  } catch (error) {
    // Otherwise an invalid option would fail every later update too.
    writeFileSync(config, earlier);
    throw error;
  }
  // LocalStack has no custom resources, so nothing else starts the migration of the table.
  const [invoke, attempt] = [createInvoker(emulator, StackName), randomUUID()];
  for (let isDone = !isLocalStack; !isDone;) isDone = (await invoke('migrator', { attempt })) === 'done';
  console.log(`Stack ${StackName} now runs the code of this checkout.`);
}

function readMiniStackEndpoint(dir: string): string {
  const file = getStackFilePath(dir);
  if (!existsSync(file))
    throw new Error(`The MiniStack of ${dir} has stopped. Start a new one with \`npm run emulator\`.`);
  return JSON.parse(readFileSync(file, 'utf8')).endpoint;
}
