import { Option } from 'commander';
import { MendgateError } from '../../contracts/common/errors.ts';
import { checkLlm, listRemarks } from '../../runtime/local/llm-check.ts';
import { parseManifestFile } from '../../runtime/local/probes/offline.ts';
import {
  checkDatabase,
  checkDataDirectory,
  checkPort,
  findStoredProblems,
  listMissingRenderers,
} from '../../runtime/local/self-check.ts';
import { isServerRunning } from '../../runtime/local/server-discovery.ts';
import type { StartOptions } from '../../runtime/local/start.ts';
import { describeTestCall } from '../../views/llm/call.ts';
import { defineCommand } from '../define-command.ts';
import { checkAlerts } from '../doctor/alerts.ts';
import { printChecklist, summarizeMissing } from '../doctor/checklist.ts';
import { type CheckResult, failCheck, printCheck, runCheck, skipCheck, toApiFailure } from '../doctor/report.ts';
import { collectValues, readInputText } from '../options.ts';
import { printLine } from '../output/terminal.ts';
import type { Session } from '../session.ts';

interface DoctorOptions {
  config?: string;
  port?: string;
  manifest?: string[];
  alerts?: boolean;
}

const maxListedProblems = 20;

/** The `doctor` command, which exits with 1 if a check fails. */
export const doctorCommand = defineCommand({
  usage: 'doctor',
  options: [
    new Option('--config <file>', "The server's configuration file (env: MENDGATE_CONFIG)"),
    new Option('--port <port>', 'Port that the server will listen on'),
    new Option('--manifest <file>', 'Service manifest to validate (repeatable)').argParser(collectValues),
    new Option('--alerts', 'Also say what the server could locate and fix for each alarm and monitor'),
  ],
  examples: [
    'doctor',
    'doctor --alerts',
    'doctor --config mendgate.yaml --manifest services.yaml',
    'doctor --server https://mendgate.example.com',
  ],
  async run(session, { manifest = [], alerts, ...overrides }: DoctorOptions) {
    const { checkServer } = await import('../doctor/server.ts');
    const hasServer = !session.isLocal || isServerRunning(session.data);
    const results = await Promise.all([
      session.isLocal ? checkHost(session, overrides, hasServer) : [],
      ...manifest.map((file) => runCheck('manifest', () => checkManifest(file))),
      hasServer
        ? checkServer(session.client)
        : skipCheck('server', 'not running; start it to check the setup, the console and each connection'),
      alerts && hasServer ? checkAlerts(session.client).catch((error) => failCheck('alerts', error)) : [],
    ]);
    const checks = results.flat();
    const isReachable = checks.some(({ name, status }) => name === 'server' && status === 'ok');
    const setup = isReachable
      ? await session.client.call('get-checklist').catch((error) => void checks.push(toApiFailure('setup', error)))
      : undefined;
    const failures = checks.filter(({ status }) => status === 'failed').length;
    if (failures > 0) process.exitCode = 1;
    return { checks, failures, setup };
  },
  print({ checks, failures, setup }, { commandPrefix }) {
    for (const check of checks) printCheck(check);
    if (setup) printChecklist(setup);
    printLine();
    const missing = setup && summarizeMissing(setup);
    const hasWarning = checks.some(({ status }) => status === 'warning');
    if (failures > 0) printLine(`${failures} of ${checks.length} checks failed.`);
    else if (setup === undefined) printLine('No check failed, but the setup was not checked.');
    else if (missing === undefined) printLine(hasWarning ? 'No check failed.' : 'No problems found.');
    if (missing) printLine(missing);
    if (setup?.testWebhook) printLine(`To send a test alert: ${commandPrefix} webhooks test ${setup.testWebhook}`);
  },
  toJson: ({ checks, failures, setup }) => ({ ok: failures === 0, checks, setup }),
});

async function checkHost(session: Session, overrides: object, isRunning: boolean): Promise<CheckResult[]> {
  const storage = await checkStorage(session.data);
  const { readServerOptions } = await import('./start.ts');
  let options: StartOptions;
  try {
    options = await readServerOptions(session, overrides);
  } catch (error) {
    return [...storage, failCheck('configuration', error), skipCheck('port and LLM', 'the configuration is invalid')];
  }
  const { network, port, llmEnv = {} } = options;
  return [
    ...storage,
    { name: 'configuration', status: 'ok', message: 'it is valid' },
    ...(isRunning ? [] : [await runCheck('port', () => checkPort(network?.host ?? '127.0.0.1', port))]),
    ...(llmEnv.LLM_MODEL ? [await checkModels(llmEnv).catch((error) => failCheck('LLM', error))] : []),
    await checkRenderers(),
  ];
}

/** Only GitOps repositories need them, so their absence is not a failure. */
async function checkRenderers(): Promise<CheckResult> {
  const name = 'GitOps renderers';
  const missing = await listMissingRenderers();
  if (missing.length === 0) return { name, status: 'ok', message: 'helm and kustomize are on the PATH' };
  return skipCheck(
    name,
    `install ${missing.join(' and ')} on the server's PATH to get pull requests for charts and overlays`,
  );
}

async function checkStorage(data: string): Promise<CheckResult[]> {
  const directory = await runCheck('data directory', () => checkDataDirectory(data));
  if (directory.status === 'failed') return [directory, skipCheck('database', 'the data directory cannot be used')];
  const database = await runCheck('database', () => checkDatabase(data));
  return [directory, database, ...(database.status === 'ok' ? checkStoredData(data) : [])];
}

function checkStoredData(data: string): CheckResult[] {
  const name = 'stored data';
  try {
    const problems = findStoredProblems(data);
    if (problems.length === 0) return [{ name, status: 'ok', message: 'every record and setting can be read' }];
    const rest = problems.length - maxListedProblems;
    return [
      ...problems.slice(0, maxListedProblems).map((problem) => failCheck(name, problem)),
      ...(rest > 0 ? [{ name, status: 'failed' as const, message: `${rest} more problems` }] : []),
    ];
  } catch (error) {
    return [failCheck(name, error)];
  }
}

async function checkModels(env: NodeJS.ProcessEnv): Promise<CheckResult> {
  const checks = await checkLlm(env);
  const failure = checks.find((check) => check.failure !== undefined)?.failure;
  if (failure !== undefined) throw new MendgateError('Unavailable', failure.message, failure.hint);
  const models = [...new Set(checks.flatMap((check) => check.models))];
  return {
    name: 'LLM',
    status: checks.some(({ warnings }) => warnings.length > 0) ? 'warning' : 'ok',
    message: describeTestCall({ models, warnings: listRemarks(checks) }),
  };
}

function checkManifest(file: string): string {
  parseManifestFile(file, readInputText(file));
  return `${file} is valid`;
}
