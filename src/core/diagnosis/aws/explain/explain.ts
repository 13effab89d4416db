// Explains an alert on AWS resources by rules, by errors and signals, and by changes.

import type { AwsEvidence } from '../../../../contracts/aws/evidence.ts';
import { awsKinds, formatAwsRef } from '../../../../contracts/aws/resources.ts';
import { describeFieldDiff, formatFieldName, summarizeDiff } from '../../../../contracts/changes/change.ts';
import { likelySuspect } from '../../../../contracts/changes/suspect.ts';
import { copyAsJson } from '../../../../contracts/common/json.ts';
import { addSeconds, type Instant, secondsBetween } from '../../../../contracts/common/time.ts';
import type { AnalysisResult } from '../../../../contracts/diagnosis/diagnosis.ts';
import { type CitedLine, otherChangePrefix } from '../../../../contracts/diagnosis/evidence.ts';
import { foldName } from '../../../alerts/labels.ts';
import { formatHistory } from '../../../evidence/aws/metrics.ts';
import { type AwsView, formatEvent, getEarlierView } from '../../../evidence/aws/view.ts';
import type { Onset } from '../../../evidence/logs/rates.ts';
import { isJsonEqual } from '../../../platform/common/json.ts';
import type { AwsCause } from '../../causes/aws/define.ts';
import { awsCauses, awsCausesVersion } from '../../causes/aws/registry.ts';
import type { Cause } from '../../causes/cause.ts';
import { suspectChange } from '../../causes/changes/suspect-change.ts';
import { dependencyFailing, failureStartsHere } from '../../causes/requests/registry.ts';
import { addEvidence } from '../../hypothesis.ts';
import { listLinksTo, toAwsResource } from '../links.ts';
import { canBeUndone, type RankedChange, rankChanges } from './blame.ts';
import {
  type Component,
  describeSignals,
  estimateOnset,
  listNewErrors,
  listReachable,
  listSymptoms,
  observeResources,
  quoteErrors,
} from './components.ts';
import { findFailedCall, followFailure, formatAddress } from './follow.ts';

/** The findings, best first, and what was seen in case there is none. */
export interface AwsExplanation {
  analyses: AnalysisResult[];
  observations: CitedLine[];
}

interface Detected {
  rule: AwsCause;
  analysis: AnalysisResult;
}

/**
 * Explains the evidence. Each resource gets at most one finding of a rule.
 *
 * @param isInCluster - Set if a cluster was read too. Its own stages then follow the failure and blame changes.
 */
export function explainAws(
  evidence: AwsEvidence,
  views: readonly AwsView[],
  at: Instant,
  isInCluster: boolean,
): AwsExplanation {
  const components = observeResources(views);
  const onset = estimateOnset(components, evidence, at);
  const detections = new Map(components.map((component) => [component, runRules(component, onset)]));
  const getDetected = (component: Component) => detections.get(component)?.detected;
  const getRule = (component: Component) => {
    const rule = getDetected(component)?.rule;
    return rule && (rule.isSymptom ? 'symptom' : 'cause');
  };
  const trails = listStarts(components).map((start) => followFailure(start, getRule));
  const hasReason = (item: Component | undefined) =>
    item && (getRule(item) === 'cause' || listNewErrors(item).length > 0);
  const trail =
    trails.find((item) => hasReason(item.at(-1))) ?? trails.find(({ length }) => length > 1) ?? trails[0] ?? [];
  const source = trail.at(-1);
  const changes =
    source && !isInCluster ? rankChanges({ components, trail, onset, hasCause: getRule(source) === 'cause' }) : [];
  const context = [
    ...describeSignals([...new Set([...trail.toReversed(), ...components])]),
    ...describeAlarms(evidence),
  ];

  const general = isInCluster
    ? undefined
    : (explainByChange(trail, changes) ?? explainByErrors(trail, source && getRule(source)));
  const isUndone = general?.analyzer === suspectChange.id && changes.slice(0, 1).some(canBeUndone);
  const isExplained = general !== undefined || (source !== undefined && getRule(source) !== undefined);
  const isEffect = (component: Component, { rule }: Detected) =>
    trail.includes(component) &&
    (component === source
      ? general !== undefined && (isUndone || rule.fixes.length === 0)
      : isExplained && rule.isSymptom === true && rule.fixes.length === 0);
  const ranked = [...detections]
    .flatMap(([component, { detected }]) => (detected ? { component, ...detected } : []))
    .sort(
      (a, b) =>
        Number(b.component === source) - Number(a.component === source) ||
        b.analysis.confidence - a.analysis.confidence,
    );
  const { effects = [], causes = [] } = Object.groupBy(ranked, (item) =>
    isEffect(item.component, item) ? 'effects' : 'causes',
  );
  const [first, ...others] = [...(general ? [general] : []), ...causes.map(({ analysis }) => analysis)];
  const effectLines = effects.flatMap(({ analysis }) => analysis.evidence.slice(0, 1));
  const changeLines = changes.map((item) => describeChange(item));
  const suspects = changes.length > 0 && { suspects: changes.map(({ suspect }) => suspect) };
  return {
    analyses: [
      ...(first ? [addEvidence({ ...first, ...suspects }, [...effectLines, ...context, ...changeLines])] : []),
      ...others.map((analysis) => addEvidence(analysis, describeAlarms(evidence))),
    ],
    observations: [
      ...describeAlarms(evidence),
      ...[...detections.values()].flatMap(({ unrelated }) => unrelated),
      ...components.flatMap((item, index) => quoteErrors(item, item.errors.slice(0, index === 0 ? 3 : 1))).slice(0, 6),
      ...describeSignals(components),
      ...changeLines,
    ],
  };
}

