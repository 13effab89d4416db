import type { Alert } from '../../../contracts/alerts/alert.ts';
import type { AlertQuery, AlertSeries } from '../../../contracts/alerts/query.ts';
import { type Instant, toInstant } from '../../../contracts/common/time.ts';
import { hasCluster } from '../../../contracts/diagnosis/cluster-state.ts';
import type { Diagnosis } from '../../../contracts/diagnosis/diagnosis.ts';
import type { CitedLine } from '../../../contracts/diagnosis/evidence.ts';
import type { Observation } from '../../../contracts/diagnosis/observation.ts';
import type { Citation } from '../../../contracts/knowledge/citation.ts';
import type { RecalledFix } from '../../../contracts/learning/user-fix.ts';
import type { Reasoning } from '../../../contracts/llm/reasoning.ts';
import { sanitizeLine, truncateText } from '../../../text/text.ts';
import { appendUnit, describeOnset, formatThreshold } from '../../../views/alerts/query.ts';
import { formatWithDiff } from '../../../views/diagnosis/evidence.ts';
import { formatWithResource, toQuote } from '../../../views/diagnosis/observation.ts';
import { describeAlert } from '../../../views/incidents/alert-description.ts';
import { formatPassage } from '../../../views/knowledge/passage.ts';
import { toTargetKey } from '../../evidence/format.ts';
import { findSeriesEnd, formatSeriesEnd } from '../../evidence/metrics/series-end.ts';
import { mayQuoteLogs } from '../../knowledge/log-documents.ts';
import { keepFirst } from '../../platform/common/keep-first.ts';
import { maskJson, maskPersonalData, maskText } from '../../platform/common/masking.ts';
import { describeCandidates } from '../fixes/candidates.ts';
import { listIncidentActions } from '../fixes/tool.ts';
import { describeOutputs, describePlans, type PlanHistory } from '../plan-history.ts';
import { logsWithheld, omitLogQuotes } from '../without-logs.ts';
import { fitSections, type Section, toSection, withShare } from './budget.ts';
import { describeAwsEvidence } from './reads/aws/resources.ts';
import { describeCluster, describeSignals } from './reads/cluster.ts';
import { limitRecord, type ToolContext, type ToolResult } from './reads/reader.ts';
import { describeReadScope, isLineInScope, isResourceInScope, type ReadScope } from './reads/scope.ts';
import { listSignals, MetricType } from './reads/signals.ts';
import { describeMcpServers } from './reads/sources/mcp.ts';
import { formatLabels } from './render.ts';
import { describeTeam, type TeamWords } from './team.ts';
import { describeUserFixes } from './user-fixes.ts';

/** What an incident adds to the cluster evidence. The CLI has only the alerts. */
export interface Background extends TeamWords {
  alerts?: readonly Alert[];
  alertQueries?: readonly AlertQuery[];
  userFixes?: readonly RecalledFix[];
  plans?: PlanHistory;
  knowledge?:
    | (Pick<Reasoning, 'page' | 'citations' | 'planCitations' | 'similarFixes' | 'solutions'> &
        Partial<Pick<Reasoning, 'notes'>>)
    | undefined;
}

/** The room for evidence in characters. With the instructions and tools, a first request has at most 7,000 tokens. */
export const maxEvidenceLength = 10_200;
const outputLength = 6000;
const maxAlertQueries = 2;

/**
 * Collects what an engineer would look at first, so that most incidents need no further read. The sections are in order of
 * relevance, and the later ones are left out if there is no room. What became of earlier plans is always included.
 */
