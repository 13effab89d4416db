import type { Alert } from '../../../contracts/alerts/alert.ts';
import {
  type AlertQuery,
  type AlertSeries,
  appendUnit,
  describeOnset,
  formatThreshold,
} from '../../../contracts/alerts/query.ts';
import type { Change } from '../../../contracts/changes/change.ts';
import { formatCommitRange } from '../../../contracts/changes/commits.ts';
import { truncateText } from '../../../contracts/common/text.ts';
import { type Instant, toInstant } from '../../../contracts/common/time.ts';
import { type ClusterStateRecord, hasCluster } from '../../../contracts/diagnosis/cluster-state.ts';
import type { Diagnosis } from '../../../contracts/diagnosis/diagnosis.ts';
import { type CitedLine, formatWithDiff } from '../../../contracts/diagnosis/evidence.ts';
import { formatWithResource } from '../../../contracts/diagnosis/observation.ts';
import type { Citation } from '../../../contracts/knowledge/citation.ts';
import type { Kind, KubeObject } from '../../../contracts/kubernetes/core.ts';
import type { RecalledFix } from '../../../contracts/learning/user-fix.ts';
import type { Reasoning } from '../../../contracts/llm/reasoning.ts';
import { addsText } from '../../diagnosis/changes/added-text.ts';
import { hasEffect } from '../../diagnosis/changes/field-weight.ts';
import { listSelectedLabels } from '../../evidence/cluster/network/selected-labels.ts';
import { getRecentTermination, isReady, listContainers } from '../../evidence/cluster/pods/pod-state.ts';
import { groupWarnings } from '../../evidence/cluster/pods/warnings.ts';
import { longRunningKinds } from '../../evidence/cluster/workloads/kinds.ts';
import { toObjectKey, toTargetKey } from '../../evidence/format.ts';
import { findSeriesEnd, formatSeriesEnd } from '../../evidence/metrics/series-end.ts';
import { createClusterState } from '../../evidence/state/cluster-state.ts';
import { parsePods } from '../../evidence/state/parse.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { mayQuoteLogs } from '../../knowledge/log-documents.ts';
import { maskJson, maskPersonalData, maskText } from '../../platform/common/masking.ts';
import { describeCandidates } from '../fixes/candidates.ts';
import { describeOutputs, describePlans, type PlanHistory } from '../plan-history.ts';
import { logsWithheld, omitLogQuotes } from '../without-logs.ts';
import { describeAddresses } from './reads/addresses.ts';
import { describeAwsEvidence } from './reads/aws/resources.ts';
import { renderChanges, sortByTime } from './reads/changes.ts';
import { describeDatabases } from './reads/databases.ts';
import { describeFocus, type Focus, findFocus } from './reads/focus.ts';
import {
  createScopedReader,
  limitRecord,
  listFocusNamespaces,
  type ToolContext,
  type ToolResult,
} from './reads/reader.ts';
import { describeReadScope, isInReadScope, isResourceInScope, type ReadScope } from './reads/scope.ts';
import { MetricType, renderSignals } from './reads/signals.ts';
import { describeMcpServers } from './reads/sources/mcp.ts';
import { joinLines, renderEvents, renderPods, renderReplicas } from './render.ts';
import { describeUserFixes } from './user-fixes.ts';

/** What an incident adds to the cluster evidence. The CLI has only the alerts. */
export interface Background {
  alerts?: readonly Alert[];
  alertQueries?: readonly AlertQuery[];
  /** What a user thinks is the cause. */
  hint?: string | undefined;
  userFixes?: readonly RecalledFix[];
  plans?: PlanHistory;
  knowledge?: Pick<Reasoning, 'citations' | 'planCitations' | 'similarFixes' | 'solutions'> | undefined;
}

/** The size limit of the overview in characters, about 8,000 tokens. The tools return more. */
const maxOverviewLength = 24_000;
const passageLength = 1000;
const outputLength = 6000;

/**
 * Collects what an engineer would look at first, so that most incidents need few further reads. The symptoms come first.
 * The logs and spec of the alerting workload are always included. Other objects and logs follow in order of relevance, as far as they fit.
 */
