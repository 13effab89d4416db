import { Command, Option } from 'commander';
import { MendgateError, toMendgateError } from '../../contracts/common/errors.ts';
import { isLocalhost } from '../../contracts/common/hosts.ts';
import { SettingName } from '../../contracts/config/settings.ts';
import type { AwsOptions } from '../../runtime/local/aws.ts';
import {
  type EvidenceOptions,
  getInClusterConfig,
  type LocalCluster,
  loadClusters,
  readEvidenceOptions,
} from '../../runtime/local/cluster-file.ts';
import { checkKubeconfigs } from '../../runtime/local/clusters.ts';
import { locateDocs } from '../../runtime/local/docs.ts';
import { type NetworkOptions, parseNetwork } from '../../runtime/local/http/listener.ts';
import type { SearchModelOptions } from '../../runtime/local/knowledge.ts';
import type { HostAccess } from '../../runtime/local/probes/ports.ts';
import {
  checkServerOptions,
  type ServerHandle,
  type StartOptions as ServerOptions,
  startServer,
} from '../../runtime/local/start.ts';
import { type LogOptions, logLevels, openServerLog, type ServerLog } from '../../runtime/local/telemetry/logs.ts';
import { defineCommand } from '../define-command.ts';
import { collectValues, defaultKubeconfig, evidenceOptions } from '../options.ts';
import { printJson, printLine, printStderr, printTable } from '../output/terminal.ts';
import { applyServerConfig, type ConfigEntry, explainSource, findMisspelledVariables } from '../server-config.ts';
import type { Session } from '../session.ts';

interface StartOptions extends LogOptions, AwsOptions, HostAccess, SearchModelOptions, NetworkOptions, EvidenceOptions {
  config?: string;
  check?: boolean;
  host: string;
  port: string;
  shutdownTimeout: string;
  llmProvider?: string;
  llmBaseUrl?: string;
  llmModel?: string;
  llmCheapModel?: string;
  demo?: boolean;
  demoReset?: boolean;
  kubeconfig?: string;
  context?: string;
  dryRunContext?: string;
  executorContext?: string;
  cluster?: string;
  clusters?: string;
  inCluster?: boolean;
  defaultConfig?: string;
  provision?: string;
  smtp?: string;
  emailFrom?: string;
  url?: string;
  oidcIssuer?: string;
  oidcClientId?: string;
  oidcRole?: string[];
  oidcGroupsClaim?: string;
  oidcScope?: string;
}

