import { explainGuess } from '../../contracts/alerts/mappings.ts';
import { toApprovalDetails } from '../../contracts/api/approvals.ts';
import type { IncidentDetails } from '../../contracts/api/incidents.ts';
import { formatCommitRange } from '../../contracts/changes/commits.ts';
import { summarizeChanges } from '../../contracts/changes/sentence.ts';
import { sanitizeLine } from '../../contracts/common/text.ts';
import { formatUtcMinute } from '../../contracts/common/time.ts';
import { isAsking } from '../../contracts/decision/steps.ts';
import type { Finding } from '../../contracts/diagnosis/diagnosis.ts';
import { formatCitedLine } from '../../contracts/diagnosis/evidence.ts';
import { formatWithResource } from '../../contracts/diagnosis/observation.ts';
import { getStatusName, incidentLabels } from '../../contracts/incidents/lifecycle.ts';
import {
  describeTrust,
  formatFindingTitle,
  formatStatus,
  listExternalLinks,
  shortenIncidentId,
  withCommandPrefix,
} from '../../contracts/incidents/overview.ts';
import { describeScanUsage } from '../../contracts/incidents/scan-usage.ts';
import type { Plan } from '../../contracts/remediation/plan.ts';
import { getRollbackId } from '../../contracts/remediation/verification.ts';
import { formatObservations, formatUnrelated } from './diagnosis.ts';
import { formatEvidenceGaps, formatUnexplained } from './evidence-gaps.ts';
import { formatTarget, listDetailBlocks, listFindingBlocks } from './finding.ts';
import { listMeasurementBlocks } from './measurements.ts';
import {
  formatChoices,
  listOperationBlocks,
  listPendingSections,
  listPlanBlocks,
  listShortPlanBlocks,
} from './plan.ts';
import { formatReasoning } from './reasoning.ts';
import {
  type Block,
  type FormatOptions,
  fitToScreen,
  formatSection,
  getFormatOptions,
  joinBlocks,
  toBlocks,
  withoutWrapping,
} from './screen.ts';
import { listSummaryBlocks, optionalSections, toTitleBlock } from './summary.ts';
import { colorize, colorizeStatus } from './terminal.ts';

const startedPlanSections = ['Title', 'Host', 'Diff', 'Preview', 'Run', 'Team'];
const maxPageLines = 30;

/** Formats what is broken and where, why, what was done and what to do next. */
export const formatOverview = (details: IncidentDetails, commandPrefix: string): string =>
  joinBlocks(listOverviewBlocks(details, commandPrefix, getFormatOptions()));

function listOverviewBlocks(
  { incident, overview, alerts }: IncidentDetails,
  commandPrefix: string,
  options: FormatOptions,
  plans: readonly Plan[] = [],
): Block[] {
  const { id, triage, openedAt, assignee, acknowledged } = incident;
  const title = `${colorize('bold', sanitizeLine(overview.title))}  ${colorizeStatus(incidentLabels[getStatusName(incident)], formatStatus(incident, overview))}`;
  const identity = [shortenIncidentId(id), triage?.severity, `opened ${formatUtcMinute(openedAt)}`];
  const guess = alerts.find(({ alert }) => alert.guess)?.alert.guess;
  const commands = overview.next.commands.map((command) => withCommandPrefix(command, commandPrefix));
  return [
    { name: 'Title', lines: [title] },
    ...toBlocks('Incident', [identity.filter(Boolean).join(', ')], options),
    ...toBlocks('Assignee', assignee ? [`${assignee}${acknowledged ? ' (acknowledged)' : ''}`] : [], options),
    ...listSummaryBlocks({ ...overview, next: { ...overview.next, commands } }, options, plans),
    // Unlike the notes of a plan, this one is never left out.
    ...(guess
      ? [
          {
            name: 'Guess',
            lines: formatSection('Note', [sanitizeLine(explainGuess(guess, incident.webhook))], options),
          },
        ]
      : []),
    ...toBlocks(
      'Links',
      listExternalLinks(overview).map(({ label, url }) => `${label}: ${url}`),
      withoutWrapping(options),
    ),
  ];
}