export async function collectInitialObservations(context: ToolContext, background: Background): Promise<ToolResult[]> {
  const { subject, sendLogs } = context;
  const { scope, clusterState, diagnosis } = subject;
  const record = limitRecord(context);
  const opening = [
    describeScope(context),
    ...describeAlerts(background),
    ...toOverview('context', "a user's hint", background.hint ? [background.hint] : [], 600),
    ...describeHistory(background, sendLogs),
    ...(background.alertQueries ?? []).flatMap((query) => describeAlertQuery(query, clusterState.at)),
    ...(await describeMcpServers(context)),
  ];
  const findings = [
    ...describeDiagnosis(sendLogs ? diagnosis : omitLogQuotes(diagnosis), scope),
    ...describeCandidates(subject),
  ];
  const knowledge = [
    ...describeUserFixes(background.userFixes ?? [], sendLogs),
    ...describeKnowledge(background, sendLogs),
  ];
  const inAws = describeAwsEvidence(context);
  if (!hasCluster(clusterState)) return [...opening, ...findings, ...inAws, ...knowledge].map(mask);

  const cluster = createClusterState(record);
  const [onset = cluster.at] = (background.alerts ?? []).flatMap(({ startedAt }) => startedAt ?? []).sort();
  const focus = findFocus(cluster, subject, onset);
  const reader = createScopedReader(context);
  const results = [
    ...opening,
    ...describeSignals(record),
    ...describeAddresses(
      context,
      cluster,
      focus.workloads.map(({ object }) => object),
    ),
    ...findings,
    ...inAws,
    ...(await describeDatabases(reader, cluster)),
    ...describeCluster(cluster, listFocusNamespaces(subject), focus),
    ...describeCommits(record, scope),
  ];
  const { required, ranked } = await describeFocus(reader, cluster, focus);
  results.push(...required);
  const measure = ({ from, text }: ToolResult) => from.length + text.length;
  let room = [...results, ...knowledge].reduce((left, result) => left - measure(result), maxOverviewLength);
  for (const result of ranked) {
    if (measure(result) > room || results.some(({ from }) => from === result.from)) continue;
    room -= measure(result);
    results.push(result);
  }
  return [...results, ...knowledge].map(mask);
}

/** The diagnosis already tells users what could not be read for the overview. */
const mask = ({ gap: _, ...result }: ToolResult): ToolResult => ({ ...result, text: maskPersonalData(result.text) });

const toOverview = (
  type: ToolResult['type'],
  from: string,
  lines: readonly string[],
  maxLength: number,
  width?: number,
): ToolResult[] => (lines.length === 0 ? [] : [{ type, from, text: joinLines(lines, maxLength, width) }]);

function describeScope({ subject: { scope, clusterState }, sendLogs, now }: ToolContext): ToolResult {
  const sentences = [
    `The evidence was collected at ${clusterState.at}.`,
    now && `Tools read the state at ${now}.`,
    scope.workload && `The incident is about ${scope.workload}.`,
    scope.namespace && `Its namespace is ${scope.namespace}.`,
    hasCluster(clusterState) && `Tools can read ${describeReadScope(scope)}.`,
    !sendLogs && logsWithheld,
  ];
  return { type: 'notice', from: 'scope', text: sentences.filter(Boolean).join(' ') };
}

const describeAlerts = ({ alerts = [] }: Background): ToolResult[] =>
  toOverview(
    'context',
    'alerts',
    alerts.map(({ title, startedAt, description, labels }) =>
      JSON.stringify(maskJson({ title, startedAt, description, labels })),
    ),
    1500,
  );

/** What a command printed is evidence as a log is, so a finding can rest on it. */
function describeHistory({ plans }: Background, sendLogs: boolean): ToolResult[] {
  if (plans === undefined) return [];
  return [
    ...describePlans(plans, sendLogs).map((plan): ToolResult => ({ type: 'context', ...plan })),
    ...describeOutputs(plans, sendLogs, outputLength).map((output): ToolResult => ({ type: 'cluster', ...output })),
  ];
}

/** Anyone who can commit writes these lines, so they are only context. */
const describeCommits = ({ commits = [] }: ClusterStateRecord, scope: ReadScope): ToolResult[] =>
  commits
    .filter(({ workload }) => isResourceInScope(scope, workload))
    .flatMap((range) => {
      const from = `commits of ${toTargetKey(range.workload)} in ${range.repository}`;
      return toOverview('context', from, formatCommitRange(range), 1200);
    })
    .slice(0, 3);

