import type { IncidentDetails } from '../../contracts/api/incidents.ts';
import type { Finding } from '../../contracts/diagnosis/diagnosis.ts';
import { getRollbackId } from '../../contracts/remediation/verification.ts';
import { explainGuess } from '../../shared/alerts/mappings.ts';
import { describeSilences } from '../../views/alerts/suppression.ts';
import { toApprovalDetails } from '../../views/api/approvals.ts';
import { formatCommitRange } from '../../views/changes/commits.ts';
import { summarizeChanges } from '../../views/changes/sentence.ts';
import { formatUtcMinute } from '../../views/common/time.ts';
import { awaitsDecision, isAsking } from '../../views/decision/steps.ts';
import { formatCitedLine } from '../../views/diagnosis/evidence.ts';
import { formatWithResource } from '../../views/diagnosis/observation.ts';
import { describeHeader, describeWhy, formatContext, omitShown } from '../../views/incidents/header.ts';
import { getStatusName, incidentLabels } from '../../views/incidents/lifecycle.ts';
import {
  formatFindingTitle,
  formatStatus,
  listExternalLinks,
  shortenIncidentId,
  withCommandPrefix,
} from '../../views/incidents/overview.ts';
import { describeScanUsage } from '../../views/incidents/scan-usage.ts';
import { opinionLabel } from '../../views/llm/opinion.ts';
import { describeIncidentNotes } from '../../views/notes/notes.ts';
import { listAnswerBlocks } from './answers.ts';
import { formatObservations, formatUnrelated } from './diagnosis.ts';
import { formatEvidenceGaps, formatUnexplained } from './evidence-gaps.ts';
import { formatTarget, listDetailBlocks, listFindingBlocks } from './finding.ts';
import {
  formatConfidence,
  listHeaderBlocks,
  listProgressBlocks,
  listTitleBlocks,
  optionalSections,
  toCommandBlocks,
} from './header.ts';
import { listMeasurementBlocks } from './measurements.ts';
import { listFixBlocks, listOperationBlocks, toEntryBlocks } from './plan.ts';
import { formatReasoning } from './reasoning.ts';
import {
  type Block,
  type FormatOptions,
  fitToScreen,
  getFormatOptions,
  joinBlocks,
  toBlocks,
  verbatim,
  withoutWrapping,
} from './screen.ts';
import { colorizeStatus } from './terminal.ts';

/** What still matters of a plan that has started. */
const startedPlanSections = ['Host', 'Diff', 'Preview', 'Team', 'Run'];
const maxPageLines = 30;

type CurrentPlan = NonNullable<ReturnType<typeof findCurrentPlan>>;

/** Formats an incident's header, its current plan or what was done, and what to do next, to fit a screen. */
export function formatIncident(details: IncidentDetails, commandPrefix: string): string {
  const { overview, reasoning } = details;
  const options = getFormatOptions();
  const current = findCurrentPlan(details);
  const warnings = (reasoning?.notes ?? []).flatMap(({ level, message }) => (level === 'warning' ? message : []));
  const blocks = [
    ...listIncidentHeaderBlocks(details, current, options),
    ...toBlocks('Warning', warnings, options),
    ...describeIncidentNotes(details).flatMap((entry) => toEntryBlocks(entry, options)),
    ...(current?.isPending
      ? listPendingBlocks(details, current, commandPrefix, options)
      : listOutcomeBlocks(details, current, commandPrefix, options)),
    ...listPageBlocks(details, options),
    ...listLinkBlocks(overview, options),
  ];
  return fitToScreen(blocks, optionalSections, formatFullCommand(details, commandPrefix));
}

/** Formats how an incident has ended, for a reader who has followed its events and has read `verdict`. */
export function formatEnding(details: IncidentDetails, commandPrefix: string, verdict: string | undefined): string {
  const options = getFormatOptions();
  const done = details.overview.done.filter((line) => line !== verdict);
  const short = { ...details, verifications: {}, overview: { ...details.overview, done } };
  const blocks = [
    ...listIncidentHeaderBlocks(details, findCurrentPlan(details), options),
    ...listOutcomeBlocks(short, undefined, commandPrefix, options),
  ];
  return fitToScreen(blocks, optionalSections, formatFullCommand(details, commandPrefix));
}

const formatFullCommand = ({ incident }: IncidentDetails, commandPrefix: string): string =>
  `${commandPrefix} incidents show ${shortenIncidentId(incident.id)} --verbose`;