/** The `start` command, which runs the server in local mode until SIGINT or SIGTERM. */
export const startCommand = defineCommand({
  usage: 'start',
  options: [
    ...evidenceOptions,
    new Option(
      '--config <file>',
      'YAML file with these options in camelCase. Variables such as MENDGATE_PORT override it',
    ),
    new Option('--check', 'Validate the configuration, print each value with its source, and exit'),
    new Option('--host <address>', 'IP address to listen on (0.0.0.0 for all interfaces)').default('127.0.0.1'),
    new Option('--port <port>', 'Port to listen on (0 picks a free port)').default('4650'),
    new Option('--allowed-host <name>', 'Host name to accept besides that of --url (repeatable)').argParser(
      collectValues,
    ),
    new Option(
      '--trusted-proxy <range>',
      'Address or CIDR range whose X-Forwarded-Host is used (repeatable)',
    ).argParser(collectValues),
    new Option('--shutdown-timeout <seconds>', 'How long to wait for running jobs, and then for requests').default('5'),
    new Option(
      '--demo',
      'Simulate an outage in the built-in demo cluster (default without a cluster, --config, --provision, --host, --aws-region or --docker)',
    ),
    new Option('--demo-reset', 'Reset the demo cluster and restart its outage'),
    new Option('--kubeconfig <file>', 'Path to the kubeconfig file'),
    new Option('--context <name>', 'Kubeconfig context for read-only access'),
    new Option('--dry-run-context <name>', 'Kubeconfig context for dry runs'),
    new Option('--executor-context <name>', 'Kubeconfig context for executing approved plans'),
    new Option('--cluster <name>', 'Cluster name used in alerts (default: the context name)'),
    new Option('--in-cluster', 'Use the ServiceAccount of this pod'),
    new Option('--clusters <file>', 'YAML file with more clusters, besides those from "clusters connect"'),
    new Option('--aws-region <region>', 'Investigate alarms on AWS resources in this Region (repeatable)').argParser(
      collectValues,
    ),
    new Option('--aws-profile <name>', 'AWS profile for read-only access (default: the SDK credential chain)'),
    new Option('--aws-log-group <pattern>', 'Log groups that may be searched (repeatable)').argParser(collectValues),
    new Option('--no-aws-execution-errors', 'Do not read the errors of Step Functions executions'),
    new Option('--aws-action <id>', 'Enable an AWS action, such as ecs.scale (repeatable)').argParser(collectValues),
    new Option('--aws-executor-profile <name>', 'AWS profile for executing approved plans'),
    new Option('--docker', 'Let probes read containers (env: DOCKER_HOST)'),
    new Option(
      '--docker-executor [host]',
      'Also let approved plans change containers, optionally through another endpoint',
    ),
    new Option('--probe-command <command>', 'Let probes run exactly this command on this host (repeatable)').argParser(
      collectValues,
    ),
    new Option('--llm-provider <name>', 'LLM provider: openai, anthropic or bedrock').env('LLM_PROVIDER'),
    new Option('--llm-base-url <url>', 'Base URL of the LLM API (key: LLM_API_KEY)').env('LLM_BASE_URL'),
    new Option('--llm-model <name>', 'Model for investigation and planning').env('LLM_MODEL'),
    new Option('--llm-cheap-model <name>', 'Model for triage and reflection').env('LLM_CHEAP_MODEL'),
    new Option('--embeddings <provider>', 'Embeddings for knowledge search: local, bedrock, openai or off').default(
      'local',
    ),
    new Option('--embedding-model <name>', 'Embedding model; a local one is a Hugging Face name or a folder'),
    new Option('--embedding-url <url>', 'OpenAI-compatible base URL (key: MENDGATE_EMBEDDING_API_KEY)'),
    new Option('--rerank-model <name>', 'Local cross-encoder that reranks search results, by name or folder'),
    new Option('--provision <file>', 'Configuration document to apply, as "config export" writes it'),
    new Option('--default-config <dir>', 'Directory that overrides the default configuration'),
    new Option(
      '--smtp <url>',
      'SMTP server, as smtp://user@host:587 or smtps://user@host (password: MENDGATE_SMTP_PASSWORD)',
    ),
    new Option('--oidc-issuer <url>', 'OIDC provider for single sign-on'),
    new Option('--oidc-client-id <id>', 'OIDC client ID (secret: MENDGATE_OIDC_CLIENT_SECRET)'),
    new Option('--oidc-role <group=role>', 'Give the members of a group a role (repeatable)').argParser(collectValues),
    new Option('--oidc-groups-claim <name>', 'Claim that lists the groups (default: groups)'),
    new Option('--oidc-scope <scopes>', 'Scopes to request (default: "openid email profile")'),
    new Option('--email-from <address>', 'Sender address for email notifications'),
    new Option('--url <url>', 'External URL when running behind a proxy, such as https://mendgate.example.com'),
    new Option('--log-level <level>', 'Least severe level to log').choices(logLevels).default('info'),
    new Option('--log-format <format>', 'Format of the log on standard error')
      .choices(['text', 'json'])
      .default('text'),
    new Option('--log-file <file>', 'Also append JSON logs to this file'),
    new Option('--log-dir <dir>', 'Also write JSON logs to one file per day, and keep 30'),
  ],
  examples: [
    'start --demo',
    'start --config mendgate.yaml --check',
    'start --host 0.0.0.0 --url https://mendgate.example.com',
    'start --aws-region eu-west-1 --aws-profile prod-reader',
    'start --embeddings openai --embedding-url http://localhost:11434/v1 --embedding-model all-minilm',
    'start --context prod-reader --dry-run-context prod-dry-run --executor-context prod-executor',
  ],
  async run({ command, ...session }) {
    const entries = applyServerConfig(command, process.env);
    const warnings = findMisspelledVariables(command, process.env);
    const options = command.opts<StartOptions>();
    const run = options.check ? checkConfig : runServer;
    await run(options, session, { entries, warnings }).catch((error: unknown) => {
      throw explainSource(error, command, entries);
    });
  },
});