/** Lists the subject, and the other inputs of its alarm, which nothing leads to. */
function listStarts(components: readonly Component[]): Component[] {
  const reached = new Set<Component>();
  return components.filter((component) => {
    const isCaller = reached.size > 0 && component.callees.some((callee) => reached.has(callee));
    if (reached.has(component) || isCaller) return false;
    for (const item of listReachable(component)) reached.add(item);
    return true;
  });
}

/** Describes the state and history of each alarm. */
export const describeAlarms = ({ alarms, alertedAt }: AwsEvidence): CitedLine[] =>
  alarms.map(({ name, state, condition, history }) => {
    const [previous, last] = history.slice(-2).map(({ at }) => at);
    // An alarm can fire on missing data, and its last values then look healthy.
    const hasStopped =
      previous && last && alertedAt && secondsBetween(last, alertedAt) >= 2 * secondsBetween(previous, last);
    return {
      from: `alarm ${name}`,
      message: `${state} (${condition}): ${formatHistory(history)}${hasStopped ? ', then no data' : ''}`,
    };
  });

/** Returns the first rule that applies to a resource, and says which others found a problem that was always there. */
function runRules(component: Component, onset: Onset): { detected?: Detected; unrelated: CitedLine[] } {
  const { view } = component;
  const label = formatAwsRef(view.ref);
  const unrelated: CitedLine[] = [];
  for (const rule of awsCauses) {
    const detection = rule.detect(view);
    if (detection === undefined) continue;
    if (!explainsAlert(rule, view, onset)) {
      unrelated.push({ from: label, message: `${rule.title}, but that does not explain this alarm` });
      continue;
    }
    const logs = view.logs.map(formatEvent);
    const lines = detection.evidence.map((message) => ({
      from: logs.includes(message) ? `logs of ${label}` : label,
      message,
    }));
    const errors = component.errors.filter(({ newest }) => !detection.evidence.includes(formatEvent(newest)));
    const evidence = [...lines, ...quoteErrors(component, errors.slice(0, 2))];
    const analysis = toAnalysis(
      component,
      { ...rule, version: awsCausesVersion },
      { ...detection, title: rule.title, evidence },
    );
    return { detected: { rule, analysis }, unrelated };
  }
  return { unrelated };
}

/** A level that was reached long before a failure explains only an alert on that level. */
function explainsAlert(rule: AwsCause, view: AwsView, { earliest }: Onset): boolean {
  const { ref, evidence } = view;
  // The state of a queue describes its consumers, whatever the alert is about.
  if (listLinksTo(evidence, ref).length > 0) return rule.failsClients === true || ref.kind === awsKinds.queue;
  // An alert that names no metric has its title here, and may be about any.
  const alerting = evidence.alertMetrics.filter((name) => !name.includes(' ')).map(foldName);
  const isAlerting = rule.levels?.some((level) => alerting.some((name) => name.includes(foldName(level))));
  return (
    isAlerting !== false ||
    alerting.length === 0 ||
    !rule.detect(getEarlierView(view, addSeconds(earliest, -leadSeconds)))
  );
}

/** A resource can be at its limit for this long before its clients notice. */
const leadSeconds = 600;

type Content = Pick<AnalysisResult, 'confidence' | 'evidence'> & {
  title: string;
  advice: string;
  facts?: AnalysisResult['facts'];
};

