import { explainGuess } from '../../contracts/alerts/mappings.ts';
import { describeRejections, type IncidentDetails } from '../../contracts/api/incidents.ts';
import { formatLocation } from '../../contracts/aws/resources.ts';
import { formatCommitRange } from '../../contracts/changes/commits.ts';
import { summarizeChanges } from '../../contracts/changes/report.ts';
import { sanitizeLine } from '../../contracts/common/text.ts';
import { findMatchingPage, findRunbookUrl } from '../../contracts/incidents/matching-page.ts';
import { describeScanUsage } from '../../contracts/incidents/scan-usage.ts';
import { formatEvidenceGaps, formatUnexplained } from './evidence-gaps.ts';
import { formatFinding, formatSection, formatTarget } from './finding.ts';
import { formatChoices, formatOperations, formatPlan } from './plan.ts';
import { formatReasoning } from './reasoning.ts';
import { colorize, getTerminalWidth, statusStyle } from './terminal.ts';
import { formatTimestamp } from './time.ts';

const maxPageLines = 30;

function excerptPage(text: string): string[] {
  const lines = text
    .split('\n')
    .map(sanitizeLine)
    .filter((line) => line.trim() !== '');
  const more = lines.length - maxPageLines;
  return more > 0 ? [...lines.slice(0, maxPageLines), '(The page continues.)'] : lines;
}

/** Formats an incident with its alerts, findings, plans and outcomes. */
export function formatIncident(details: IncidentDetails, commandPrefix: string): string {
  const { incident, alerts, draft, changes } = details;
  const page = findMatchingPage(incident, details.reasoning);
  const link = findRunbookUrl(
    incident,
    alerts.map(({ alert }) => alert),
  );
  const { triage, diagnosis, status } = incident;
  const options = { at: new Date().toISOString(), width: getTerminalWidth(), verbose: false };
  const section = (label: string, text: string) => formatSection(label, [sanitizeLine(text)], options);
  const location = [formatLocation(incident), incident.namespace, incident.workload].filter(
    (item) => item !== undefined,
  );
  const guess = alerts.find(({ alert }) => alert.guess)?.alert.guess;
  const header = [
    `${colorize('bold', sanitizeLine(incident.title))}  ${colorize(statusStyle[status] ?? 'reset', status)}`,
    ...section('Incident', `${incident.id}, opened ${formatTimestamp(incident.openedAt)}`),
    ...(location.length === 0 ? [] : section('Location', location.join(' / '))),
    ...(incident.resource === undefined ? [] : section('Resource', formatTarget(incident.resource))),
    ...(guess ? section('Alert', explainGuess(guess, incident.webhook)) : []),
    ...(page ? section('Page', `${page.document.title} (${page.document.path})`) : []),
    ...(link ? section('Link', link) : []),
    // Without a plan, the page is all that the user has to act on.
    ...(page && page === details.reasoning?.page && details.proposals.length === 0
      ? formatSection('', excerptPage(page.text), options)
      : []),
    ...(draft?.runbook && status === 'escalated'
      ? section(
          'Runbook',
          `${draft.runbook.name}: ${draft.message} Review it: ${commandPrefix} runbooks show ${draft.runbook.name}`,
        )
      : []),
    ...formatSection('Status', [incident.reason, ...describeRejections(details)].map(sanitizeLine), options),
    ...(incident.assignee
      ? section('Assignee', `${incident.assignee}${incident.acknowledged ? ' (acknowledged)' : ''}`)
      : []),
    ...(triage === undefined ? [] : section('Triage', `${triage.severity}, ${triage.category}: ${triage.summary}`)),
    ...section('Alerts', summarizeAlerts(alerts, incident.alerts)),
    ...(changes ? formatSection('Changes', summarizeChanges(changes).map(sanitizeLine), options) : []),
    ...(details.scanUsage ? section('Log cost', describeScanUsage(details.scanUsage)) : []),
    ...formatSection('Commits', (changes?.commits ?? []).flatMap(formatCommitRange).map(sanitizeLine), options),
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
  // The status already says why nothing was examined.
  const gaps = incident.notExamined ? [] : (diagnosis?.evidenceGaps ?? []);
  return [
    header,
    ...findings.map((item) => formatFinding(item, options)),
    formatUnexplained(gaps, options),
    formatEvidenceGaps(gaps, options),
    formatUnrelated(incident),
    formatReasoning(details),
    ...details.remediations.map((item) => formatRemediation(details, item, commandPrefix)),
  ]
    .filter((lines) => lines.length > 0)
    .map((lines) => lines.join('\n').trimEnd())
    .join('\n\n');
}

function summarizeAlerts(alerts: IncidentDetails['alerts'], total: number): string {
  const groups = [...Map.groupBy(alerts, ({ alert }) => alert.title)];
  const titles = groups.map(([title, group]) => `${title} (${group.reduce((sum, { count }) => sum + count, 0)}x)`);
  return titles.join(', ') + (alerts.length > 0 && total > alerts.length ? ` and ${total - alerts.length} more` : '');
}

function formatUnrelated({ unrelated }: IncidentDetails['incident']): string[] {
  if (unrelated === undefined) return [];
  return [
    colorize('bold', `Unhealthy elsewhere, not the cause of this incident (${unrelated.count})`),
    ...unrelated.examples.map(({ object, cause }) => `  ${sanitizeLine(`${formatTarget(object)}: ${cause.title}`)}`),
  ];
}

function formatRemediation(
  { proposals, approvalRequests, operations }: IncidentDetails,
  { proposal: id, outcome, reason }: IncidentDetails['remediations'][number],
  commandPrefix: string,
): string[] {
  const state = `${colorize('bold', outcome === 'pending' ? 'In progress' : outcome)}: ${sanitizeLine(reason)}`;
  const proposal = proposals.find((item) => item.id === id);
  if (proposal === undefined) return [state];
  const approvalRequest = approvalRequests.find((item) => item.proposal === id && !item.acknowledged);
  return [
    state,
    formatPlan({ ...proposal, confirmation: approvalRequest?.confirmation }),
    ...formatOperations(operations.filter((item) => item.proposal === id)),
    approvalRequest === undefined
      ? ''
      : formatChoices(
          { ...proposal, alternatives: proposal.alternatives ?? [], code: approvalRequest.code },
          commandPrefix,
        ),
  ];
}
