import { Option } from 'commander';
import { AlertSource } from '../../contracts/alerts/alert.ts';
import { MendgateError, toMendgateError } from '../../contracts/common/errors.ts';
import { Kind } from '../../contracts/kubernetes/core.ts';
import { type EvidenceOptions, readEvidenceOptions } from '../../runtime/local/cluster-file.ts';
import {
  type DiagnosisTarget,
  diagnoseOffline,
  type OfflineResult,
  parseSuppliedAlerts,
  takeSnapshot,
  withOwnPatterns,
} from '../../runtime/local/offline-diagnosis.ts';
import { describeSteps } from '../../views/decision/steps.ts';
import { readOwnPatterns, readRecentChanges } from '../client/history.ts';
import { defineCommand } from '../define-command.ts';
import { defaultKubeconfig, evidenceOptions, readInputBytes } from '../options.ts';
import { formatDiagnosis, printSnapshotWarning } from '../output/diagnosis.ts';
import { formatReplayedVerdict } from '../output/measurements.ts';
import { getFormatOptions } from '../output/screen.ts';
import { createProgressBar, printLine, printStderr } from '../output/terminal.ts';
import type { Session } from '../session.ts';
import { mappingOption, parseSource, readMapping } from './webhooks.ts';

interface DiagnoseOptions extends EvidenceOptions {
  snapshot?: string;
  kubeconfig?: string;
  context?: string;
  namespace?: string;
  object?: string;
  alert?: string;
  source?: string;
  mapping?: string;
  defaultConfig?: string;
  llm?: boolean;
  plan?: boolean;
  explain?: boolean;
  withOptions?: boolean;
  timing?: boolean;
  verbose?: boolean;
}

const diagnosisOptions = [
  new Option('--plan', 'Also show the fixes with their diffs and commands'),
  new Option('--with-options', 'Also plan the fixes that Mendgate does not recommend').implies({ plan: true }),
  new Option('--explain', 'Say why each finding has its rank and confidence, and why a change was or was not blamed'),
  new Option('--timing', 'Print elapsed time and peak memory to stderr'),
  ...evidenceOptions,
  new Option(
    '--snapshot <path>',
    'Snapshot, exported incident, cluster dump or support bundle: a directory, file or archive, or - for standard input',
  ),
  new Option('--kubeconfig <file>', 'Path to the kubeconfig file'),
  new Option('--context <name>', 'Kubeconfig context to use'),
  new Option('-n, --namespace <namespace>', 'Diagnose only this namespace'),
  new Option('--object <kind/name>', 'Diagnose only this resource'),
  new Option('--alert <file>', 'Explain only the alerts in this webhook payload (use - for stdin)').conflicts('object'),
  new Option('--source <source>', `Source of --alert: ${AlertSource.options.join(', ')}`),
  mappingOption,
  new Option('--default-config <dir>', 'Directory that overrides the default configuration'),
  new Option('--llm', 'Also investigate with the model in LLM_MODEL (sends it redacted evidence and documents)'),
  new Option('--verbose', 'Show all evidence, fixes, warnings and whole diffs'),
];

/** The `diagnose` command. */
export const diagnoseCommand = defineCommand({
  usage: 'diagnose',
  options: diagnosisOptions,
  examples: [
    'diagnose --context prod -n shop',
    'diagnose --context prod -n shop --object Deployment/cart --plan',
    'diagnose --snapshot ./dump --format json',
    'diagnose --snapshot support-bundle.tar.gz',
    'diagnose --snapshot incident.json.gz --explain',
    'diagnose --context prod --alert alert.json --source alertmanager',
    'diagnose --context prod -n shop --llm',
  ],
  run: diagnose,
  print: printReport,
  toJson,
});

type Report = OfflineResult & { hasPlans: boolean };

async function diagnose(session: Session, options: DiagnoseOptions): Promise<Report> {
  const startedAt = performance.now();
  const hasPlans = options.plan === true;
  const result = await diagnoseOffline(resolveSource(options), parseScope(options), {
    plans: hasPlans,
    withOptions: options.withOptions,
    explain: options.explain,
    alerts: readAlerts(options),
    ...(options.llm && buildLlmOptions(session)),
    ...(options.defaultConfig !== undefined && { defaultConfig: options.defaultConfig }),
  });
  if (options.timing) {
    const megabytes = Math.round(process.resourceUsage().maxRSS / 1024);
    printStderr(`took ${Math.round(performance.now() - startedAt)} ms, peak memory ${megabytes} MB`);
  }
  // Findings, evidence gaps and unexplained alerts all exit with 1.
  if (!result.diagnosis.healthy) process.exitCode = 1;
  return { ...result, hasPlans };
}

function printReport(report: Report, _session: Session, { verbose }: DiagnoseOptions): void {
  const { diagnosis, at, hasPlans } = report;
  const format = getFormatOptions(verbose, at);
  printLine(formatDiagnosis(report, hasPlans ? 'plan' : 'diagnose', format));
  if (hasPlans || !diagnosis.verdicts?.length) return;
  printLine('\nThat was the state before any fix. The export also has these verdicts:');
  for (const verdict of diagnosis.verdicts) printLine(`\n${formatReplayedVerdict(verdict, format)}`);
}