export async function collectInitialObservations(context: ToolContext, background: Background): Promise<ToolResult[]> {
  const { subject, sendLogs } = context;
  const { scope, clusterState } = subject;
  const rules = describeDiagnosis(sendLogs ? subject.diagnosis : omitLogQuotes(subject.diagnosis), scope);
  const team = describeTeam(background);
  const knowledge = describeKnowledge(background, sendLogs);
  const symptoms = joinTexts(rules.main);
  const [cluster, servers] = await Promise.all([
    hasCluster(clusterState)
      ? describeCluster(context, background, { symptoms, notes: joinTexts([...team, ...knowledge.best]) })
      : undefined,
    describeMcpServers(context),
  ]);
  const queries = (background.alertQueries ?? []).slice(0, maxAlertQueries);
  const sections = [
    describeScope(context, background),
    ...describeAlerts(background),
    ...team,
    ...rules.main,
    ...toSection('context', 'candidate plans', describeCandidates(subject), { share: 1100, maxLength: 3000 }),
    ...(cluster?.activity ?? []),
    ...toSection('notice', 'further actions', listIncidentActions(subject, symptoms), { share: 700, width: 1200 }),
    ...queries.flatMap((query) => describeAlertQuery(query, clusterState.at)),
    ...knowledge.best,
    ...withShare(describeAwsEvidence(context), cluster ? 1500 : 7000),
    ...withShare(servers, 1000),
    ...(cluster?.essential ?? []),
    ...rules.gaps,
    ...withShare(describeUserFixes(background.userFixes ?? [], sendLogs), 700),
    ...(cluster?.further ?? []),
    ...knowledge.further,
    ...(cluster?.remote ?? []),
  ];
  const distinct = keepFirst(sections, (section) => (section.type === 'context' ? section.text : section.from));
  const fitted = fitSections(distinct.map(mask), maxEvidenceLength);
  return [...fitted, ...describeHistory(background, sendLogs).map(mask)];
}

/** The room for evidence in the first request for a question outside an incident. */
const maxTopicLength = 7000;

/** Collects the evidence for a question outside an incident: its overview, and what the rules saw. Tools read the rest. */
export async function collectTopicObservations(
  context: ToolContext,
  overview: readonly Section[],
): Promise<ToolResult[]> {
  const { subject, sendLogs } = context;
  const rules = describeDiagnosis(sendLogs ? subject.diagnosis : omitLogQuotes(subject.diagnosis), subject.scope);
  const signals = describeSignals(limitRecord(context));
  const sections = [
    describeScope(context, {}, 'question'),
    ...overview,
    ...rules.main,
    ...signals.abnormal,
    ...withShare(describeAwsEvidence(context), 3000),
    ...withShare(await describeMcpServers(context), 1000),
    ...rules.gaps,
    ...signals.available,
  ];
  return fitSections(sections.map(mask), maxTopicLength);
}

/** The diagnosis already tells users what could not be read for the first request. */
function mask<Result extends ToolResult>({ ...result }: Result): Result {
  delete result.gap;
  return { ...result, text: maskPersonalData(result.text) };
}

const joinTexts = (sections: readonly Section[]): string => sections.map(({ text }) => text).join('\n');

/** Says what the tools can read, and which of them have nothing, so that no request is spent on finding that out. */
function describeScope(context: ToolContext, { knowledge }: Background, topic = 'incident'): Section {
  const { subject, sendLogs, now, cluster, search } = context;
  const { scope, clusterState } = subject;
  const missing = MetricType.options.filter((type) => listSignals(clusterState, type).length === 0);
  const inCluster = [
    `Tools can read ${describeReadScope(scope)}.`,
    missing.length > 0 && `The tool metrics has no data of type ${missing.join(', ')}.`,
    cluster &&
      !cluster.readHistory &&
      !cluster.signals &&
      'No history is recorded, so the tool changes has nothing more.',
  ];
  const withoutDocuments = knowledge?.notes?.some(({ stage, level }) => stage === 'knowledge' && level === 'warning')
    ? 'The search for documents failed. The tool knowledge may work by now.'
    : 'No document matches the alert.';
  const sentences = [
    `The evidence was collected at ${clusterState.at}.`,
    now && `Tools read the state at ${now}.`,
    scope.workload && `The ${topic} is about ${scope.workload}.`,
    scope.namespace && `Its namespace is ${scope.namespace}.`,
    ...(hasCluster(clusterState) ? inCluster : []),
    search ? knowledge?.citations.length === 0 && withoutDocuments : 'There is no knowledge base.',
    !sendLogs && logsWithheld,
  ];
  const text = sentences.filter(Boolean).join(' ');
  return { type: 'notice', from: 'scope', text, share: text.length };
}