function describeSignals({ reads, at }: ClusterStateRecord): ToolResult[] {
  const available = new Set<string>();
  const abnormal = MetricType.options.flatMap((type) => {
    const results = reads.flatMap(({ result }) => (result.is === type && result.items.length > 0 ? result : []));
    for (const result of results)
      available.add(result.is === 'metrics' ? [...new Set(result.items.map(({ name }) => name))].join(', ') : type);
    const lines = new Set(results.flatMap((result) => renderSignals(result, at).abnormal));
    const from = { metrics: 'abnormal metrics', calls: 'failing calls', checks: 'failed checks' }[type];
    return toOverview('cluster', from, [...lines], type === 'metrics' ? 1500 : 800);
  });
  return [
    ...abnormal,
    ...toOverview('notice', 'available to the metrics tool', available.size > 0 ? [...available] : ['nothing'], 700),
  ];
}

/** A first screen can quote any part of a line, so the lines of a diagnosis are not cut as others are. */
const diagnosisWidth = 2200;
/** A first screen has the evidence of the first findings, and only names the others. */
const maxDetailedFindings = 3;

/**
 * Gives the model the diagnosis from which every first screen is made. Only the walls between projects take something
 * away. The limits are far above what a screen has room for.
 */
function describeDiagnosis(diagnosis: Diagnosis, scope: ReadScope): ToolResult[] {
  const { findings, observations = [], evidenceGaps, starting = [], missingSignals = [], idle } = diagnosis;
  const isVisible = ({ ref }: Pick<CitedLine, 'ref'>) =>
    ref === undefined || ref.type === 'file' || ref.namespace === undefined || isInReadScope(scope, ref.namespace);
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
  const seen = [
    ...observations
      .filter((item) => isVisible(item) && isResourceInScope(scope, item.resource))
      .map(formatWithResource),
    ...starting.flatMap(({ object, message }) =>
      isResourceInScope(scope, object) ? `Still starting: ${message}` : [],
    ),
  ];
  // Users see the label of a result above a quote from it, so a hint for the model belongs in the text.
  const ranked = seen.length > 0 ? ['What was seen, most important first:', ...seen] : [];
  const gaps = evidenceGaps
    .filter(isVisible)
    .flatMap((gap) => [`${gap.source}: ${gap.reason}`, ...renderEvidence(gap.observations ?? [])]);
  return [
    ...toOverview('cluster', 'rule-based diagnosis', lines, 10_000, diagnosisWidth),
    ...toOverview(
      'cluster',
      'further findings of the rules',
      further.flatMap((finding) => finding.slice(0, 2)),
      2000,
    ),
    ...toOverview('cluster', 'the collected evidence', ranked, 10_000, diagnosisWidth),
    ...toOverview('cluster', 'evidence gaps', [...missingSignals, ...gaps], 3000),
  ];
}

function describeCluster(
  cluster: ClusterState,
  namespaces: readonly (string | undefined)[],
  focus: Focus,
): ToolResult[] {
  const list = (kind: Kind) =>
    namespaces.flatMap((namespace) => {
      const result = cluster.list(kind, namespace);
      return result.is === 'found' ? result.objects : [];
    });
  const pods = parsePods(list('Pod')).valid;
  const troubled = pods.filter(
    (pod) =>
      pod.status?.phase !== 'Succeeded' &&
      (!isReady(pod) || listContainers(pod).some(({ status }) => getRecentTermination(status, cluster.at))),
  );
  const names = focus.workloads.map(({ object }) => object.metadata.name);
  const isInFocus = ({ metadata: { name } }: KubeObject) => names.some((prefix) => name.startsWith(prefix));
  /** Formats the objects in focus first, because a large cluster has unrelated failures. */
  const render = (objects: readonly KubeObject[], format: (part: KubeObject[]) => string[]) => [
    ...format(objects.filter(isInFocus)),
    ...format(objects.filter((object) => !isInFocus(object))),
  ];
  const renderWarnings = (events: KubeObject[]) => renderEvents(events, namespaces[0]);
  const healthy = pods.length > 0 ? [`${pods.length - troubled.length} of ${pods.length} pods are healthy`] : [];
  const { current, earlier, old } = groupWarnings(cluster, list('Event'), troubled, isInFocus);
  const omitted = old.length > 0 ? [`${old.length} about pods that are healthy or gone. Use the events tool.`] : [];
  return [
    ...toOverview('cluster', 'recent changes', describeChanges(cluster, namespaces, focus), 2000),
    ...toOverview(
      'cluster',
      'running Jobs and recent starts',
      focus.newcomers.map(({ description }) => description),
      1000,
    ),
    ...toOverview('cluster', 'workload status', renderReplicas(longRunningKinds.flatMap(list)), 1200),
    ...toOverview('cluster', 'pod status', [...healthy, ...render(troubled, renderPods)], 1200),
    ...toOverview('cluster', 'warning events', render(current, renderWarnings), 1500),
    ...toOverview('cluster', 'warnings about pods that are healthy or gone', render(earlier, renderWarnings), 700),
    ...toOverview('notice', 'older warnings', omitted, 100),
  ];
}