/** Resolves and validates the options that `start` would use. `overrides` take the place of its command line. */
export async function readServerOptions(session: Session, overrides: object): Promise<ServerOptions> {
  const command = startCommand(new Command());
  for (const [key, value] of Object.entries(overrides)) command.setOptionValueWithSource(key, value, 'cli');
  const entries = applyServerConfig(command, process.env);
  try {
    const options = toServerOptions(command.opts<StartOptions>(), session);
    await checkServerOptions(options);
    return options;
  } catch (error) {
    throw explainSource(error, command, entries);
  }
}

/** Where each option came from, and the warnings about variables that look like options. */
interface ConfigReport {
  entries: ConfigEntry[];
  warnings: string[];
}

/** Where the server's messages to its operator go. */
interface Output {
  print(text?: string): void;
  warn(text: string): void;
}

const terminal: Output = { print: printLine, warn: (text) => printStderr(`  Warning: ${text}`) };

/** Turns each message into a log entry, because a log collector reads standard output too. */
function createLogOutput(log: ServerLog['log']): Output {
  const write = (level: 'info' | 'warn', text = '') => {
    const message = text.trim().replace(/ {2,}/g, ' ');
    if (message !== '') log(level, message, { source: 'lifecycle' });
  };
  return { print: (text) => write('info', text), warn: (text) => write('warn', text) };
}

async function checkConfig(
  options: StartOptions,
  session: Session,
  { entries, warnings }: ConfigReport,
): Promise<void> {
  for (const warning of warnings) terminal.warn(warning);
  const serverOptions = toServerOptions(options, session);
  const { defaulted } = await checkServerOptions(serverOptions);
  await checkKubeconfigs(serverOptions.clusters ?? []);
  if (session.format === 'json') return printJson({ data: session.data, options: entries, defaulted });
  printTable(
    ['KEY', 'VALUE', 'SOURCE'],
    entries.map(({ key, value, source }) => [key, String(value ?? '-'), source]),
  );
  printDocumentSources(terminal, options, defaulted);
  printLine('The configuration is valid.');
}

async function runServer(options: StartOptions, session: Session, { entries, warnings }: ConfigReport): Promise<void> {
  const { log, onError } = await openServerLog(options, printStderr);
  const isJson = options.logFormat === 'json';
  const output = isJson ? createLogOutput(log) : terminal;
  for (const warning of warnings) output.warn(warning);
  const serverOptions = toServerOptions(options, session);
  const server = await startServer({ ...serverOptions, log, onError, print: output.print, isQuiet: isJson });
  log('info', 'server started', { source: 'lifecycle', address: server.address });
  const signaled = waitForShutdownSignal();
  // Keep the server running if its terminal or output pipe closes.
  for (const stream of [process.stdout, process.stderr])
    stream.removeAllListeners('error').on('error', () => undefined);
  printAccess(output, server, options, session);
  printFeatures(output, server, options, serverOptions);
  for (const { key, value, source } of entries)
    if (source !== 'default' && !source.startsWith('--')) output.print(`  config    ${key}: ${value} (from ${source})`);
  printDocumentSources(output, options, server.defaulted);
  output.print('  stop      Ctrl+C (state is saved, and work resumes on the next start)');
  output.print();
  await signaled;
  output.print('Stopping. Waiting for running jobs and requests.');
  await server.stop();
  log('info', 'server stopped', { source: 'lifecycle' });
  // A job that outlasted the timeout must not continue, because another server can now lock the data directory.
  setTimeout(() => process.exit(), 100).unref();
}

