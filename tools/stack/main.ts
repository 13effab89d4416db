// Usage: npm run emulator -- [OPTIONS]. See docs/guides/aws-emulator.md.
import { createServer } from 'node:http';
import { isIPv4 } from 'node:net';
import { resolve } from 'node:path';
import { Command, InvalidArgumentError, Option } from 'commander';
import { openDemoCluster } from '../../src/adapters/demo/index.ts';
import { systemClock } from '../../src/adapters/shared/system-clock.ts';
import { isRecording } from '../../src/shared/llm/recording.ts';
import { buildOutdated } from '../build.ts';
import { type DemoDeployment, type DemoTarget, deployDemo } from './demo/deployment.ts';
import { exposeUrl, handleRequests, listen } from './demo/listen.ts';
import { mailboxPath } from './demo/mailbox.ts';
import { openMiniStackTarget } from './demo/ministack.ts';
import { getConfigPath } from './deploy.ts';
import { openLocalStackTarget } from './localstack/target.ts';
import { type ContextOptions, listStandIns, resolveOptions } from './options.ts';
import { startClusterOutage } from './outages/cluster.ts';
import { releaseFaultySetting, startDemoFunction } from './outages/lambda.ts';
import { OutageName } from './outages/outage.ts';
import { openOwnClusters, serveOwnCluster } from './own-clusters.ts';
import { watchStages } from './stages/watch.ts';
import { createBedrockApi } from './stand-ins/bedrock.ts';
import { serveEksCluster } from './stand-ins/eks.ts';
import { createSearchApi } from './stand-ins/search.ts';
import { region as defaultRegion } from './up.ts';
import { updateStack } from './update.ts';

interface Options extends ContextOptions {
  hostAddress?: string;
  alerts: boolean;
  kubeContext?: string;
  update?: string;
}

const cleanup = new AsyncDisposableStack();

/** Opens the emulator, and starts the demo cluster and the stand-ins around it. */
async function startServers({ localstack, hostAddress, opensearch, models }: Options, region: string) {
  // The emulator needs this server's address, and its routes need that of the emulator.
  const aws = createServer();
  const services = {
    awsUrl: await listen(aws, cleanup),
    searchUrl: opensearch ?? (await listen(handleRequests(createServer(), createSearchApi()), cleanup)),
  };
  const target =
    localstack === undefined
      ? await openMiniStackTarget({ region, models }, services, cleanup)
      : await openLocalStackTarget({ endpoint: localstack, region, hostAddress }, services, cleanup);
  const demo = openDemoCluster({ path: ':memory:', clock: systemClock, scenarios: [] });
  cleanup.defer(demo.close);
  const eks = await serveEksCluster(demo, target.emulator.endpoint, target.host, cleanup);
  handleRequests(aws, createBedrockApi().route('/', eks.api));
  return { target, demo, eks };
}

async function start(options: Options): Promise<void> {
  const { kubeconfig, kubeContext, hostAddress, localstack, alerts } = options;
  if (kubeContext !== undefined && kubeconfig === undefined) throw new Error('--kube-context requires --kubeconfig.');
  if (hostAddress !== undefined && localstack === undefined) throw new Error('--host-address requires --localstack.');
  const { context, clusters, outages, notes } = resolveOptions(options);
  for (const note of notes) console.log(note);
  const own =
    kubeconfig === undefined ? undefined : await openOwnClusters(kubeconfig, kubeContext, clusters, console.log);
  console.log('Building Mendgate, unless it is up to date.');
  await buildOutdated();
  const { target, demo, eks } = await startServers(options, context.region ?? defaultRegion);
  const { emulator, host } = target;
  for (const key of ['llmBaseUrl', 'embeddingBaseUrl'])
    if (context[key] !== undefined) context[key] = await exposeUrl(context[key], host, cleanup);
  const served = own ? await Promise.all(own.map((cluster) => serveOwnCluster(cluster, host, cleanup))) : [eks.cluster];
  if (outages.includes('lambda')) await startDemoFunction(emulator, cleanup);

  console.log("\nThe emulator runs Mendgate's real functions, queues, tables and workflows. These are stand-ins:");
  for (const [service, description] of listStandIns(options, context))
    console.log(`  ${service.padEnd(12)}${description}`);
  console.log('\nDeploying the stack. This can take a few minutes.');
  const deployment = await deployDemo(target, served, context, cleanup);
  watchStages(
    emulator,
    deployment,
    { signedIn: eks.signedIn, isRecorded: isRecording(context.llmModel ?? '') },
    cleanup,
  );
  // A change can be undone only if the state before it was recorded.
  if (own !== undefined || context.awsRegions !== undefined) {
    console.log('Recording the current state of your resources.');
    if (!(await deployment.recordChanges()))
      console.log('Some have not been read, so a change to them cannot be undone yet. `mendgate doctor` says why.');
  }
  printAddresses(target, deployment);

  const place = { emulator, deployment, alerts, cleanup };
  for (const name of outages)
    await (name === 'lambda' ? releaseFaultySetting(place) : startClusterOutage(name, demo, place));
  if (outages.length === 0) console.log('No outage was started. Break something, and then send an alert.');
  else if (!alerts) console.log('Send an alert to begin.');
}

