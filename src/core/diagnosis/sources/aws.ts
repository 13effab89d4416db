import type { AwsEvidence, AwsLink } from '../../../contracts/aws/evidence.ts';
import { alarmKind, awsKinds, formatAwsRef } from '../../../contracts/aws/resources.ts';
import { listBlamed, listParts } from '../../../contracts/changes/suspect.ts';
import { isAwsResource } from '../../../contracts/common/resource.ts';
import { type ClusterStateRecord, hasCluster } from '../../../contracts/diagnosis/cluster-state.ts';
import type { AnalysisResult } from '../../../contracts/diagnosis/diagnosis.ts';
import { formatHistory } from '../../evidence/aws/metrics.ts';
import { type AwsView, findAwsView, formatEvent, listAlarmResources } from '../../evidence/aws/view.ts';
import { toTargetKey } from '../../evidence/format.ts';
import { listEntries, listLinksTo, toAwsResource } from '../aws/links.ts';
import { describeDominantErrors, describeMovedMetrics } from '../aws/observations.ts';
import type { AwsCause, AwsDetection } from '../causes/aws/define.ts';
import { awsCauses, awsCausesVersion } from '../causes/aws/registry.ts';
import { suspectChange } from '../causes/changes/suspect-change.ts';
import { yieldsToChange } from '../causes/derive.ts';
import { isSymptom } from '../causes/registry.ts';
import { type Hypothesis, listOtherTargets, type SourceResult } from '../hypothesis.ts';

/** The confidence in a fault of a dependency that no error of its clients points to. */
const unconfirmedConfidence = { ongoing: 0.6, past: 0.4 };

/** Runs the rules on every AWS resource that was read. Each resource gets at most one hypothesis. */
export function analyzeAws(aws: AwsEvidence, record: ClusterStateRecord): SourceResult {
  const views = aws.resources.flatMap(({ ref }) => findAwsView({ aws, at: record.at }, toAwsResource(aws, ref)) ?? []);
  const detected: Hypothesis[] = [];
  const unrelated: AnalysisResult['evidence'] = [];
  for (const view of views)
    for (const rule of awsCauses) {
      const detection = rule.detect(view);
      if (detection === undefined) continue;
      if (explainsAlert(rule, view)) {
        const affected = view === views[0] || hasCluster(record) ? [] : [aws.subject];
        detected.push({ analysis: toAnalysis(rule, detection, view), affected });
        break;
      }
      unrelated.push({ from: formatAwsRef(view.ref), message: `${rule.title}, but that does not explain this alarm` });
    }
  const hypotheses = detected
    .filter(({ analysis }) => !detected.some((other) => isCausedBy(aws, analysis, other.analysis)))
    .sort((a, b) => b.analysis.confidence - a.analysis.confidence)
    .flatMap((hypothesis) => relateToCluster(aws, hypothesis) ?? []);
  if (hasCluster(record) || detected.length > 0 || views.length + aws.alarms.length === 0)
    return { hypotheses, evidenceGaps: aws.gaps };
  // The rules cover only common causes, so finding none does not show that the resource is healthy.
  const unexplained = {
    source: formatAwsRef(aws.subject),
    reason: 'no rule explains the alert',
    observations: [
      ...describeAlarms(aws),
      ...unrelated,
      ...describeDominantErrors(views),
      ...describeMovedMetrics(views),
      ...views.slice(0, 1).flatMap(describeChanges),
    ],
  };
  return { hypotheses, evidenceGaps: views.length > 0 ? [unexplained, ...aws.gaps] : [...aws.gaps, unexplained] };
}

/**
 * Says what a fault means for the objects that lead to its resource. A data store explains the clients whose errors
 * point to it, so that no release is rolled back for it. For any other linked object, the fault is unconfirmed.
 */
function relateToCluster(aws: AwsEvidence, hypothesis: Hypothesis): Hypothesis | undefined {
  const { analysis } = hypothesis;
  const { object, cause, evidence, facts } = analysis;
  const entries = listEntries(aws);
  const all = listLinksTo(aws, object);
  if (all.length === 0) {
    const isEntry = entries.some(({ resource }) => formatAwsRef(resource) === formatAwsRef(object));
    return isEntry ? { ...hypothesis, isLastResort: true } : hypothesis;
  }
  // A restart that is over, or a backlog, is no fault of clients that work.
  const isMinor = 'at' in facts || object.kind === awsKinds.queue;
  const links = all.filter(({ isFailing }) => isFailing || !isMinor || entries.length > 0);
  if (links.length === 0) return undefined;
  // A backlog is an effect of a failing consumer, and a lost node has fixes of its own.
  const isDataStore = links[0]?.role === 'dependency' && object.kind !== awsKinds.queue;
  const { blaming = [], others = [] } = Object.groupBy(links, ({ error }) =>
    isDataStore && error !== undefined ? 'blaming' : 'others',
  );
  const ordered = [...blaming, ...others];
  const lines = ordered.slice(0, 2).flatMap(({ error, proof }) => [error ?? [], proof].flat());
  const limit = blaming.length > 0 ? 1 : unconfirmedConfidence['at' in facts ? 'past' : 'ongoing'];
  const own = evidence.filter(({ from }) => from === formatAwsRef(object)).slice(0, 2);
  return {
    analysis: {
      ...analysis,
      confidence: Math.min(analysis.confidence, limit),
      evidence: [...evidence.slice(0, 1), ...lines, ...evidence.slice(1)],
    },
    affected: listOtherTargets(
      ordered.map((link) => link.object),
      object,
    ),
    ...(blaming.length > 0 && { urgency: 'outage' }),
    explains: (other) => blaming.some((link) => isEffect(other, analysis, link)),
    unconfirmed: {
      objects: others.map((link) => link.object),
      note: {
        from: formatAwsRef(object),
        message: `${cause.title}: ${own.map(({ message }) => message).join('; ') || 'see its logs'}`,
      },
      isBetterCause: ({ analysis: other }) =>
        !isAwsResource(other.object) && (!isDataStore || !yieldsToChange(other) || listBlamed(other).length > 0),
    },
  };
}