function describeAlerts({ alerts = [] }: Background): Section[] {
  const lines = alerts.map((alert) => {
    const { title, startedAt, labels } = alert;
    const { alertname: _title, ...others } = maskJson(labels);
    const parts = [`${title}${startedAt ? ` since ${startedAt}` : ''}`, formatLabels(others), describeAlert(alert)];
    return sanitizeLine(maskText(parts.filter(Boolean).join('; ')));
  });
  return toSection('context', 'alerts', lines, { share: 600 });
}

/** What a command printed is evidence as a log is, so a finding can rest on it. */
function describeHistory({ plans }: Background, sendLogs: boolean): ToolResult[] {
  if (plans === undefined) return [];
  return [
    ...describePlans(plans, sendLogs).map((plan): ToolResult => ({ type: 'context', ...plan })),
    ...describeOutputs(plans, sendLogs, outputLength).map((output): ToolResult => ({ type: 'cluster', ...output })),
  ];
}

/** A first screen can quote any part of a line, so the lines of a diagnosis are not cut as others are. */
const diagnosisWidth = 2200;
/** A first screen has the evidence of the first findings, and only names the others. */
const maxDetailedFindings = 3;

/** Gives the model the diagnosis from which every first screen is made. Only the walls between projects take something away. */
function describeDiagnosis(diagnosis: Diagnosis, scope: ReadScope): { main: Section[]; gaps: Section[] } {
  const { findings, observations = [], evidenceGaps, starting = [], missingSignals = [], idle } = diagnosis;
  const isVisible = (line: Pick<CitedLine, 'ref'>) => isLineInScope(scope, line);
  const renderEvidence = (evidence: readonly CitedLine[]) =>
    evidence.filter(isVisible).map((line) => `  ${line.from}: ${formatWithDiff(line).join('\n    ')}`);
  const described = findings.map(({ object, cause, confidence, evidence, affected, gaps = [] }) => {
    if (!isResourceInScope(scope, object)) return [`A dependency that cannot be read has a finding: ${cause.id}`];
    const others = affected.filter((target) => isResourceInScope(scope, target)).map(toTargetKey);
    return [
      `${toTargetKey(object)}: ${cause.title} (${cause.id}, confidence ${confidence})`,
      ...renderEvidence(evidence),
      ...(others.length > 0 ? [truncateText(`  affects ${others.join(', ')}`, 600)] : []),
      ...gaps.filter(isVisible).map(({ source, reason }) => `  incomplete: ${source}: ${reason}`),
    ];
  });
  const lines = [
    ...(idle ? [`${toTargetKey(idle.object)} seems to be healthy and idle`, ...renderEvidence([idle.evidence])] : []),
    ...described.slice(0, maxDetailedFindings).flat(),
  ];
  const further = described.slice(maxDetailedFindings);
  // That an error preceded a crash or the failure is more than a finding says about it.
  const isRepeated = (item: Observation) =>
    !(item.type === 'log' && (item.isBeforeCrash || item.age === 'usual')) &&
    lines.some((line) => line.includes(toQuote(item).message));
  const seen = [
    ...observations
      .filter((item) => isVisible(item) && isResourceInScope(scope, item.resource))
      .filter((item) => !isRepeated(item))
      .map(formatWithResource),
    ...starting.flatMap(({ object, message }) =>
      isResourceInScope(scope, object) ? `Still starting: ${message}` : [],
    ),
  ];
  const gaps = evidenceGaps
    .filter(isVisible)
    .flatMap((gap) => [`${gap.source}: ${gap.reason}`, ...renderEvidence(gap.observations ?? [])]);
  const limits = { maxLength: 4000, width: diagnosisWidth };
  const summaries = further.flatMap((finding) => finding.slice(0, 2));
  return {
    main: [
      ...toSection('cluster', 'rule-based diagnosis', lines, { ...limits, share: 2000 }),
      ...toSection('cluster', 'further findings of the rules', summaries, { share: 400 }),
      ...toSection('cluster', 'the collected evidence', seen, { ...limits, share: 1400 }),
    ],
    gaps: toSection('cluster', 'evidence gaps', [...missingSignals, ...gaps], { share: 500, maxLength: 2000 }),
  };
}

