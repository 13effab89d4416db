import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { Option } from 'commander';
import { MendgateError } from '../../contracts/common/errors.ts';
import {
  generateClusterManifest,
  generateComposeManifest,
  parseManifestFile,
  probeOffline,
} from '../../runtime/local/probes/offline.ts';
import {
  iterateReports,
  loadReport,
  type ManifestSource,
  type SavedReport,
} from '../../runtime/local/probes/reports.ts';
import { formatSummary } from '../../views/probes/report.ts';
import { defineCommand } from '../define-command.ts';
import { defaultKubeconfig, readInputText } from '../options.ts';
import { printReport } from '../output/probes.ts';
import { createProgressBar, printJson, printLine, printStderr, printTable } from '../output/terminal.ts';
import { createSession, type Session } from '../session.ts';

interface ProbeOptions {
  enhanced?: boolean;
  defaultConfig?: string;
}
interface InitOptions {
  context?: string;
  kubeconfig?: string;
  snapshot?: string;
  namespace?: string;
}

const documentFiles: Record<string, string> = { markdown: 'report.md', html: 'report.html' };
const composeFiles = ['compose.yaml', 'compose.yml', 'docker-compose.yaml', 'docker-compose.yml'];

/** The `probe` command and its subcommands, which work without a running server. */
export const probeCommand = defineCommand({
  usage: 'probe <manifest>',
  arguments: { manifest: { description: 'Service manifest in YAML or JSON' } },
  options: [
    new Option('--enhanced', 'Also investigate with the model in LLM_MODEL (sends it redacted evidence)'),
    new Option('--default-config <dir>', 'Directory that overrides the default configuration'),
  ],
  documentFormats: Object.keys(documentFiles),
  examples: [
    'services probe services.yaml',
    'services probe services.yaml --enhanced',
    'services probe services.yaml --format markdown',
    'services probe services.yaml --format html',
  ],
  async run({ args: { manifest: file }, ...session }, options: ProbeOptions) {
    const saved = await probeWithProgress(session, parseManifestFile(file, readInputText(file)), options);
    printSavedReport(session, saved);
    if (saved.report.summary.healthy < saved.report.summary.total) process.exitCode = 1;
  },
  commands: [
    defineCommand({
      usage: 'init [compose-file]',
      description: 'Print a manifest for a Compose file, or for the Services and Ingresses of a cluster',
      options: [
        new Option('--kubeconfig <file>', 'Path to the kubeconfig file'),
        new Option('--context <name>', 'Kubeconfig context to use'),
        new Option('--snapshot <dir>', 'Cluster snapshot or directory of Kubernetes manifests'),
        new Option('-n, --namespace <namespace>', 'Include only this namespace'),
      ],
      examples: ['services probe init compose.yaml', 'services probe init --context prod -n shop'],
      async run({ args: { 'compose-file': file } }, options: InitOptions) {
        const text = await generateManifest(file, options);
        const { manifest } = parseManifestFile('generated manifest', text);
        return { text, manifest };
      },
      print: ({ text }) => printLine(text.trimEnd()),
      toJson: ({ manifest }) => manifest,
    }),
    defineCommand({
      usage: 'reports [report]',
      description: 'List the saved reports, or print one',
      documentFormats: Object.keys(documentFiles),
      examples: ['services probe reports', 'services probe reports 01JFX3Q8Z5N2V7K4M6T9B0C1DE --format markdown'],
      run({ command, args: { report: name }, ...session }) {
        if (name !== undefined) printSavedReport(session, loadReport(session.data, name));
        // The list has no document formats, so this session rejects them.
        else printReportList(createSession(command));
      },
    }),
  ],
});

/** Probes from this host with a progress bar, and saves the report. */
export function probeWithProgress(
  { data }: Session,
  source: ManifestSource,
  options: ProbeOptions,
): Promise<SavedReport> {
  const bar = createProgressBar();
  const total = source.manifest.services.length;
  let done = 0;
  bar.show({ phase: 'probing', done, total });
  return probeOffline(source, {
    ...options,
    data,
    onResult: ({ name, status }) => bar.show({ phase: `${name} ${status},`, done: ++done, total }),
    onInvestigate() {
      bar.end();
      printStderr('Investigating with the LLM...');
    },
  }).finally(bar.end);
}

/** Prints a report in the requested format, with its location. */
export function printSavedReport(session: Session, { path, report }: SavedReport): void {
  const file = documentFiles[session.documentFormat ?? ''];
  const location = `Report: ${join(path, 'report.html')}`;
  if (file === undefined && session.format === 'table') {
    printReport(report);
    printLine(location);
    if (report.issues.length > 0) printLine(`Review: ${session.commandPrefix} services review ${report.id}`);
    return;
  }
  if (file === undefined) printJson(report);
  else printLine(readInputText(join(path, file)).trimEnd());
  printStderr(location);
}

function printReportList({ data, format }: Session): void {
  const items = Array.from(iterateReports(data), ({ path, report: { id, at, manifest, summary, enhanced } }) => ({
    id,
    at,
    manifest,
    summary,
    baseReport: enhanced?.baseReport,
    path,
  }));
  const rows = items.map((item) => [
    item.id,
    item.at,
    item.manifest,
    formatSummary(item) + (item.baseReport ? ' (enhanced)' : ''),
  ]);
  if (format === 'json') printJson({ items, cursor: null });
  else printTable(['REPORT', 'TIME', 'MANIFEST', 'RESULT'], rows);
}

async function generateManifest(file: string | undefined, options: InitOptions): Promise<string> {
  const { context, kubeconfig = defaultKubeconfig(), snapshot, namespace } = options;
  const hint = 'Specify one of a Compose file, --context NAME and --snapshot DIR.';
  if ([file, context, snapshot].filter(Boolean).length > 1)
    throw new MendgateError('InvalidInput', 'more than one source', hint);
  if (snapshot !== undefined) return generateClusterManifest({ snapshot }, namespace);
  if (context !== undefined) return generateClusterManifest({ kubeconfig, context }, namespace);
  if (options.kubeconfig !== undefined || namespace !== undefined)
    throw new MendgateError('InvalidInput', 'no cluster is selected', 'Add --context NAME.');
  const compose = file ?? composeFiles.find(existsSync);
  if (compose === undefined) throw new MendgateError('InvalidInput', 'no Compose file in this directory', hint);
  return generateComposeManifest(compose, readInputText(compose));
}