/** Formats an incident's overview, evidence and current plan to fit a screen. */
export function formatIncident(details: IncidentDetails, commandPrefix: string): string {
  const { incident, reasoning } = details;
  const options = getFormatOptions();
  const warnings = (reasoning?.notes ?? []).flatMap(({ level, message }) => (level === 'warning' ? message : []));
  const current = layOutCurrentPlan(details, options);
  const blocks = [
    ...listOverviewBlocks(details, commandPrefix, options, current.plans),
    ...toBlocks('Warning', warnings, options),
    ...listMeasurementBlocks(findLatestVerification(details), options),
    ...listPageBlocks(details, options),
    ...current.blocks,
  ];
  const fullCommand = `${commandPrefix} incidents show ${shortenIncidentId(incident.id)} --verbose`;
  return fitToScreen(blocks, optionalSections, fullCommand);
}

/** While another plan waits to start, the measurements of the last one would be taken for its own. */
function findLatestVerification({ remediations, verifications = {} }: IncidentDetails) {
  const open = remediations.find(({ status }) => status !== 'ended');
  if (open === undefined) return Object.values(verifications).at(-1);
  return verifications[getRollbackId(open.proposal)] ?? verifications[open.proposal];
}

/** Shows the first plan that has not ended, or else one whose change is in effect or is left to the user. */
function layOutCurrentPlan(details: IncidentDetails, options: FormatOptions): { plans: Plan[]; blocks: Block[] } {
  const undone = details.remediations.flatMap(({ source, outcome }) =>
    source.type === 'undo' && outcome === 'undone' ? source.proposal : [],
  );
  const current = details.remediations.filter(
    ({ id, proposal }) => details.incident.remediations.includes(id) && !undone.includes(proposal),
  );
  const remediation =
    current.find(({ status }) => status !== 'ended') ??
    current.find(({ outcome }) => ['recovered', 'looks_healthy', 'unverified', 'kept', 'refused'].includes(outcome));
  const found = remediation && findPlan(details, remediation.proposal);
  if (found === undefined) return { plans: [], blocks: [] };
  const { context, request, operations } = found;
  const hasEnded = remediation?.status === 'ended';
  const isPending = request?.userSteps ? isAsking(request) : !hasEnded && operations.length === 0;
  const sections = isPending ? listPendingSections(context.plan) : startedPlanSections;
  // With several plans, the overview does not give the reason for this one.
  const names = current.length > 1 ? [...sections, 'Cause'] : sections;
  const blocks = [
    ...listShortPlanBlocks(context, details.overview.next.text, names, options),
    ...listOperationBlocks(hasEnded ? [] : operations, options),
  ];
  return { plans: [context.plan], blocks };
}

function findPlan({ incident, proposals, approvalRequests, operations, decisions }: IncidentDetails, id: string) {
  const proposal = proposals.find((item) => item.id === id);
  if (proposal === undefined) return undefined;
  const request = approvalRequests.find((item) => item.proposal === id && !item.acknowledged);
  const details = request && toApprovalDetails(request, proposal, incident, { operations, decisions });
  const own = operations.filter((item) => item.proposal === id);
  return { context: details ?? { ...proposal, operations: own }, request: details, operations: own };
}

function listPageBlocks(
  { overview: { page }, reasoning, proposals }: IncidentDetails,
  options: FormatOptions,
): Block[] {
  // Without a plan, the page is all that the user has to act on.
  const lines = (proposals.length === 0 ? (reasoning?.page?.text ?? '') : '').split('\n').filter((line) => line.trim());
  const excerpt = lines.length > maxPageLines ? [...lines.slice(0, maxPageLines), '(The page continues.)'] : lines;
  return toBlocks('Page', [...(page ? [`${page.title} (${page.path})`] : []), ...excerpt], options);
}

