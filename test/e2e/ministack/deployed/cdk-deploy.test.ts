// Runs the real CDK CLI, without a configuration file, against a stack that was deployed with one.
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { CloudFormationClient, DescribeStacksCommand } from '@aws-sdk/client-cloudformation';
import { expect, inject, test } from 'vitest';
import { assetPaths } from '../../../../lib/paths.ts';
import { getClientEnvironment, region } from '../../../../tools/stack/up.ts';
import { createTempDir } from '../../../support/process/run-cli.ts';

const { endpoint } = inject('deployed');
const credentials = getClientEnvironment(endpoint);

function runCdk(args: string[], env: object) {
  const cdk = join(assetPaths.root, 'node_modules', 'aws-cdk', 'bin', 'cdk');
  const { status, stdout, stderr } = spawnSync(process.execPath, [cdk, ...args, '--no-notices'], {
    cwd: assetPaths.root,
    encoding: 'utf8',
    env: {
      PATH: process.env.PATH,
      HOME: createTempDir(),
      AWS_EC2_METADATA_DISABLED: 'true',
      CDK_DISABLE_CLI_TELEMETRY: 'true',
      NODE_COMPILE_CACHE: process.env.NODE_COMPILE_CACHE,
      ...env,
    },
  });
  return { status, output: stdout + stderr };
}

async function describeStack() {
  const client = new CloudFormationClient({
    endpoint,
    region,
    credentials: { accessKeyId: 'test', secretAccessKey: 'test' },
  });
  return (await client.send(new DescribeStacksCommand({ StackName: 'mendgate' }))).Stacks;
}

test('without a file, `cdk synth` works, and `cdk deploy` leaves a configured stack unchanged', async () => {
  const before = await describeStack();
  const assembly = createTempDir();
  // The deployment has built the bundles.
  const app = ['--app', `"${process.execPath}" bin/app.ts`, '--output', assembly];
  const deploy = ['deploy', '--require-approval', 'never'];
  expect(runCdk([...deploy, ...app, '-c', 'mendgate:logLevel=debug'], credentials)).toEqual({
    status: 1,
    output: expect.stringContaining(`Create deployments/000000000000-${region}.ts`),
  });
  expect(runCdk(['synth', '--quiet', ...app], {})).toEqual({ status: 0, output: expect.stringContaining('preview') });
  expect(runCdk([...deploy, '--app', assembly], credentials)).toEqual({
    status: 1,
    output: expect.stringContaining('missing a value: SynthesizeAgainWithAFileInDeployments'),
  });
  expect(await describeStack()).toEqual(before);
});
