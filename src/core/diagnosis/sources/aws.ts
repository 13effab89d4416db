import type { AwsEvidence } from '../../../contracts/aws/evidence.ts';
import { awsKinds } from '../../../contracts/aws/resources.ts';
import { addSeconds, secondsBetween } from '../../../contracts/common/time.ts';
import type { AnalysisResult } from '../../../contracts/diagnosis/diagnosis.ts';
import type { CitedLine } from '../../../contracts/diagnosis/evidence.ts';
import { appendUnit } from '../../../views/alerts/query.ts';
import { formatAwsRef } from '../../../views/aws/resources.ts';
import { foldName } from '../../alerts/labels.ts';
import { formatHistory } from '../../evidence/aws/metrics.ts';
import { findSeriesUnit } from '../../evidence/aws/units.ts';
import { type AwsView, formatEvent, getEarlierView } from '../../evidence/aws/view.ts';
import type { Onset } from '../../evidence/logs/rates.ts';
import { isAboutAws, listLinksTo, toAwsResource } from '../aws/links.ts';
import type { AwsCause } from '../causes/aws/define.ts';
import { awsCauses, awsCausesVersion } from '../causes/aws/registry.ts';
import { confidences } from '../causes/confidence.ts';
import type { RuleResult } from '../graph/component.ts';

/** Returns the result of the first rule that applies to a resource and that can explain its alert. */
export function detectAwsCause(view: AwsView, onset: Onset): RuleResult | undefined {
  const label = formatAwsRef(view.ref);
  const logs = [...view.logs, ...(view.lastLines ?? [])].map(formatEvent);
  for (const rule of awsCauses) {
    const detection = rule.detect(view);
    if (detection === undefined || !explainsAlert(rule, view, onset)) continue;
    const { confidence, evidence, note, summary = rule.summary, facts, advice, outlastsCause } = detection;
    const analysis: AnalysisResult = {
      analyzer: rule.id,
      version: awsCausesVersion,
      object: toAwsResource(view.evidence, view.ref),
      cause: { id: rule.id, title: `${view.ref.name} ${summary}` },
      confidence: confidences[confidence],
      evidence: evidence.map((message, index) => ({
        from: logs.includes(message) ? `logs of ${label}` : label,
        message,
        ...(note && index === 0 && { note }),
      })),
      facts,
      recommendations: [{ id: 'escalate', message: advice }],
      failureStats: { restarts: 0, longestGapSeconds: 0 },
    };
    return { analysis, category: rule.isSymptom ? 'symptom' : 'cause', outlastsCause };
  }
  return undefined;
}

/** Describes the problems that rules find but that are not taken for the cause, and what speaks against each, if anything. */
export function listEarlierProblems(view: AwsView, onset: Onset): string[] {
  const matching = awsCauses.filter((rule) => rule.detect(view));
  if (matching.some((rule) => explainsAlert(rule, view, onset))) return [];
  return matching.map((rule) =>
    rule.levels && precedesFailure(rule, view, onset)
      ? `${rule.title}, but that was already so before the failure began`
      : `${rule.title}, and it is not known whether that causes the failure`,
  );
}

/** A level that was reached long before a failure explains only an alert on that level. */
function explainsAlert(rule: AwsCause, view: AwsView, onset: Onset): boolean {
  const { ref, evidence } = view;
  // The state of a queue describes its consumers, whatever the alert is about.
  if (!isAboutAws(evidence) && listLinksTo(evidence, ref).length > 0)
    return rule.failsClients === true || ref.kind === awsKinds.queue;
  // An alert that names no metric has its title here, and may be about any.
  const alerting = evidence.alertMetrics.filter((name) => !name.includes(' ')).map(foldName);
  const isAlerting = rule.levels?.some((level) => alerting.some((name) => name.includes(foldName(level))));
  return isAlerting !== false || alerting.length === 0 || !precedesFailure(rule, view, onset);
}

/** A resource can be at its limit for this long before its clients notice. */
const leadSeconds = 600;

const precedesFailure = (rule: AwsCause, view: AwsView, { earliest }: Onset): boolean =>
  Boolean(rule.detect(getEarlierView(view, addSeconds(earliest, -leadSeconds))));

/** Describes the state and history of each alarm. */
export const describeAlarms = (evidence: AwsEvidence): CitedLine[] =>
  evidence.alarms.map((alarm) => {
    const { alertedAt } = evidence;
    const { name, state, condition, history } = alarm;
    const unit = findSeriesUnit(evidence, alarm);
    const [previous, last] = history.slice(-2).map(({ at }) => at);
    // An alarm can fire on missing data, and its last values then look healthy.
    const hasStopped =
      previous && last && alertedAt && secondsBetween(last, alertedAt) >= 2 * secondsBetween(previous, last);
    return {
      from: `alarm ${name}`,
      message: `${state} (${appendUnit(condition, unit)}): ${formatHistory(history)}${hasStopped ? ', then no data' : ''}`,
    };
  });