/** Formats an incident's overview, followed by all its alerts, findings and plans. */
export function formatWholeIncident(details: IncidentDetails, commandPrefix: string): string {
  const { incident, alerts, changes, checks } = details;
  const { diagnosis } = incident;
  const options = getFormatOptions(true);
  const section = (label: string, ...texts: string[]) => toBlocks(label, texts, options);
  const nextCheck = checks?.nextAt ? `next at about ${formatUtcMinute(checks.nextAt)}` : 'no further checks';
  const context = [
    ...section('Alerts', summarizeAlerts(alerts, incident.alerts)),
    ...(checks ? section('Checked', `${formatUtcMinute(checks.lastAt)}, ${nextCheck}`) : []),
    ...(changes && incident.status !== 'escalated' ? section('Changes', ...summarizeChanges(changes)) : []),
    ...section('Commits', ...(changes?.commits ?? []).flatMap(formatCommitRange)),
    ...(details.scanUsage ? section('Read cost', describeScanUsage(details.scanUsage)) : []),
    ...listPageBlocks(details, options),
  ];
  const findings = diagnosis?.findings ?? [];
  // The overview already says why nothing was examined.
  const gaps = incident.notExamined ? [] : (diagnosis?.evidenceGaps ?? []);
  return [
    // All findings and observations follow in full.
    [
      formatOverview(
        { ...details, overview: { ...details.overview, evidence: [], also: [], seen: [] } },
        commandPrefix,
      ),
    ],
    context.flatMap(({ lines }) => lines),
    ...findings.map((item) => listWholeFindingBlocks(item, details, options).flatMap(({ lines }) => lines)),
    formatUnexplained(gaps, options),
    formatObservations((diagnosis?.observations ?? []).map(formatWithResource), options),
    formatEvidenceGaps(gaps, options),
    formatUnrelated(incident),
    formatReasoning(details),
    ...details.remediations.map((item) => formatRemediation(details, item.proposal, commandPrefix)),
  ]
    .filter((lines) => lines.length > 0)
    .map((lines) => lines.join('\n').trimEnd())
    .join('\n\n');
}

/** The overview has named the first finding already. */
function listWholeFindingBlocks(finding: Finding, { overview }: IncidentDetails, options: FormatOptions): Block[] {
  const { rank, object, origin, confidence } = finding;
  const trust = describeTrust({ confidence, ...(origin === 'llm' && { isFromLlm: true }) });
  const heading = [
    toTitleBlock(rank, formatFindingTitle(finding), options),
    ...toBlocks('Where', [`${formatTarget(object)} (${trust})`], options),
  ];
  return [
    ...(rank === 1 ? [] : heading),
    ...listFindingBlocks(finding, options),
    ...listDetailBlocks(finding, overview.next.text, options),
  ];
}

function summarizeAlerts(alerts: IncidentDetails['alerts'], total: number): string {
  const groups = [...Map.groupBy(alerts, ({ alert }) => alert.title)];
  const titles = groups.map(([title, group]) => `${title} (${group.reduce((sum, { count }) => sum + count, 0)}x)`);
  return titles.join(', ') + (alerts.length > 0 && total > alerts.length ? ` and ${total - alerts.length} more` : '');
}

function formatRemediation(details: IncidentDetails, proposal: string, commandPrefix: string): string[] {
  const plan = findPlan(details, proposal);
  if (plan === undefined) return [];
  const options = getFormatOptions(true);
  // The plan of an earlier diagnosis has evidence that the findings above it no longer have.
  const shown = new Set(details.incident.diagnosis?.findings.flatMap(({ evidence }) => evidence.map(formatCitedLine)));
  const repeated = plan.context.plan.evidence.every((line) => shown.has(formatCitedLine(line))) ? ['Evidence'] : [];
  return [
    joinBlocks([
      ...listPlanBlocks(plan.context, options).filter(({ name }) => !repeated.includes(name)),
      ...listOperationBlocks(plan.operations, options),
      ...[proposal, getRollbackId(proposal)].flatMap((id) =>
        listMeasurementBlocks(details.verifications?.[id], options),
      ),
    ]),
    plan.request ? formatChoices(plan.request, commandPrefix) : '',
  ];
}
