import { Option } from 'commander';
import { MendgateError, toMendgateError } from '../../contracts/common/errors.ts';
import { secondsBetween } from '../../contracts/common/time.ts';
import { readVariables } from '../../runtime/local/probes/offline.ts';
import { readApprovedManifest, type SavedReport } from '../../runtime/local/probes/reports.ts';
import { isServerRunning } from '../../runtime/local/server-discovery.ts';
import type { ServerHandle } from '../../runtime/local/start.ts';
import { planLabels } from '../../views/incidents/lifecycle.ts';
import { applyActions, isFixed } from '../client/service-fixes.ts';
import { defineCommand } from '../define-command.ts';
import { readInputText } from '../options.ts';
import { colorize, printLine, printStderr } from '../output/terminal.ts';
import type { Session } from '../session.ts';
import { printSavedReport, probeWithProgress } from './probe.ts';

/** How long after a report its fixes can be applied. */
const maxReportAgeSeconds = 86_400;

interface ApplyOptions {
  defaultConfig?: string;
  dockerExecutor?: string;
}

/** The `apply` command, which runs reviewed fixes through the remediation workflow, with or without a running server. */
export const applyCommand = defineCommand({
  usage: 'apply <manifest>',
  options: [
    new Option(
      '--docker-executor <host>',
      'Docker endpoint for changes, if no server is running (default: DOCKER_HOST)',
    ),
    new Option('--default-config <dir>', 'Directory that overrides the default configuration, if no server is running'),
  ],
  examples: [
    'services apply approved.json',
    'services apply approved.json --docker-executor unix:///var/run/docker.sock',
  ],
  async run({ args: { manifest: file }, ...session }, options: ApplyOptions) {
    const { approved, hash, saved } = readApprovedManifest(session.data, readInputText(file));
    assertRecent(saved);
    const remediations = new Set<string>();
    const needsServer = session.isLocal && !isServerRunning(session.data);
    const server = needsServer ? await startTemporaryServer(session, options, saved, remediations) : undefined;
    const results = await applyActions({ session, approved, hash, remediations }, saved.source.manifest).finally(() =>
      server?.stop(),
    );
    const after = await probeWithProgress(session, saved.source, options);
    // Only the last fix that was tried for a service counts.
    const last = new Map(
      results.filter(({ outcome }) => outcome !== 'skipped').map((result) => [result.service, result]),
    );
    const isUp = (name: string) => after.report.services.some((item) => item.name === name && item.status !== 'failed');
    if (![...last.values()].every((result) => isFixed(result) && isUp(result.service))) process.exitCode = 1;
    return { hash, results, after };
  },
  print({ results, after }, session) {
    for (const result of results) {
      const { outcome, title, reason } = result;
      const name = outcome === 'skipped' || outcome === 'error' ? outcome : planLabels[outcome].name;
      printLine(`\n${colorize(isFixed(result) ? 'green' : 'yellow', name)}: ${title}\n  ${reason}`);
      if (result.incident !== undefined) printLine(`  Audit log: incident ${result.incident}`);
    }
    printLine();
    printSavedReport(session, after);
  },
  toJson: ({ hash, results, after }) => ({ manifestHash: hash, results, report: after.report }),
});

function assertRecent({ report }: SavedReport): void {
  if (secondsBetween(report.at, new Date().toISOString()) <= maxReportAgeSeconds) return;
  throw new MendgateError('Forbidden', `the report from ${report.at} is too old to apply`, 'Probe and review again.');
}

/** While it runs, commands such as `mendgate kill-switch on` and `mendgate approve` work as with any server. */
async function startTemporaryServer(
  { data, commandPrefix }: Session,
  { defaultConfig, dockerExecutor }: ApplyOptions,
  { source }: SavedReport,
  onlyRemediations: ReadonlySet<string>,
): Promise<ServerHandle> {
  const { startServer } = await import('../../runtime/local/start.ts');
  return startServer({
    data,
    port: 0,
    demo: false,
    demoReset: false,
    onlyRemediations,
    search: { embeddings: 'off' },
    hostAccess: {
      dockerExecutor: dockerExecutor ?? true,
      variables: readVariables(source.directory),
    },
    ...(defaultConfig !== undefined && { defaultConfig }),
    command: commandPrefix,
    print: () => undefined,
    onError: (operation, error) => printStderr(`${operation}: ${toMendgateError(error).message}`),
  });
}