const toAnalysis = (
  { view }: Component,
  { id, version }: Pick<Cause, 'id' | 'version'>,
  { title, confidence, evidence, advice, facts = {} }: Content,
): AnalysisResult => ({
  analyzer: id,
  version,
  object: toAwsResource(view.evidence, view.ref),
  cause: { id, title },
  confidence,
  evidence,
  facts,
  recommendations: [{ id: 'escalate', message: advice }],
  failureStats: { restarts: 0, longestGapSeconds: 0 },
});

/** Quotes the best signs that a resource fails. */
function quoteFailure(component: Component): CitedLine[] {
  const errors = quoteErrors(component, listNewErrors(component).slice(0, 1));
  return [...errors, ...describeSignals([component]).slice(0, 2 - errors.length)];
}

function describeChange({ change, suspect, field, why }: RankedChange): CitedLine {
  const { at, notBefore, by, message } = change;
  const others = suspect.fields?.filter(({ path }) => !isJsonEqual(path, field?.path)) ?? [];
  const more = others.length > 0 ? `; ${summarizeDiff(others)}` : '';
  const [move] = field && change.published?.includes(field) ? (suspect.fields ?? []) : [];
  const rest = move ? `, and took effect when ${describeFieldDiff(move)}` : more;
  const what = field ? `${describeFieldDiff(field)}${rest}` : message;
  const when = notBefore ? `between ${notBefore.slice(0, 19)}Z and ${at.slice(0, 19)}Z` : `at ${at.slice(0, 19)}Z`;
  return {
    from: formatAwsRef(suspect.object),
    role: suspect.confidence < likelySuspect ? 'other-change' : 'suspect',
    message: `${suspect.confidence < likelySuspect ? otherChangePrefix : ''}${what} (${when}${by ? `, by ${by}` : ''}; ${why})`,
  };
}

function explainByChange(trail: readonly Component[], [best]: readonly RankedChange[]): AnalysisResult | undefined {
  const source = trail.at(-1);
  if (best === undefined || source === undefined || best.suspect.confidence < likelySuspect) return undefined;
  const { component, suspect, field } = best;
  const { name } = component.view.ref;
  // Time alone does not say which of several settings is at fault.
  const count = suspect.reason === 'onset' ? (suspect.fields?.length ?? 1) : 1;
  const setting = count > 1 ? `${count} settings` : field && formatFieldName(field.path);
  const changed = setting ? `${setting} of ${name}` : formatAwsRef(suspect.object);
  const failing = trail.filter((item) => item === source || listSymptoms(item).length > 0);
  return toAnalysis(component, suspectChange, {
    title: `A change to ${changed} probably caused the failure`,
    confidence: suspect.confidence,
    evidence: [
      describeChange(best),
      ...quoteFailure(source),
      ...trail.slice(0, -1).toReversed().flatMap(quoteFailure).slice(0, 2),
    ],
    advice: `Undo the change to ${changed}, or ask ${suspect.by ?? 'its author'} to correct it`,
    facts: { failing: failing.map(({ view }) => copyAsJson(toAwsResource(view.evidence, view.ref))) },
  });
}

/** Says where the failure starts, unless a rule has the cause there or only the alert's own signals show anything. */
function explainByErrors(
  trail: readonly Component[],
  rule: 'cause' | 'symptom' | undefined,
): AnalysisResult | undefined {
  const source = trail.at(-1);
  if (source === undefined || rule === 'cause') return undefined;
  const { name } = source.view.ref;
  const errors = listNewErrors(source);
  const hasMoved = trail.length > 1 && source.signals.some(({ isWorse }) => isWorse);
  if (errors.length === 0 && (rule !== undefined || !hasMoved)) return undefined;
  const relayed = trail.slice(0, -1).toReversed().flatMap(quoteFailure).slice(0, 2);
  const call = findFailedCall(source);
  const dependency = formatAddress(call?.match);
  if (call !== undefined && dependency !== undefined) {
    return toAnalysis(source, dependencyFailing, {
      title: `Calls from ${name} to ${dependency} fail`,
      confidence: 0.7,
      evidence: [...quoteErrors(source, [call.error]), ...describeSignals([source]).slice(0, 1), ...relayed],
      advice: `Check ${dependency}, and the network between it and ${name}`,
      facts: { dependency },
    });
  }
  return toAnalysis(source, failureStartsHere, {
    title: `${name} is failing for an unknown reason`,
    confidence: errors.length > 0 ? 0.55 : 0.45,
    evidence: [...quoteFailure(source), ...relayed, ...quoteErrors(source, errors.slice(1, 2))],
    advice: `Ask the owner of ${name} ${errors.length > 0 ? 'what this log line means' : 'why these metrics moved'}`,
  });
}