function listIncidentHeaderBlocks(
  { incident, overview, alerts, silences }: IncidentDetails,
  plan: CurrentPlan | undefined,
  options: FormatOptions,
): Block[] {
  const { id, openedAt } = incident;
  // A plan that has started keeps the incident's Why, which can be newer than its own.
  const header = plan?.isPending
    ? describeHeader(incident, overview, plan.proposal)
    : { ...describeHeader(incident, overview), ...describeWhy(overview, plan?.proposal.plan) };
  const context = [
    shortenIncidentId(id),
    formatContext(header),
    `opened ${formatUtcMinute(openedAt)}`,
    formatConfidence(overview.confidence),
  ];
  const status = colorizeStatus(incidentLabels[getStatusName(incident)], formatStatus(incident, overview));
  const guess = alerts.find(({ alert }) => alert.guess)?.alert.guess;
  return [
    ...listTitleBlocks(header.title, context, options),
    { name: 'Status', lines: [`   ${status}`] },
    ...toBlocks('Assignee', describeAssignee(incident), options),
    ...toBlocks('Silenced', describeSilences({ silences, alerts }), options),
    ...listHeaderBlocks(header, options),
    ...toBlocks('Note', guess ? [explainGuess(guess, incident.webhook)] : [], options),
  ];
}

/** Lays out a plan that has not started, or that asks something. Its answers take the place of the next step. */
function listPendingBlocks(
  details: IncidentDetails,
  { proposal, context, request, operations }: CurrentPlan,
  commandPrefix: string,
  options: FormatOptions,
): Block[] {
  const { incident, overview } = details;
  const { done, next } = overview;
  const { also, seen } = omitShown(overview, describeHeader(incident, overview, proposal));
  const isAsked = request !== undefined && isAsking(request);
  const commands = next.commands
    .filter((command) => !isAsked || !command.endsWith(` ${request.code}`))
    .map((command) => withCommandPrefix(command, commandPrefix));
  return [
    ...toBlocks('Also', also, options),
    ...toBlocks('Seen', seen, options),
    ...toBlocks('Related', isAsked ? commands : [], withoutWrapping(options)),
    ...toBlocks('Done', awaitsDecision(context) ? [] : done, options),
    ...listOperationBlocks(operations, options),
    ...listMeasurementBlocks(findLatestVerification(details), options, done),
    ...listFixBlocks(context, options),
    ...(isAsked
      ? listAnswerBlocks(request, commandPrefix, options)
      : [...toBlocks('Next', [next.text], options), ...toCommandBlocks(commands, options)]),
  ];
}

/** Lays out what was done and what to do next. `plan` is one that is running, or whose change is in effect. */
function listOutcomeBlocks(
  details: IncidentDetails,
  plan: CurrentPlan | undefined,
  commandPrefix: string,
  options: FormatOptions,
): Block[] {
  const { overview } = details;
  const commands = overview.next.commands.map((command) => withCommandPrefix(command, commandPrefix));
  const done = plan && overview.done.length === 0 ? [plan.context.plan.title] : overview.done;
  const change = plan
    ? listFixBlocks(plan.context, options).filter(({ name }) => startedPlanSections.includes(name))
    : [];
  return [
    ...toBlocks('Fix', done, options),
    ...change,
    ...listOperationBlocks(plan?.isRunning ? plan.operations : [], options),
    ...listMeasurementBlocks(findLatestVerification(details), options, done),
    ...listProgressBlocks({ ...overview, done: [], next: { ...overview.next, commands } }, options),
  ];
}

const listLinkBlocks = (overview: IncidentDetails['overview'], options: FormatOptions): Block[] =>
  toBlocks(
    'Links',
    listExternalLinks(overview).map(({ label, url }) => `${label}: ${url}`),
    withoutWrapping(options),
  );

/** While another plan waits to start, the measurements of the last one would be taken for its own. */
function findLatestVerification({ remediations, verifications = {} }: IncidentDetails) {
  const open = remediations.find(({ status }) => status !== 'ended');
  if (open === undefined) return Object.values(verifications).at(-1);
  return verifications[getRollbackId(open.proposal)] ?? verifications[open.proposal];
}

