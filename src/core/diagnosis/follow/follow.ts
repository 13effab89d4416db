import type { AnalysisResult } from '../../../contracts/diagnosis/diagnosis.ts';
import { toCitedLine } from '../../../contracts/diagnosis/provenance.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import { toTarget } from '../../evidence/finding.ts';
import { toObjectKey, toTargetKey } from '../../evidence/format.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { omitUndefined } from '../causes/cause.ts';
import { yieldsToChange } from '../causes/derive.ts';
import { getCause, isSymptom } from '../causes/registry.ts';
import { type Hypothesis, isWeak, listOtherTargets } from '../hypothesis.ts';
import { absorb } from '../merge.ts';
import { type Alerting, isLinked } from '../symptoms.ts';
import { type Component, observePath } from './components.ts';
import { explainByNewClient } from './explanations/blocking-client.ts';
import type { Explainer, Explanation } from './explanations/explanation.ts';
import { explainByExternalDependency } from './explanations/external-dependency.ts';
import { explainOverload } from './explanations/overload.ts';
import { describeSource } from './explanations/own-errors.ts';
import { explainRefusedLogin } from './explanations/refused-login.ts';
import { explainBySilence } from './explanations/silent-dependency.ts';
import { followTrail, type Trail } from './trail.ts';

/** The first that applies is taken: what an error states, then what started or rose at the onset, then what stopped. */
const explainers: readonly Explainer[] = [
  explainRefusedLogin,
  explainByExternalDependency,
  explainByNewClient,
  explainOverload,
  explainBySilence,
];

/**
 * Follows the errors and signals behind firing alerts to the workload where they start, and asks why they do. The
 * answer replaces the hypotheses that only show the failure on its way out. A rule that names a cause is preferred.
 */
export function followFailure(
  cluster: ClusterState,
  hypotheses: readonly Hypothesis[],
  alerting: Alerting | undefined,
): readonly Hypothesis[] {
  if (alerting === undefined || alerting.firing.length === 0) return hypotheses;
  const trail = followTrail(observePath(cluster, alerting.objects, alerting.firing));
  // Rules explain pods that cannot run, and rollouts.
  if (trail === undefined || !isRunning(trail.source)) return hypotheses;
  const explained = explainers
    .values()
    .map((explain) => explain(trail))
    .find(Boolean);
  if (explained === undefined && trail.source.view.unready.length > 0) return hypotheses;
  const explanation = explained ?? describeSource(trail);
  const found = toHypothesis(trail, explanation, alerting.objects.map(toTarget));
  const { effects = [], rivals = [] } = Object.groupBy(
    hypotheses.filter((item) => isLinked(item, [...alerting.subjects]) || isOnTrail(trail, item)),
    (item) => (isEffect(trail, found, item) ? 'effects' : 'rivals'),
  );
  const better = rivals.find((rival) => isBetter(rival, found));
  const root = better ?? found;
  const absorbed = better ? effects.filter((item) => isOnTrail(trail, better) && isRelayed(trail, item)) : effects;
  const linked = isLinked(root, alerting.subjects) ? root : { ...root, link: found.link };
  return [absorb(linked, absorbed), ...hypotheses.filter((item) => item !== root && !absorbed.includes(item))];
}

const isRunning = ({ view }: Component): boolean =>
  view.shortfall === undefined && view.problems.every(({ symptom }) => symptom === 'not-ready');

const isOn = (components: readonly Component[], { analysis }: Hypothesis): boolean =>
  components.some(({ object }) => toObjectKey(object) === toTargetKey(analysis.object));

const isOnTrail = ({ source, relays }: Trail, item: Hypothesis): boolean => isOn([source, ...relays], item);

const restatesFailure = (analysis: AnalysisResult): boolean => isSymptom(analysis) || yieldsToChange(analysis);

/** A workload that passes an error on can look as if it had met that error itself. */
const isRelayed = ({ relays }: Trail, item: Hypothesis): boolean =>
  isOn(relays.filter(isRunning), item) && (restatesFailure(item.analysis) || 'dependency' in item.analysis.facts);

function isEffect(trail: Trail, { analysis }: Hypothesis, item: Hypothesis): boolean {
  const cause = getCause(analysis.analyzer);
  if (cause?.explains?.includes(item.analysis.analyzer) && isOn(trail.components, item)) return true;
  if (cause?.yieldsToOtherCauses && getCause(item.analysis.analyzer)?.fixes.length) return false;
  const isSubject = isOn([trail.source], item) || toTargetKey(analysis.object) === toTargetKey(item.analysis.object);
  return isRelayed(trail, item) || (isSubject && restatesFailure(item.analysis));
}

/** Any cause is better than one that is inferred from the lack of another. */
const isBetter = (rival: Hypothesis, { analysis }: Hypothesis): boolean =>
  !isWeak(rival) &&
  !isSymptom(rival.analysis) &&
  (getCause(analysis.analyzer)?.yieldsToOtherCauses !== undefined || rival.analysis.confidence > analysis.confidence);

function toHypothesis({ source, relays, hasImpact }: Trail, explanation: Explanation, alerting: Target[]): Hypothesis {
  const { cause, object, title, confidence, evidence, facts, recommendations } = explanation;
  const target = toTarget(object);
  return {
    analysis: {
      analyzer: cause.id,
      version: cause.version,
      object: target,
      cause: { id: cause.id, title },
      confidence: Math.round(confidence * 100) / 100,
      evidence: evidence.map(toCitedLine),
      facts: omitUndefined(facts),
      recommendations: recommendations.map((item) => ({ ...item })),
      failureStats: { restarts: 0, longestGapSeconds: 0 },
    },
    affected: listOtherTargets(
      [...relays, source].map((item) => toTarget(item.object)),
      target,
    ),
    urgency: hasImpact ? 'outage' : 'possible-outage',
    link: { via: 'path', objects: alerting },
  };
}
