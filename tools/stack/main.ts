// Usage: npm run emulator -- [OPTIONS]. See docs/guides/aws-emulator.md.
import { isIPv4 } from 'node:net';
import { join } from 'node:path';
import { Command, InvalidArgumentError, Option } from 'commander';
import { createDemoMonitor } from '../../src/adapters/demo/monitor.ts';
import { systemClock } from '../../src/adapters/shared/system-clock.ts';
import { DemoScenario } from '../../src/contracts/api/demo.ts';
import { type DemoTarget, deployDemo } from './demo/deployment.ts';
import { mailboxPath } from './demo/mailbox.ts';
import { toMiniStackTarget } from './demo/ministack.ts';
import { repeat } from './demo/repeat.ts';
import { getConfigPath } from './deploy.ts';
import { openLocalStackTarget } from './localstack/target.ts';
import { startMiniStack } from './up.ts';

interface Options {
  localstack?: string;
  hostAddress?: string;
  scenario: DemoScenario[];
  alerts: boolean;
  context?: Record<string, string>;
  opensearch?: string;
  models?: string;
}

const cleanup = new AsyncDisposableStack();

async function openTarget({ localstack, hostAddress, opensearch, models }: Options): Promise<DemoTarget> {
  if (localstack !== undefined) return openLocalStackTarget({ endpoint: localstack, hostAddress }, cleanup);
  if (hostAddress !== undefined) throw new Error('--host-address requires --localstack.');
  console.log('Starting MiniStack. The first run installs it.');
  const emulator = await startMiniStack({ ...(opensearch && { opensearch }), ...(models && { models }) });
  cleanup.defer(emulator.close);
  console.log(`Its log is ${join(emulator.dir, 'ministack.log')}.`);
  return toMiniStackTarget(emulator);
}

async function startDemo(options: Options): Promise<void> {
  const target = await openTarget(options);
  console.log('Deploying the stack. This takes a minute or two.');
  const models = options.models === undefined && { llm: 'off', embeddings: 'off' };
  const { url, cluster, sendAlert } = await deployDemo(target, { ...models, ...options.context }, cleanup);
  const send = options.alerts ? sendAlert : async () => {};
  const monitor = createDemoMonitor({ demo: cluster, clock: systemClock, send });
  for (const name of options.scenario)
    console.log(`Started the ${name} outage in namespace ${await monitor.start(name)} of cluster demo.`);
  repeat('resolve alerts', 2, monitor.evaluate, cleanup);
  const next = options.alerts ? 'A fix will be ready for approval in about 30 seconds.' : 'Send an alert to begin.';
  console.log(`
Console  ${url}
Mailbox  ${url}${mailboxPath}
CLI      npx mendgate access login ${url}
AWS API  ${target.emulator.endpoint}
Config   ${getConfigPath(target.emulator)}

${next} Ctrl+C stops the demo.`);
}

function parseAddress(text: string): string {
  if (!isIPv4(text) || text === '0.0.0.0') throw new InvalidArgumentError('Use an IPv4 address of this machine.');
  return text;
}

function parseEndpoint(text: string): string {
  const url = URL.parse(text);
  if (url === null || !/^https?:$/.test(url.protocol))
    throw new InvalidArgumentError('Use a URL such as http://localhost:4566.');
  // With an IP address, S3 clients put the bucket in the path instead of the hostname.
  if (url.hostname === 'localhost') url.hostname = '127.0.0.1';
  return url.origin;
}

function addContext(text: string, previous: Options['context']): Options['context'] {
  const [, name, value] = /^(?:mendgate:)?(\w+)=(.*)$/s.exec(text) ?? [];
  if (name === undefined || value === undefined) throw new InvalidArgumentError('Use NAME=VALUE.');
  return { ...previous, [name]: value };
}

const options = new Command('npm run emulator --')
  .description('Deploys the AWS stack to a local emulator and runs the demo on it.')
  .addOption(
    new Option('--scenario <names...>', 'outages to start')
      .choices(DemoScenario.exclude(['config']).options)
      .default(['memory']),
  )
  .option('--no-alerts', 'start the outages without their alerts, to send your own')
  .option('--opensearch <url>', 'an OpenSearch with k-NN, for the knowledge base')
  .option('--models <url>', 'an OpenAI-compatible API that serves the Bedrock calls')
  .option('-c, --context <name=value>', 'a deployment option (repeatable)', addContext)
  .addOption(
    new Option('--localstack [url]', 'use a running LocalStack instead of MiniStack')
      .preset('http://localhost:4566')
      .argParser(parseEndpoint)
      .conflicts(['opensearch', 'models']),
  )
  .option('--host-address <ip>', "the address at which LocalStack's functions reach this machine", parseAddress)
  .addHelpText('after', '\nExamples:\n  npm run emulator -- --scenario image leak\n  npm run emulator -- --localstack')
  .parse()
  .opts<Options>();

// npm forwards Ctrl+C, so the signal can arrive more than once.
const stopped = new Promise((resolve) => process.on('SIGINT', resolve).on('SIGTERM', resolve));
await Promise.race([startDemo(options).then(() => stopped), stopped]).catch((error: Error) => {
  console.error(error.message);
  process.exitCode = 1;
});
await cleanup.disposeAsync();
process.exit();