/** Whether a hypothesis in the cluster only shows that a client fails because of a data store. */
function isEffect({ analysis, affected }: Hypothesis, { facts }: AnalysisResult, link: AwsLink): boolean {
  const { analyzer, object } = analysis;
  const suspects = listBlamed(analysis);
  const isChange = analyzer === suspectChange.id;
  if (![object, ...(isChange ? affected : [])].some((item) => toTargetKey(item) === toTargetKey(link.object)))
    return false;
  // A change that pointed the client to this server is the cause.
  const fields = suspects.flatMap(listParts).flatMap(({ fields = [] }) => fields);
  const namesServer = (value: unknown) => JSON.stringify(value ?? '').includes(`${link.resource.name}.`);
  if (fields.some(({ before, after }) => namesServer(after) && !namesServer(before))) return false;
  const { at: interruptedAt } = facts;
  if (typeof interruptedAt !== 'string') return true;
  // The server is back, so a later change or a specific cause is the better explanation.
  if (suspects.some(({ at = '' }) => at > interruptedAt)) return false;
  return isChange || isSymptom(analysis) || 'dependency' in analysis.facts;
}

/** A resource that a composite alarm leads to is judged by the metrics of its own child alarms. */
function explainsAlert(rule: AwsCause, { ref, evidence }: AwsView): boolean {
  // The state of a queue describes its consumers, whatever the alert is about.
  if (listLinksTo(evidence, ref).length > 0) return rule.failsClients === true || ref.kind === awsKinds.queue;
  const children = evidence.subject.kind === alarmKind ? evidence.alarms : [];
  const own = children.filter((alarm) => listAlarmResources(alarm).map(formatAwsRef).includes(formatAwsRef(ref)));
  const metrics = own.length > 0 ? own.flatMap(({ metricNames }) => metricNames) : evidence.alertMetrics;
  return metrics.length === 0 || metrics.some((metric) => rule.explains.test(metric));
}

/** A failing target group is only a symptom if the service behind it has a cause that is at least as certain. */
function isCausedBy({ resources }: AwsEvidence, symptom: AnalysisResult, cause: AnalysisResult): boolean {
  if (cause.object.kind !== awsKinds.service || cause.confidence < symptom.confidence) return false;
  const service = resources.find(({ ref }) => formatAwsRef(ref) === formatAwsRef(cause.object));
  return service?.related.map(formatAwsRef).includes(formatAwsRef(symptom.object)) ?? false;
}

function toAnalysis(
  { id, title }: AwsCause,
  detection: AwsDetection & Pick<AnalysisResult, 'facts'>,
  view: AwsView,
): AnalysisResult {
  const label = formatAwsRef(view.ref);
  const logs = view.logs.map(formatEvent);
  return {
    analyzer: id,
    version: awsCausesVersion,
    object: toAwsResource(view.evidence, view.ref),
    cause: { id, title },
    confidence: detection.confidence,
    evidence: [
      ...detection.evidence.map((message) => ({ from: logs.includes(message) ? `logs of ${label}` : label, message })),
      ...describeAlarms(view.evidence),
      ...[...describeChanges(view), ...describeLogs(view)].filter(
        ({ message }) => !detection.evidence.includes(message),
      ),
    ],
    facts: detection.facts,
    recommendations: [{ id: 'escalate', message: detection.advice }],
    failureStats: { restarts: 0, longestGapSeconds: 0 },
  };
}

/** Describes the state and history of each alarm. */
export const describeAlarms = ({ alarms }: AwsEvidence): AnalysisResult['evidence'] =>
  alarms.map(({ name, state, condition, history }) => ({
    from: `alarm ${name}`,
    message: `${state} (${condition}): ${formatHistory(history)}`,
  }));

const describeChanges = ({ changes }: AwsView): AnalysisResult['evidence'] =>
  changes.slice(0, 2).map((event) => ({ from: 'CloudTrail', message: formatEvent(event) }));

const describeLogs = ({ ref, logs }: AwsView): AnalysisResult['evidence'] =>
  logs.slice(0, 2).map((event) => ({
    from: `logs of ${formatAwsRef(ref)}`,
    ref: { type: 'log' as const, kind: ref.kind, name: ref.name },
    message: formatEvent(event),
  }));
