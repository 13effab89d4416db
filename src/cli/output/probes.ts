import { join } from 'node:path';
import {
  type Issue,
  type ProbeReport,
  ProbeStatus,
  type ServiceFix,
  type ServiceResult,
} from '../../contracts/probes/report.ts';
import { truncateText } from '../../text/text.ts';
import { formatFix, formatProbeKind, formatSummary, listIssueFacts } from '../../views/probes/report.ts';
import { colorize, getTerminalWidth, printLine, printTable, wrap } from './terminal.ts';

const statusColors = { failed: 'red', degraded: 'yellow', unknown: 'gray', healthy: 'green' } as const;
const labelWidth = 12;
/** The status and time columns, with the gaps between all columns. */
const fixedColumnsWidth = 22;

/** What a reviewer approves. No plan exists yet, because a review needs no server. */
const fixEffects: Record<ServiceFix['action'], string> = {
  'container.start': 'Runs on this Docker host, and can be rolled back.',
  'container.restart': 'Runs on this Docker host, and cannot be rolled back.',
  'container.set-memory': 'The limit is an estimate. Runs on this Docker host, and can be rolled back.',
  'runbook.run': 'Its hosts, commands and rating are shown for approval when you apply it.',
};

function formatRow(label: string, text: string, width: number): string[] {
  return wrap(text, width - labelWidth - 2).map(
    (line, index) => `  ${colorize('gray', (index === 0 ? label : '').padEnd(labelWidth))}${line}`,
  );
}

/** Formats an issue. With `directory`, the folder of its report, it adds the log, the files and the reason for each fix. */
export function formatIssue(
  issue: Issue,
  { total, width, directory }: { total: number; width: number; directory?: string },
): string {
  const heading = wrap(`Issue ${issue.rank} of ${total}: ${issue.service}: ${issue.cause.title}`, width);
  const facts = listIssueFacts(issue).flatMap(({ label, text }) => formatRow(label, text, width));
  const fixes = issue.fixes.flatMap((fix, index) => [
    ...formatRow(`Fix ${index + 1}`, formatFix(fix), width),
    ...(directory === undefined ? [] : formatRow('', `${fix.reasoning} ${fixEffects[fix.action]}`, width)),
  ]);
  const details = directory === undefined ? [] : formatDetails(issue, directory, width);
  return [
    ...heading.map((line) => colorize(['bold', statusColors[issue.status]], line)),
    ...facts,
    ...details,
    ...fixes,
  ].join('\n');
}

function formatDetails({ attachments, logExcerpt }: Issue, directory: string, width: number): string[] {
  // Paths are not wrapped, so that they can be copied.
  const files = attachments.map((name) => `  ${colorize('gray', 'File'.padEnd(labelWidth))}${join(directory, name)}`);
  // Every line has the prefix, so that log text cannot imitate a fix.
  const log = logExcerpt
    .map((line) => line.replace(/^\d{4}-\d\d-\d\dT([\d:]{8})\.\d+Z/, '$1'))
    .flatMap((line) => wrap(truncateText(line, 2 * width), width - 4))
    .map((line) => `  ${colorize('gray', '│')} ${line}`);
  return log.length === 0 ? files : [...files, '', ...log, ''];
}

/** Prints the status of each service, the probes that could not run, and the issues. */
export function printReport(report: ProbeReport): void {
  const { services, issues, summary } = report;
  const width = getTerminalWidth();
  const resultWidth = Math.max(20, width - fixedColumnsWidth - Math.max(7, ...services.map(({ name }) => name.length)));
  printTable(
    ['SERVICE', 'STATUS', 'TIME', 'RESULT'],
    services.map((service) => toRow(service, resultWidth)),
  );
  for (const issue of issues) printLine(`\n${formatIssue(issue, { total: issues.length, width })}`);
  for (const note of [...listUnknowns(services), ...(report.enhanced?.notes ?? [])])
    printLine(`\n${wrap(note, width).join('\n')}`);
  printLine(`\n${colorize('bold', formatSummary(report))}`);
  if (issues.length === 0)
    printLine(summary.unknown > 0 ? 'No issues found, but some probes could not run.' : 'No issues found.');
  else
    printLine(
      `Issues: ${issues.length}. Fixes: ${summary.safeActions} safe to automate, ${summary.needsReview} for review.`,
    );
}

function toRow({ name, status, probes }: ServiceResult, width: number): string[] {
  const [worst] = ProbeStatus.options.flatMap((candidate) => probes.filter((probe) => probe.status === candidate));
  const shown = probes.filter((probe) => probe.status === worst?.status);
  const result = shown.map((probe) => `${formatProbeKind(probe)}: ${probe.message}`).join('; ');
  // The time of a container probe is Docker's, not the service's.
  const timed = probes.find((probe) => probe.type !== 'container' && probe.status !== 'unknown');
  return [
    name,
    colorize(statusColors[status], status),
    timed ? `${timed.latencyMs} ms` : '-',
    truncateText(result, width),
  ];
}

function listUnknowns(services: readonly ServiceResult[]): string[] {
  const unknowns = services.flatMap(({ name, probes }) =>
    probes.filter(({ status }) => status === 'unknown').map((probe) => ({ name, ...probe })),
  );
  const byReason = Map.groupBy(unknowns, ({ message, hint }) => `${message.replace(/\.$/, '')}. ${hint}`);
  return [...byReason].map(
    ([reason, probes]) => `Unknown (${[...new Set(probes.map(({ name }) => name))].join(', ')}): ${reason}`,
  );
}