/** Lists the edits and deletions of the objects in focus first, and changes without an effect, such as a label, last. */
function describeChanges(cluster: ClusterState, namespaces: readonly (string | undefined)[], focus: Focus): string[] {
  const results = namespaces.map((namespace) => cluster.signals('changes', namespace));
  const [incomplete] = results.flatMap((result) =>
    result.is === 'absent' ? [] : ((result.is === 'found' ? result.incomplete : result.reason) ?? []),
  );
  const changes = sortByTime(results.flatMap((result) => (result.is === 'found' ? result.items : [])));
  const keys = new Set([...focus.path.keys(), ...focus.configuration.map(toObjectKey)]);
  const isNear = ({ object, type, diff = [] }: Change) =>
    type !== 'created' && (keys.has(toTargetKey(object)) || (object.kind === 'Namespace' && diff.some(addsText)));
  // Inferred changes include the creation of everything in a new cluster.
  const shown = changes.filter(({ type, message, object }) => type || message !== 'created' || object.namespace);
  const isEffective = ({ object, diff = [] }: Change) =>
    diff.length === 0 ||
    // An annotation in words can say why another change was made.
    diff.some(addsText) ||
    diff.some((field) => hasEffect(field, object.kind, listSelectedLabels(cluster, object.namespace)));
  const {
    near = [],
    other = [],
    inert = [],
  } = Object.groupBy(shown, (change) => (isEffective(change) ? (isNear(change) ? 'near' : 'other') : 'inert'));
  return renderChanges([...near, ...other, ...inert], incomplete);
}

function describeKnowledge({ knowledge }: Background, sendLogs: boolean): ToolResult[] {
  if (knowledge === undefined) return [];
  const isAllowed = (citation: Citation) => sendLogs || !mayQuoteLogs(citation);
  const fixes = knowledge.similarFixes.filter(isAllowed).slice(0, 2);
  const passages = [...Object.values(knowledge.planCitations).flat(), ...knowledge.citations].filter(isAllowed);
  const unique = new Map([...fixes, ...passages].map((citation) => [citation.chunk, citation]));
  return [
    ...[...unique.values()].slice(0, 4).map(
      ({ document, text }, index): ToolResult => ({
        type: 'context',
        from: `${index < fixes.length ? 'similar past fix' : document.type}: ${document.title}`,
        text: truncateText(maskText(text), passageLength),
      }),
    ),
    ...toOverview(
      'context',
      'knowledge graph',
      knowledge.solutions.map(
        ({ cause, action, successes, uses }) => `${action} fixed ${cause} in ${successes} of ${uses} uses`,
      ),
      800,
    ),
  ];
}

const maxSamples = 12;
const maxLength = 1600;

/** Describes what an alert's own query returned. One that could not be run is among the evidence gaps. */
function describeAlertQuery({ title, result, gap }: AlertQuery, now: Instant): ToolResult[] {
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
  return [
    { type: 'context', from: `query of the alert ${truncateText(title, 100)}`, text: joinLines(lines, maxLength) },
  ];
}

function renderSeries({ labels, values }: AlertSeries, now: Instant): string {
  const stride = Math.ceil(values.length / maxSamples);
  const samples = values
    .filter((_, index) => index === 0 || (values.length - 1 - index) % stride === 0)
    .map(([time, value]) => `${toInstant(time * 1000).slice(11, 19)}=${Number(value.toPrecision(3))}`);
  return `${JSON.stringify(labels)} ${samples.join(' ')}${formatSeriesEnd(findSeriesEnd(values, now))}`;
}