function toJson({ diagnosis, hasPlans, plans, options, unplanned }: Report): object {
  if (!hasPlans) return diagnosis;
  return {
    diagnosis,
    plans: plans.map((item) => ({ plan: item.plan, steps: describeSteps(item), policy: item.policy })),
    ...(options && { options: options.map((item) => ({ plan: item.plan, steps: describeSteps(item) })) }),
    unplanned: unplanned.map(({ object, reason }) => ({ object, reason })),
  };
}

/** The `snapshot` command. */
export const snapshotCommand = defineCommand({
  usage: 'snapshot <dir>',
  options: [
    new Option('--kubeconfig <file>', 'Path to the kubeconfig file'),
    new Option('--context <name>', 'Kubeconfig context to use'),
    new Option('-n, --namespace <namespaces...>', 'Include only these namespaces'),
    new Option('--cluster <name>', 'Name of the cluster in Mendgate, for its change history (default: the context)'),
    ...evidenceOptions,
  ],
  examples: ['snapshot ./dump --context prod -n shop payments'],
  async run(
    session,
    options: EvidenceOptions & { kubeconfig?: string; context?: string; namespace?: string[]; cluster?: string },
  ) {
    const target = resolveCluster(options, 'Specify a kubeconfig context with --context NAME.');
    const { cluster = options.context ?? '', namespace } = options;
    const history = await readRecentChanges(session, cluster, namespace).catch((error: unknown) => {
      if (options.cluster !== undefined) throw error;
      const { message, hint } = toMendgateError(error);
      printStderr(`The snapshot will have no change history: ${message}. ${hint}`);
      return undefined;
    });
    const patterns = await readOwnPatterns(session).catch((error: unknown) => {
      printStderr(`Your own masking patterns are not applied: ${toMendgateError(error).message}.`);
      return [];
    });
    const bar = createProgressBar();
    const written = await withOwnPatterns(patterns, () =>
      takeSnapshot(target, session.args.dir, namespace, bar.show, history),
    ).finally(bar.end);
    printSnapshotWarning();
    return written;
  },
  print(written, { args: { dir } }) {
    printLine(`Wrote ${written.objects} objects and ${written.logs} logs to ${dir}.`);
    for (const gap of written.unreadable) printLine(`  Could not read ${gap.source}: ${gap.reason}`);
  },
});

/** The knowledge base is opened only if the model searches it. */
const buildLlmOptions = (session: Session) => ({
  llmEnv: process.env,
  async search(text: string) {
    const { withKnowledge } = await import('../client/knowledge.ts');
    return withKnowledge(session, 'read', (client) =>
      client.call('search-knowledge', { body: { text, profile: 'planning' } }),
    );
  },
});

function resolveSource(
  options: EvidenceOptions & Pick<DiagnoseOptions, 'snapshot' | 'kubeconfig' | 'context'>,
): DiagnosisTarget {
  if (options.snapshot === undefined) return resolveCluster(options, 'Specify --snapshot DIR or --context NAME.');
  if (readEvidenceOptions(options).length === 0) return { snapshot: options.snapshot };
  throw new MendgateError(
    'InvalidInput',
    '--prometheus and --evidence cannot be used with --snapshot',
    'Remove them. Snapshot metrics are read from metrics.json.',
  );
}

/** Resolves the connection to a live cluster. `hint` is shown if `--context` is missing. */
function resolveCluster(
  options: EvidenceOptions & Pick<DiagnoseOptions, 'kubeconfig' | 'context'>,
  hint: string,
): DiagnosisTarget {
  const evidence = readEvidenceOptions(options);
  if (options.context === undefined) throw new MendgateError('InvalidInput', 'no cluster specified', hint);
  return { kubeconfig: options.kubeconfig ?? defaultKubeconfig(), context: options.context, evidence };
}

function readAlerts({ alert: file, source, mapping, snapshot }: DiagnoseOptions) {
  if (file === undefined && source === undefined && mapping === undefined) return undefined;
  if (file === undefined || source === undefined)
    throw new MendgateError(
      'InvalidInput',
      file === undefined ? '--source and --mapping need --alert' : '--alert needs --source',
      'Example: --alert alert.json --source alertmanager',
    );
  if ([file, mapping, snapshot].filter((path) => path === '-').length > 1)
    throw new MendgateError('InvalidInput', 'only one option can read standard input', 'Use files for the others.');
  const payload = {
    source: parseSource(source),
    bytes: readInputBytes(file),
    mapping: mapping && readMapping(mapping),
  };
  try {
    return parseSuppliedAlerts(payload);
  } catch (error) {
    const { code, message, hint } = toMendgateError(error);
    throw new MendgateError(code, `--alert ${file}: ${message}`, hint);
  }
}

function parseScope(options: DiagnoseOptions) {
  const namespace = options.namespace;
  if (options.object === undefined) return namespace === undefined ? {} : { namespace };
  const [kindText = '', name = '', extra] = options.object.split('/');
  const kind = Kind.options.find((candidate) => candidate.toLowerCase() === kindText.toLowerCase());
  if (kind === undefined || name === '' || extra !== undefined)
    throw new MendgateError(
      'InvalidInput',
      `--object ${options.object} must have the form KIND/NAME`,
      `Example: Deployment/cart. Supported kinds: ${Kind.options.join(', ')}.`,
    );
  return {
    ...(namespace !== undefined && { namespace }),
    object: { kind, name, ...(namespace !== undefined && { namespace }) },
  };
}