/** Returns the first plan that has not ended, or else one whose change is in effect or is left to the user. */
function findCurrentPlan(details: IncidentDetails) {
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
  if (found === undefined) return undefined;
  const { request, operations } = found;
  const hasEnded = remediation?.status === 'ended';
  const isWaiting = !request?.userSteps && !hasEnded && operations.length === 0;
  return {
    ...found,
    isRunning: remediation?.status === 'running',
    isPending: isWaiting || (request !== undefined && isAsking(request)),
  };
}

function findPlan(
  { incident, proposals, approvalRequests, operations, decisions, rejections }: IncidentDetails,
  id: string,
) {
  const proposal = proposals.find((item) => item.id === id);
  if (proposal === undefined) return undefined;
  const request = approvalRequests.find((item) => item.proposal === id && !item.acknowledged);
  const details = request && toApprovalDetails(request, proposal, incident, { operations, decisions, rejections });
  const own = operations.filter((item) => item.proposal === id);
  return { proposal, context: details ?? { ...proposal, operations: own }, request: details, operations: own };
}

function listPageBlocks(
  { overview: { page }, reasoning, proposals }: IncidentDetails,
  options: FormatOptions,
): Block[] {
  // Without a plan, the page is all that the user has to act on.
  const lines = (proposals.length === 0 ? (reasoning?.page?.text ?? '') : '').split('\n').filter((line) => line.trim());
  const excerpt = lines.length > maxPageLines ? [...lines.slice(0, maxPageLines), '(The page continues.)'] : lines;
  return toBlocks('Page', [...(page ? [`${page.title} (${page.path})`] : []), ...excerpt], verbatim(options));
}

/** Formats an incident's overview, followed by all its alerts, findings and plans. */
export function formatWholeIncident(details: IncidentDetails, commandPrefix: string): string {
  const { incident, overview, alerts, changes, checks } = details;
  const { diagnosis } = incident;
  const options = getFormatOptions(true);
  const section = (label: string, ...texts: string[]) => toBlocks(label, texts, options);
  const nextCheck = checks?.nextAt ? `next at about ${formatUtcMinute(checks.nextAt)}` : 'no further checks';
  const context = [
    ...section('Where', ...(overview.where === undefined ? [] : [overview.where])),
    // Without a measurement, Now says what the alerts say.
    ...section('Alerts', summarizeAlerts(alerts, incident.alerts), ...(overview.now ? [overview.what] : [])),
    ...(checks ? section('Checked', `${formatUtcMinute(checks.lastAt)}, ${nextCheck}`) : []),
    ...(changes && incident.status !== 'escalated' ? section('Changes', ...summarizeChanges(changes)) : []),
    ...toBlocks('Commits', (changes?.commits ?? []).flatMap(formatCommitRange), verbatim(options)),
    ...(details.scanUsage ? section('Read cost', describeScanUsage(details.scanUsage)) : []),
    ...listPageBlocks(details, options),
  ];
  const findings = diagnosis?.findings ?? [];
  // The overview already says why nothing was examined.
  const gaps = incident.notExamined ? [] : (diagnosis?.evidenceGaps ?? []);
  // All findings, observations and measurements follow in full.
  const short = { ...details, verifications: {}, overview: { ...overview, evidence: [], also: [], seen: [] } };
  const start = [
    ...listIncidentHeaderBlocks(short, undefined, options),
    ...listOutcomeBlocks(short, undefined, commandPrefix, options),
    ...listLinkBlocks(overview, options),
  ];
  return [
    [joinBlocks(start)],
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
  const context = [formatTarget(object), origin === 'llm' && opinionLabel, formatConfidence(confidence)];
  const heading = listTitleBlocks(`${rank}. ${formatFindingTitle(finding)}`, context, options);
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
  const blocks = [
    ...listFixBlocks(plan.context, options).filter(({ name }) => !repeated.includes(name)),
    ...listOperationBlocks(plan.operations, options),
    ...[proposal, getRollbackId(proposal)].flatMap((id) =>
      listMeasurementBlocks(details.verifications?.[id], options, details.overview.done),
    ),
    ...(plan.request ? listAnswerBlocks(plan.request, commandPrefix, options) : []),
  ];
  return [joinBlocks(blocks)];
}

function describeAssignee({ assignee, acknowledged }: IncidentDetails['incident']): string[] {
  if (acknowledged === undefined) return assignee ? [assignee] : [];
  return [`${assignee ?? 'nobody'} (acknowledged${acknowledged.by === assignee ? '' : ` by ${acknowledged.by}`})`];
}
