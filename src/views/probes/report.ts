import type { ContainerMetrics } from '../../contracts/probes/observations.ts';
import {
  type Issue,
  type ProbeReport,
  type ProbeResult,
  ProbeStatus,
  type ServiceFix,
} from '../../contracts/probes/report.ts';
import { opinionLabel } from '../llm/opinion.ts';

/** Formats bytes as whole mebibytes. */
export const formatMebibytes = (bytes: number): string => `${Math.round(bytes / 2 ** 20)} MiB`;

/** Formats a container's resource usage as one line. */
export const formatMetrics = ({ cpuPercent, memoryBytes, receivedBytes, sentBytes }: ContainerMetrics): string =>
  `CPU ${cpuPercent}%, memory ${formatMebibytes(memoryBytes)}, network ${formatMebibytes(receivedBytes)} in, ${formatMebibytes(sentBytes)} out`;

/** Formats the counts of a report, such as "3 services: 1 failed, 2 healthy". */
export function formatSummary({ summary }: Pick<ProbeReport, 'summary'>): string {
  const counts = ProbeStatus.options
    .filter((status) => summary[status] > 0)
    .map((status) => `${summary[status]} ${status}`);
  return `${summary.total} ${summary.total === 1 ? 'service' : 'services'}: ${counts.join(', ')}`;
}

/** Formats a fix with its confidence. It has a rating only once a server has built and checked its plan. */
export const formatFix = ({ title, confidenceLabel, origin }: ServiceFix): string =>
  `${title} (${confidenceLabel} confidence${origin === 'llm' ? ', proposed by the LLM' : ''})`;

/** Lists the labeled facts of an issue, which every report format shows. */
export function listIssueFacts(issue: Issue): { label: string; text: string }[] {
  return [
    { label: 'Severity', text: `${issue.severity} (${issue.status})` },
    { label: 'Same cause', text: issue.grouped.join(', ') },
    { label: 'Affected', text: issue.affected.map(({ name }) => name).join(', ') },
    ...issue.evidence.map(({ from, message }) => ({ label: 'Evidence', text: `${from}: ${message}` })),
    { label: 'LLM', text: issue.hypothesis ? `${issue.hypothesis} (${opinionLabel})` : '' },
    { label: 'Metrics', text: issue.metrics ? formatMetrics(issue.metrics) : '' },
    { label: 'Next step', text: issue.advice },
  ].filter(({ text }) => text !== '');
}

/** Formats the type and scope of a probe, such as "external http". */
export const formatProbeKind = ({ scope, type }: ProbeResult): string =>
  scope === 'external' ? `external ${type}` : type;