/** The page that the alert links to, or else the best passage, is `best`. */
function describeKnowledge({ knowledge }: Background, sendLogs: boolean): { best: Section[]; further: Section[] } {
  const { page, similarFixes = [], planCitations = {}, citations = [], solutions = [] } = knowledge ?? {};
  const isAllowed = (citation: Citation) => sendLogs || !mayQuoteLogs(citation);
  const found = [...Object.values(planCitations).flat(), ...citations];
  const passages = [...(page ? [page] : []), ...found.filter(({ document }) => document.id !== page?.document.id)];
  const [first, ...others] = keepFirst(passages.filter(isAllowed), ({ chunk }) => chunk);
  // An earlier incident often shares only its alert, and its first lines say what it was.
  const bestShare = first === page ? 1800 : first?.document.type === 'incident' ? 500 : 1000;
  const describe = (citation: Citation, label: string, share: number) => {
    const masked = { ...citation, title: maskText(citation.title), text: maskText(citation.text) };
    // A section that exceeds its share may lose its end, and with it the part that matched.
    const lines = formatPassage(masked, citation === first ? 2 * share : share).split(/\n+/);
    return toSection('context', `${label}: ${citation.document.title}`, lines, { share, width: share });
  };
  const outcomes = solutions.map(
    ({ cause, action, successes, uses }) => `${action} fixed ${cause} in ${successes} of ${uses} uses`,
  );
  const fixes = similarFixes.filter((fix) => isAllowed(fix) && fix.chunk !== first?.chunk).slice(0, 2);
  return {
    best: first ? describe(first, first.document.type, bestShare) : [],
    further: [
      ...toSection('context', 'knowledge graph', outcomes, { share: 300 }),
      ...fixes.flatMap((fix) => describe(fix, 'similar past fix', 600)),
      ...others.slice(0, 2).flatMap((passage) => describe(passage, passage.document.type, 600)),
    ],
  };
}

const maxSamples = 12;

/** Describes what an alert's own query returned. One that could not be run is among the evidence gaps. */
function describeAlertQuery({ title, result, gap }: AlertQuery, now: Instant): Section[] {
  const [measure] = result?.rule.measures ?? [];
  if (result === undefined || measure === undefined) return [];
  const { source, series, violation, omitted } = result;
  const lines = [
    `${source}: ${truncateText(measure.query, 500)}`,
    measure.threshold && `It alerts at ${appendUnit(formatThreshold(measure.threshold), result.unit)}.`,
    violation && describeOnset(violation),
    gap,
    ...series.map((item) => renderSeries(item, now)),
    omitted && `${omitted} more series are not shown.`,
  ].filter((line) => typeof line === 'string');
  // The sender of an alert can choose the query, so it is only context.
  return toSection('context', `query of the alert ${truncateText(title, 100)}`, lines, { share: 500 });
}

function renderSeries({ labels, values }: AlertSeries, now: Instant): string {
  const stride = Math.ceil(values.length / maxSamples);
  const samples = values
    .filter((_, index) => index === 0 || (values.length - 1 - index) % stride === 0)
    .map(([time, value]) => `${toInstant(time * 1000).slice(11, 19)}=${Number(value.toPrecision(3))}`);
  return `${JSON.stringify(labels)} ${samples.join(' ')}${formatSeriesEnd(findSeriesEnd(values, now))}`;
}