function toServerOptions(options: StartOptions, session: Session): ServerOptions {
  const given = resolveCluster(options);
  const clusters = loadClusters(given ? [given] : [], session.data, options.clusters);
  const [namespace, release] = process.env.MENDGATE_HELM_RELEASE?.split('/') ?? [];
  return {
    data: session.data,
    port: parseInteger('--port', options.port, 65_535),
    network: options,
    shutdownTimeoutMs: parseInteger('--shutdown-timeout', options.shutdownTimeout, 3600) * 1000,
    demo: shouldRunDemo(options, clusters),
    search: options,
    aws: options,
    hostAccess: options,
    demoReset: options.demoReset ?? false,
    clusters,
    ...(options.defaultConfig !== undefined && { defaultConfig: options.defaultConfig }),
    ...(options.provision !== undefined && { provisioning: { file: options.provision, env: process.env } }),
    ...(options.smtp !== undefined && { smtp: options.smtp }),
    ...(options.emailFrom !== undefined && { emailFrom: options.emailFrom }),
    ...(process.env.MENDGATE_SMTP_PASSWORD !== undefined && { smtpPassword: process.env.MENDGATE_SMTP_PASSWORD }),
    ...(options.url !== undefined && { url: options.url }),
    oidc: {
      issuer: options.oidcIssuer,
      clientId: options.oidcClientId,
      clientSecret: process.env.MENDGATE_OIDC_CLIENT_SECRET || undefined,
      roles: options.oidcRole,
      groupsClaim: options.oidcGroupsClaim,
      scope: options.oidcScope,
    },
    llmEnv: {
      LLM_PROVIDER: options.llmProvider,
      LLM_BASE_URL: options.llmBaseUrl,
      LLM_MODEL: options.llmModel,
      LLM_CHEAP_MODEL: options.llmCheapModel,
      LLM_API_KEY: process.env.LLM_API_KEY,
    },
    metricsToken: process.env.MENDGATE_METRICS_TOKEN,
    command: session.commandPrefix,
    installation: { hasConfigFile: !!options.config, ...(namespace && release && { helm: { namespace, release } }) },
    print: printLine,
    onError: (context, error) => printStderr(`${context}: ${toMendgateError(error).message}`),
  };
}

/** Whether the server is set up for a team, as opposed to a trial in a terminal. */
const isDeployed = ({ config, host }: StartOptions): boolean => config !== undefined || !isLocalhost(host);

function shouldRunDemo(options: StartOptions, clusters: readonly LocalCluster[]): boolean {
  const hasTargets = clusters.length > 0 || options.awsRegion || options.docker || options.dockerExecutor;
  // A document can declare real channels, which the demo's outage would page.
  const demo = options.demoReset ?? options.demo ?? !(hasTargets || options.provision || isDeployed(options));
  if (demo && (options.awsAction || options.dockerExecutor))
    throw new MendgateError(
      'InvalidInput',
      `${options.awsAction ? '--aws-action' : '--docker-executor'} changes real resources, which the demo never does`,
      'Remove --demo.',
    );
  return demo;
}

function printAccess(
  output: Output,
  server: ServerHandle,
  options: StartOptions,
  { data, commandPrefix }: Session,
): void {
  const isExposed = !isLocalhost(options.host);
  output.print(`Mendgate is listening on ${server.address}${isExposed ? ` (bound to ${options.host})` : ''}`);
  output.print(`  data      ${data}`);
  const newLink = `${commandPrefix} access users sign-in-link`;
  // The link grants owner access, so it must not reach a log collector.
  const isShared = isDeployed(options) || options.url !== undefined || parseNetwork(options).isExposed;
  const isCollected = options.logFormat === 'json' || (isShared && !process.stdout.isTTY);
  if (isCollected) output.print(`  sign in   run: ${newLink}`);
  else output.print(`  sign in   ${server.signInUrl}  (single use, valid for 10 minutes; new link: ${newLink})`);
  if (options.url?.startsWith('http:'))
    output.warn('--url does not use HTTPS, so sessions and tokens are sent unencrypted.');
  if (isExposed && options.url === undefined)
    output.warn('links work only on this host. Add a proxy with TLS, and set --url to its address.');
}

