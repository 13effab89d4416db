import { sanitizeLine } from '../../contracts/common/text.ts';
import type { IncidentResponse } from '../client/api-client.ts';
import { formatEvidenceGaps, formatUnexplained } from './evidence-gaps.ts';
import { formatFinding, formatSection, formatTarget } from './finding.ts';
import { formatAlternatives, formatPlan } from './plan.ts';
import { formatReasoning } from './reasoning.ts';
import { colorize, getTerminalWidth, statusStyle } from './terminal.ts';
import { formatTimestamp } from './time.ts';

/** Formats an incident with its alerts, findings, plans and outcomes. */
export function formatIncident(details: IncidentResponse, commandPrefix: string): string {
  const { incident, alerts } = details;
  const { triage, diagnosis, status } = incident;
  const options = { at: new Date().toISOString(), width: getTerminalWidth(), verbose: false };
  const section = (label: string, text: string) => formatSection(label, [sanitizeLine(text)], options);
  const location = [incident.cluster, incident.namespace, incident.workload].filter((item) => item !== undefined);
  const header = [
    `${colorize('bold', sanitizeLine(incident.title))}  ${colorize(statusStyle[status] ?? 'reset', status)}`,
    ...section('Incident', `${incident.id}, opened ${formatTimestamp(incident.openedAt)}`),
    ...section('Location', location.join(' / ')),
    ...section('Status', incident.reason),
    ...(triage === undefined ? [] : section('Triage', `${triage.severity}, ${triage.category}: ${triage.summary}`)),
    ...section('Alerts', alerts.map(({ alert, count }) => `${alert.title} (${count}x)`).join(', ')),
  ];
  // Skip findings that have a plan, because the plan output includes the cause.
  const planned = new Set(
    details.remediations.flatMap(({ proposal }) =>
      details.proposals.flatMap(({ id, plan }) =>
        id === proposal ? `${plan.pattern} ${formatTarget(plan.target)}` : [],
      ),
    ),
  );
  const findings = (diagnosis?.findings ?? []).filter(
    ({ cause, object }) => !planned.has(`${cause.id} ${formatTarget(object)}`),
  );
  const gaps = diagnosis?.evidenceGaps ?? [];
  return [
    header,
    ...findings.map((item) => formatFinding(item, options)),
    formatUnexplained(gaps, options),
    formatEvidenceGaps(gaps, options),
    formatReasoning(details),
    ...details.remediations.map((item) => formatRemediation(details, item, commandPrefix)),
  ]
    .filter((lines) => lines.length > 0)
    .map((lines) => lines.join('\n').trimEnd())
    .join('\n\n');
}

function formatRemediation(
  { proposals, approvalRequests }: IncidentResponse,
  { proposal: id, outcome, reason }: IncidentResponse['remediations'][number],
  commandPrefix: string,
): string[] {
  const state = `${colorize('bold', outcome === 'pending' ? 'In progress' : outcome)}: ${sanitizeLine(reason)}`;
  const proposal = proposals.find((item) => item.id === id);
  if (proposal === undefined) return [state];
  const plan = formatPlan(proposal.plan, proposal.dryRun ?? null, proposal.policy ?? null, proposal.citations);
  const approvalRequest = approvalRequests.find((item) => item.proposal === id && !item.acknowledged);
  return [
    state,
    plan,
    approvalRequest === undefined
      ? ''
      : formatAlternatives({ alternatives: proposal.alternatives ?? [], code: approvalRequest.code }, commandPrefix),
  ];
}