function printAddresses({ emulator, host }: DemoTarget, { url, token, webhooks }: DemoDeployment): void {
  console.log(`
Console  ${url}
Mailbox  ${url}${mailboxPath}
CLI      export MENDGATE_TOKEN=${token}; npx mendgate --server ${url} incidents list
Webhook  ${webhooks.alertmanager.url} (bearer token ${webhooks.alertmanager.secret})
Datadog  ${webhooks.datadog.url} (bearer token ${webhooks.datadog.secret})
AWS API  ${emulator.endpoint} (${emulator.region})
Host     ${host.name} (this machine, for connections and channels)
Config   ${getConfigPath(emulator)} (for --update and npm run aws)

Each stage appears below when it has happened. Ctrl+C stops the command.
`);
}

/** npm starts scripts in the project directory. */
const parsePath = (text: string): string => resolve(process.env.INIT_CWD ?? '.', text);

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
  .description('Deploys the AWS stack to a local emulator with the demo or with your own configuration.')
  .addOption(
    new Option('--scenario <names...>', 'demo outages to start (default: feed, unless --config is given)').choices(
      OutageName.options,
    ),
  )
  .option('--no-alerts', 'start the outages without their alerts, to send your own')
  .option('--config <file>', 'your deployment file', parsePath)
  .option('--kubeconfig <file>', 'use your own cluster instead of the demo cluster', parsePath)
  .option('--kube-context <name>', 'one context of that file, for reading and for approved changes')
  .option('--opensearch <url>', 'an OpenSearch with k-NN, instead of the stand-in index')
  .option('--models <url>', 'an OpenAI-compatible API, instead of the recording; name the model with -c llmModel=NAME')
  .option('-c, --context <name=value>', 'a deployment option (repeatable)', addContext)
  .addOption(
    new Option('--localstack [url]', 'use a running LocalStack instead of MiniStack')
      .preset('http://localhost:4566')
      .argParser(parseEndpoint),
  )
  .option('--host-address <ip>', "the address at which LocalStack's functions reach this machine", parseAddress)
  .addOption(
    new Option(
      '--update <file>',
      "update a running emulator's stack with this checkout; pass the file printed as Config",
    )
      .argParser(parsePath)
      .conflicts(['scenario', 'alerts', 'config', 'kubeconfig', 'kubeContext', 'opensearch', 'models', 'hostAddress']),
  )
  .addHelpText(
    'after',
    '\nExamples:\n  npm run emulator -- --scenario lambda\n  npm run emulator -- --localstack\n  npm run emulator -- --localstack --config deployments/prod.ts --kubeconfig ~/.kube/config --kube-context kind-kind',
  )
  .parse()
  .opts<Options>();

// npm forwards Ctrl+C, so the signal can arrive more than once.
const stopped = new Promise((stop) => process.on('SIGINT', stop).on('SIGTERM', stop));
const work = options.update === undefined ? start(options).then(() => stopped) : updateStack(options.update, options);
await Promise.race([work, stopped]).catch((error: Error) => {
  console.error(error.message);
  process.exitCode = 1;
});
await cleanup.disposeAsync();
process.exit();