function printFeatures(
  output: Output,
  server: ServerHandle,
  options: StartOptions,
  { demo, command, clusters = [] }: ServerOptions,
): void {
  output.print(
    `  LLM       ${server.models.join(', ') || `none (to add one, see ${locateDocs('docs/guides/connect-llm.md')})`}`,
  );
  if (demo) {
    output.print('  cluster   demo (simulated; no real resources are changed)');
    const investigator = server.models.length > 0 ? 'your model' : 'a recording of a model';
    output.print(`  try next  ${command} demo start feed    (watch ${investigator} solve what the rules cannot)`);
    output.print(`            ${command} demo start config  (find the one harmful change among five)`);
  }
  for (const cluster of clusters)
    output.print(
      `  cluster   ${cluster.id}: ${cluster.executor === undefined ? `read-only (to execute approved plans, see ${locateDocs('docs/guides/connect-clusters.md')})` : `approved plans run as ${cluster.executor}`}`,
    );
  if (options.awsRegion !== undefined)
    output.print(`  AWS       ${options.awsRegion.join(', ')}: ${options.awsAction?.join(', ') ?? 'read-only'}`);
  if (options.oidcIssuer !== undefined) output.print(`  SSO       ${options.oidcIssuer}`);
  if (options.smtp !== undefined)
    output.print(`  email     from ${options.emailFrom} to approvers and owners with an email address`);
}

function printDocumentSources(output: Output, { defaultConfig }: StartOptions, defaulted: readonly string[]): void {
  if (defaultConfig === undefined) return;
  const loaded = SettingName.options.filter((name) => name !== 'prompts' && !defaulted.includes(name));
  if (loaded.length > 0) output.print(`  loaded    ${loaded.join(', ')} (from ${defaultConfig})`);
  if (defaulted.length > 0) output.print(`  defaults  ${defaulted.join(', ')} (not found in ${defaultConfig})`);
}

/** npm and the launcher forward a copy of each signal. So only a Ctrl+C that comes later ends the process at once. */
function waitForShutdownSignal(): Promise<unknown> {
  return new Promise((resolve) => {
    process.on('SIGINT', resolve).on('SIGTERM', resolve);
    process.once('SIGINT', () => setTimeout(() => process.off('SIGINT', resolve), 500).unref());
  });
}

function parseInteger(option: string, text: string, max: number): number {
  if (/^\d+$/.test(text) && Number(text) <= max) return Number(text);
  throw new MendgateError('InvalidInput', `${option} ${text} is not valid`, `Use a whole number from 0 to ${max}.`);
}

/** Options that imply a real cluster. Without `--context` they fail instead of starting the demo cluster. */
const clusterOptions = [
  ['kubeconfig', '--kubeconfig'],
  ['dryRunContext', '--dry-run-context'],
  ['executorContext', '--executor-context'],
  ['cluster', '--cluster'],
  ['evidence', '--evidence'],
  ['prometheus', '--prometheus'],
] as const;

function resolveCluster(options: StartOptions): LocalCluster | undefined {
  const evidence = readEvidenceOptions(options);
  if (options.inCluster && (options.kubeconfig ?? options.context ?? options.dryRunContext ?? options.executorContext))
    throw new MendgateError(
      'InvalidInput',
      '--in-cluster cannot be combined with a kubeconfig or context',
      'List other clusters in --clusters FILE.',
    );
  if (options.inCluster) return { ...getInClusterConfig(options.cluster ?? 'in-cluster'), evidence };
  if (options.context === undefined) {
    const specified = clusterOptions.find(([option]) => options[option] !== undefined);
    if (specified === undefined) return undefined;
    throw new MendgateError(
      'InvalidInput',
      `${specified[1]} requires --context`,
      'Specify the kubeconfig context with --context NAME.',
    );
  }
  return {
    kind: 'kubeconfig',
    id: options.cluster ?? options.context,
    path: options.kubeconfig ?? defaultKubeconfig(),
    reader: options.context,
    // Beside an executor's context, the reader's is not one with which a user could make a change.
    ...(options.executorContext === undefined && { context: options.context }),
    ...(options.dryRunContext !== undefined && { dryRun: options.dryRunContext }),
    ...(options.executorContext !== undefined && { executor: options.executorContext }),
    evidence,
  };
}
