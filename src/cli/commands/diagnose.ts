import { homedir } from 'node:os';
import { join } from 'node:path';
import type { Command } from 'commander';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { Instant } from '../../contracts/common/time.ts';
import { Kind } from '../../contracts/kubernetes/core.ts';
import { type EvidenceOptions, readEvidenceOptions } from '../../runtime/local/cluster-file.ts';
import {
  type DiagnosisTarget,
  diagnoseOffline,
  type OfflineDiagnosis,
  takeSnapshot,
} from '../../runtime/local/offline-diagnosis.ts';
import { addEvidenceOptions, formatExamples } from '../options.ts';
import { formatDiagnosis, formatNextSteps } from '../output/diagnosis.ts';
import { formatPlan } from '../output/plan.ts';
import {
  colorize,
  createProgressBar,
  getTerminalWidth,
  printJson,
  printLine,
  printStderr,
} from '../output/terminal.ts';
import { createSession, type Session } from '../session.ts';

interface DiagnoseOptions extends EvidenceOptions {
  snapshot?: string;
  kubeconfig?: string;
  context?: string;
  namespace?: string;
  object?: string;
  defaultConfig?: string;
  llm?: boolean;
  timing?: boolean;
  verbose?: boolean;
}

/** Registers `diagnose`, `plan` and `snapshot`, which work without a running server. */
export function registerDiagnoseCommands(program: Command): void {
  addDiagnosisOptions(
    program
      .command('diagnose')
      .description('Diagnose a cluster or snapshot (read-only)')
      .addHelpText(
        'after',
        formatExamples(
          'diagnose --context prod -n shop',
          'diagnose --snapshot ./dump --format json',
          'diagnose --snapshot support-bundle.tar.gz',
          'diagnose --context prod -n shop --llm',
        ),
      )
      .option('--timing', 'Print elapsed time and peak memory to stderr'),
  ).action(async (options: DiagnoseOptions, command: Command) => {
    const session = createSession(command);
    const startedAt = performance.now();
    const { diagnosis, at } = await diagnoseOffline(resolveSource(options), parseScope(options), {
      plans: false,
      ...(options.llm && buildLlmOptions(session)),
      ...(options.defaultConfig !== undefined && { defaultConfig: options.defaultConfig }),
    });
    if (options.timing) {
      const megabytes = Math.round(process.resourceUsage().maxRSS / 1024);
      printStderr(`took ${Math.round(performance.now() - startedAt)} ms, peak memory ${megabytes} MB`);
    }
    if (session.format === 'json') printJson(diagnosis);
    else {
      printDiagnosis(diagnosis, at, options.verbose);
      const nextSteps = formatNextSteps(diagnosis, { at, width: getTerminalWidth(), verbose: false });
      if (nextSteps !== '') printLine(`\n${nextSteps}`);
    }
    // Both findings and evidence gaps exit with 1.
    if (!diagnosis.healthy) process.exitCode = 1;
  });

  addDiagnosisOptions(
    program
      .command('plan')
      .description('Preview remediation plans and policy decisions (read-only)')
      .addHelpText(
        'after',
        formatExamples(
          'plan --context prod -n shop --object Deployment/cart',
          'plan --snapshot ./dump',
          'plan --snapshot ./dump --llm',
        ),
      ),
  ).action(async (options: DiagnoseOptions, command: Command) => {
    const session = createSession(command);
    const { diagnosis, plans, unplanned, at } = await diagnoseOffline(resolveSource(options), parseScope(options), {
      plans: true,
      ...(options.llm && buildLlmOptions(session)),
      ...(options.defaultConfig !== undefined && { defaultConfig: options.defaultConfig }),
    });
    if (session.format === 'json') printJson({ diagnosis, plans, unplanned });
    else {
      printDiagnosis(diagnosis, at, options.verbose);
      for (const { plan, policy } of plans)
        printLine(
          `\n${formatPlan(plan, null, policy, [], at)}\n${colorize('gray', '  Dry run skipped: requires a running server and the dry-run role.')}`,
        );
      for (const { object, reason } of unplanned) printLine(`\n  No plan for ${object}: ${reason}`);
    }
    if (!diagnosis.healthy) process.exitCode = 1;
  });

  addEvidenceOptions(
    program
      .command('snapshot <dir>')
      .description('Save a redacted cluster snapshot for offline diagnosis')
      .addHelpText('after', formatExamples('snapshot ./dump --context prod -n shop payments'))
      .option('--kubeconfig <file>', 'Path to the kubeconfig file')
      .option('--context <name>', 'Kubeconfig context to use')
      .option('-n, --namespace <namespaces...>', 'Include only these namespaces'),
  ).action(
    async (
      dir: string,
      options: EvidenceOptions & { kubeconfig?: string; context?: string; namespace?: string[] },
      command: Command,
    ) => {
      const session = createSession(command);
      const bar = createProgressBar();
      const written = await takeSnapshot(
        resolveCluster(options, 'Specify a kubeconfig context with --context NAME.'),
        dir,
        options.namespace,
        bar.show,
      ).finally(bar.end);
      printStderr(
        'Warning: the snapshot contains configuration and logs. Recognized credentials were replaced, but others and personal data may remain. Review it before you share it.',
      );
      if (session.format === 'json') return printJson(written);
      printLine(`Wrote ${written.objects} objects and ${written.logs} logs to ${dir}.`);
      for (const gap of written.unreadable) printLine(`  Could not read ${gap.source}: ${gap.reason}`);
    },
  );
}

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

const addDiagnosisOptions = (command: Command): Command =>
  addEvidenceOptions(command)
    .option(
      '--snapshot <path>',
      'Snapshot, cluster dump or support bundle: a directory, file or archive, or - for standard input',
    )
    .option('--kubeconfig <file>', 'Path to the kubeconfig file')
    .option('--context <name>', 'Kubeconfig context to use')
    .option('-n, --namespace <namespace>', 'Diagnose only this namespace')
    .option('--object <kind/name>', 'Diagnose only this resource')
    .option('--default-config <dir>', 'Directory that overrides the default configuration')
    .option('--llm', 'Also investigate with the model in LLM_MODEL (sends it redacted evidence and documents)')
    .option('--verbose', 'Show all evidence with full resource names');

/** Returns the first path in `KUBECONFIG`, or `~/.kube/config`. */
export const defaultKubeconfig = (): string =>
  process.env.KUBECONFIG?.split(':')[0] ?? join(homedir(), '.kube', 'config');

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

function printDiagnosis(diagnosis: OfflineDiagnosis, at: Instant, verbose = false): void {
  printLine(formatDiagnosis(diagnosis, { at, width: getTerminalWidth(), verbose }));
}
